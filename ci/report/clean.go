package report

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/org/cdkd-action/engine/secret"
)

// Placeholders for hidden values.
const (
	hidden        = secret.Hidden
	hiddenChanged = "(hidden, changed)"
	// changedUnseen stands for both sides of an edit from hidden to hiddenChanged.
	changedUnseen = "changed (value hidden)"
)

// Plain makes text safe for a terminal or log. Characters that could move the cursor, or hide or
// reorder text, are escaped as \uXXXX. That form is valid in JSON strings, so JSON keeps its
// meaning.
func Plain(text string) string {
	if printableASCII(text) {
		return text
	}
	text = strings.ReplaceAll(strings.ToValidUTF8(text, "\uFFFD"), "\r\n", "\n")
	if !strings.ContainsFunc(text, isUnsafeControl) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if isUnsafeControl(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func isUnsafeControl(r rune) bool {
	return r != '\n' && r != '\t' && (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) || r == '\u2028' || r == '\u2029')
}

// Clean sanitizes untrusted text for display. It hides credentials, removes control and
// bidirectional characters, and repairs invalid UTF-8. Line breaks are kept.
func Clean(text string) string {
	if printableASCII(text) {
		return Discreet(text)
	}
	text = strings.ToValidUTF8(text, "\uFFFD")
	text = strings.ReplaceAll(text, "\r\n", "\n")
	text = strings.Map(func(r rune) rune {
		switch {
		case r == '\n', r == '\t':
			return r
		case r == '\r', r == '\u2028', r == '\u2029', r == '\u0085':
			return '\n'
		case unicode.IsControl(r), unicode.Is(unicode.Bidi_Control, r), r == '\u200B', r == '\uFEFF':
			return -1
		}
		return r
	}, text)
	return Discreet(text)
}

func printableASCII(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return false
		}
	}
	return true
}

// Discreet hides apparent credentials and leaves other text unchanged.
func Discreet(text string) string { return secret.Discreet(text) }

// oneLine is like Clean, but also collapses the text to one line.
func oneLine(text string) string {
	if text = Clean(text); !strings.ContainsFunc(text, unicode.IsSpace) {
		return text
	}
	return strings.Join(strings.Fields(text), " ")
}
