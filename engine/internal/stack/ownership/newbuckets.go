package ownership

import (
	"context"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/state"
)

// A period includes both of its ends. The zero value includes no time.
type period struct{ from, to time.Time }

func (p period) includes(t time.Time) bool {
	return !p.to.IsZero() && !t.Before(p.from) && !t.After(p.to)
}

// lateWrites is how long after the last trace of a run it or its handlers may still have written.
const lateWrites = time.Hour

// unfinishedRelease returns the period in which unfinished runs wrote to a bucket that the stack or an ancestor
// has created since its last successful deploy. For any other bucket, or if a read fails, the period is empty.
func (p *Prover) unfinishedRelease(ctx context.Context, bucket string) period {
	creates := func(op *state.Operation) bool {
		return op.ResourceType == restype.Bucket && op.PhysicalID == bucket && staterow.IsFresh(op)
	}
	served := func(g *state.Segment) bool { return g.Live }
	for s := p.Stack; s != nil; s = s.Parent {
		var journal *state.Journal
		if present := s.Presence(); present.Journal || !present.Listed {
			journal, _ = s.Objects.ReadJournal(ctx)
		}
		if journal != nil && slices.ContainsFunc(staterow.Undoable(journal.Segments), creates) {
			if slices.ContainsFunc(journal.Segments, served) {
				return period{}
			}
			return period{to: time.UnixMilli(journal.Segments[len(journal.Segments)-1].Timestamp).Add(lateWrites)}
		}
		// A killed run leaves no journal, but its creates stay in the ledger. Older objects show that the bucket
		// existed before such a create.
		record := s.Inventory.Record()
		for _, id := range record.LogicalIDs() {
			if row := record.Row(id); row.ResourceType != restype.Bucket || row.PhysicalID != bucket {
				continue
			}
			entry := s.Ledger.PeekSent(ctx, record, id)
			if entry.Token == bucket || entry.Called == bucket {
				sent := time.UnixMilli(entry.FirstSentAt)
				return period{sent.Add(-keptAtError), sent.Add(lateWrites)}
			}
		}
	}
	return period{}
}
