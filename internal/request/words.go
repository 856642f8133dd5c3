package request

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// split divides a line at its spaces. Quotes and backslashes work as in a shell, and nothing is expanded.
func split(line string) (words []string, _ error) {
	if err := checkPrintable(line); err != nil {
		return nil, err
	}
	var word strings.Builder
	var open rune // the quote that is not closed yet
	inWord, escaped := false, false
	for _, r := range line {
		switch {
		case escaped:
			if open == '"' && !strings.ContainsRune("\"\\$`", r) {
				word.WriteRune('\\')
			}
			word.WriteRune(r)
			escaped = false
		case r == '\\' && open != '\'':
			inWord, escaped = true, true
		case r == open:
			open = 0
		case open != 0:
			word.WriteRune(r)
		case r == '\'' || r == '"':
			inWord, open = true, r
		case r != ' ':
			inWord = true
			word.WriteRune(r)
		case inWord:
			words, inWord = append(words, word.String()), false
			word.Reset()
		}
	}
	if open != 0 || escaped {
		return nil, errors.New("ends inside quotes or after a backslash")
	}
	if inWord {
		words = append(words, word.String())
	}
	return words, nil
}

// checkPrintable refuses what reviewers could not see in the run's name, such as a line break.
func checkPrintable(text string) error {
	for _, r := range text {
		if !unicode.IsPrint(r) || r == utf8.RuneError {
			return fmt.Errorf("must be one line of visible characters and spaces, but has %U", r)
		}
	}
	return nil
}

// quote prefers double quotes, because a request is itself in single quotes on a command line.
func quote(word string) string {
	if word != "" && !strings.ContainsAny(word, ` "'\`) {
		return word
	}
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(word) + `"`
}
