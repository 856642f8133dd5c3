package deploy

import (
	"slices"

	"github.com/org/cdkd-action/engine/internal/command/converge"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refgraph"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// An outdatedImport is an entry of a consumer's [catalog.CrossRegionReader] for which the producer's writer
// has another value. Deploying the consumer does not update it.
type outdatedImport struct{ name, value string }

// outdatedImports compares the consumer's state with the producer's remaining resources.
func (c *consumer) outdatedImports(producer []*state.Resource) (all []outdatedImport) {
	for _, writer := range rowsOfType(producer, catalog.CrossRegionWriter) {
		if catalog.CrossRegionTarget(writer.Properties) != c.Region {
			continue
		}
		exports := catalog.CrossRegionExports(writer.Properties)
		for _, reader := range rowsOfType(c.rows, catalog.CrossRegionReader) {
			imports := catalog.CrossRegionImports(reader.Properties)
			for _, name := range imports.Keys() {
				if exports.Has(name) && exports.String(name) != imports.String(name) {
					all = append(all, outdatedImport{name, imports.String(name)})
				}
			}
		}
	}
	return all
}

func rowsOfType(rows []*state.Resource, typ string) []*state.Resource {
	return where(rows, func(row *state.Resource) bool { return row.ResourceType == typ })
}

// importedBy returns the resources in leaving whose identifiers the imports have.
func importedBy(imports []outdatedImport, leaving []*converge.Leaving, identifiers map[*converge.Leaving][]string) []*converge.Leaving {
	return where(leaving, func(in *converge.Leaving) bool {
		return slices.ContainsFunc(imports, func(i outdatedImport) bool { return refersToAny([]string{i.value}, identifiers[in]) })
	})
}

// withOwnDependents returns the imported resources with those in leaving that they depend on, or that refer
// to them. Such a hold outlasts releases, in which a dependency on a kept resource's logical ID means its
// replacement. Access that the app has revoked must not be kept.
func (d *deployer) withOwnDependents(imported, leaving []*converge.Leaving, staying []*state.Resource, identifiers map[*converge.Leaving][]string) []*converge.Leaving {
	refers := func(from, to *converge.Leaving) bool {
		return from.DependsOn(to) && refersToAny(refmatch.Strings(from.Row.Properties), identifiers[to])
	}
	attachedToStaying := func(in *converge.Leaving) bool {
		return slices.ContainsFunc(staying, func(row *state.Resource) bool { return staterow.IsAttached(d.stack.cloud.Router(), in.Row, row) })
	}
	return closure(imported, leaving, func(other, member *converge.Leaving) bool {
		switch {
		case !member.DependsOn(other) && !refers(other, member):
			return false
		case other.Replaced, refers(member, other):
			return true
		case attachedToStaying(other): // such as a removed policy of a role that is still in use
			return false
		}
		// A dependent that the app removed stays only if it left together with member, or if deleting it would
		// empty member.
		return member.DependsOn(other) || !member.Replaced || catalog.Of(other.Row.ResourceType).Clears.Type != ""
	})
}

// listKept returns the entries of [state.Record.KeptForImports] for a consumer's imports.
func (d *deployer) listKept(imports []outdatedImport, leaving []*converge.Leaving, staying []*state.Resource, identifiers map[*converge.Leaving][]string) (all []state.KeptForImport) {
	for _, i := range imports {
		for _, in := range importedBy([]outdatedImport{i}, deletesAmong(leaving), identifiers) {
			k := state.KeptForImport{Parameter: i.name, Resource: in.PhysicalID}
			for _, with := range d.withOwnDependents([]*converge.Leaving{in}, leaving, staying, identifiers)[1:] {
				k.With = run.AppendUnique(k.With, with.PhysicalID)
			}
			all = append(all, k)
		}
	}
	return all
}

// mergeKept adds to list the entries for the imports that it lacks.
func mergeKept(list, entries []state.KeptForImport) []state.KeptForImport {
	for _, k := range entries {
		if !slices.ContainsFunc(list, func(o state.KeptForImport) bool { return o.Parameter == k.Parameter && o.Resource == k.Resource }) {
			list = append(list, k)
		}
	}
	return list
}

// keptEarlier returns the stored entries for the imports that a consumer's template still has, and their
// replaced resources. The plan omits the deletes of those, so they stay even if the consumer is not deployed.
func (d *deployer) keptEarlier(c refgraph.Stack, leaving []*converge.Leaving) (entries []state.KeptForImport, unplanned []*converge.Leaving) {
	replaced := where(deletesAmong(leaving), func(in *converge.Leaving) bool { return in.Replaced && in.Inherited })
	for _, k := range d.before.Record.KeptForImports {
		exists := slices.ContainsFunc(replaced, func(in *converge.Leaving) bool { return in.PhysicalID == k.Resource })
		if exists && d.keepsImporting(c, k.Parameter) {
			entries = append(entries, k)
			unplanned = run.AppendUnique(unplanned, where(replaced, func(in *converge.Leaving) bool { return k.Keeps(in.PhysicalID) })...)
		}
	}
	return entries, unplanned
}

// keepsOnlyForOtherRegions reports whether the stack has old resources, and all of them are kept because of an
// [outdatedImport]. Such a hold outlasts releases, so the deploy counts as complete. Otherwise the stacks that
// this one reads from would keep every resource that they replace in the meantime.
func (d *deployer) keepsOnlyForOtherRegions() bool {
	h := d.hold
	settled := h.awaited == nil && len(d.stack.report.ResultSoFar().Unaddressed) == 0
	return settled && h.outdated != nil && slices.Equal(h.consumers, h.outdated)
}

// keepsImporting reports whether the app's template of a consumer still imports an SSM parameter.
func (d *deployer) keepsImporting(c refgraph.Stack, parameter string) bool {
	s := d.stack
	return slices.ContainsFunc(slices.Concat(s.session.selected.Targets, s.session.selected.Unselected), func(t *app.Target) bool {
		return t.Node(s.env) == c && t.ReadsAcrossRegions(parameter)
	})
}

// exportsToRegion reports whether the stack's state has a [catalog.CrossRegionWriter] for a region.
func (d *deployer) exportsToRegion(region string) bool {
	for _, row := range d.before.Record.Resources {
		if row.ResourceType == catalog.CrossRegionWriter && catalog.CrossRegionTarget(row.Properties) == region {
			return true
		}
	}
	return false
}
