package report

import (
	"slices"
	"strings"
	"text/tabwriter"
)

// A Table is a list for people to read, on a terminal or in a job summary. Its text may be untrusted.
// A column that is empty in every row is left out.
type Table struct {
	Title   string // only a job summary shows it
	Columns []Column
	Rows    [][]string
	Notes   []string // sentences below the rows
	// Commits has the full hashes of the commits in the rows and notes. Only a job summary shows them.
	Commits []string
}

// A Column is the heading of a column in a [Table].
type Column struct {
	Title string
	Code  bool // the cells are names or IDs, which people copy
}

// Text lays the table out in aligned columns.
func (t Table) Text() string {
	var aligned, b strings.Builder
	w := tabwriter.NewWriter(&aligned, 0, 0, 2, ' ', 0)
	var head []string
	for _, c := range t.Columns {
		head = append(head, strings.ToUpper(c.Title))
	}
	for _, row := range append([][]string{head}, t.Rows...) {
		var line string
		for i, cell := range row {
			if slices.ContainsFunc(t.Rows, func(r []string) bool { return r[i] != "" }) {
				line += oneLine(cell) + "\t"
			}
		}
		if line != "" {
			w.Write([]byte(line + "\n")) // cannot fail on a strings.Builder
		}
	}
	w.Flush()
	for line := range strings.Lines(aligned.String()) {
		b.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	if t.Rows != nil && t.Notes != nil {
		b.WriteString("\n")
	}
	for _, note := range t.Notes {
		b.WriteString(oneLine(note) + "\n")
	}
	return b.String()
}

// Markdown renders the table for a job summary.
func (t Table) Markdown() string {
	parts := []string{"### " + prose(t.Title) + "\n"}
	var head []string
	for _, c := range t.Columns {
		head = append(head, c.Title)
	}
	var rows [][]string
	for _, row := range t.Rows {
		var cells []string
		for i, cell := range row {
			if t.Columns[i].Code {
				cells = append(cells, code(cell))
			} else {
				cells = append(cells, prose(cell))
			}
		}
		rows = append(rows, cells)
	}
	if rows != nil {
		parts = append(parts, table(head, rows))
	}
	for _, note := range t.Notes {
		parts = append(parts, advised(note)+"\n")
	}
	if commits := distinct(slices.DeleteFunc(slices.Clone(t.Commits), func(c string) bool { return c == "" })); len(commits) > 0 {
		parts = append(parts, "Full hashes, for the manual workflow's "+code("commit")+": "+markdownStyle.each(commits)+"\n")
	}
	return strings.Join(parts, "\n")
}
