package appdiff

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/constraint"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// A claim is the unique value, such as a name, that a resource has before or after the deploy.
type claim struct {
	*resource
	key    constraint.Key
	values *value.Object // the properties that the key reads, in symbolic form
	before bool
}

// claim returns nil unless the resource certainly has a key.
func (r *resource) claim(before bool) *claim {
	// A condition may omit the value, and a dynamic reference is resolved again in each update.
	return r.claimWithout(before, `"Fn::If"`, "{{resolve:")
}

// claimWithout returns nil if the resource declares no key, or if the key's JSON has one of the texts.
func (r *resource) claimWithout(before bool, texts ...string) *claim {
	properties := r.New
	if before {
		properties = r.Old
	}
	if properties == nil || r.Retyped != "" {
		return nil
	}
	key, ok := constraint.KeyOf(r.Type, properties)
	if !ok {
		return nil
	}
	declared := value.JSON(key.Values(properties))
	if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(declared, text) }) {
		return nil
	}
	read := properties
	if key.Excludes == nil {
		read = value.NewObject()
		for _, path := range append([]string{key.Property}, key.Scope...) {
			if v := catalog.At(properties, path); v != nil {
				catalog.SetAt(read, path, v)
			}
		}
	}
	values, _ := value.Stringify(r.In.Symbolic(read, before)).(*value.Object)
	return &claim{r, key, values, before}
}

// A namespace groups the claims that can conflict.
type namespace struct{ service, property, values string }

func (k *claim) namespace() namespace {
	values := k.key.Values(k.values)
	if k.key.Overlaps != nil || k.key.Excludes != nil {
		values = values[1:min(2, len(values))] // the parent, such as a subnet's VPC
	}
	return namespace{restype.Service(k.Type), k.key.Property, value.JSON(values)}
}

func (k *claim) conflicts(other *claim) bool {
	return other != nil && restype.SharesNames(k.Type, other.Type) && k.key.Conflicts(k.values, other.values)
}

// checkKeys reports the written resources that need a unique value while another resource has it.
//
// CloudFormation creates and updates all resources of a stack and its nested stacks before it deletes
// any ("Update behaviors of stack resources" in its user guide; aws/aws-cdk#27094, and #6683 for
// subnets). That also rules out replacing a resource that keeps its name ("Name type").
func (c *comparison) checkKeys(written, all []*resource) {
	var needs []*claim
	services := map[string]bool{}
	for _, r := range written {
		if k := r.claim(false); k != nil && (r.created() || (r.Action == plan.Update && k.isNew())) && !r.FollowsHandler() {
			needs, services[restype.Service(r.Type)] = append(needs, k), true
		}
	}
	if needs == nil {
		return
	}
	claims := map[namespace][]*claim{}
	for _, r := range all {
		if !services[restype.Service(r.Type)] {
			continue
		}
		if k := r.claim(true); k != nil {
			claims[k.namespace()] = append(claims[k.namespace()], k)
		}
	}
	order := c.order()
	for _, k := range needs {
		at := k.namespace()
		for _, other := range claims[at] {
			if k.conflicts(other) && c.reportConflict(k, other, order) {
				break
			}
		}
		claims[at] = append(claims[at], k)
	}
}

// checkOwnName reports a replacement that keeps its name. CloudFormation rejects that before it calls the
// service, so it does not matter what the name is, or whether a handler frees it.
func (c *comparison) checkOwnName(r *resource) (reported bool) {
	if r.Action != plan.Replace {
		return false
	}
	const omitted = `"AWS::NoValue"`
	k, old := r.claimWithout(false, omitted), r.claimWithout(true, omitted)
	keepsName := k != nil && k.key.Names(k.Type) && k.conflicts(old)
	return keepsName && c.reportConflict(k, old, order{})
}

func (r *resource) created() bool { return r.Action == plan.Create || r.Action == plan.Replace }

// isNew reports whether an update edits the properties that the key reads.
func (k *claim) isNew() bool {
	return !plan.Equal(nil, value.Stringify(k.key.Values(k.Old)), value.Stringify(k.key.Values(k.New)))
}

// reportConflict reports that k needs the value of other, unless the deploy may succeed anyway.
func (c *comparison) reportConflict(k, other *claim, o order) (reported bool) {
	if c.mayShare(k, other) {
		return false
	}
	var v constraint.Violation
	if k.owner == other.owner {
		v = c.conflictInStack(k, other)
	} else {
		v = c.conflictBetweenStacks(k, other, o)
	}
	switch {
	case v.Message == "":
		return false
	case c.rules != plan.CloudFormationRules && other.before && other.Action == plan.Replace:
		// The inputs replace and recreate let this engine delete the old resource first.
		k.owner.warn("%s (%s): %s; %s", k.Location(), k.Type, c.env.Mask(v.Message), v.Remedy)
	default:
		v.Cause = constraint.Because("unique-key", other.Location().String())
		c.likelyToFail(k.resource, v)
	}
	return true
}

// mayShare reports whether k's create may succeed although other has its value.
func (c *comparison) mayShare(k, other *claim) bool {
	existing := other.New
	if other.before {
		existing = other.Old
	}
	upserts := k.key.Upserts != nil && k.key.Upserts(k.values, other.values)
	if upserts || (k.key.Idempotent && plan.Equal(nil, k.New, existing)) {
		return true
	}
	leaves := other.before && (other.Action == plan.Delete || other.Action == plan.Replace)
	if deletedFirst := k.key.Yields && leaves && k.In == other.In; deletedFirst && c.rules != plan.CloudFormationRules {
		return true
	}
	if c.rules == plan.CloudFormationRules || k.resource == other.resource || k.owner != other.owner {
		return false
	}
	// Within a stack, this engine deletes some types early, and takes over the resources of others.
	adopts := func(res provider.Resource) bool { return res.Type == k.Type && provider.Drive(res, nil).Adopts() }
	return (k.key.FreedEarly && other.Action == plan.Delete) || slices.ContainsFunc(c.env.Types(), adopts)
}

func (k *claim) conflictWith(other *claim, detail string) string {
	return fmt.Sprintf("%s %s conflicts with %s%s", k.key.Property, k.key.Shown(k.New), other.label(), detail)
}

func (k *claim) chooseAnother() string { return k.key.Alternative(k.New) }

// keeps reports whether the resource of other still has the value that k needs after the deploy.
func (k *claim) keeps(other *claim) bool { return !other.before || k.conflicts(other.claim(false)) }

// conflictInStack covers two resources of one top-level stack. It returns no message if other may give
// up the value first.
func (c *comparison) conflictInStack(k, other *claim) (v constraint.Violation) {
	shape, known := schema.Lookup(other.Type)
	replaced := other.before && other.Action == plan.Replace
	switch {
	case k.resource == other.resource && !replaced:
	case k.resource != other.resource && k.keeps(other):
		return constraint.Violation{Message: k.conflictWith(other, ""), Remedy: k.chooseAnother()}
	case replaced && known && shape.DeleteFirst:
	case k.resource == other.resource && k.key.Names(k.Type):
		v.Message, v.Remedy = "CloudFormation cannot replace a resource that keeps its custom name", "revert the change, or also change "+k.key.Property+k.dataNote()
		if c.rules != plan.CloudFormationRules {
			v.Remedy += ". If cdkd-action deploys the app, replace deletes the old resource first"
		}
	case k.resource == other.resource:
		v.Message = fmt.Sprintf("%s %s conflicts with the current resource, which still exists while it is replaced", k.key.Property, k.key.Shown(k.New))
		v.Remedy = "revert the change, or " + k.chooseUnused()
	case replaced:
		v.Message, v.Remedy = k.conflictWith(other, ", which still exists while it is replaced"), "revert the change, or "+k.chooseUnused()
	case other.Action == plan.Retain:
		v.Message, v.Remedy = k.conflictWith(other, ", which stays in AWS"), c.moveRemedy(k, other)
	case other.Action == plan.Delete:
		v.Message, v.Remedy = k.conflictWith(other, ", which is deleted only after all creates and updates"), c.moveRemedy(k, other)
	case k.Action == plan.Update && other.Action == plan.Update && other.claim(false) != nil && other.claim(false).conflicts(k.claim(true)):
		v.Message = k.conflictWith(other, ", and neither can be updated first")
		v.Remedy = "use two deploys, and give one of them an unused " + k.key.Property + " in the first"
	}
	return v
}

func (k *claim) chooseUnused() string {
	return "choose a value for " + k.key.Property + " that no deployed resource uses"
}

// conflictBetweenStacks covers the resources of two top-level stacks. It returns no message if other's
// stack may free the value first, or if the two may be deployed to different accounts.
func (c *comparison) conflictBetweenStacks(k, other *claim, o order) (v constraint.Violation) {
	from, to := other.owner, k.owner
	sameAccount := from.Account != "" && to.Account != ""
	independent := !o.dependencies.Reaches(from.Key(), to.Key()) && !o.dependencies.Reaches(to.Key(), from.Key())
	later := o.dependencies.Reaches(from.Key(), to.Key()) || (independent && o.position[from] > o.position[to])
	switch {
	case !other.before: // neither is deployed, and the two stacks may be alternatives
	case from.Template == nil && sameAccount:
		v.Message = k.conflictWith(other, ", whose stack is not in the app but stays deployed")
		v.Remedy = k.chooseAnother() + k.dataNote()
		if to.isNew() {
			v.Remedy = fmt.Sprintf("if the stack was renamed, restore its name or set its stackName to %s; otherwise %s", from.Name, k.chooseAnother())
		}
	case from.Template == nil:
	case k.keeps(other) && sameAccount:
		v.Message, v.Remedy = k.conflictWith(other, ""), k.chooseAnother()
	case other.Action == plan.Retain && (later || c.rules == plan.CloudFormationRules):
		v.Message, v.Remedy = k.conflictWith(other, ", which stays in AWS"), c.moveRemedy(k, other)
	case other.Action == plan.Delete && later:
		v.Message, v.Remedy = k.conflictWith(other, ", whose stack is deployed later"), c.moveRemedy(k, other)
	}
	return v
}

// moveRemedy is the remedy if k needs the value of a resource that leaves its template.
func (c *comparison) moveRemedy(k, other *claim) string {
	otherwise := k.chooseAnother() + k.dataNote()
	if other.Action == plan.Delete && !other.HoldsData() {
		otherwise = fmt.Sprintf("%s, or remove %s in an earlier deploy", k.chooseAnother(), other.label())
	}
	sameResource := k.Action == plan.Create && k.Type == other.Type && k.key.Text(k.New) == k.key.Text(other.Old)
	if !sameResource {
		return otherwise
	}
	keep := "restore the construct's ID and location"
	if c.rules != plan.CloudFormationRules {
		keep += fmt.Sprintf(", or add %q: %q to the mapping file if cdkd-action deploys the app", other.Location(), k.Location())
	} else if other.HoldsData() {
		pin := c.pinAdvice(other.owner, other.In.Plan, other.Change, k.Change)
		keep += pin
		if pin == "" {
			otherwise += c.otherChoices()
		}
	}
	return "to keep the existing resource, " + keep + ". Otherwise " + otherwise
}
