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

func TestExportThatOnlyARenamedStackImports(t *testing.T) {
	r := newRefactoring(t, tableAndUser("Data", "Api", tableReferences["import"]))
	r.deployNewest(tableAndUser("Data", "Web", tableReferences["import"]), mapping{"Api.U": "Web.U"}, 0)
	unrelated, refuse := revision{"Data": declare("T"), "Web": declare("S")}, func(o *engine.DeployOptions) { o.GiveUpExports = false }
	r.deployNewest(unrelated, nil, 0, selectOnly("Web"))
	defer r.freeze()()
	if remedy := r.deployNewest(unrelated, nil, 1, refuse, selectOnly("Data")).Stacks[0].Remedy; !strings.Contains(remedy, "state destroy Api") {
		t.Fatal(remedy)
	}
	enginetest.Must(r.Engine().StateDestroy(t.Context(), engine.RecordSelection{Stacks: []string{"Api"}}, destroyOptions(r.Dir)))
	r.deployNewest(unrelated, nil, 0, refuse)
}
