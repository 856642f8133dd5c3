package awssdk

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

func snsClient(s *provider.Session) *sns.Client { return provider.Client(s, sns.NewFromConfig) }

func snsResources() []provider.Resource {
	return []provider.Resource{topic(), subscription(), topicPolicy()}
}

var snsGone = []string{"NotFound", "NotFoundException"}

var (
	createTopicInput = provider.Bind[sns.CreateTopicInput](
		provider.Rename{"TopicName": "Name"},
		provider.Bag("Attributes", "ArchivePolicy", "ContentBasedDeduplication", "DisplayName", "FifoThroughputScope",
			"FifoTopic", "KmsMasterKeyId", "SignatureVersion", "TracingConfig"),
		provider.JSON("DataProtectionPolicy"),
		provider.Finish(func(r *provider.Request, in *sns.CreateTopicInput) error {
			if in.Attributes["FifoTopic"] == "false" {
				// SNS rejects this attribute for a standard topic, even if it is false.
				delete(in.Attributes, "FifoTopic")
			}
			return nil
		}))

	// topicDefaults lists the updatable attributes and the values that reset them.
	topicDefaults = []attribute{
		{"ArchivePolicy", "{}"}, {"ContentBasedDeduplication", "false"}, {"DisplayName", ""}, {"FifoThroughputScope", "Topic"},
		{"KmsMasterKeyId", ""}, {"SignatureVersion", "1"}, {"TracingConfig", "PassThrough"},
	}
)

// An attribute is a property of an SNS topic or subscription that is set with its own API call.
// reset is the value to send when the template drops the property.
type attribute struct{ property, reset string }

// A topic is identified by its ARN. If a topic with the same name and attributes already exists,
// CreateTopic returns it instead of failing. An update needs one call per attribute.
func topic() provider.Resource {
	return provider.Resource{
		Type:   "AWS::SNS::Topic",
		Name:   "TopicName",
		Inputs: []provider.Input{createTopicInput},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: tagTopic,
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := snsClient(r.Session).UntagResource(ctx, &sns.UntagResourceInput{ResourceArn: &r.PhysicalID, TagKeys: keys})
				return err
			},
		},
		Satellites: []provider.Satellite{
			{Properties: []string{"DeliveryStatusLogging"}, Put: putDeliveryStatusLogging},
			{Properties: []string{"Subscription"}, Put: putInlineSubscriptions},
		},
		Adopts: true,
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, snsClient, (*sns.Client).CreateTopic, createTopicInput)
			if provider.HasCode(err, "InvalidParameter", "InvalidParameterException") {
				return reuseTopic(ctx, r, err)
			}
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *out.TopicArn}, nil
		},
		Update: updateTopic,
		Delete: deleteTopic,
		Gone:   snsGone,
		Lookup: provider.OneByOne(lookupTopic),
		Known: func(r *provider.Request) *value.Object {
			id := r.PhysicalID
			if id == "" {
				id = arn(r, "sns", r.Name)
			}
			return value.NewObject("TopicArn", id, "TopicName", lastSegment(id, ":"))
		},
	}
}

// deleteTopic deletes a topic. If SNS refuses because the topic has an ArchivePolicy, a forced delete
// clears the policy and tries again. The properties in state do not show when that is needed,
// because a topic keeps its ArchivePolicy after the template drops it.
func deleteTopic(ctx context.Context, r *provider.Request) error {
	in := &sns.DeleteTopicInput{TopicArn: &r.PhysicalID}
	_, err := snsClient(r.Session).DeleteTopic(ctx, in)
	if !provider.HasCode(err, "InvalidState") || !strings.Contains(err.Error(), "ArchivePolicy") {
		return err
	}
	if !r.Force {
		return &provider.ForceError{Loss: "its message archive"}
	}
	if err := setTopicAttribute(ctx, r, "ArchivePolicy", "{}"); err != nil {
		return err
	}
	_, err = snsClient(r.Session).DeleteTopic(ctx, in)
	return err
}

func tagTopic(ctx context.Context, r *provider.Request, tags map[string]string) error {
	in := &sns.TagResourceInput{ResourceArn: &r.PhysicalID}
	for k, v := range tags {
		in.Tags = append(in.Tags, types.Tag{Key: aws.String(k), Value: aws.String(v)})
	}
	_, err := snsClient(r.Session).TagResource(ctx, in)
	return err
}

func lookupTopic(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	id := arn(r, "sns", r.Name)
	_, err := snsClient(r.Session).GetTopicAttributes(ctx, &sns.GetTopicAttributesInput{TopicArn: &id})
	if provider.HasCode(err, snsGone...) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	h := &provider.Holder{PhysicalID: id}
	out, err := snsClient(r.Session).ListTagsForResource(ctx, &sns.ListTagsForResourceInput{ResourceArn: &id})
	if err != nil {
		return withTags(h, nil, err)
	}
	return withTags(h, tagMap(out.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value }), nil)
}

// reuseTopic handles a CreateTopic that failed because the topic exists with other attributes or
// tags. That happens for any topic from an earlier deploy, because each create sets a
// different ownership tag. If the topic has an ownership tag and belongs to the stack, reuseTopic
// applies the desired attributes to it.
func reuseTopic(ctx context.Context, r *provider.Request, refusal error) (provider.Created, error) {
	named := *r
	named.Name = text(r.Properties, "TopicName")
	h, err := lookupTopic(ctx, &named)
	if err != nil || h == nil {
		return provider.Created{}, refusal
	}
	if !mayReuse(ctx, r, h) {
		return provider.Created{}, errCreatedConcurrently(refusal)
	}
	if !provider.HasOwnerTag(h.Tags) {
		// The existing topic has no ownership tag, which may be the only reason that CreateTopic
		// failed. Repeat the create without that tag.
		in, err := createTopicInput.Input(r)
		if err != nil {
			return provider.Created{}, err
		}
		in.Tags = slices.DeleteFunc(in.Tags, func(t types.Tag) bool { return aws.ToString(t.Key) == provider.OwnerTagKey })
		out, err := snsClient(r.Session).CreateTopic(ctx, in)
		if err != nil {
			return provider.Created{}, refusal
		}
		return provider.Created{PhysicalID: *out.TopicArn}, nil
	}
	if !mayReconfigure(ctx, r, h) {
		return provider.Created{}, refusal
	}
	return reconfigure(ctx, r, topic(), h.PhysicalID)
}

func setTopicAttribute(ctx context.Context, r *provider.Request, name, v string) error {
	_, err := snsClient(r.Session).SetTopicAttributes(ctx, &sns.SetTopicAttributesInput{
		TopicArn: &r.PhysicalID, AttributeName: &name, AttributeValue: &v,
	})
	if err != nil {
		return fmt.Errorf("set topic attribute %s: %w", name, err)
	}
	return nil
}

func updateTopic(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
	err := forEach(ctx, topicDefaults, func(ctx context.Context, a attribute) error {
		if !d.Changed(a.property) {
			return nil
		}
		v := document(r.Properties, a.property)
		if d.Removed(a.property) {
			v = a.reset
		}
		return setTopicAttribute(ctx, r, a.property, v)
	})
	if err == nil && d.Changed("DataProtectionPolicy") {
		policy := document(r.Properties, "DataProtectionPolicy") // "" removes the policy
		_, err = snsClient(r.Session).PutDataProtectionPolicy(ctx, &sns.PutDataProtectionPolicyInput{
			ResourceArn: &r.PhysicalID, DataProtectionPolicy: &policy,
		})
	}
	return provider.Updated{}, err
}

// loggedProtocols maps a template's protocol to the prefix of its delivery status attributes.
var loggedProtocols = map[string]string{
	"application": "Application", "firehose": "Firehose", "http/s": "HTTP", "http": "HTTP", "https": "HTTP",
	"lambda": "Lambda", "sqs": "SQS",
}

var loggingMembers = []attribute{{"SuccessFeedbackRoleArn", ""}, {"SuccessFeedbackSampleRate", "0"}, {"FailureFeedbackRoleArn", ""}}

// loggingOf converts DeliveryStatusLogging to topic attributes.
func loggingOf(props *value.Object) (map[string]string, error) {
	attributes := map[string]string{}
	for _, v := range props.List("DeliveryStatusLogging") {
		o, _ := v.(*value.Object)
		protocol, ok := loggedProtocols[strings.ToLower(text(o, "Protocol"))]
		if !ok {
			return nil, fmt.Errorf("unknown protocol %q: use http/s, sqs, lambda, firehose or application", text(o, "Protocol"))
		}
		for _, m := range loggingMembers {
			if o.Has(m.property) {
				attributes[protocol+m.property] = text(o, m.property)
			}
		}
	}
	return attributes, nil
}

// loggingChanges returns the delivery status attributes that an update must set or reset.
func loggingChanges(previous, props *value.Object) (map[string]string, error) {
	want, err := loggingOf(props)
	if err != nil {
		return nil, err
	}
	had, err := loggingOf(previous)
	if err != nil {
		// The previous settings are invalid, so they were never applied and need no reset.
		return want, nil
	}
	for name, v := range had {
		for _, m := range loggingMembers {
			if _, still := want[name]; !still && strings.HasSuffix(name, m.property) {
				want[name] = m.reset
			}
		}
		if want[name] == v {
			delete(want, name)
		}
	}
	return want, nil
}

func putDeliveryStatusLogging(ctx context.Context, r *provider.Request) error {
	changes, err := loggingChanges(r.Previous, r.Properties)
	if err != nil {
		return err
	}
	// Sequential, because SNS changes one topic attribute at a time.
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if err := setTopicAttribute(ctx, r, name, changes[name]); err != nil {
			return err
		}
	}
	return nil
}

type endpoint struct{ protocol, address string }

func inlineSubscriptions(props *value.Object) []endpoint {
	var out []endpoint
	for _, v := range props.List("Subscription") {
		if o, ok := v.(*value.Object); ok {
			out = append(out, endpoint{text(o, "Protocol"), text(o, "Endpoint")})
		}
	}
	return out
}

// putInlineSubscriptions subscribes added endpoints, which is idempotent, and unsubscribes those
// removed from the template.
func putInlineSubscriptions(ctx context.Context, r *provider.Request) error {
	client := snsClient(r.Session)
	want, had := inlineSubscriptions(r.Properties), inlineSubscriptions(r.Previous)
	err := forEach(ctx, want, func(ctx context.Context, e endpoint) error {
		if slices.Contains(had, e) {
			return nil
		}
		_, err := client.Subscribe(ctx, &sns.SubscribeInput{TopicArn: &r.PhysicalID, Protocol: &e.protocol, Endpoint: &e.address})
		return err
	})
	removed := slices.DeleteFunc(had, func(e endpoint) bool { return slices.Contains(want, e) })
	if err != nil || len(removed) == 0 {
		return err
	}
	pages := sns.NewListSubscriptionsByTopicPaginator(client, &sns.ListSubscriptionsByTopicInput{TopicArn: &r.PhysicalID})
	for page, err := range paging.All(ctx, pages) {
		if err != nil {
			return err
		}
		for _, s := range page.Subscriptions {
			e := endpoint{aws.ToString(s.Protocol), aws.ToString(s.Endpoint)}
			if !slices.Contains(removed, e) || !isARN(aws.ToString(s.SubscriptionArn)) {
				// Skip subscriptions that were not removed from the template. Also skip those
				// pending confirmation, which have no ARN and expire by themselves.
				continue
			}
			if _, err := client.Unsubscribe(ctx, &sns.UnsubscribeInput{SubscriptionArn: s.SubscriptionArn}); err != nil {
				return err
			}
		}
	}
	return nil
}
