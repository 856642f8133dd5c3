package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/amount"
)

// This file sets the changes that are already merged apart from those of a pull request.

const mergedTitle = "Already merged but not deployed"

func pendingTitle(pending *result.Run) string {
	if mayUndoDeploy(pending) {
		return "Not from this pull request"
	}
	return mergedTitle
}

// workflowMayLack names the other cause of changes that both branches have.
const workflowMayLack = "If they are unexpected, this workflow may lack a variable, a context value or a build that your deploys have."

// ownPart returns the run that a report leads with: without the changes that are already merged. Its
// Pending field still has those.
func ownPart(run *result.Run) *result.Run {
	if run.Own == nil {
		return WithoutRenamedResources(run)
	}
	own := *run
	own.Stacks, own.PossibleMoves, own.Own = run.Own.Stacks, run.Own.PossibleMoves, nil
	return WithoutRenamedResources(&own)
}

func runOf(stacks ...*result.Stack) *result.Run { return &result.Run{Command: "diff", Stacks: stacks} }

// mergedPart returns some changes that are already merged, with the rest of the app as unchanged stacks so
// that their resources keep their names.
func mergedPart(run, pending *result.Run) *result.Run {
	merged := runOf()
	merged.ShowValues, merged.Version = run.ShowValues, run.Version
	merged.PossibleMoves, merged.Mapping, merged.NoEarlierStacks = pending.PossibleMoves, run.Mapping, run.NoEarlierStacks
	for _, s := range run.Stacks {
		if i := slices.IndexFunc(pending.Stacks, sameStack(s)); i >= 0 {
			merged.Add(pending.Stacks[i])
		} else if s.Plan != nil {
			merged.Add(&result.Stack{Name: s.Name, DisplayName: s.DisplayName, Region: s.Region, Account: s.Account, Plan: unchanged(s.Plan)})
		}
	}
	return merged
}

func sameStack(s *result.Stack) func(*result.Stack) bool {
	return func(o *result.Stack) bool { return o.Name == s.Name && o.Place() == s.Place() }
}

func unchanged(p *plan.Plan) *plan.Plan {
	out := &plan.Plan{Stack: p.Stack, Region: p.Region, Account: p.Account}
	for _, c := range p.Changes {
		out.Changes = append(out.Changes, &plan.Change{LogicalID: c.LogicalID, Type: c.Type, Path: c.Path, Action: plan.NoChange})
	}
	for _, child := range p.Children {
		out.Children = append(out.Children, unchanged(child))
	}
	return out
}

// pendingNote says in the verdict that the next deploy does more than this pull request.
func (o *outline) pendingNote(pending *result.Run) string {
	note := "The base branch also has changes that are not deployed yet"
	if mayUndoDeploy(pending) {
		note = "The deployed stacks also differ from this run's base branch"
	}
	if risks := pendingRisks(pending); risks != "" {
		note += ", with " + o.strong(risks)
	}
	return note + "."
}

// pendingRisks counts the risks of changes that are already merged, or returns "".
func pendingRisks(pending *result.Run) string {
	var risks []string
	if n := Destructive(pending); n > 0 {
		risks = append(risks, amount.Of(n, "destructive change"))
	}
	if n := len(LikelyFailures(pending)); n > 0 {
		risks = append(risks, amount.Of(n, "likely failure"))
	}
	if n := refusedCount(pending); n > 0 {
		risks = append(risks, amount.Of(n, "refused change"))
	}
	if risks == nil {
		return ""
	}
	return plainStyle.series(risks)
}

func refusedCount(run *result.Run) (n int) {
	for _, s := range run.Stacks {
		for p := range plan.All(s.Plan) {
			n += len(slices.DeleteFunc(p.AllChanges(), func(c *plan.Change) bool { return c.Refused == "" }))
		}
	}
	return n
}

// mergedSentence introduces the changes that are already merged.
func (o *outline) mergedSentence() string {
	if len(o.stacks(isBehind)) > 0 {
		return "These may only undo a commit that this run lacks."
	}
	text, ending := "These come from the base branch, not from this pull request.", workflowMayLack
	if outside := o.stacks(changedOutsideWorkflow); len(outside) > 0 {
		text = o.stackNames(outside) + amount.Form(len(outside), " was", " were") + " last deployed outside a workflow, and these may undo that deploy."
		ending = "To keep its changes, merge them first."
	}
	if would := wouldDo(headlineCounts(o.run), 0, "update"); would != "" {
		text += " The next deploy would also " + would + "."
	}
	return text + " " + ending
}

func mergedOutline(run, pending *result.Run) *outline {
	o := outlineOf(mergedPart(run, pending), markdownStyle)
	o.merged, o.common, o.access.implied = true, nil, nil
	return o
}

// pending writes the merged changes that should have been deployed. Only their rows are folded.
func (p *page) pending(own *outline) {
	overdue, _ := dividePending(own.run.Pending)
	if overdue == nil {
		return
	}
	o := mergedOutline(own.source, overdue)
	part := &page{run: o.run}
	part.line("#### " + pendingTitle(overdue))
	part.line(o.mergedSentence())
	part.mergedRisks(o)
	if sheets := o.sheets(func(*row) bool { return true }); sheets != nil {
		summary := "Merged changes"
		if mayUndoDeploy(overdue) {
			summary = "Other changes"
		}
		part.folded(summary, false, func() { part.sheets(o, sheets) })
	}
	p.line("---")
	p.line(part.b.String())
}

// mergedRisks writes all that a report says about merged changes, apart from their rows.
func (p *page) mergedRisks(o *outline) {
	p.refusals(o)
	p.risks(o)
	p.destructive(o)
	p.block(o.access.markdown())
	p.warnings(o)
	p.block(renameAdviceMarkdown(o.source))
}

// pending writes the changes that are already merged. In a pipe, their rows are among the others.
func (t *layout) pending() {
	overdue, awaiting := dividePending(t.run.Pending)
	if overdue != nil {
		t.mergedChanges(overdue, pendingTitle(overdue), (*outline).mergedSentence)
	}
	if awaiting != nil {
		t.mergedChanges(awaiting, releaseTitle+releasedTo(awaiting, oneLine), (*outline).releaseSentence)
	}
}

func (t *layout) mergedChanges(pending *result.Run, title string, introduce func(*outline) string) {
	merged := t.TextOptions.layout(mergedPart(t.source, pending))
	t.paragraph(title + ":\n" + t.fill("", "", introduce(merged.outline)))
	if t.Terminal {
		merged.plans()
	}
	merged.paragraph(merged.refused())
	merged.paragraph(merged.access.text())
	merged.paragraph(merged.likelyProblems())
	merged.paragraph(merged.results())
	merged.paragraph(merged.destructive())
	merged.paragraph(renameAdviceText(merged.source))
	for line := range strings.Lines(merged.b.String()) {
		if line != "\n" {
			line = "  " + line
		}
		t.b.WriteString(line)
	}
}

// mergedAppendix has the properties of the merged resources that a check's deploy would create.
func mergedAppendix(run *result.Run) string {
	if run.Check == nil || run.Pending == nil {
		return ""
	}
	appendix := outlineOf(mergedPart(ownPart(run), run.Pending), markdownStyle).appendix(true)
	if appendix == "" {
		return ""
	}
	return "\n**" + pendingTitle(run.Pending) + ":**\n" + appendix
}

// mergedIn returns the logical IDs of a plan's changes that are already merged.
func (o *outline) mergedIn(in *scope) map[string]bool {
	if o.run.Pending == nil {
		return nil
	}
	ids := map[string]bool{}
	if i := slices.IndexFunc(o.run.Pending.Stacks, sameStack(in.stack)); i >= 0 {
		for p := range plan.All(o.run.Pending.Stacks[i].Plan) {
			for _, c := range p.Changes {
				if p.Stack == in.plan.Stack && c.Action != plan.NoChange && !c.ChildChanged {
					ids[c.LogicalID] = true
				}
			}
		}
	}
	return ids
}
