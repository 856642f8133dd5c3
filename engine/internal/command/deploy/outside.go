package deploy

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/analysis/refgraph"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/stackname"
)

// An outsideStack is a stack that has resources in state but is not in the cloud assembly. It may
// have been renamed, or may belong to another environment or app, and a run cannot tell which. The
// run therefore considers it only if the mapping file or the state of one of the app's stacks
// refers to it, or if its record proves that a new stack succeeds it.
type outsideStack struct {
	records move.Records // the state of the stack and its nested stacks
	owner   run.Owner
	// successor is the plan of the stack in the app that receives the outside stack's resources, or
	// creates new ones in their place.
	successor *proposal
	stores    map[plan.Location]planner.OutsideStore // its data stores that the app stops using
}

// findOutside returns, by name, the stacks outside the assembly that this run affects. A stack is
// affected if the run moves resources out of it, or if the app stops using one of its data stores
// and creates a new store of the same type, as after a rename. Stacks of other repositories are omitted.
func (a *adviser) findOutside(ctx context.Context) map[string]*outsideStack {
	ctx, cancel := a.account.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	found := map[string]*outsideStack{}
	add := func(name string, p *proposal) *outsideStack {
		if found[name] == nil {
			found[name] = &outsideStack{a.stateOf(ctx, name), p.stack.ownerOf(ctx, name, a.region), p, map[plan.Location]planner.OutsideStore{}}
		}
		return found[name]
	}
	for _, p := range a.proposals {
		for _, m := range a.account.Moves(p.stack.target) {
			if name := m.From.TopStack(); !a.account.InApp(name) && a.stateOf(ctx, name).Holds(name) {
				add(name, p)
			}
		}
		if !p.createsStore() {
			continue
		}
		self := p.stack.target.Node(p.stack.env)
		// stopsUsing notes the data stores of an outside stack that values refer to.
		stopsUsing := func(name, user string, values []string, stillRead refgraph.Graph) {
			records := a.stateOf(ctx, name)
			kept := resourcesBehind(records, outputValues(records, stillRead))
			for at, row := range resourcesBehind(records, values) {
				if kept[at] == nil && plan.RemovalNeedsConsent(row.ResourceType) && p.creates(func(typ string) bool { return typ == row.ResourceType }) {
					add(name, p).stores[at] = planner.OutsideStore{Row: row, User: user}
				}
			}
		}
		for _, use := range a.usersOf(ctx, p) {
			for _, r := range use.dropped() {
				name := r.Producer.Top().Name
				if r.Producer.Account != self.Account || r.Producer.Region != self.Region || a.account.InApp(name) {
					continue
				}
				values := outputValues(a.stateOf(ctx, name), refgraph.Graph{r})
				if values == nil && r.Consumer.Top() == self { // the output was removed after this stack read it
					values = p.droppedValues()
				}
				stopsUsing(name, r.Consumer.Top().Name, values, use.kept.Into(r.Producer.Top()))
			}
		}
		// Until a stack is deployed after a move, it uses the moved resource without a stored reference.
		for _, name := range p.moveDestinations() {
			if values := p.droppedValues(); values != nil && !a.account.InApp(name) {
				stopsUsing(name, self.Name, values, p.usage().kept)
			}
		}
	}
	for name, p := range a.provenRenames(ctx) {
		former := add(name, p)
		for stack, record := range former.records {
			for _, id := range dataStoresIn(record) {
				former.stores[plan.Location{Stack: stack, LogicalID: id}] = planner.OutsideStore{Row: record.Row(id), User: p.stack.target.Name, Renamed: true}
			}
		}
	}
	maps.DeleteFunc(found, func(_ string, s *outsideStack) bool { return s.owner.Foreign })
	return found
}

// stateOf returns the state of a top-level stack and its nested stacks, omitting any that cannot be
// read.
func (a *adviser) stateOf(ctx context.Context, name string) move.Records {
	for _, err := range a.records.Gather(ctx, a.read, []string{name}) {
		a.noteOutage(err)
	}
	records := maps.Clone(a.records)
	maps.DeleteFunc(records, func(stack string, r *state.Record) bool {
		return r == nil || plan.Location{Stack: stack}.TopStack() != name
	})
	return records
}

// A usage lists a stack's references to other stacks: those in its state (stored), and those that
// it will have after its next deploy (kept).
type usage struct{ stored, kept refgraph.Graph }

func (u usage) dropped() refgraph.Graph {
	return u.stored.Where(func(r refgraph.Reference) bool {
		return !slices.ContainsFunc(u.kept, func(k refgraph.Reference) bool { return k.Producer == r.Producer && k.Name == r.Name })
	})
}

func (p *proposal) usage() (u usage) {
	self := p.stack.target.Node(p.stack.env)
	for _, planned := range p.planned.Tree() {
		if record := planned.Compared(); record != nil {
			u.stored = append(u.stored, refgraph.FromState(self, record)...)
		}
		ev := planned.Evaluator()
		u.kept = append(u.kept, refgraph.FromState(self, &state.Record{Imports: ev.Imports(), OutputReads: ev.OutputReads()})...)
	}
	return u
}

// usersOf returns the cross-stack references of each stack that could use the resources which p
// creates: p's own stack, and the stacks that depend on it.
func (a *adviser) usersOf(ctx context.Context, p *proposal) (all []usage) {
	for _, key := range run.SortedKeys(a.inRun) {
		if other := a.inRun[key]; other == p || slices.Contains(other.stack.session.selected.Prerequisites(other.stack.target), p.stack.target.Key()) {
			all = append(all, other.usage())
		}
	}
	for _, t := range a.account.UnselectedDependents(p.stack.target) {
		var stored refgraph.Graph
		for _, record := range a.stateOf(ctx, t.Name) {
			stored = append(stored, refgraph.FromState(t.Node(p.stack.env), record)...)
		}
		all = append(all, usage{stored, stored.Where(t.MayDeclare)})
	}
	return all
}

// droppedValues returns the strings that the plan removes from the properties of remaining resources.
func (p *proposal) droppedValues() (values []string) {
	for _, planned := range p.planned.Tree() {
		for _, c := range planned.Plan.Changes {
			for _, property := range c.Properties {
				kept := refmatch.Strings(property.New)
				values = append(values, slices.DeleteFunc(refmatch.Strings(property.Old), func(v string) bool { return slices.Contains(kept, v) })...)
			}
		}
	}
	return values
}

// moveDestinations returns the top-level stacks to which earlier runs moved resources of p's stack.
func (p *proposal) moveDestinations() (names []string) {
	for _, planned := range p.planned.Tree() {
		if record := planned.Compared(); record != nil {
			for _, to := range refmatch.Strings(record.MovedTo) {
				stack, _, _ := strings.Cut(to, ".")
				names = run.AppendUnique(names, plan.Location{Stack: stack}.TopStack())
			}
		}
	}
	return names
}

// outputValues returns the strings in the referenced outputs.
func outputValues(records move.Records, references refgraph.Graph) (values []string) {
	for _, r := range references {
		if producer := records[r.Producer.Name]; producer != nil {
			values = append(values, refmatch.Strings(producer.Outputs.Value(r.Name))...)
		}
	}
	return values
}

// resourcesBehind returns the resources whose identifiers appear in values, and their dependencies,
// such as the table behind an API.
func resourcesBehind(records move.Records, values []string) map[plan.Location]*state.Resource {
	found := map[plan.Location]*state.Resource{}
	var visit func(stack string, ids ...string)
	visit = func(stack string, ids ...string) {
		for _, id := range ids {
			if at, row := (plan.Location{Stack: stack, LogicalID: id}), records[stack].Row(id); row != nil && found[at] == nil {
				found[at] = row
				visit(stack, row.Dependencies...)
				visit(stackname.Child(stack, id), records[stackname.Child(stack, id)].LogicalIDs()...)
			}
		}
	}
	for stack, record := range records {
		for id, row := range record.Resources {
			if slices.ContainsFunc(refmatch.Identifiers(row), func(id string) bool { return refmatch.RefersTo(values, id) }) {
				visit(stack, id)
			}
		}
	}
	return found
}

// removals returns hypothetical plans that remove all of the stack's resources. Move detection
// needs them, because it considers only removed resources as the source of a move.
func (s *outsideStack) removals(region string) (all []move.Planned) {
	for _, name := range run.SortedKeys(s.records) {
		all = append(all, move.Planned{Plan: app.Removal(&app.Target{Name: name, Region: region}, s.records[name]).Plan, Record: s.records[name], Outside: true})
	}
	return all
}

func (s *outsideStack) warn(name string) {
	var uses []string
	for at, store := range s.stores {
		uses = append(uses, "; stack "+store.User+" stops using the data in "+at.String())
	}
	slices.Sort(uses)
	s.successor.stack.report.WarnOnce(s.successor.stack.target.Key()+name+strings.Join(uses, ""), "stack %s is not in this assembly and keeps %s%s. Map its resources only if no app declares them there any more",
		name+s.owner.Caution, amount.Of(len(s.records[name].Resources), "resource"), strings.Join(uses, ""))
}
