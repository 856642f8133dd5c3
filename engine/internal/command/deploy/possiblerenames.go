package deploy

import (
	"context"
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/stackname"
)

// offerRevertedRenames names the stacks that the app declares again under a former name.
func (a *adviser) offerRevertedRenames(ctx context.Context, res *result.Run) {
	ctx, cancel := a.account.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	leftApp := func(name string) bool { return !slices.Contains(a.account.TopLevelStacks(a.region), name) }
	for _, p := range a.proposals {
		if p.started || !slices.ContainsFunc(p.moveDestinations(), leftApp) || !p.refused() {
			continue
		}
		a.records.Gather(ctx, a.read, []string{p.stack.target.Name})
		if from := a.account.MoveApp(a.region).RenamedAway(a.records, p.stack.target.Name); from != "" {
			p.offerRename(res, result.PossibleRename{From: from})
		}
	}
}

// offerLikelyRenames pairs the run's new stacks with the candidates that they resemble.
func (a *adviser) offerLikelyRenames(ctx context.Context, candidates []string, res *result.Run) {
	ctx, cancel := a.account.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	old, new, plans := map[string]move.Constructs{}, map[string]move.Constructs{}, map[string]*proposal{}
	for _, p := range a.proposals {
		if t := p.stack.target; candidates != nil && p.initial() && !p.started {
			new[t.Name], plans[t.Name] = t.Constructs(), p
		}
	}
	if len(new) == 0 {
		return
	}
	a.records.Gather(ctx, a.read, candidates)
	for _, name := range candidates {
		old[name] = a.records.Constructs(func(top string) bool { return top == name })
	}
	for _, r := range move.LikelyRenames(old, new) {
		status, err := a.account.CheckRename(ctx, r.From, plans[r.To].stack.target)
		if err != nil {
			continue
		}
		offer := result.PossibleRename{From: r.From, Guess: true}
		if status != nil && status.Unread == nil && !r.HasRival(old, new) {
			offer.Evidence = &result.RenameEvidence{Account: status.Account, Deployments: status.Deployments}
		}
		plans[r.To].offerRename(res, offer)
	}
}

// withoutRehashed omits the moves in other stacks that the offered renames include. Their logical IDs
// contain the path of a renamed stack.
func (a *adviser) withoutRehashed(ctx context.Context, moves []plan.PossibleMove, res *result.Run) []plan.PossibleMove {
	var renames move.Renames
	var stored []string
	for _, p := range a.proposals {
		t := p.stack.target
		isRenamed := func(s *result.Stack) bool { return s.DisplayName == t.DisplayName && s.PossibleRename.From != "" }
		name := t.Name
		if i := slices.IndexFunc(res.Stacks, isRenamed); i >= 0 {
			name = res.Stacks[i].PossibleRename.From
			renames = append(renames, move.Rename{From: name, To: t.Name})
		}
		stored = append(stored, name)
	}
	if renames == nil {
		return moves
	}
	ctx, cancel := a.account.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	a.records.Gather(ctx, a.read, stored) // the moves of a stack that cannot be read stay
	declared := move.Constructs{}
	for _, p := range a.proposals {
		maps.Copy(declared, p.stack.target.Constructs())
	}
	rehashed := move.Rehashed(a.records.Constructs(func(top string) bool { return slices.Contains(stored, top) }).Renamed(renames...), declared)
	needsEntry := func(l plan.Location) bool { return rehashed[l] == plan.Location{} }
	return slices.DeleteFunc(moves, func(m plan.PossibleMove) bool { return !slices.ContainsFunc(m.From, needsEntry) })
}

// undeclaredStacks names the region's top-level stacks in state that the app lacks, if the run has a new stack.
func (a *adviser) undeclaredStacks(ctx context.Context) (names []string, _ error) {
	if !slices.ContainsFunc(a.proposals, (*proposal).initial) {
		return nil, nil
	}
	listed, err := a.account.ListBesideOthers(ctx)
	inApp := a.account.TopLevelStacks(a.region)
	for _, ref := range listed {
		if ref.Region == a.region && !stackname.Nested(ref.Stack) && !slices.Contains(inApp, ref.Stack) {
			names = append(names, ref.Stack)
		}
	}
	return names, err
}

func (p *proposal) offerRename(res *result.Run, offer result.PossibleRename) {
	for _, s := range res.Stacks {
		if s.DisplayName == p.stack.target.DisplayName && s.PossibleRename.From == "" {
			s.PossibleRename = offer
		}
	}
}
