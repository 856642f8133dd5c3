package report

import (
	"html"
	"regexp"
	"strings"

	"github.com/org/cdkd-action/internal/awserror"
)

// code renders text as a code span that is safe in a table cell.
func code(text string) string {
	text = oneLine(text)
	if text == "" {
		return ""
	}
	// Escape "|" even in a code span, because GitHub's Markdown splits table cells before it parses
	// code spans.
	if strings.Contains(text, "|") {
		text = pipes.Replace(text)
	}
	return ticked(text)
}

// pipes keeps a backslash before a "|" from undoing its escape.
var pipes = strings.NewReplacer(`\|`, "\\\u200B\\|", "|", `\|`)

func ticked(text string) string {
	if !strings.Contains(text, "`") {
		return "`" + text + "`"
	}
	ticks := strings.Repeat("`", longestRun(text, '`')+1)
	return ticks + " " + text + " " + ticks
}

// htmlCode is like code for places where Markdown is not parsed, such as <summary>.
func htmlCode(text string) string {
	return "<code>" + html.EscapeString(oneLine(text)) + "</code>"
}

// fence renders text as a fenced code block that the text cannot close.
func fence(language, text string) string {
	text = strings.TrimRight(text, "\n")
	ticks := strings.Repeat("`", max(3, longestRun(text, '`')+1))
	return ticks + language + "\n" + text + "\n" + ticks + "\n"
}

// Block renders untrusted text as Markdown: the first line as a heading, and the rest as a code
// block.
func Block(text string) string {
	title, rest, _ := strings.Cut(Clean(text), "\n")
	page := "### " + prose(title) + "\n"
	if strings.TrimSpace(rest) != "" {
		page += "\n" + fence("text", rest)
	}
	return page
}

func longestRun(text string, c rune) int {
	longest, run := 0, 0
	for _, r := range text {
		if r != c {
			run = 0
			continue
		}
		run++
		longest = max(longest, run)
	}
	return longest
}

var (
	punctuation = regexp.MustCompile("[!\"#$%&'()*+,./:;<=>?@\\[\\\\\\]^_`{|}~-]")
	issue       = regexp.MustCompile(`(?i)\bgh-(\d)`)
)

// prose escapes untrusted text for Markdown. The result is one line without markup, mentions,
// references or links.
func prose(text string) string {
	text = awserror.Shorten(oneLine(text))
	// GitHub links "GH-123" to an issue. A non-breaking hyphen prevents that.
	text = issue.ReplaceAllString(text, "GH\u2011$1")
	text = punctuation.ReplaceAllStringFunc(text, func(p string) string {
		switch p {
		case "@", "#":
			// GitHub links @mentions and #references after it has rendered the Markdown, so a
			// backslash is not enough. A zero-width space breaks the match.
			return `\` + p + "\u200B"
		case "<":
			return "&lt;"
		case "&":
			return "&amp;"
		case ",", ".", "'", "\"", ";", "%", "?", "/", "(", ")", "-", "=":
			return p // these need no escape in the middle of a line
		}
		return `\` + p
	})
	// The caller may put the text at the start of a line, where "-" and "=" are markup.
	if strings.HasPrefix(text, "-") || strings.HasPrefix(text, "=") {
		text = `\` + text
	}
	return www.ReplaceAllString(numbered.ReplaceAllString(text, `$1\$2`), "$1\u200B.")
}

var (
	numbered = regexp.MustCompile(`^(\d+)([.)])`)
	www      = regexp.MustCompile(`(?i)\b(www)\.`)
)
