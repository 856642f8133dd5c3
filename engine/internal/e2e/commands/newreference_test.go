package commands_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// Otherwise a kill would leave a consumer that its producer cannot find.
func TestNewReferenceIsSavedBeforeAnUpdateUsesIt(t *testing.T) {
	t.Parallel()
	const delay = 200 * time.Millisecond
	for field, reference := range map[string]string{"outputReads": readURL, "imports": `{"Fn::ImportValue": "shared"}`} {
		for _, user := range []string{"Web", "Web~Inner"} {
			t.Run(field+" in "+user, func(t *testing.T) {
				t.Parallel()
				v, app := enginetest.NewMultiStack(t), enginetest.Stacks{
					"Data": strings.Replace(sharedQueue("Q", "jobs"), `"Value"`, `"Export": {"Name": "shared"}, "Value"`, 1),
					"Web":  enginetest.NestedStack("Inner", "Web~Inner.json"),
				}
				app[user] = enginetest.UserOf(`"none"`)
				wantRun(t, v.Deploy(app), result.Success)

				key := "/" + user + "/us-east-1/state.json"
				v.AWS.ClearLog()
				v.AWS.AddFault(sandbox.Fault{Action: "PutObject", Mentions: `"` + field + `"`, Delay: delay, Count: 1})
				app[user] = enginetest.UserOf(reference)
				wantRun(t, v.Deploy(app), result.Success)
				log := v.AWS.Log()
				save := slices.IndexFunc(log, func(r sandbox.Request) bool { return r.Fault != "" && strings.HasSuffix(r.Resource, key) })
				update := slices.IndexFunc(log, func(r sandbox.Request) bool { return r.Action == "PutParameter" })
				if save < 0 || log[update].Start.Sub(log[save].Start) < delay {
					t.Errorf("the update (request %d) did not wait for the save (request %d)", update, save)
				}
			})
		}
	}
}
