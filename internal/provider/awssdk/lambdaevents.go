package awssdk

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

var (
	createMappingInput = provider.Bind[lambda.CreateEventSourceMappingInput](
		provider.Finish(func(_ *provider.Request, in *lambda.CreateEventSourceMappingInput) error {
			if source := in.SelfManagedEventSource; source != nil {
				source.Endpoints = map[string][]string{"KAFKA_BOOTSTRAP_SERVERS": source.Endpoints["KafkaBootstrapServers"]}
			}
			return nil
		}))
	updateMappingInput = provider.Bind[lambda.UpdateEventSourceMappingInput](
		provider.Sparse("FunctionName"),
		provider.Together("BatchSize", "MaximumBatchingWindowInSeconds"),
		provider.ID("UUID"),
		defaults("AWS::Lambda::EventSourceMapping"),
		provider.Finish(func(r *provider.Request, in *lambda.UpdateEventSourceMappingInput) error {
			// Lambda returns an empty OnFailure if there is no destination, but rejects it in a
			// request. An empty Destination removes the destination.
			if c := in.DestinationConfig; c != nil && c.OnFailure != nil {
				orElse(&c.OnFailure.Destination, "")
			}
			if r.Previous.Has("BatchSize") && !r.Properties.Has("BatchSize") {
				in.BatchSize = aws.Int32(100)
				if strings.Contains(text(r.Properties, "EventSourceArn"), ":sqs:") {
					in.BatchSize = aws.Int32(10)
				}
			}
			return nil
		}))
)

// An event source mapping is identified by its UUID. Its create is not idempotent: after a lost
// response, the mapping is found by function and source.
func eventSourceMapping() provider.Resource {
	return provider.Resource{
		Type:    "AWS::Lambda::EventSourceMapping",
		Inputs:  []provider.Input{createMappingInput},
		Updates: []provider.Input{updateMappingInput},
		Tags:    lambdaTags(func(r *provider.Request) string { return arn(r, "lambda", "event-source-mapping:"+r.PhysicalID) }),
		Create:  createBy(lambdaOnce, (*lambda.Client).CreateEventSourceMapping, createMappingInput, func(o *lambda.CreateEventSourceMappingOutput) *string { return o.UUID }),
		Update:  updateBy(lambdaClient, (*lambda.Client).UpdateEventSourceMapping, updateMappingInput),
		Delete:  provider.Call(lambdaClient, (*lambda.Client).DeleteEventSourceMapping, byID[lambda.DeleteEventSourceMappingInput]("UUID")),
		Gone:    lambdaGone,
		Wait: &provider.Waiter{
			From: provider.WaitFull, What: "the event source mapping to be enabled or disabled", Cap: 5 * time.Second,
			Read: mappingState, OK: []string{"Enabled", "Disabled"}, Failed: []string{"Deleting"},
			Command: func(r *provider.Request) string {
				return fmt.Sprintf("aws lambda get-event-source-mapping --uuid %s --region %s --query State", r.PhysicalID, r.Stack.Region)
			},
		},
		// A mapping that is being deleted blocks a new one for the same function and source.
		DeleteWait: &provider.Waiter{What: "the event source mapping to be deleted", Cap: 5 * time.Second, Read: mappingState},
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("Id", r.PhysicalID, "EventSourceMappingArn", arn(r, "lambda", "event-source-mapping:"+r.PhysicalID))
		},
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			source := text(r.Properties, "EventSourceArn")
			if source == "" {
				return "", nil // self-managed sources have no ARN to filter by
			}
			out, err := lambdaClient(r.Session).ListEventSourceMappings(ctx, &lambda.ListEventSourceMappingsInput{
				FunctionName: aws.String(text(r.Properties, "FunctionName")), EventSourceArn: &source,
			})
			if err != nil || len(out.EventSourceMappings) != 1 {
				return "", err
			}
			return aws.ToString(out.EventSourceMappings[0].UUID), nil
		},
		FindTagged: findTaggedMapping,
		KeyLookup:  mappingOfSource,
	}
}

func mappingState(ctx context.Context, r *provider.Request) (state, detail string, err error) {
	out, err := lambdaClient(r.Session).GetEventSourceMapping(ctx, &lambda.GetEventSourceMappingInput{UUID: &r.PhysicalID})
	if err != nil {
		return "", "", err
	}
	return aws.ToString(out.State), "", nil
}

func mappingOfSource(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	// A function can have several mappings for the topics, queues or collections of one source.
	if r.Name == "" || slices.ContainsFunc([]string{"Topics", "Queues", "DocumentDBEventSourceConfig"}, r.Properties.Has) {
		return nil, nil
	}
	function := r.Properties.String("FunctionName")
	out, err := lambdaClient(r.Session).ListEventSourceMappings(ctx, &lambda.ListEventSourceMappingsInput{FunctionName: &function, EventSourceArn: &r.Name})
	if err != nil {
		return nil, err
	}
	for _, m := range out.EventSourceMappings {
		// A mapping of one of the function's aliases is no conflict.
		target := aws.ToString(m.FunctionArn)
		sameTarget := target == function || strings.HasSuffix(target, ":function:"+function)
		if sameTarget && aws.ToString(m.State) != "Deleting" {
			return &provider.Holder{PhysicalID: aws.ToString(m.UUID)}, nil
		}
	}
	return nil, nil
}

func findTaggedMapping(ctx context.Context, r *provider.Request) (string, error) {
	in := &lambda.ListEventSourceMappingsInput{FunctionName: aws.String(text(r.Properties, "FunctionName"))}
	if source := text(r.Properties, "EventSourceArn"); source != "" {
		in.EventSourceArn = &source
	}
	var unverified error
	for page, err := range paging.All(ctx, lambda.NewListEventSourceMappingsPaginator(lambdaClient(r.Session), in)) {
		if err != nil {
			return "", err
		}
		for _, mapping := range page.EventSourceMappings {
			id := aws.ToString(mapping.UUID)
			out, err := lambdaClient(r.Session).ListTags(ctx, &lambda.ListTagsInput{Resource: aws.String(arn(r, "lambda", "event-source-mapping:"+id))})
			switch {
			case provider.HasCode(err, lambdaGone...):
			case err != nil:
				return "", err
			case !provider.HasOwnerTag(out.Tags): // the create may have been sent without the tag
				unverified = fmt.Errorf("mapping %s matches, but has no ownership tag", id)
			case provider.CreatedWith(r.OwnerTag, out.Tags):
				return id, nil
			}
		}
	}
	return "", unverified
}
