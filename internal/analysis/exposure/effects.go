package exposure

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// An Effect is access that one principal gains or loses. For a plain Allow statement, What and On
// list only the actions and resources that differ. Any other rule, such as a Deny or a statement
// with NotAction, is whole, and so is a statement whose conditions change.
//
// An effect that is Added but does not broaden access was already allowed by a wildcard.
type Effect struct {
	Rule
	// Target is the resource that the rule is attached to, or "" if it is attached to the principal.
	// If Who is "", the rule applies to whoever has the policy that Target names.
	Target string
}

// Effects returns the access that a plan's changes grant and take away. It excludes nested stacks.
// It never omits a gain, but may list access that another resource's policy already grants.
func Effects(p *plan.Plan) (all []Effect) {
	remaining := remainingAllowances{plan: p}
	for _, c := range p.Changes {
		var was, is, certain []Effect
		switch {
		case c.Action == plan.Delete:
			was = separate(c, c.Recorded, removedRules(p, c, c.Recorded))
		case c.Action != plan.NoChange && c.Desired != nil:
			before, after := sides(c)
			fillInKnownReferences(c, after)
			old, current := rulesOfSides(c, before, after)
			was, is = separate(c, before, old), separate(c, after, current)
			certain = separate(c, after, slices.Concat(indirectRules(p, c), openRoute(p, c), lostDefaultEgress(p, c)))
		}
		all = append(all, gains(was, is)...)
		all = append(all, certain...)
		all = append(all, separate(c, nil, disclosedSecrets(p, c))...)
		all = append(all, losses(was, is, &remaining)...)
	}
	return slices.DeleteFunc(all, func(e Effect) bool { return e.Who == accountEndpointPrefix+p.Account || e.isPlaceholder() })
}

// fillInKnownReferences resolves what it can of the edited properties. One reference to a new
// resource leaves a whole policy unresolved, and all its statements would seem to change.
func fillInKnownReferences(c *plan.Change, after *value.Object) {
	for _, p := range c.Properties {
		if p.Partial != nil && !p.Propagated && !p.Carried && after.Has(p.Path) {
			after.Set(p.Path, p.Partial)
		}
	}
}

// separate returns one effect for each principal and target of the rules in a resource's properties.
func separate(c *plan.Change, properties *value.Object, rules []Rule) (all []Effect) {
	if len(rules) == 0 {
		return nil
	}
	self, protected := "${"+c.LogicalID+"}", policyTargets(properties)
	for _, r := range rules {
		r.Change = c
		if r.statement == nil {
			r.showFunctionURL(properties)
			all = append(all, Effect{r, targetOf(r, self)})
			continue
		}
		r.hiddenDetails = strings.TrimSuffix(r.hiddenDetails, ", "+protected)
		namesPrincipal := r.statement.Has("Principal") || r.statement.Has("NotPrincipal")
		principals := strings.Split(r.Who, ", ")
		switch {
		case r.statement.Has("NotPrincipal"):
			principals = []string{r.Who}
		// Identities can also attach an existing managed policy themselves, from any stack.
		case c.Type == "AWS::IAM::ManagedPolicy" && c.Action != plan.Create && r.Who != "":
			principals = append(principals, "")
		}
		for _, r.Who = range principals {
			targets := []string{""}
			if namesPrincipal && protected != "" {
				targets = strings.Split(protected, ", ")
			} else if namesPrincipal || r.Who == "" {
				targets = []string{self}
			}
			for _, target := range targets {
				all = append(all, Effect{r, target})
			}
		}
	}
	return all
}

// viaFunctionURL is the property that limits a Lambda permission to calls of the function's URL.
const viaFunctionURL = "InvokedViaFunctionUrl"

// showFunctionURL adds that condition for display. Rules are not compared by it, and anyone can meet it.
func (r *Rule) showFunctionURL(properties *value.Object) {
	v, declared := properties.Get(viaFunctionURL)
	if declared {
		r.Condition = cmp.Or(r.Condition.Clone(), value.NewObject())
		r.Condition.Set(viaFunctionURL, v)
	}
}

// targetOf returns the target of a rule that is not a policy statement.
func targetOf(r Rule, self string) string {
	ofIdentity := r.Who == self || strings.HasPrefix(r.Change.Type, "AWS::IAM::")
	if r.Who != "" && (ofIdentity || r.On != "") {
		return ""
	}
	return self
}

// key identifies an effect, whatever the order of its actions, resources and conditions.
func (e Effect) key() Effect { return Effect{e.Rule.key(), e.Target} }

// A scope is a principal, a target and conditions. Only Allow statements of one scope are compared.
type scope struct{ who, target, conditions, values string }

func (e Effect) scope() scope {
	key := e.Rule.key()
	return scope{e.Who, e.Target, key.Conditions, key.hiddenDetails}
}

func allowancesOf(effects []Effect) map[scope][]*allowance {
	all := map[scope][]*allowance{}
	for _, e := range effects {
		if e.allows != nil {
			all[e.scope()] = append(all[e.scope()], e.allows)
		}
	}
	return all
}

// without returns the effects that others lacks.
func without(effects, others []Effect) (rest []Effect) {
	seen := map[Effect]bool{}
	for _, o := range others {
		seen[o.key()] = true
	}
	for _, e := range effects {
		if key := e.key(); !seen[key] {
			seen[key], rest = true, append(rest, e)
		}
	}
	return rest
}

func gains(was, is []Effect) []Effect {
	added := without(is, was)
	if added == nil {
		return nil
	}
	before := allowancesOf(was)
	gained := reduce(added, func(e Effect, action, resource string) bool { return !covers(before[e.scope()], action, resource) })
	// What is left of a wildcard that is narrowed must be shown, or the wildcard would seem lost entirely.
	kept := reduce(slices.DeleteFunc(added, func(e Effect) bool { return e.allows == nil }), func(e Effect, action, resource string) bool {
		earlier := before[e.scope()]
		listed := slices.ContainsFunc(earlier, func(a *allowance) bool { return a.lists(action, resource) })
		return !listed && covers(earlier, action, resource)
	})
	for i := range kept {
		kept[i].alreadyAllowed = true
	}
	all := append(gained, kept...)
	for i := range all {
		all[i].Added = true
	}
	return all
}

func losses(was, is []Effect, remaining *remainingAllowances) []Effect {
	removed := without(was, is)
	if removed == nil {
		return nil
	}
	after := allowancesOf(is)
	return reduce(removed, func(e Effect, action, resource string) bool {
		return !covers(after[e.scope()], action, resource) && !covers(remaining.of(e), action, resource)
	})
}

// reduce limits the plain Allow statements to the actions and resources that keep accepts. It
// regroups them, so that resources with the same actions share an effect. Other rules stay whole.
func reduce(effects []Effect, keep func(e Effect, action, resource string) bool) (out []Effect) {
	type grant struct {
		first   Effect
		actions map[string][]string // by resource
	}
	var grants []*grant
	byScope := map[scope]*grant{}
	for _, e := range effects {
		if e.allows == nil {
			out = append(out, e)
			continue
		}
		g := byScope[e.scope()]
		if g == nil {
			g = &grant{e, map[string][]string{}}
			byScope[e.scope()], grants = g, append(grants, g)
		}
		for _, resource := range e.allows.resources {
			for _, action := range e.allows.actions {
				if keep(e, action, resource) {
					g.actions[resource] = append(g.actions[resource], action)
				}
			}
		}
	}
	for _, g := range grants {
		position := map[string]int{}
		for _, resource := range slices.Sorted(maps.Keys(g.actions)) {
			e := g.first
			e.What, e.On = strings.Join(slices.Compact(slices.Sorted(slices.Values(g.actions[resource]))), ", "), resource
			if i, seen := position[e.What]; seen {
				out[i].On += ", " + resource
			} else {
				position[e.What], out = len(out), append(out, e)
			}
		}
	}
	return out
}

func (a *allowance) lists(action, resource string) bool {
	return slices.Contains(a.actions, action) && slices.Contains(a.resources, resource)
}

// covers reports whether one of the allowances certainly permits all that action and resource match.
func covers(allowances []*allowance, action, resource string) bool {
	return slices.ContainsFunc(allowances, func(a *allowance) bool { return includes(a.actions, action) && includes(a.resources, resource) })
}

// includes evaluates only a wildcard at the end of a pattern. Elsewhere in an ARN, its meaning depends
// on the segment.
func includes(patterns []string, text string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		prefix, open := strings.CutSuffix(pattern, "*")
		return pattern == text || (open && text != "" && strings.HasPrefix(text, prefix))
	})
}

// remainingAllowances holds what a stack's identity policies allow after the deploy. A statement that
// leaves one policy is no loss if another policy of the same identity has it.
type remainingAllowances struct {
	plan       *plan.Plan
	identities map[string]string // physical IDs, by reference
	byScope    map[scope][]*allowance
}

func (r *remainingAllowances) of(e Effect) []*allowance {
	if e.Target != "" {
		return nil
	}
	if r.byScope == nil {
		r.collect()
	}
	return r.byScope[r.resolved(e).scope()]
}

func (r *remainingAllowances) collect() {
	r.identities = map[string]string{}
	var all []Effect
	for _, c := range r.plan.Changes {
		if !strings.HasPrefix(c.Type, "AWS::IAM::") || c.Desired == nil {
			continue
		}
		if c.Action == plan.NoChange || c.Action == plan.Update {
			r.identities["${"+c.LogicalID+"}"] = c.PhysicalID
		}
		all = append(all, separate(c, c.Desired, rules(c, c.Desired))...)
	}
	for i, e := range all {
		all[i] = r.resolved(e)
	}
	r.byScope = allowancesOf(all)
}

func (r *remainingAllowances) resolved(e Effect) Effect {
	if id := r.identities[e.Who]; id != "" {
		e.Who = id
	}
	return e
}
