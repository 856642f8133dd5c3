package drift

import (
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

func (c *comparer) list(shape *schema.Property, at place, want, is []any) any {
	want, is = withoutSystemTags(want), withoutSystemTags(is)
	if isTagList(want) && isTagList(is) {
		return c.tags(at, want, is)
	}
	item := shape.Member("*")
	positional := c.positional(shape, at)
	if positional && len(want) > 0 && scalars(want) {
		return c.sequence(item, at, want, is)
	}
	_, shared := catalog.SharedList(c.typ.Name, at.path.Dotted())
	unordered := shared || (shape != nil && shape.Unordered) || scalars(want)
	ordered := positional || (!unordered && (c.observed || !reorderable(shape, at, want)))
	if ordered && len(want) == len(is) {
		for i := range want {
			is[i] = c.value(item, at.pair(i, is[i]), want[i], is[i])
		}
		return is
	}

	gaps := len(c.Gaps)
	m := c.match(item, at, want, is)
	// Any element that AWS returned could be the secret in plaintext.
	whole := at
	whole.secret = containsSecret(want)
	if at.inPolicy && at.name() == "Statement" && c.observed {
		// A baseline can lack a declared statement, which a revert must not remove.
		m.added = slices.DeleteFunc(m.added, func(j int) bool { return c.declaresStatement(at.element(0), is[j]) })
	}
	c.excuseElements(item, whole, m)
	if len(m.missing) == 0 && (len(m.added) == 0 || (!c.observed && shape != nil && defaultElements(at, want, pick(is, m.added)))) {
		return m.result()
	}
	if !ordered {
		c.compareChangedElements(item, at, m)
	}
	if len(m.missing)+len(m.added) == 0 {
		return m.result()
	}
	if c.report(whole, c.difference(whole, elements(pick(want, m.missing)), elements(pick(is, m.added)))) {
		m.undo(m.missing, m.added)
	}
	if whole.secret {
		c.Gaps = c.Gaps[:gaps]
	}
	return m.result()
}

// A matching pairs the elements of an expected list with those of a live one, by index.
type matching struct {
	want, is       []any
	partner        map[int]int // from want to is
	missing, added []int       // the elements without a partner that are still to be reported
	// restored and dropped are the missing and added elements whose change is undone.
	restored, dropped []int
}

func (m *matching) undo(missing, added []int) {
	m.restored, m.dropped = append(m.restored, missing...), append(m.dropped, added...)
}

// result returns the live list. If any change is undone, the expected elements come first, in order.
func (m *matching) result() []any {
	if len(m.restored)+len(m.dropped) == 0 {
		return m.is
	}
	out, used := []any{}, slices.Clone(m.dropped)
	for i, w := range m.want {
		if j, paired := m.partner[i]; paired {
			out, used = append(out, m.is[j]), append(used, j)
		} else if slices.Contains(m.restored, i) {
			out = append(out, w)
		}
	}
	for j, v := range m.is {
		if !slices.Contains(used, j) {
			out = append(out, v)
		}
	}
	return out
}

// match pairs the elements that are equal. It modifies is.
func (c *comparer) match(item *schema.Property, at place, want, is []any) *matching {
	m, taken := &matching{want: want, is: is, partner: map[int]int{}}, make([]bool, len(is))
	for _, i := range mostSpecificFirst(want) {
		for j := range is {
			j := (i + j) % len(is) // try the same index first
			if taken[j] {
				continue
			}
			try := c.try()
			merged := try.value(item, at.pair(i, is[j]), want[i], is[j])
			if len(try.Differences) == 0 {
				taken[j], m.partner[i], is[j] = true, j, merged
				c.adopt(try)
				break
			}
		}
	}
	for i := range want {
		if _, paired := m.partner[i]; !paired {
			m.missing = append(m.missing, i)
		}
	}
	for j := range is {
		if !taken[j] {
			m.added = append(m.added, j)
		}
	}
	return m
}

// excuseElements excuses added and missing elements one by one, because each can have its own owner.
func (c *comparer) excuseElements(item *schema.Property, at place, m *matching) {
	if !c.check.excuses() {
		return
	}
	m.missing = slices.DeleteFunc(m.missing, func(i int) bool {
		d := c.difference(at, []any{m.want[i]}, nil)
		d.Undeclared = c.observed && !c.declaresElement(item, at, m.want[i])
		excused, undone := c.excuse(at, d)
		if undone {
			m.undo([]int{i}, nil)
		}
		return excused
	})
	m.added = slices.DeleteFunc(m.added, func(j int) bool {
		// An edited statement can look like one that a service adds.
		if at.inPolicy && slices.ContainsFunc(m.missing, func(i int) bool { return sameStatement(m.want[i], m.is[j]) }) {
			return false
		}
		excused, undone := c.excuse(at, c.difference(at, nil, []any{m.is[j]}))
		if undone {
			m.undo(nil, []int{j})
		}
		return excused
	})
}

// identities are the members that tell the elements of a list apart.
var identities = []string{"IndexName", "Name", "Id", "PolicyName", "Region"}

// compareChangedElements reports the differences within each element that changed: the only one, or
// those that kept their identity.
func (c *comparer) compareChangedElements(item *schema.Property, at place, m *matching) {
	sole := len(m.missing) == 1 && len(m.added) == 1
	m.missing = slices.DeleteFunc(m.missing, func(i int) bool {
		was, _ := m.want[i].(*value.Object)
		id := slices.IndexFunc(identities, func(name string) bool { return was.String(name) != "" })
		k := slices.IndexFunc(m.added, func(j int) bool {
			now, _ := m.is[j].(*value.Object)
			return sole || (id >= 0 && was.String(identities[id]) == now.String(identities[id]))
		})
		if k < 0 {
			return false
		}
		j := m.added[k]
		m.partner[i], m.added = j, slices.Delete(m.added, k, k+1)
		m.is[j] = c.value(item, at.pair(i, m.is[j]), m.want[i], m.is[j])
		return true
	})
}

func pick(l []any, indexes []int) (picked []any) {
	for _, i := range indexes {
		picked = append(picked, l[i])
	}
	return picked
}

// equal tells whether two values mean the same.
func (c *comparer) equal(shape *schema.Property, at place, want, is any) bool {
	try := c.try()
	try.check, try.undo, try.request = Check{}, nil, nil
	try.value(shape, at, want, is)
	return len(try.Differences) == 0
}

// try returns a comparer for a trial comparison whose result may be discarded.
func (c *comparer) try() comparer {
	try := *c
	try.Comparison = Comparison{}
	return try
}

// adopt keeps the result of a trial comparison.
func (c *comparer) adopt(try comparer) {
	c.Differences, c.Gaps, c.Excused = append(c.Differences, try.Differences...), append(c.Gaps, try.Gaps...), append(c.Excused, try.Excused...)
}

// mostSpecificFirst returns the indexes of a list, largest element first. Matching in this order
// prevents false drift: a declared element also matches an actual element with additional members,
// so a declared {A} could otherwise use up the only match of a declared {A, B}.
func mostSpecificFirst(l []any) []int {
	order, size := make([]int, len(l)), make([]int, len(l))
	for i, v := range l {
		order[i], size[i] = i, len(value.JSON(v))
	}
	slices.SortStableFunc(order, func(a, b int) int { return size[b] - size[a] })
	return order
}

func elements(l []any) any {
	if l == nil {
		return nil
	}
	return l
}

// tags compares tags one by one.
func (c *comparer) tags(at place, want, is []any) []any {
	expected, read := byKey(want), byKey(is)
	merged := maps.Clone(read)
	var restored []any
	for _, t := range want {
		key, w := tag(t)
		if v, there := read[key]; there {
			merged[key] = c.value(nil, at.member(key), w, v)
		} else if len(is) > 0 && c.withdrawnAttribute(at, key) {
			c.record(at, Excused{Difference: c.difference(at.member(key), w, nil), Kind: Withdrawn})
		} else if c.differ(at.member(key), w, nil) != nil {
			restored = append(restored, t)
		}
	}
	// A list can hold settings in the form of tags, such as LoadBalancerAttributes. The keys that
	// the template does not declare are then defaults that AWS added.
	defaults := !c.observed && at.named(settings...)
	out := []any{}
	for _, t := range is {
		key, v := tag(t)
		if _, known := expected[key]; !known && !defaults {
			d := c.difference(at.member(key), nil, v)
			if c.observed && len(want) > 0 && c.newAttribute(at, key, v) {
				c.record(at, Excused{Difference: d, Kind: New})
			} else if c.report(at.member(key), d) {
				continue
			}
		}
		element := t.(*value.Object).Clone()
		element.Set("Value", merged[key])
		out = append(out, element)
	}
	return append(out, restored...)
}
