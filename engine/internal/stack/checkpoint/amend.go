package checkpoint

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/routine"
)

// An Amendment is a change to a stack's state that does not provision resources.
type Amendment struct {
	Lock state.LockOptions
	// AfterDeploy is set for a change that follows a deploy, such as saving drift baselines. The
	// deploy has already checked the stack's status and written its history, so Amend does neither.
	AfterDeploy bool
	// Settle, if set, first reconciles the pending operations of earlier runs.
	Settle func(context.Context, Reading) (Reading, error)
	// Edit modifies the state that was read under the lock and reports whether to save it. Its
	// argument is nil if the stack has no state file.
	Edit func(*state.Record) (bool, error)
	// Saved, if set, runs after the save, with the lock still held.
	Saved func(context.Context, *state.Record)
}

// Amend locks the stack, applies a, and releases the lock. A signal does not
// cancel a save that has started.
func (s *Stack) Amend(ctx context.Context, a Amendment) (err error) {
	s.Report.Observe(run.Event{Kind: run.LockRequested})
	defer s.Release()
	if err := s.Lock.Take(ctx, a.Lock); err != nil {
		return err
	}
	var r Reading
	var readErr error
	var reading routine.Group
	defer reading.Wait()
	reading.Go(func() { r.Record, r.ETag, readErr = s.Objects.Read(ctx) })
	if err := RefuseHandover(ctx, s.Objects); err != nil {
		return err
	}
	if !a.AfterDeploy {
		if err := s.Run.Env.CheckStack(ctx, s.Objects); err != nil {
			return err
		}
	}
	reading.Wait()
	if readErr != nil {
		return readErr
	}
	if err := s.Objects.Own(r.Record); err != nil {
		return err
	}
	if a.Settle != nil && r.Record != nil {
		if r.Presence, err = s.Objects.Presence(ctx); err != nil {
			return err
		}
		if r, err = a.Settle(ctx, r); err != nil {
			return err
		}
	}
	before := r.Record.Clone()
	if changed, err := a.Edit(r.Record); err != nil || !changed {
		return err
	}
	if run.IsClosed(s.Lock.lost()) {
		return run.ErrLockLost
	}
	saving, cancel := s.Run.Env.Config.Window.Cleanup(saveTimeout)
	defer cancel()
	if err := saveOnce(saving, state.NewSaver(ctx, s.Objects, r.ETag, state.SaverOptions{}), r.Record); err != nil {
		return err
	}
	if a.Saved != nil {
		a.Saved(saving, r.Record)
	}
	if !a.AfterDeploy {
		s.LogCommand(editedRows(before, r.Record)...)
	}
	return nil
}

// editedRows returns the resources that were removed or whose properties changed.
func editedRows(before, after *state.Record) []string {
	return slices.DeleteFunc(before.LogicalIDs(), func(id string) bool {
		was, is := before.Row(id), after.Row(id)
		return is != nil && value.Equal(was.Properties, is.Properties) && value.Equal(was.Observed, is.Observed) && was.Audit == is.Audit
	})
}
