package commands_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestTableImportedIntoUndeployedNestedStackSurvivesRollback(t *testing.T) {
	t.Parallel()
	table := strings.Replace(declare("T"), `"BillingMode"`, `"TableName": "orders", "BillingMode"`, 1)
	for name, top := range map[string]string{"existing parent": "A", "new parent": "B"} {
		t.Run(name, func(t *testing.T) {
			_, cloud := enginetest.NewEngineOn(t, enginetest.WithMoto)
			r := &refactoring{MultiStack: &enginetest.MultiStack{T: t, AWS: cloud}}
			r.deploy(revision{"A": withRetain(table)}, nil, 0)
			r.deploy(revision{"A": declare("S")}, nil, 0)
			app := func(extra string) revision {
				return revision{top: enginetest.NestedStack("N", top+"~N.json") + extra, top + "~N": enginetest.NestedStack("M", top+"~N~M.json"), top + "~N~M": table}
			}
			selection := r.options(app(""), nil).Selection
			selection.All, selection.Patterns = false, []string{top + "~N~M"}
			opt := engine.ImportOptions{Selection: selection, Resources: map[string]string{"T": "orders"}}
			// Fail the import's last write, to the parent's state, and then retry with --force as
			// the error advises.
			if top == "A" {
				denied := r.AWS.AddFault(sandbox.Fault{Service: "s3", Action: "PutObject", Mentions: "/A/us-east-1/state.json", Status: 403, Code: "AccessDenied"})
				if _, err := r.Engine().Import(t.Context(), opt); !strings.Contains(engine.Remedy(err), "--force") {
					t.Fatalf("got %v %v; want advice to use --force", err, engine.Remedy(err))
				}
				r.AWS.RemoveFault(denied)
				opt.Force = true
			}
			enginetest.Must(r.Engine().Import(t.Context(), opt))

			r.AWS.ClearLog()
			r.AWS.AddFault(sandbox.Fault{Service: "ssm", Mentions: "BOOM", Code: "ValidationException"})
			if run := r.deploy(app(enginetest.FailingResource("N")), nil, 1); !run.Stacks[0].RolledBack {
				t.Fatalf("got %v; want a complete rollback", messagesOf(run))
			}
			if r.deploy(app(""), nil, 0); r.sent("CreateTable", "DeleteTable") > 0 {
				t.Error("the imported table was deleted or created")
			}
		})
	}
}
