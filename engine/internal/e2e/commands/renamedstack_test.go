package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
)

// tableReferences are the ways to refer to the table of a stack, whose name is the argument.
var tableReferences = map[string]string{
	"import":      `{"Fn::ImportValue": %q}`,
	"output read": `{"Fn::GetStackOutput": {"StackName": %q, "OutputName": "O"}}`,
}

func tableAndUser(producer, consumer, reference string) revision {
	return revision{
		producer:                  declare("T") + `}, "Outputs": {"O": {"Value": {"Ref": "T"}, "Export": {"Name": "` + producer + `"}}`,
		consumer + "<" + producer: `"U": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": ` + fmt.Sprintf(reference, producer) + `}}`,
	}
}

func selectOnly(stack string) func(*engine.DeployOptions) {
	return func(o *engine.DeployOptions) { o.All, o.Patterns, o.Exclusively = false, []string{stack}, true }
}

func TestDetectedMoveHidesACopyOfTheApp(t *testing.T) {
	r := newRefactoring(t, revision{"Copy": declare("T")})
	r.deploy(revision{"Data": declare("T"), "Api": declare("S")}, nil, 0)
	for _, app := range []revision{
		{"Storage": declare("T"), "Api": declare("S")},
		{"Storage": declare("T"), "Api": declare("S"), "Data": ""},
	} {
		run := r.diff(app, nil)
		if r.wantSuggested(run, mapping{"Data.T": "Storage.T"}); strings.Contains(said(run), "Copy") {
			t.Error(said(run))
		}
	}
}

func TestRenamedProducerIsDeployedAlone(t *testing.T) {
	t.Parallel()
	for name, reference := range tableReferences {
		t.Run(name, func(t *testing.T) {
			r, renamed := newRefactoring(t, tableAndUser("Data", "Api", reference)), tableAndUser("Storage", "Api", reference)
			r.deployNewest(tableAndUser("DataDev", "Api", reference), nil, 0, selectOnly("DataDev"), onlyPlan)
			defer r.freeze()()
			r.deployNewest(renamed, nil, 1, selectOnly("Storage"), onlyPlan)
			r.wantSaid(r.deployNewest(renamed, nil, 1, selectOnly("Storage")), `"Data.T": "Storage.T"`)
			for _, stack := range []string{"Storage", "Api"} {
				r.deployNewest(renamed, mapping{"Data.T": "Storage.T"}, 0, selectOnly(stack))
			}
		})
	}
}

func TestRenamedConsumerTakesItsReferences(t *testing.T) {
	t.Parallel()
	for name, reference := range tableReferences {
		t.Run(name, func(t *testing.T) {
			r, renamed := newRefactoring(t, tableAndUser("Data", "Api", reference)), tableAndUser("Data", "Web", reference)
			opt := r.options(renamed, mapping{"Api.U": "Web.U"})
			enginetest.Must(r.Engine().Refactor(t.Context(), engine.RefactorOptions{Selection: opt.Selection, Moves: opt.Moves}))
			for stack, want := range map[string]bool{"Api": false, "Web": true} {
				o, _ := r.AWS.S3.Object(enginetest.Bucket, "cdkd/"+stack+"/us-east-1/state.json")
				if strings.Contains(string(o.Body), `"sourceStack": "Data"`) != want {
					t.Errorf("want a reference in %s: %t\n%s", stack, want, o.Body)
				}
			}
			unrelated := revision{"Data": declare("T"), "Web": declare("S")}
			r.deployNewest(unrelated, nil, 0, selectOnly("Web"))
			if text := said(r.deployNewest(unrelated, nil, 0)); strings.Contains(text, "Api") {
				t.Error(text)
			}
		})
	}
}
