package move

import (
	"fmt"
	"strings"
	"testing"
)

// Stack A is selected. The mapping file renames Older to Old, and Old to New.
func TestEntryFindsItsSourceUnderAFormerStackName(t *testing.T) {
	file, err := parseStacks(`"Older": "Old", "Old": "New"`)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, recorded, declared, entries, want string }{
		{"removed stack", "Old.X", "A.Y", "New.X>A.Y", "[A.Y=Old.X] []"},
		{"unselected stack", "Old.X Old.Z", "A.Y New.Z", "New.X>A.Y", "[A.Y=Old.X Old.Z=Old.Z] []"},
		{"two renames", "Older.X", "A.Y", "New.X>A.Y", "[A.Y=Older.X] []"},
		{"nested stack", "Old.N Old~N.X", "A.Y", "New~N.X>A.Y", "[A.Y=Old~N.X Old.N=Old.N] []"},
		{"entries under both names", "Old.W", "A.Y", "Old.W>Old.X New.X>A.Y", "[A.Y=Old.W] []"},
		{"the same entry under both names", "Old.X", "A.Y", "Old.X>A.Y New.X>A.Y", "[A.Y=Old.X] []"},
		{"applied earlier, so the former stack is not read", "A.Y Old.X", "A.Y", "New.X>A.Y", "[A.Y=A.Y] []"},
		{"the app has the old name", "Old.X", "A.Y Old.X", "New.X>A.Y", "created instead of moved"},
		{"the new name has other resources", "Old.X New.Role", "A.Y", "New.X>A.Y", "created instead of moved"},
		{"the source is still declared", "Old.X", "A.Y New.X", "New.X>A.Y", "created instead of moved"},
		{"unselected destination", "Old.X Old.Z", "A.Y B.Z", "New.X>A.Y New.Z>B.Z", "[A.Y=Old.X Old.Z=Old.Z] []"},
	} {
		t.Run(c.name, func(t *testing.T) {
			app, stored := fixture(c.recorded, c.declared, c.entries)
			for l := range app.Types {
				app.InApp = append(app.InApp, l.TopStack())
			}
			app.SourceRenames = file.Renames("", "", app.UnselectedSources()...)
			records := Records{}
			for names := app.Stacks(); len(names) > 0; names = unread(records, app.neededForSourceRenames(records)) {
				for _, name := range names {
					records[name] = stored[name]
				}
			}
			e, err := Resolve(app, records)
			if err != nil {
				t.Fatal(err)
			}
			var rows []string
			for _, l := range e.After.locations() {
				rows = append(rows, l.String()+"="+e.After.row(l).PhysicalID)
			}
			if got := fmt.Sprint(rows, e.Warnings); !strings.Contains(got, c.want) {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func unread(records Records, stacks []string) (names []string) {
	for _, name := range stacks {
		if _, known := records[name]; !known {
			names = append(names, name)
		}
	}
	return names
}
