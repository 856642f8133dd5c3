package awssdk

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

// Some update calls replace all settings, including one that teams change outside the app, such as the state
// of a rule. An update therefore reads the type's Preserved property, and sends it back.

type updateFunc = func(context.Context, *provider.Request, provider.Diff) (provider.Updated, error)

// preserving wraps the update of a type whose preserved property is a string. read returns the value in AWS, or
// "" if the resource is gone. byDefault is the value of an undeclared property.
func preserving(read func(context.Context, *provider.Request) (string, error), byDefault string, update updateFunc) updateFunc {
	return func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
		property := catalog.Of(r.Type).Preserved
		if d.Changed(property) || r.RevertsDrift || slices.Contains(r.FromSecrets, property) {
			return update(ctx, r, d)
		}
		live, err := read(ctx, r)
		if err := tolerateUnread(r, err); err != nil {
			return provider.Updated{}, err
		}
		if live == "" || live == cmp.Or(text(r.Properties, property), byDefault) {
			return update(ctx, r, d)
		}
		out, err := update(ctx, withPreserved(r, live), d)
		if err == nil && !r.Rollback {
			warn(r, "kept its "+property+", which was set outside the app; "+adviceOnPreserved(r, property))
		}
		return out, err
	}
}

func adviceOnPreserved(r *provider.Request, property string) string {
	if r.Properties.Has(property) {
		return "to restore the app's, run " + advice.Code(revertCommand(r))
	}
	return "to change it, declare it in the app"
}

// revertCommand reverts the drift of only r's resource.
func revertCommand(r *provider.Request) string {
	resource := r.LogicalID
	if stackname.Nested(r.Stack.Name) {
		resource = r.Stack.Name + ":" + resource
	}
	return advice.Command("drift", stackname.Top(r.Stack.Name), "--revert", "--declared-only", "--resource", resource)
}

// withPreserved returns a copy of r that sends a live value. r itself is the source of what state stores.
func withPreserved[V string | *value.Object](r *provider.Request, live V) *provider.Request {
	changed := *r
	changed.Properties = r.Properties.Clone()
	changed.Properties.Set(catalog.Of(r.Type).Preserved, live)
	return &changed
}

// tolerateUnread filters the error of reading a preserved property. A role that may update the resource but
// not read it must still deploy, and the update itself reports a resource that is gone.
func tolerateUnread(r *provider.Request, err error) error {
	if !provider.AccessDenied(err) {
		return ignoreNotFound(err, []string{"ResourceNotFoundException"})
	}
	warn(r, fmt.Sprintf("could not read its %s, so this update overwrites any that was set outside the app: %v", catalog.Of(r.Type).Preserved, err))
	return nil
}
