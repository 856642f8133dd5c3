package sim

import (
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A collision is a test case whose app declares resources that exist before its stack does. It has the syntax of a
// [history], with these actions:
//
//	exists WORD...                  someone else creates the resources; comes first
//	wait                            lets an hour pass
//	deploy WORD... [broken=App]     deploys the [colliders] that the words name; with [lateHosts], the plan lacks their hosts
//	rollback
//	destroy
//	finally WORD... [then=import]   deploys without faults, and follows each remedy; comes last
//
// Every collision ends with a destroy, a deploy of all that it has declared, and another destroy, all undisturbed.
type collision history

func (c collision) String() string { return history(c).String() }

func TestRandomCollisionsLeaveExistingResourcesAlone(t *testing.T) {
	explore(t, max(*sequenceCount/2, 1), func(seed int) scenario { return generateCollision(seed) })
}

// TestSavedCollisionsKeepInvariants replays collisions that once violated an invariant.
func TestSavedCollisionsKeepInvariants(t *testing.T) {
	files, err := filepath.Glob("testdata/collisions/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no collisions found: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			c := collision(readHistory(t, file))
			w := simulate(t, t.TempDir(), c)
			if w.violation != nil {
				t.Fatal(w.report(c))
			}
			w.requireFaults(t)
		})
	}
}

func (c collision) simpler() (candidates []scenario) {
	for _, h := range append(history(c).withoutEachWord(), history(c).simpler()...) {
		candidates = append(candidates, collision(h.(history)))
	}
	return candidates
}

func generateCollision(seed int) collision {
	r := rand.New(rand.NewPCG(uint64(seed), 4))
	c := collision{timing: r.IntN(100)}
	do := func(st step, words release) { c.actions = append(c.actions, action{st, words.words()}) }
	all, existing, current := slices.Sorted(maps.Keys(colliders)), release{}, release{}
	var edited []string
	for range oneOf(r, 1, 1, 2, 2, 3) {
		word := oneOf(r, all...)
		edited, current[word] = append(edited, word), "a0"
		// A resource that is identical is the easiest to mistake for the stack's own. Without an existing
		// resource, the case shows that the stack's own is not refused.
		if v := oneOf[variant](r, "a0", "a0", "a0", "a1", "a1", "b0", ""); v != "" {
			existing[word] = v
		}
	}
	// This choice has its own generator, so that it changes nothing else in a seed's case.
	attaches := slices.ContainsFunc(edited, func(word string) bool { return colliders[word].host != "" })
	if attaches && rand.New(rand.NewPCG(uint64(seed), 5)).IntN(2) == 0 {
		current[lateHosts] = ""
	}
	do(step{command: "exists"}, existing)
	if r.IntN(3) > 0 {
		do(step{command: "wait"}, nil)
	}
	if r.IntN(3) == 0 { // the stack exists before it declares them
		do(step{command: "deploy"}, nil)
	}
	for range oneOf(r, 1, 2, 2, 3) {
		st, attempt := step{command: "deploy", noRollback: r.IntN(3) == 0, fault: collisionFault(r, edited)}, maps.Clone(current)
		if st.fault.kind.kills() {
			st.unlock = oneOf(r, unlockMethods...)
		}
		if r.IntN(4) == 0 {
			attempt["broken"] = stackName
		}
		do(st, attempt)
		if n := r.IntN(8); n < 2 {
			do(step{command: []string{"rollback", "destroy"}[n]}, nil)
		}
		switch word := oneOf(r, edited...); r.IntN(6) {
		case 0:
			delete(current, word)
		case 1, 2:
			current[word] = oneOf[variant](r, "a0", "a1", "b0")
		}
	}
	if r.IntN(2) == 0 {
		current["then"] = "import"
	}
	do(step{command: "finally"}, current)
	return c
}

// collisionFault draws a fault. Half of them make a read fail that would reveal an existing resource.
func collisionFault(r *rand.Rand, words []string) fault {
	failure := oneOf(r, denyAll, denyAll, outage, outage, shortOutage, deny)
	switch n := r.IntN(10); {
	case n < 4:
		return fault{failure, oneOf(r, colliders[oneOf(r, words...)].reads...), oneOf(r, 0, 0, 0, 1)}
	case n == 4:
		return fault{failure, oneOf(r, "GetObject", "ListObjectsV2", string(read)), r.IntN(10)}
	case n == 5:
		return fault{oneOf(r, killAfter, cancel), string(write), 1 + r.IntN(6)}
	case n < 8:
		return fault{oneOf(r, killBefore, killAfter, cancelUnanswered, loseAnswer, deny), string(change), r.IntN(3)}
	}
	return fault{}
}
