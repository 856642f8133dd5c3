package deploy

import (
	"cmp"
	"context"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/routine"
)

// lockedStacks are the top-level and nested stacks that a [move.LoadedEdit] writes, by name.
type lockedStacks map[string]*stack

// formerNames returns the locked stacks that are renamed to s.
func (locked lockedStacks) formerNames(s *stack, renames move.Renames) (all []*checkpoint.Stack) {
	for _, r := range renames {
		former := move.Renames{{From: r.To, To: r.From}}.Stack(s.target.Name)
		if former != s.target.Name && locked[former] != nil {
			all = append(all, locked[former].checkpoint)
		}
	}
	return all
}

// eachArrival calls do for each move from a locked stack to s, with the resource's state entry.
func (locked lockedStacks) eachArrival(s *stack, edit *move.LoadedEdit, do func(from *checkpoint.Stack, m plan.Move, row *state.Resource)) {
	for _, m := range edit.Moves {
		if from := locked[m.From.Stack]; from != nil && m.To.Stack == s.target.Name {
			do(from.checkpoint, m, edit.After[m.To.Stack].Row(m.To.LogicalID))
		}
	}
}

// beforeWrites copies what the destinations need as soon as they have a resource.
func (locked lockedStacks) beforeWrites(ctx context.Context, edit *move.LoadedEdit) error {
	errs := make([]error, len(locked))
	routine.Each(movedAtOnce, run.SortedKeys(locked), func(i int, name string) {
		s := locked[name]
		locked.eachArrival(s, edit, func(from *checkpoint.Stack, m plan.Move, row *state.Resource) {
			s.checkpoint.InheritPassword(ctx, from, m, row)
		})
		for _, former := range locked.formerNames(s, edit.Begun) {
			if errs[i] = s.checkpoint.Inherit(ctx, former); errs[i] != nil {
				return
			}
		}
	})
	return cmp.Or(errs...)
}

// afterWrites updates the other objects of the stacks. Failures are warnings.
func (locked lockedStacks) afterWrites(ctx context.Context, edit *move.LoadedEdit) {
	locked.updateExports(ctx, edit)
	routine.Each(movedAtOnce, run.SortedKeys(locked), func(_ int, name string) {
		s := locked[name]
		for _, former := range locked.formerNames(s, edit.Renames) {
			s.checkpoint.Succeed(ctx, former)
		}
		locked.eachArrival(s, edit, func(from *checkpoint.Stack, m plan.Move, row *state.Resource) {
			s.checkpoint.ForgetMovedPassword(ctx, from, m, row)
		})
	})
}

// updateExports gives the exports of all renamed stacks to their new names, in one write of the index.
func (locked lockedStacks) updateExports(ctx context.Context, edit *move.LoadedEdit) {
	var first *stack
	records := move.Records{}
	for _, name := range run.SortedKeys(locked) {
		renamed := edit.Renames.Stack(name)
		if renamed != name && locked[renamed] != nil {
			records[name], records[renamed] = edit.After[name], edit.After[renamed]
			first = cmp.Or(first, locked[renamed])
		}
	}
	if first != nil {
		first.checkpoint.UpdateExportsOf(ctx, records)
	}
}
