package demo

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

var (
	timestamp = regexp.MustCompile(`^\d\d:\d\d:\d\d +`)
	// notable matches the lines of the progress log that tell what a command's final report does not.
	notable = regexp.MustCompile(`: rolling back$|^restored |\(rollback, | moved from |^warning: interrupted`)
)

// excerpt returns a command's output without its progress log, except for the notable lines.
func excerpt(output string) string {
	var kept []string
	for line := range strings.SplitSeq(output, "\n") {
		text := timestamp.ReplaceAllString(line, "")
		if text == line || notable.MatchString(text) {
			kept = append(kept, text)
		}
	}
	return strings.Trim(strings.Join(kept, "\n"), "\n")
}

// wrap breaks the lines that are wider than width at spaces, and indents their continuations.
func wrap(text string, width int) string {
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		rest := strings.TrimLeft(line, " ")
		indent := line[:len(line)-len(rest)]
		words := strings.Split(rest, " ")
		current := indent + words[0]
		for _, word := range words[1:] {
			if utf8.RuneCountInString(current+" "+word) > width {
				lines, current = append(lines, current), indent+"  "+word
			} else {
				current += " " + word
			}
		}
		lines = append(lines, current)
	}
	return strings.Join(lines, "\n")
}
