package recovery_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// Amplify puts each model in a nested stack, so renaming a model removes that stack.
func TestDeletingAnAmplifyTableWarnsAndNeedsNoConsent(t *testing.T) {
	t.Parallel()
	for policy, deletes := range map[string]int{"Delete": 1, "Retain": 0} {
		table := strings.Replace(enginetest.CustomThing, `"Custom::Thing"`, `"Custom::AmplifyDynamoDBTable", "DeletionPolicy": "`+policy+`"`, 1)
		for _, model := range []string{table, enginetest.NestedStack("Todo", "todo.json")} {
			s := startWithHandler(t)
			s.Write("todo.json", `{"Resources": {`+table+`}}`)
			s.Declare(enginetest.Topic, model)
			s.Want(s.Process().Deploy(), result.Success)

			s.Declare(enginetest.Topic)
			s.ClearLog()
			for _, dryRun := range []bool{true, false} {
				st := s.Process().DeployWith(engine.DeployOptions{DryRun: dryRun})
				s.Want(st, result.Success)
				if strings.Count(fmt.Sprint(st.Warnings), "deletes it and its data") != deletes {
					t.Errorf("%s, dry run %t: got warnings %q, want %d about the data", model, dryRun, st.Warnings, deletes)
				}
			}
			if n := s.CountRequests("Invoke"); n != deletes {
				t.Errorf("%s: got %d deletes, want %d", model, n, deletes)
			}
		}
	}
}
