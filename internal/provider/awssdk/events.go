package awssdk

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

func eventsClient(s *provider.Session) *eventbridge.Client {
	return provider.Client(s, eventbridge.NewFromConfig)
}

func eventsOnce(s *provider.Session) *eventbridge.Client {
	return provider.OnceClient(s, eventbridge.NewFromConfig)
}

func eventsResources() []provider.Resource { return []provider.Resource{rule(), eventBus()} }

var eventsGone = []string{"ResourceNotFoundException"}

var (
	putRuleInput = provider.Bind[eventbridge.PutRuleInput](provider.JSON("EventPattern"))
	// On an existing rule, PutRule ignores tags and clears omitted settings.
	putRuleAgainInput = provider.Bind[eventbridge.PutRuleInput](provider.JSON("EventPattern"), provider.Skip("Tags"))
	putTargetsInput   = provider.Bind[eventbridge.PutTargetsInput](
		provider.Only("Targets"),
		provider.Rename{
			"Targets.EcsParameters.PlacementStrategies": "PlacementStrategy",
			"Targets.EcsParameters.TagList":             "Tags",
		})
)

// ruleName splits a rule's ARN, …:rule/[bus/]name. bus is "" for the default bus.
func ruleName(id string) (name, bus string) {
	_, path, ok := strings.Cut(id, ":rule/")
	if !ok {
		path = id // an imported rule may have its name as the ID
	}
	if i := strings.LastIndex(path, "/"); i >= 0 {
		return path[i+1:], path[:i]
	}
	return path, ""
}

// ruleOf returns the rule's name and bus. It prefers the EventBusName property, because a partner
// bus has slashes in its name and a cross-account bus needs an ARN.
func ruleOf(r *provider.Request) (name, bus *string) {
	n, b := ruleName(r.PhysicalID)
	if v := text(r.Properties, "EventBusName"); v != "" {
		b = v
	}
	if b == "" {
		return &n, nil
	}
	return &n, &b
}

// ruleARN builds a rule's ARN from its name and bus.
func ruleARN(r *provider.Request) string {
	bus := text(r.Properties, "EventBusName")
	if _, name, ok := strings.Cut(bus, ":event-bus/"); ok {
		bus = name
	}
	if bus == "" || bus == "default" {
		return arn(r, "events", "rule/"+r.Name)
	}
	return arn(r, "events", "rule/"+bus+"/"+r.Name)
}

// A rule is identified by its ARN. PutRule overwrites a rule of the same name.
func rule() provider.Resource {
	return provider.Resource{
		Type:       "AWS::Events::Rule",
		Name:       "Name",
		Inputs:     []provider.Input{putRuleInput},
		Updates:    []provider.Input{provider.Bind[eventbridge.PutRuleInput](provider.Skip("Name", "EventBusName", "Tags"))},
		Satellites: []provider.Satellite{{Properties: []string{"Targets"}, Input: putTargetsInput, Put: putTargets}},
		Tags:       eventsTags(),
		Adopts:     true,
		Create:     createBy(eventsClient, (*eventbridge.Client).PutRule, putRuleInput, func(o *eventbridge.PutRuleOutput) *string { return o.RuleArn }),
		Update:     preserving(ruleState, "ENABLED", updateBy(eventsClient, (*eventbridge.Client).PutRule, putRuleAgainInput)),
		Delete: func(ctx context.Context, r *provider.Request) error {
			name, bus := ruleOf(r)
			return deleteRule(ctx, r, name, bus)
		},
		Strips: []string{"Targets"}, SparesOthers: true,
		Gone:  eventsGone,
		Adopt: adoptRule,
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			in := &eventbridge.DescribeRuleInput{Name: &r.Name}
			if bus := text(r.Properties, "EventBusName"); bus != "" {
				in.EventBusName = &bus
			}
			out, err := eventsClient(r.Session).DescribeRule(ctx, in)
			if provider.HasCode(err, eventsGone...) {
				return nil, nil
			} else if err != nil {
				return nil, err
			}
			h := &provider.Holder{PhysicalID: aws.ToString(out.Arn)}
			tags, err := eventsClient(r.Session).ListTagsForResource(ctx, &eventbridge.ListTagsForResourceInput{ResourceARN: out.Arn})
			if err != nil {
				return withTags(h, nil, err)
			}
			return withTags(h, tagMap(tags.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value }), nil)
		}),
		Known: func(r *provider.Request) *value.Object {
			id := r.PhysicalID
			if id == "" && isUnresolved(r, "EventBusName") {
				return nil
			}
			if id == "" {
				id = ruleARN(r)
			}
			name, _ := ruleName(id)
			return value.NewObject("Arn", id, "RuleName", name)
		},
	}
}

func ruleState(ctx context.Context, r *provider.Request) (string, error) {
	name, bus := ruleOf(r)
	out, err := eventsClient(r.Session).DescribeRule(ctx, &eventbridge.DescribeRuleInput{Name: name, EventBusName: bus})
	if err != nil {
		return "", err
	}
	return string(out.State), nil
}

func eventsTags() provider.Tags {
	of := func(r *provider.Request) *string {
		if isARN(r.PhysicalID) {
			return &r.PhysicalID
		}
		return aws.String(arn(r, "events", "event-bus/"+r.PhysicalID))
	}
	return provider.Tags{
		Property: "Tags", AtCreate: true,
		Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
			in := &eventbridge.TagResourceInput{ResourceARN: of(r)}
			for k, v := range tags {
				in.Tags = append(in.Tags, types.Tag{Key: aws.String(k), Value: aws.String(v)})
			}
			_, err := eventsClient(r.Session).TagResource(ctx, in)
			return err
		},
		Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
			_, err := eventsClient(r.Session).UntagResource(ctx, &eventbridge.UntagResourceInput{ResourceARN: of(r), TagKeys: keys})
			return err
		},
	}
}

// maxTargetsPerCall is EventBridge's limit on the targets in one request.
const maxTargetsPerCall = 10

// putTargets removes the targets that the template no longer declares, then puts new and changed
// ones.
func putTargets(ctx context.Context, r *provider.Request) error {
	c := eventsClient(r.Session)
	name, bus := ruleOf(r)
	in, err := putTargetsInput.Input(r)
	if err != nil {
		return err
	}
	byID := func(props *value.Object) map[string]any {
		out := map[string]any{}
		for _, v := range props.List("Targets") {
			if o, ok := v.(*value.Object); ok {
				out[text(o, "Id")] = o
			}
		}
		return out
	}
	was, now := byID(r.Previous), byID(r.Properties)
	// Remove the old targets first, because a rule can have at most five.
	if err := removeTargets(ctx, r, name, bus, difference(slices.Sorted(maps.Keys(was)), slices.Collect(maps.Keys(now)))); err != nil {
		return err
	}
	changed := slices.DeleteFunc(in.Targets, func(t types.Target) bool {
		old, ok := was[aws.ToString(t.Id)]
		return ok && value.Equal(old, now[aws.ToString(t.Id)])
	})
	for batch := range slices.Chunk(changed, maxTargetsPerCall) {
		out, err := c.PutTargets(ctx, &eventbridge.PutTargetsInput{Rule: name, EventBusName: bus, Targets: batch})
		if err != nil {
			return err
		}
		for _, e := range out.FailedEntries {
			return fmt.Errorf("target %s was rejected: %w", aws.ToString(e.TargetId), entryError(e.ErrorCode, e.ErrorMessage))
		}
	}
	return nil
}

// entryError turns a failed entry of a batch into an API error, so that it can be retried.
func entryError(code, message *string) error {
	return &smithy.GenericAPIError{Code: aws.ToString(code), Message: aws.ToString(message)}
}

func removeTargets(ctx context.Context, r *provider.Request, name, bus *string, ids []string) error {
	for batch := range slices.Chunk(ids, maxTargetsPerCall) {
		out, err := eventsClient(r.Session).RemoveTargets(ctx, &eventbridge.RemoveTargetsInput{Rule: name, EventBusName: bus, Ids: batch})
		if err != nil {
			return err
		}
		for _, e := range out.FailedEntries {
			return fmt.Errorf("target %s was not removed: %w", aws.ToString(e.TargetId), entryError(e.ErrorCode, e.ErrorMessage))
		}
	}
	return nil
}

// deleteRule first removes the targets, because a rule with targets cannot be deleted. If others have
// added targets and the delete is not forced, it fails, but still removes the declared ones so that they
// stop running. CloudFormation's handler does the same.
func deleteRule(ctx context.Context, r *provider.Request, name, bus *string) error {
	c := eventsClient(r.Session)
	var removable, others []string
	in := &eventbridge.ListTargetsByRuleInput{Rule: name, EventBusName: bus}
	for {
		out, err := c.ListTargetsByRule(ctx, in)
		if err != nil {
			return err
		}
		for _, t := range out.Targets {
			if id := aws.ToString(t.Id); mayRemoveTarget(r, id) {
				removable = append(removable, id)
			} else {
				others = append(others, id)
			}
		}
		if out.NextToken == nil {
			break
		}
		in.NextToken = out.NextToken
	}
	if others == nil || !r.Recreates {
		if err := removeTargets(ctx, r, name, bus, removable); err != nil {
			return err
		}
	}
	if others != nil {
		refusal := &provider.ForceError{Loss: "targets that this stack did not add: " + strings.Join(others, ", "), Alternative: "remove those targets"}
		if !r.Recreates && len(r.Properties.List("Targets")) > 0 {
			refusal.Stripped = "this stack's targets"
		}
		return refusal
	}
	_, err := c.DeleteRule(ctx, &eventbridge.DeleteRuleInput{Name: name, EventBusName: bus})
	return err
}

// mayRemoveTarget reports whether the delete of a rule may remove a target. After an unfinished operation,
// state may lack targets that the stack added.
func mayRemoveTarget(r *provider.Request, id string) bool {
	return r.Force || r.Unsure || slices.ContainsFunc(r.Properties.List("Targets"), func(v any) bool {
		target, _ := v.(*value.Object)
		return text(target, "Id") == id
	})
}
