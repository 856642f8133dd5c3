package engine_test

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func (r *slowRun) rollback() *result.Stack {
	r.s.t.Helper()
	run, err := r.e.Rollback(r.s.t.Context(), engine.RollbackOptions{Stack: "Slow", ResourceTimeout: time.Hour})
	if err != nil {
		r.s.t.Fatal(err)
	}
	return run.Stacks[0]
}

// described are the work groups that there are, and what they are for.
func (s *slow) described() (all string) {
	for _, r := range s.CloudControl.Resources() {
		all += fmt.Sprintln(r.Identifier, r.Model["Description"])
	}
	return all
}

// What a cancelled deploy let go stands in its journal as failed; once it turned
// out to be made, it is an operation of that segment, and a rollback undoes it
// with the rest (S-190, P-12, P-26).
func TestRollbackAfterTheSeal(t *testing.T) {
	t.Parallel()
	const journal = slowKey + "rollback-journal.json"
	app := func(resources string) string {
		return `{"Resources": {"Other": {"Type": "AWS::SQS::Queue"}` + resources + `}}`
	}
	const one = `, "Group": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "group", "Description": "one"}}`
	two := strings.Replace(one, "one", "two", 1)
	for _, tt := range []struct{ name, prepared, app, change string }{
		{"a create", app(""), app(one), "CreateResource"},
		{"an update", app(one), app(two), "UpdateResource"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := startSlow(t, tt.prepared)
			s.CloudControl.SetDelay(0)
			s.want(s.run().deploy(), result.Success)
			before := s.described()
			s.CloudControl.SetDelay(10 * time.Minute)
			s.ClearLog()
			s.write("Slow.template.json", tt.app)
			s.want(s.cancelled(tt.change, "GetResourceRequestStatus"), result.Cancelled)
			if body := s.object(journal); !strings.Contains(body, `"failedOperations"`) || !strings.Contains(body, `"Group"`) {
				t.Fatalf("the journal does not say what is open:\n%s", body)
			}
			s.finish()
			s.CloudControl.SetDelay(0)
			s.want(s.run().rollback(), result.Success)
			if after := s.described(); after != before {
				t.Errorf("there was %s, there is %s\n%s", before, after, s.log.String())
			}
			s.wantSettled()
			if body := s.object(journal); body != "" {
				t.Errorf("the journal is left:\n%s", body)
			}
		})
	}
}

// The update by which a cancelled deploy was bringing a custom resource back is
// settled like any other (P-18, P-26).
func TestRollbackThatWasLetGo(t *testing.T) {
	t.Parallel()
	for next, want := range map[string]string{"deploy": "3>4 4>3 3>4 ", "rollback": "3>4 4>3 "} {
		t.Run(next, func(t *testing.T) {
			s := startSlow(t, only("Thing"))
			r, updates := s.run(), ""
			s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
				s.mu.Lock()
				defer s.mu.Unlock()
				if old, ok := event["OldResourceProperties"].(map[string]any); ok {
					updates += fmt.Sprintf("%v>%v ", old["Size"], event["ResourceProperties"].(map[string]any)["Size"])
				}
				if updates == "3>4 4>3 " {
					s.events = append(s.events, event)
					r.signals <- syscall.SIGINT
					return nil, nil
				}
				return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing-1"}, nil
			})
			s.want(s.run().deploy(), result.Success)
			s.edit(`"Size":3}}`, `"Size":4}}, "Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Thing"}`)
			fault := s.AddFault(sandbox.Fault{Service: "sqs", Action: "CreateQueue", Status: 400, Code: "InvalidAttributeName"})
			if _, err := r.e.Deploy(t.Context(), engine.DeployOptions{Selection: engine.Selection{Assembly: s.dir}, ResourceTimeout: time.Hour}); err != nil {
				t.Fatal(err)
			}
			s.RemoveFault(fault)
			s.answer(succeeded)
			if next == "deploy" {
				s.want(s.run().deploy(), result.Success)
			} else {
				s.want(s.run().rollback(), result.Success)
			}
			if s.wantSettled(); updates != want {
				t.Errorf("updates %q, want %q\n%s", updates, want, s.log.String())
			}
		})
	}
}

// What was open in a nested stack goes with it (P-23).
func TestRollbackOfANestedStackAfterTheSeal(t *testing.T) {
	t.Parallel()
	s := startSlow(t, `{"Resources": {"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.template.json"},
		"Properties": {"TemplateURL": "https://example.com/inner.json"}}}}`)
	s.write("inner.template.json", only("Thing"))
	s.want(s.cancelled("Invoke"), result.Cancelled)
	s.answer(succeeded)
	s.Handle("handler", func(context.Context, map[string]any) (any, error) {
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing-1"}, nil
	})
	s.want(s.run().rollback(), result.Success)
	if s.wantSettled(); s.object(slowKey+"state.json") != "" {
		t.Errorf("the stack is still on record\n%s", s.log.String())
	}
}

// An update that failed halfway stays open when putting it back is let go, and fails.
func TestPuttingBackThatWasLetGo(t *testing.T) {
	t.Parallel()
	s, set := halfway(t)
	s.edit(`"Setting": "first"`, `"Setting": "bad"`)
	s.want(s.run().deploy(), result.Failed)
	r, asked := s.run(), 0
	s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if asked++; asked == 1 {
			s.events = append(s.events, event)
			r.signals <- syscall.SIGINT
			return nil, nil
		}
		*set = fmt.Sprint(event["ResourceProperties"].(map[string]any)["Setting"])
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing"}, nil
	})
	if _, err := r.e.Rollback(t.Context(), engine.RollbackOptions{Stack: "Slow", RevertFailed: true, ResourceTimeout: time.Hour}); err != nil {
		t.Fatal(err)
	}
	s.answer(strings.Replace(succeeded, "SUCCESS", "FAILED", 1))
	s.edit(`"Setting": "bad"`, `"Setting": "first"`)
	s.want(s.run().deploy(), result.Success)
	s.wantFirst(set)
}
