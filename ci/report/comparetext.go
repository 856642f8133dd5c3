package report

import (
	"fmt"
	"regexp"
	"strings"
)

// How much unchanged text surrounds a difference.
const (
	contextLines      = 2
	contextCharacters = 40
	longLine          = 200 // shorter lines are shown whole
)

func multiline(text string) bool { return strings.Contains(strings.TrimSpace(text), "\n") }

// text adds a line-by-line diff of a multi-line value. The line numbers also keep the runner from
// reading a line as a workflow command.
func (c *comparison) text(path string, old, new []string) {
	e := edit{path: path, lines: []string{"@@ " + printable(path) + " @@"}}
	width := len(fmt.Sprint(max(len(old), len(new))))
	add := func(sign byte, i int, line string) {
		e.lines = append(e.lines, fmt.Sprintf("%c %*d | %s", sign, width, i+1, line))
	}
	spans := alignStrings(old, new)
	for n, s := range spans {
		if s.matched {
			for k, j := range s.new {
				if (n > 0 && k < contextLines) || (n < len(spans)-1 && k >= len(s.new)-contextLines) {
					add(' ', j, shorten(printable(new[j]), longLine))
				}
			}
			continue
		}
		line := func(lines []string, indexes []int, k int) string {
			if k >= len(indexes) {
				return ""
			}
			return printable(lines[indexes[k]])
		}
		for k, i := range s.old {
			before, _ := excerpts(line(old, s.old, k), line(new, s.new, k))
			add('-', i, before)
		}
		for k, j := range s.new {
			_, after := excerpts(line(old, s.old, k), line(new, s.new, k))
			add('+', j, after)
		}
	}
	c.edits = append(c.edits, e)
}

var token = regexp.MustCompile(`\w{1,32}\W?|.`)

// excerpts shortens the old and new version of a long line. It keeps the differences and some text
// around them, and replaces the rest with ellipses.
func excerpts(old, new string) (before, after string) {
	if min(len(old), len(new)) <= longLine || multiline(old) || multiline(new) {
		return shortenLines(old), shortenLines(new)
	}
	a, b := token.FindAllString(old, -1), token.FindAllString(new, -1)
	var x, y strings.Builder
	for _, s := range alignStrings(a, b) {
		removed, added := strings.Join(pick(a, s.old), ""), strings.Join(pick(b, s.new), "")
		if r := []rune(added); s.matched && len(r) > 3*contextCharacters {
			added = string(r[:contextCharacters]) + "…" + string(r[len(r)-contextCharacters:])
			removed = added
		}
		x.WriteString(removed)
		y.WriteString(added)
	}
	return shorten(x.String(), maxValueLength), shorten(y.String(), maxValueLength)
}

func pick[E any](elements []E, indexes []int) (picked []E) {
	for _, i := range indexes {
		picked = append(picked, elements[i])
	}
	return picked
}
