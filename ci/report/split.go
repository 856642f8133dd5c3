package report

import (
	"slices"
	"strings"
)

// openBlocks are the Markdown blocks that enclose a line of a report.
type openBlocks struct {
	heading string   // the current stack's heading
	details []string // the <details> lines that are still open
	fence   string   // the line that opened the current code block
	table   []string // the current table's header and delimiter rows
	alert   string   // the line that opened the current alert
}

// after returns the blocks that are open after the line.
func (b openBlocks) after(line string) openBlocks {
	text := strings.TrimRight(line, "\n")
	switch {
	case b.fence != "":
		if text == fenceLine.FindString(b.fence) {
			b.fence = ""
		}
	case fenceLine.MatchString(text):
		b.fence = line
	case openDetails.MatchString(text):
		if !closeDetails.MatchString(text) {
			b.details = append(slices.Clip(b.details), line+"\n")
		}
	case closeDetails.MatchString(text) && len(b.details) > 0:
		b.details = b.details[:len(b.details)-1]
	case strings.HasPrefix(text, "#### "):
		b.heading = text + " (continued)\n\n"
	case strings.HasPrefix(text, "> [!"):
		b.alert = line
	case strings.HasPrefix(text, "|") && len(b.table) < 2:
		b.table = append(slices.Clip(b.table), line)
	case text == "":
		b.table, b.alert = nil, ""
	}
	return b
}

func (b openBlocks) close() string { return closing(fenceLine.FindString(b.fence), len(b.details)) }

func (b openBlocks) reopen() string {
	return b.heading + strings.Join(b.details, "") + strings.Join(b.table, "") + b.alert + b.fence
}

// split divides a report into pages of at most limit bytes. A page closes its open
// blocks, and the next one reopens them.
func split(markdown string, limit int) (pages []string) {
	var page strings.Builder
	var open openBlocks
	for line := range strings.Lines(markdown) {
		// Drop the whole line. Cutting it could leave a code span unclosed, and untrusted text in
		// the span would then be rendered as Markdown.
		if len(line) > limit/2 {
			line = "(A line that is too long for a comment is in the job summary.)\n"
		}
		next := open.after(line)
		if page.Len()+len(line)+len(next.close()) > limit {
			pages = append(pages, page.String()+open.close())
			page.Reset()
			page.WriteString(open.reopen())
		}
		page.WriteString(line)
		open = next
	}
	return append(pages, page.String())
}
