// Package commenttest reads a pull request comment as a reviewer first sees it.
package commenttest

import "strings"

// Unexpanded reduces each closed <details> element of a comment to its summary.
func Unexpanded(comment string) string {
	var visible strings.Builder
	depth := 0 // of elements within a closed one, itself included
	for line := range strings.Lines(comment) {
		if depth == 0 {
			visible.WriteString(line)
		}
		switch {
		case strings.HasPrefix(line, "<details>"), depth > 0 && strings.HasPrefix(line, "<details "):
			depth++
		case depth > 0 && strings.HasPrefix(line, "</details>"):
			depth--
		}
	}
	return visible.String()
}
