package corpus

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// A resource is a resource in state.
type resource struct {
	stack, region, logicalID string
	row                      *state.Resource
}

func (r resource) id() string               { return r.row.PhysicalID }
func (r resource) has(property string) bool { return r.row.Properties.Has(property) }
func (r resource) property(name string) any { return r.row.Properties.Value(name) }
func (r resource) text(name string) string  { s, _ := value.Text(r.property(name)); return s }
func (r resource) byCloudControl() bool     { return r.row.ProvisionedBy == state.ByCloudControl }
func (r resource) String() string {
	return fmt.Sprintf("%s %s (%s)", r.stack, r.logicalID, r.row.ResourceType)
}

func (r resource) texts(name string) (all []string) {
	for _, v := range r.row.Properties.List(name) {
		s, _ := value.Text(v)
		all = append(all, s)
	}
	return all
}

// pick returns the named properties.
func (r resource) pick(names ...string) *value.Object {
	o := &value.Object{}
	for _, name := range names {
		if v, ok := r.row.Properties.Get(name); ok {
			o.Set(name, v)
		}
	}
	return o
}

// only returns the named fields of each object in a list property.
func (r resource) only(name string, members ...string) []any {
	var all []any
	for _, v := range r.row.Properties.List(name) {
		o := &value.Object{}
		for _, m := range members {
			if w, ok := v.(*value.Object).Get(m); ok {
				o.Set(m, w)
			}
		}
		all = append(all, o)
	}
	return all
}

// isPhysical reports whether the resource has a physical counterpart in the account.
func (r resource) isPhysical() bool {
	typ := r.row.ResourceType
	return !strings.HasPrefix(typ, "Custom::") && !strings.HasPrefix(typ, "AWS::CloudFormation::")
}

// probe returns the AWS CLI probe for the resource, or false if there is none.
func (r resource) probe() (p probe, ok bool) {
	if r.byCloudControl() {
		return cloudControl(r.row.ResourceType), true
	}
	p, ok = probes[r.row.ResourceType]
	return p, ok
}

// A listing is a query for all resources of a type in a region, with its expected result.
type listing struct {
	args   []string
	region string
	key    string
	want   map[string]any // the expected fields of each listed resource, by ID
}

// listings returns one AWS CLI list query for each type and region among the resources. The
// predicate selects the resources that each query is expected to find.
func listings(all []resource, exists func(resource) bool) []*listing {
	var lists []*listing
	for _, r := range all {
		p, ok := r.probe()
		if !ok || p.list == nil {
			continue
		}
		region := r.region
		if p.global {
			region = "us-east-1"
		}
		i := slices.IndexFunc(lists, func(l *listing) bool { return l.region == region && slices.Equal(l.args, p.list) })
		if i < 0 {
			lists = append(lists, &listing{p.list, region, p.key, map[string]any{}})
			i = len(lists) - 1
		}
		id := r.id()
		if p.id != nil {
			id = p.id(r)
		}
		if id != "" && exists(r) {
			lists[i].want[id] = nil
			if p.want != nil {
				lists[i].want[id] = p.want(r)
			}
		}
	}
	return lists
}

// checkListings runs AWS CLI list queries, and returns how the listed resources differ from the
// expected ones.
func (c *awsCLI) checkListings(lists []*listing, foreign func(id string) bool) (faults []string) {
	for _, l := range lists {
		got, err := c.run(l.region, l.args)
		if err == nil {
			err = l.compare(got, foreign)
		}
		if err != nil {
			faults = append(faults, fmt.Sprintf("aws %s in %s: %v", strings.Join(l.args, " "), l.region, err))
		}
	}
	return faults
}

func (l *listing) compare(got any, foreign func(id string) bool) error {
	listed := map[string]any{}
	list, _ := got.([]any)
	for _, v := range list {
		id, _ := value.Text(v)
		if o, ok := v.(*value.Object); ok {
			id = o.String(l.key)
		}
		if !foreign(id) {
			listed[id] = v
		}
	}
	ids, want := slices.Sorted(maps.Keys(listed)), slices.Sorted(maps.Keys(l.want))
	if l.args[0] == "cloudcontrol" && len(ids) == len(want) {
		// Compare only the counts, because for some types the ID in state differs from the
		// identifier that Cloud Control lists.
		return nil
	}
	if !slices.Equal(ids, want) {
		return fmt.Errorf("it lists %q, want %q", ids, want)
	}
	for _, id := range want {
		if fault := firstMismatch(l.want[id], listed[id]); fault != "" {
			return fmt.Errorf("%s: %s", id, fault)
		}
	}
	return nil
}

// maxInspected is the number of resources of each type in an assembly that [awsCLI.inspect] checks in
// detail.
const maxInspected = 2

// inspect describes individual resources with the AWS CLI, and returns the differences from their
// properties in state.
func (c *awsCLI) inspect(all []resource) (faults []string) {
	seen := map[string]int{}
	for _, r := range all {
		p, ok := r.probe()
		if !ok || p.show == nil || seen[r.row.ResourceType] == maxInspected {
			continue
		}
		seen[r.row.ResourceType]++
		for _, check := range p.show(r) {
			got, err := c.run(r.region, check.args)
			if err != nil {
				faults = append(faults, fmt.Sprintf("%s: %v", r, err))
			} else if fault := firstMismatch(check.want, got); fault != "" {
				faults = append(faults, fmt.Sprintf("%s: aws %s: %s", r, strings.Join(check.args, " "), fault))
			}
		}
	}
	return faults
}

// sameText compares scalars as text, numbers by their value.
func sameText(a, b string) bool {
	if strings.EqualFold(a, b) && (strings.EqualFold(a, "true") || strings.EqualFold(a, "false")) || a == b {
		return true
	}
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return errX == nil && errY == nil && x == y
}
