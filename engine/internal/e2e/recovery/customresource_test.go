package recovery_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A custom resource's Update succeeds, and the deploy then fails. As in CloudFormation, the rollback
// deletes a new physical ID, and otherwise sends an Update with the old properties. If the handler
// responds to that with a different ID, the rollback also sends a Delete for the ID in that Update.
func TestRollbackOfCustomResourceUpdateDependsOnTheReturnedID(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		ids        []string // physical IDs returned for creates and updates
		noRollback bool     // roll back with the rollback command, not automatically
		want       string   // handler requests that the rollback sends
		next       string   // handler requests that the next deploy sends
	}{
		"returns a new ID":                   {[]string{"one", "two"}, false, "Delete two of second", ""},
		"undone by a command":                {[]string{"one", "two"}, true, "Delete two of second", ""},
		"keeps its ID":                       {[]string{"one", "one", "one"}, false, "Update one to first from second", ""},
		"only the rollback returns a new ID": {[]string{"one", "one", "two"}, false, "Update one to first from second, Delete one of second", ""},
	} {
		t.Run(name, func(t *testing.T) {
			template := strings.Replace(enginetest.Only("Thing"), `"Size":3`, `"Setting": "first"`, 1)
			s := enginetest.StartStack(t, strings.TrimSuffix(template, "}}")+`,
				"Last": {"Type": "AWS::SSM::Parameter", "DependsOn": ["Thing"], "Properties": {"Type": "String", "Value": "one"}}}}`)
			var requests []string
			setting := func(e map[string]any, of string) any {
				p, _ := e[of].(map[string]any)
				return p["Setting"]
			}
			ids := tt.ids
			s.Handle("handler", func(_ context.Context, e map[string]any) (any, error) {
				s.Mu.Lock()
				defer s.Mu.Unlock()
				switch e["RequestType"] {
				case "Delete":
					requests = append(requests, fmt.Sprintf("Delete %v of %v", e["PhysicalResourceId"], setting(e, "ResourceProperties")))
					return map[string]any{"Status": "SUCCESS"}, nil
				case "Update":
					requests = append(requests, fmt.Sprintf("Update %v to %v from %v", e["PhysicalResourceId"], setting(e, "ResourceProperties"), setting(e, "OldResourceProperties")))
				}
				id := ids[0]
				ids = ids[1:]
				return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": id}, nil
			})
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Success)
			s.Edit(`"first"`, `"second"`)
			s.Edit(`"one"`, `"two"`)
			s.AddFault(sandbox.Fault{Action: "PutParameter", Status: 400, Code: "ValidationException", ID: "last"})
			st := s.Process().DeployWith(engine.DeployOptions{NoRollback: tt.noRollback})
			s.Want(st, result.Failed)
			if tt.noRollback {
				run, err := s.Process().Engine.Rollback(t.Context(), engine.RollbackOptions{Stack: "Slow", ResourceTimeout: time.Minute})
				if err != nil {
					t.Fatal(err)
				}
				st = run.Stacks[0]
				s.Want(st, result.Success)
			} else if !st.RolledBack {
				t.Errorf("not rolled back: %+v", st.Unaddressed)
			}
			if got, want := strings.Join(requests, ", "), "Update one to second from first, "+tt.want; got != want {
				t.Errorf("handler requests:\n%s, want\n%s\n%s", got, want, s.Output.String())
			}
			requests = nil
			s.RemoveFault("last")
			s.Edit(`"second"`, `"first"`)
			s.Edit(`"two"`, `"three"`)
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Success)
			if got := strings.Join(requests, ", "); got != tt.next {
				t.Errorf("the next deploy sent the handler %q, want %q\n%s", got, tt.next, s.Output.String())
			}
			s.WantSettled()
		})
	}
}
