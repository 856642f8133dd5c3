package step

import (
	"context"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// Overwritten has a mask for each secret that an update overwrites. Only the process that sent the update
// knows the values. A rollback in another one restores the other members, and reports each secret that is lost.

// maskSecrets returns v with a mask for each member that contains a secret. A rollback would send a dynamic
// reference as the value.
func maskSecrets(v any) any {
	members, isObject := v.(*value.Object)
	switch {
	case !staterow.HasSecret(v):
		return v
	case !isObject:
		return secret.Masked
	}
	out := value.NewObject()
	for name, member := range members.All() {
		out.Set(name, maskSecrets(member))
	}
	return out
}

// unmask returns v with each mask replaced by the value at the same place in found. It ignores the places that
// deployed has, because their values came from a deploy.
func unmask(v, found, deployed any) any {
	if v == secret.Masked && found != nil && deployed == nil && !staterow.HasSecret(found) {
		return found
	}
	members, isObject := v.(*value.Object)
	if !isObject {
		return v
	}
	from, _ := found.(*value.Object)
	sent, _ := deployed.(*value.Object)
	out := value.NewObject()
	for name, member := range members.All() {
		out.Set(name, unmask(member, from.Value(name), sent.Value(name)))
	}
	return out
}

// unmaskFromLive is [unmask] for an Overwritten field, whose keys are dotted paths.
func unmaskFromLive(overwritten, live, deployed *value.Object) *value.Object {
	out := value.NewObject()
	for path, v := range overwritten.All() {
		out.Set(path, unmask(v, catalog.At(live, path), catalog.At(deployed, path)))
	}
	return out
}

// maskedPaths returns the dotted paths of the masks in o, outside lists.
func maskedPaths(o *value.Object) (paths []string) {
	for name, v := range o.All() {
		if v == secret.Masked {
			paths = append(paths, name)
		}
		for _, path := range maskedPaths(o.Object(name)) {
			paths = append(paths, name+"."+path)
		}
	}
	return paths
}

// withOverwrittenSecrets returns the state entry from before the update, with the secrets that this process
// remembers in its Overwritten field. It takes others from AWS, which has them if the update failed early or
// someone has set them again.
func (s Revert) withOverwrittenSecrets(ctx context.Context, x *Executor) *state.Resource {
	id, previous := s.Operation.LogicalID, s.Operation.Previous
	if maskedPaths(previous.Overwritten) == nil {
		return previous
	}
	row := previous.Clone()
	row.Overwritten = unmask(previous.Overwritten, x.cloud.Overwritten(id, previous.PhysicalID), nil).(*value.Object)
	if maskedPaths(row.Overwritten) != nil {
		live, _ := x.cloud.Read(ctx, id, s.Row) // without it, they are reported as lost
		row.Overwritten = unmaskFromLive(row.Overwritten, live, s.Row.Properties)
	}
	x.cloud.HideUndeclared(row.Overwritten, nil)
	return row
}

func (s Revert) reportLostSecrets(req *provider.Request) {
	if lost := maskedPaths(s.unmasked.Overwritten); lost != nil {
		req.Stays("could not restore " + strings.Join(lost, ", ") + ", because state stores no secret that was set outside the app; set the value again")
	}
}
