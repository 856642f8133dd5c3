// Package commenttest reads a pull request comment as a reviewer first sees it.
package commenttest

import (
	"slices"
	"strings"
)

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

// InCell reports whether a table has the path and value of a diff's line, such as "- Port: 80", on the same side.
func InCell(comment, line string) bool {
	path, text, _ := strings.Cut(line[2:], ": ")
	text = strings.TrimSuffix(strings.TrimSuffix(text, " (known after deploy)"), " (default)")
	forms := []string{"`" + text + "`"}
	if strings.HasPrefix(text, "(") { // a placeholder is not set as code
		forms = []string{text}
	}
	if line[0] == '-' {
		forms = []string{forms[0] + " →", "removed " + forms[0]}
	} else {
		forms = []string{"→ " + forms[0], "added " + forms[0]}
	}
	if strings.HasPrefix(text, "(hidden") && strings.Contains(comment, "`"+path+"`: changed (value hidden)") {
		return true
	}
	return slices.ContainsFunc(strings.Split(comment, "`"+path+"`: ")[1:], func(cell string) bool {
		cell, _, _ = strings.Cut(cell, "\n")
		cell, _, _ = strings.Cut(cell, "<br>")
		return slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(cell, form) })
	})
}
