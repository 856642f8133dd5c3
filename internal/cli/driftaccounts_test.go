package cli

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/githubtest"
)

const oneQueue = `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"VisibilityTimeout": 30}}}}`

func setVisibilityTimeout(t *testing.T, account *sandbox.Sandbox, seconds string) {
	t.Helper()
	queues := sqs.NewFromConfig(account.Config())
	list, err := queues.ListQueues(t.Context(), &sqs.ListQueuesInput{})
	if err != nil || len(list.QueueUrls) != 1 {
		t.Fatalf("got %v, %v; want one queue", list, err)
	}
	_, err = queues.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{
		QueueUrl: &list.QueueUrls[0], Attributes: map[string]string{"VisibilityTimeout": seconds},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// scheduled runs a step of a scheduled workflow that may write issues.
func (w *workflowWorld) scheduled(with map[string]string) (log string, passed bool) {
	out, err := w.command(with, "schedule", false, githubtest.Permissions{"actions": "read", "issues": "write"}).CombinedOutput()
	return string(out), err == nil
}

// deployToTwoAccounts deploys a queue to each, and returns the inputs of their drift check.
func deployToTwoAccounts(t *testing.T) (*pullWorld, map[string]string) {
	t.Helper()
	w := newPullWorld(t)
	w.synth("cdk.out", "dev@A:Dev=Jobs prod@B:Prod=Jobs")
	w.write("cdk.out/dev/Dev.json", oneQueue)
	w.write("cdk.out/prod/Prod.json", oneQueue)
	for stack, account := range map[string]string{"dev/Dev": "A", "prod/Prod": "B"} {
		if log, passed := w.scheduled(map[string]string{"command": "deploy", "app": "cdk.out", "stacks": stack, "role-arn": roleIn(account)}); !passed {
			t.Fatal(log)
		}
	}
	return w, map[string]string{"command": "drift", "app": "cdk.out", "stacks": "dev/**, prod/**", "drift-issues": "true", "role-arn": roleIn("A") + ", " + roleIn("B")}
}

func TestAnUnreachableAccountDoesNotHideTheDriftOfOthers(t *testing.T) {
	for _, c := range []struct {
		name, refused  string
		broken, others int
	}{{"the first role is refused", "A", 0, 1}, {"the second role is refused", "B", 1, 0}} {
		t.Run(c.name, func(t *testing.T) {
			w, drift := deployToTwoAccounts(t)
			wantFailure := func(open, closed int) string {
				t.Helper()
				log, passed := w.scheduled(drift)
				isClosed := map[bool]int{}
				for _, issue := range w.hub.Issues(repository) {
					isClosed[issue.Closed]++
				}
				if passed || isClosed[false] != open || isClosed[true] != closed {
					t.Fatalf("passed: %t, with %d open and %d closed issues; want a failure, with %d and %d:\n%s", passed, isClosed[false], isClosed[true], open, closed, log)
				}
				return log
			}
			setVisibilityTimeout(t, w.accounts[c.broken], "17")
			wantFailure(1, 0)

			w.distrust.Store(roleIn(c.refused))
			setVisibilityTimeout(t, w.accounts[c.others], "17")
			log := wantFailure(2, 0)
			t.Log(log, w.summary())
			if !strings.Contains(log, roleIn(c.refused)) {
				t.Errorf("the log does not name the refused role")
			}

			drift["revert"], drift["yes"] = "true", "true" // a repair changes all accounts or none
			wantFailure(2, 0)
			delete(drift, "revert")

			setVisibilityTimeout(t, w.accounts[c.others], "30")
			wantFailure(1, 1)
		})
	}
}

// A region from cdk.json makes the run list each account's state before it compares anything.
func TestAnUnreachableAccountDoesNotHideDriftInTheProjectsRegion(t *testing.T) {
	for name, breakAccount := range map[string]func(*pullWorld){
		"its role is refused": func(w *pullWorld) { w.distrust.Store(roleIn("B")) },
		"its state is unreadable": func(w *pullWorld) {
			w.accounts[1].AddFault(sandbox.Fault{Service: "s3", Action: "ListObjectsV2", Status: 400, Code: "InvalidRequest"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, drift := deployToTwoAccounts(t)
			w.write("cdk.json", `{"region": "us-east-1"}`)
			w.env = append(w.env, "AWS_REGION=eu-west-1")
			setVisibilityTimeout(t, w.accounts[0], "17")
			breakAccount(w)
			if log, passed := w.scheduled(drift); passed || len(w.hub.Issues(repository)) != 1 {
				t.Errorf("want a failure, and an issue for the other account:\n%s", log)
			}
		})
	}
}
