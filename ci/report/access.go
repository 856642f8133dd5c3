package report

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/exposure"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

// access is the IAM and network access that a run grants and takes away, most important first.
type access struct {
	groups    []accessGroup
	described map[accessProperty]bool
}

// An accessGroup holds the lines that some principals have in common.
type accessGroup struct {
	principals []string
	lines      []accessLine
}

// An accessLine is one gain or loss, with resources named by construct path.
type accessLine struct {
	weight     weight
	deny       bool
	what       string
	on         string
	except     bool   // the line applies to all resources but those of on
	outbound   bool   // on is the destination of traffic
	insteadOf  string // the resources on which the principal had these actions before
	policyOf   string // the resource that has the policy, unless on implies it
	conditions string
	// exactConditions tells lines apart whose conditions differ only in hidden values. It is never shown.
	exactConditions string
}

type accessProperty struct{ account, region, stack, logicalID, property string }

// accessOf computes the access changes of an unredacted run.
func accessOf(run *result.Run) access {
	a := access{described: map[accessProperty]bool{}}
	names := &accessNames{run: run}
	// A principal's routine lines form a group of their own, which can be folded.
	type holder struct {
		name    string
		routine bool
	}
	var principals []holder
	lines := map[holder][]accessLine{}
	for _, s := range run.Stacks {
		eachPlan(s.Plan, func(p *plan.Plan) {
			for _, effects := range byChange(exposure.Effects(p)) {
				a.describe(p, effects[0].Change)
				for name, line := range names.in(p).lines(effects) {
					who := holder{name + run.Apart(s), line.weight == gainsRoutine}
					if lines[who] == nil {
						principals = append(principals, who)
					}
					lines[who] = append(lines[who], line)
				}
			}
		})
	}
	position := map[string]int{}
	for _, who := range principals {
		own := mergeLines(lines[who])
		key := fmt.Sprint(own)
		if i, seen := position[key]; seen {
			a.groups[i].principals = append(a.groups[i].principals, who.name)
		} else {
			position[key], a.groups = len(a.groups), append(a.groups, accessGroup{[]string{who.name}, own})
		}
	}
	slices.SortStableFunc(a.groups, func(x, y accessGroup) int { return cmp.Compare(x.lines[0].weight, y.lines[0].weight) })
	return a
}

func (a access) describe(p *plan.Plan, c *plan.Change) {
	for _, property := range c.Properties {
		if exposure.Describes(c, property) {
			a.described[accessProperty{p.Account, p.Region, p.Stack, c.LogicalID, property.Path}] = true
		}
	}
}

// explains reports whether the access changes say all that changes in a property. p and c may be
// redacted copies.
func (a access) explains(p *plan.Plan, c *plan.Change, property string) bool {
	return a.described[accessProperty{p.Account, p.Region, p.Stack, c.LogicalID, property}]
}

// gainers returns the principals whose weightiest line is in a range, most important first.
func (a access) gainers(from, to weight) (principals []string) {
	for _, g := range a.groups {
		if w := g.lines[0].weight; from <= w && w <= to {
			principals = append(principals, g.principals...)
		}
	}
	return principals
}

// byChange splits effects, which are in the order of their changes, into those of each change.
func byChange(effects []exposure.Effect) (all [][]exposure.Effect) {
	for i, e := range effects {
		if i == 0 || e.Change != effects[i-1].Change {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], e)
	}
	return all
}

// maxRepeatedActions is the number of actions above which a grant that only follows a resource to its
// successor counts them instead.
const maxRepeatedActions = 2

// lines yields the principal and the line for each effect of one change.
func (n planNames) lines(effects []exposure.Effect) iter.Seq2[string, accessLine] {
	return func(yield func(string, accessLine) bool) {
		for i, e := range effects {
			if e.Form == exposure.Outbound { // the sender gains access, not the destination
				effects[i].Who, effects[i].On, effects[i].Target = cmp.Or(e.On, e.Target), e.Who, ""
			}
		}
		effects, previous := pairSuccessors(effects)
		for i, e := range effects {
			line, shown := n.line(e)
			if before, moved := previous[i]; moved {
				line = n.switched(line, e, before)
			}
			if shown && !yield(n.principal(e), line) {
				return
			}
		}
	}
}

// switched completes the line of a grant that was on other resources before.
func (n planNames) switched(line accessLine, e exposure.Effect, before exposure.Effect) accessLine {
	switch line.insteadOf = n.list(before); {
	case line.insteadOf != line.on:
	case n.succeeded(before.On):
		line.on, line.insteadOf = "the new "+line.on, "the one it replaces"
	default:
		line.insteadOf = "the current one"
	}
	if line.weight < gainsControl || !allUnknown(e.On) || !n.succeeded(before.On) {
		return line
	}
	line.weight = gainsExpected
	if actions := len(e.Actions()); actions > maxRepeatedActions {
		line.what = "the same " + amount.Of(actions, "action")
	}
	return line
}

// pairSuccessors removes each loss whose principal gains the same actions on other resources. previous
// holds those losses, by the index of the gain in rest.
func pairSuccessors(effects []exposure.Effect) (rest []exposure.Effect, previous map[int]exposure.Effect) {
	type grant struct{ who, what, target, conditions string }
	unpaired := map[grant]int{}
	previous = map[int]exposure.Effect{}
	for _, e := range effects { // gains come before losses
		key := grant{e.Who, e.What, e.Target, exactConditions(e)}
		switch i, found := unpaired[key]; {
		case e.Deny || e.On == "":
		case e.Broadens():
			unpaired[key] = len(rest)
		case !e.Added && found && rest[i].On != e.On:
			previous[i] = e
			delete(unpaired, key)
			continue
		}
		rest = append(rest, e)
	}
	return rest, previous
}

// allUnknown reports whether each resource in a list is known only after the deploy.
func allUnknown(resources string) bool {
	return !slices.ContainsFunc(strings.Split(resources, ", "), func(r string) bool { return !strings.HasPrefix(r, "${") })
}

// line describes an effect. A rule that is deleted together with its target is not shown.
func (n planNames) line(e exposure.Effect) (_ accessLine, shown bool) {
	line := accessLine{weight: n.own.weightOf(e), deny: e.Deny, what: n.actions(e), on: n.list(e), exactConditions: exactConditions(e)}
	_, line.except = e.Resources()
	line.outbound = e.Form == exposure.Outbound
	if line.weight == loses && !e.Added {
		if e.Change.Action == plan.Delete && n.deleted(cmp.Or(e.Target, e.On), anyResource) {
			return line, false
		}
		if n.deleted(e.Who, isPrincipal) {
			return accessLine{weight: loses, what: "all access (deleted)"}, true
		}
	}
	switch target := n.name(e.Target, anyResource); {
	case e.Who == "": // the principal names the target
	case e.On == "":
		line.on = target
	case !n.allWithin(e.On, target):
		line.policyOf = target
	}
	line.conditions = n.conditions(e.Condition)
	return line, true
}

func exactConditions(e exposure.Effect) string {
	if e.Condition.Len() == 0 {
		return ""
	}
	return value.JSON(e.Condition)
}

// mergeLines sorts one principal's lines, and joins those that differ only in their resources.
func mergeLines(lines []accessLine) (merged []accessLine) {
	slices.SortStableFunc(lines, func(x, y accessLine) int { return cmp.Compare(x.weight, y.weight) })
	seen, position := map[accessLine]bool{}, map[accessLine]int{}
	for _, line := range lines {
		if seen[line] {
			continue
		}
		seen[line] = true
		key := line
		key.on = ""
		listsResources := line.on != "" && !line.except && line.insteadOf == ""
		if i, found := position[key]; found && listsResources {
			merged[i].on += ", " + line.on
			continue
		}
		if listsResources {
			position[key] = len(merged)
		}
		merged = append(merged, line)
	}
	return merged
}

// actionList lists IAM actions with the weightiest first, and names each service once:
// "s3:DeleteObject, GetObject; kms:Decrypt".
func actionList(actions []string) string {
	slices.SortStableFunc(actions, func(x, y string) int { return cmp.Compare(actionWeight(x), actionWeight(y)) })
	var services []string
	position := map[string]int{}
	for _, action := range actions {
		service, name, qualified := strings.Cut(action, ":")
		if i, seen := position[service]; seen && qualified {
			services[i] += ", " + name
			continue
		}
		if qualified {
			position[service] = len(services)
		}
		services = append(services, action)
	}
	return strings.Join(services, "; ")
}
