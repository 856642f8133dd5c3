package move

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// Stack A is selected. The mapping file renames Older to Old, and Old to New.
func TestMoveIsRejectedIfItsDataStoreIsUnderAFormerStackName(t *testing.T) {
	file, err := parseStacks(`"Older": "Old", "Old": "New"`)
	if err != nil {
		t.Fatal(err)
	}
	const moved, accepted = "New.Table>A.Table", "<nil>"
	for _, c := range []struct{ name, recorded, declared, entries, want string }{
		{"removed stack", "Old.Table", "A.Table", moved, `add "Old.Table": "A.Table"`},
		{"after that advice", "Old.Table", "A.Table", moved + " Old.Table>A.Table", accepted},
		{"unselected stack", "Old.Table Old.Z", "A.Table New.Z", moved, "deploy New together with A"},
		{"two renames", "Older.Table", "A.Table", moved, `add "Older.Table"`},
		{"nested stack", "Old.N Old~N.Table", "A.Table", "New~N.Table>A.Table", `add "Old~N.Table"`},
		{"entries under both names", "Old.Table1", "A.Table", "Old.Table1>Old.Table " + moved, `add "Old.Table": "A.Table"`},
		{"left by the rename", "Old.Table New.Z", "A.Table New.Z", moved, `add "Old.Table": "A.Table"`},
		{"left by the rename, after that advice", "Old.Table New.Z", "A.Table New.Z", moved + " Old.Table>A.Table", accepted},
		{"left by the rename, both selected", "Old.Table New.Z", "A.Table New.Z", moved, `add "Old.Table": "A.Table"`},
		{"left by the rename, source selected", "Old.Table New.Z", "A.Table New.Z", moved, accepted},
		{"the name was reused", "Old.Table New.Z", "A.Table New.Z", moved, accepted},
		{"the logical ID was reused", "Old.Table", "A.Table", moved, `add "Old.Table": "A.Table"`},
		{"access is denied", "Old.Table", "A.Table", moved, accepted},
		{"S3 is unavailable", "", "A.Table", moved, "unavailable"},
		{"new environment", "", "A.Table", moved, accepted},
		{"no data", "Old.Role", "A.Role", "New.Role>A.Role", accepted},
		{"another table", "Old.Table2", "A.Table New.Table2", moved, accepted},
		{"applied earlier", "A.Table Old.Table", "A.Table", moved, accepted},
		{"the destination moves on", "A.Table Old.Table", "A.Table2", moved + " A.Table>A.Table2", accepted},
		{"the app has the old name", "Old.Table", "A.Table Old.Table", moved, accepted},
		{"an entry under the old name leads elsewhere", "Old.Table", "A.Table B.Table", moved + " Old.Table>B.Table", accepted},
	} {
		t.Run(c.name, func(t *testing.T) {
			app, stored := fixture(c.recorded, c.declared, c.entries)
			app.RenamesTo = func(stack string) Renames { return file.Renames("", "", stack) }
			for l := range app.Types {
				app.InApp = append(app.InApp, l.TopStack())
			}
			if strings.HasPrefix(c.name, "left by the rename") || c.name == "the name was reused" {
				stored["New"].FormerNames = []string{"Old"}
			}
			if strings.HasSuffix(c.name, "was reused") {
				stored["Old"].MovedTo = value.NewObject("Table", "A.Table")
			}
			if strings.HasSuffix(c.name, "both selected") {
				app.Selected = []string{"A", "New"}
			} else if strings.HasSuffix(c.name, "source selected") {
				app.Selected = []string{"New"}
			}
			records := Records{}
			for _, name := range app.Stacks() {
				records[name] = stored[name]
			}
			e, err := Resolve(app, records)
			if err != nil {
				t.Fatal(err)
			}
			failure := map[string]error{"access is denied": &state.AccessError{}, "S3 is unavailable": errors.New("unavailable")}[c.name]
			err = e.checkFormerNames(t.Context(), app, func(_ context.Context, stack string) (*state.Record, error) { return stored[stack], failure })
			got := fmt.Sprint(err)
			if rejected, ok := err.(*Error); ok {
				got = rejected.Next
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
