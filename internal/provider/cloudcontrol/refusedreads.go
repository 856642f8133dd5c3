package cloudcontrol

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// correctRefusedReads adds corrections for the live values that the catalog says the service refuses.
// Each property is set to its declared value, or removed if it has none. It reports whether it added any.
func (u *update) correctRefusedReads(live *value.Object) (corrected bool) {
	for _, refused := range slices.Concat(catalog.RefusedReads(u.r.Type), catalog.RespelledReads(u.r.Type, u.want)) {
		path := []string{refused.Property}
		read, isLive := live.Get(refused.Property)
		declared, isDeclared := u.want.Get(refused.Property)
		mayBeUsed := isDeclared || !unused(read)
		switch {
		case !isLive, u.patches(path), refused.IfUnused && mayBeUsed:
			continue
		case isDeclared:
			notice(u.r, fmt.Sprintf("%s (%s): retrying with the declared %s, because AWS rejects the value that it reports", u.r.LogicalID, u.r.Type, refused.Property))
			u.corrections = append(u.corrections, operation("replace", pointer(path), declared))
		default:
			u.removeRejected(path)
		}
		corrected = true
	}
	return corrected
}

// computedRemovals returns the operations that remove the live [catalog.ComputedReads] that the template
// does not declare. If the resource is missing or may not be read, the patch is sent without them.
func (u *update) computedRemovals(ctx context.Context) (ops []any, _ error) {
	names := catalog.ComputedReads(u.r.Type)
	if names == nil {
		return nil, nil
	}
	live, err := read(ctx, u.r, Identifier(u.r))
	if err != nil && !provider.AccessDenied(err) && !errors.Is(err, provider.ErrNotFound) {
		return nil, err
	}
	for _, name := range names {
		path := []string{name}
		if live.Has(name) && !u.want.Has(name) && !u.patches(path) {
			ops = append(ops, value.NewObject("op", "remove", "path", pointer(path)))
		}
	}
	return ops, nil
}

// unused reports whether a value is empty or only turns features off.
func unused(v any) bool {
	if o, ok := v.(*value.Object); ok {
		return !slices.ContainsFunc(o.Keys(), func(name string) bool { return !unused(o.Value(name)) })
	}
	return v == false || empty(v)
}
