package run

import (
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/stackname"
)

// Merge moves a nested stack's result into r and gives the child an empty one.
func (r *Reporter) Merge(child *Reporter) {
	child.mu.Lock()
	from, foreign := child.result, child.foreign
	child.result, child.foreign = child.emptyResult(), 0
	child.mu.Unlock()

	r.mu.Lock()
	defer r.mu.Unlock()
	r.foreign += foreign
	to, prefix := r.result, child.stack.LogicalID+"/"
	for _, failure := range from.Failures {
		failure.LogicalID = prefix + failure.LogicalID
		to.Failures = append(to.Failures, failure)
	}
	for _, span := range from.Timeline {
		span.LogicalID = prefix + span.LogicalID
		to.Timeline = append(to.Timeline, span)
	}
	to.Unaddressed = append(to.Unaddressed, from.Unaddressed...)
	to.Warnings = append(to.Warnings, from.Warnings...)
	to.WarningOrigins = append(to.WarningOrigins, from.WarningOrigins...)
	to.Pending = append(to.Pending, from.Pending...)
	to.Remaining = append(to.Remaining, from.Remaining...)
	to.Unawaited = append(to.Unawaited, from.Unawaited...)
	to.RollbackIncomplete = to.RollbackIncomplete || from.RollbackIncomplete
	to.Counts.Created += from.Counts.Created
	to.Counts.Updated += from.Counts.Updated
	to.Counts.Replaced += from.Counts.Replaced
	to.Counts.Deleted += from.Counts.Deleted
	to.Counts.Skipped += from.Counts.Skipped
	to.Counts.Failed += from.Counts.Failed
	to.Counts.Unchanged += from.Counts.Unchanged
}

// TakeWarnings moves another stack's warnings into r.
func (r *Reporter) TakeWarnings(other *Reporter) {
	var from result.Stack
	other.Edit(func(s *result.Stack) {
		from = *s
		s.Warnings, s.WarningOrigins = nil, nil
	})
	r.Edit(func(s *result.Stack) { AddWarnings(s, &from) })
}

// AddWarnings adds the warnings of another result that to lacks.
func AddWarnings(to, from *result.Stack) {
	to.Warnings = AppendUnique(to.Warnings, from.Warnings...)
	to.WarningOrigins = AppendUnique(to.WarningOrigins, from.WarningOrigins...)
}

// Detach sends later warnings to the top-level result. It is for a nested stack
// whose lock is released after its result has been merged.
func (r *Reporter) Detach() { r.detached.Store(true) }

// Retract removes outdated entries from r's list of skipped resources when a rollback destroys a
// nested stack. The nested stack's own, earlier rollback may have skipped resources that the
// destroy has now deleted or reported again. child is the destroy's Reporter, and gone is whether
// the destroy completed. Call Retract before [Reporter.Merge].
func (r *Reporter) Retract(child *Reporter, gone bool) {
	ref := func(u result.Unaddressed) staterow.Ref {
		return staterow.Ref{Stack: u.Stack, LogicalID: u.LogicalID, PhysicalID: u.PhysicalID}
	}
	repeated := map[staterow.Ref]bool{}
	for _, u := range child.ResultSoFar().Unaddressed {
		repeated[ref(u)] = true
	}
	r.Edit(func(s *result.Stack) {
		before := len(s.Unaddressed)
		s.Unaddressed = slices.DeleteFunc(s.Unaddressed, func(u result.Unaddressed) bool {
			return stackname.Within(u.Stack, child.stack.Name) && (repeated[ref(u)] || r.tally.deletedByRollback.Has(ref(u)))
		})
		s.Counts.Skipped -= before - len(s.Unaddressed)
		if gone && before > 0 && len(s.Unaddressed) == 0 {
			s.RollbackIncomplete = false
		}
	})
}
