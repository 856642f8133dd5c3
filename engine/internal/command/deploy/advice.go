package deploy

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

// An adviser finds resources that may have moved between stacks, so that the run can suggest
// entries for the mapping file. It compares the plans of one account and region with each other,
// and with the state of related stacks that are not in the cloud assembly.
type adviser struct {
	account   *app.AccountStacks
	region    string
	proposals []*proposal
	read      move.Reader
	records   move.Records         // the state of the stacks read so far
	inRun     map[string]*proposal // the run's plans in all accounts and regions
	outside   map[string]*outsideStack
	outage    error // of a read that could have shown a data store which the app leaves behind
}

// noteOutage keeps err if a rerun may cure it. err may be nil.
func (a *adviser) noteOutage(err error) {
	if state.IsOutage(err) {
		a.outage = err
	}
}

// advisers returns one adviser for each account and region that has a plan. pending means that the
// moves in the mapping file have not been saved to state yet.
func advisers(stacks *app.Stacks, proposals map[string]*proposal, pending bool) (all []*adviser) {
	for _, a := range stacks.Accounts() {
		byRegion := map[string][]*proposal{}
		for _, t := range a.Targets {
			if p := proposals[t.Key()]; p != nil {
				byRegion[t.Region] = append(byRegion[t.Region], p)
			}
		}
		for _, region := range run.SortedKeys(byRegion) {
			all = append(all, &adviser{account: a, region: region, proposals: byRegion[region], read: a.StateReader(region, pending), records: move.Records{}, inRun: proposals})
		}
	}
	return all
}

// possibleMoves returns the moves that the plans may contain, and those worth suggesting. Each pairs a resource that a plan
// creates with a resource that a plan removes, or that belongs to a stack outside the assembly.
// include selects the plans to consider.
func (a *adviser) possibleMoves(ctx context.Context, include func(*proposal) bool) (all, useful []plan.PossibleMove) {
	ctx, cancel := a.account.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	var stacks []move.Planned
	var known []plan.Move
	seen := map[plan.Move]bool{}
	for _, p := range a.proposals {
		if !include(p) || p.ownedByOtherRepository() {
			continue
		}
		for _, planned := range p.planned.Tree() {
			stacks = append(stacks, move.Planned{Plan: planned.Plan.FromState(), Record: planned.Compared(), Template: planned.Stack().Target.Template})
			for _, m := range planned.RequiredMoves() {
				if !seen[m] {
					seen[m], known = true, append(known, m)
				}
			}
		}
	}
	for _, name := range run.SortedKeys(a.outside) {
		stacks = append(stacks, a.outside[name].removals(a.region)...)
	}
	if all = move.Detect(ctx, a.proposals[0].plan.Account, a.region, stacks, known); all == nil {
		return nil, nil
	}
	// The known moves come first. The plan requires them, whatever their result.
	return all, slices.Concat(all[:len(known)], move.Useful(slices.Clone(all[len(known):]), stacks, a.proposals[0].planned.Schema))
}

// warnOfUnselected warns if p's stack is related to an unselected stack whose state has data stores
// that the app no longer declares. The data stores may have moved, but move detection cannot see
// them, because unselected stacks are not planned.
func (a *adviser) warnOfUnselected(ctx context.Context, p *proposal) {
	ctx, cancel := a.account.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	for _, name := range slices.Compact(slices.Sorted(slices.Values(a.possibleSourceStacks(p)))) {
		regional := a.account.MoveApp(a.region)
		if !a.account.InApp(name) || slices.Contains(regional.Selected, name) || slices.Contains(regional.Elsewhere, name) {
			continue
		}
		removed := slices.DeleteFunc(dataStoresIn(a.stateOf(ctx, name)[name]), func(id string) bool { return regional.Types[plan.Location{Stack: name, LogicalID: id}] != "" })
		if len(removed) > 0 {
			p.stack.report.Warn("stack %s is not selected, and no longer declares %s. If they moved to another stack without a mapping, that stack gets empty ones and the data stays in %[1]s",
				name, strings.Join(removed, ", "))
		}
	}
}

// possibleSourceStacks returns the names of the stacks that p's stack may have taken resources
// from. They include the source stacks of its moves. If p has changes and the run deploys a new
// stack, they also include every stack that p's stack refers to in state, even a stack of another
// app.
func (a *adviser) possibleSourceStacks(p *proposal) (names []string) {
	for _, m := range a.account.Moves(p.stack.target) {
		names = append(names, m.From.TopStack())
	}
	changed := names != nil || p.plan.Changed() // a locked stack's plan does not list its moves
	if !changed || !slices.ContainsFunc(a.proposals, (*proposal).initial) {
		return names
	}
	for _, r := range p.usage().stored {
		names = append(names, r.Producer.Name)
	}
	return names
}

// dataStoresIn returns the sorted logical IDs of the data stores in a stack whose removal the user must
// confirm.
func dataStoresIn(record *state.Record) []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(record.LogicalIDs())), func(id string) bool { return !plan.RemovalNeedsConsent(record.Row(id).ResourceType) })
}

// ownerOf looks up who deployed the named stack, which is in the same account as s.
func (s *stack) ownerOf(ctx context.Context, name, region string) run.Owner {
	store := s.session.run.Store
	return s.env.OwnerOf(ctx, store.Stack(name, region), store.Stack(s.target.Name, s.target.Region))
}

// ownedByOtherRepository reports whether the stack was last deployed from another repository. If
// so, the resources that the plan removes belong to that repository's app.
func (p *proposal) ownedByOtherRepository() (foreign bool) {
	// Edit is used here only to read. ResultSoFar would also copy the stack's outcome, which the
	// stack's own goroutine may be setting.
	p.stack.report.Edit(func(res *result.Stack) {
		owner := res.Deployments.LatestCommit()
		foreign = owner != nil && owner.RepositoryID != "" && owner.OtherRepository(p.stack.env.Config.Caller.Origin)
	})
	return foreign
}

func (p *proposal) initial() bool { return p.planned.Compared() == nil }

// advise adds suggested mapping file entries to res. It also warns of resources that may have been
// left behind in stacks that are not selected or not in the assembly.
func advise(ctx context.Context, stacks *app.Stacks, proposals map[string]*proposal, pending bool, res *result.Run) {
	res.NoEarlierStacks = noEarlierStacks(ctx, stacks, proposals)
	for _, a := range advisers(stacks, proposals, pending) {
		for _, p := range a.proposals {
			a.warnOfUnselected(ctx, p)
		}
		a.outside = a.findOutside(ctx)
		for _, name := range run.SortedKeys(a.outside) {
			a.outside[name].warn(name)
		}
		a.offerRevertedRenames(ctx, res)
		a.offerLikelyRenames(ctx, run.SortedKeys(a.outside), res)
		_, useful := a.possibleMoves(ctx, func(p *proposal) bool { return !p.started })
		res.PossibleMoves = append(res.PossibleMoves, a.withoutRehashed(ctx, useful, res)...)
	}
}
