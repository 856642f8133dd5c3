package plancheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/dynamicref"
)

// unfoundedState applies the rule that state records no value that was neither sent nor read. It
// looks at every save, and so also at the values that a rollback restores.
func (e *evidence) unfoundedState() (violations []string) {
	previous := map[string]*value.Object{}
	seen := map[string]bool{} // the entries so far, by physical ID and properties
	for i, o := range e.states {
		resources, current := o.content.Object("resources"), map[string]*value.Object{}
		final := e.Succeeded && i == len(e.states)-1
		for _, key := range resources.Keys() {
			id, row, old := withoutSuffix(key), resources.Object(key), previous[key]
			if old.String("physicalId") != row.String("physicalId") {
				old = nil
			}
			if o.written && !final && old == nil && hasMark(row, "unready") {
				continue // its create is still in progress
			}
			current[key] = row
			if old != nil && value.Equal(old.Value("properties"), row.Value("properties")) {
				continue
			}
			// The rollback of a replacement returns to a resource that it did not change. The rollback of a
			// table leaves the changes that a read found there, although the previous app lacks them.
			entry := row.String("physicalId") + value.JSON(row.Value("properties"))
			readTable := slices.Concat(e.answers(id, "DescribeTable"), e.answers(id, "DescribeTimeToLive")) != nil
			restoredVersion := e.answers(id, "UpdateSecretVersionStage") != nil // it restores a secret's value without sending it
			returns := seen[entry] && (old == nil || e.created(id) || readTable || restoredVersion)
			seen[entry] = true
			if o.written && !returns {
				violations = append(violations, e.unfoundedValues(id, old, row)...)
			}
		}
		previous = current
	}
	for _, id := range e.after.Keys() {
		violations = append(violations, e.unsentSecrets(id)...)
	}
	slices.Sort(violations)
	return slices.Compact(violations)
}

// unfoundedValues checks the values that are in a resource's entry, but not in its previous one.
func (e *evidence) unfoundedValues(id string, old, row *value.Object) (violations []string) {
	typ, physicalID := row.String("resourceType"), row.String("physicalId")
	if typ == nestedStack {
		return nil
	}
	sources := slices.Concat(e.exchanges(id, physicalID), e.unfinished(id))
	if old == nil {
		sources = append(sources, e.stored[physicalID]...)
	}
	known, unchanged := corpusOf(append(sources, value.NewObject("", physicalID))), leavesOf("", old.Value("properties"))
	accepted := slices.ContainsFunc(e.writes(id), func(c *Call) bool { return !c.Rejected })
	for _, l := range leavesOf("", row.Value("properties")) {
		found := !slices.ContainsFunc(hidden.Split(l.inRequest(), -1), func(part string) bool { return !known.has(part) })
		if isSwitch(l.text) {
			found = found || accepted
		}
		if l.path == ".TimeToLiveSpecification.Enabled" && l.text == "true" {
			found = found || slices.ContainsFunc(e.answers(id, "DescribeTimeToLive"), func(out *value.Object) bool {
				return out.Object("TimeToLiveDescription").String("TimeToLiveStatus") == "ENABLED"
			})
		}
		// A deploy can encrypt or decrypt a stored response without a request.
		found = found || slices.ContainsFunc(unchanged, func(was leaf) bool {
			return was.path == l.path && dynamicref.MayDecryptAlike(was.text, l.text)
		})
		if !found && !slices.Contains(unchanged, l) && !l.needsNoRequest(e.created(id)) {
			violations = append(violations, fmt.Sprintf("%s (%s): state records %s = %q, which was neither sent nor read", id, typ, l.path[1:], l.text))
		}
	}
	return violations
}

// isSwitch reports whether a value is one that APIs often express as a word, by the choice of the
// operation or by omission. Any accepted write is evidence for it.
func isSwitch(text string) bool { return text == "true" || text == "false" || text == "0" }

// answers returns the responses to a resource's successful calls of an operation.
func (e *evidence) answers(id, operation string) (all []*value.Object) {
	for _, c := range e.calls {
		own := c.Stack == e.Name && withoutSuffix(c.LogicalID) == id
		if own && c.Operation == operation && !c.Failed {
			all = append(all, c.Output)
		}
	}
	return all
}

// exchanges returns the requests and responses for a resource, except those that AWS rejected.
func (e *evidence) exchanges(id, physicalID string) (all []*value.Object) {
	for _, c := range e.calls {
		own := c.Stack == e.Name && withoutSuffix(c.LogicalID) == id
		if c.LogicalID == "" && !c.isWrite() && physicalID != "" {
			own = strings.Contains(value.JSON(c.Input)+value.JSON(c.Output), physicalID)
		}
		if own && !c.Rejected {
			all = append(all, c.Input, c.Output)
		}
	}
	return all
}

// unsentSecrets checks the masked properties, whose values state does not show. One that refers to a
// resource which this deploy created has a new value, so more than the resource's tags must be sent.
func (e *evidence) unsentSecrets(id string) (violations []string) {
	row := e.after.Object(id)
	sent := slices.ContainsFunc(e.writes(id), func(c *Call) bool { return !c.Rejected && !strings.Contains(strings.ToLower(c.Operation), "tag") })
	if sent || !e.Succeeded || row.String("resourceType") == nestedStack {
		return nil
	}
	for name, v := range row.Object("properties").All() {
		if !strings.Contains(value.JSON(v), mask) {
			continue
		}
		sources := references(e.resource(id).Object("Properties").Value(name))
		if i := slices.IndexFunc(sources, e.created); i >= 0 {
			violations = append(violations, fmt.Sprintf("%s (%s): state records %s, but its value from the new %s was not sent", id, row.String("resourceType"), name, sources[i]))
		}
	}
	return violations
}

func (e *evidence) created(id string) bool {
	creates := slices.ContainsFunc(e.planned(id), func(c Change) bool { return c.Action == plan.Create || c.Action == plan.Replace })
	return creates && len(e.writes(id)) > 0
}
