package awssdk

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// policiesByName returns the Policies property by policy name.
func policiesByName(props *value.Object) map[string]any {
	out := map[string]any{}
	for _, v := range props.List("Policies") {
		if o, ok := v.(*value.Object); ok {
			out[text(o, "PolicyName")] = o.Value("PolicyDocument")
		}
	}
	return out
}

// swapWithinQuota adds the new policies before it removes the old ones, so that a principal in use
// never lacks a permission. If IAM's quota has no room for both, it removes first.
func swapWithinQuota(ctx context.Context, added, dropped []string, add, drop func(context.Context, string) error) error {
	err := forEach(ctx, added, add)
	full := len(dropped) > 0 && provider.HasCode(err, "LimitExceeded")
	if err != nil && !full {
		return err
	}
	if err := forEach(ctx, dropped, drop); err != nil || !full {
		return err
	}
	return forEach(ctx, added, add)
}

// inlinePolicies defines the API calls that apply the Policies property of a role, user or group.
func (p principal) inlinePolicies() provider.Satellite {
	return provider.Satellite{
		Properties: []string{"Policies"},
		Put: func(ctx context.Context, r *provider.Request) error {
			c, had := iamClient(r.Session), policiesByName(r.Previous)
			want := policiesByName(r.Properties)
			var names []string
			for name, d := range want {
				if old, ok := had[name]; !ok || !value.Equal(old, d) {
					names = append(names, name)
				}
			}
			wanted := slices.Collect(maps.Keys(want))
			var gone []string
			for name := range had {
				// A put under another spelling replaces this policy, so a delete would remove the new one.
				stays := slices.ContainsFunc(wanted, func(other string) bool { return strings.EqualFold(other, name) })
				if !stays {
					gone = append(gone, name)
				}
			}
			return swapWithinQuota(ctx, names, gone,
				func(ctx context.Context, name string) error {
					return p.put(ctx, c, r.PhysicalID, name, documentText(want[name]))
				},
				func(ctx context.Context, name string) error { return p.remove(ctx, c, r.PhysicalID, name) })
		},
	}
}

// managedPolicies defines the API calls that attach and detach the ManagedPolicyArns of a role,
// user or group.
func (p principal) managedPolicies() provider.Satellite {
	return provider.Satellite{
		Properties: []string{"ManagedPolicyArns"},
		Put: func(ctx context.Context, r *provider.Request) error {
			c := iamClient(r.Session)
			want, had := texts(r.Properties, "ManagedPolicyArns"), texts(r.Previous, "ManagedPolicyArns")
			return swapWithinQuota(ctx, difference(want, had), difference(had, want),
				func(ctx context.Context, arn string) error { return p.attach(ctx, c, r.PhysicalID, arn) },
				func(ctx context.Context, arn string) error { return p.detach(ctx, c, r.PhysicalID, arn) })
		},
	}
}

// boundary sets or removes the permissions boundary during an update. CreateRole and CreateUser set
// it for a new principal.
func (p principal) boundary(ctx context.Context, r *provider.Request, d provider.Diff) error {
	switch {
	case !d.Changed("PermissionsBoundary"):
		return nil
	case d.Removed("PermissionsBoundary"):
		return p.deleteBoundary(ctx, iamClient(r.Session), r.PhysicalID)
	}
	return p.putBoundary(ctx, iamClient(r.Session), r.PhysicalID, text(r.Properties, "PermissionsBoundary"))
}

// removeAllPolicies removes all policies from a principal, including unmanaged ones, because IAM
// cannot delete a principal that has any.
func (p principal) removeAllPolicies(ctx context.Context, r *provider.Request) error {
	c := iamClient(r.Session)
	return forEach(ctx, []func() error{
		func() error {
			names, err := p.inline(ctx, c, r.PhysicalID)
			if err != nil {
				return ignoreIAMNotFound(err)
			}
			return forEach(ctx, names, func(ctx context.Context, name string) error { return p.remove(ctx, c, r.PhysicalID, name) })
		},
		func() error {
			arns, err := p.attached(ctx, c, r.PhysicalID)
			if err != nil {
				return ignoreIAMNotFound(err)
			}
			return forEach(ctx, arns, func(ctx context.Context, arn string) error { return p.detach(ctx, c, r.PhysicalID, arn) })
		},
	}, func(_ context.Context, do func() error) error { return do() })
}

// readPolicies adds a principal's policies to props. It omits inline policies that are not in its
// state, because most belong to a separate AWS::IAM::Policy.
func (p principal) readPolicies(ctx context.Context, r *provider.Request, props *value.Object) error {
	c := iamClient(r.Session)
	arns, err := p.attached(ctx, c, r.PhysicalID)
	if err != nil {
		return err
	}
	if len(arns) > 0 {
		// Keep the template's order, so that ordering does not appear as drift.
		recorded := texts(r.Properties, "ManagedPolicyArns")
		kept := slices.DeleteFunc(slices.Clone(recorded), func(a string) bool { return !slices.Contains(arns, a) })
		props.Set("ManagedPolicyArns", value.FromStrings(append(kept, difference(arns, kept)...)))
	}
	var policies []any
	for _, v := range r.Properties.List("Policies") {
		o, _ := v.(*value.Object)
		name := text(o, "PolicyName")
		d, err := p.read(ctx, c, r.PhysicalID, name)
		if provider.HasCode(err, iamGone...) {
			continue
		} else if err != nil {
			return err
		}
		policies = append(policies, value.NewObject("PolicyName", name, "PolicyDocument", decodePolicyDocument(d)))
	}
	if len(policies) > 0 {
		props.Set("Policies", policies)
	}
	return nil
}
