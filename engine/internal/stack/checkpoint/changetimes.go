package checkpoint

import (
	"maps"
	"sync"
	"time"
)

// ChangeTimes holds a time of this run for each of some logical IDs. It is not stored. The zero value is
// empty, and it is safe for concurrent use.
type ChangeTimes struct {
	mu    sync.Mutex
	times map[string]time.Time
}

// Note sets the time of the logical IDs to now.
func (c *ChangeTimes) Note(logicalIDs ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.times == nil {
		c.times = map[string]time.Time{}
	}
	for _, id := range logicalIDs {
		c.times[id] = time.Now()
	}
}

// All returns a copy of the times, by logical ID.
func (c *ChangeTimes) All() map[string]time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.times)
}
