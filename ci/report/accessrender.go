package report

import (
	"cmp"
	"slices"
	"strings"
)

// text renders the access changes for a log. A line starts with "+" for a gain, "!" for a gain of the
// public, "-" for a loss and "=" for access that a wildcard already gave.
func (a access) text() string {
	if len(a.groups) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString("Access changes:\n")
	for _, g := range a.groups {
		b.WriteString(g.text())
	}
	return b.String()
}

func (g accessGroup) text() string {
	var b strings.Builder
	heading := strings.Join(g.principals, ", ")
	if g.routine() { // a principal's other changes have their own heading
		heading += " (routine)"
	}
	b.WriteString(hanging("  ", heading))
	for _, line := range g.lines {
		sign, _ := line.marker()
		b.WriteString(hanging("    "+sign+" ", line.sentence(oneLine)))
	}
	return b.String()
}

// marker returns what precedes a line in text and in Markdown.
func (l accessLine) marker() (sign, verb string) {
	switch {
	case l.deny && l.weight == loses:
		return "-", ""
	case l.deny:
		return "+", "**gains**, "
	case l.weight == gainsPublic:
		return "!", "**gains** "
	case l.weight == keeps:
		return "=", "keeps "
	case l.weight == loses:
		return "-", "loses "
	}
	return "+", "**gains** "
}

func (l accessLine) sentence(quote func(string) string) string {
	var b strings.Builder
	switch {
	case l.deny && l.weight == loses:
		b.WriteString("deny added: ")
	case l.deny:
		b.WriteString("deny removed: ")
	}
	b.WriteString(quote(l.what))
	on := " on "
	if l.outbound {
		on = " to "
	}
	for _, clause := range [][2]string{{on, l.on}, {" instead of ", l.insteadOf}, {" in the policy of ", l.policyOf}, {" if ", l.conditions}} {
		if text := quote(clause[1]); text != "" {
			b.WriteString(clause[0] + text)
		}
	}
	switch l.weight {
	case gainsPublic:
		b.WriteString(" (public)")
	case keeps:
		b.WriteString(" (already allowed)")
	}
	return b.String()
}

// markdown renders the access changes for a comment, without the routine ones.
func (a access) markdown() string {
	var public, list strings.Builder
	for _, g := range a.groups {
		if !g.routine() {
			list.WriteString(g.markdown())
		}
		for _, line := range g.lines {
			if line.weight == gainsPublic {
				public.WriteString("- " + code(cmp.Or(line.policyOf, line.on)) + " allows **public access**: " + code(line.what) + "\n")
			}
		}
	}
	var p page
	if public.Len() > 0 {
		p.alert("WARNING", public.String())
	}
	if list.Len() > 0 {
		p.line("**Access changes**")
		p.line(list.String())
	}
	return p.b.String()
}

func (g accessGroup) routine() bool { return g.lines[0].weight == gainsRoutine }

func (g accessGroup) markdown() string {
	var b strings.Builder
	b.WriteString("- " + markdownStyle.each(g.principals) + "\n")
	for _, line := range g.lines {
		_, verb := line.marker()
		b.WriteString("  - " + verb + line.sentence(code) + "\n")
	}
	return b.String()
}

// hanging wraps text to 100 columns, to the right of its label. It returns "" for an empty text.
func hanging(label, text string) string {
	var b strings.Builder
	width := 100 - len(label)
	for rest := []rune(oneLine(text)); len(rest) > 0; label = strings.Repeat(" ", len(label)) {
		end := lineEnd(rest, width)
		b.WriteString(label + strings.TrimSpace(string(rest[:end])) + "\n")
		rest = rest[end:]
	}
	return b.String()
}

// lineEnd returns where to break text: between words if possible, or else between the parts of an ARN.
func lineEnd(text []rune, width int) int {
	if len(text) <= width {
		return len(text)
	}
	for _, separators := range []string{" ", "/:", "."} {
		for i, r := range slices.Backward(text[:width]) {
			if i > 0 && strings.ContainsRune(separators, r) {
				return i + 1
			}
		}
	}
	return width
}
