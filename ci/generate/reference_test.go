package main

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci"
)

func TestReferenceOpensWithTheCommonInputsAndHasOneRowForEachInput(t *testing.T) {
	opening, rest, _ := strings.Cut(reference(), "\n## Commands\n")
	_, rest, _ = strings.Cut(rest, "\n## Other inputs\n")
	rest, _, _ = strings.Cut(rest, "\n## Outputs\n")
	rows := func(text string, in ci.Input) int { return strings.Count(text, "\n| "+inputCell(in)+" | ") }
	common, others := ci.SplitTable()
	for _, in := range common {
		if rows(opening, in) != 1 || rows(rest, in) != 0 {
			t.Errorf("want one row for %s, in the first table", in.Name)
		}
	}
	for _, in := range others {
		if rows(opening, in) != 0 || rows(rest, in) != 1 {
			t.Errorf("want one row for %s, among the other inputs", in.Name)
		}
	}
}
