package drifts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

var errMissingProperties = errors.New("declared properties are not set in AWS")

// baselinePostponed reports whether an earlier run tried to save a resource's drift baseline and
// could not, as when an import finds [MissingProperties].
func baselinePostponed(row *state.Resource) bool {
	return row.Observed == nil && row.BaselineFailed != 0 && !row.BaselineRefused
}

// MissingProperties returns the declared properties that a resource does not have in AWS, such as
// indexes that the template declares for an imported table. Saving a drift baseline would hide that
// difference: if a property is absent from both the baseline and a later read, drift detection
// assumes that AWS never returns it.
func MissingProperties(router *provider.Router, row *state.Resource, actual *value.Object) (names []string) {
	declared := staterow.New(row.ResourceType, row.PhysicalID, row.Properties)
	for _, name := range (drift.Check{Row: declared, Live: actual, Complete: readsAll(router, declared)}).Compare().Properties() {
		// A property that contains a secret may have been filtered out of actual, so its absence
		// does not mean that AWS lacks it.
		if !actual.Has(name) && !staterow.HasSecret(row.Properties.Value(name)) {
			names = append(names, name)
		}
	}
	return names
}

// rowBeforeDeploy returns a resource's state entry from before the deploy, or nil. Its baseline is masked like a
// new one, because earlier releases stored undeclared secrets, which would count as drift and be kept.
func rowBeforeDeploy(client *cloud.Client, id string) *state.Resource {
	row := client.Stack().AsRead().Row(id)
	if row == nil {
		return nil
	}
	masked := *row
	masked.Observed = cloud.MaskUndeclared(row.Observed, row.Properties)
	return &masked
}

// readBaseline reads the drift baseline of a resource after a deploy.
func readBaseline(ctx context.Context, client *cloud.Client, id string, row *state.Resource) (*value.Object, error) {
	stack := client.Stack()
	actual, err := client.ReadStorable(ctx, id, row)
	if err != nil {
		return nil, err
	}
	previous := rowBeforeDeploy(client, id)
	if previous.Is(row) && baselinePostponed(previous) {
		if missing := MissingProperties(client.Router(), row, actual); missing != nil {
			return nil, fmt.Errorf("%s: %w: %s", id, errMissingProperties, strings.Join(missing, ", "))
		}
	}
	if stack.Inventory.WasTakenBack(id) {
		// The resource is not new, so a value that differs from the template is earlier drift.
		previous = staterow.New(row.ResourceType, row.PhysicalID, row.Properties)
	}
	baseline, notices := rebase(stack.Inventory.Rows(), previous, row, actual)
	for _, text := range notices {
		stack.Report.Observe(run.Event{Kind: run.Notice, LogicalID: id, Type: row.ResourceType, Text: text})
	}
	return baseline, nil
}

// rebase returns a resource's drift baseline after a deploy. It starts from actual, the properties
// in AWS. An update sends only what the app changed and leaves earlier drift
// in place, so drifted properties keep their previous baseline and are still reported.
//
// previous and row are the resource's state entries before and after the deploy; previous is nil
// for a new resource. rows are all state entries of the stack.
func rebase(rows map[string]*state.Resource, previous, row *state.Resource, actual *value.Object) (baseline *value.Object, notices []string) {
	baseline = WithoutAttached(rows, row, actual)
	r := rebasing{rows: rows, previous: previous, row: row, baseline: baseline, mismatches: AgainstTemplate(rows, row, baseline)}
	if previous == nil || previous.PhysicalID != row.PhysicalID {
		r.afterCreate()
		return baseline, nil
	}
	before := plan.WithoutDefaults(row.ResourceType, previous.Properties)
	if row.ProvisionedBy == state.BySDK {
		for path, removal := range catalog.Of(row.ResourceType).Removals.Between(previous.Properties, row.Properties) {
			// This property was removed from the template, but needs no "unchanged in AWS" notice
			// below. The provider's update has either reset it or already warned that it keeps its
			// value.
			if removal.Stays() {
				before = provider.Without(before, []string{path})
			}
		}
	}
	if paths := notReset(before, row.Properties, baseline); paths != nil {
		notices = append(notices, "removed from the template but unchanged in AWS: "+strings.Join(paths, ", ")+"; declare a value unless the current one is the default")
	}
	adopted := r.afterUpdate(actual)
	if adopted != nil {
		notices = append(notices, "undeclared properties changed during or before this update: "+strings.Join(adopted, ", ")+"; their current values are the new drift baseline")
	}
	return baseline, notices
}

// notReset returns the paths of the properties that were removed from the template but kept their
// values in AWS, as can happen when a setting has no default to return to.
func notReset(before, after, actual *value.Object) (paths []string) {
	for name, v := range before.All() {
		if members, ok := v.(*value.Object); ok {
			for _, path := range notReset(members, after.Object(name), actual.Object(name)) {
				paths = append(paths, name+"."+path)
			}
			continue
		}
		zero := slices.Contains([]string{"false", "0", "", "[]", "null"}, strings.Trim(value.JSON(v), `"`))
		if !zero && !after.Has(name) && plan.Equal(nil, v, actual.Value(name)) {
			paths = append(paths, name)
		}
	}
	return paths
}
