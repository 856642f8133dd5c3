package rollback

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/aws/probe"
)

// This file predicts what usedstores.go will decide, for a plan that someone reads before the rollback runs.

// A plannedStack is a stack's part of a rollback's plan, and what it was made from.
type plannedStack struct {
	owner   *Stack
	plan    *plan.Plan
	record  *state.Record
	journal *state.Journal
}

// foreseeHeldStores takes the stores that will stay, and what they need, out of the plan's deletes.
func (o *outlook) foreseeHeldStores(ctx context.Context) {
	served := o.servedStores()
	for _, l := range o.stores {
		if !served[l.path()] || !restype.TakesTraffic(l.row.ResourceType) || !o.deletes(l) {
			continue
		}
		if l.certainlyStays(ctx) {
			o.keep(l)
		} else {
			o.deletedIfEmpty = append(o.deletedIfEmpty, l)
		}
	}
}

// certainlyStays reports whether a held store has content, or can never be counted. A count that fails proves
// nothing, because the rollback may run with another role.
func (l located) certainlyStays(ctx context.Context) bool {
	store, countable := probe.StoreOf(l.row.ResourceType)
	if !countable {
		return true
	}
	full, err := l.hasContent(ctx, store)
	return full && err == nil
}

// servedStores returns the paths of the new stores that users may have written to. See [goal.mayHaveServed].
func (o *outlook) servedStores() map[string]bool {
	served, undone := map[string]bool{}, &family{updates: map[*state.Operation]runIn{}}
	top := o.stacks[0]
	for _, topSegment := range slices.Backward(top.journal.Segments) {
		segments := map[*Stack]*state.Segment{}
		for _, p := range o.stacks {
			segment := topSegment
			if p.owner != top.owner {
				segment = p.journal.Segment(topSegment.RunID)
			}
			if segment != nil {
				segments[p.owner] = segment
				undone.noteUpdates(p.owner, segment.RunID, slices.Concat(segment.Operations, segment.Failed))
			}
		}
		marked, serving := map[string]bool{}, map[*Stack]bool{}
		for _, p := range o.stacks {
			segment := cmp.Or(segments[p.owner], &state.Segment{})
			for _, at := range segment.UsedStores {
				marked[p.owner.pathOf(at)] = true
			}
			added := p.storesAddedBy(segment)
			isUsed := func(l located) bool { return marked[l.path()] || undone.gainedUser(l.logicalID, l.row) }
			serving[p.owner] = serving[p.owner.parent] || slices.ContainsFunc(added, isUsed)
			for _, l := range added {
				served[l.path()] = served[l.path()] || serving[p.owner]
			}
		}
	}
	return served
}

func (p plannedStack) storesAddedBy(segment *state.Segment) (added []located) {
	for _, op := range segment.Operations {
		if addsStore(op) {
			added = append(added, located{p.owner, op.LogicalID, cmp.Or(p.record.Row(op.LogicalID), rowAfter(op))})
		}
	}
	return added
}

// changeOf returns the planned change of a resource, or nil.
func (o *outlook) changeOf(l located) *plan.Change {
	i := slices.IndexFunc(o.stacks, func(p plannedStack) bool { return p.owner == l.owner })
	return o.stacks[i].plan.Change(l.logicalID)
}

func (o *outlook) deletes(l located) bool {
	c := o.changeOf(l)
	return c != nil && c.Action == plan.Delete
}

// keep cancels the delete of a resource, of the nested stacks around it, and of the resources that it uses.
func (o *outlook) keep(l located) {
	c := o.changeOf(l)
	c.Action, o.kept = plan.NoChange, append(o.kept, l)
	if c.ChildChanged {
		c.Action = plan.Update
	}
	for _, p := range o.stacks {
		for _, id := range p.record.LogicalIDs() {
			other := located{p.owner, id, p.record.Row(id)}
			contains := strings.HasPrefix(l.path(), other.path()+"/")
			if o.deletes(other) && (contains || l.uses(other)) {
				o.keep(other)
			}
		}
	}
}

// storesByFate divides the data stores that the rollback would delete if no release had served traffic.
func (o *outlook) storesByFate() (deleted, deletedIfEmpty, kept []located) {
	for _, l := range o.stores {
		switch {
		case slices.Contains(o.kept, l):
			kept = append(kept, l)
		case slices.Contains(o.deletedIfEmpty, l):
			deletedIfEmpty = append(deletedIfEmpty, l)
		default:
			deleted = append(deleted, l)
		}
	}
	return deleted, deletedIfEmpty, kept
}
