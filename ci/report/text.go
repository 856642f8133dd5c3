package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/awserror"
	"github.com/org/cdkd-action/internal/guide"
)

// TextOptions adapt a text report to its reader. The zero value is for a pipe or a log, in which each
// changed resource has a line that starts with its marker, logical ID and type.
type TextOptions struct {
	// Terminal selects the layout for a person, with construct paths instead of logical IDs.
	Terminal bool
	// Width is the number of columns to which sentences are wrapped. Default: [DefaultWidth].
	Width int
	// Deploy is the command that follows a plan, normally by applying it. If it is "", the report suggests none.
	Deploy string
	// SameFlags names the flags that the next command lacks because their values may be secret.
	SameFlags []string
	// Rollback says that the plan given to [TextOptions.PlanText] is a rollback's.
	Rollback bool
}

// DefaultWidth is the default of [TextOptions.Width].
const DefaultWidth = 100

// Text renders a run for the end of a log: the plans of a diff or dry run, otherwise the results.
func Text(run *result.Run) string { return TextOptions{}.Text(run) }

// Text is like the function [Text].
func (opt TextOptions) Text(run *result.Run) string {
	t := opt.layout(ownPart(run))
	renames, links := "", seeText(pagesOf(run))
	if t.onlyRenamesRefused() { // the links follow the advice
		links = ""
	}
	t.paragraph(t.say("", "", t.behind()))
	t.paragraph(stackRenamesText(t.source))
	if len(run.PossibleMoves) == 0 || t.offersRename() { // otherwise the advice ends the report
		renames = renameAdviceText(ownPart(run))
	}
	if len(t.refusals) > 0 {
		t.paragraph(t.refused() + renames + links)
		renames, links = "", ""
	}
	if planned(run) {
		if run.Pending != nil && !opt.Terminal { // a script reads all changes
			whole := opt.layout(run)
			whole.plans()
			t.b.WriteString(whole.b.String())
		} else {
			t.plans()
		}
		t.paragraph(t.access.text())
		t.paragraph(t.likelyProblems())
		if againstBaseApp(run) {
			t.paragraph(t.fill("", "", onlyTemplates))
		}
	}
	t.paragraph(t.shipped(run.Release))
	t.paragraph(t.results())
	t.paragraph(t.destructive())
	t.paragraph(renames)
	t.pending()
	if t.renameLeads() && !t.offersRename() {
		t.paragraph(renameAdviceText(t.source))
	}
	t.paragraph(t.gaps())
	t.paragraph(t.errors() + links)
	t.paragraph(t.verdict())
	if planned(run) { // no progress precedes it
		return strings.TrimPrefix(t.b.String(), "\n")
	}
	return t.b.String()
}

// A layout is a text report under construction: paragraphs with a blank line between.
type layout struct {
	*outline
	TextOptions
	b strings.Builder
	// lastRemedy is the run's only remedy, which ends the report. It is "" if there are several.
	lastRemedy string
}

func (opt TextOptions) layout(run *result.Run) *layout {
	opt.Width = cmp.Or(opt.Width, DefaultWidth)
	st := plainStyle
	st.piped, st.terminal = !opt.Terminal, opt.Terminal
	t := &layout{outline: outlineOf(run, st), TextOptions: opt}
	endsWithOffer := len(run.PossibleMoves) > 0 || t.offersRename()
	if remedies := t.remedies(); len(remedies) == 1 && !endsWithOffer && t.nextSteps() == "" {
		t.lastRemedy = remedies[0]
	}
	return t
}

func (t *layout) paragraph(text string) {
	if text != "" {
		t.b.WriteString("\n" + text)
	}
}

func (t *layout) fill(first, rest, text string) string { return fill(first, rest, text, t.Width) }

func columns(text string) int { return utf8.RuneCountInString(text) }

// say writes a message after a prefix. The results of a run are wrapped only on a terminal, so that
// a search of the log finds an error from AWS.
func (t *layout) say(indent, prefix, message string) string {
	if message == "" {
		return ""
	}
	text := prefix + strings.TrimSpace(awserror.Shorten(Clean(message)))
	if planned(t.run) || t.Terminal {
		return t.fill(indent, indent+"  ", text)
	}
	return indent + strings.ReplaceAll(text, "\n", "\n"+indent) + "\n"
}

const whatToDo = "Next: "

// ifErrorRemains introduces the remedy of an error that a likely rename causes.
const ifErrorRemains = "If the error remains:"

func (t *layout) advise(indent, remedy string) string {
	switch {
	case remedy == t.lastRemedy:
		return ""
	case t.nextSteps() != "", t.offersRename(): // only the last line says what comes next
		return t.say(indent, "Advice: ", remedy)
	}
	return t.say(indent, whatToDo, remedy)
}

// nextSteps returns the lines that say how to continue the stacks that ended halfway.
func (t *layout) nextSteps() (text string) {
	for _, tr := range t.troubles {
		text += t.say("", whatToDo, tr.next)
	}
	return text
}

// renameLeads reports whether the advice on renames precedes the errors, because they have other advice.
func (t *layout) renameLeads() bool { return slices.ContainsFunc(t.troubles, t.followsRename) }

func (t *layout) refused() (text string) {
	for _, r := range t.refusals {
		text += t.say("", "Refused: "+labelsOf[r.change.Action]+" "+r.subject+": ", r.message)
		text += t.say("  ", "", t.refusedHarm(r)) + t.say("  ", whatToDo, r.remedy)
	}
	return text
}

func (t *layout) likelyProblems() string {
	var b strings.Builder
	if t.risks != nil {
		b.WriteString(likelyToFail + ":\n")
	}
	for _, r := range t.risks {
		b.WriteString("  " + r.subject + "\n" + t.say("    ", "", Line(r.message)) + t.say("    ", whatToDo, r.remedy))
	}
	return b.String() + t.say("", "Not checked: ", t.unchecked())
}

// destructive lists the dangers. Those with the same action and reason share an entry.
func (t *layout) destructive() string {
	if t.run.Command == "destroy" && planned(t.run) {
		return t.destroyedStores()
	}
	dangers := t.allowedDangers()
	if len(dangers) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString("Destructive changes:\n")
	shown := dangers[:min(len(dangers), maxDangers)]
	for len(shown) > 0 {
		first, why := shown[0], t.harm(shown[0])
		var names []string
		shown = slices.DeleteFunc(slices.Clone(shown), func(d danger) bool {
			same := d.change.Action == first.change.Action && t.harm(d) == why
			if same {
				names = append(names, t.quote(d.in.name(d.change.LogicalID))+t.place(d.in, d.change))
			}
			return same
		})
		if len(names) == 1 {
			names[0] = t.subject(first.in, first.change)
		}
		b.WriteString(t.fill("  ", "    ", strings.TrimSuffix(first.label()+" "+strings.Join(names, ", ")+": "+why, ": ")))
	}
	if more := len(dangers) - maxDangers; more > 0 {
		fmt.Fprintf(&b, "  and %d more, in the lists above\n", more)
	}
	return b.String()
}

func stackPlace(s *result.Stack) string { return oneLine(s.Name) + " in " + oneLine(s.Place()) }

// results writes the outputs, the resources that were retained or may not be ready, and the warnings.
func (t *layout) results() string {
	var b strings.Builder
	for _, a := range t.aftermaths() {
		if a.outputs != nil {
			fmt.Fprintf(&b, "%s: outputs\n", stackPlace(a.stack))
		}
		for _, output := range a.outputs {
			fmt.Fprintf(&b, "  %s = %s\n", oneLine(output[0]), oneLine(shorten(output[1], maxValueLength)))
		}
		for _, r := range a.retained {
			fmt.Fprintf(&b, "%s: retained in AWS: %s (%s) %s\n", stackPlace(a.stack), oneLine(r.name), t.typeName(r.typ), oneLine(r.detail))
		}
		for _, r := range a.unawaited {
			fmt.Fprintf(&b, "%s: not waited for: %s (%s); check it with:\n  %s\n", stackPlace(a.stack), oneLine(r.name), t.typeName(r.typ), Line(r.detail))
		}
	}
	for _, w := range t.warnings {
		stacks := stackPlace(w.stacks[0])
		if len(w.stacks) > 1 {
			stacks = t.stackNames(w.stacks)
		}
		b.WriteString(t.say("", stacks+": warning: ", Line(w.text)))
	}
	return b.String()
}

func (t *layout) errors() string {
	var b strings.Builder
	b.WriteString(t.say("", "", t.run.Message) + t.advise("", t.run.Remedy))
	for _, tr := range t.troubles {
		name := stackPlace(tr.stack) + ": "
		remedy := t.advise("", tr.remedy)
		if t.followsRename(tr) {
			remedy = t.say("", ifErrorRemains+" ", tr.remedy)
		}
		b.WriteString(t.say("", name, tr.message) + remedy)
		for _, f := range tr.failures {
			fmt.Fprintf(&b, "%s%s of %s %s\n", name, strings.ToLower(label(f.action)), f.subject, f.verb)
			b.WriteString(t.say("  ", "", f.message))
			if f.settings != nil {
				b.WriteString("  this deploy set:\n" + firstLines(t.detailLines("    ", f.settings), "    "))
			}
			b.WriteString(t.advise("  ", f.remedy))
		}
		b.WriteString(t.say("", name+"stopped as a result: ", strings.Join(tr.stopped, ", ")))
		for _, l := range tr.left {
			if l.subject == "" {
				b.WriteString(t.say("", name, l.message) + t.advise("", l.remedy))
				continue
			}
			fmt.Fprintf(&b, "%sleft %s %s\n", name, l.subject, oneLine(l.physicalID))
			b.WriteString(t.say("  ", "", l.message) + t.advise("  ", l.remedy))
		}
		b.WriteString(t.advise("", tr.leftRemedy))
		b.WriteString(t.remainderText(name+"not rolled back yet:", tr.unreached) + t.remainderText(name+"still in AWS:", tr.remaining))
		for _, op := range tr.pending {
			fmt.Fprintf(&b, "%spending: %s: %s; the next run resumes it\n", name, op.subject, oneLine(op.message))
		}
	}
	return b.String()
}

func (t *layout) remainderText(title string, all []remainder) string {
	if all == nil {
		return ""
	}
	text := title + "\n"
	for _, r := range all {
		text += fmt.Sprintf("  %s (%s) %s\n", oneLine(r.name), t.typeName(r.typ), oneLine(r.detail))
	}
	return text
}

// firstLines shortens a diff to the number of lines that are shown without collapsing.
func firstLines(diff, indent string) string {
	all := slices.Collect(strings.Lines(diff))
	if len(all) <= maxExpandedLines {
		return diff
	}
	return strings.Join(all[:maxExpandedLines], "") + indent + "and " + amount.Of(len(all)-maxExpandedLines, "more line") + ", in the template\n"
}

// verdict returns the block that ends every report: what changed, what did not, and what to do next.
func (t *layout) verdict() string {
	headline := t.headline
	if d := t.run.Duration.Round(100 * time.Millisecond); d > 0 && !planned(t.run) {
		headline += " (" + d.String() + ")"
	}
	text := t.fill("", "  ", headline)
	for _, note := range t.notes {
		text += t.fill("", "  ", note)
	}
	if len(t.figures) > 0 {
		text += t.fill("", "  ", sentence(strings.Join(t.figures, " · ")))
	}
	if t.hidden != "" {
		text += t.fill("", "  ", "To see a hidden value, pass --show-values"+advice.Words(oneLine(t.hidden)))
	}
	if t.lastRemedy != "" {
		return text + t.say("", whatToDo, t.lastRemedy)
	}
	if t.offersRename() {
		return text + whatToDo + cmp.Or(renameCommand(t.source), "add the entry for the renamed stacks, as shown above") + "\n"
	}
	if len(t.run.PossibleMoves) > 0 {
		return text + t.renameEnding() + t.nextSteps()
	}
	if steps := t.nextSteps(); steps != "" {
		return text + steps
	}
	if next := t.next(); next != "" {
		text += "Next: " + next + "\n"
	}
	return text
}

func (t *layout) next() string {
	switch run := t.run; {
	case run.Label.Accepts() && advisesManualRun(run):
		return "merge, then deploy the refused changes with the manual workflow"
	case slices.ContainsFunc(t.refusals, refusal.needsEdit):
		return "resolve what is refused above, then run the same command again"
	case len(t.remedies()) > 0:
		return "follow the advice for each error above"
	case run.Outcome == result.Cancelled:
		return "run the same command again"
	case len(run.Stacks) == 0 && run.Kind == guide.StackSelection:
		return "repeat the command with the stacks that you mean"
	case len(run.Stacks) == 1 && run.Stacks[0].Kind == guide.NothingToRollBack:
		return "to undo a successful deploy, deploy a revert or the earlier commit"
	case failed(run):
		return "fix the error above, then run the same command again"
	case planned(run) && run.Changed() && !fromTemplates(run) && t.Deploy != "":
		return Line(t.deployCommand())
	}
	return ""
}

// deployCommand returns the command that applies the plan, or describes it if it needs secret values.
func (t *layout) deployCommand() string {
	if t.omitted == nil {
		return advice.Offer(t.Deploy, t.SameFlags...)
	}
	var needs []string
	if len(t.SameFlags) > 0 {
		needs = append(needs, "the same "+strings.Join(t.SameFlags, ", "))
	}
	for _, name := range t.omitted {
		needs = append(needs, "--parameters "+name+"=VALUE")
	}
	return advice.Describe(advice.Part{Kind: advice.Line, Text: t.Deploy}, needs...)
}

func indented(text string) string {
	lines := slices.Collect(strings.Lines(text))
	for i := range lines {
		lines[i] = "  " + lines[i]
	}
	return strings.Join(lines, "")
}
