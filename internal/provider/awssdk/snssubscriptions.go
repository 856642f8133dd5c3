package awssdk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

// noValue marks an attribute that rejects an empty string and is reset by omitting the value.
const noValue = "\x00"

// subscriptionDefaults lists the attributes in the order that an update sets them.
// FilterPolicyScope comes first because it determines how FilterPolicy is interpreted, but Update
// swaps the two unless the scope is MessageBody.
var subscriptionDefaults = []attribute{
	{"FilterPolicyScope", "MessageAttributes"}, {"FilterPolicy", "{}"}, {"DeliveryPolicy", noValue}, {"RawMessageDelivery", "false"},
	{"RedrivePolicy", noValue}, {"ReplayPolicy", noValue}, {"SubscriptionRoleArn", ""},
}

var subscribeInput = provider.Bind[sns.SubscribeInput](
	provider.Bag("Attributes", "DeliveryPolicy", "FilterPolicy", "FilterPolicyScope", "RawMessageDelivery",
		"RedrivePolicy", "ReplayPolicy", "SubscriptionRoleArn"),
	provider.Finish(func(r *provider.Request, in *sns.SubscribeInput) error {
		in.ReturnSubscriptionArn = true // return the ARN even while confirmation is pending
		return nil
	}))

// A subscription belongs to its topic's region, which may differ from the stack's.
func subscription() provider.Resource {
	there := func(r *provider.Request) func(*sns.Options) {
		return func(o *sns.Options) {
			if region := text(r.Properties, "Region"); region != "" {
				o.Region = region
			}
		}
	}
	attributesOf := func(ctx context.Context, r *provider.Request) (map[string]string, error) {
		out, err := snsClient(r.Session).GetSubscriptionAttributes(ctx,
			&sns.GetSubscriptionAttributesInput{SubscriptionArn: &r.PhysicalID}, there(r))
		if err != nil {
			return nil, err
		}
		return out.Attributes, nil
	}
	return provider.Resource{
		Type:   "AWS::SNS::Subscription",
		Parent: "TopicArn", Idempotent: true,
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			return findSubscription(ctx, r, there(r))
		},
		PutOn:   []string{"TopicArn"},
		Leads:   []string{"Endpoint"},
		Inputs:  []provider.Input{subscribeInput},
		Handled: []string{"Region"},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			in, err := subscribeInput.Input(r)
			if err != nil {
				return provider.Created{}, err
			}
			out, err := snsClient(r.Session).Subscribe(ctx, in, there(r))
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *out.SubscriptionArn}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			order := slices.Clone(subscriptionDefaults)
			// Set FilterPolicy before FilterPolicyScope. SNS rejects a switch to the
			// MessageAttributes scope while the old policy has nested keys.
			if text(r.Properties, "FilterPolicyScope") != "MessageBody" {
				slices.Reverse(order[:2])
			}
			for _, a := range order {
				if !d.Changed(a.property) {
					continue
				}
				v := aws.String(document(r.Properties, a.property))
				if d.Removed(a.property) {
					v = &a.reset
					if a.reset == noValue {
						v = nil
					}
				}
				_, err := snsClient(r.Session).SetSubscriptionAttributes(ctx, &sns.SetSubscriptionAttributesInput{
					SubscriptionArn: &r.PhysicalID, AttributeName: aws.String(a.property), AttributeValue: v,
				}, there(r))
				if err != nil {
					return provider.Updated{}, fmt.Errorf("set subscription attribute %s: %w", a.property, err)
				}
			}
			return provider.Updated{}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			if !isARN(r.PhysicalID) {
				return nil // an unconfirmed subscription cannot be deleted, and expires
			}
			_, err := snsClient(r.Session).Unsubscribe(ctx, &sns.UnsubscribeInput{SubscriptionArn: &r.PhysicalID}, there(r))
			if provider.HasCode(err, "InvalidParameter", "InvalidParameterException") {
				if a, readErr := attributesOf(ctx, r); readErr == nil && a["PendingConfirmation"] == "true" {
					return nil
				}
			}
			return err
		},
		Gone: snsGone,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("Arn", r.PhysicalID)
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			attributes, err := attributesOf(ctx, r)
			if provider.HasCode(err, snsGone...) {
				return nil, provider.ErrNotFound
			} else if err != nil {
				return nil, err
			}
			props := value.NewObject("TopicArn", attributes["TopicArn"], "Protocol", attributes["Protocol"])
			if e := attributes["Endpoint"]; e != "" {
				props.Set("Endpoint", e)
			}
			if region := text(r.Properties, "Region"); region != "" {
				props.Set("Region", region)
			}
			for _, a := range subscriptionDefaults {
				switch v := attributes[a.property]; {
				case v == "" || v == "{}":
				case a.property == "RawMessageDelivery":
					props.Set(a.property, v == "true")
				default:
					props.Set(a.property, parsed(v))
				}
			}
			return props, nil
		},
	}
}

// A topic policy is an attribute of the topics it names, and is identified by their ARNs, joined by
// commas. It cannot be removed, only reset to the default.
func topicPolicy() provider.Resource {
	set := func(ctx context.Context, r *provider.Request, topics []string, policy func(topic string) string) error {
		return forEach(ctx, topics, func(ctx context.Context, topic string) error {
			p := policy(topic)
			_, err := snsClient(r.Session).SetTopicAttributes(ctx, &sns.SetTopicAttributesInput{
				TopicArn: &topic, AttributeName: aws.String("Policy"), AttributeValue: &p,
			})
			return err
		})
	}
	reset := func(ctx context.Context, r *provider.Request, topics []string) error {
		return forEach(ctx, topics, func(ctx context.Context, topic string) error {
			err := set(ctx, r, []string{topic}, func(string) string { return defaultTopicPolicy(topic) })
			if provider.HasCode(err, snsGone...) {
				return nil
			}
			return err
		})
	}
	topics := func(r *provider.Request) []string {
		if t := texts(r.Properties, "Topics"); len(t) > 0 {
			return t
		}
		return strings.Split(r.PhysicalID, ",")
	}
	return provider.Resource{
		Type:  "AWS::SNS::TopicPolicy",
		PutOn: []string{"Topics"},
		Satellites: []provider.Satellite{{
			Properties: []string{"Topics", "PolicyDocument"},
			Put: func(ctx context.Context, r *provider.Request) error {
				t, p := texts(r.Properties, "Topics"), document(r.Properties, "PolicyDocument")
				if err := set(ctx, r, t, func(string) string { return p }); err != nil {
					return err
				}
				return reset(ctx, r, difference(texts(r.Previous, "Topics"), t))
			},
		}},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			t := texts(r.Properties, "Topics")
			if len(t) == 0 {
				return provider.Created{}, errEmpty("Topics")
			}
			return provider.Created{PhysicalID: strings.Join(t, ",")}, nil
		},
		Adopt:  adoptedBy(func(r *provider.Request) string { return strings.Join(texts(r.Properties, "Topics"), ",") }),
		Delete: func(ctx context.Context, r *provider.Request) error { return reset(ctx, r, topics(r)) },
		Gone:   snsGone,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("Id", r.PhysicalID)
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			t := topics(r)
			out, err := snsClient(r.Session).GetTopicAttributes(ctx, &sns.GetTopicAttributesInput{TopicArn: &t[0]})
			if provider.HasCode(err, snsGone...) {
				return nil, provider.ErrNotFound
			} else if err != nil {
				return nil, err
			}
			if isDefaultTopicPolicy(out.Attributes["Policy"], t[0]) && !strings.Contains(document(r.Properties, "PolicyDocument"), defaultPolicyID) {
				// A topic always has a policy. If it has the default policy, the stack's policy has
				// been removed.
				return nil, provider.ErrNotFound
			}
			return value.NewObject("Topics", value.FromStrings(t), "PolicyDocument", parsed(out.Attributes["Policy"])), nil
		},
		SDKOnly: "Cloud Control cannot read topic policies",
	}
}

const defaultPolicyID = "__default_policy_ID"

var defaultTopicActions = []string{
	"SNS:GetTopicAttributes", "SNS:SetTopicAttributes", "SNS:AddPermission", "SNS:RemovePermission",
	"SNS:DeleteTopic", "SNS:Subscribe", "SNS:ListSubscriptionsByTopic", "SNS:Publish",
}

// isDefaultTopicPolicy reports whether a policy is empty or the one that SNS gives a new topic.
func isDefaultTopicPolicy(policy, topic string) bool {
	if !allowsOnlyTopicOwner(policy, topic) {
		return policy == ""
	}
	document, _ := parsed(policy).(*value.Object)
	at := func(path string) any { return catalog.At(document, "Statement."+path) }
	hasOneMember := func(path string) bool {
		members, _ := at(path).(*value.Object)
		return members.Len() == 1
	}
	anyone := at("Principal") == "*" || at("Principal.AWS") == "*"
	return anyone && hasOneMember("Condition") && hasOneMember("Condition.StringEquals") && areDefaultTopicActions(value.AsList(at("Action")))
}

// areDefaultTopicActions ignores order and case, and SNS:Receive, which the policies of older topics have.
func areDefaultTopicActions(actions []any) bool {
	others := map[string]bool{}
	for _, action := range actions {
		name, _ := action.(string)
		others[strings.ToLower(name)] = true
	}
	delete(others, "sns:receive")
	isMissing := func(action string) bool { return !others[strings.ToLower(action)] }
	return len(others) == len(defaultTopicActions) && !slices.ContainsFunc(defaultTopicActions, isMissing)
}

// defaultTopicPolicy returns the policy of a new topic, which grants access to its own account.
func defaultTopicPolicy(topic string) string {
	account := ""
	if parts := strings.Split(topic, ":"); len(parts) > 4 {
		account = parts[4]
	}
	return value.JSON(value.NewObject(
		"Version", "2008-10-17",
		"Id", defaultPolicyID,
		"Statement", []any{value.NewObject(
			"Sid", "__default_statement_ID",
			"Effect", "Allow",
			"Principal", value.NewObject("AWS", "*"),
			"Action", value.FromStrings(defaultTopicActions),
			"Resource", topic,
			"Condition", value.NewObject("StringEquals", value.NewObject("AWS:SourceOwner", account)),
		)}))
}

// findSubscription finds a subscription by topic, protocol and endpoint.
func findSubscription(ctx context.Context, r *provider.Request, there func(*sns.Options)) (string, error) {
	pages := sns.NewListSubscriptionsByTopicPaginator(snsClient(r.Session), &sns.ListSubscriptionsByTopicInput{TopicArn: aws.String(text(r.Properties, "TopicArn"))})
	for page, err := range paging.All(ctx, pages, there) {
		if err != nil {
			return "", ignoreNotFound(err, []string{"NotFound"})
		}
		for _, s := range page.Subscriptions {
			switch endpoint := aws.ToString(s.Endpoint); {
			case aws.ToString(s.Protocol) != text(r.Properties, "Protocol"):
			case strings.Contains(endpoint, "****") && strings.Contains(text(r.Properties, "Endpoint"), "@"):
				return "", errors.New("SNS masks endpoints that contain a password")
			case endpoint != text(r.Properties, "Endpoint"):
			case aws.ToString(s.SubscriptionArn) == "Deleted": // SNS lists it for some time after its recipient has unsubscribed
			case !strings.HasPrefix(aws.ToString(s.SubscriptionArn), "arn:"):
				return "", provider.ErrUnconfirmed
			default:
				return *s.SubscriptionArn, nil
			}
		}
	}
	return "", nil
}
