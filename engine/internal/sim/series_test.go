package sim

import (
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A series is a test case that deploys releases of an app with custom resources, and injects faults.
// It has the syntax of a [history], with these actions:
//
//	deploy WORD... [broken=STACK]   deploys the [release] that the words describe
//	rollback                        rolls back stack App
//	destroy
//	lose-state                      deletes the state file of stack App by hand, and restores it
//	silent                          makes a registration's handler return no data on Update; comes first
type series history

func (s series) String() string { return history(s).String() }

func TestRandomReleasesKeepSecretsOutputsAndObjects(t *testing.T) {
	explore(t, *seriesCount, func(seed int) scenario { return generateSeries(seed) })
}

// TestSavedSeriesKeepInvariants replays series that once violated an invariant.
func TestSavedSeriesKeepInvariants(t *testing.T) {
	files, err := filepath.Glob("testdata/series/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no series found: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			s := series(readHistory(t, file))
			w := simulate(t, t.TempDir(), s)
			if w.violation != nil {
				t.Fatal(w.report(s))
			}
			w.requireFaults(t)
		})
	}
}

// withoutEachWord returns a copy of the history for each word of its releases, with that word removed.
func (h history) withoutEachWord() (histories []scenario) {
	var words []string
	for _, a := range h.actions {
		words = append(words, slices.Collect(maps.Keys(releaseOf(a)))...)
	}
	slices.Sort(words)
	for _, word := range slices.Compact(words) {
		without := history{h.timing, slices.Clone(h.actions)}
		for i, a := range without.actions {
			r := releaseOf(a)
			delete(r, word)
			without.actions[i].arguments = r.words()
		}
		histories = append(histories, without)
	}
	return histories
}

func (s series) simpler() (candidates []scenario) {
	for _, h := range append(history(s).withoutEachWord(), history(s).simpler()...) {
		// Other commands need the cloud assembly that a deploy writes.
		actions := h.(history).actions
		first := slices.IndexFunc(actions, func(a action) bool { return a.command != "silent" })
		if first >= 0 && actions[first].command == "deploy" {
			candidates = append(candidates, series(h.(history)))
		}
	}
	return candidates
}

// An author edits a few words of a release many times, because most faults need several deploys
// that affect the same resources.
type author struct {
	*rand.Rand
	edited []string
}

func generateSeries(seed int) series {
	a := author{Rand: rand.New(rand.NewPCG(uint64(seed), 3))}
	s := series{timing: a.IntN(100)}
	do := func(st step, r release) { s.actions = append(s.actions, action{st, r.words()}) }
	current := a.start()
	if current.has("registration") && a.IntN(2) == 0 {
		do(step{command: "silent"}, nil)
	}
	releases := []release{current}
	for range oneOf(a.Rand, 0, 1, 1, 2, 2) {
		do(step{command: "deploy"}, current)
		releases, current = append(releases, current), a.edit(current)
	}
	for range oneOf(a.Rand, 1, 2, 2) {
		st, attempt := step{command: "deploy", noRollback: a.IntN(3) == 0}, maps.Clone(current)
		switch n := a.IntN(10); {
		case n < 3, n < 6 && !current.has("client"):
			attempt["broken"] = oneOf[variant](a.Rand, stackName, stackName, stackName, otherStackName)
		case n < 9:
			st.fault = a.fault(current, releases[len(releases)-1])
		}
		if attempt.has("broken") && a.IntN(5) == 0 {
			st.fault = a.fault(current, releases[len(releases)-1])
		}
		if st.fault.kind.kills() {
			st.unlock = oneOf(a.Rand, unlockMethods...)
		}
		do(st, attempt)
		unfinished := st.noRollback || st.fault.kind.kills() || st.fault.kind.cancels()
		if unfinished && a.IntN(3) == 0 {
			do(step{command: "rollback"}, nil)
		}
		releases = append(releases, current)
		// The next release repeats this one, reverts it, or goes on.
		current = oneOf(a.Rand, current, current, releases[len(releases)-2], a.edit(current))
	}
	do(step{command: "deploy"}, current)
	if a.IntN(6) == 0 {
		do(step{command: "destroy"}, nil)
		do(step{command: "deploy"}, current)
	}
	do(step{command: "lose-state"}, nil)
	if slices.Contains(a.edited, "site") {
		a.addMedia(s)
	}
	return s
}

// addMedia adds a deployment whose pruning widens and narrows to the releases of a series.
func (a *author) addMedia(s series) {
	v := oneOf[variant](a.Rand, "", "a0", "b0", "b0", "c0", "c0")
	for i, act := range s.actions {
		if act.command == "deploy" && v != "" {
			s.actions[i].arguments = append(act.arguments, mediaWord+"="+string(v))
		}
		v = oneOf(a.Rand, v, v, "a0", "a1", "b0", "c0")
	}
}

// start chooses the words to edit, and returns the first release.
func (a *author) start() release {
	r := release{}
	switch n := a.IntN(20); {
	case n < 13:
		reader := oneOf(a.Rand, "plain", "plain", "patched", "immutable", "handler")
		r["client"], r["secret"], r[reader] = "a0", "0", "a0"
		later := oneOf(a.Rand, oneOf(a.Rand, secretReaders...), oneOf(a.Rand, "base64", "split", "nested"))
		a.edited = oneOf(a.Rand, []string{"secret", "secret", "client", reader}, []string{"secret", "client", reader, later, later}, []string{"client", later, later})
		if a.IntN(3) == 0 {
			a.edited = append(a.edited, "secret"+oneOf(a.Rand, outputSuffixes...))
		}
	case n < 16:
		reader := oneOf(a.Rand, "id-weak", "id-weak", "id-import")
		r["registration"], r[reader] = "a0", ""
		a.edited = []string{"registration", "registration", "id" + oneOf(a.Rand, outputSuffixes...)}
	default:
		r[oneOf(a.Rand, "seed", "seed", "docs")] = "a0"
		a.edited = []string{"site", "site", "seed", "docs"}
	}
	if a.IntN(3) == 0 {
		return a.edit(r)
	}
	return r
}

// edit returns a copy of a release in which a few words are added, changed or removed.
func (a *author) edit(r release) release {
	r = maps.Clone(r)
	for range oneOf(a.Rand, 1, 2, 2, 3) {
		word := oneOf(a.Rand, a.edited...)
		v, declared := r[word]
		source, suffix, isOutput := strings.Cut(word, "-")
		isSource := word == "client" || word == "registration"
		switch n := a.IntN(5); {
		case word == "secret":
			r[word] = variant(oneOf(a.Rand, slices.DeleteFunc(slices.Clone(generations), func(g string) bool { return g == string(v) })...))
		case isOutput && declared:
			delete(r, word)
			if suffix == "import" { // an export must outlive its import
				r[source+"-export"] = ""
			}
		case isOutput:
			r[word] = ""
		case !declared:
			r[word] = "a0"
		case n == 0 && !isSource:
			delete(r, word)
		// The Delete of seed removes nothing, so not even CloudFormation would undo its rename.
		case n < 3 && word != "seed":
			r[word] = variant(v.identity("b", "c", "a") + oneOf(a.Rand, string(v[1:]), string(v[1:]), v.setting("1", "0")))
		default:
			r[word] = v[:1] + variant(v.setting("1", "0"))
		}
	}
	return r
}

// fault draws a fault for the deploy of release r after the previous one.
func (a *author) fault(r, previous release) fault {
	interruption := oneOf(a.Rand, cancel, cancelBefore, cancelUnanswered, killBefore, killAfter)
	keyFaults := 2
	if maps.Equal(r, previous) { // as in the first deploy, which creates the key
		keyFaults = 5
	}
	switch n := a.IntN(10); {
	// Favor the update of a reader that never gets the new secret.
	case n >= 6 && r.generation() != previous.generation():
		return fault{oneOf(a.Rand, cancelBefore, killBefore, outage), string(change), 1}
	case n < keyFaults && r.has("client"):
		return fault{oneOf(a.Rand, shortOutage, shortOutage, outage, denyAll, interruption), responseKey, a.IntN(3) / 2}
	case n == keyFaults && r.has("client"):
		return fault{oneOf(a.Rand, shortOutage, outage, killBefore, deny), responseDelete, 0}
	case n < 4:
		return fault{oneOf(a.Rand, interruption, interruption, shortOutage), string(write), 2 + a.IntN(12)}
	}
	return fault{oneOf(a.Rand, interruption, interruption, interruption, killBefore, deny, outage), string(change), oneOf(a.Rand, 0, 1, 1, 1, 2, 3)}
}
