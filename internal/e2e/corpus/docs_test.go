package corpus

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/testutil/externaldata"
)

var update = flag.Bool("update", false, "write docs/contributing/corpus.md from the lists, and what was counted of the way from CloudFormation and back")

// assemblies is the size of the whole corpus.
const assemblies = 578

// docs/contributing/corpus.md is generated from the lists of exceptions in lists_test.go, and must be up to
// date.
func TestCorpusPageIsUpToDate(t *testing.T) {
	path := filepath.Join("..", "..", "..", "docs", "contributing", "corpus.md")
	want := page(t)
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("docs/contributing/corpus.md differs from the lists; write it with go test ./internal/e2e/corpus -run TestCorpusPageIsUpToDate -update (-want +got):\n%s", diff)
	}
	if externaldata.WholeCorpus() {
		if n := len(entries(t)); n != assemblies {
			t.Errorf("the corpus has %d assemblies, want %d", n, assemblies)
		}
	}
}

func page(t *testing.T) string {
	uses := map[string]int{}
	for _, types := range unsupported {
		for _, typ := range types {
			uses[typ]++
		}
	}
	byCount := map[int][]string{}
	for _, typ := range slices.Sorted(maps.Keys(uses)) {
		byCount[uses[typ]] = append(byCount[uses[typ]], typ)
	}
	var b strings.Builder
	err := template.Must(template.ParseFiles("testdata/corpus.md.tmpl")).Execute(&b, map[string]any{
		"Total":       assemblies,
		"Planned":     assemblies - len(lookups) - len(macros) - len(unsupported) - len(mistaken) - len(invalid),
		"Undeployed":  len(undeployed),
		"Lookups":     len(lookups),
		"Invalid":     len(invalid) + len(mistaken),
		"Macros":      len(macros),
		"Unsupported": len(unsupported),
		"Types":       byCount,
		"Untaggable":  len(untaggable),
		"RoundTrips":  len(roundTrips),
	})
	if err != nil {
		t.Fatal(err)
	}
	return b.String()
}
