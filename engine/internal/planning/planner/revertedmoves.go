package planner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/stackname"
)

// A RevertedMoveError reports that the app declares a moved resource at its old location again,
// without a mapping entry that moves it back. This happens when the commit with the move is
// reverted, because that removes the mapping entry instead of reversing it.
type RevertedMoveError struct {
	back plan.Move // the move from the current location to the earlier one
	// all lists every move needed to undo the earlier moves. It includes back, unless another
	// resource now occupies back.To.
	all []plan.Move
	// refused is the action that was refused: the removal at the current location, or the create at
	// the earlier one.
	refused plan.Action
	// rename is the entry that reverses the rename of the whole stack, if there was one.
	rename move.Rename
}

func (e *RevertedMoveError) Error() string {
	if e.refused == plan.Create {
		return fmt.Sprintf("%s was not created because %s", e.back.To, e.reason())
	}
	return fmt.Sprintf("%s was not removed because %s", e.back.From, e.reason())
}

func (e *RevertedMoveError) reason() string {
	if e.refused == plan.Create {
		return fmt.Sprintf("it was moved to %s, which the app no longer declares", e.back.From)
	}
	return fmt.Sprintf("it was moved from %s, which the app declares again", e.back.To)
}

// Remedy returns the action that resolves the error.
func (e *RevertedMoveError) Remedy() string {
	if r := e.rename; r.From != "" {
		return fmt.Sprintf("to reverse the rename, add `{\"stacks\": {%q: %q}}` to \"environments\" in the mapping file", r.From, r.To)
	}
	if m := e.back; !slices.Contains(e.all, m) {
		return fmt.Sprintf(`to delete it, add %q to the mapping file's "delete" list; to move it back, %s, then add %q: %q to the mapping file`,
			m.From, move.OrphanAdvice("the resource that is now at "+m.To.String()), m.From, m.To)
	}
	// More than three mapping entries are not spelled out, because the error of every refused
	// change would repeat the list.
	if len(e.all) > 3 {
		return fmt.Sprintf("to reverse the move of %d resources, add all the detected entries to the mapping file", len(e.all))
	}
	var entries []string
	for _, m := range e.all {
		entries = append(entries, fmt.Sprintf("%q: %q", m.From, m.To))
	}
	return "to reverse the move, add " + strings.Join(entries, ", ") + " to the mapping file"
}

// Tree returns p and the plans of its nested stacks at any depth.
func (p *Plan) Tree() []*Plan {
	all := []*Plan{p}
	for _, nested := range p.nested {
		all = append(all, nested.Tree()...)
	}
	return all
}

// RequiredMoves returns the mapping file entries that the user must add to resolve the plan's
// refusals. The result may have duplicates.
func (p *Plan) RequiredMoves() (all []plan.Move) {
	for _, id := range run.SortedKeys(p.refusals) {
		if reverted, ok := errors.AsType[*RevertedMoveError](p.refusals[id]); ok {
			all = append(all, reverted.all...)
		} else if unmapped, ok := errors.AsType[unmappedMove](p.refusals[id]); ok {
			all = append(all, unmapped.move)
		}
	}
	return all
}

// A movedChange is a planned change that may undo an earlier move: it removes a moved resource from
// its new location, or creates a resource at the old location.
type movedChange struct {
	*plan.Change
	owner *Plan
}

func (c movedChange) reverts(m plan.Move) bool {
	l := plan.Location{Stack: c.owner.target.Name, LogicalID: c.LogicalID}
	return l == m.From || l == m.To
}

func (p *Plan) movedChanges() (removals, creates []movedChange) {
	for _, owner := range p.Tree() {
		for _, c := range owner.Plan.Changes {
			switch {
			case owner.compared == nil, owner.target.MayLoseData(c.LogicalID):
			case c.Gone() && move.Earlier(owner.compared, c.LogicalID) != nil:
				removals = append(removals, movedChange{c, owner})
			case c.Action == plan.Create && owner.compared.MovedTo.Has(c.LogicalID):
				creates = append(creates, movedChange{c, owner})
			}
		}
	}
	return removals, creates
}

// refuseRevertedMoves refuses the changes, in p and its nested plans, that undo a move without a
// mapping entry. It checks both the removal at the new location and the create at the old one,
// because they may be in stacks that are deployed separately. The create alone does harm too: the
// new, empty resource would block the move back.
func (pl *Planner) refuseRevertedMoves(ctx context.Context, p *Plan) error {
	if p.options.Stacks == nil || (pl.parent != nil && !pl.stack.Lock.Taken()) {
		return nil
	}
	removals, creates := p.movedChanges()
	if removals == nil && creates == nil {
		return nil
	}
	app := p.options.Stacks.MoveApp(p.target.Region)
	records, err := pl.recordsOfMoves(ctx, p, app, creates)
	if err != nil {
		return err
	}
	back, blocked := app.Reverted(records)
	top := stackname.Top(p.target.Name)
	rename := move.Rename{From: app.RenamedAway(records, top), To: top}
	refused := false
	refuse := func(changes []movedChange, m plan.Move) {
		if i := slices.IndexFunc(changes, func(c movedChange) bool { return c.reverts(m) }); i >= 0 {
			c := changes[i]
			c.owner.refuse(c.Change, &RevertedMoveError{m, back, c.Action, rename})
			refused = true
		}
	}
	// Refuse a change for each moved resource that is a data store. If none is, refuse just one
	// change: that stops the deploy, and its error explains how to reverse all the moves.
	changes := slices.Concat(removals, creates)
	for _, m := range back {
		if plan.HoldsData(m.Type) {
			refuse(changes, m)
		}
	}
	for _, m := range back {
		if !refused {
			refuse(changes, m)
		}
	}
	for _, c := range removals {
		if i := slices.IndexFunc(blocked, c.reverts); i >= 0 && c.Action == plan.Delete && plan.HoldsData(c.Type) {
			c.owner.refuse(c.Change, &RevertedMoveError{blocked[i], back, c.Action, move.Rename{}})
			c.Needs = plan.ConsentToDelete
		}
	}
	return nil
}

// recordsOfMoves reads the state of all the app's stacks, and of those to which their resources moved.
// Denied access to a stack's state is
// an error only if a resource was moved to that stack from the location of one of the planned
// creates, and the app no longer declares the resource at its new location.
func (pl *Planner) recordsOfMoves(ctx context.Context, p *Plan, app move.App, creates []movedChange) (move.Records, error) {
	records := move.Records{}
	for _, owner := range p.Tree() {
		records[owner.target.Name] = owner.compared
	}
	failed := records.Gather(ctx, p.options.Stacks.StateReader(p.target.Region, pl.dryRun()), app.DeclaredStacks())
	for _, stack := range run.SortedKeys(failed) {
		needed := slices.ContainsFunc(creates, func(c movedChange) bool {
			to := move.Location(c.owner.compared.MovedTo.String(c.LogicalID))
			return to.Stack == stack && app.Types[to] == ""
		})
		if needed || !run.Is[*state.AccessError](failed[stack]) {
			return nil, fmt.Errorf("check for reverted moves: %w", failed[stack])
		}
	}
	return records, nil
}
