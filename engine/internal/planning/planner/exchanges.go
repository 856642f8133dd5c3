package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// In this file, an exchange is a change that gives the app a new, empty data store while the old
// store is retained or snapshotted. A stack's own plan detects an exchange that a replacement
// causes. An exchange can also consist of a removal and a create, possibly in different stacks.
// Package deploy pairs such changes and passes them to [Plan.CheckSuccessors].

const exchangeReason = "the app would switch to an empty data store"

// startsEmpty reports whether a create or replacement yields a data store without data.
func (p *Plan) startsEmpty(c *plan.Change) bool {
	entry := catalog.Of(c.Type)
	restored := slices.ContainsFunc(entry.RestoredFrom, func(name string) bool { return !plan.Unset(c.Desired.Value(name)) })
	return plan.RemovalNeedsConsent(c.Type) && !entry.InCluster(c.Desired) && !restored && c.Restores == "" && !p.reclaimed[c.LogicalID]
}

// describeOldStore describes what happens to the old data store when an empty one takes its place.
func describeOldStore(v inventory.Verdict) string {
	if plan.Keeps(v.Policy) {
		return "the old one stays in AWS"
	}
	return "the old one is deleted after a final snapshot"
}

func exchangeWarning(at plan.Location, typ, successor string, v inventory.Verdict) string {
	return fmt.Sprintf("%s (%s) is exchanged for an empty data store%s; %s", at, typ, successor, describeOldStore(v))
}

// markReplaced warns if a data store's replacement will lack the current data, because it starts
// empty or is restored from an old backup. If it starts empty, markReplaced also sets c.Exchange.
func (p *Plan) markReplaced(c *plan.Change, old *state.Resource) {
	if text := p.replacedWarning(c, old); text != "" {
		c.Exchange, p.dataLossWarnings = true, append(p.dataLossWarnings, text)
	} else if source := reusedBackup(c, old); source != "" {
		p.dataLossWarnings = append(p.dataLossWarnings, fmt.Sprintf("%s (%s): its replacement is restored from the same %s, without the data written since. "+
			"To keep using that data, restore from a current backup, or revert the change before it is deployed", c.LogicalID, c.Type, source))
	}
}

// reusedBackup checks whether a replacement is restored from the same backup as the old data store
// was. It returns the property that names the backup, or "". Properties that begin with Source are
// skipped, because they name a live store and not a backup.
func reusedBackup(c *plan.Change, old *state.Resource) string {
	for _, name := range catalog.Of(c.Type).RestoredFrom {
		if v := c.Desired.Value(name); !strings.HasPrefix(name, "Source") && !plan.Unset(v) && value.Equal(v, old.Properties.Value(name)) {
			return name
		}
	}
	return ""
}

// WarnOfLateExchange warns during a deploy that a data store is replaced by an empty one, unless
// the plan already said so.
func (p *Plan) WarnOfLateExchange(c *plan.Change, old *state.Resource) {
	if text := p.replacedWarning(c, old); text != "" && !p.Plan.Change(c.LogicalID).Exchange {
		p.stack.Report.Warn("%s", text)
	}
}

func (p *Plan) replacedWarning(c *plan.Change, old *state.Resource) string {
	v := p.decideReplaced(c, old)
	if !v.Exchange {
		return ""
	}
	return exchangeWarning(plan.Location{Stack: p.target.Name, LogicalID: c.LogicalID}, old.ResourceType, " by its replacement", v)
}

// An ExchangeError reports that the app would switch from an existing data store to a new, empty
// one, which the user has not confirmed.
type ExchangeError struct {
	from    plan.Location
	to      []plan.Location
	typ     string
	verdict inventory.Verdict
	// user is the app's stack that uses the data store. It is set only if the store belongs to a
	// stack outside the cloud assembly.
	user string
	// renamed says that user is the same stack under a new name.
	renamed bool
	// region is that of the data store, if the app has moved its stack to another.
	region string
	// movable lists those of to where a mapping entry would keep the data store.
	movable []plan.Location
}

func (e *ExchangeError) Error() string {
	if e.region != "" {
		return fmt.Sprintf("%s (%s) stays in %s, which the stack has left, and %s", e.from, e.typ, e.region, exchangeReason)
	}
	if e.renamed {
		return fmt.Sprintf("%s (%s) stays in a stack that this environment no longer declares, and %s%s", e.from, e.typ, exchangeReason, e.successors())
	}
	if e.user != "" {
		return fmt.Sprintf("stack %s uses %s (%s), and %s", e.user, e.from, e.typ, e.reason())
	}
	return fmt.Sprintf("%s (%s) left the app, and %s", e.from, e.typ, e.reason())
}

func (e *ExchangeError) reason() string {
	switch {
	case e.region != "":
		return "its data stays in " + e.region
	case e.renamed:
		return "its data stays in " + e.from.String()
	}
	return exchangeReason + e.successors()
}

func (e *ExchangeError) successors() string {
	var names []string
	for _, l := range e.to {
		names = append(names, l.String())
	}
	return ", " + strings.Join(names, " or ")
}

func (e *ExchangeError) mapping() string {
	if e.movable == nil {
		return "restore the properties that cannot be updated, such as its name, and add the mapping entry that diff then suggests"
	}
	var entries []string
	for _, l := range e.movable {
		entries = append(entries, fmt.Sprintf("%q: %q", e.from, l))
	}
	return "add " + strings.Join(entries, " or ") + " to the mapping file"
}

// Remedy returns the action that resolves the error.
func (e *ExchangeError) Remedy() string {
	if e.region != "" {
		return fmt.Sprintf("to keep using its data, give the stack the region %s again; to start empty and leave that copy unchanged, set force-stateful-recreation: %s:%s",
			e.region, e.from.Stack, e.from.LogicalID)
	}
	// The data store belongs to a stack outside the cloud assembly, so do not suggest the mapping
	// file's delete list. Another app may still deploy that stack, and an entry in the list would
	// fail that app's deploys.
	if e.user != "" {
		return fmt.Sprintf("to switch and leave stack %s unchanged, set force-stateful-recreation: %s:%s%s%s, with the other detected entries",
			e.from.TopStack(), e.to[0].Stack, e.to[0].LogicalID, advice.OrMapResources, e.mapping())
	}
	return fmt.Sprintf(`to keep using its data, %s, with the other detected entries; to continue without the data, add %q to "delete" in the mapping file (%s)`, e.mapping(), e.from, describeOldStore(e.verdict))
}

func (e *ExchangeError) warning(guess bool) string {
	text := exchangeWarning(e.from, e.typ, e.successors(), e.verdict)
	if guess {
		text = "if this is a rename, " + text
	}
	return text
}

// Pairing holds the data needed to match removed data stores with new ones across the stacks of one
// account and region.
type Pairing struct {
	Moves   []plan.PossibleMove
	Plans   map[string]*Plan // by top-level or nested stack
	Outside map[plan.Location]OutsideStore
}

// An OutsideStore is a data store outside the assembly that a stack of the app stops using.
type OutsideStore struct {
	Row  *state.Resource
	User string // the stack that stops using the store
	// Renamed says that User succeeds the store's stack.
	Renamed bool
}

// emptySuccessors returns the destinations of a possible move that would be created empty, without
// the data of the removed data store whose state entry is row. It returns nil if a destination has
// the store's name and its create takes over the existing store.
func (r Pairing) emptySuccessors(m plan.PossibleMove, row *state.Resource) (empty []plan.Location) {
	for _, l := range m.To {
		p := r.Plans[l.Stack]
		if p == nil {
			continue
		}
		c := p.Plan.Change(l.LogicalID)
		if c == nil || c.Action != plan.Create {
			continue
		}
		name := plan.PhysicalName(l.Stack, l.LogicalID, c.Type, c.Desired)
		if !name.Generated && staterow.IsUpsert(p.cloud.Router(), row) && name.Value == state.NameIn(c.Type, row.PhysicalID) {
			return nil
		}
		if p.startsEmpty(c) {
			empty = append(empty, l)
		}
	}
	return empty
}

// CheckSuccessors finds the data stores that the app gives up while it creates an empty store at
// another location, as after a rename without a mapping entry. It refuses or warns of each such
// change once, and reports whether it refused any. p must be a top-level plan. Only p and its
// nested plans are modified.
func (p *Plan) CheckSuccessors(r Pairing) (refused bool) {
	for _, owner := range p.Tree() {
		for _, m := range r.Moves {
			for _, from := range m.From {
				c, row, v := owner.decideSource(r, m, from)
				if !v.Exchange || c.Exchange || owner.refusals[c.LogicalID] != nil {
					continue
				}
				err := &ExchangeError{from: from, to: r.emptySuccessors(m, row), typ: m.Type, verdict: v, user: r.Outside[from].User, renamed: r.Outside[from].Renamed}
				if err.to == nil {
					continue
				}
				for _, l := range err.to {
					if !move.ForcesReplacement(row, r.Plans[l.Stack].Plan.Change(l.LogicalID), owner.Schema) {
						err.movable = append(err.movable, l)
					}
				}
				c.Exchange = true
				if v.Action() != inventory.Refuse {
					p.stack.Report.Warn("%s", err.warning(m.Guess))
					continue
				}
				owner.refuse(c, err)
				refused = true
				if c.Gone() {
					c.Needs = v.Lacks
				}
				if p.stack.Run.Options.DryRun {
					p.stack.Report.Warn("%s", owner.refusalWarning(c))
				}
			}
		}
	}
	return refused
}

// CheckLeftRegion refuses or warns of each data store that a new stack creates empty, although the same stack has
// it in another region. rowAt returns the state entries there. p must be a top-level plan.
func (p *Plan) CheckLeftRegion(region string, rowAt func(plan.Location) *state.Resource) (refused bool) {
	for _, owner := range p.Tree() {
		for _, c := range owner.Plan.Changes {
			at := plan.Location{Stack: owner.Plan.Stack, LogicalID: c.LogicalID}
			row := rowAt(at)
			if row == nil || row.ResourceType != c.Type || c.Exchange || !slices.Contains(p.Plan.EmptyStores, at) {
				continue
			}
			v := step.Decide(owner.stack, inventory.Depose(c.LogicalID, row, "Retain"), inventory.OnEmptyReplacement)
			if !v.Exchange {
				continue
			}
			c.Exchange = true
			if v.Action() != inventory.Refuse {
				p.stack.Report.Warn("%s", exchangeWarning(at, c.Type, " in another region", v))
				continue
			}
			owner.refuse(c, &ExchangeError{from: at, to: []plan.Location{at}, typ: c.Type, verdict: v, user: p.target.Name, region: region})
			refused = true
			if p.stack.Run.Options.DryRun {
				p.stack.Report.Warn("%s", owner.refusalWarning(c))
			}
		}
	}
	return refused
}

// decideSource decides whether the app may switch from the data store at the location "from" to an
// empty one. It also returns the store's state entry, and the change in p that a refusal or warning
// belongs to. v is zero if p has no such change.
func (p *Plan) decideSource(r Pairing, m plan.PossibleMove, from plan.Location) (c *plan.Change, row *state.Resource, v inventory.Verdict) {
	if from.Stack == p.target.Name {
		if c, row = p.Plan.Change(from.LogicalID), p.compared.Row(from.LogicalID); c != nil && c.Gone() {
			v = step.Decide(p.stack, inventory.CurrentOf(from.LogicalID, row), inventory.OnEmptySuccessor)
		}
		return c, row, v
	}
	// The old data store may be in a stack outside the assembly. That stack keeps the store and has
	// no plan, so the decision applies to the create of the new store instead.
	if row = r.Outside[from].Row; row == nil {
		return nil, nil, v
	}
	to := r.emptySuccessors(m, row)
	if to != nil && to[0].Stack == p.target.Name && !p.options.Stacks.MoveApp(p.target.Region).Deletions.Contains(from) {
		c = p.Plan.Change(to[0].LogicalID)
		v = step.Decide(p.stack, inventory.Depose(c.LogicalID, row, "Retain"), inventory.OnEmptyReplacement)
	}
	return c, row, v
}
