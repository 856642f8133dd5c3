package step

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// A SnapshotError reports that a resource was not deleted because it lacks the final
// snapshot that its policy or a property requires.
type SnapshotError struct {
	LogicalID, Type string
	Property        string // the property that requires the snapshot, or "" if the policy does
	Err             error  // nil if no snapshot can be taken at all
}

func (e *SnapshotError) Error() string {
	if e.Err != nil {
		return fmt.Sprintf("%s (%s) was not deleted because its final snapshot did not complete: %v", e.LogicalID, e.Type, e.Err)
	}
	cause := "it"
	if e.Property != "" {
		cause = "its " + e.Property
	}
	return fmt.Sprintf("%s (%s) was not deleted: %s requires a final snapshot, which cannot be taken", e.LogicalID, e.Type, cause)
}

func (e *SnapshotError) Unwrap() error { return e.Err }

// Remedy says how to resolve the error.
func (e *SnapshotError) Remedy() string {
	if e.Err != nil {
		return "rerun the command to wait for a snapshot in progress; or take one manually and set skip-final-snapshot"
	}
	if e.Property != "" {
		return "take the snapshot manually and set skip-final-snapshot, which skips every final snapshot of that run"
	}
	return "take the snapshot manually and set skip-final-snapshot, or set the policy to Retain to keep the resource"
}

// cannotSnapshot returns the error for a resource whose provider cannot take its final snapshot.
func cannotSnapshot(logicalID string, row *state.Resource) *SnapshotError {
	err := &SnapshotError{LogicalID: logicalID, Type: row.ResourceType}
	if staterow.DeclaresSnapshot(row) {
		err.Property = catalog.FinalSnapshotProperty(row.ResourceType)
	}
	return err
}

func (s Delete) needsSnapshot() bool { return s.Verdict.Action() == inventory.Snapshot }

// takeSnapshot takes a final snapshot for a type whose delete API does not take one itself. If the
// run is cancelled meanwhile, no pending delete is recorded. The next run finds the snapshot and
// waits for it.
func (x *Executor) takeSnapshot(ctx context.Context, req *provider.Request) error {
	call, err := x.checkLock(ctx)
	if err != nil {
		return err
	}
	x.notice(req.LogicalID, req.Type, req.PhysicalID, "taking a final snapshot before deletion")
	var lastRun time.Time
	if runs := x.stack.Top().Presence().Histories; len(runs) > 0 {
		lastRun = state.RunBegan(runs[len(runs)-1])
	}
	start := time.Now()
	switch name, err := call.snapshot(ctx, req, lastRun); {
	case x.env.Config.Window.Interrupted() && run.Cancelled(err):
		return errors.Join(run.ErrNotStarted, err)
	case err != nil:
		return &SnapshotError{LogicalID: req.LogicalID, Type: req.Type, Err: err}
	case name == "":
		x.report.Warn("%s (%s) %s was already deleted, so no final snapshot was taken", req.LogicalID, req.Type, req.PhysicalID)
	default:
		x.notice(req.LogicalID, req.Type, req.PhysicalID, fmt.Sprintf("final snapshot completed in %s", time.Since(start).Round(time.Second)))
		x.reportSnapshot(req, name)
	}
	return nil
}

// reportSnapshot records the name of a final snapshot and tells the user. It does neither if the
// resource's ID contains a secret, because the name is derived from the ID in a form that redaction
// would not recognize.
func (x *Executor) reportSnapshot(req *provider.Request, name string) {
	if x.env.PublicName(req.PhysicalID) == "" {
		return
	}
	x.mu.Lock()
	x.snapshots[req.LogicalID] = cmp.Or(x.snapshots[req.LogicalID], name)
	x.mu.Unlock()
	x.notice(req.LogicalID, req.Type, req.PhysicalID, "its data is in snapshot "+name)
}

// FinalSnapshot returns the first final snapshot that this run took of a resource.
func (x *Executor) FinalSnapshot(logicalID string) (name string, ok bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	name, ok = x.snapshots[logicalID]
	return name, ok
}
