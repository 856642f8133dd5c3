package sim

import (
	"maps"
	"math/rand/v2"
	"testing"
	"time"
)

// An outage starts at the call that its fault targets, and rejects each matching call until the command ends.
// After any other fault, the command's next write of the same file makes up for the failed one.
const (
	denyAll     faultKind = "deny-all"     // AccessDenied
	outage      faultKind = "outage"       // status 500, no effect
	shortOutage faultKind = "short-outage" // like outage, but ends after shortOutageTime
)

// shortOutageTime outlasts the SDK's retries, but not those of a save of state.
const shortOutageTime = 5 * time.Second

// lasts reports whether a fault is still in effect so long after it first struck.
func (k faultKind) lasts(elapsed time.Duration) bool {
	return k == denyAll || k == outage || (k == shortOutage && elapsed < shortOutageTime)
}

// TestOutagesOfTheStateBucketKeepInvariants plays sequences in which a command can no longer write a file, or any
// file, of the state bucket. The final deploy repeats the last release or reverts it, because a stale state file
// goes unnoticed only if it equals the app.
func TestOutagesOfTheStateBucketKeepInvariants(t *testing.T) {
	explore(t, max(*sequenceCount/2, 1), func(seed int) scenario {
		s, r := sequences.Example(seed), rand.New(rand.NewPCG(uint64(seed), 2))
		working := func(a app) app { return a.without(func(id string) bool { return id == brokenID }) }
		before, after := working(s.steps[0].app), app{}
		maps.Copy(before, s.final)
		for _, id := range logicalIDs {
			if v := before[id]; v != "" {
				after[id] = oneOf(r, v[:1], v[:1], v[:1], "c") + map[variant]variant{"0": "1", "1": "0"}[v[1:]]
			}
		}
		maps.Copy(after, oneOf(r, app{}, app{brokenID: "a0"}, app{brokenID: "a0"}))
		removed := oneOf(r, logicalIDs...)
		after = after.without(func(id string) bool { return id == removed })

		kind := oneOf(r, denyAll, outage)
		saves := fault{kind, stateFile, oneOf(r, 0, 1, 1, 2)}
		f := oneOf(r, saves, saves, fault{kind, "pending.json", r.IntN(3)}, fault{kind, string(write), 2 + r.IntN(8)})
		s.steps = []step{{command: "deploy", app: before}, {command: "deploy", app: after, fault: f, noRollback: r.IntN(4) == 0}}
		if r.IntN(4) == 0 {
			s.steps = append(s.steps, step{command: "rollback", fault: oneOf(r, fault{}, f)})
		}
		s.final = oneOf(r, before, working(after), working(after))
		return s
	})
}
