package cli

import (
	"context"
	"crypto/md5"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/stackname"
)

// A resourceFilter selects the resources of a top-level stack that the resource input of events names.
type resourceFilter struct {
	entries []string
	prefix  string // that of the environment, which plans put before a construct path
	stack   state.Ref
	paths   *pathFinder
}

func (s *step) resourceFilter(paths *pathFinder, stack state.Ref) resourceFilter {
	return resourceFilter{entries: s.in.Resources, prefix: s.stacks.Prefix(), stack: stack, paths: paths}
}

// history returns the runs that changed a selected resource, with only those changes. An entry that selects
// nothing in the history or in state is an error, so that a typing mistake does not look like an unchanged resource.
func (f resourceFilter) history(ctx context.Context, h *engine.History) (*engine.History, error) {
	narrowed := &engine.History{Stack: h.Stack, Region: h.Region}
	found, runs := map[string]bool{}, map[string]bool{}
	for i, e := range h.Entries {
		all := e.Changes
		e.Changes = nil
		for _, c := range all {
			selected := false
			for _, entry := range f.entries {
				if f.selects(ctx, entry, c.Location) {
					selected, found[entry] = true, true
				}
			}
			if selected {
				e.Changes = append(e.Changes, c)
			}
		}
		if e.Changes != nil {
			runs[e.RunID] = true
			narrowed.Entries, narrowed.Changes = append(narrowed.Entries, e), append(narrowed.Changes, h.Changes[i])
		}
	}
	narrowed.Runs = slices.DeleteFunc(slices.Clone(h.Runs), func(r state.RunSummary) bool { return !runs[r.RunID] })
	narrowed.Deployments.Entries = slices.DeleteFunc(slices.Clone(h.Deployments.Entries), func(d state.Deployment) bool { return !runs[d.RunID] })
	for _, entry := range f.entries {
		if !found[entry] && !f.selectsInState(ctx, entry, f.stack.Stack) {
			return nil, &engine.InputError{
				What: fmt.Sprintf("found no resource %s in the history or state of stack %s", report.Line(entry), f.stack.Stack),
				Next: "give its logical ID, or its construct path as plans show it", Page: guide.UnknownResource,
			}
		}
	}
	return narrowed, nil
}

// selectsInState reports whether an entry selects a current resource of a stack or of its nested stacks.
func (f resourceFilter) selectsInState(ctx context.Context, entry, stack string) bool {
	record := f.paths.record(ctx, state.Ref{Stack: stack, Region: f.stack.Region})
	return slices.ContainsFunc(record.LogicalIDs(), func(id string) bool {
		isNested := record.Row(id).ResourceType == stackname.NestedType
		return f.selects(ctx, entry, plan.Location{Stack: stack, LogicalID: id}) || (isNested && f.selectsInState(ctx, entry, stackname.Child(stack, id)))
	})
}

// selects reports whether an entry is a resource's logical ID, alone or as Nested/ID, or the path of a construct
// that contains it.
func (f resourceFilter) selects(ctx context.Context, entry string, at plan.Location) bool {
	if entry == at.LogicalID || entry == stackname.Path(stackname.Child(at.Stack, at.LogicalID)) {
		return true
	}
	path := f.paths.find(ctx, state.Ref{Stack: at.Stack, Region: f.stack.Region}, at.LogicalID)
	if path == "" {
		return derivesFrom(at.LogicalID, entry) || derivesFrom(at.LogicalID, entry+"/Resource")
	}
	contains := func(construct string) bool {
		return strings.HasPrefix(path+"/", construct+"/") || report.ConstructName(path) == construct
	}
	return contains(entry) || contains(strings.TrimPrefix(entry, f.prefix))
}

// derivesFrom reports whether the CDK derives a logical ID from a construct path, which is how a resource
// that has left the app is found. The ID ends with a hash of the part below its stack, or is that part if it has
// only one component. Any component may be the stack.
func derivesFrom(logicalID, path string) bool {
	parts := slices.DeleteFunc(strings.Split(path, "/"), func(id string) bool { return id == "Default" })
	for i := 1; i < len(parts); i++ {
		below := strings.Join(parts[i:], "/")
		sum := md5.Sum([]byte(below))
		if logicalID == below || strings.HasSuffix(logicalID, fmt.Sprintf("%X", sum[:4])) {
			return true
		}
	}
	return false
}
