package assembly_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/assembly"
)

func TestStackPatternsMatchByNameOrPath(t *testing.T) {
	a := &assembly.Assembly{Dir: "."}
	for _, path := range []string{"Top", "Dev/Api", "Prod/Api", "Prod/Eu/Api"} {
		name := strings.ReplaceAll(path, "/", "-")
		a.Stacks = append(a.Stacks, &assembly.Stack{ID: name, Name: name, DisplayName: path, Dir: filepath.Dir(path)})
	}
	for _, c := range []struct{ patterns, byName, byPath string }{ // "" in byName or byPath means that the selection must fail
		{"", "", "Top"},
		{"*", "Top Dev-Api Prod-Api Prod-Eu-Api", "Top"},
		{"Prod/*", "Prod-Api Prod-Eu-Api", "Prod-Api"},
		{"{Dev,Prod}/Ap?", "Dev-Api Prod-Api", "Dev-Api Prod-Api"},
		{"** !Prod/**", "Top Dev-Api", "Top Dev-Api"},
		{"Prod-Api", "Prod-Api", "Prod-Api"},
		{"Dev-*", "Dev-Api", ""},
		{"!Prdo/*", "", ""},
		{"Top !Top", "", ""},
		{"{Dev", "", ""},
	} {
		for byPath, want := range map[bool]string{false: c.byName, true: c.byPath} {
			stacks, err := a.Select(assembly.Selection{Patterns: strings.Fields(c.patterns), ByPath: byPath})
			var got []string
			for _, s := range stacks {
				got = append(got, s.Name)
			}
			if strings.Join(got, " ") != want || (err != nil) != (want == "") {
				t.Errorf("%q, by path %t: want %q, got %q, %v", c.patterns, byPath, want, got, err)
			}
		}
	}
}
