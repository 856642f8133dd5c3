package settle

import (
	"cmp"
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/routine"
)

// saveRecovered saves state after adding dependencies to the resources that earlier runs created
// but never saved, so that each is deleted before the resources that it refers to. The create-token
// ledger records no dependencies, so they are inferred, first from the known properties and then
// from the properties read from AWS.
func (u *Unconfirmed) saveRecovered(ctx context.Context, deposed []inventory.Instance) {
	v := u.stack.Inventory
	recovered := v.Recovered()
	if recovered == nil {
		return
	}
	all := append(instancesOf(v.Rows()), deposed...)
	for _, key := range recovered {
		u.addDependencies(key, slices.DeleteFunc(inventory.LikelyDependencies(v.Row(key), all), func(id string) bool {
			other := v.Row(id)
			return other != nil && slices.Contains(other.Dependencies, key)
		}))
	}
	mentioned := map[string][]string{}
	for i, actual := range u.readAll(ctx, recovered) {
		key := recovered[i]
		u.addDefiningProperties(key, u.prover.Cloud.RedactFound(actual))
		for _, in := range all {
			if in.LogicalID != key && refmatch.Mentions(actual, in.Row) {
				mentioned[key] = run.AppendUnique(mentioned[key], in.LogicalID)
			}
		}
	}
	for _, key := range recovered {
		// Properties read from AWS can also mention a resource's dependents. Skip a reference that
		// is mutual or that would reverse the known deletion order.
		waits := inventory.RowDeletionOrder(v.LogicalIDs(), v.Rows())
		u.addDependencies(key, slices.DeleteFunc(slices.Clone(mentioned[key]), func(id string) bool {
			return waits.Reaches(key, id) || slices.Contains(mentioned[id], key)
		}))
	}
	u.stack.Commit()
}

func (u *Unconfirmed) addDependencies(key string, logicalIDs []string) {
	u.stack.Inventory.Apply(inventory.Amended{LogicalID: key, Edit: func(row *state.Resource) {
		row.Dependencies = run.AppendUnique(slices.Clone(row.Dependencies), logicalIDs...)
	}})
}

// addDefiningProperties copies properties from AWS to the state entry of a resource that a killed run
// created, in case it is not deleted and the app declares it again. The plan needs the unique ones, such
// as a subnet's CIDR block, to see that a replacement would conflict with it. It needs the required
// immutable ones, such as a table's keys, to see that they have not changed.
func (u *Unconfirmed) addDefiningProperties(key string, actual *value.Object) {
	router := u.prover.Cloud.Router()
	u.stack.Inventory.Apply(inventory.Amended{LogicalID: key, Edit: func(row *state.Resource) {
		names := slices.Concat(restype.UniqueKeys(row.ResourceType)...)
		if shape, known := router.Schema(row.ResourceType); known {
			isMutable := func(name string) bool { return !restype.MayReplace(row.ResourceType, name) }
			names = append(names, slices.DeleteFunc(slices.Clone(shape.Required), isMutable)...)
		}
		for _, name := range names {
			if v := actual.Value(name); v != nil {
				row.Properties = staterow.Merge(row.Properties, value.NewObject(name, v))
			}
		}
		// Remove a generated name from the properties. The template does not declare it, so a later
		// plan would see a changed name and replace the resource.
		if name := plan.PhysicalName(u.stack.Target.Name, key, row.ResourceType, nil); name.Generated && row.Properties.String(name.Property) == name.Value {
			row.Properties = row.Properties.Clone()
			row.Properties.Delete(name.Property)
		}
	}})
}

// readAll returns each resource's properties from AWS, or from state if the read fails. The reads
// continue after a cancellation signal, because the state entries are saved either way and no later
// run repeats the reads.
func (u *Unconfirmed) readAll(ctx context.Context, keys []string) []*value.Object {
	actual := make([]*value.Object, len(keys))
	routine.Each(concurrency, keys, func(i int, key string) {
		row := u.stack.Inventory.Row(key)
		read, _ := u.prover.Cloud.Read(ctx, key, row)
		actual[i] = cmp.Or(read, row.Properties)
	})
	return actual
}

func instancesOf(rows map[string]*state.Resource) []inventory.Instance {
	return inventory.CurrentsOf(run.SortedKeys(rows), rows)
}
