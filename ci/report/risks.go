package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

var riskKinds = []result.RiskKind{result.LikelyToFail, result.Adopts}

// riskTitle returns the heading of a kind of risk.
func riskTitle(kind result.RiskKind) string {
	if kind == result.Adopts {
		return "Adopts an existing resource"
	}
	return "Likely to fail"
}

// risksOf returns a run's risks (warnings about planned changes) of one kind. If the run has only
// one stack, it clears that stack's name from the risks, so that reports do not repeat it.
func risksOf(run *result.Run, kind result.RiskKind) (all []result.Risk) {
	for _, s := range run.Stacks {
		for _, r := range s.Risks {
			if r.Stack += run.Apart(s); len(run.Stacks) == 1 && r.Stack == s.Name {
				r.Stack = ""
			}
			if strings.Contains(s.Remedy, r.Remedy) { // the stack's error already gives this advice
				r.Remedy = ""
			}
			if r.Kind == kind {
				all = append(all, r)
			}
		}
	}
	return all
}

// riskPlace formats the stack and source line that declare the resource that r warns about.
func riskPlace(r result.Risk, quote func(string) string) (text string) {
	if r.Stack != "" {
		text = " in " + quote(r.Stack)
	}
	if r.File != "" {
		text += " at " + quote(strings.TrimSuffix(fmt.Sprintf("%s:%d", r.File, r.Line), ":0"))
	}
	return text
}

// unchecked lists, without duplicates, the checks that could not run for some stack.
func unchecked(run *result.Run) string {
	var all []string
	for _, s := range run.Stacks {
		all = append(all, s.Unchecked...)
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), "; ")
}

// risks writes the warnings about planned changes, such as "Likely to fail". It shows only the
// first few of each kind, to leave room for the plan in a pull request comment.
func (p *page) risks() {
	for _, kind := range riskKinds {
		all := risksOf(p.run, kind)
		if all == nil {
			continue
		}
		var b strings.Builder
		b.WriteString("**" + riskTitle(kind) + "**\n")
		for _, r := range all[:min(len(all), maxExpandedLines)] {
			fmt.Fprintf(&b, "- %s%s: %s\n", resource(r.Path, r.LogicalID, r.Type), riskPlace(r, code), prose(shorten(r.Message, maxValueLength)))
			if r.Remedy != "" {
				b.WriteString("  - **What to do:** " + prose(r.Remedy) + "\n")
			}
		}
		if len(all) > maxExpandedLines {
			fmt.Fprintf(&b, "- %d more are in the log\n", len(all)-maxExpandedLines)
		}
		p.alert("WARNING", b.String())
	}
	if text := unchecked(p.run); text != "" {
		p.line("**Not checked:** " + prose(text))
	}
}

func risksText(run *result.Run) string {
	var t lines
	for _, kind := range riskKinds {
		for i, r := range risksOf(run, kind) {
			if i == 0 {
				t.add("\n%s:", riskTitle(kind))
			}
			name := r.LogicalID + " ("
			if r.Path != "" {
				name = strings.TrimSuffix(r.Path, "/Resource") + " (" + r.LogicalID + ", "
			}
			t.add("  %s)%s", oneLine(name+r.Type), riskPlace(r, oneLine))
			t = append(t, indented(indented(messageText(oneLine(r.Message), r.Remedy, "")))...)
		}
	}
	if text := unchecked(run); text != "" {
		t.add("\nNot checked: %s", oneLine(text))
	}
	return string(t)
}

// setRisks adds the warnings about a stack's planned changes, and the checks that could not run, to
// the stack's JSON object.
func setRisks(o *value.Object, s *result.Stack) *value.Object {
	if len(s.Risks) > 0 {
		o.Set("risks", list(s.Risks, func(r result.Risk) *value.Object {
			n := value.NewObject("kind", string(r.Kind), "stack", r.Stack, "logicalId", r.LogicalID, "resourceType", r.Type, "message", r.Message, "remedy", r.Remedy)
			setText(n, "path", r.Path)
			return n
		}))
	}
	if len(s.Unchecked) > 0 {
		o.Set("unchecked", list(s.Unchecked, func(text string) string { return text }))
	}
	return o
}
