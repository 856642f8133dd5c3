package result

import (
	"cmp"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
)

// A ManualRun is a deploy of one job's stacks, with the inputs that lift their refusals.
type ManualRun struct {
	Stacks []*Stack // those with refused changes
	Override
}

// ManualRuns returns the deploys that would make the refused changes of a diff, apart from those that are already
// merged. It returns nil if there are none, and if the diff has an error that no input lifts.
func (r *Run) ManualRuns() (all []ManualRun) {
	if r.Message != "" {
		return nil
	}
	for _, s := range cmp.Or(r.Own, r).Stacks {
		if s.Outcome.ExitCode() == 0 {
			continue
		}
		overrides := s.overrides()
		if overrides == nil {
			return nil
		}
		i := slices.IndexFunc(all, func(m ManualRun) bool { return r.inOneJob(m.Stacks[0], s) })
		if i < 0 {
			i, all = len(all), append(all, ManualRun{})
		}
		all[i].Stacks = append(all[i].Stacks, s)
		for _, o := range overrides {
			all[i].add(o)
		}
	}
	return all
}

// overrides returns what lifts each refusal of a failed stack's plan, or nil if the stack would still fail.
func (s *Stack) overrides() (all []*Override) {
	if s.Stop != StopRefusals {
		return nil
	}
	for p := range plan.All(s.Plan) {
		for _, c := range p.AllChanges() {
			at := plan.Location{Stack: p.Stack, LogicalID: c.LogicalID}
			switch i := slices.IndexFunc(s.Refusals, func(r Refusal) bool { return r.Location == at }); {
			case c.Refused == "", i >= 0 && s.Refusals[i].Omitted != nil:
			case i < 0, s.Refusals[i].Override == nil:
				return nil
			default:
				all = append(all, s.Refusals[i].Override)
			}
		}
	}
	return all
}

// inOneJob reports whether one job deploys both stacks. Only a check knows the jobs.
func (r *Run) inOneJob(a, b *Stack) bool {
	if r.Check == nil {
		return a.Environment == b.Environment
	}
	return slices.ContainsFunc(r.Check.Jobs, func(job []string) bool {
		return slices.Contains(job, a.DisplayName) && slices.Contains(job, b.DisplayName)
	})
}

func (o *Override) add(more *Override) {
	o.LoseData, o.Recreate = union(o.LoseData, more.LoseData), union(o.Recreate, more.Recreate)
	o.DeleteFirst, o.Avoidable = o.DeleteFirst || more.DeleteFirst, o.Avoidable || more.Avoidable
}

func union(entries, more []string) []string {
	for _, entry := range more {
		if !slices.Contains(entries, entry) {
			entries = append(entries, entry)
		}
	}
	return entries
}
