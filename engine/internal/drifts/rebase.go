package drifts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/internal/cloud"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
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
	for _, name := range differences(router, staterow.New(row.ResourceType, row.PhysicalID, row.Properties), actual).Properties() {
		// A property that contains a secret may have been filtered out of actual, so its absence
		// does not mean that AWS lacks it.
		if !actual.Has(name) && !staterow.HasSecret(row.Properties.Value(name)) {
			names = append(names, name)
		}
	}
	return names
}

// readBaseline reads the drift baseline of a resource after a deploy.
func readBaseline(ctx context.Context, client *cloud.Client, id string, row *state.Resource) (*value.Object, error) {
	stack := client.Stack()
	if delay := stack.Run.Env.BaselineLimiter(stack.Target.Region).Reserve().Delay(); delay > 0 {
		if err := provider.Sleep(ctx, nil, delay); err != nil {
			return nil, err
		}
	}
	actual, err := client.ReadStorable(ctx, id, row)
	if err != nil {
		return nil, err
	}
	previous := stack.AsRead().Row(id)
	if previous.Is(row) && baselinePostponed(previous) {
		if missing := MissingProperties(client.Router(), row, actual); missing != nil {
			return nil, fmt.Errorf("%s: %w: %s", id, errMissingProperties, strings.Join(missing, ", "))
		}
	}
	baseline, notices := rebase(stack.Inventory.Rows(), previous, row, actual)
	for _, text := range notices {
		stack.Report.Observe(run.Event{Kind: run.Notice, LogicalID: id, Type: row.ResourceType, Text: text})
	}
	return baseline, nil
}

// explicitOnly lists properties that AWS never changes as a side effect of an update. An unexpected
// value in one of them is therefore drift.
var explicitOnly = []string{"Tags", "ManagedPolicyArns", "PermissionsBoundary", "SecurityGroupIngress"}

// rebase returns a resource's drift baseline after a deploy. It starts from actual, the properties
// in AWS, which it may modify. An update sends only what the app changed and leaves earlier drift
// in place, so drifted properties keep their previous baseline and are still reported.
//
// previous and row are the resource's state entries before and after the deploy; previous is nil
// for a new resource. rows are all state entries of the stack.
func rebase(rows map[string]*state.Resource, previous, row *state.Resource, actual *value.Object) (baseline *value.Object, notices []string) {
	baseline = WithoutAttached(rows, staterow.New(row.ResourceType, row.PhysicalID, row.Properties), actual)
	if previous == nil || previous.PhysicalID != row.PhysicalID {
		return baseline, nil
	}
	before := plan.WithoutDefaults(row.ResourceType, previous.Properties)
	if row.ProvisionedBy == state.BySDK {
		for path, removal := range catalog.Of(row.ResourceType).Removals.Between(previous.Properties, row.Properties) {
			// This property was removed from the template, but needs no "unchanged in AWS" notice
			// below. The provider's update has either reset it or already warned that it keeps its
			// value.
			if removal.Under(true).Stays() {
				before = provider.Without(before, []string{path})
			}
		}
	}
	if paths := notReset(before, row.Properties, baseline); paths != nil {
		notices = append(notices, "removed from the template but unchanged in AWS: "+strings.Join(paths, ", ")+"; declare a value unless the current one is the default")
	}
	drifted := AgainstTemplate(rows, row, baseline).Properties()
	var adopted []string
	for _, name := range drift.Compare(previous, WithoutAttached(rows, previous, actual)).Properties() {
		declared, explicit := row.Properties.Has(name), slices.Contains(explicitOnly, name)
		switch {
		case !value.Equal(previous.Properties.Value(name), row.Properties.Value(name)):
			if explicit && slices.Contains(drifted, name) {
				// The update sent only the changed elements, such as one tag, so the other elements
				// are still drifted. Leave the property out of the baseline, so that drift
				// detection compares it with the template.
				baseline.Delete(name)
			}
		case declared && baseline.Has(name) && !slices.Contains(drifted, name):
		case !declared && !explicit:
			adopted = append(adopted, name)
		case previous.Observed.Has(name):
			baseline.Set(name, previous.Observed.Value(name))
		default:
			baseline.Delete(name)
		}
	}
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
