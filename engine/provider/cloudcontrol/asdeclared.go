package cloudcontrol

import (
	"context"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/retry"
	"github.com/org/cdkd-action/engine/value"
)

// retryAsDeclared resends a rejected patch with the declared top-level properties as the template has
// them, which is what CloudFormation sends. Undeclared security settings, lists and objects stay. It
// returns the rejection if that would change nothing, or if the rejection is temporary.
func (u *update) retryAsDeclared(ctx context.Context, live *value.Object, rejection error) error {
	if (retry.Classifier{}).Of(rejection) != retry.Final {
		return rejection
	}
	before := len(u.corrections)
	for _, path := range u.additions(live, u.inDeclaredObject) {
		u.corrections = append(u.corrections, value.NewObject("op", "remove", "path", pointer(path)))
	}
	if !u.unresolved {
		u.restoreDeclared(nil, live, u.want)
	}
	changed := (&difference{ops: u.corrections[before:]}).properties()
	if changed == nil {
		return rejection
	}
	notice(u.r, fmt.Sprintf("%s (%s): AWS rejected the update; retrying with %s as the template declares", u.r.LogicalID, u.r.Type, strings.Join(changed, ", ")))
	return u.send(ctx)
}

// inDeclaredObject reports whether a live path is a member of an object that the template declares.
// Every element of a declared list counts as declared.
func (u *update) inDeclaredObject(path []string) bool {
	parents := []any{u.want}
	for _, name := range path[:len(path)-1] {
		parents = childrenOf(parents, name)
	}
	_, shared := sharedList(u.r.Type, path[0])
	isTags := u.typ != nil && path[0] == u.typ.TagProperty
	return len(path) > 1 && parents != nil && !shared && !isTags
}

// restoreDeclared sets the declared scalars that AWS reads back differently.
func (u *update) restoreDeclared(at []string, live, declared *value.Object) {
	for name, v := range declared.All() {
		path := below(at, name)
		if u.diff.fixed(path) || u.patches(path) {
			continue
		}
		want, scalar := value.Text(v)
		if is, ok := value.Text(live.Value(name)); scalar && ok && is != want {
			u.corrections = append(u.corrections, operation("replace", pointer(path), v))
		}
		u.restoreDeclared(path, live.Object(name), declared.Object(name))
	}
}
