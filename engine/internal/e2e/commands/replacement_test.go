package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestNameChangeReplacesAResourceUnlessItHoldsData(t *testing.T) {
	t.Parallel()
	for resource, want := range map[string]result.Counts{
		`"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": %q}`:                           {Updated: 1, Replaced: 1},
		`"Type": "AWS::Timestream::Table", "Properties": {"DatabaseName": "d", "TableName": %q}`: {},
	} {
		e, _ := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.None})
		dir := t.TempDir()
		var last *result.Stack
		for _, name := range []string{"one", "two"} {
			enginetest.WriteApp(t, dir, map[string]string{"Shop": `"R": {` + fmt.Sprintf(resource, name) + `}`})
			run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
			if err != nil {
				t.Fatal(err)
			}
			last = run.Stacks[0]
		}
		guarded := strings.Contains(fmt.Sprint(last.Remedy, last.Failures), "force-stateful-recreation")
		if c := last.Counts; c.Updated != want.Updated || c.Replaced != want.Replaced || guarded != (want.Replaced == 0) {
			t.Errorf("%s: got %+v", resource, last)
		}
	}
}
