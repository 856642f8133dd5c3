package report

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

func leg(name, body string) Section {
	return Section{Leg: name, Name: name, Head: "abc", Title: "title of " + name, Outcome: result.Success, Planned: true, Changed: true,
		Counts: plan.Counts{plan.Create: 2, plan.Delete: 1}, Stacks: 1, Body: body}
}

func TestCommentSectionsRoundTrip(t *testing.T) {
	hostile := "a\n<!-- end 0123 -->\n<!-- section abc -->\n" + compose([]Section{leg("inner", "inner\n")}, "abc")
	want := []Section{leg("a", "one\n"), leg("b", hostile), leg("c", "three\n")}
	text := compose(want, "abc")
	if d := cmp.Diff(want, Sections(text)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if d := cmp.Diff(want, Sections(strings.ReplaceAll(text, "\n", "\r\n"))); d != "" {
		t.Errorf("sections parsed with CRLF line endings (-want +got):\n%s", d)
	}
	if d := cmp.Diff([]Section{want[1], want[2]}, Sections(strings.Replace(text, "one\n", "two\n", 1))); d != "" {
		t.Errorf("sections parsed after one was edited, which must be skipped (-want +got):\n%s", d)
	}
	for i := range len(text) {
		Sections(text[:i]) // a truncated comment must not cause a panic
	}
}

func FuzzSections(f *testing.F) {
	f.Add("body", "<!-- section abc -->\n")
	f.Add("", "0")
	f.Fuzz(func(t *testing.T, body, around string) {
		body = strings.ReplaceAll(body, "\r", "")
		if strings.Contains(around, "<!-- section") {
			Sections(around)
			return
		}
		s := leg("a", body)
		if body == "" { // a section without a body shows its title
			body = s.heading()
		}
		got := Sections(around + "\n" + compose([]Section{s}, "abc") + around)
		if len(got) != 1 || got[0].Body != body {
			t.Errorf("body %q was parsed back as %+v; want an unchanged body", body, got)
		}
	})
}

func TestHeadlineSummarizesAllJobs(t *testing.T) {
	failed, done, none := leg("b", "x\n"), leg("c", "x\n"), leg("d", "x\n")
	failed.Outcome, done.Planned, none.Counts = result.Failed, false, nil
	uncounted := none
	none.Changed = false
	tests := []struct {
		name     string
		sections []Section
		want     string // the comment's first line
	}{
		{"one job needs no headline", []Section{leg("a", "x\n")}, ""},
		{"plans are added up", []Section{leg("a", "x\n"), leg("b", "x\n")}, "## Plan: 2 to delete, 4 to create in 2 stacks"},
		{"nothing changes", []Section{none, none}, "## No changes in 2 stacks"},
		{"no resource changes", []Section{none, uncounted}, "## Plan: change outputs or resume pending operations in 2 stacks"},
		{"one failed", []Section{leg("a", "x\n"), failed}, "## 1 of 2 jobs did not succeed"},
		{"a job deployed", []Section{leg("a", "x\n"), done}, "## 2 jobs are done"},
	}
	for _, tt := range tests {
		got, _, _ := strings.Cut(compose(tt.sections, "abc"), "\n")
		if tt.want == "" && strings.HasPrefix(got, "##") || tt.want != "" && got != tt.want {
			t.Errorf("%s: want %q, got %q", tt.name, tt.want, got)
		}
	}
	old := leg("b", "x\n")
	old.Head = "0123456789abcdef"
	if got := compose([]Section{leg("a", "x\n"), old}, "abc"); strings.Count(got, "earlier commit, `0123456`") != 1 {
		t.Errorf("the section's earlier commit is not shown:\n%s", got)
	}
}

// A job without changes gets one line in a shared comment, and a heading when it is alone.
func TestSectionsWithoutChangesAreOneLine(t *testing.T) {
	none := Section{Leg: "n", Name: "n", Head: "abc", Title: "No changes in `N`", Planned: true, Stacks: 1, Body: "### No changes in `N`\n"}
	old := none
	old.Leg, old.Name, old.Head = "o", "o", "0123456789abcdef"
	text := Compose([]Section{leg("a", "### title of a\n\nall of it\n"), none, old}, "abc", CommentLimit, "")
	if strings.Contains(text, "### No changes") || strings.Count(text, "---\n") != 1 || strings.Count(text, "- No changes in `N`") != 2 {
		t.Error(text)
	}
	if !strings.Contains(text, "- No changes in `N` (earlier commit `0123456`)") || strings.Contains(text, "NOTE") {
		t.Errorf("the section's earlier commit is not shown:\n%s", text)
	}
	sections := Sections(text)
	if len(sections) != 3 {
		t.Fatalf("parsed %d sections; want 3", len(sections))
	}
	if got := Compose(sections[1:2], "abc", CommentLimit, ""); !strings.Contains(got, "-->\n### No changes in `N`\n<!-- end") {
		t.Errorf("want a heading for the only section, got %q", got)
	}
}

// A shared comment stays within the limit, and only long sections are truncated.
func TestComposeTruncatesOnlyLongSections(t *testing.T) {
	var sections []Section
	for i := range 40 {
		body := "### short\n"
		if i%2 == 1 {
			body = "### long\n\n" + strings.Repeat("a line of this section\n", 4000)
		}
		sections = append(sections, leg(fmt.Sprint(i), body))
	}
	text := Compose(sections, "abc", CommentLimit, "See there.")
	if len(text) > CommentLimit || len(text) < CommentLimit*9/10 {
		t.Errorf("got %d bytes; want just under CommentLimit", len(text))
	}
	got := Sections(text)
	if len(got) != 40 {
		t.Fatalf("got %d sections after truncation; want 40", len(got))
	}
	for i, s := range got {
		if long := strings.HasPrefix(s.Body, "### long"); s.Truncated != long || long != strings.Contains(s.Body, "See there.") {
			t.Errorf("section %d: truncated is %v, want true only for long sections\n%.200s", i, s.Truncated, s.Body)
		}
	}
}
