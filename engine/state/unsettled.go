package state

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// An Unsettled operation has no recorded outcome, because its run stopped waiting or was killed.
type Unsettled struct {
	LogicalID, Type string
	ChangeType      string // OpCreate, OpUpdate or OpDelete
	PhysicalID      string // "" when none is known
	Stage           string // StagePlanned, StageSent, StageAccepted or StageSettling
	Since           time.Time
}

// StagePlanned is the stage of a create that only the create-token ledger lists. The ledger is written
// with the plan, so the create may have been sent, or may still have waited for a dependency. This
// stage is never stored.
const StagePlanned = "planned"

// Unsettled returns a stack's pending operations, and the creates in its create-token ledger whose
// resource is not in state. It is for a stack that no run is changing, and writes nothing.
func (k *Stack) Unsettled(ctx context.Context) ([]Unsettled, error) {
	fail := func(err error) ([]Unsettled, error) {
		return nil, fmt.Errorf("check for unfinished work of stack %s in %s: %w", k.Name, k.Region, err)
	}
	pending, err := k.ReadPending(ctx)
	if err != nil {
		return fail(err)
	}
	var open []Unsettled
	if pending != nil {
		for _, op := range pending.Operations {
			open = append(open, Unsettled{op.LogicalID, op.ResourceType, op.ChangeType, op.PhysicalID, op.Stage, time.UnixMilli(op.StartedAt)})
		}
	}
	ledger, _, err := k.readLedger(ctx)
	if err != nil {
		return fail(err)
	}
	if ledger == nil {
		return open, nil
	}
	record, _, err := k.Read(ctx)
	if err != nil {
		return fail(err)
	}
	for id, e := range ledger.sent {
		known := slices.ContainsFunc(open, func(u Unsettled) bool { return u.LogicalID == id && u.ChangeType == OpCreate })
		if !known && !e.done(record.Row(id)) {
			open = append(open, Unsettled{LogicalID: id, Type: e.Type(), ChangeType: OpCreate, Stage: StagePlanned, Since: time.UnixMilli(e.FirstSentAt)})
		}
	}
	slices.SortStableFunc(open, func(a, b Unsettled) int { return strings.Compare(a.LogicalID, b.LogicalID) })
	return open, nil
}
