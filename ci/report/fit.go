package report

import (
	"regexp"
	"strings"
)

// CommentLimit is the maximum size of a comment in bytes. GitHub allows 65,536 characters without
// specifying the unit, and text never has more characters or UTF-16 units than bytes.
const CommentLimit = 65_000

var (
	openDetails  = regexp.MustCompile(`^<details\b`)
	closeDetails = regexp.MustCompile(`</details>\s*$`)
	fenceLine    = regexp.MustCompile("^(`{3,})")
)

// Fit truncates markdown to limit bytes. It cuts at a line end, closes open blocks, and appends a
// truncation note that ends with the sentence rest. If limit is too small even for the note, it
// returns just the note.
func Fit(markdown string, limit int, rest string) string {
	if len(markdown) <= limit {
		return markdown
	}
	note := "\n> **Truncated.** This report exceeds GitHub's size limit. " + rest + "\n"
	var kept strings.Builder
	var open openBlocks
	whole, cut := 0, note
	for line := range strings.Lines(markdown) {
		next := open.after(line)
		opens := open.fence == "" && next.fence != ""
		open = next
		tail := open.close() + note
		if kept.Len()+len(line)+len(tail) > limit {
			break
		}
		kept.WriteString(line)
		// Never cut directly after the opening line of a code block, because GitHub would render an
		// empty box.
		if !opens {
			whole, cut = kept.Len(), tail
		}
	}
	return kept.String()[:whole] + cut
}

func closing(fence string, depth int) string {
	var b strings.Builder
	if fence != "" {
		b.WriteString(fence + "\n")
	}
	for range depth {
		b.WriteString("\n</details>\n")
	}
	return b.String()
}
