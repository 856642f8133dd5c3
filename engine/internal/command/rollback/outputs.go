package rollback

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/stackname"
)

// A top-level stack saves changed outputs before its cleanup, and other stacks can read them from then on.
// This file takes them back if that deploy does not finish.

// outputsBefore returns a record with the outputs that a top-level stack had before a run, or nil if the run
// did not save new ones.
func (s *Stack) outputsBefore(segment *state.Segment) *state.Record {
	if segment.PreviousOutputs == nil || stackname.Nested(s.stack.Target.Name) {
		return nil
	}
	before := &state.Record{}
	segment.Restore(before)
	return before
}

// checkReaders refuses to take back an output that another stack has read, because the rollback may delete
// what it names.
func (s *Stack) checkReaders(ctx context.Context, record *state.Record, journal *state.Journal) error {
	i := slices.IndexFunc(journal.Segments, func(segment *state.Segment) bool { return s.outputsBefore(segment) != nil })
	if i < 0 {
		return nil
	}
	env, before := s.stack.Run.Env, s.outputsBefore(journal.Segments[i])
	self, began := s.stack.Target.Node(env), state.RunBegan(journal.Segments[i].RunID)
	references, err := app.ReferencesTo(ctx, env, self, record.FormerNames...)
	for _, r := range references {
		v, exists := record.Outputs.Get(r.Name)
		isNew := r.Producer == self && exists && !value.Equal(v, before.Outputs.Value(r.Name))
		if isNew && mayHaveRead(r.State, state.StackAddress(self), v, began) {
			return &run.InputError{
				What: fmt.Sprintf("the new release stays: stack %s already uses its value of %s", r.Consumer.Describe(self.Account), r.Name),
				Next: "deploy the version that you want, and then that stack",
			}
		}
	}
	return err
}

// mayHaveRead reports whether a consumer may have read v from source, which did not have it before since.
func mayHaveRead(consumer *state.Record, source state.StackAddress, v any, since time.Time) bool {
	text, isText := v.(string)
	if consumer.ValuesRead == nil || !isText || staterow.HasSecret(text) {
		return consumer.LastModified >= since.UnixMilli()
	}
	return slices.Contains(consumer.ValuesRead, state.ValueRead{Source: source, Value: text})
}

// isPublished reports whether an output that the rollback has yet to restore names a resource.
func (g *goal) isPublished(row *state.Resource) bool {
	if g.before == nil {
		return false
	}
	outputs := refmatch.Strings(g.inv.Header().Outputs)
	return slices.ContainsFunc(refmatch.Identifiers(row), func(identifier string) bool { return refmatch.RefersTo(outputs, identifier) })
}

// restoreOutputs saves the outputs from before the run. Call it before the new resources are deleted.
func (g *goal) restoreOutputs() error {
	if g.before == nil {
		return nil
	}
	outputs := g.before.Outputs.Clone()
	for name, v := range g.inv.Header().Outputs.All() {
		if outputs.Has(name) && g.namesRemainingReplacement(v, outputs.Value(name)) {
			outputs.Set(name, v)
		}
	}
	g.stack.Commit(inventory.OutputsSet{Values: outputs, ExportNames: g.before.ExportNames, Origins: g.before.OutputOrigins})
	if err := g.stack.State.FlushOrFail(); err != nil {
		g.progress.report(&state.Operation{}, fmt.Errorf("its outputs could not be restored, so its new resources were not deleted: %w", err))
		return err
	}
	g.stack.PublishExports()
	return nil
}

// namesRemainingReplacement reports whether an output's value, unlike its previous one, names a resource that
// has not been rolled back. The original of that resource may be deleted.
func (g *goal) namesRemainingReplacement(v, previous any) bool {
	remaining := g.progress.permanentIDs()
	for _, op := range g.operations {
		if op.ChangeType == state.OpUpdate && !g.restored.has(op.LogicalID) {
			remaining = append(remaining, op.LogicalID)
		}
	}
	for _, op := range g.older {
		remaining = append(remaining, op.LogicalID)
	}
	names := func(identifier string) bool {
		return refmatch.RefersTo(refmatch.Strings(v), identifier) && !refmatch.RefersTo(refmatch.Strings(previous), identifier)
	}
	return slices.ContainsFunc(remaining, func(id string) bool {
		row := g.inv.Row(id)
		return row != nil && slices.ContainsFunc(refmatch.Identifiers(row), names)
	})
}
