package deploy

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/internal/app"
	"github.com/org/cdkd-action/engine/internal/move"
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
)

// An adviser compares the plans of one account and region with each other, and with the
// stacks that left the app.
type adviser struct {
	account   *app.AccountStacks
	region    string
	proposals []*proposal
	read      move.Reader
	departed  []move.Planned
}

// advisers groups proposals by account and region. pending is set if the run's moves are not written yet.
func advisers(stacks *app.Stacks, proposals map[string]*proposal, pending bool) (all []*adviser) {
	for _, a := range stacks.Accounts() {
		byRegion := map[string][]*proposal{}
		for _, t := range a.Targets {
			if p := proposals[t.Key()]; p != nil {
				byRegion[t.Region] = append(byRegion[t.Region], p)
			}
		}
		for _, region := range run.SortedKeys(byRegion) {
			all = append(all, &adviser{account: a, region: region, proposals: byRegion[region], read: a.StateReader(region, pending)})
		}
	}
	return all
}

// possibleMoves returns the mapping entries that would keep the resources that the plans
// remove or that departed stacks have.
func (a *adviser) possibleMoves(ctx context.Context, include func(*proposal) bool) []plan.PossibleMove {
	ctx, cancel := a.account.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	var stacks []move.Planned
	var known []plan.Move
	seen := map[plan.Move]bool{}
	for _, p := range a.proposals {
		if !include(p) || p.foreign() {
			continue
		}
		for _, planned := range p.planned.Tree() {
			stacks = append(stacks, move.Planned{Plan: planned.Plan, Record: planned.Compared(), Template: planned.Stack().Target.Template})
			for _, m := range planned.RequiredMoves() {
				if !seen[m] {
					seen[m], known = true, append(known, m)
				}
			}
		}
	}
	return move.Detect(ctx, a.proposals[0].plan.Account, a.region, append(stacks, a.departed...), known)
}

// findDeparted returns the stacks that left the app and still have resources, with their
// nested stacks. It reads state only if a plan points to one.
func (a *adviser) findDeparted(ctx context.Context, warn bool) (all []move.Planned) {
	ctx, cancel := a.account.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	records, reported := move.Records{}, map[string]bool{}
	for _, p := range a.proposals {
		if warn {
			a.warnOfUnselected(ctx, p, records)
		}
		var former []string
		if !p.initial() && !a.account.MayBeShared(p.stack.target) {
			former = p.planned.Compared().Siblings
		}
		for _, name := range slices.Concat(former, a.related(p), a.formerProducers(ctx, p, records)) {
			if a.account.InApp(name) || reported[name] {
				continue
			}
			records.Gather(ctx, a.read, []string{name}) // an unreadable stack is not reported
			record := records[name]
			count := len(record.LogicalIDs())
			if count == 0 || !slices.Contains(former, name) && !slices.Contains(record.Siblings, p.plan.Stack) && !a.recreates(record) {
				continue
			}
			owner := p.stack.ownerOf(ctx, name, a.region)
			if owner.Foreign {
				continue
			}
			if reported[name] = true; !warn {
				continue
			}
			p.stack.report.Warn("stack %s is no longer in the app and still has %s. If it was renamed, map them to the new stack, which otherwise gets empty resources; "+
				"to delete them and their data, run %s", name+owner.Caution, amount.Of(count, "resource"), advice.Command("state destroy", name, "--stack-region", a.region))
		}
	}
	for _, name := range run.SortedKeys(records) {
		if record := records[name]; record != nil && reported[plan.Location{Stack: name}.TopStack()] {
			all = append(all, move.Planned{Plan: app.Removal(&app.Target{Name: name, Region: a.region}, record).Plan, Record: record, Departed: true})
		}
	}
	return all
}

// warnOfUnselected warns if p's stack used a stack that the run leaves out and that has data
// stores which the app no longer declares. Only that stack's own plan would show the move.
func (a *adviser) warnOfUnselected(ctx context.Context, p *proposal, records move.Records) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(a.related(p)))) {
		regional := a.account.MoveApp(a.region)
		if !a.account.InApp(name) || slices.Contains(regional.Selected, name) || slices.Contains(regional.Elsewhere, name) {
			continue
		}
		records.Gather(ctx, a.read, []string{name})
		removed := slices.DeleteFunc(storesIn(records[name]), func(id string) bool { return regional.Types[plan.Location{Stack: name, LogicalID: id}] != "" })
		if len(removed) > 0 {
			p.stack.report.Warn("stack %s is not selected, and no longer declares %s. If they moved to another stack without a mapping, that stack gets empty ones and the data stays in %[1]s",
				name, strings.Join(removed, ", "))
		}
	}
}

// related names the stacks that p's stack takes resources from and, if it changes while the
// run has a new stack, those that it referred to. They may belong to other apps.
func (a *adviser) related(p *proposal) (names []string) {
	for _, m := range a.account.Moves(p.stack.target) {
		names = append(names, m.From.TopStack())
	}
	if !p.plan.Changed() || !slices.ContainsFunc(a.proposals, (*proposal).initial) {
		return names
	}
	for _, planned := range p.planned.Tree() {
		names = append(names, producersOf(planned.Compared())...)
	}
	return names
}

// producersOf names the stacks that a record, which may be nil, refers to.
func producersOf(record *state.Record) (names []string) {
	if record == nil {
		return nil
	}
	for _, i := range record.Imports {
		names = append(names, i.SourceStack)
	}
	for _, r := range record.OutputReads {
		names = append(names, r.SourceStack)
	}
	return names
}

// recreates reports whether one plan creates all data stores of a record, or most of its
// resources, under the same logical IDs. The CDK derives some IDs from the stack's name.
func (a *adviser) recreates(record *state.Record) bool {
	all, stores := record.LogicalIDs(), storesIn(record)
	return slices.ContainsFunc(a.proposals, func(p *proposal) bool {
		count := func(ids []string) (n int) {
			for _, id := range ids {
				// A move into a new nested stack has already added that stack to state.
				if c := p.plan.Change(id); c != nil && c.Type == record.Row(id).ResourceType && (c.Action == plan.Create || c.Type == restype.NestedStack) {
					n++
				}
			}
			return n
		}
		return len(stores) > 0 && count(stores) == len(stores) || 2*count(all) > len(all)
	})
}

// storesIn returns the sorted logical IDs of the resources whose removal needs consent.
func storesIn(record *state.Record) []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(record.LogicalIDs())), func(id string) bool { return !plan.RemovalNeedsConsent(record.Row(id).ResourceType) })
}

// ownerOf returns the owner of another stack in the account of s.
func (s *stack) ownerOf(ctx context.Context, name, region string) run.Owner {
	store := s.session.run.Store
	return s.env.OwnerOf(ctx, store.Stack(name, region), store.Stack(s.target.Name, s.target.Region))
}

// foreign reports whether another repository deployed the resources that the plan removes.
func (p *proposal) foreign() (foreign bool) {
	// A snapshot would also read the outcome, which that stack may be setting.
	p.stack.report.Edit(func(res *result.Stack) {
		owner := res.Deployments.LatestCommit()
		foreign = owner != nil && owner.RepositoryID != "" && owner.OtherRepository(p.stack.env.Config.Caller.Origin)
	})
	return foreign
}

func (p *proposal) initial() bool { return p.planned.Compared() == nil }

// advise reports departed stacks and adds the possible moves to res.
func advise(ctx context.Context, stacks *app.Stacks, proposals map[string]*proposal, pending bool, res *result.Run) []*adviser {
	all := advisers(stacks, proposals, pending)
	for _, a := range all {
		a.departed = a.findDeparted(ctx, true)
		res.PossibleMoves = append(res.PossibleMoves, a.possibleMoves(ctx, func(p *proposal) bool { return !p.started })...)
	}
	return all
}
