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

var record = flag.String("record", "", "write testdata/`COMMIT`; for record.sh only")

// A release identifies an earlier release of the program by its commit hash.
type release string

const (
	firstRelease      release = "c9346ab"
	secondRelease     release = "8793a6f"
	thirdRelease      release = "f6be3eb7"
	fourthRelease     release = "6740fd92"
	fifthRelease      release = "3eaba9bd"
	sixthRelease      release = "491a4102"
	seventhRelease    release = "11dd8904"
	eighthRelease     release = "c98e0975"
	ninthRelease      release = "ebbe7358"
	tenthRelease      release = "cc0e93c7"
	eleventhRelease   release = "d8fa85a0"
	twelfthRelease    release = "a49f5373"
	thirteenthRelease release = "a01747fb"
)

var releases = []release{firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease, sixthRelease, seventhRelease, eighthRelease, ninthRelease, tenthRelease, eleventhRelease, twelfthRelease, thirteenthRelease}

// A behavior is a value of --behavior-version, or "" for a run that does not set one.
type behavior string

// behaviors returns the behavior versions with which the release's files in testdata were
// generated.
func (r release) behaviors() []behavior {
	switch r {
	case thirdRelease:
		return []behavior{"", "2"}
	case fourthRelease:
		return []behavior{"3"}
	case fifthRelease, sixthRelease, seventhRelease, eighthRelease, ninthRelease, tenthRelease, eleventhRelease, twelfthRelease, thirteenthRelease:
		return []behavior{"4"}
	}
	return []behavior{""}
}

// upgrades maps a behavior version to the next one. State that was written under a version is also
// tested under the next.
var upgrades = map[behavior]behavior{"2": "3", "3": "4"}

// qualify appends the behavior version to the name of a file or test, as in "failed-v2".
func (b behavior) qualify(name string) string {
	if b == "" {
		return name
	}
	return name + "-v" + string(b)
}

// releasesSince returns first and all later releases. With -record, it omits all but the release
// that is being recorded.
func releasesSince(first release) []release {
	since := slices.Clone(releases[slices.Index(releases, first):])
	return slices.DeleteFunc(since, func(r release) bool { return *record != "" && *record != string(r) })
}

func forReleases(t *testing.T, since release, test func(*testing.T, release)) {
	for _, r := range releasesSince(since) {
		t.Run(string(r), func(t *testing.T) { test(t, r) })
	}
}

// baseline returns the contents of a file in the release's testdata directory. With -record, it
// first writes the result of generate to that file.
func (r release) baseline(t *testing.T, name string, generate func() []byte) []byte {
	t.Helper()
	file := filepath.Join("testdata", string(r), name)
	if *record != "" {
		check(t, os.MkdirAll(filepath.Dir(file), 0o755))
		check(t, os.WriteFile(file, generate(), 0o644))
	}
	data, err := os.ReadFile(file)
	check(t, err)
	return data
}

// A surface lists the parts of the program's interface that users can depend on. It maps a subject,
// such as a command, to its features, such as flags.
type surface map[string][]string

func (s surface) add(subject string, features ...string) {
	s[subject] = append(s[subject], features...)
}

// wantSuperset fails the test if s lacks a feature that an earlier release had. since is the oldest
// release to check, and name is the file in testdata that lists a release's features.
func (s surface) wantSuperset(t *testing.T, since release, name string) {
	forReleases(t, since, func(t *testing.T, r release) { s.compare(t, r, name) })
}

func (s surface) compare(t *testing.T, r release, name string) {
	released := r.baseline(t, name, func() (text []byte) {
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
		} else if !slices.Contains(s[subject], text) && !corrected(name, text) {
			t.Errorf("%s: %q was removed or changed", subject, text)
		}
	}
}

// corrected reports whether a released feature was a wrong result. Versions 1 and 2 said that a named
// queue starts empty, although they adopt an existing one.
func corrected(file, feature string) bool {
	return (file == "json-cancelled.txt" || file == "json-cancelled-v2.txt") && strings.HasPrefix(feature, "$.stacks[].emptyStores")
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
