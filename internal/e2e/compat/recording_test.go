package compat

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var record = flag.Bool("record", false, "write the files of the last release; for record.sh only")

// The last release, and the directories of testdata that it wrote.
const (
	lastRelease = "678ae48c"
	releaseDir  = "testdata/release"
	bucketDir   = "testdata/stored/former-names"
)

// recorded returns the contents of a file in [releaseDir]. With -record, it first writes the result of
// generate to that file.
func recorded(t *testing.T, name string, generate func() []byte) []byte {
	t.Helper()
	file := filepath.Join(releaseDir, name)
	if *record {
		writeFile(t, file, generate())
	}
	data, err := os.ReadFile(file)
	check(t, err)
	return data
}

func writeFile(t *testing.T, file string, data []byte) {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(file), 0o755))
	check(t, os.WriteFile(file, data, 0o644))
}

// A surface lists the results that users' scripts can depend on. It maps a subject, such as a command,
// to its features, such as JSON fields.
type surface map[string][]string

func (s surface) add(subject string, features ...string) {
	s[subject] = append(s[subject], features...)
}

// wantSuperset fails the test if s lacks a feature that the last release had. name is the file that lists them.
func (s surface) wantSuperset(t *testing.T, name string) {
	released := recorded(t, name, func() (text []byte) {
		for _, subject := range slices.Sorted(maps.Keys(s)) {
			features := slices.Compact(slices.Sorted(slices.Values(s[subject])))
			text = fmt.Appendf(text, "%s\n\t%s\n", subject, strings.Join(features, "\n\t"))
		}
		return text
	})
	var subject string
	for line := range strings.Lines(string(released)) {
		if text, indented := strings.CutPrefix(strings.TrimRight(line, "\r\n"), "\t"); !indented {
			subject = text
		} else if !slices.Contains(s[subject], text) {
			t.Errorf("%s: %q was removed or changed", subject, text)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
