package report

// A span holds the indexes of consecutive elements in the old and new sequences. If matched is set,
// old[i] corresponds to new[i]. If not, the old elements were removed and the new ones added.
type span struct {
	old, new []int
	matched  bool
}

// A pair holds the indexes of an old and a new element.
type pair struct{ old, new int }

// maxAlignment bounds the time and memory of align. If the product of the sequences' lengths
// exceeds it, elements are matched by position.
const maxAlignment = 4_000_000

// align matches two sequences in order, for the greatest total similarity. similarity returns 1 for
// equal elements, and 0 for those that must not be matched.
func align(n, m int, similarity func(i, j int) float32) (spans []span) {
	var next pair
	advance := func(i, j int, matched bool) {
		if next == (pair{i, j}) {
			return
		}
		if spans == nil || spans[len(spans)-1].matched != matched {
			spans = append(spans, span{matched: matched})
		}
		last := &spans[len(spans)-1]
		for ; next.old < i; next.old++ {
			last.old = append(last.old, next.old)
		}
		for ; next.new < j; next.new++ {
			last.new = append(last.new, next.new)
		}
	}
	match := func(i, j int) {
		advance(i, j, false)
		advance(i+1, j+1, true)
	}
	head, tail := 0, 0
	for ; head < min(n, m) && similarity(head, head) == 1; head++ {
		match(head, head)
	}
	for head+tail < min(n, m) && similarity(n-1-tail, m-1-tail) == 1 {
		tail++
	}
	for _, p := range bestMatches(n-head-tail, m-head-tail, func(i, j int) float32 { return similarity(head+i, head+j) }) {
		match(head+p.old, head+p.new)
	}
	for ; tail > 0; tail-- {
		match(n-tail, m-tail)
	}
	advance(n, m, false)
	return spans
}

// bestMatches finds a weighted longest common subsequence.
func bestMatches(n, m int, similarity func(i, j int) float32) (matches []pair) {
	if n*m > maxAlignment {
		for i := range min(n, m) {
			if similarity(i, i) > 0 {
				matches = append(matches, pair{i, i})
			}
		}
		return matches
	}
	best := make([][]float32, n+1)
	best[n] = make([]float32, m+1)
	for i := n - 1; i >= 0; i-- {
		best[i] = make([]float32, m+1)
		for j := m - 1; j >= 0; j-- {
			best[i][j] = max(best[i+1][j], best[i][j+1], best[i+1][j+1]+similarity(i, j))
		}
	}
	for i, j := 0, 0; i < n && j < m; {
		switch s := similarity(i, j); {
		case s > 0 && best[i+1][j+1]+s >= best[i][j]:
			matches = append(matches, pair{i, j})
			i, j = i+1, j+1
		case best[i+1][j] >= best[i][j+1]:
			i++
		default:
			j++
		}
	}
	return matches
}

// alignStrings matches only equal elements.
func alignStrings(old, new []string) []span {
	return align(len(old), len(new), func(i, j int) float32 {
		if old[i] == new[j] {
			return 1
		}
		return 0
	})
}
