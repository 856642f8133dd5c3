package recovery_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A run is killed while it deletes a queue, and the next deploy is not allowed to read the queue to
// find out whether it still exists. That deploy warns. Unless it deletes or updates the queue
// anyway, the delete stays pending until a later deploy can read the queue.
func TestDeleteOfKilledRunStaysPendingWhileResourceCannotBeRead(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	queueB60 := strings.Replace(enginetest.QueueB0, `"b"`, `"b", "VisibilityTimeout": 60`, 1)
	for name, tt := range map[string]struct {
		gone   bool
		next   []string
		denied result.Outcome // the next deploy's outcome while it may not read the queue
		open   bool           // the delete is still pending afterwards
		want   string
	}{
		"it is deleted, and stays out of the app": {true, []string{enginetest.QueueA}, result.Success, false, "a 30"},
		"it is deleted, and back in the app":      {true, []string{enginetest.QueueA, enginetest.QueueB0}, result.NoChange, true, "a 30, b 30"},
		"it is there, and stays out of the app":   {false, []string{enginetest.QueueA}, result.Success, false, "a 30"},
		"it is there, and the app changes it":     {false, []string{enginetest.QueueA, queueB60}, result.Success, false, "a 30, b 60"},
	} {
		t.Run(name, func(t *testing.T) {
			_, cloud := enginetest.NewEngine(t)
			f := &enginetest.QueueStack{T: t, AWS: cloud, Dir: t.TempDir()}
			f.Deploy(result.Success, enginetest.QueueA, enginetest.QueueB0)
			c := sqs.NewFromConfig(cloud.Config())
			url := enginetest.Must(c.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: aws.String("b")})).QueueUrl
			tags := enginetest.Must(c.ListQueueTags(t.Context(), &sqs.ListQueueTagsInput{QueueUrl: url})).Tags
			f.KillAfter("DeleteQueue", 1, sandbox.Fault{Status: 400, Code: "Gone", Message: "killed"}, func() { _, _ = f.TryDeploy(false, false, enginetest.QueueA) })
			// Recreate the queue with its tags, as if the delete had never reached SQS.
			if !tt.gone {
				enginetest.Must(c.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("b"), Tags: tags}))
			}
			denied := cloud.AddFault(sandbox.Fault{Service: "sqs", Action: "GetQueueAttributes", Status: 403, Code: "AccessDenied", Message: "no"})
			st := f.Deploy(tt.denied, tt.next...)
			cloud.RemoveFault(denied)
			if !strings.Contains(fmt.Sprint(st.Warnings), "could not confirm its deletion") {
				t.Errorf("warnings = %v, want one about the unconfirmed deletion", st.Warnings)
			}
			left, _ := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"pending.json")
			if open := strings.Contains(string(left.Body), `"changeType": "DELETE"`); open != tt.open {
				t.Errorf("pending = %s; want the delete only if the app has the resource back unchanged", left.Body)
			}
			if tt.open {
				f.Deploy(result.Success, tt.next...)
			}
			f.Deploy(result.NoChange, tt.next...)
			if _, there := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"pending.json"); there || f.Timeouts() != tt.want {
				t.Errorf("got %s, want %s; pending: %t", f.Timeouts(), tt.want, there)
			}
		})
	}
}

// A deploy is cancelled while it waits for a new table. If later deploys cannot read the table, it
// must stay in state and its create must stay pending, whether or not those deploys roll back.
func TestCancelledCreateStaysPendingWhileTableCannotBeRead(t *testing.T) {
	t.Parallel()
	for _, keep := range []bool{true, false} {
		t.Run(fmt.Sprintf("kept %t", keep), func(t *testing.T) {
			s := enginetest.StartStack(t, enginetest.Only("Table"))
			s.Want(s.CancelAfter("DescribeTable"), result.Cancelled)
			denied := s.AddFault(sandbox.Fault{Service: "dynamodb", Action: "DescribeTable", Status: 403, Code: "AccessDeniedException", Message: "no"})
			for range 2 {
				run, err := s.Process().Engine.Deploy(t.Context(), engine.DeployOptions{
					Selection: engine.Selection{Assembly: s.Dir, Selection: assembly.Selection{All: true}}, ResourceTimeout: time.Hour, NoRollback: keep,
				})
				if err != nil {
					t.Fatal(err)
				}
				s.Want(run.Stacks[0], result.Failed)
				if body := s.Object(enginetest.SlowPending); !strings.Contains(body, `"stage": "settling"`) || !strings.Contains(s.Object(enginetest.SlowKey+"state.json"), "AWS::DynamoDB::Table") {
					t.Errorf("pending = %s, want the table settling and in state\n%s", body, s.Output.String())
				}
			}
			s.RemoveFault(denied)
			s.Finish()
			st := s.Process().Deploy()
			if st.Outcome != result.NoChange && st.Outcome != result.Success {
				t.Errorf("got %s %v; want no change or success", st.Outcome, st.Failures)
			}
			s.WantOnce("CreateTable")
			s.WantSettled()
		})
	}
}
