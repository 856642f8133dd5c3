package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestAllPlannedUpdatesAreRecordedAsPendingInOneS3Write(t *testing.T) {
	t.Parallel()
	chain := func(text string) enginetest.Stacks {
		return enginetest.Stacks{"Web": fmt.Sprintf(`"A": {%[1]s}, "B": {%[1]s, "DependsOn": "A"}, "C": {%[1]s, "DependsOn": "B"}`,
			`"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "`+text+`"}`)}
	}
	v := enginetest.NewMultiStack(t)
	wantRun(t, v.Deploy(chain("old")), result.Success)
	v.AWS.ClearLog()
	wantRun(t, v.Deploy(chain("new")), result.Success)
	var order []string
	for _, r := range v.AWS.Log() {
		if r.Action == "PutParameter" || r.Action == "PutObject" && strings.HasSuffix(r.Resource, "/pending.json") {
			order = append(order, r.Action)
		}
	}
	if got := strings.Join(order, " "); got != "PutObject PutParameter PutParameter PutParameter" {
		t.Errorf("got %v; want PutObject, then three PutParameter calls", got)
	}
	wantRun(t, v.Deploy(chain("new")), result.NoChange)
}
