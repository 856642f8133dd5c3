package cloud

import (
	"maps"
	"slices"
	"unicode/utf8"
)

// This file divides a bucket's keys into ranges that can be listed at once. S3 does not say how the keys are
// distributed, so the bounds are guesses. A bad guess costs a request, but the ranges always cover the same keys.

const maxKeyBytes = 1024

// A keyRange is a part of a listing that has not been read yet.
type keyRange struct {
	after string  // the range excludes this key; "" means the start of the listing
	until string  // the range includes this key; "" means the end of the listing
	token *string // continues a listing, and then replaces after
	// sample has the sorted keys of the page that ends where the range begins. Without it, the range stays whole.
	sample []string
}

func (r keyRange) endsBefore(key string) bool { return r.until != "" && r.until < key }

func (r keyRange) extendsBeyond(key string) bool { return r.until == "" || r.until > key }

// divide splits ranges, so that there are up to extra more of them. It keeps their order.
func divide(ranges []keyRange, extra int) (divided []keyRange) {
	for i, r := range ranges {
		remaining := len(ranges) - i
		share := (extra + remaining - 1) / remaining
		for _, bound := range r.bounds(share) {
			before := r
			before.until = bound
			divided, r = append(divided, before), keyRange{after: bound, until: r.until}
			extra--
		}
		divided = append(divided, r)
	}
	return divided
}

// bounds returns up to n keys inside the range, in ascending order.
func (r keyRange) bounds(n int) (chosen []string) {
	isMalformed := func(key string) bool { return !utf8.ValidString(key) }
	if n == 0 || len(r.sample) == 0 || slices.ContainsFunc(r.sample, isMalformed) {
		return nil
	}
	last := []rune(r.sample[len(r.sample)-1])
	shared := sharedLength([]rune(r.sample[0]), last)
	alphabet := alphabetAt(r.sample, shared)
	// The sample's common prefix has at least a page of keys, so similar prefixes probably have too.
	var guesses []string
	for position := range shared {
		guesses = append(guesses, r.siblings(last, position, alphabet)...)
	}
	if len(guesses) == 0 && shared < len(last) {
		guesses = r.siblings(last, shared, alphabet)
	}
	slices.Sort(guesses)
	n = min(n, len(guesses))
	for i := range n {
		chosen = append(chosen, guesses[(2*i+1)*len(guesses)/(2*n)])
	}
	return chosen
}

// siblings returns the prefixes in the range that agree with a key up to a position, and have a later character
// there. A position whose character is not in the alphabet is taken to be constant.
func (r keyRange) siblings(key []rune, position int, alphabet []rune) (prefixes []string) {
	own, varies := slices.BinarySearch(alphabet, key[position])
	if !varies {
		return nil
	}
	for _, later := range alphabet[own+1:] {
		prefix := string(key[:position]) + string(later)
		if r.extendsBeyond(prefix) && len(prefix) <= maxKeyBytes {
			prefixes = append(prefixes, prefix)
		}
	}
	return prefixes
}

// alphabetAt returns the sorted characters that keys have at a position, or just after it.
func alphabetAt(keys []string, position int) []rune {
	const width = 3
	seen := map[rune]bool{}
	for _, key := range keys {
		rest := []rune(key)[position:]
		for _, c := range rest[:min(width, len(rest))] {
			seen[c] = true
		}
	}
	return slices.Sorted(maps.Keys(seen))
}

func sharedLength(a, b []rune) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
