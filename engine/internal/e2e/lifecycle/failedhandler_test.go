package lifecycle_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// After a custom resource's Create fails, its handler gets a Delete event, either from the rollback
// or before the next deploy's Create. It must never get that Delete after a later Create has
// succeeded.
func TestCustomResourceHandlerGetsADeleteEventAfterCreateFails(t *testing.T) {
	t.Parallel()
	failed := map[string]any{"Status": "FAILED", "Reason": "no", "PhysicalResourceId": "half"}
	deleted := map[string]any{"Status": "SUCCESS"}
	for name, tt := range map[string]struct {
		create     any // the handler's response to the first Create
		delete     any
		noRollback bool
		first      string // the handler's events during the failing deploy
		left       bool   // whether the failing deploy leaves state or a rollback journal
		second     string // the handler's events during the next deploy
	}{
		"deleted by the rollback":                     {failed, deleted, false, "Create <nil>, Delete half", false, "Create <nil>"},
		"no delete without a physical ID":             {map[string]any{"Status": "FAILED", "Reason": "no"}, deleted, false, "Create <nil>", false, "Create <nil>"},
		"deleted by logical ID after a crash":         {fmt.Errorf("crashed"), deleted, false, "Create <nil>, Delete Thing", false, "Create <nil>"},
		"failed delete is retried by the next deploy": {failed, map[string]any{"Status": "FAILED", "Reason": "later"}, false, "Create <nil>, Delete half", true, "Delete half, Create <nil>"},
		"deleted by the next deploy without rollback": {failed, deleted, true, "Create <nil>", true, "Delete half, Create <nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStack(t, strings.Replace(enginetest.Only("Thing"), `"Size"`, `"Length"`, 1))
			var asked []string
			create, del := tt.create, tt.delete
			s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
				s.Mu.Lock()
				defer s.Mu.Unlock()
				asked = append(asked, fmt.Sprint(event["RequestType"], " ", event["PhysicalResourceId"]))
				if event["RequestType"] == "Delete" {
					return del, nil
				}
				if err, crash := create.(error); crash {
					return nil, err
				}
				return create, nil
			})
			st := s.Process().DeployWith(engine.DeployOptions{NoRollback: tt.noRollback})
			s.Want(st, result.Failed)
			if got := strings.Join(asked, ", "); got != tt.first {
				t.Errorf("handler requests = %s, want %s\n%s", got, tt.first, s.Output.String())
			}
			if left := s.Object(enginetest.SlowKey+"state.json")+s.Object(enginetest.SlowKey+"rollback-journal.json") != ""; left != tt.left {
				t.Errorf("state or rollback journal remains: %t; want the opposite\n%s\n%s", left, s.Object(enginetest.SlowKey+"state.json"), s.Object(enginetest.SlowKey+"rollback-journal.json"))
			}
			if unaddressed := len(st.Unaddressed) > 0; unaddressed != (tt.left && !tt.noRollback) {
				t.Errorf("unaddressed: %+v; want an entry only if the rollback's delete failed", st.Unaddressed)
			}
			asked, create, del = nil, map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "whole"}, deleted
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Success)
			if got := strings.Join(asked, ", "); got != tt.second {
				t.Errorf("next handler requests = %s, want %s\n%s", got, tt.second, s.Output.String())
			}
			s.WantSettled()
			if body := s.Object(enginetest.SlowKey + "rollback-journal.json"); body != "" {
				t.Errorf("the rollback journal was not deleted:\n%s", body)
			}
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.NoChange)
		})
	}
}

// HandlerRetries of 0 disables retries of a handler that reports access denied.
func TestCustomResourceAccessDeniedFailureIsNotRetriedIfRetriesAreOff(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	config := enginetest.ConfigOn(t, cloud)
	config.HandlerRetries = "0"
	var creates atomic.Int32
	cloud.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		if event["RequestType"] == "Create" {
			creates.Add(1)
		}
		return map[string]any{"Status": "FAILED", "Reason": "not authorized to perform: s3:PutObject"}, nil
	})
	enginetest.CreateFunction(t, cloud, "handler")
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"T": {"Type": "Custom::Thing", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler"}}`})
	run, err := engine.New(config).Deploy(t.Context(), enginetest.DeployAll(t, dir))
	if err != nil || run.Outcome != result.Failed || creates.Load() != 1 {
		t.Errorf("got %v, %+v, %d creates; want a failure after one create", err, run.Stacks[0], creates.Load())
	}
}

func TestCancellingBeforeCustomResourceIsInvokedLeavesNoPendingOperation(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Thing"))
	var creates atomic.Int32
	s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		creates.Add(1)
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing-1"}, nil
	})
	fault := s.AddFault(sandbox.Fault{Action: "GetFunctionConfiguration", Hold: true})
	s.Want(s.CancelAfter("GetFunctionConfiguration"), result.Cancelled)
	s.RemoveFault(fault)
	if left := s.Object(enginetest.SlowPending); creates.Load() != 0 || left != "" {
		t.Errorf("%d invocations, pending operations %s; want none", creates.Load(), left)
	}
	s.Want(s.Process().Deploy(), result.Success)
	if creates.Load() != 1 {
		t.Errorf("%d invocations, want 1", creates.Load())
	}
	s.WantSettled()
}

func TestCustomResourceHandlerGetsTheSameStackIDInEveryEvent(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	asked := make(chan string, 10)
	cloud.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		asked <- fmt.Sprint(event["RequestType"], " ", event["StackId"] == event["ResourceProperties"].(map[string]any)["Stack"])
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing"}, nil
	})
	enginetest.CreateFunction(t, cloud, "handler")
	const thing = `"A": {"Type": "Custom::Thing", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler", "Stack": {"Ref": "AWS::StackId"}, "N": %d}}`
	f := &enginetest.QueueStack{T: t, AWS: cloud, Dir: t.TempDir()}
	f.Deploy(result.Success, fmt.Sprintf(thing, 1))
	f.Deploy(result.Failed, fmt.Sprintf(thing, 2), enginetest.QueueB, enginetest.BreakingParameter)
	if _, err := f.Engine().Destroy(t.Context(), engine.DestroyOptions{Selection: enginetest.DeployAll(t, f.Dir).Selection, ResourceTimeout: time.Minute}); err != nil {
		t.Fatal(err)
	}
	close(asked)
	for _, want := range []string{"Create true", "Update true", "Update true", "Delete true"} {
		if got := <-asked; got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// The handler fails both the Create and the rollback's Delete. The rollback must keep the handler's
// function and role, so that the Delete can be retried.
func TestRollbackKeepsHandlerFunctionIfFailedCustomResourceCannotBeDeleted(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Thing"))
	var handlerFixed atomic.Bool
	s.Handle("handler", func(context.Context, map[string]any) (any, error) {
		return map[string]any{"Status": map[bool]string{true: "SUCCESS", false: "FAILED"}[handlerFixed.Load()], "PhysicalResourceId": "half"}, nil
	})
	s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed)
	if s.Want(s.Rollback(), result.Partial); s.CountRequests("DeleteFunction")+s.CountRequests("DeleteRole") > 0 {
		t.Fatalf("want no DeleteFunction or DeleteRole calls\n%s", &s.Output)
	}
	handlerFixed.Store(true)
	if s.Want(s.Rollback(), result.Success); s.CountRequests("Invoke") != 4 || s.CountRequests("DeleteRole") != 1 {
		t.Errorf("want 4 Invoke calls and 1 DeleteRole call\n%s", &s.Output)
	}
}

func TestRollbackKeepsHandlerFunctionIfNewCustomResourceCannotBeDeleted(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Thing"))
	s.Edit(`"Resources":{`, `"Resources":{"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Thing"},`)
	s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		return map[string]any{"Status": map[bool]string{true: "FAILED", false: "SUCCESS"}[event["RequestType"] == "Delete"], "PhysicalResourceId": "it"}, nil
	})
	if s.FailAndRollBack(); s.CountRequests("Invoke") != 2 || s.CountRequests("DeleteFunction")+s.CountRequests("DeleteRole") > 0 {
		t.Errorf("want 2 Invoke calls and no DeleteFunction or DeleteRole calls\n%s", &s.Output)
	}
}

// If the handler's response cannot be read from S3, the handler may still have succeeded. The
// rollback keeps the custom resource's dependencies, and the next run reads the response instead of
// invoking the handler again.
func TestNextDeployRetriesReadingCustomResourceResponse(t *testing.T) {
	t.Parallel()
	for _, request := range []string{"Create", "Update"} {
		t.Run(request, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, enginetest.Only("Thing"))
			s.Edit(`"Size":3`, `"ServiceTimeout":3,"Size":3`)
			s.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
				if event["RequestType"] == request {
					s.AddFault(sandbox.Fault{Action: "GetObject", Mentions: "custom-resource-responses", Status: 403, Code: "AccessDenied"})
				}
				return nil, sandbox.Respond(ctx, event, nil)
			})
			if request == "Update" {
				s.Want(s.Process().Deploy(), result.Success)
				s.Edit(`"Size":3`, `"Size":4`)
				s.ClearLog()
			}
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed)
			s.RemoveFault("")
			s.Want(s.Process().Deploy(), result.Success)
			if s.WantOnce("Invoke"); s.CountRequests("DeleteFunction") > 0 {
				t.Errorf("want no DeleteFunction calls\n%s", &s.Output)
			}
		})
	}
}

func TestFailedCustomResourceIsDeletedBeforeItsHandlerFunction(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Thing"))
	s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		return map[string]any{"Status": map[bool]string{true: "FAILED", false: "SUCCESS"}[event["RequestType"] == "Create"], "PhysicalResourceId": "half"}, nil
	})
	s.Want(s.Process().Deploy(), result.Failed)
	s.Declare(enginetest.OldTopic)
	st := s.Process().Deploy()
	if s.Want(st, result.Success); s.CountRequests("Invoke") != 2 || len(st.Warnings) > 0 {
		t.Errorf("got %q; want no warnings and two invocations\n%s", st.Warnings, &s.Output)
	}
}

// Lambda rejects the call to a custom resource's handler during the rollback of a nested stack.
func TestNoResponseIsAwaitedAfterLambdaRejectsAnInvocation(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	enginetest.CreateFunction(t, s.Sandbox, "handler")
	s.Handle("handler", func(context.Context, map[string]any) (any, error) {
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "a"}, nil
	})
	s.Write("a.json", `{"Resources": {`+enginetest.CustomThing+`}}`)
	s.Declare(enginetest.NestedStack("A", "a.json"))
	s.Want(s.Process().Deploy(), result.Success)
	s.Write("a.json", `{"Resources": {`+strings.Replace(enginetest.CustomThing, `"ServiceToken"`, `"More": 1, "ServiceToken"`, 1)+`}}`)
	s.Declare(enginetest.ThenQueue(enginetest.NestedStack("A", "a.json"))...)
	s.AddFault(sandbox.Fault{Action: "Invoke", Nth: 2, Count: 1, Code: "InvalidParameterValueException"})
	if s.FailAndRollBack(); strings.Contains(s.Object("cdkd/Slow~A/us-east-1/pending.json"), "responseKey") {
		t.Fatalf("want no pending handler response\n%s", &s.Output)
	}
	s.Want(s.Rollback(), result.Success)
}
