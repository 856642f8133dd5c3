// Package exposure finds the IAM permission and network access changes in a plan.
//
// It recognizes policy documents in any property, policy attachments, security group rules and
// network ACL entries. It compares statements individually, so reordering is not a change. It does
// not evaluate policies: an added statement may grant access that a wildcard already granted. [Of]
// returns whole rules, for approvals; [Effects] reduces them to what a reader needs. The
// package is pure, and shows anything that it cannot interpret instead of omitting it. An Fn::If is
// judged on each of its branches.
package exposure

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/stackname"
)

// A Kind distinguishes permissions from network rules.
type Kind string

// The kinds of rule.
const (
	Permission Kind = "permission"
	Network    Kind = "network"
)

// A Rule is a permission or network rule that a plan adds or removes.
type Rule struct {
	Change *plan.Change
	Kind   Kind
	Added  bool // true if the plan adds the rule, false if it removes it
	Deny   bool // true if the rule denies access, false if it allows access

	Who        string // IAM principals, or the other end of a network rule, such as a CIDR block
	What       string // actions, or protocol and ports
	On         string // the target resources; "" means the resource that has the rule
	Conditions string // the condition operators and keys, without their values
	// Condition maps each operator and key in Conditions to its values, which are not redacted. It
	// may be nil.
	Condition *value.Object
	// Form and Operand hold the facts that What puts into words.
	Form    Form
	Operand string

	// hiddenDetails holds details that are compared but not displayed, such as condition values and the
	// resources that a policy is attached to.
	hiddenDetails  string
	statement      *value.Object // nil unless the rule is a policy statement
	allows         *allowance    // nil unless the rule is a plain Allow statement
	external       bool          // Who describes someone outside the account
	alreadyAllowed bool          // the change only narrows or regroups earlier rules
}

// key returns a form of the rule for use as a map key. Rules that list the same principals,
// actions, resources and conditions in a different order have the same key.
func (r Rule) key() Rule {
	r.Condition, r.statement, r.allows, r.Operand, r.external = nil, nil, nil, "", false
	for _, text := range []*string{&r.Who, &r.What, &r.On, &r.Conditions, &r.hiddenDetails} {
		*text = strings.Join(slices.Sorted(strings.SplitSeq(*text, ", ")), ", ")
	}
	return r
}

// Broadens reports whether the change grants more access.
func (r Rule) Broadens() bool { return r.Added != r.Deny && !r.alreadyAllowed }

// Public reports whether a rule allows access to everyone.
func (r Rule) Public() bool {
	if r.Deny || r.restricted() || strings.HasPrefix(r.What, string(Outbound)) {
		return false
	}
	return slices.ContainsFunc(strings.Split(r.Who, ", "), func(who string) bool {
		switch who {
		case "*", "AWS:*", "0.0.0.0/0", "::/0":
			return true
		}
		return false
	})
}

// restricted reports whether a rule has a condition that some callers cannot meet.
func (r Rule) restricted() bool {
	for test, v := range r.Condition.All() {
		switch values := strings.Split(texts(v), ", "); strings.ToLower(test) {
		case "bool aws:securetransport", strings.ToLower(viaFunctionURL), templateCondition, changedInput:
		case "ipaddress aws:sourceip":
			if !slices.Contains(values, "0.0.0.0/0") && !slices.Contains(values, "::/0") {
				return true
			}
		default:
			return true
		}
	}
	return r.Conditions != "" && r.Condition == nil
}

// Of returns the rules that a plan adds or removes, starting with the changes that grant more
// access. It excludes nested stacks.
func Of(p *plan.Plan) []Rule {
	var out []Rule
	for _, c := range p.Changes {
		switch {
		case c.Action == plan.Delete:
			out = append(out, removedRules(p, c, c.Recorded)...)
		case c.Action != plan.NoChange && c.Desired != nil:
			out = append(out, slices.Concat(difference(c), indirectRules(p, c))...)
		}
		out = append(out, disclosedSecrets(p, c)...)
	}
	out = slices.DeleteFunc(out, func(r Rule) bool { return r.Who == accountEndpointPrefix+p.Account })
	slices.SortStableFunc(out, func(a, b Rule) int { return cmp.Compare(rank(a), rank(b)) })
	return out
}

// indirectRules returns the access that c may grant although the text of its rules stays the same.
func indirectRules(p *plan.Plan, c *plan.Change) []Rule {
	return slices.Concat(dependentRules(p, c), rulesOfChangedInputs(c), rulesOfChangedCondition(p, c), roleAndAuthChanges(p, c), liftedRestriction(c))
}

// Beyond returns the rules in p that grant more access and that an earlier plan for the same stack
// did not have.
func Beyond(p, earlier *plan.Plan) []Rule {
	shown := map[Rule]bool{}
	for _, r := range Of(earlier) {
		r.Change = p.Change(r.Change.LogicalID)
		shown[r.key()] = true
	}
	return slices.DeleteFunc(Of(p), func(r Rule) bool { return !r.Broadens() || shown[r.key()] })
}

func rank(r Rule) int {
	switch {
	case r.Broadens() && r.Public():
		return 0
	case r.Broadens():
		return 1
	}
	return 2
}

// removedRules returns the rules that disappear when c's resource is deleted. A deny rule is
// included only if the resource that it applies to remains, such as a bucket whose policy is
// deleted.
func removedRules(p *plan.Plan, c *plan.Change, properties *value.Object) (out []Rule) {
	stays := func(id string) bool {
		return id != "" && !slices.ContainsFunc(p.Changes, func(o *plan.Change) bool { return o != c && o.Action == plan.Delete && o.PhysicalID == id })
	}
	guards := (strings.HasSuffix(c.Type, "Policy") && slices.ContainsFunc(strings.Split(attachedIdentities(c, properties)+", "+policyTargets(properties), ", "), stays)) ||
		stays(cmp.Or(properties.String("SubnetId"), properties.String("NetworkAclId")))
	for _, r := range rules(c, properties) {
		r.Change = c
		if !r.Deny || guards {
			out = append(out, r)
		}
	}
	return out
}

// dependentRules returns the rules that reference a changing property of another resource or a changing
// nested stack output, unless that only follows a replacement. Their effect is known only after the deploy.
func dependentRules(p *plan.Plan, c *plan.Change) (out []Rule) {
	if !slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool { return p.Carried }) {
		return nil
	}
	written := c.Desired.Clone()
	for _, property := range c.Properties {
		if property.Carried && !property.Secret {
			written.Set(property.Path, property.New)
		}
	}
	var changing []string
	// A reference appears in a rule's text as ${ID.Attribute}, or in one of Fn::GetAtt's two JSON
	// forms if it is nested in another intrinsic function.
	changes := func(logicalID, attribute string) {
		dotted := logicalID + "." + attribute
		changing = append(changing, "${"+dotted+"}", value.JSON(dotted), value.JSON([]any{logicalID, attribute}))
	}
	for _, other := range p.Changes {
		for _, property := range other.Properties {
			changes(other.LogicalID, property.Path)
		}
	}
	for _, child := range p.Children {
		id := stackname.Relative(child.Stack, p.Stack)
		for _, name := range p.Change(id).ChangedOutputs(child) {
			changes(id, "Outputs."+name)
		}
	}
	for _, r := range rules(c, written) {
		if slices.ContainsFunc(changing, func(read string) bool { return strings.Contains(r.Who+r.What+r.On+r.hiddenDetails, read) }) {
			r.Change, r.Added = c, !r.Deny
			out = append(out, r)
		}
	}
	return out
}

// roleAndAuthChanges returns the access that is gained when an existing resource switches to
// another IAM role or stops requiring authorization. A switch to a role that the same plan creates
// needs no rule here, because that role's own change lists its permissions.
func roleAndAuthChanges(stack *plan.Plan, c *plan.Change) (out []Rule) {
	for _, p := range c.Properties {
		if isKnownSwitch(c, p.Path) {
			p.New = c.Facts.Evaluated.Value(p.Path)
		}
		to, known := p.New.(string)
		namesRole := opaque(p.New) && (stack.FromTemplates || readsOtherRegion(stack, p.New))
		if namesRole && slices.Contains(catalog.RoleProperties, p.Path) {
			to = plan.Readable(p.New)
			known = !slices.ContainsFunc(stack.Changes, func(role *plan.Change) bool {
				return role.Action == plan.Create && slices.Contains([]string{"${" + role.LogicalID + "}", "${" + role.LogicalID + ".Arn}"}, to)
			})
		}
		// An instance profile has only one role, so treat its Roles list like a Role property.
		if c.Type == "AWS::IAM::InstanceProfile" && p.Path == "Roles" {
			p.Path, to, known = "Role", texts(p.New), true
		}
		hidden, indirect := p.Secret || p.NoEcho, p.Propagated || p.Carried || followsReplacements(c, p)
		switch {
		case c.Action == plan.Create || hidden || indirect || c.KeepsValue(p):
		case slices.Contains(catalog.RoleProperties, p.Path) && known:
			out = append(out, Rule{Change: c, Added: true, Kind: Permission, Who: "${" + c.LogicalID + "}"}.with(Policy, to))
		case p.Path == "AuthorizationType" && p.HasOld && p.Old != "NONE" && (!p.HasNew || mayBe(p.New, "NONE")):
			out = append(out, Rule{Change: c, Added: true, Kind: Network, Who: "*", What: unauthenticated})
		}
	}
	return out
}

// readsOtherRegion reports whether v is an attribute of a [catalog.CrossRegionReader].
func readsOtherRegion(stack *plan.Plan, v any) bool {
	arguments := value.AsList(object(v).Value("Fn::GetAtt"))
	if len(arguments) == 0 {
		return false
	}
	id, _ := arguments[0].(string)
	source := stack.Change(id)
	return source != nil && source.Type == catalog.CrossRegionReader
}

// sides returns the properties that a resource has before and after a create, update or replacement,
// without secrets. before is nil for a new resource.
func sides(c *plan.Change) (before, after *value.Object) {
	before, after = &value.Object{}, &value.Object{}
	for name, v := range c.Desired.All() { // shallow copies suffice, because no value is modified
		before.Set(name, v)
		after.Set(name, v)
	}
	fresh := c.Action == plan.Create || slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool {
		return p.Path == "Type" && p.New == c.Type // a type change creates a new resource
	})
	for _, p := range c.Properties {
		if p.Secret || p.NoEcho || (p.Path == "Type" && p.Replaces) {
			before.Delete(p.Path)
			after.Delete(p.Path)
			continue
		}
		if p.HasOld {
			before.Set(p.Path, separateChangedConditions(p))
		} else {
			before.Delete(p.Path)
		}
		for _, removal := range c.Removals(p) {
			// A property that is removed from the template can still have a value in AWS: its
			// previous value or a default.
			if removal.Path == p.Path && removal.Value != nil {
				after.Set(p.Path, removal.Value)
			}
		}
	}
	evaluateSwitches(c, before, after)
	if c.Type == "AWS::S3::Bucket" && after.Has(publicAccess) && !before.Has(publicAccess) { // a bucket without the property had S3's default, which blocks all public access
		before.Set(publicAccess, &value.Object{})
		for _, name := range blocks {
			before.Object(publicAccess).Set(name, true)
		}
	}
	if fresh {
		return nil, after
	}
	return before, after
}

// rulesOfSides returns the rules of the properties that [sides] returned.
func rulesOfSides(c *plan.Change, before, after *value.Object) (was, is []Rule) {
	was, is = rulesOfBranches(c, before, after)
	if before != nil {
		return was, is
	}
	// A new bucket has no existing access to take away, so its deny rules are not reported.
	if c.Type == "AWS::S3::Bucket" {
		is = slices.DeleteFunc(is, func(r Rule) bool { return r.Deny })
	}
	return nil, is
}

func difference(c *plan.Change) []Rule {
	before, after := sides(c)
	was, is := rulesOfSides(c, before, after)
	var out []Rule
	add := func(rules, others []Rule, added bool) {
		same, alike := map[Rule]bool{}, map[Rule]bool{}
		for _, o := range others {
			same[o.key()] = true
			o.hiddenDetails = ""
			alike[o.key()] = true
		}
		for _, r := range rules {
			if same[r.key()] {
				continue
			}
			if added && r.allowedBy(others) {
				r.alreadyAllowed = true
			}
			r.hiddenDetails = ""
			if added && alike[r.key()] && r.Conditions != "" {
				r.Conditions += " (values changed)"
			}
			r.Change, r.Added = c, added
			out = append(out, r)
		}
	}
	add(is, was, true)
	add(was, is, false)
	return out
}
