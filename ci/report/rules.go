package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/exposure"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// readableRules prepares the IAM and network rules of plan p for display. It formats their
// conditions, and replaces security group IDs with construct paths. It looks for the groups in all
// plans, because a rule can refer to a group in another stack.
func readableRules(rules []exposure.Rule, p *plan.Plan, all ...*plan.Plan) []exposure.Rule {
	groups := map[string]string{}
	for _, root := range all {
		eachPlan(root, func(other *plan.Plan) {
			for _, c := range other.Changes {
				if c.Type != "AWS::EC2::SecurityGroup" {
					continue
				}
				name := "${" + cmp.Or(strings.TrimSuffix(c.Path, "/Resource"), c.LogicalID) + "}"
				if c.PhysicalID != "" {
					groups[c.PhysicalID] = name
				}
				if other == p {
					groups["${"+c.LogicalID+"}"], groups["${"+c.LogicalID+".GroupId}"] = name, name
				}
			}
		})
	}
	rules = slices.Clone(rules)
	for i := range rules {
		r := &rules[i]
		r.Who, r.On = cmp.Or(groups[r.Who], r.Who), cmp.Or(groups[r.On], r.On)
		if r.Condition.Len() > 0 {
			r.Conditions = conditionText(r.Condition)
		}
	}
	return rules
}

func conditionText(condition *value.Object) string {
	var tests []string
	for test, v := range condition.All() {
		v = (&redactor{}).property("", test, v, false)
		values, isList := v.([]any)
		if !isList {
			values = []any{v}
		}
		var texts []string
		for _, one := range values {
			texts = append(texts, unmark(plan.Readable(one)))
		}
		tests = append(tests, test+": "+strings.Join(texts, ", "))
	}
	return strings.Join(tests, "; ")
}

// byPrincipal groups rules by their principal or network peer, in order of first appearance.
func byPrincipal(rules []exposure.Rule) (groups [][]exposure.Rule) {
	index := map[string]int{}
	for _, r := range rules {
		if _, seen := index[r.Who]; !seen {
			index[r.Who], groups = len(groups), append(groups, nil)
		}
		groups[index[r.Who]] = append(groups[index[r.Who]], r)
	}
	return groups
}

func principal(r exposure.Rule) string { return cmp.Or(r.Who, "(no principal)") }

func effect(r exposure.Rule) string {
	switch {
	case r.Deny:
		return "deny"
	case r.Added && !r.Broadens():
		return "still allow"
	}
	return "allow"
}
