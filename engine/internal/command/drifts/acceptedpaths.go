package drifts

import (
	"slices"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// noteAccepted records which undeclared values of row's baseline were accepted, so that a plan can
// tell them from AWS's defaults. Declared values need no note, because plans compare them.
func noteAccepted(row *state.Resource, accepted []drift.Difference) {
	paths := row.Accepted()
	for _, d := range accepted {
		if drift.Declares(row.Properties, d.Path) {
			continue
		}
		for _, path := range leavesAt(row.Observed, d.Path) {
			if !slices.ContainsFunc(paths, func(other []string) bool { return slices.Equal(path, other) }) {
				paths = append(paths, path)
			}
		}
	}
	row.SetAccepted(paths)
}

// leavesAt returns the paths of the scalars and lists that contain a path, or that it contains.
func leavesAt(o *value.Object, at drift.Path) (paths [][]string) {
	for name, v := range o.All() {
		if len(at) > 0 && at[0] != name {
			continue
		}
		members, isObject := v.(*value.Object)
		if !isObject {
			paths = append(paths, []string{name})
			continue
		}
		for _, path := range leavesAt(members, at[min(1, len(at)):]) {
			paths = append(paths, append([]string{name}, path...))
		}
	}
	return paths
}

// stillAccepted returns the accepted paths that a deploy left alone. previous and row are the
// resource's state entries before and after it.
func stillAccepted(previous, row *state.Resource, baseline *value.Object) (paths [][]string) {
	if !previous.Is(row) {
		return nil
	}
	for _, path := range row.Accepted() {
		was, is := staterow.Member(previous.Observed, path), staterow.Member(baseline, path)
		wasUnknown := previous.Observed == nil || was == state.Masked
		unchanged := is != nil && (wasUnknown || value.Equal(was, is))
		if unchanged || keepsAcceptedIndexes(previous, row, path[0]) {
			paths = append(paths, path)
		}
	}
	return paths
}

// keepsAcceptedIndexes reports whether a property lists accepted indexes that the app still does not
// declare after a deploy. An app often declares one index in each deploy.
func keepsAcceptedIndexes(previous, row *state.Resource, property string) bool {
	if property != catalog.Of(row.ResourceType).Indexes || !staterow.HasAccepted(previous, property) {
		return false
	}
	declared := slices.Concat(previous.Properties.List(property), row.Properties.List(property))
	return len(staterow.UndeclaredIndexes(declared, previous.Observed.List(property))) > 0
}
