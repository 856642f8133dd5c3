package awssdk

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

var (
	createBusInput = provider.Bind[eventbridge.CreateEventBusInput](provider.Skip("Policy"))
	updateBusInput = provider.Bind[eventbridge.UpdateEventBusInput](provider.ID("Name"), provider.Skip("Policy"),
		defaults("AWS::Events::EventBus"), provider.Finish(completeLogConfig))
)

// completeLogConfig adds the default of an omitted member, because UpdateEventBus requires both.
func completeLogConfig(_ *provider.Request, in *eventbridge.UpdateEventBusInput) error {
	if c := in.LogConfig; c != nil {
		c.Level, c.IncludeDetail = cmp.Or(c.Level, types.LevelOff), cmp.Or(c.IncludeDetail, types.IncludeDetailNone)
	}
	return nil
}

// An event bus is identified by its name. Its rules are separate resources and must be deleted
// first.
func eventBus() provider.Resource {
	return provider.Resource{
		Type:    "AWS::Events::EventBus",
		Name:    "Name",
		Inputs:  []provider.Input{createBusInput},
		Updates: []provider.Input{updateBusInput},
		Satellites: []provider.Satellite{{
			Properties: []string{"Policy"},
			Put: func(ctx context.Context, r *provider.Request) error {
				policy := document(r.Properties, "Policy")
				_, err := eventsClient(r.Session).PutPermission(ctx, &eventbridge.PutPermissionInput{EventBusName: &r.PhysicalID, Policy: &policy})
				return err
			},
			Reset: removeBusStatements,
		}},
		Tags: eventsTags(),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			if _, err := provider.Invoke(ctx, r, eventsOnce, (*eventbridge.Client).CreateEventBus, createBusInput); err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: text(r.Properties, "Name")}, nil
		},
		Update: updateBy(eventsClient, (*eventbridge.Client).UpdateEventBus, updateBusInput),
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := eventsClient(r.Session).DeleteEventBus(ctx, &eventbridge.DeleteEventBusInput{Name: &r.PhysicalID})
			return err
		},
		Gone: eventsGone,
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			id := arn(r, "events", "event-bus/"+text(r.Properties, "Name"))
			out, err := eventsClient(r.Session).ListTagsForResource(ctx, &eventbridge.ListTagsForResourceInput{ResourceARN: &id})
			if provider.HasCode(err, eventsGone...) {
				return nil, nil
			} else if err != nil {
				return nil, err
			}
			h := &provider.Holder{PhysicalID: text(r.Properties, "Name"), Tags: tagMap(out.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value })}
			bus, err := eventsClient(r.Session).DescribeEventBus(ctx, &eventbridge.DescribeEventBusInput{Name: &h.PhysicalID})
			if err != nil {
				return withoutCreationTime(h, err)
			}
			h.Created = aws.ToTime(bus.CreationTime)
			return h, nil
		}),
		LookupProves: true,
		KeyLookup:    eventBusNamed,
		Known: func(r *provider.Request) *value.Object {
			name := r.PhysicalID
			if name == "" {
				name = r.Name
			}
			return value.NewObject("Arn", arn(r, "events", "event-bus/"+name), "Name", name)
		},
	}
}

// removeBusStatements removes the statements that the bus's Policy declared. Others may belong to
// AWS::Events::EventBusPolicy resources.
func removeBusStatements(ctx context.Context, r *provider.Request) error {
	policy, _ := parsed(document(r.Previous, "Policy")).(*value.Object)
	statements := policy.List("Statement")
	if sole := policy.Object("Statement"); sole != nil {
		statements = []any{sole}
	}
	for _, id := range keysIn(statements, "Sid") {
		if id == "" {
			noticeKeptValues(r, []string{"a statement of Policy without a Sid"})
			continue
		}
		_, err := eventsClient(r.Session).RemovePermission(ctx, &eventbridge.RemovePermissionInput{EventBusName: &r.PhysicalID, StatementId: &id})
		if ignoreNotFound(err, eventsGone) != nil {
			return err
		}
	}
	return nil
}

func eventBusNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	_, err := eventsClient(r.Session).DescribeEventBus(ctx, &eventbridge.DescribeEventBusInput{Name: &r.Name})
	return &provider.Holder{PhysicalID: r.Name}, err
}
