package review

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/loss"
	"github.com/org/cdkd-action/internal/stackname"
)

// A fact is one reviewable detail of a plan, such as the new value of a property. Pull request
// comments store hashes of encoded facts, so the encoding must not change between releases.
type fact struct {
	label string
	// forms lists the encodings of the fact, any of which may match a reviewed plan. forms[0] is
	// how the current plan encodes it. The others are the encodings that an earlier plan may have
	// used if it did not know the value yet, such as the ARN of a resource that had not been
	// created.
	forms []string
	parts []fact    // smaller facts that together are equivalent to this one
	value *newValue // set if the fact is a new value
}

func form(fields ...string) string { return fmt.Sprintf("%q", fields) }

func newFact(label string, fields ...string) fact {
	return fact{label: label, forms: []string{form(fields...)}}
}

// factsOf returns the facts of a plan and its nested plans.
func factsOf(p *plan.Plan) []fact {
	facts := ownFacts(p)
	for _, child := range p.Children {
		if child.Changed() {
			facts = append(facts, factsOf(child)...)
		}
	}
	return facts
}

func ownFacts(p *plan.Plan) (facts []fact) {
	for _, m := range p.Moves {
		facts = append(facts, newFact(fmt.Sprintf("the move of %s to %s", m.From, m.To), "move", m.From.String(), m.To.String(), m.Type, m.PhysicalID))
	}
	for _, c := range p.Changes {
		if c.Action != plan.NoChange {
			facts = append(facts, resourceFacts(p, c)...)
		}
	}
	for _, l := range loss.Of(p) {
		if c := l.Change; c.Action == plan.Update {
			facts = append(facts, newFact(c.LogicalID+": the risk to its data ("+l.Why+")", "loss", p.Stack, c.LogicalID, l.Why))
		}
	}
	return append(facts, outputFacts(p)...)
}

func resourceFacts(p *plan.Plan, c *plan.Change) (facts []fact) {
	resource := form(p.Stack, c.LogicalID, c.Type)
	label := func(what string) string { return fmt.Sprintf("%s (%s): %s", c.LogicalID, c.Type, what) }
	add := func(what string, fields ...string) {
		facts = append(facts, newFact(label(what), append([]string{resource}, fields...)...))
	}
	property := func(name string, v any) newValue {
		return valueAt(resource+form(name), v, p.Expressions["Resources."+c.LogicalID+"."+name])
	}
	switch action := string(c.Action); {
	// Deleting an old revision, such as a Lambda version, needs no review if the plan creates its
	// successor. Which revision is deleted depends on the order in which pull requests are
	// deployed.
	case c.Gone() && plan.HasHashedLogicalID(c.Type) && hasSuccessor(p, c):
	case c.Gone():
		add(action, action, c.PhysicalID, c.DeletionPolicy)
	case c.Action == plan.Replace, c.Action == plan.MayReplace:
		facts = append(facts, replacementFact(label(action), resource, c))
	}
	if c.Untold {
		add("this template", "untold", hashAll(c.Behind))
	}
	if c.Action == plan.Create || c.Retyped != "" {
		const what = "create with these properties"
		add(what, "create", c.DeletionPolicy, c.UpdateReplacePolicy, form(slices.Sorted(slices.Values(c.Desired.Keys()))...))
		for name, v := range c.Desired.All() {
			facts = append(facts, property(name, v).fact(label(what)))
		}
		return facts
	}
	for _, change := range c.Properties {
		switch {
		case change.Path == "TemplateURL" && c.Type == stackname.NestedType && c.ChildChanged && !c.Untold:
			// Skip the template URL, because the nested stack's own plan lists the actual changes.
		case !change.HasNew:
			add("the removal of "+change.Path, "unset", change.Path)
		default:
			v := property(change.Path, change.New)
			v.provisional = change.Stale
			f := v.fact(label("this value of " + change.Path))
			f.parts = v.edits(change.Path, change.Old)
			facts = append(facts, f)
		}
	}
	for _, a := range c.Attributes {
		add("this "+a.Name, "attribute", a.Name, a.New)
	}
	return facts
}

// replacementFact returns the fact that c replaces a resource, or may. For a new revision, the review of one
// covers the other, because a possible renewal is certain once a deploy has changed a captured value.
func replacementFact(label, resource string, c *plan.Change) fact {
	as := func(action plan.Action) string {
		return form(resource, string(action), c.UpdateReplacePolicy, string(c.Recreate), c.Retyped, c.Restores)
	}
	f := fact{label: label, forms: []string{as(c.Action)}}
	if plan.IsRevision(c.Type) {
		f.forms = append(f.forms, as(plan.Replace), as(plan.MayReplace))
	}
	return f
}

// hasSuccessor reports whether the plan creates a newer revision of resource c, such as a new
// Lambda version of the same function. Their logical IDs differ only in the trailing hash.
func hasSuccessor(p *plan.Plan, c *plan.Change) bool {
	const hashLength = 32 // length of the hash that the CDK appends to the logical ID
	n := len(c.LogicalID) - hashLength
	return n > 0 && slices.ContainsFunc(p.Changes, func(o *plan.Change) bool {
		return o.Action == plan.Create && o.Type == c.Type && strings.HasPrefix(o.LogicalID, c.LogicalID[:n])
	})
}

func outputFacts(p *plan.Plan) (facts []fact) {
	for _, o := range p.Outputs {
		name, label := "Outputs."+o.Name, "this change of output "+o.Name
		if o.Export {
			name = "Exports." + o.Name
		}
		switch expression, known := p.Expressions[name]; {
		case o.Action == plan.Delete:
			facts = append(facts, newFact(label, p.Stack, name, "unset"))
		case o.Unresolved && !known:
			facts = append(facts, newFact(label, p.Stack, name, hashAll(p.Behind)))
		default:
			v := valueAt(form(p.Stack, name), o.New, expression)
			if o.Unresolved {
				v.provisional, v.written = true, expression.Written
			}
			facts = append(facts, v.fact(label))
		}
	}
	// An export whose name is not known until the deploy has no entry in p.Outputs. Use the
	// template expression for its name, which is in p.Behind.
	for _, name := range slices.Sorted(maps.Keys(p.Behind)) {
		if output, ok := strings.CutPrefix(name, "Exports."); ok && plan.Intrinsic(p.Behind[name]) {
			facts = append(facts, newFact("the export name of output "+output, p.Stack, name, "name", plan.HashValue(p.Behind[name])))
		}
	}
	return facts
}

func hashAll(values map[string]any) string {
	o := value.NewObject()
	for name, v := range values {
		o.Set(name, v)
	}
	return plan.HashValue(o)
}
