package deploy

import (
	"context"
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
)

// stagedParameters tracks the stack's stored parameter values during a deploy. A parameter whose
// value changes is marked as unfinished until the deploy ends. Without that mark, the deploy after
// a killed run could silently reuse the old value, although resources already have the new one.
type stagedParameters struct {
	checkpoint              *checkpoint.Stack
	previous, staged, final state.Parameters
}

// stageParameters stores the deploy's parameters and marks the changed ones as unfinished. It must
// run before any resource receives a new value.
func stageParameters(ctx context.Context, cp *checkpoint.Stack, before checkpoint.Reading, read func() (state.Parameters, error)) (_ *stagedParameters, err error) {
	var stored, previous state.Parameters
	if before.Presence.Parameters {
		if stored, err = read(); err != nil {
			return nil, err
		}
	}
	if before.Record != nil {
		previous = stored
	}
	values := cp.Target.StorableParameters(cp.Run.Env.Config.Secrets)
	staged := state.Parameters{Values: maps.Clone(values), Unfinished: map[string]bool{}}
	for name, old := range previous.Values {
		v, declared := values[name]
		staged.Values[name] = old
		if !previous.Unfinished[name] && (!declared || v == old) {
			continue
		}
		if slices.Contains(cp.Target.Omitted.Names, name) {
			return nil, &run.PlanChangedError{What: "another deploy changed parameter " + name + " after this run started", Next: "rerun the deploy"}
		}
		staged.Unfinished[name] = true
	}
	if !staged.Equal(stored) {
		if err := cp.WriteParameters(ctx, staged); err != nil {
			return nil, err
		}
	}
	return &stagedParameters{cp, previous, staged, state.Parameters{Values: values}}, nil
}

// commit stores the stack's parameter values that are in effect after the deploy. It does nothing
// for a nested stack, where p is nil.
func (p *stagedParameters) commit(outcome error) {
	if p == nil {
		return
	}
	cp, effective := p.checkpoint, p.staged
	if outcome == nil {
		effective = p.final
	} else if cp.Report.ResultSoFar().RolledBack || (cp.Journal.Initial() && !cp.Inventory.Touched()) {
		effective = p.previous
	}
	if effective.Equal(p.staged) || cp.TakenOver() {
		return
	}
	ctx, cancel := cp.Run.Env.Config.Window.Cleanup(run.CleanupTimeout)
	defer cancel()
	if err := cp.WriteParameters(ctx, effective); err != nil {
		cp.Report.Warn("%v", err)
	}
}
