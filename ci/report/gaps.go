package report

import (
	"strings"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/amount"
)

// This file reports the stacks that a check could not plan against state.

// GapTitle names the stacks of a gap.
func GapTitle(g result.Gap) string { return plainStyle.gapTitle(g) }

func (st style) gapTitle(g result.Gap) string {
	return abridgedNames(g.Stacks, st.quote) + " could not be planned against state"
}

func (p *page) gaps(o *outline) {
	for _, g := range o.run.Gaps() {
		p.line("#### " + o.gapTitle(g))
		p.message(g.Message, g.Remedy)
		if g.Page != "" {
			p.see([]string{g.Page})
		}
	}
}

func (t *layout) gaps() string {
	var b strings.Builder
	for _, g := range t.run.Gaps() {
		b.WriteString(t.say("", t.gapTitle(g)+": ", g.Message) + t.advise("", g.Remedy))
	}
	return b.String()
}

// incompleteNote says what follows from a gap, or returns "".
func (o *outline) incompleteNote() string {
	if o.run.Gaps() == nil {
		return ""
	}
	const unreviewed = "This does not count as a reviewed plan."
	n := 0
	for _, g := range o.run.Gaps() {
		n += len(g.Stacks)
	}
	if o.run.Inconclusive != "" {
		return unreviewed
	}
	return sentence(amount.Of(n, "stack")) + amount.Form(n, " is", " are") + " only compared with the base branch. " + unreviewed
}
