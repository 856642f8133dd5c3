package cli

import (
	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/progress"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
)

// showsTable reports whether the inputs allow the live progress table. [ci.Surface.Live] separately
// checks that the output can display it.
func (s *step) showsTable() bool {
	return s.in.Progress == ci.ProgressAuto && !s.in.JSON && !s.in.DryRun
}

// follow updates the progress table from an event.
func (s *step) follow(ev engine.Event) {
	t, k := s.table, key(ev)
	stack := progress.Key{Stack: ev.Stack, Region: ev.Region, Account: ev.Account}
	switch ev.Kind {
	case engine.StackStarted:
		t.Begin(stack, "", "plan", ev.Time)
	case engine.LockWaiting:
		t.Note(stack, ev.Text)
	case engine.StackPlanned:
		t.Expect(stack, changedIDs(ev.Plan))
	case engine.ResourceStarted:
		t.Begin(k, ev.Type, verb(ev), ev.Time)
	case engine.ResourceAwaits:
		if ev.Action != "" {
			t.Begin(k, ev.Type, verb(ev), ev.Time)
		}
		t.Note(k, ev.Text)
	case engine.ResourceSucceeded, engine.ResourceRetained:
		t.End(k, false)
	case engine.ResourceFailed:
		t.End(k, true)
	case engine.ResourceSkipped, engine.ResourceLetGo, engine.ResourceOver:
		t.Leave(k)
	case engine.RollbackStarted, engine.StackFinished:
		t.Close(stack)
	}
}

func key(ev engine.Event) progress.Key {
	return progress.Key{Stack: ev.Stack, Region: ev.Region, Account: ev.Account, LogicalID: ev.LogicalID}
}

// changedIDs returns the logical IDs of the resources that a plan changes.
func changedIDs(p *plan.Plan) (ids []string) {
	for _, c := range p.Changes {
		if c.Action != plan.NoChange {
			ids = append(ids, c.LogicalID)
		}
	}
	return ids
}
