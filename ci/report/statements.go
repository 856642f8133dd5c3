package report

import (
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// sameStatement ignores what means nothing in a policy, such as the order of actions.
func sameStatement(a, b any) bool {
	return plan.Equal(nil, value.NewObject("Statement", []any{a}), value.NewObject("Statement", []any{b}))
}

// unmatched returns the indexes of the statements that others lacks.
func unmatched(statements, others []any) (indexes []int) {
	for i, statement := range statements {
		if !slices.ContainsFunc(others, func(other any) bool { return sameStatement(statement, other) }) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// compareStatements lists the statements that differ, whatever their order. Each is shown
// whole, because an action means little without its effect and resources.
func compareStatements(path string, old, new []any) (out []leaf) {
	for _, i := range unmatched(old, new) {
		out = append(out, leaf{'-', index(path, i), old[i]})
	}
	for _, i := range unmatched(new, old) {
		out = append(out, leaf{'+', index(path, i), new[i]})
	}
	return out
}

// changedStatements returns v without the policy statements that other has in the same
// place, and how many those are. Inline policies are matched by name.
func changedStatements(v, other any) (_ any, omitted int) {
	switch v := v.(type) {
	case *value.Object:
		out := &value.Object{}
		counterpart, _ := other.(*value.Object)
		for name, member := range v.All() {
			n := 0
			if statements, ok := member.([]any); ok && name == "Statement" {
				changed := list(unmatched(statements, counterpart.List(name)), func(i int) any { return statements[i] })
				member, n = changed, len(statements)-len(changed)
			} else {
				member, n = changedStatements(member, counterpart.Value(name))
			}
			out.Set(name, member)
			omitted += n
		}
		return out, omitted
	case []any:
		out := slices.Clone(v)
		others, _ := other.([]any)
		for i, policy := range v {
			if name := policyName(policy); name == "" {
				continue
			} else if j := slices.IndexFunc(others, func(o any) bool { return policyName(o) == name }); j >= 0 {
				changed, n := changedStatements(policy, others[j])
				out[i], omitted = changed, omitted+n
			}
		}
		return out, omitted
	}
	return v, 0
}

func policyName(v any) string {
	policy, _ := v.(*value.Object)
	return policy.String("PolicyName")
}
