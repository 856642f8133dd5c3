package main

import (
	"cmp"
	"slices"

	"github.com/org/cdkd-action/internal/sandbox"
)

// chain returns the critical path: the longest sequence of requests in which each started after the
// previous one ended. With equal latencies, it determines a run's duration.
//
// Requests that were sent one after another count as a sequence even if they do not depend on each
// other, because the purpose is to find missed concurrency.
func chain(log []sandbox.Request) []sandbox.Request {
	answered := slices.Clone(log)
	slices.SortStableFunc(answered, func(a, b sandbox.Request) int { return a.End.Compare(b.End) })
	length, before := make([]int, len(answered)), make([]int, len(answered))
	last := -1
	for i, r := range answered {
		// Extend the longest chain that ended before r started.
		length[i], before[i] = 1, -1
		for j := range i {
			if !answered[j].End.After(r.Start) && length[j] >= length[i] {
				length[i], before[i] = length[j]+1, j
			}
		}
		if last < 0 || length[i] > length[last] {
			last = i
		}
	}
	var longest []sandbox.Request
	for i := last; i >= 0; i = before[i] {
		longest = append(longest, answered[i])
	}
	slices.SortStableFunc(longest, func(a, b sandbox.Request) int { return cmp.Compare(a.Start.UnixNano(), b.Start.UnixNano()) })
	return longest
}
