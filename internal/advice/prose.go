package advice

import (
	"regexp"
	"strings"
)

const argument = ` (?:` + plainWord + `|(?:'[^'\n]*'|\\')+)`

var (
	// undelimited matches a command up to the first punctuation. An AWS CLI command must have an option.
	undelimited = regexp.MustCompile(`\b(?:cdkd(?:-action)? [a-z-]+|aws [a-z0-9]+ (?:wait )?[a-z-]+ --[a-z-]+)(?:` + argument + `)*`)
	// startsSentence matches a command that punctuation ends.
	startsSentence = regexp.MustCompile(`^` + undelimited.String() + `[,;.](?: |$)`)
)

// CompleteProse is like [Inputs.Complete], but also finds the commands that are not delimited. It is for
// text that other programs wrote.
func (in Inputs) CompleteProse(text string) string {
	var b strings.Builder
	for _, part := range Split(text) {
		isSentence := part.Kind == Line && startsSentence.MatchString(part.Text)
		if part.Kind != Prose && knownProgram.MatchString(part.Text) && !isSentence {
			b.WriteString(in.completePart(part))
			continue
		}
		b.WriteString(undelimited.ReplaceAllStringFunc(part.String(), func(command string) string {
			completed := in.completePart(Part{Span, command})
			if inner, runnable := strings.CutPrefix(completed, "`"); runnable {
				return strings.TrimSuffix(inner, "`")
			}
			return completed
		}))
	}
	return b.String()
}
