package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/graph"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/routine"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/template"
)

// A leftover is the old copy of a replaced resource, which goes when everything
// that used it has moved. It is written down before the record names the new
// copy, so that a run that is killed in between does not forget it.
type leftover struct {
	logicalID string
	row       *state.Resource
	retain    bool
	earlier   bool        // an earlier run left it: whose it is now has to be asked
	since     time.Time   // when that run did
	within    *deployment // it is those of a nested stack
}

// noteOld writes down that a resource is an old copy from the moment on that the
// record names another.
func (d *deployment) noteOld(ctx context.Context, logicalID string, old *state.Resource) error {
	_, policy := d.policies(logicalID)
	if policy == "Retain" {
		return nil
	}
	d.pending.mu.Lock()
	d.pending.noted = true
	d.pending.mu.Unlock()
	l := oldCopy(logicalID, old, policy)
	return d.changePending(ctx, func(p *state.Pending) { p.Leave(*l) })
}

// oldCopy is the leftover that a replaced row becomes.
func oldCopy(logicalID string, old *state.Resource, policy string) *state.Leftover {
	row := old.Clone()
	row.UpdateReplacePolicy = policy
	return &state.Leftover{
		LogicalID: logicalID, ResourceType: old.ResourceType, PhysicalID: old.PhysicalID, ProvisionedBy: old.ProvisionedBy,
		Previous: row, Reason: state.LeftReplaced, Since: now().UnixMilli(),
	}
}

// undoneCopy is the leftover that the new copy of a replacement becomes in a rollback.
func undoneCopy(logicalID string, row *state.Resource) *state.Leftover {
	l := oldCopy(logicalID, row, row.UpdateReplacePolicy)
	l.Undone = true
	return l
}

// taken tells whether a row or an orphan of the stack is the leftover: a rollback
// took it back, or another engine did.
func (d *deployment) taken(l state.Leftover) bool {
	d.world.mu.Lock()
	defer d.world.mu.Unlock()
	return inUse(d.world.record, l)
}

func inUse(record *state.Record, l state.Leftover) bool {
	if record == nil {
		return false
	}
	left := l.Row()
	same := func(logicalID string, row *state.Resource) bool {
		// Ids of custom resources are whatever their handlers say.
		return (!isCustom(l.ResourceType) || logicalID == l.LogicalID) && row.Is(left)
	}
	for id, row := range record.Resources {
		if same(id, row) {
			return true
		}
	}
	for _, o := range record.Orphans {
		if o.State != nil && same(o.LogicalID, o.State) {
			return true
		}
	}
	return false
}

// cleanUp deletes the old copies of what was replaced, those that earlier runs
// left and those of nested stacks included.
func (d *deployment) cleanUp(ctx context.Context, opt graph.Options) error {
	left, err := d.earlierLeftovers(ctx)
	if err != nil {
		return err
	}
	for _, b := range d.due {
		if b.hasOld() {
			left = append(left, leftover{logicalID: b.t.parentLogicalID, row: b.row, within: b.deployment})
		}
	}
	return d.deleteCopies(ctx, left, opt)
}

// deleteCopies deletes this run's old copies, and others.
func (d *deployment) deleteCopies(ctx context.Context, others []leftover, opt graph.Options) error {
	left := append(d.leftovers, others...)
	d.leftovers = nil
	if stopped := d.stopCause(); len(left) == 0 && errors.Is(stopped, errInterrupted) {
		return nil // the signal found all of the work begun
	}
	for len(left) > 0 {
		// One of each logical id at a time: so they are told apart.
		batch, rest := map[string]leftover{}, []leftover(nil)
		var order []string
		for _, l := range left {
			switch _, taken := batch[l.logicalID]; {
			case l.retain:
				d.retained(l.logicalID, l.row)
			case l.within == nil && (!l.earlier && d.newIsOld(l) || d.heir(l.logicalID, l.row, nil) != ""):
				// the new copy is the old one
			case l.within == nil && d.goesLast(l):
				d.leftovers = append(d.leftovers, l) // for removeUnused
			case taken:
				rest = append(rest, l)
			default:
				batch[l.logicalID] = l
				order = append(order, l.logicalID)
			}
		}
		order, left = putOffUsed(d.putOffTied(order, batch), batch, rest)
		d.deleteOld(ctx, order, batch, opt)
	}
	return d.stopCause()
}

// putOffUsed moves those old copies from a batch to the rest that one of the rest may use.
func putOffUsed(order []string, batch map[string]leftover, rest []leftover) ([]string, []leftover) {
	for i := 0; i < len(rest); i++ {
		for _, id := range rest[i].row.Dependencies {
			if l, ok := batch[id]; ok && len(batch) > 1 { // copies of different times may use each other
				rest = append(rest, l)
				delete(batch, id)
			}
		}
	}
	return slices.DeleteFunc(order, func(id string) bool { _, left := batch[id]; return !left }), rest
}

// putOffTied takes those old copies out of a batch that what is gone from the template uses,
// or that use it, or that a stray may be in, and what they use in turn: they go with that, in one order.
// Who uses what is not known across nested stacks: there all go in that order, each stack as a whole.
func (d *deployment) putOffTied(order []string, batch map[string]leftover) []string {
	if d.spared != nil || d.tied != nil { // a destroy has its own order
		return order
	}
	d.tied = map[string]leftover{}
	var tied []string
	for _, c := range d.Changes {
		if row := d.world.row(c.LogicalID); row != nil && c.Action == plan.Delete {
			tied = add(tied, row.Dependencies...)
			for _, id := range order {
				if slices.Contains(batch[id].row.Dependencies, c.LogicalID) {
					tied = add(tied, id)
				}
			}
		}
	}
	if len(d.due) > 0 && d.hasGone() {
		tied = add(tied, order...)
		maps.DeleteFunc(batch, func(_ string, l leftover) bool { return l.within != nil })
	}
	for _, stray := range d.strays() {
		for _, id := range order {
			if typ, old := d.creates.ledger.Open()[stray].Type(), batch[id].row.ResourceType; typ != old && service(typ) == service(old) {
				tied = add(tied, id)
			}
		}
	}
	for i := 0; i < len(tied); i++ {
		id := tied[i]
		if l, ok := batch[id]; ok && l.within == nil && d.Plan.Change(id) != nil && !d.Plan.Change(id).Gone() {
			d.tied[id], tied = l, add(tied, l.row.Dependencies...)
			delete(batch, id)
		}
	}
	return slices.DeleteFunc(order, func(id string) bool { _, left := batch[id]; return !left })
}

// goesLast tells whether an old copy has to outlast what is gone from the template, and cannot
// go with that: there its logical id is another copy's, or a row's.
func (d *deployment) goesLast(l leftover) bool {
	if d.tied[l.logicalID].row == nil {
		return d.spared == nil && d.leaves(l.logicalID) && d.hasGone() && d.namedByOutgoing(l)
	}
	return d.namedByOutgoing(l) || slices.ContainsFunc(sortedKeys(d.tied), func(id string) bool { return slices.Contains(d.tied[id].row.Dependencies, l.logicalID) })
}

// namedByOutgoing tells whether something that is still to go, from the stack or one nested in it, names an old copy.
func (d *deployment) namedByOutgoing(l leftover) bool {
	names := func(row *state.Resource) bool { return mentions(row.Properties, l.row) }
	for id, row := range d.world.rows() {
		if c := d.Plan.Change(id); c != nil && c.Action == plan.Delete && id != l.logicalID && names(row) {
			return true
		}
	}
	return slices.ContainsFunc(d.leftovers, func(o leftover) bool { return names(o.row) }) ||
		slices.ContainsFunc(d.pending.earlier, func(o state.Leftover) bool { return names(o.Row()) }) ||
		slices.ContainsFunc(d.due, func(b *due) bool { return b.namedByOutgoing(l) })
}

// tiedRows are the old copies that putOffTied has put off, by logical id.
func (d *deployment) tiedRows() map[string]*state.Resource {
	rows := map[string]*state.Resource{}
	for id, l := range d.tied {
		rows[id] = l.row
	}
	return rows
}

func (d *deployment) newIsOld(l leftover) bool {
	row := d.world.row(l.logicalID)
	return sameCopy(row, l.row) && !isCustom(row.ResourceType)
}

// sameCopy tells whether the two copies of a replacement are one resource, which two
// types may describe. a may be nil.
func sameCopy(a, b *state.Resource) bool {
	return a != nil && b.Is(&state.Resource{ResourceType: b.ResourceType, PhysicalID: a.PhysicalID, Properties: a.Properties, Attributes: a.Attributes})
}

// deleteOld deletes old copies.
func (d *deployment) deleteOld(ctx context.Context, order []string, batch map[string]leftover, opt graph.Options) {
	g := outgoing{order: order, rows: map[string]*state.Resource{}, within: map[string]*deployment{}, old: batch, onlyOld: true}
	for id, l := range batch {
		g.rows[id] = l.row
		if l.within != nil {
			g.within[id] = l.within
		}
	}
	d.tellUndeleted(g, d.takeOut(ctx, g, opt))
}

// goneLeftover notes that an old copy is deleted, so that it is not written down
// any more.
func (d *deployment) goneLeftover(row *state.Resource) {
	d.pending.mu.Lock()
	defer d.pending.mu.Unlock()
	d.pending.gone = append(d.pending.gone, row)
}

// earlierLeftovers are those of earlier runs that may be deleted: nobody else
// names them, and no policy keeps them.
func (d *deployment) earlierLeftovers(ctx context.Context) ([]leftover, error) {
	if len(d.pending.earlier) == 0 {
		return nil, nil
	}
	if err := d.registry.Check(ctx); err != nil {
		return nil, err
	}
	all, err := d.store.Survey(ctx)
	if err != nil {
		return nil, fmt.Errorf("look whether another stack names what an earlier run left: %w", err)
	}
	var left []leftover
	for _, l := range d.pending.earlier {
		row := l.Row()
		if policy := d.policyOfLeft(l, d.world.row(l.LogicalID)); policy != row.UpdateReplacePolicy {
			row.UpdateReplacePolicy, l.Previous = policy, row // the row that says so may go first
			if err := d.changePending(ctx, func(p *state.Pending) { p.Leave(l) }); err != nil {
				return nil, err
			}
		}
		holder := ""
		if !isCustom(l.ResourceType) {
			holder = d.namedBy(all, row)
		}
		switch {
		case d.taken(l):
			d.goneLeftover(row)
		case holder != "":
			d.unaddressed(l.LogicalID, l.ResourceType, l.PhysicalID, fmt.Sprintf("an earlier run left it to be deleted, and it was not: stack %s names it", holder),
				"look whose it is, then have it forgotten: "+forgetCommand(d.t.Name, l.LogicalID))
		case plan.Keeps(row.UpdateReplacePolicy):
			d.retained(l.LogicalID, row)
			d.goneLeftover(row)
		case l.Reason == state.LeftSuperseded && plan.Stateful(l.ResourceType):
			d.unaddressed(l.LogicalID, l.ResourceType, l.PhysicalID, "a second one was made since, and this one was kept: its data would be lost",
				"delete it by hand, then have it forgotten: "+forgetCommand(d.t.Name, l.LogicalID))
		default:
			d.observe(Event{Kind: Notice, LogicalID: l.LogicalID, Type: l.ResourceType, PhysicalID: l.PhysicalID, Text: leftText(l)})
			left = append(left, leftover{logicalID: l.LogicalID, row: row, earlier: true, since: time.UnixMilli(l.Since)})
		}
	}
	d.pending.earlier = nil
	return left, nil
}

// policyOfLeft is the UpdateReplacePolicy of a leftover: its own, unless the app or the row
// in its place, which may be nil, was given one since to save it.
func (d *deployment) policyOfLeft(l state.Leftover, now *state.Resource) string {
	var since []string
	if t := d.t.inApp(); t != nil && t.Template != nil {
		since = append(since, cmp.Or(t.Template.Resource(l.LogicalID), &template.Resource{}).UpdateReplacePolicy)
	}
	if now != nil {
		since = append(since, now.UpdateReplacePolicy)
	}
	for _, policy := range since {
		if l.Reason == state.LeftReplaced && (plan.Keeps(policy) || policy == "Snapshot") {
			return policy
		}
	}
	return l.Row().UpdateReplacePolicy
}

func leftText(l state.Leftover) string {
	return fmt.Sprintf("an earlier run left its copy %s to be deleted", l.PhysicalID)
}

// announce writes down what a later run has to know of a create before it is
// sent, and returns when it may be.
func (d *deployment) announce(ctx context.Context, c *plan.Change, req *provider.Request, old *state.Resource) error {
	var wg routine.Group
	var noted error
	if old != nil && !d.isCleared(c.LogicalID) {
		wg.Go(func() { noted = d.noteOld(ctx, c.LogicalID, old) })
	}
	err := d.admit(ctx, c, req)
	wg.Wait()
	return cmp.Or(err, noted)
}
