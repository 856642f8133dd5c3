package records

import (
	"context"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/internal/command/drifts"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/guide"
)

// orphanResources removes resources from state under the stack's lock.
func orphanResources(ctx context.Context, env *run.Env, store *state.Store, opt OrphanOptions) ([]Orphaned, error) {
	place, err := locate(ctx, store, opt.Stacks[0], opt.Region)
	if err != nil {
		return nil, err
	}
	t := Orphaned{Ref: state.Ref{Stack: place.Name, Region: place.Region}, Recorded: true, Resources: opt.Resources}
	before, etag, err := place.Read(ctx)
	if err != nil {
		return nil, err
	}
	if before == nil {
		return nil, notFoundIn(ctx, place.Name, place.Region, store)
	}
	if err := requireRows(place, before, opt.Resources); err != nil {
		return nil, err
	}
	if opt.Consent != nil && !opt.Consent([]Orphaned{t}) {
		return nil, nil
	}
	deleted := open(env, store, t.Ref).FindDeleted(ctx, before, opt.Resources)
	stack := open(env, store, t.Ref).Stack
	err = stack.Amend(ctx, checkpoint.Amendment{
		Lock: checkpoint.OrphanLock,
		Edit: func(record *state.Record) (bool, error) {
			if err := dropRows(place, etag, before, record, opt.Resources); err != nil {
				return false, err
			}
			drifts.NoteDeleted(record, opt.Resources, deleted)
			return true, nil
		},
		Saved: func(ctx context.Context, record *state.Record) { stack.RenewTokens(ctx, record, opt.Resources) },
	})
	if err != nil {
		return nil, err
	}
	return []Orphaned{t}, nil
}

func requireRows(place *state.Stack, r *state.Record, ids []string) error {
	for _, id := range ids {
		if r.Row(id) == nil {
			return &run.InputError{
				What: fmt.Sprintf("stack %s in %s has no resource %s in state", place.Name, place.Region, id),
				Next: "available: " + strings.Join(r.LogicalIDs(), ", "),
				Page: guide.UnknownResource,
			}
		}
	}
	return nil
}

// dropRows removes the resources ids from record, the state that was read under the lock. before is
// the state that the user confirmed. dropRows fails if one of the resources has been replaced
// since.
func dropRows(place *state.Stack, etag state.ETag, before, record *state.Record, ids []string) error {
	if err := requireRows(place, record, ids); err != nil {
		return err
	}
	for _, id := range ids {
		if record.Row(id).PhysicalID != before.Row(id).PhysicalID {
			return fmt.Errorf("remove %s from the state of stack %s: it was just replaced: %w", id, place.Name, &state.ConflictError{Key: place.RecordKey(), ETag: etag})
		}
	}
	for _, id := range ids {
		record.Remove(id)
	}
	record.DropSkippedOutputs()
	return nil
}
