package rollback

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/state"
)

// The rollbacks of all runs and nested stacks share what usedstores.go decides by: an update in one may name a
// store of another, and a store that one keeps may use a resource of another.

// A runIn identifies what one run did to the resource at a path.
type runIn struct{ runID, path string }

// noteUpdates remembers a run's updates that can send data to a store. Those of a nested stack take the place of
// its parent's update of it, which only passes parameters.
func (f *family) noteUpdates(s *Stack, runID string, operations []*state.Operation) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, op := range operations {
		if op.ChangeType == state.OpUpdate && op.Previous != nil && !restype.OnlyGrants(op.ResourceType) {
			f.updates[op] = runIn{runID, s.pathOf(op.LogicalID)}
		}
	}
	if s.parent != nil {
		f.inspected.Add(runIn{runID, s.parent.pathOf(s.stack.Target.ParentLogicalID)})
	}
}

func (f *family) copyUpdates() (all []*state.Operation) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for op, at := range f.updates {
		if !f.inspected.Has(at) {
			all = append(all, op)
		}
	}
	return all
}

func (f *family) copyKept() []located {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.kept)
}

// keep records that a new resource stays in the stack, although its create counts as undone.
func (s *Stack) keep(logicalID string, row *state.Resource) {
	s.family.mu.Lock()
	defer s.family.mu.Unlock()
	s.family.kept = append(s.family.kept, located{s, logicalID, row})
}

func (s *Stack) isKept(logicalID string) bool {
	return slices.ContainsFunc(s.family.copyKept(), func(l located) bool { return l.path() == s.pathOf(logicalID) })
}

// keepsWithin reports whether the rollback has kept a resource of a nested stack.
func (s *Stack) keepsWithin(nestedID string) bool {
	return slices.ContainsFunc(s.family.copyKept(), func(l located) bool { return strings.HasPrefix(l.path(), s.pathOf(nestedID)+"/") })
}
