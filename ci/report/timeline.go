package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/amount"
)

// Size limits for diagrams. Mermaid rejects more than 50,000 characters, and larger diagrams are
// unreadable anyway.
const (
	maxBars  = 60
	maxNodes = 40
)

// StepSummary renders a run for the step summary: [Markdown], plus a timeline and a graph of the
// resources that a failure blocked.
func StepSummary(run *result.Run) string {
	o := outlineOf(ownPart(run), markdownStyle)
	return o.body() + diagrams(run) + o.appendix(true) + mergedAppendix(run) + o.footer()
}

func diagrams(run *result.Run) string {
	p := &page{run: run}
	o := &outline{scopes: scopesOf(run)}
	for _, s := range run.Stacks {
		if g := failureGraph(s, o.captions(s)); g != "" {
			p.folded("Resources blocked by the failure in "+htmlCode(s.Name), false, func() { p.line(g) })
		}
	}
	if text := timeSpent(run); text != "" {
		p.line(text)
	}
	if g := o.gantt(run); g != "" {
		legend := "Timeline: the critical path in blue"
		if slices.ContainsFunc(run.Stacks, func(s *result.Stack) bool { return slices.ContainsFunc(s.Timeline, failedItself) }) {
			legend += ", failures in red"
		}
		p.folded(legend, false, func() { p.line(g) })
	}
	if p.b.Len() == 0 {
		return ""
	}
	return "\n" + p.b.String()
}

func failedItself(span result.Span) bool { return span.Failed && !span.Stopped }

// captions returns a function that labels a stack's resources with their construct paths within it.
func (o *outline) captions(s *result.Stack) func(id string) string {
	in, prefix := o.scopeOf(s), cmp.Or(s.DisplayName, s.Name)+"/"
	return func(id string) string { return caption(strings.TrimPrefix(in.nameBelow(id), prefix)) }
}

// axis returns the settings of a time axis with at most ten ticks. Its labels are whole seconds, because
// Mermaid would format minutes and hours in the reader's time zone.
func axis(length time.Duration) string {
	const maxTicks = 10
	if length < 2*time.Second {
		step := max(50*time.Millisecond, (length / 5).Round(50*time.Millisecond))
		return fmt.Sprintf("    axisFormat %%Q ms\n    tickInterval %dmillisecond\n", step.Milliseconds())
	}
	for _, unit := range []struct {
		name   string
		length time.Duration
	}{{"second", time.Second}, {"minute", time.Minute}} {
		for _, n := range []time.Duration{1, 2, 5, 10, 30} {
			if length <= maxTicks*n*unit.length {
				return fmt.Sprintf("    axisFormat %%-s s\n    tickInterval %d%s\n", n, unit.name)
			}
		}
	}
	return "    axisFormat %-s s\n"
}

// gantt renders a timeline with one bar per operation, keeping the longest if there are many. It
// returns "" for fewer than two.
func (o *outline) gantt(run *result.Run) string {
	var all []result.Span
	critical := map[*result.Stack][]bool{}
	for _, s := range run.Stacks {
		all = append(all, s.Timeline...)
		critical[s] = criticalPath(s)
	}
	if len(all) < 2 {
		return ""
	}
	start := slices.MinFunc(all, func(a, b result.Span) int { return a.Start.Compare(b.Start) }).Start
	shortest := time.Duration(0)
	if len(all) > maxBars {
		slices.SortFunc(all, func(a, b result.Span) int { return cmp.Compare(b.Took, a.Took) })
		shortest = all[maxBars-1].Took
	}
	var b strings.Builder
	var length time.Duration
	for _, span := range all {
		length = max(length, span.Start.Sub(start)+span.Took)
	}
	b.WriteString("gantt\n    dateFormat x\n    todayMarker off\n" + axis(length))
	bars := 0
	for _, s := range run.Stacks {
		var lines []string
		label := o.captions(s)
		for i, span := range s.Timeline {
			if (span.Took < shortest && !critical[s][i] && !span.Failed) || bars == 2*maxBars {
				continue
			}
			bars++
			name, tag := string(span.Action)+" "+label(span.LogicalID), "done, "
			if span.Rollback {
				name = "rollback " + name
			}
			switch {
			case span.Stopped:
				name = "stopped " + name
			case span.Failed:
				name, tag = "✗ "+name, "crit, "
			case critical[s][i]:
				tag = "active, "
			}
			at := span.Start.Sub(start).Milliseconds()
			lines = append(lines, fmt.Sprintf("    %s (%s) :%s%d, %d\n", name, shortDuration(span.Took), tag, at, at+max(span.Took.Milliseconds(), 1)))
		}
		if len(lines) > 0 {
			b.WriteString("    section " + caption(s.Name) + "\n" + strings.Join(lines, ""))
		}
	}
	text := fence("mermaid", b.String())
	if left := len(all) - bars; left > 0 {
		text += "\n" + amount.Of(left, "shorter operation") + " not shown\n"
	}
	return text
}

// criticalPath reports, for each operation in s.Timeline, whether it is on the critical path. It
// starts at the operation that ended last, and repeatedly steps back to the dependency that ended
// last. If there is no such dependency, it steps back to whichever operation ended just before,
// provided that the current operation is part of a rollback, or has no dependencies but started
// late.
func criticalPath(s *result.Stack) []bool {
	critical := make([]bool, len(s.Timeline))
	end := func(i int) time.Time { return s.Timeline[i].Start.Add(s.Timeline[i].Took) }
	latest := func(of func(i int) bool) int {
		found := -1
		for i := range s.Timeline {
			if of(i) && !critical[i] && (found < 0 || end(i).After(end(found))) {
				found = i
			}
		}
		return found
	}
	at := latest(func(int) bool { return true })
	for at >= 0 {
		critical[at] = true
		span := s.Timeline[at]
		before := func(i int) bool { return !end(i).After(span.Start) }
		next := latest(func(i int) bool {
			return before(i) && slices.Contains(s.After[span.LogicalID], s.Timeline[i].LogicalID)
		})
		if next < 0 && (span.Rollback || (len(s.After[span.LogicalID]) == 0 && !startedImmediately(s, span))) {
			next = latest(before)
		}
		at = next
	}
	return critical
}

// startedImmediately reports whether an operation started together with the stack's earliest one, rather than
// after waiting for a concurrency slot.
func startedImmediately(s *result.Stack, span result.Span) bool {
	begin := span.Start
	for _, other := range s.Timeline {
		if other.Start.Before(begin) {
			begin = other.Start
		}
	}
	return span.Start.Sub(begin) < 100*time.Millisecond
}

// failureGraph renders the failed resources, their dependencies, and the resources that they
// blocked.
func failureGraph(s *result.Stack, label func(string) string) string {
	failed, done, held := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, f := range s.Failures {
		if f.Stopped {
			held[f.LogicalID] = true
		} else {
			failed[f.LogicalID] = true
		}
	}
	for _, span := range s.Timeline {
		done[span.LogicalID] = done[span.LogicalID] || (!span.Failed && !span.Rollback)
	}
	for grew := true; grew; {
		grew = false
		for id, producers := range s.After {
			if !held[id] && !failed[id] && !done[id] && slices.ContainsFunc(producers, func(p string) bool { return failed[p] || held[p] }) {
				held[id], grew = true, true
			}
		}
	}
	if len(failed) == 0 || len(held) == 0 {
		return ""
	}
	class := func(id string) string {
		switch {
		case failed[id]:
			return "failed"
		case held[id]:
			return "held"
		}
		return "done"
	}
	names := map[string]string{}
	var nodes, edges strings.Builder
	see := func(id string) string {
		if n, ok := names[id]; ok || len(names) == maxNodes {
			return n
		}
		names[id] = fmt.Sprint("n", len(names))
		fmt.Fprintf(&nodes, "    %s[\"%s\"]:::%s\n", names[id], label(id), class(id))
		return names[id]
	}
	for _, id := range sorted(failed) {
		see(id)
	}
	for _, id := range append(sorted(failed), sorted(held)...) {
		for _, p := range s.After[id] {
			if a, b := see(p), see(id); a != "" && b != "" {
				fmt.Fprintf(&edges, "    %s --> %s\n", a, b)
			}
		}
	}
	return fence("mermaid", "flowchart LR\n"+nodes.String()+edges.String()+
		"    classDef failed fill:#ffebe9,stroke:#cf222e,color:#82071e\n"+
		"    classDef held fill:#f6f8fa,stroke:#8c959f,color:#57606a,stroke-dasharray:4\n"+
		"    classDef done fill:#dafbe1,stroke:#1a7f37,color:#116329\n")
}

func sorted(set map[string]bool) []string {
	var ids []string
	for id, in := range set {
		if in {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// caption sanitizes untrusted text for a diagram label, keeping only characters that have no
// meaning in Mermaid.
func caption(text string) string {
	text = strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '_', r == '-', r == '/':
			return r
		}
		return '_'
	}, shorten(Clean(text), 80))
	return cmp.Or(text, "_")
}

// shortDuration rounds and formats a duration.
func shortDuration(d time.Duration) string {
	switch {
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	case d < time.Minute:
		return d.Round(100 * time.Millisecond).String()
	}
	return strings.Replace(d.Round(time.Second).String(), "m0s", "m", 1)
}
