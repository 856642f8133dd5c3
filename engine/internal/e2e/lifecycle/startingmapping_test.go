package lifecycle_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/provider"
)

// A mapping is Creating or Updating for about 15 seconds (cdkd issue 7132).
func TestMappingIsAwaitedOnlyWithWaitFull(t *testing.T) {
	t.Parallel()
	const busyFor = 15 * time.Second
	mapping := resource("Mapping", "AWS::Lambda::EventSourceMapping",
		`"FunctionName": "handler", "EventSourceArn": "arn:aws:sqs:us-east-1:123456789012:q", "Enabled": <true|false>`)
	for name, mode := range map[string]provider.WaitMode{"default": provider.WaitRollouts, "full": provider.WaitFull} {
		t.Run(name, func(t *testing.T) {
			withTimed(t, func(a *timedAccount) {
				var busy, ready string
				a.script(func(input any) any {
					switch input.(type) {
					case *lambda.ListEventSourceMappingsInput:
						return &lambda.ListEventSourceMappingsOutput{}
					case *lambda.CreateEventSourceMappingInput:
						busy, ready = "Creating", "Enabled"
						return &lambda.CreateEventSourceMappingOutput{UUID: new("uuid"), State: new(busy)}
					case *lambda.UpdateEventSourceMappingInput:
						busy, ready = "Disabling", "Disabled"
						return &lambda.UpdateEventSourceMappingOutput{UUID: new("uuid"), State: new(busy)}
					case *lambda.GetEventSourceMappingInput:
						if a.elapsed() < busyFor {
							return &lambda.GetEventSourceMappingOutput{State: new(busy)}
						}
						return &lambda.GetEventSourceMappingOutput{State: new(ready)}
					}
					return nil
				})
				a.options.Wait = mode
				for version := range 2 {
					st := a.release(result.Success, version, mapping)
					if mode == provider.WaitFull {
						if a.elapsed() < busyFor || len(st.Unawaited) > 0 {
							t.Errorf("version %d ended after %s with %+v; want a wait", version, a.elapsed(), st.Unawaited)
						}
						continue
					}
					a.wantUnsent("GetEventSourceMapping")
					if len(st.Unawaited) != 1 {
						t.Fatalf("version %d: got %+v; want the mapping", version, st.Unawaited)
					}
					a.wantText(st.Unawaited[0].Command, "aws lambda get-event-source-mapping --uuid uuid --region us-east-1 --query State")
				}
			})
		})
	}
}
