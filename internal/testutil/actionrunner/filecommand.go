package actionrunner

import (
	"fmt"
	"iter"
	"os"
	"strings"
)

// A pair is one entry of a file such as GITHUB_OUTPUT or GITHUB_ENV.
type pair struct{ name, value string }

// readPairs parses GITHUB_OUTPUT, GITHUB_STATE or GITHUB_ENV: lines NAME=VALUE, and NAME<<DELIMITER
// with the value on the lines up to the delimiter. A file that is not there has no entries.
func readPairs(path string) ([]pair, error) {
	text, err := readFile(path)
	if err != nil {
		return nil, err
	}
	return parsePairs(text)
}

// Entries returns the names and values in the text of a file such as GITHUB_OUTPUT. It stops at the
// first malformed entry.
func Entries(text string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		pairs, _ := parsePairs(text)
		for _, p := range pairs {
			if !yield(p.name, p.value) {
				return
			}
		}
	}
}

// parsePairs parses the text of a file such as GITHUB_OUTPUT. If an entry is malformed, it returns
// the earlier entries along with the error, because GitHub's runner still applies them.
func parsePairs(text string) ([]pair, error) {
	var pairs []pair
	for text != "" {
		var line string
		line, text, _ = strings.Cut(text, "\n")
		if line == "" {
			continue
		}
		equals, heredoc := strings.Index(line, "="), strings.Index(line, "<<")
		if heredoc >= 0 && (equals < 0 || heredoc < equals) {
			name, delimiter := line[:heredoc], line[heredoc+2:]
			if name == "" || delimiter == "" {
				return pairs, fmt.Errorf("invalid format %q: neither the name nor the delimiter may be empty", line)
			}
			value, rest, err := untilDelimiter(text, delimiter)
			if err != nil {
				return pairs, err
			}
			pairs, text = append(pairs, pair{name, value}), rest
			continue
		}
		if equals < 0 {
			return pairs, fmt.Errorf("invalid format %q", line)
		}
		pairs = append(pairs, pair{line[:equals], line[equals+1:]})
	}
	return pairs, nil
}

func untilDelimiter(text, delimiter string) (value, rest string, err error) {
	var lines []string
	for text != "" {
		line, after, terminated := strings.Cut(text, "\n")
		if line == delimiter {
			return strings.Join(lines, "\n"), after, nil
		}
		if !terminated {
			break
		}
		lines, text = append(lines, line), after
	}
	return "", "", fmt.Errorf("invalid value: the delimiter %q was not found", delimiter)
}

// maxSummary is GitHub's size limit for a step summary. A larger one is dropped entirely.
const maxSummary = 1 << 20

func readSummary(path string) (string, error) {
	text, err := readFile(path)
	if len(text) > maxSummary {
		return "", fmt.Errorf("the step summary has %d bytes, more than %d: all of it is dropped", len(text), maxSummary)
	}
	return text, err
}

func readFile(path string) (string, error) {
	text, err := os.ReadFile(path)
	if os.IsNotExist(err) {
		err = nil
	}
	return string(text), err
}
