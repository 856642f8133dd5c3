package engine

import (
	"testing"
	"testing/synctest"
	"time"
)

// Types whose look-ups were sent together share the first write of the ledger, and
// one that is slow does not hold it back (S-203, S-233).
func TestTogether(t *testing.T) {
	const ms = time.Millisecond
	for name, tt := range map[string]struct {
		prompt, queued []time.Duration // when each type is ready
		want           int
		at             time.Duration
	}{
		"alone":                     {prompt: []time.Duration{100 * ms}, want: 1, at: 100 * ms},
		"a little apart":            {prompt: []time.Duration{0, 8 * ms, 12 * ms}, want: 3, at: 12 * ms},
		"one is slow":               {prompt: []time.Duration{0, 8 * ms, time.Minute}, want: 2, at: straggling},
		"one needs another round":   {prompt: []time.Duration{0, 8 * ms}, queued: []time.Duration{20 * ms}, want: 2, at: 8 * ms},
		"and is ready all the same": {prompt: []time.Duration{0, 8 * ms}, queued: []time.Duration{ms}, want: 3, at: 8 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ready := make(chan *entering, 3)
				for prompt, times := range map[bool][]time.Duration{true: tt.prompt, false: tt.queued} {
					for _, after := range times {
						defer time.AfterFunc(after, func() { ready <- &entering{prompt: prompt} }).Stop()
					}
				}
				start := time.Now()
				if got := len(together(ready, len(tt.prompt))); got != tt.want || time.Since(start) != tt.at {
					t.Errorf("%d types after %s, want %d after %s", got, time.Since(start), tt.want, tt.at)
				}
			})
		})
	}
}
