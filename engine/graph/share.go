package graph

import (
	"maps"
	"sync"
	"time"
)

// A Share limits what several runs do at once, all together. A task that calls no API
// takes no part in it: it may be one that runs others.
type Share struct {
	limit, each int

	mu      sync.Mutex
	running int
	calling map[string]int // tasks under way, by API
	freed   chan struct{}  // closed when a task ends, or more may start
	narrow  map[string]*narrowing
	queued  map[*schedule]map[string]time.Duration // the longest chain with which each run waits, by API
}

// A narrowing is a lower limit of an API that has throttled.
type narrowing struct{ limit int }

// calm is how long an API must not have throttled to get its whole limit back: longer
// than a task waits between two attempts.
const calm = 10 * time.Second

// Throttled halves how many tasks may call an API at once, down to one, so that those
// which wait for another attempt are not crowded out by new ones.
func (s *Share) Throttled(api string) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	n := &narrowing{max(1, s.calling[api]/2)}
	if before := s.narrow[api]; before != nil {
		n.limit = min(n.limit, before.limit)
	}
	s.narrow[api] = n
	time.AfterFunc(calm, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.narrow[api] == n {
			delete(s.narrow, api)
			s.wake()
		}
	})
}

// NewShare shares tasks out: limit at once, and each of them that call the same API; 0
// is no limit.
func NewShare(limit, each int) *Share {
	return &Share{limit: limit, each: each, calling: map[string]int{}, narrow: map[string]*narrowing{}, queued: map[*schedule]map[string]time.Duration{}, freed: make(chan struct{})}
}

// queue notes the tasks with which a run waits, so that other runs let a longer chain go first.
func (s *Share) queue(run *schedule, ids []string) {
	if s == nil {
		return
	}
	longest := map[string]time.Duration{}
	for _, id := range ids {
		api := run.tasks[id].API
		longest[api] = max(longest[api], run.chain[id])
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if maps.Equal(s.queued[run], longest) {
		return
	}
	if s.queued[run] = longest; len(ids) == 0 {
		delete(s.queued, run)
	}
	s.wake()
}

// take tells whether a task of a run may start, and counts it if so.
func (s *Share) take(run *schedule, t Task) bool {
	if s == nil || t.API == "" {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.limit > 0 && s.running >= s.limit || s.each > 0 && s.calling[t.API] >= s.each {
		return false
	}
	if n := s.narrow[t.API]; n != nil && s.calling[t.API] >= n.limit {
		return false
	}
	for other, longest := range s.queued {
		if other != run && longest[t.API] > run.chain[t.ID] {
			return false
		}
	}
	s.running++
	s.calling[t.API]++
	return true
}

// give counts a task that has ended.
func (s *Share) give(t Task) {
	if s == nil || t.API == "" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running--
	s.calling[t.API]--
	s.wake()
}

func (s *Share) wake() {
	close(s.freed)
	s.freed = make(chan struct{})
}

// changed is closed when the next task ends.
func (s *Share) changed() <-chan struct{} {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.freed
}

// Crowded tells whether several tasks are under way, whose attempts should not keep in step.
func (s *Share) Crowded() bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running > 1
}
