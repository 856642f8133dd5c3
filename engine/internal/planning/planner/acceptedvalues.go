package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// droppedAcceptedValues warns of the undeclared values that were accepted as drift, and that the plan
// removes. Only the drift baseline has them, so no change shows them. The warnings contain no values.
func (p *Plan) droppedAcceptedValues() (warnings []string) {
	for _, c := range p.Plan.Changes {
		row := p.compared.Row(c.LogicalID)
		sendsProperties := c.Action == plan.Update || mayReplace(c)
		if row == nil || !sendsProperties || c.Refused != "" || c.Restores != "" {
			continue
		}
		var dropped []string
		for _, path := range acceptedPaths(row) {
			overwritten := staterow.CertainReplacement(c) || updateOverwrites(c, row, path)
			if overwritten && omits(c, row, path) {
				dropped = run.AppendUnique(dropped, strings.Join(path, "."))
			}
		}
		if dropped != nil {
			warnings = append(warnings, fmt.Sprintf("%s (%s): this change removes what was set outside the app in %s; to keep it, add it to the app",
				c.LogicalID, c.Type, strings.Join(dropped, ", ")))
		}
	}
	return warnings
}

// acceptedPaths returns the undeclared values in a resource's baseline that someone set. Earlier
// releases did not record them, but AWS never sets an environment variable.
func acceptedPaths(row *state.Resource) [][]string {
	paths := row.Accepted()
	if at := catalog.Variables(row.ResourceType); at != nil {
		variables, _ := staterow.Member(row.Observed, at).(*value.Object)
		for _, name := range variables.Keys() {
			paths = append(paths, slices.Concat(at, []string{name}))
		}
	}
	return slices.DeleteFunc(paths, func(path []string) bool {
		return staterow.Member(row.Observed, path) == nil || drift.Declares(row.Properties, driftPath(path))
	})
}

func driftPath(names []string) (path drift.Path) {
	for _, name := range names {
		path = append(path, name)
	}
	return path
}

// omits reports whether the app is known to lack the baseline's value at a path, or an element of it.
func omits(c *plan.Change, row *state.Resource, path []string) bool {
	for n := range path {
		if plan.Intrinsic(staterow.Member(c.Desired, path[:n+1])) {
			return false
		}
	}
	if !drift.Declares(c.Desired, driftPath(path)) {
		return true
	}
	list, isList := staterow.Member(c.Desired, path).([]any)
	if !isList || Unknown(list) {
		return false
	}
	accepted, _ := staterow.Member(row.Observed, path).([]any)
	return slices.ContainsFunc(accepted, func(element any) bool {
		// AWS adds defaults to an element, so compare as drift does.
		return !slices.ContainsFunc(list, func(declared any) bool {
			return drift.Compare(staterow.New(c.Type, "", listAt(path, declared)), listAt(path, element)).Differences == nil
		})
	})
}

// listAt returns properties that have only a list of one element at a path.
func listAt(path []string, element any) *value.Object {
	if len(path) == 1 {
		return value.NewObject(path[0], []any{element})
	}
	return value.NewObject(path[0], listAt(path[1:], element))
}

// updateOverwrites reports whether an update replaces a value that contains the path.
func updateOverwrites(c *plan.Change, row *state.Resource, path []string) bool {
	property, entry := path[0], catalog.Of(c.Type)
	_, shared := catalog.SharedList(c.Type, strings.Join(path, "."))
	var changed []string
	for _, p := range c.Properties {
		changed = append(changed, p.Path)
	}
	withOthers := c.Route.ProvisionedBy != state.ByCloudControl && catalog.ClearedByUpdateOf(c.Type, changed, property)
	sent := withOthers || slices.Contains(changed, property)
	if !sent || shared || property == entry.AttributeList.Property {
		return false
	}
	for n := range path {
		if staterow.Member(c.Desired, path[:n+1]) == nil && entry.Removals[strings.Join(path[:n+1], ".")].Stays() {
			return false
		}
	}
	if c.Route.ProvisionedBy != state.ByCloudControl {
		return property != entry.Preserved && catalog.SentWhole(c.Type, property)
	}
	// A patch replaces the outermost changed value that has no create-only or read-only member.
	typ, known := schema.Lookup(c.Type)
	for n := range path {
		at := path[:n+1]
		was, isObject := staterow.Member(row.Properties, at).(*value.Object)
		is, staysObject := staterow.Member(c.Desired, at).(*value.Object)
		patchedByMember := known && isObject && staysObject && slices.ContainsFunc(slices.Concat(typ.CreateOnly, typ.ReadOnly), func(fixed string) bool {
			return strings.HasPrefix(fixed, strings.Join(at, "/")+"/")
		})
		if !patchedByMember {
			return true
		}
		if n+1 < len(path) && value.Equal(was.Value(path[n+1]), is.Value(path[n+1])) {
			return false
		}
	}
	return false
}
