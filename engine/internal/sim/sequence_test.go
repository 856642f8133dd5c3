package sim

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"pgregory.net/rapid"

	"github.com/org/cdkd-action/engine/result"
)

// A sequence is a test case that runs commands on one stack and injects faults into them. After the
// steps, the simulation deploys the final app, if there is one, and destroys the stack, both
// without faults.
type sequence struct {
	timing int // seeds the latency of each call
	steps  []step
	final  app
}

type step struct {
	command    string // deploy, rollback or destroy
	app        app    // the app to deploy
	noRollback bool
	recreate   []string // logical IDs for --recreate
	fault      fault
	unlock     string // one of unlockMethods; used if the command leaves a lock

	// Set when a deploy starts: the result of the preceding diff, and the resources that already
	// exist.
	diff  *result.Run
	older []*resource
}

var unlockMethods = []string{"post-step", "force-unlock", "expiry"}

// A fault is injected at the nth call, counting from 0, that matches its target. The target is a
// [callClass], an operation name such as CreateVpc, a file that the call writes, such as
// state.json, [responseKey] or [responseDelete].
type fault struct {
	kind   faultKind
	target string
	nth    int
}

func (f fault) targets(c call) bool {
	switch f.target {
	case responseKey:
		return c.usesResponseKey()
	case responseDelete:
		return c.deletesResponse()
	}
	return f.target == string(c.class) || f.target == c.operation || (c.class == write && f.target == path.Base(c.subject))
}

func (f fault) targetsChange() bool { return f.target == string(change) }

type faultKind string

const (
	deny             faultKind = "deny"              // AccessDenied
	serverError      faultKind = "server-error"      // status 500, no effect
	loseAnswer       faultKind = "lose-answer"       // the connection breaks after the effect
	cancel           faultKind = "cancel"            // SIGINT while the call is in flight
	cancelBefore     faultKind = "cancel-before"     // SIGINT; the call has no effect and is never answered
	cancelUnanswered faultKind = "cancel-unanswered" // SIGINT; the call takes effect and is never answered
	cancelLate       faultKind = "cancel-late"       // SIGINT; the call takes effect after the process has ended
	killBefore       faultKind = "kill-before"       // SIGKILL; the call has no effect
	killAfter        faultKind = "kill-after"        // SIGKILL; the call takes effect
	killLate         faultKind = "kill-late"         // SIGKILL; the call takes effect after the process has ended
	foreignResource  faultKind = "foreign-resource"  // someone else creates a resource with a name that the app uses
)

func (k faultKind) denies() bool  { return k == deny || k == denyAll }
func (k faultKind) kills() bool   { return strings.HasPrefix(string(k), "kill") }
func (k faultKind) cancels() bool { return strings.HasPrefix(string(k), "cancel") }

// sequences generates random test cases. Each edits only a few resources but does so many times,
// because most lifecycle bugs need several commands that affect the same resource.
var sequences = rapid.Custom(func(t *rapid.T) sequence {
	edited := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) string { return pick(t, logicalIDs...) }), 1, 3).Draw(t, "resources")
	if pick(t, false, true) {
		edited = append(edited, pick(t, "Parameter", "InnerParameter"))
	}
	s := sequence{timing: uniform(t, 100)}
	current := edit(t, app{}, edited)
	history := []app{current}
	next := func() app {
		if pick(t, false, false, true) {
			current = pick(t, history...) // return to an earlier version of the app
		} else {
			current = edit(t, current, edited)
		}
		history = append(history, current)
		return maps.Clone(current)
	}
	if pick(t, false, true, true) {
		s.steps = append(s.steps, step{command: "deploy", app: current})
	}
	journal := pick(t, false, false, true)
	if journal {
		failing := next()
		failing[brokenID] = "a0"
		s.steps = append(s.steps, step{command: "deploy", app: failing, noRollback: true})
	}
	for i := range pick(t, 1, 2, 2, 3, 3) {
		st := step{command: "deploy", fault: drawFault(t)}
		if st.fault.kind.kills() {
			st.unlock = pick(t, unlockMethods...)
		}
		switch n := uniform(t, 10); {
		case n == 9 && len(s.steps) > 0:
			st.command = "destroy"
		case journal && (n >= 7 || n >= 3 && i > 0):
			st.command, journal = "rollback", st.fault.kind != ""
		default:
			st.app, st.noRollback = next(), pick(t, false, true)
			if id := pick(t, edited...); uniform(t, 8) == 7 && st.app[id] != "" && len(s.steps) > 0 {
				st.recreate = []string{id}
			}
			if pick(t, false, true) {
				st.app[brokenID] = "a0"
			}
			journal = journal || st.noRollback && (st.app[brokenID] != "" || st.fault.kind == deny) || st.fault.kind.cancels()
		}
		s.steps = append(s.steps, st)
	}
	if pick(t, false, true, true) {
		s.final = next()
	}
	return s
})

// edit returns a copy of the app with resources added, removed, updated and replaced.
func edit(t *rapid.T, a app, ids []string) app {
	a = maps.Clone(a)
	for _, id := range ids {
		switch n := uniform(t, 8); {
		case n < 2:
		case n == 2:
			delete(a, id)
		default:
			a[id] = pick[variant](t, "a0", "a1", "b0", "b1", "a0", "b0", "c0")
		}
	}
	if len(a) == 0 {
		a["Vpc"] = "a0"
	}
	for _, id := range logicalIDs {
		if parent := requires[id]; a[id] != "" && parent != "" && (a[parent] == "" || uniform(t, 5) == 4) {
			a[parent] = pick[variant](t, "a0", "b0")
		}
	}
	return a
}

func drawFault(t *rapid.T) fault {
	// Favor the hardest fault: a kill after a change has taken effect but before state records it.
	if uniform(t, 5) == 4 {
		return fault{killAfter, string(change), pick(t, 0, 0, 1, 1, 2)}
	}
	kind := pick(t, "", "", deny, deny, serverError, loseAnswer, cancel, cancelUnanswered, cancelLate,
		killBefore, killAfter, killAfter, killLate, foreignResource)
	if kind == "" {
		return fault{}
	}
	class := pick(t, change, change, change, change, write, write, read)
	calls := map[callClass]int{change: 3, write: 12, read: 16}[class]
	return fault{kind, string(class), uniform(t, calls*pick(t, 1, 1, 2, 4)/2)}
}

// uniform draws a number from 0 to n-1 with about equal probability. The rapid package's own
// integer generators favor small values.
func uniform(t *rapid.T, n int) int {
	fraction := 0
	for _, bit := range eightBits.Draw(t, "bits") {
		if fraction *= 2; bit {
			fraction++
		}
	}
	return fraction * n / 256
}

var eightBits = rapid.SliceOfN(rapid.Bool(), 8, 8)

// pick draws one of the values.
func pick[T any](t *rapid.T, values ...T) T { return values[uniform(t, len(values))] }

// String returns the text that parseSequence reads.
func (s sequence) String() string {
	text := fmt.Sprintf("timing %d\n", s.timing)
	for _, st := range s.steps {
		text += st.String() + "\n"
	}
	if s.final != nil {
		text += step{command: "finally", app: s.final}.String() + "\n"
	}
	return text
}

func (s step) String() string {
	text := s.command
	for _, id := range slices.Sorted(maps.Keys(s.app)) {
		text += " " + id + "=" + string(s.app[id])
	}
	if s.noRollback {
		text += " --no-rollback"
	}
	for _, id := range s.recreate {
		text += " --recreate=" + id
	}
	if f := s.fault; f.kind != "" {
		text += fmt.Sprintf(" %s:%s:%d", f.kind, f.target, f.nth)
	}
	return strings.TrimSpace(text + " " + s.unlock)
}

func parseSequence(text string) (s sequence, err error) {
	for line := range strings.Lines(text) {
		var st step
		switch words := strings.Fields(line); {
		case len(words) == 0 || words[0] == "#":
		case words[0] == "timing" && len(words) == 2:
			s.timing, err = strconv.Atoi(words[1])
		case words[0] == "finally":
			st, err = parseStep(words)
			s.final = st.app
		case slices.Contains([]string{"deploy", "rollback", "destroy"}, words[0]):
			st, err = parseStep(words)
			s.steps = append(s.steps, st)
		default:
			err = fmt.Errorf("unknown command %q", words[0])
		}
		if err != nil {
			return s, err
		}
	}
	return s, nil
}

func parseStep(words []string) (s step, err error) {
	s = step{command: words[0], app: app{}}
	for _, word := range words[1:] {
		id, v, _ := strings.Cut(word, "=")
		switch parts := strings.Split(word, ":"); {
		case word == "--no-rollback":
			s.noRollback = true
		case id == "--recreate":
			s.recreate = append(s.recreate, v)
		case slices.Contains(unlockMethods, word):
			s.unlock = word
		case len(v) == 2 && (id == brokenID || slices.Contains(logicalIDs, id)):
			s.app[id] = variant(v)
		case len(parts) == 3:
			s.fault = fault{kind: faultKind(parts[0]), target: parts[1]}
			s.fault.nth, err = strconv.Atoi(parts[2])
		default:
			return s, fmt.Errorf("unknown word %q", word)
		}
	}
	return s, err
}
