package demo

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestExcerptKeepsTheReportAndTheNotableLogLines(t *testing.T) {
	const output = `12:00:01   plan-digest: 057b222c
12:00:01   created  Shop/Queue (1ms)
12:00:02   Shop: rolling back
12:00:02   deleted  Shop/Queue (rollback, 0s)

Deploy of Shop failed at 12:00:02 and was rolled back
`
	const want = `Shop: rolling back
deleted  Shop/Queue (rollback, 0s)

Deploy of Shop failed at 12:00:02 and was rolled back`
	if diff := cmp.Diff(want, excerpt(output)); diff != "" {
		t.Errorf("unexpected excerpt (-want +got):\n%s", diff)
	}
}

func TestWrapBreaksOnlyLongLinesAtSpaces(t *testing.T) {
	for text, want := range map[string]string{
		"  a  → b c\n\nd":      "  a  → b c\n\nd",
		"  one two three four": "  one two\n    three\n    four",
		"https://example.com":  "https://example.com",
	} {
		if got := wrap(text, 10); got != want {
			t.Errorf("wrap(%q) = %q; want %q", text, got, want)
		}
	}
}
