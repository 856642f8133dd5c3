package ownership

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/cfn/attribute"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// A resource may be looked up by values that are unknown when its create is planned, such as the
// name of a function's log group. The create-token ledger then stores their expressions, so that a
// run without the app can derive them. That only locates a resource; it does not prove ownership.

// locator returns the [state.Intent.Locator] of a change.
func (in *Intents) locator(ctx context.Context, c *plan.Change) string {
	desired, driver := in.desired.get(), in.cloud.Router().Driver(c.Type)
	r := desired.Resource(c.LogicalID)
	if r == nil || driver == nil || plan.Intrinsic(r.Properties) {
		return ""
	}
	readsResource := func(v any) bool { return desired.Scope.Reads(v) != nil }
	name, needed := driver.Resource().Name, restype.SearchProperties(c.Type)
	if needed == nil && !readsResource(r.Properties.Value(name)) {
		return ""
	}
	properties := &value.Object{}
	for property, v := range c.Desired.All() {
		if property != name && !slices.Contains(needed, property) {
			continue
		}
		if written := r.Properties.Value(property); readsResource(written) {
			v = desired.Scope.Partial(ctx, desired.Scope.Decided(ctx, written), readsResource)
		}
		properties.Set(property, v)
	}
	if in.finder.HasSecret(properties) {
		return ""
	}
	return value.JSON(properties)
}

// locate evaluates the locator of an entry. It returns nil if there is none or a value is unknown.
func (s ledgerSearch) locate(ctx context.Context, entry state.Entry) *value.Object {
	locator, err := value.ParseObject([]byte(entry.Locator))
	if err != nil {
		return nil
	}
	// A reference that remains unresolved makes this template invalid.
	const logicalID = "Located"
	resource := value.NewObject("Type", entry.Type(), "Properties", s.resolveReferences(ctx, locator))
	t, err := template.Parse("locator", []byte(value.JSON(value.NewObject("Resources", value.NewObject(logicalID, resource)))))
	if err != nil {
		return nil
	}
	scope, err := t.Offline(ctx, s.cloud.Environment().StackName, s.stack.Target.Region, s.cloud.Account())
	if err != nil || scope == nil {
		return nil
	}
	properties, err := scope.Properties(ctx, logicalID)
	if err != nil || s.HasSecret(properties) {
		return nil
	}
	// A link between older resources, such as a subnet's association, may be someone else's.
	if restype.IsPart(entry.Type()) && !s.namesPrerequisite(ctx, entry, properties) {
		return nil
	}
	// The search for a rule compares group IDs, so it would miss a rule that has a group's name.
	if entry.Type() == "AWS::EC2::SecurityGroupIngress" && (properties.Has("GroupName") || properties.Has("SourceSecurityGroupName")) {
		return nil
	}
	return properties
}

// namesPrerequisite reports whether properties name a resource that was created for the same plan as entry.
func (s ledgerSearch) namesPrerequisite(ctx context.Context, entry state.Entry, properties *value.Object) bool {
	return slices.ContainsFunc(entry.Prerequisites(), func(logicalID string) bool {
		rows, _ := s.instances(ctx, logicalID)
		return len(rows) == 1 && refmatch.NamesParent(properties, rows[0].PhysicalID)
	})
}

// resolveReferences replaces each Ref and Fn::GetAtt in v whose value is known.
func (s ledgerSearch) resolveReferences(ctx context.Context, v any) any {
	switch v := v.(type) {
	case []any:
		out := make([]any, len(v))
		for i, element := range v {
			out[i] = s.resolveReferences(ctx, element)
		}
		return out
	case *value.Object:
		if resolved, ok := s.resolveReference(ctx, v); ok {
			return resolved
		}
		out := &value.Object{}
		for name, member := range v.All() {
			out.Set(name, s.resolveReferences(ctx, member))
		}
		return out
	}
	return v
}

// resolveReference evaluates a Ref or Fn::GetAtt, if it can have meant only one resource.
func (s ledgerSearch) resolveReference(ctx context.Context, call *value.Object) (v any, ok bool) {
	function, arg, _ := call.Sole()
	if function != "Ref" && function != "Fn::GetAtt" {
		return nil, false
	}
	text, _ := arg.(string)
	logicalID, name, _ := strings.Cut(text, ".")
	if pair, _ := arg.([]any); len(pair) == 2 {
		logicalID, _ = pair[0].(string)
		name, _ = pair[1].(string)
	}
	rows, confirmed := s.instances(ctx, logicalID)
	if !confirmed || len(rows) != 1 {
		return nil, false
	}
	row := attribute.Row{
		Type: rows[0].ResourceType, PhysicalID: rows[0].PhysicalID, Properties: rows[0].Properties, Attributes: rows[0].Attributes,
		Region: s.stack.Target.Region, AccountID: s.cloud.Account(),
	}
	if function == "Ref" {
		return row.Ref(), rows[0].ProvisionedBy != state.ByCloudControl || row.RefNeeds() == ""
	}
	return row.Get(name)
}
