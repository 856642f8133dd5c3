package cloudcontrol

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// sendKeepingFixed sends the patch. An operation on a whole object drops the read-only and create-only
// members that AWS added to it. If AWS rejects the patch for such a member, it is sent again with
// operations on the declared members alone, so that the object keeps all others.
func (u *update) sendKeepingFixed(ctx context.Context) error {
	err := u.send(ctx)
	if err == nil || u.typ == nil {
		return err
	}
	for _, fixed := range slices.Concat(u.typ.ReadOnly, u.typ.CreateOnly) {
		path := strings.Split(fixed, "/")
		name := path[0]
		_, wasDeclared := at(u.previous, path)
		_, isDeclared := at(u.want, path)
		named := hasWord(err.Error(), "properties/"+fixed)
		dropped := len(path) > 1 && !wasDeclared && !isDeclared && slices.Contains(u.diff.properties(), name)
		if !named || !dropped {
			continue
		}
		// Ignore a failed read. The rejection then stands.
		live, _ := read(ctx, u.r, Identifier(u.r))
		if _, isLive := at(live, path); isLive {
			u.diff.omit(name)
			u.diff.members(path[:1], live.Object(name), u.previous.Object(name), u.want.Object(name))
			return afterRejection(err, u.send(ctx))
		}
	}
	return err
}

// members adds the operations that take the declared members of a live object from previous to want.
func (d *difference) members(path []string, live, previous, want *value.Object) {
	for _, name := range namesIn(previous, want) {
		switch p := below(path, name); {
		case d.fixed(p):
		case d.fixedBelow(p) && live.Object(name) != nil:
			d.members(p, live.Object(name), previous.Object(name), want.Object(name))
		case want.Has(name):
			d.ops = append(d.ops, operation("add", pointer(p), d.withoutFixed(p, want.Value(name))))
		case live.Has(name):
			d.ops = append(d.ops, value.NewObject("op", "remove", "path", pointer(p)))
		}
	}
}
