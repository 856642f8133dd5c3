package dataedit

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// MayAffectOthers reports whether [Stacks.Mark] can find anything in a plan.
func MayAffectOthers(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Changes, func(c *plan.Change) bool {
		invokesHandler := writesDeployment(c) || addsRetention(c)
		return invokesHandler || removesStore(c) || deletesSelection(c)
	})
}

// Mark records what one stack's changes do to other resources. It only reads the other stacks.
func (all Stacks) Mark(s *Stack) {
	for _, c := range s.Changes {
		switch r := (resource{c, s}); {
		case removesStore(c) && !c.Exchange:
			c.Facts.Successor = all.successor(r)
		case writesDeployment(c):
			c.Facts.Prunes = all.prunesMore(r)
		case addsRetention(c):
			c.Facts.ShortensLogs = all.shortensLogs(r)
		case deletesSelection(c):
			c.Facts.Reassigned = all.reassigns(r)
		}
	}
}

// Effect describes what [Stacks.Mark] found about a change, or returns "".
func Effect(c *plan.Change) string {
	switch facts := c.Facts; {
	case facts.Successor != "":
		return "its readers switch to " + facts.Successor + ", which starts empty"
	case PrunesNewPrefix(c):
		return "prunes its new prefix in an existing bucket; set prune to false if others write there"
	case facts.Prunes:
		return "prunes an existing bucket, which deletes the objects that its sources lack; to keep them, " + pruningAdvice(c)
	case facts.ShortensLogs:
		return retentionDays + " may shorten the retention of existing logs"
	}
	return ""
}

// PrunesNewPrefix reports whether the only effect of a deployment is that it turns pruning on under another
// prefix, as a refusal to prune advises.
func PrunesNewPrefix(c *plan.Change) bool {
	edits := func(property string) bool {
		return slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool { return p.Path == property })
	}
	movesToPrefix := edits(keyPrefix) && !mayBeWholeBucket(c.Desired.Value(keyPrefix))
	return c.Facts.Prunes && edits(prune) && movesToPrefix && retainsOldDestination(c.Desired)
}

// RemovesReader reports whether a resource that refers to a store leaves its stack.
func (all Stacks) RemovesReader(store *plan.Change) bool {
	return slices.ContainsFunc(all.resources(func(r resource) bool { return r.Change == store }), func(old resource) bool {
		return all.resources(func(r resource) bool {
			return r != old && r.Gone() && all.refersTo(expression{r.in.Before.Properties(r.Change), r.in}, old, before)
		}) != nil
	})
}

func removesStore(c *plan.Change) bool {
	return c.Gone() && c.HoldsData() && plan.RemovalNeedsConsent(c.Type)
}

// successor names the new, empty store of another type that a reader of a removed store moves to.
func (all Stacks) successor(old resource) string {
	for _, new := range all.resources(func(r resource) bool {
		return r.Action == plan.Create && r.Type != old.Type && r.in.StartsEmpty(r.Change)
	}) {
		if slices.ContainsFunc(all, func(s *Stack) bool { return all.hasMovingReader(s, old, new) }) {
			return name(new.Change)
		}
	}
	return ""
}

// MovesReader reports whether a reader of a removed store moves to a new one.
func (all Stacks) MovesReader(old, new *plan.Change) bool {
	from := all.resources(func(r resource) bool { return r.Change == old })[0]
	to := all.resources(func(r resource) bool { return r.Change == new })[0]
	return slices.ContainsFunc(all, func(s *Stack) bool { return all.hasMovingReader(s, from, to) })
}

// hasMovingReader also counts a stack's outputs as a reader. Unless the stores are two types of one
// service, the reference must keep its place: a function may well drop a store and gain an unrelated one.
func (all Stacks) hasMovingReader(s *Stack, old, new resource) bool {
	alike := old.Type != new.Type && service(old.Type) == service(new.Type)
	reads := func(was, is any, depends bool) bool {
		moves := func(was, is any) bool {
			usedOld := all.refersTo(expression{was, s}, old, before) || (depends && old.dropsName(was, is))
			return usedOld && all.refersTo(expression{is, s}, new, after) && !all.refersTo(expression{is, s}, old, before)
		}
		return (alike && moves(was, is)) || inSamePlace(was, is, moves)
	}
	return reads(s.Before.Outputs, s.After.Outputs, false) || slices.ContainsFunc(s.Changes, func(c *plan.Change) bool {
		return len(c.Properties) > 0 && reads(s.Before.Properties(c), s.After.Properties(c), resource{c, s}.dependsOn(old))
	})
}

func service(typ string) string { return typ[:strings.LastIndex(typ, ":")+1] }

// inSamePlace reports whether any two values with the same path match. Only a Name pairs the elements of lists.
func inSamePlace(old, new any, match func(old, new any) bool) bool {
	if o, ok := old.(*value.Object); ok && !plan.Intrinsic(o) {
		return slices.ContainsFunc(o.Keys(), func(key string) bool { return inSamePlace(o.Value(key), at(new, key), match) })
	}
	list, isList := old.([]any)
	if !isList {
		return match(old, new)
	}
	return slices.ContainsFunc(list, func(was any) bool {
		label, named := at(was, "Name").(string)
		return named && slices.ContainsFunc(value.AsList(new), func(is any) bool { return at(is, "Name") == label && inSamePlace(was, is, match) })
	})
}
