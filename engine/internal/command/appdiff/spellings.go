package appdiff

import (
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/analysis/stackdiff"
)

// followSpellings compares again each stack that reads an unchanged value of another stack in a new way, as after
// a switch to weak references. It reports whether it compared any. CloudFormation may replace such a reader.
func (c *comparison) followSpellings() (again bool) {
	if c.rules == plan.CloudFormationRules {
		return false
	}
	for _, s := range compared(c.stacks) {
		if !s.diff.Plan.Changed() && len(s.update.SameValues) == 0 {
			continue
		}
		same := c.sameValues(s)
		if maps.Equal(same, s.update.SameValues) {
			continue
		}
		s.update.SameValues, again = same, true
		if err := c.compare(s); err != nil {
			c.fail(s, err)
		}
	}
	return again
}

// followValues plans the effect of changed outputs, which may separate two reads that seemed equal.
func (c *comparison) followValues() {
	c.followOutputs()
	for range c.stacks { // each round settles at least one more stack
		if !c.followSpellings() {
			return
		}
		c.followOutputs()
	}
}

// An outputOf is the output of a top-level stack that a read returns. The zero value is an unknown one.
type outputOf struct {
	producer *stack
	name     string
}

func (old outputOf) equals(new outputOf) bool {
	return old.producer != nil && old.producer == new.producer && old.producer.diff.KeepsValue(old.name, new.name)
}

// sameValues returns the [stackdiff.Update.SameValues] of a stack.
func (c *comparison) sameValues(s *stack) map[stackdiff.Read]stackdiff.Read {
	old, new := s.reads()
	if maps.Equal(old, new) {
		return nil
	}
	before, after := c.outputsRead(s, old, new)
	steady := func(read stackdiff.Read) bool { return !old[read] || !new[read] || before[read].equals(after[read]) }
	same, candidates := map[stackdiff.Read]stackdiff.Read{}, sorted(new)
	for _, read := range sorted(old) {
		equal := slices.DeleteFunc(slices.Clone(candidates), func(n stackdiff.Read) bool { return !before[read].equals(after[n]) || !steady(n) })
		hasOther := slices.ContainsFunc(equal, func(n stackdiff.Read) bool { return n != read })
		if !hasOther || !steady(read) {
			continue
		}
		for _, member := range append(equal, read) {
			same[member] = equal[0]
		}
	}
	return same
}

// outputsRead resolves a stack's reads before and after the deploy, within its account.
func (c *comparison) outputsRead(s *stack, old, new map[stackdiff.Read]bool) (before, after map[stackdiff.Read]outputOf) {
	before, after = map[stackdiff.Read]outputOf{}, map[stackdiff.Read]outputOf{}
	for _, producer := range compared(c.stacks) {
		if producer.base.account != s.base.account {
			continue
		}
		resolve := func(into map[stackdiff.Read]outputOf, reads map[stackdiff.Read]bool, exports []stackdiff.Export) {
			add := func(read stackdiff.Read, name string) {
				if _, ambiguous := into[read]; ambiguous {
					into[read] = outputOf{}
				} else {
					into[read] = outputOf{producer, name}
				}
			}
			for read := range reads {
				if read.Stack == producer.Name && read.Region == producer.Region && !read.ThroughRole {
					add(read, read.Output)
				}
			}
			for _, e := range exports {
				if read := (stackdiff.Read{Export: e.Name}); reads[read] && e.Stack == producer.Name && producer.Region == s.Region {
					add(read, e.Output)
				}
			}
		}
		base, head := producer.diff.Exports()
		resolve(before, old, base)
		resolve(after, new, head)
	}
	return before, after
}
