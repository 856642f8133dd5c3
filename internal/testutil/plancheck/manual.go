package plancheck

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// packageDir is the directory in which go test starts a package's tests.
var packageDir, _ = os.Getwd()

// manualPage returns a page of docs/.
func manualPage(name string) string {
	for dir := packageDir; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if text, err := os.ReadFile(filepath.Join(dir, "docs", name)); err == nil {
			return string(text)
		}
	}
	panic("plancheck: docs/" + name + " is in no directory above " + packageDir)
}

// resentColumn returns the last column of the manual's table of resource types, by type.
var resentColumn = sync.OnceValue(func() map[string]string {
	column := map[string]string{}
	for line := range strings.Lines(manualPage("resource-types.md")) {
		if cells := strings.Split(line, "|"); len(cells) == 8 {
			column[strings.TrimSpace(cells[1])] = strings.TrimSpace(cells[6])
		}
	}
	return column
})

// inResentColumn reports whether the manual says that any update of a type may send a property.
func inResentColumn(typ, property string) bool {
	cell := resentColumn()[typ]
	if others, ok := strings.CutPrefix(cell, "all but "); ok {
		return !slices.Contains(strings.Split(others, ", "), property)
	}
	return cell == "all" || slices.Contains(strings.Split(cell, ", "), property)
}
