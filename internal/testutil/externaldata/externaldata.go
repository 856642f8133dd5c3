// Package externaldata locates test data from other projects. The repository holds none
// of it: an environment variable names each directory, and tests read it in place.
package externaldata

import (
	_ "embed"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// dir returns the directory that an environment variable names, or skips the test if it is not set.
// .ci/skipped.py depends on the wording of the skip message.
func dir(t testing.TB, variable string) string {
	t.Helper()
	path := os.Getenv(variable)
	if path == "" {
		t.Skip(variable + " is not set")
	}
	return path
}

// Octokit returns the node_modules/@octokit directory in which the npm packages of .ci/octokit are
// installed, or skips the test.
func Octokit(t testing.TB) string {
	t.Helper()
	return dir(t, "CDKD_OCTOKIT")
}

// Recordings returns the directory of recorded AWS responses, or skips the test.
func Recordings(t testing.TB) string {
	t.Helper()
	return dir(t, "CDKD_RECORDINGS")
}

// Interop returns the directory of the cdkd CLI's state buckets and output, or skips the
// test. Package interop describes its contents.
func Interop(t testing.TB) string {
	t.Helper()
	return dir(t, "CDKD_INTEROP")
}

// ReadInterop returns a file of [Interop], or skips the test.
func ReadInterop(t testing.TB, name string) []byte {
	t.Helper()
	body, err := os.ReadFile(filepath.Join(Interop(t), name))
	if err != nil {
		t.Fatal(err)
	}
	return body
}

// An Assembly is an entry in the corpus's index.json.
type Assembly struct {
	Name          string
	Kind          string // snapshot, synthesized or fixture
	Features      map[string]int
	ResourceTypes map[string]int
	Dir           string `json:"-"`
}

//go:embed sample.txt
var sample string

// WholeCorpus reports whether [Corpus] returns every assembly, not only those in sample.txt.
func WholeCorpus() bool { return os.Getenv("CDKD_CORPUS_ALL") == "true" }

// Corpus returns cloud assemblies of public CDK projects, or skips the test.
func Corpus(t testing.TB) []Assembly {
	t.Helper()
	root := dir(t, "CDKD_CORPUS")
	text, err := os.ReadFile(filepath.Join(root, "index.json"))
	if err != nil {
		t.Fatal(err)
	}
	var index struct{ Assemblies []Assembly }
	if err := json.Unmarshal(text, &index); err != nil {
		t.Fatal(err)
	}
	var selected []Assembly
	missing := strings.Fields(sample)
	for _, a := range index.Assemblies {
		if i := slices.Index(missing, a.Name); i >= 0 {
			missing = slices.Delete(missing, i, i+1)
		} else if !WholeCorpus() {
			continue
		}
		a.Dir = filepath.Join(root, a.Name)
		selected = append(selected, a)
	}
	if len(missing) > 0 {
		t.Fatalf("the corpus in %s lacks %q", root, missing)
	}
	return selected
}
