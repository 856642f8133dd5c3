package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/awserror"
)

// Text renders a run for the end of a log: the plans of a diff or dry run, otherwise the results.
func Text(run *result.Run) string {
	all := run
	run = shown(run)
	advice := possibleMovesText(run) + deletionsText(run) // must precede the loop below, which changes the plans' stack names
	var b strings.Builder
	if planned(run) {
		b.WriteString(risksText(run))
		for i, s := range run.Stacks {
			if s.Plan != nil && !onlyResumes(s) {
				s.Plan.Stack += run.Apart(s)
				b.WriteString(planText(s.Plan) + exposureText(all.Stacks[i].Plan))
			}
		}
	}
	b.WriteString(advice)
	if fromTemplates(run) {
		b.WriteString("\n" + onlyTemplates + "\n")
	}
	details := messageText(run.Message, run.Remedy, "")
	for _, s := range run.Stacks {
		details += stackText(s)
	}
	details += seeText(pagesOf(run))
	if details != "" {
		b.WriteString("\n" + details)
	}
	if planned(run) && details == "" {
		return b.String()
	}
	b.WriteString("\n" + Title(run))
	if run.Duration > 0 {
		fmt.Fprintf(&b, " (%s)", run.Duration.Round(100*time.Millisecond))
	}
	b.WriteByte('\n')
	return b.String()
}

func stackText(s *result.Stack) string {
	var b strings.Builder
	name := oneLine(s.Name) + " in " + oneLine(s.Place())
	b.WriteString(messageText(s.Message, s.Remedy, name+": "))
	unlessGiven := func(remedy string) string {
		if remedy == s.Remedy {
			return ""
		}
		return remedy
	}
	for _, f := range s.FailuresBesideLeft() {
		fmt.Fprintf(&b, "%s: %s of %s (%s) %s\n", name, strings.ToLower(label(f.Action)), oneLine(f.LogicalID), oneLine(f.Type), f.Verb())
		b.WriteString(indented(messageText(f.Message, unlessGiven(f.Remedy), "")))
	}
	for _, u := range s.Unaddressed {
		if u.LogicalID == "" { // the problem concerns the whole stack
			b.WriteString(messageText(u.Reason, unlessGiven(u.Remedy), name+": "))
			continue
		}
		fmt.Fprintf(&b, "%s: left %s (%s) %s\n", name, oneLine(u.PathIn(s.Name)), oneLine(u.Type), oneLine(u.PhysicalID))
		b.WriteString(indented(messageText(u.Reason, unlessGiven(u.Remedy), "")))
	}
	for _, o := range s.Pending {
		fmt.Fprintf(&b, "%s: pending: %s (%s): %s; the next run resumes it\n",
			name, oneLine(o.LogicalID), oneLine(o.Type), oneLine(pendingStatus(o)))
	}
	for _, u := range s.Unawaited {
		fmt.Fprintf(&b, "%s: not waited for: %s (%s); see: %s\n", name, oneLine(u.LogicalID), oneLine(u.Type), oneLine(u.Command))
	}
	for _, w := range s.Warnings {
		fmt.Fprintf(&b, "%s: warning: %s\n", name, awserror.Shorten(oneLine(w)))
	}
	if names := slices.DeleteFunc(slices.Clone(s.Outputs.Keys()), madeByCDK); len(names) > 0 {
		fmt.Fprintf(&b, "%s: outputs\n", name)
		for _, n := range names {
			fmt.Fprintf(&b, "  %s = %s\n", oneLine(n), oneLine(shorten(outputValue(s.Outputs.Value(n)), maxValueLength)))
		}
	}
	return b.String()
}

// pendingStatus describes how far a pending operation got.
func pendingStatus(o result.Pending) string {
	switch o.Stage {
	case "sent":
		return o.Change + " sent, outcome unknown"
	case "settling":
		return o.Change + " accepted by AWS, not yet complete"
	}
	return o.Change + " " + o.Stage
}

func messageText(message, remedy, prefix string) string {
	text := ""
	if message != "" {
		text = prefix + strings.TrimSpace(awserror.Shorten(Clean(message))) + "\n"
	}
	if remedy != "" {
		text += "what to do: " + strings.TrimSpace(Clean(remedy)) + "\n"
	}
	return text
}

func indented(text string) string {
	lines := slices.Collect(strings.Lines(text))
	for i := range lines {
		lines[i] = "  " + lines[i]
	}
	return strings.Join(lines, "")
}
