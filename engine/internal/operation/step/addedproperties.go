package step

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/iosync"
	"github.com/org/cdkd-action/internal/provider"
)

// When an update adds a property, the previous template has no value for a rollback to restore, and
// for some properties omitting it does not undo the change. For those, the update first reads the
// current value from AWS, and the rollback sends that value. Any added value that is still set
// after the rollback is reported.

// withOverwritten returns the resource's state before the update. Its Overwritten field holds the
// current AWS values of added properties that a rollback could not undo by omitting them, and the
// accepted values that the update may change. current is false if AWS may no longer have those.
func (s Update) withOverwritten(ctx context.Context, x *Executor) (_ *state.Resource, current bool) {
	id := s.Change.LogicalID
	readPlaintext := iosync.OnceValues(func() (*value.Object, error) { return s.readBefore(ctx, x) })
	read := func() (*value.Object, error) {
		found, err := readPlaintext()
		if err != nil {
			return nil, err
		}
		return x.cloud.Storable(found, s.Row.Properties), nil
	}
	var earlier, sent *value.Object
	// An unfinished earlier update may already have changed the resource in AWS. Prefer the
	// original values that it saved to the values that AWS has now.
	if op := x.inventory.InDoubt(id); op != nil && op.Previous != nil {
		earlier, sent = op.Previous.Overwritten, op.Properties
	}
	overwritten, current := value.NewObject(), true
	for _, path := range s.acceptedPaths(x.router) {
		v, saved := earlier.Get(path)
		current = current && !saved
		if byElement := s.updatesByElement(x.router, path); !saved || byElement {
			live, err := read()
			if err != nil {
				live, current = x.cloud.Storable(staterow.OrEmpty(s.Row.Observed), s.Row.Properties), false
			}
			if found := s.acceptedValue(x.router, path, live); byElement {
				v = s.withEarlierElements(path, found, v, sent)
			} else {
				v = found
			}
		}
		// A list is not as it was read, so the secrets in it could not be put back.
		if _, isList := v.([]any); !isList || !staterow.HasSecret(v) {
			overwritten.Set(path, maskSecrets(v))
		}
	}
	for path, row := range catalog.Of(s.Change.Type).Removals.Between(s.plaintext(), s.Row.Properties) {
		if row.Effect != catalog.Keep && row.Effect != catalog.Preset && row.Absent == "" {
			continue
		}
		if v, ok := earlier.Get(path); ok {
			overwritten.Set(path, v)
		} else if live, err := read(); err == nil {
			overwritten.Set(path, row.Found(catalog.At(live, path)))
		} else if row.Absent != "" {
			continue // the rollback resets it, which is the safe choice
		} else if v := catalog.At(s.Row.Observed, path); v != nil && row.Default != "" {
			// The read failed. The value saved for drift detection may be old, but is a better
			// estimate than the default.
			overwritten.Set(path, v)
		} else if row.Effect == catalog.Preset && s.Row.Observed == nil {
			overwritten.Set(path, row.Default.Value())
		}
	}
	if maskedPaths(overwritten) != nil {
		live, err := readPlaintext()
		if err != nil {
			live = s.Row.Observed // an earlier release may have stored the secrets
		}
		x.cloud.RememberOverwritten(id, s.Row.PhysicalID, unmaskFromLive(overwritten, live, sent))
	}
	if overwritten.Len() == 0 && s.Row.Overwritten == nil {
		return s.Row, current
	}
	row := s.Row.Clone()
	row.Overwritten = overwritten
	return row, current
}

// restore sends a rollback's update, including the earlier AWS values of properties that the deploy
// added. If AWS rejects it, restore sends it again without those properties, so that the others are
// still reverted.
func (s Revert) restore(req *provider.Request, send func(*provider.Request) (provider.Updated, error)) (provider.Updated, error) {
	restored, paths := staterow.WithOverwritten(req.Properties, req.Previous, s.unmasked)
	full := *req
	full.Properties = restored
	full.Unsure = req.Unsure || slices.ContainsFunc(paths, func(path string) bool { return s.mayStillHave(&full, path) })
	updated, err := send(&full)
	mayBeRejection := err != nil && !provider.Ambiguous(err) && !run.Cancelled(err)
	endedEarly := s.Mode.EndEarly && TasksFailed(err)
	if paths == nil || !mayBeRejection || endedEarly {
		return updated, err
	}
	rest := *req
	rest.Previous, rest.Unsure = provider.Without(req.Previous, paths), true
	rest.Properties = staterow.WithExisting(req.Properties, req.Previous, s.Operation.Previous)
	if provider.Compare(rest.Previous, rest.Properties).Properties() == nil {
		return updated, err
	}
	req.Stays(fmt.Sprintf("could not restore %s: %v", strings.Join(paths, ", "), err))
	return send(&rest)
}

// mayStillHave reports whether a rollback sends an accepted value that AWS may still have. An SDK
// provider's update leaves alone what neither template declares, such as another index, and would fail
// to create it again.
func (s Revert) mayStillHave(req *provider.Request, path string) bool {
	sends := !value.Equal(catalog.At(req.Previous, path), catalog.At(req.Properties, path))
	return sends && s.Operation.ProvisionedBy != state.ByCloudControl && staterow.HasAccepted(s.Operation.Previous, path)
}

// reportLeftovers reports the values that the deploy added and AWS still has after the revert.
func (s Revert) reportLeftovers(ctx context.Context, x *Executor, req *provider.Request) {
	previous := s.unmasked
	added := addedLeaves("", staterow.WithExisting(req.Properties, req.Previous, previous), req.Previous)
	if len(added) == 0 {
		return
	}
	live, err := x.cloud.Read(ctx, req.LogicalID, previous)
	if err != nil {
		x.notice(req.LogicalID, req.Type, "", fmt.Sprintf("could not determine whether it still has the new %s: %v", strings.Join(added, ", "), err))
		return
	}
	var changed, uncertain []string
	for _, path := range added {
		sent := catalog.At(req.Previous, path)
		switch before, known := valueBefore(previous, path); {
		case !includes(catalog.At(live, path), sent), includes(before, sent):
		case before == nil && slices.Contains([]string{"", "false", "[]"}, strings.Trim(value.JSON(sent), `"`)):
		case known:
			changed = append(changed, path)
		default:
			uncertain = append(uncertain, path)
		}
	}
	if uncertain != nil {
		x.report.Warn("%s (%s) still has the new %s; the previous value is not in state", req.LogicalID, req.Type, strings.Join(uncertain, ", "))
	}
	if changed != nil {
		req.Stays("it still has the new " + strings.Join(changed, ", ") + " because AWS keeps properties omitted from an update; declare the intended value")
	}
}

// addedLeaves returns the dotted paths of the scalars and lists that are in after but not in
// before.
func addedLeaves(prefix string, before, after *value.Object) (paths []string) {
	for name, v := range after.All() {
		if members, ok := v.(*value.Object); ok {
			paths = append(paths, addedLeaves(prefix+name+".", before.Object(name), members)...)
		} else if !before.Has(name) {
			paths = append(paths, prefix+name)
		}
	}
	return paths
}

// valueBefore returns the value that a property had in AWS before an update. row is the state entry
// from before that update.
func valueBefore(row *state.Resource, path string) (v any, known bool) {
	for outer, v := range row.Overwritten.All() {
		if outer == path {
			return v, true
		}
		if rest, ok := strings.CutPrefix(path, outer+"."); ok {
			members, _ := v.(*value.Object)
			return catalog.At(members, rest), true
		}
	}
	return catalog.At(row.Observed, path), row.Observed != nil
}

// includes reports whether a value read from AWS contains everything that was sent. It does not
// test for equality, because AWS adds fields and reorders lists.
func includes(live, sent any) bool {
	switch sent := sent.(type) {
	case *value.Object:
		members, ok := live.(*value.Object)
		return ok && !slices.ContainsFunc(sent.Keys(), func(name string) bool { return !includes(members.Value(name), sent.Value(name)) })
	case []any:
		elements, ok := live.([]any)
		return ok && !slices.ContainsFunc(sent, func(want any) bool {
			return !slices.ContainsFunc(elements, func(have any) bool { return includes(have, want) })
		})
	}
	return live != nil && plan.Equal(nil, live, sent)
}
