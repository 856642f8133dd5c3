package transfer

import (
	"context"
	"errors"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/exposure"
	"github.com/org/cdkd-action/internal/provider"
)

// immutable returns those of the differing properties that no update can change. live holds the
// resource's properties in AWS.
func (i *importer) immutable(row *state.Resource, live *value.Object, differs []string) []string {
	router := i.client.Router()
	want := plan.Resource{LogicalID: "R", Type: row.ResourceType, Properties: row.Properties}
	update, err := staterow.Compare(plan.Input{Schema: router.Schema}, staterow.New(row.ResourceType, row.PhysicalID, live), want)
	if err != nil {
		return nil
	}
	var names []string
	fixed := restype.Unchangeable(router, row.ResourceType, row.Properties)
	for _, change := range update.Properties {
		if slices.Contains(differs, change.Path) && (change.Replaces || slices.Contains(fixed, change.Path)) {
			names = append(names, change.Path)
		}
	}
	return names
}

// hasPublicPolicy reports whether an imported resource has a policy that allows access to everyone,
// and that the import does not cover. Such a policy is a resource of its own, or a property.
func (i *importer) hasPublicPolicy(ctx context.Context, logicalID string, row *state.Resource, live *value.Object) bool {
	found := []*plan.Change{{Type: row.ResourceType, Action: plan.Create, Desired: provider.Without(live, row.Properties.Keys())}}
	policy := staterow.New(row.ResourceType+"Policy", row.PhysicalID, &value.Object{})
	if driver := i.client.Router().Driver(policy.ResourceType); driver != nil && len(driver.Resource().PutOn) == 1 && !inventory.InUse(i.next, "", policy) {
		host := driver.Resource().PutOn[0]
		policy.Properties.Set(host, row.PhysicalID)
		if _, several := restype.SpreadOf(policy.ResourceType); several {
			policy.Properties.Set(host, []any{row.PhysicalID})
		}
		read, err := i.client.Read(ctx, logicalID, policy)
		if err != nil && !errors.Is(err, provider.ErrNotFound) && ctx.Err() == nil {
			i.stack.Report.WarnOnce("read "+policy.ResourceType, "could not check whether imported %s resources have a public policy: %v", row.ResourceType, err)
		}
		found = append(found, &plan.Change{Type: policy.ResourceType, Action: plan.Create, Desired: read})
	}
	return slices.ContainsFunc(exposure.Of(&plan.Plan{Changes: found}), exposure.Rule.Public)
}

// recordDifferences notes how an imported resource differs from the template, in found and in the
// resource's drift baseline.
func (i *importer) recordDifferences(ctx context.Context, found *ImportedResource) {
	row := i.next.Row(found.LogicalID)
	if row == nil || row.Observed == nil {
		return
	}
	live := row.Observed
	found.Differs, found.Untold = i.trimBaseline(row)
	found.Immutable, found.Undeclared = i.immutable(row, live, found.Differs), planner.UndeclaredExpiry(row, live)
	// A migration imports all policies of the CloudFormation stack.
	if !i.migrating() && i.hasPublicPolicy(ctx, found.LogicalID, row, live) {
		found.Undeclared = append(found.Undeclared, "a policy that allows public access")
	}
}
