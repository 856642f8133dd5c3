package lifecycle_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/firehose"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

func TestStreamThatARefusedCreateLeavesDoesNotBlockTheNextDeploy(t *testing.T) {
	t.Parallel()
	const stream = `"It": {"Type": "AWS::KinesisFirehose::DeliveryStream", "Properties": {
		"ExtendedS3DestinationConfiguration": {"BucketARN": "arn:aws:s3:::b", "RoleARN": "arn:aws:iam::123456789012:role/r", "Prefix": "wrong"}}}`
	for name, c := range map[string]struct{ leavesStream, noRollback, lookupFails bool }{
		"the rollback deletes it":  {leavesStream: true},
		"without a rollback":       {leavesStream: true, noRollback: true},
		"the first search fails":   {leavesStream: true, lookupFails: true},
		"the refusal left nothing": {},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			streams := func() int {
				return len(enginetest.Must(firehose.NewFromConfig(s.Config()).ListDeliveryStreams(t.Context(), &firehose.ListDeliveryStreamsInput{})).DeliveryStreamNames)
			}
			refusal := observed.UnusableStreamKey
			s.AddFault(sandbox.Fault{Action: refusal.Operation, Count: 1, After: c.leavesStream, Status: refusal.Status, Code: refusal.Code, Message: refusal.Message})
			failed := s.AddFault(sandbox.Fault{Action: "DescribeDeliveryStream", Replace: [2]string{`"ACTIVE"`, `"CREATING_FAILED"`}, Optional: true})
			if c.lookupFails {
				s.AddFault(sandbox.Fault{Action: "ListTagsForDeliveryStream", Count: 1, Status: 400, Code: "InvalidArgumentException"})
			}
			s.Declare(stream)
			first := s.Process().DeployWith(engine.DeployOptions{NoRollback: c.noRollback})
			s.Want(first, result.Failed)
			failures := enginetest.Failures(&result.Run{Stacks: []*result.Stack{first}})
			if !c.lookupFails && !strings.Contains(failures, refusal.Code) {
				t.Errorf("got %q, want AWS's refusal", failures)
			}
			if !c.noRollback && streams() != 0 {
				t.Fatalf("the stream is left\n%s", &s.Output)
			}
			if c.noRollback { // the stream stays broken until it is deleted
				s.Intercept = func(r *http.Request) *http.Response {
					if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".DeleteDeliveryStream") {
						s.RemoveFault(failed)
					}
					return nil
				}
			} else {
				s.RemoveFault(failed)
			}
			s.Edit("wrong", "right")
			s.Want(s.Process().Deploy(), result.Success)
			s.WantSettled()
			s.Want(s.Process().Destroy(), result.Success)
			if streams() != 0 {
				t.Error("the destroy left a stream")
			}
		})
	}
}
