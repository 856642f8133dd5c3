package commands_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// As soon as the first stack that imports an export starts to deploy, no other run may destroy the
// exporting stack or change the export's value. If the importing stack ends up creating nothing, it
// leaves no state file.
func TestExportCannotChangeWhileItsFirstConsumerDeploys(t *testing.T) {
	t.Parallel()
	const producer = `"Q": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "q"}}}, "Outputs": {"Q": {"Value": "VALUE", "Export": {"Name": "q"}}`
	const consumer = `"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/p", "Value": {"Fn::ImportValue": "q"}}}`
	const consumerKey = "cdkd/Consumer/us-east-1/state.json"
	e, cloud := enginetest.NewEngine(t)
	apps := t.TempDir()
	app := func(name, value string) string {
		dir := filepath.Join(apps, name)
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		enginetest.WriteApp(t, dir, map[string]string{"Producer": strings.Replace(producer, "VALUE", value, 1), "Consumer": consumer})
		return dir
	}
	one, two := app("one", "one"), app("two", "two")
	if st := enginetest.DeployOne(t, e, one, "Producer"); st.Outcome != result.Success {
		t.Fatalf("got %+v; want success", st)
	}
	for rule, disturb := range map[string]func(*engine.Engine) *result.Stack{
		"a destroy": func(e *engine.Engine) *result.Stack {
			run, err := e.StateDestroy(t.Context(), engine.RecordSelection{Stacks: []string{"Producer"}}, engine.DestroyOptions{ResourceTimeout: time.Minute})
			if err != nil || len(run.Stacks) != 1 {
				t.Fatalf("got %v %+v; want 1 stack", err, run)
			}
			return run.Stacks[0]
		},
		"another value": func(e *engine.Engine) *result.Stack { return enginetest.DeployOne(t, e, two, "Producer") },
	} {
		t.Run(rule, func(t *testing.T) {
			cloud.ClearLog()
			held := cloud.AddFault(sandbox.Fault{Service: "ssm", Action: "PutParameter", Hold: true, Status: 400, Code: "ValidationException"})
			done := make(chan *result.Stack, 1)
			go func() { done <- enginetest.DeployOne(t, engine.New(enginetest.ConfigOn(t, cloud)), one, "Consumer") }()
			for _, wanted := range []func(sandbox.Request) bool{
				func(r sandbox.Request) bool { return r.Action == "PutParameter" },
				func(r sandbox.Request) bool {
					return r.Action == "PutObject" && strings.HasSuffix(r.Resource, consumerKey) && r.State == sandbox.Done
				},
			} {
				if _, err := cloud.Await(t.Context(), 1, wanted); err != nil {
					t.Fatal(err)
				}
			}
			st := disturb(engine.New(enginetest.ConfigOn(t, cloud)))
			if text := fmt.Sprintf("%+v", st); st.Outcome == result.Success || !strings.Contains(text, "but is imported by Consumer in us-east-1") && !strings.Contains(text, "other stacks import: Consumer in us-east-1 (q)") {
				t.Errorf("got %v; want a refusal that names Consumer", text)
			}
			cloud.Release(held)
			if st := <-done; st.Outcome != result.Failed {
				t.Errorf("got %+v; want a failure", st)
			}
			cloud.RemoveFault(held)
			if o, ok := cloud.S3.Object(enginetest.Bucket, consumerKey); ok {
				t.Errorf("the importing stack left a state file behind: %s", o.Body)
			}
		})
	}
	t.Run("the ledger write fails before any create", func(t *testing.T) {
		enginetest.WriteApp(t, one, map[string]string{"Consumer": `"P": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "p", "Tags": [{"Key": "q", "Value": {"Fn::ImportValue": "q"}}]}}`})
		held := cloud.AddFault(sandbox.Fault{Service: "s3", Action: "PutObject", Mentions: "create-tokens.json", Hold: true, Status: 403, Code: "AccessDenied", Optional: true})
		// The engine retries a denied write with encryption headers, so deny the retry too.
		cloud.AddFault(sandbox.Fault{Service: "s3", Action: "PutObject", Mentions: "create-tokens.json", Status: 403, Code: "AccessDenied"})
		cloud.ClearLog()
		done := make(chan *result.Stack, 1)
		go func() { done <- enginetest.DeployOne(t, engine.New(enginetest.ConfigOn(t, cloud)), one, "Consumer") }()
		for _, wanted := range []func(sandbox.Request) bool{
			func(r sandbox.Request) bool {
				return r.Action == "PutObject" && strings.HasSuffix(r.Resource, consumerKey) && r.State == sandbox.Done
			},
			func(r sandbox.Request) bool {
				return r.Action == "PutObject" && strings.HasSuffix(r.Resource, "create-tokens.json")
			},
		} {
			if _, err := cloud.Await(t.Context(), 1, wanted); err != nil {
				t.Fatal(err)
			}
		}
		cloud.Release(held)
		if st := <-done; st.Outcome != result.Failed || st.RolledBack {
			t.Errorf("got %+v; want a failure without a rollback", st)
		}
		if _, ok := cloud.S3.Object(enginetest.Bucket, consumerKey); ok {
			t.Error("the importing stack left a state file behind")
		}
	})
}
