package drifts

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
)

// comparePolicies finds the host's policies that no stack declares and that the baseline lacks. It
// reads the state of all stacks only if the host's own stack leaves one unexplained.
func (in inspector) comparePolicies(ctx context.Context, client *cloud.Client, logicalID string, h host, baseline *state.Audit) (audit, error) {
	a := audit{accepted: &state.Audit{}}
	found, err := h.readUndeclaredPolicies(ctx, client, logicalID)
	if err != nil {
		return a, err
	}
	for _, d := range found {
		d.Undeclared, d.Security = true, true
		if d.Actual = a.withoutGrants(h.row, d); d.Actual == nil {
			continue
		}
		sum := digest(d.Path.String(), unordered(d.Actual))
		if slices.Contains(baseline.Digests, sum) {
			a.accepted.Digests = append(a.accepted.Digests, sum)
			continue
		}
		all, err := in.stacks(ctx)
		if err != nil {
			return a, err
		}
		h.others = all.stacks
		if !h.declaresPolicy(d.Path) && a.add(in.ignore, h.row, d) {
			a.accepted.Digests, a.unread = append(a.accepted.Digests, sum), all.unread
		}
	}
	return a, nil
}

// readUndeclaredPolicies returns the path and the document of each policy that the known stacks lack.
func (h host) readUndeclaredPolicies(ctx context.Context, client *cloud.Client, logicalID string) (found []drift.Difference, err error) {
	spec := catalog.AuditOf(h.row.ResourceType)
	if spec.Owners == nil {
		policies, err := cloud.ReadWith(ctx, client, logicalID, h.row, func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			return awssdk.ReadInlinePolicies(ctx, r, func(name string) bool { return !h.declaresPolicy(drift.Path{spec.Property, name}) })
		})
		for name, document := range policies.All() {
			found = append(found, drift.Difference{Path: drift.Path{spec.Property, name}, Actual: document})
		}
		return found, err
	}
	path := drift.Path{spec.Property}
	if h.declaresPolicy(path) {
		return nil, nil // the policy resource has a check of its own
	}
	policy, seen := client.Audited(logicalID)
	if !seen {
		policy, err = cloud.ReadWith(ctx, client, logicalID, h.row, awssdk.ReadResourcePolicy)
	}
	if err != nil || policy == "" {
		return nil, err
	}
	document, err := value.ParseObject([]byte(policy))
	return []drift.Difference{{Path: path, Actual: document}}, err
}

// declaresPolicy reports whether a resource in state sets the host's Policy, or its Policies.NAME.
func (h host) declaresPolicy(path drift.Path) bool {
	if len(path) == 1 {
		return slices.ContainsFunc(catalog.AuditOf(h.row.ResourceType).Owners, func(fact catalog.Owner) bool {
			return fact.Rule == catalog.Controls && h.owners(fact, nil) != nil
		})
	}
	added := drift.Difference{Path: path[:1], Actual: []any{value.NewObject("PolicyName", path[1])}}
	isOwn := slices.ContainsFunc(ownValues(h.row, "Policies.PolicyName"), func(name any) bool { return strings.EqualFold(text(name), text(path[1])) })
	return isOwn || h.ownerOf(added, nil) != ""
}

// withoutGrants excuses the statements of a policy that a service added for itself. It returns a
// document with the others, or nil if there are none.
func (a *audit) withoutGrants(row *state.Resource, d drift.Difference) any {
	document, _ := d.Actual.(*value.Object)
	facts := catalog.AuditOf(row.ResourceType).Owners
	var others []any
	for _, statement := range valuesAt(document, "Statement") {
		i := slices.IndexFunc(facts, func(fact catalog.Owner) bool { return fact.Rule == catalog.Grants && ownsEntry(fact, row, statement) })
		if i < 0 {
			others = append(others, statement)
			continue
		}
		d.Actual = value.NewObject("Statement", []any{statement})
		a.Excused = append(a.Excused, drift.Excused{Difference: d, Kind: drift.Owned, Owner: facts[i].Feature})
	}
	if others == nil {
		return nil
	}
	return value.NewObject("Statement", others)
}

// unordered formats a value so that the order of its members and elements does not matter. S3
// returns principals in any order.
func unordered(v any) string {
	var parts []string
	switch v := v.(type) {
	case *value.Object:
		for name, member := range v.All() {
			parts = append(parts, strconv.Quote(name)+unordered(member))
		}
	case []any:
		if len(v) == 1 {
			return unordered(v[0])
		}
		for _, element := range v {
			parts = append(parts, unordered(element))
		}
	default:
		return strconv.Quote(text(v))
	}
	slices.Sort(parts)
	return "(" + strings.Join(parts, ",") + ")"
}
