package secret

import (
	"bytes"
	"strings"
)

// ellipsis marks where text was truncated. [Set.Mask] looks next to it for part of a secret.
const ellipsis = "…"

// Shorten limits text to n characters and an ellipsis, and returns how many characters it omitted.
// It first hides text that looks like a credential, because a truncated credential could not be
// recognized and masked later.
func Shorten(text string, n int) (short string, omitted int) {
	if len(text) > n {
		text = Discreet(text)
	}
	if r := []rune(text); len(r) > n {
		return string(r[:n]) + ellipsis, len(r) - n
	}
	return text, 0
}

// SplitPoint returns the index at which to split a line that is too long for its buffer. It splits
// before the last word, because that word may be the start of a credential, which must stay whole
// to be recognized. If the last word is more than half of the line, it returns len(line).
func SplitPoint(line []byte) int {
	if i := bytes.LastIndexAny(line, " \t\r\"',;&"); i >= len(line)/2 {
		return i + 1
	}
	return len(line)
}

// A Tail keeps the end of a program's output. The zero value is empty.
type Tail struct{ last []byte }

const (
	tailBytes = 4000
	// tailContext is how many bytes of output are kept, so that a credential that starts before the
	// displayed tail is still recognized.
	tailContext = 16 * tailBytes
)

// Write appends p and discards old output. It never fails.
func (t *Tail) Write(p []byte) (int, error) {
	if t.last = append(t.last, p...); len(t.last) > 2*tailContext {
		t.last = append(t.last[:0], t.last[len(t.last)-tailContext:]...)
	}
	return len(p), nil
}

// String returns the last 4,000 bytes, from the start of a line or word if possible.
// Like [Shorten], it hides credentials before it cuts.
func (t *Tail) String() string {
	text := strings.TrimSpace(strings.ToValidUTF8(string(t.last), ""))
	if len(text) > tailBytes {
		text = Discreet(text)
	}
	if len(text) <= tailBytes {
		return text
	}
	text = strings.ToValidUTF8(text[len(text)-tailBytes:], "")
	if _, lines, ok := strings.Cut(text, "\n"); ok {
		return ellipsis + "\n" + lines
	}
	if i := strings.IndexAny(text, " \t\"',;&"); i >= 0 && i < tailBytes/2 {
		text = text[i+1:]
	}
	return ellipsis + text
}

// maskAtCuts masks secrets that were truncated: the start of a secret just before an ellipsis, and
// the end of a secret just after one. Such fragments occur because reports and providers shorten
// text without knowing the run's secrets.
func maskAtCuts(text string, secrets []string) string {
	pieces := strings.Split(text, ellipsis)
	for i := 1; i < len(pieces); i++ {
		before, after := pieces[i-1], pieces[i]
		var start, end int
		for _, s := range secrets {
			start, end = max(start, overlap(before, s)), max(end, overlap(s, after))
		}
		if start > 0 {
			pieces[i-1] = before[:len(before)-start] + Masked
		}
		if end > 0 {
			pieces[i] = Masked + after[end:]
		}
	}
	return strings.Join(pieces, ellipsis)
}

// overlap returns the length of the longest suffix of a that is also a prefix of b, or 0 if that
// suffix is too short to mask.
func overlap(a, b string) int {
	for n := min(len(a), len(b)); n >= minSubstring; n-- {
		if a[len(a)-n:] == b[:n] {
			return n
		}
	}
	return 0
}
