package drift

import (
	"slices"

	"github.com/org/cdkd-action/engine/schema"
	"github.com/org/cdkd-action/engine/value"
)

func (c *comparer) list(shape *schema.Property, at place, want, is []any) {
	want, is = withoutSystemTags(want), withoutSystemTags(is)
	if isTagList(want) && isTagList(is) {
		c.tags(at, want, is)
		return
	}
	item := shape.Member("*")
	positional := c.positional(shape, at)
	if positional && len(want) > 0 && scalars(want) {
		c.sequence(item, at, want, is)
		return
	}
	ordered := positional || !(shape != nil && shape.Unordered) && !scalars(want) && (c.observed || !reorderable(shape, at, want))
	if ordered && len(want) == len(is) {
		for i := range want {
			c.value(item, at.element(i), want[i], is[i])
		}
		return
	}
	before := len(c.Gaps)
	wanted, found := c.unmatched(item, at, want, is)
	if len(wanted) == 0 && (len(found) == 0 || !c.observed && shape != nil && defaultElements(at, want, found)) {
		return
	}
	if !ordered && len(wanted) == 1 && len(found) == 1 {
		// One element changed: report the differences within it.
		c.value(item, at.element(indexOf(want, wanted[0])), wanted[0], found[0])
		return
	}
	c.differ(at, elements(wanted), elements(found))
	// Hide the values, because any element that AWS returned could be the secret in plaintext.
	if d := &c.Differences[len(c.Differences)-1]; containsSecret(want) {
		d.Expected, d.Actual, d.Hidden = nil, nil, true
		c.Gaps = c.Gaps[:before]
	}
}

// equal tells whether two values mean the same.
func (c *comparer) equal(shape *schema.Property, at place, want, is any) bool {
	try := c.try()
	try.value(shape, at, want, is)
	return len(try.Differences) == 0
}

// try returns a comparer for a trial comparison whose result may be discarded.
func (c *comparer) try() comparer {
	try := *c
	try.Comparison = Comparison{}
	return try
}

// unmatched returns the elements of each list that have no equal in the other.
func (c *comparer) unmatched(item *schema.Property, at place, want, is []any) (wanted, found []any) {
	taken, matched := make([]bool, len(is)), make([]bool, len(want))
	for _, i := range mostSpecificFirst(want) {
		w := want[i]
		for j := range is {
			j := (i + j) % len(is) // try the same index first
			if taken[j] {
				continue
			}
			try := c.try()
			if try.value(item, at.element(i), w, is[j]); len(try.Differences) == 0 {
				taken[j], matched[i] = true, true
				c.Gaps = append(c.Gaps, try.Gaps...)
				break
			}
		}
	}
	for i, w := range want {
		if !matched[i] {
			wanted = append(wanted, w)
		}
	}
	for j, v := range is {
		if !taken[j] {
			found = append(found, v)
		}
	}
	return wanted, found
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

func indexOf(l []any, v any) int {
	for i := range l {
		if value.Equal(l[i], v) {
			return i
		}
	}
	return 0
}

func elements(l []any) any {
	if l == nil {
		return nil
	}
	return l
}

// tags compares tags one by one.
func (c *comparer) tags(at place, want, is []any) {
	read := byKey(is)
	for _, t := range want {
		key, w := tag(t)
		v, there := read[key]
		delete(read, key)
		switch {
		case !there:
			c.differ(at.member(key), w, nil)
		default:
			c.value(nil, at.member(key), w, v)
		}
	}
	if !c.observed && at.named(settings...) {
		// This list holds settings in the form of tags, such as LoadBalancerAttributes. The keys
		// that the template does not declare are defaults that AWS added.
		return
	}
	for _, t := range is {
		key, v := tag(t)
		if _, left := read[key]; left {
			c.differ(at.member(key), nil, v)
		}
	}
}
