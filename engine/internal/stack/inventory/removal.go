package inventory

import (
	"slices"
	"strconv"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/provider"
)

// Held is a removed or replaced resource that must not be deleted, because the state entry of
// logical ID By refers to the same AWS resource.
type Held struct {
	Instance
	By string
}

// Removable splits removed or replaced resources into those to delete and those that must stay
// because another state entry refers to the same AWS resource. If only part is shared, as with a
// policy on several roles, the resource is returned for deletion with only its unshared targets.
func (v *Inventory) Removable(router *provider.Router, unwanted []Instance) (removable []Instance, held []Held) {
	leaving := map[string]*state.Resource{}
	for _, in := range unwanted {
		if in.Role == Current {
			leaving[in.LogicalID] = in.Row
		}
	}
	for _, in := range unwanted {
		var by string
		switch current := v.Row(in.LogicalID); {
		case in.Role == Current:
			in.Row = staterow.WithSentTargets(router, v.WithPendingUses(in.LogicalID, in.Row))
			if rest, sharers := v.Unshared(in.LogicalID, in.Row, leaving); rest != nil {
				in.Row = rest
			} else if sharers != nil {
				by = sharers[0]
			} else {
				by = v.Heir(router, in.LogicalID, in.Row, leaving)
			}
		case !in.Inherited && staterow.SameInstance(current, in.Row) && !restype.IsCustom(current.ResourceType):
			// The create call for the replacement returned the old resource instead of a new one,
			// so the old resource must not be deleted.
			by = in.LogicalID
		default:
			by = v.Heir(router, in.LogicalID, in.Row, nil)
		}
		if by == "" {
			removable = append(removable, in)
		} else {
			held = append(held, Held{in, by})
		}
	}
	return removable, held
}

// Partition splits the replaced resources that await deletion into two groups. The free group can
// be deleted independently. The tied group must be deleted together with the removed resources, in
// dependency order. A resource is tied if a chain of dependencies in either direction links it to a
// removed resource, or if it may contain a resource that was created but never saved to state, as a
// VPC contains a subnet. A route is also tied to a service that drains through it.
func Partition(deposed, removed []Instance, unconfirmedTypes []string) (free, tied []Instance) {
	isTied := func(in Instance) bool {
		linked := func(other Instance) bool { return in.Uses(other) || other.Uses(in) || DrainsThrough(other.Row, in.Row) }
		mayContain := func(typ string) bool {
			return typ != in.Row.ResourceType && restype.Service(typ) == restype.Service(in.Row.ResourceType)
		}
		return slices.ContainsFunc(removed, linked) || slices.ContainsFunc(tied, linked) || slices.ContainsFunc(unconfirmedTypes, mayContain)
	}
	free = slices.Clone(deposed)
	for i := slices.IndexFunc(free, isTied); i >= 0; i = slices.IndexFunc(free, isTied) {
		tied = append(tied, free[i])
		free = slices.Delete(free, i, i+1)
	}
	return free, tied
}

// DrainsThrough reports whether service is an ECS service whose delete may need network, such as a route.
func DrainsThrough(service, network *state.Resource) bool {
	return service.ResourceType == restype.ECSService && graph.Precedes(node(service, nil), node(network, nil))
}

// DeletionOrder returns a unique task key for each resource, and the deletes that each delete must
// wait for.
//
// A recorded dependency names a logical ID, so it applies to both the old and the new resource of a
// replacement. Resources from different deploys can therefore form a cycle. To break it, a
// dependency takes priority if the dependent's properties mention the physical resource.
func DeletionOrder(all []Instance) (keys []string, waits graph.Edges) {
	byID := map[string][]int{}
	for i, in := range all {
		keys = append(keys, in.LogicalID+" "+strconv.Itoa(i))
		byID[in.LogicalID] = append(byID[in.LogicalID], i)
		// A replacement that an earlier run created but never saved is tracked under a key derived
		// from its logical ID. Dependencies name the plain logical ID, so index it under that too.
		if id := state.Subject(in.LogicalID); id != in.LogicalID {
			byID[id] = append(byID[id], i)
		}
	}
	type use struct{ user, used string }
	var named, sole, possible []use
	for i, in := range all {
		for _, id := range in.Row.Dependencies {
			several := len(byID[id]) > 1
			for _, j := range byID[id] {
				switch u := (use{keys[i], keys[j]}); {
				case id == in.LogicalID, i == j:
				case (several || all[j].Role == Deposed) && refmatch.Mentions(in.Row.Properties, all[j].Row):
					named = append(named, u)
				case !several:
					sole = append(sole, u)
				default:
					possible = append(possible, u)
				}
			}
		}
	}
	uses := graph.Edges{}
	for _, u := range slices.Concat(named, sole, possible) {
		if !uses.Reaches(u.used, u.user) {
			uses.Add(u.user, u.used)
		}
	}
	nodes := map[string]graph.Row{}
	for i, in := range all {
		nodes[keys[i]] = node(in.Row, uses[keys[i]])
	}
	return keys, graph.Deletion(keys, nodes)
}

// RowDeletionOrder returns, by logical ID, the deletes that each resource's delete must wait for.
// Unlike [DeletionOrder], it allows only one resource for each logical ID.
func RowDeletionOrder(order []string, rows map[string]*state.Resource) graph.Edges {
	nodes := map[string]graph.Row{}
	for id, row := range rows {
		nodes[id] = node(row, row.Dependencies)
	}
	return graph.Deletion(order, nodes)
}

func node(row *state.Resource, uses []string) graph.Row {
	return graph.Row{Type: row.ResourceType, PhysicalID: row.PhysicalID, Dependencies: uses, Properties: row.Properties}
}
