package awssdk

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/pipes"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

func pipesClient(s *provider.Session) *pipes.Client { return provider.Client(s, pipes.NewFromConfig) }

// pipeUpdates updates, through the Pipes API, pipes whose source is a stream or a message broker.
// Their schema requires source parameters, such as StartingPosition, that Cloud Control neither
// reads nor accepts in a patch.
func pipeUpdates() provider.Resource {
	input := provider.Bind[pipes.UpdatePipeInput](provider.ID("Name"), provider.Sparse("RoleArn"),
		provider.Together("Target", "TargetParameters"), provider.Together("Enrichment", "EnrichmentParameters"),
		provider.Clear{
			"Description": "", "DesiredState": "RUNNING", "Enrichment": "", "KmsKeyIdentifier": "",
			"LogConfiguration":     value.NewObject("Level", "OFF"),
			"EnrichmentParameters": value.NewObject(), "EnrichmentParameters.InputTemplate": "",
			"SourceParameters": value.NewObject(), "SourceParameters.FilterCriteria": value.NewObject("Filters", []any{}),
			"TargetParameters": value.NewObject(), "TargetParameters.InputTemplate": "",
			// An omitted batch size is kept, and one above 10 is refused without a window (cdkd issue 9760).
			"SourceParameters.SqsQueueParameters":           value.NewObject("BatchSize", value.Int(10)),
			"SourceParameters.SqsQueueParameters.BatchSize": value.Int(10),
		})
	return provider.Resource{
		Inputs: []provider.Input{input},
		// UpdatePipe accepts every field of SourceParameters that can change without a replacement.
		Handled: []string{"SourceParameters"},
		Update: func(ctx context.Context, r *provider.Request, _ provider.Diff) (provider.Updated, error) {
			_, err := provider.Invoke(ctx, r, pipesClient, (*pipes.Client).UpdatePipe, input)
			return provider.Updated{}, err
		},
		Wait: &provider.Waiter{
			From: provider.WaitNone, What: "the pipe's update",
			OK: []string{"RUNNING", "STOPPED"}, Failed: []string{"UPDATE_FAILED", "UPDATE_ROLLBACK_FAILED", "START_FAILED", "STOP_FAILED"},
			Read: func(ctx context.Context, r *provider.Request) (string, string, error) {
				out, err := pipesClient(r.Session).DescribePipe(ctx, &pipes.DescribePipeInput{Name: &r.PhysicalID})
				if err != nil {
					return "", "", err
				}
				return string(out.CurrentState), aws.ToString(out.StateReason), nil
			},
		},
		Tags: provider.Tags{
			Property: "Tags",
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				_, err := pipesClient(r.Session).TagResource(ctx, &pipes.TagResourceInput{ResourceArn: new(r.Attributes.String("Arn")), Tags: tags})
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := pipesClient(r.Session).UntagResource(ctx, &pipes.UntagResourceInput{ResourceArn: new(r.Attributes.String("Arn")), TagKeys: keys})
				return err
			},
		},
	}
}
