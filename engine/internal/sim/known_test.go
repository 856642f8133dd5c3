package sim

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/org/cdkd-action/engine/result"
)

// knownFailures lists the invariant violations that are accepted as limits of the engine. Each is
// explained by a minimized scenario in testdata/known. Keep each matches function as narrow as
// possible, so that it hides no other bug, and remove an entry once it is fixed.
var knownFailures = []struct {
	name    string
	matches func(*violation) bool
}{
	{"state-write-after-destroy", func(v *violation) bool {
		return v.is(deployStuck, missing) && slices.ContainsFunc(v.processes, func(p *process) bool {
			return p.command == "destroy" && p.fault.kind == cancelLate && p.faultedCall != nil && p.faultedCall.operation == "PutObject" &&
				filepath.Base(p.faultedCall.subject) == stateFile && p.result != nil && p.result.Outcome == result.Success
		})
	}},
}

// maxToleratedPer10000 is how many of 10,000 random simulations may violate an invariant without
// failing the test. Each such violation must be [violation.tolerable].
const maxToleratedPer10000 = 3

// harmful reports whether a violation touches another owner's resource, loses a resource or data, or stores a secret.
func (v *violation) harmful() bool {
	return v.is(foreignTouched, createdTwice, deletedInUse, dataLost, unlistedDelete, itemsLost, secretStored, secretExposed, objectLost)
}

// tolerable reports whether a violation is not [violation.harmful] and occurred only after two or
// more injected faults.
func (v *violation) tolerable() bool {
	faults := slices.DeleteFunc(slices.Clone(v.processes), func(p *process) bool { return p.faultedCall == nil })
	return !v.harmful() && len(faults) > 1
}

// knownFailure returns the name of the known failure that explains v, or "".
func knownFailure(v *violation) string {
	for _, known := range knownFailures {
		if !v.harmful() && known.matches(v) {
			return known.name
		}
	}
	return ""
}

func (v *violation) is(checks ...check) bool { return slices.Contains(checks, v.check) }

// TestKnownFailuresStillFail fails if an entry of knownFailures can no longer be reproduced. It tries
// several request timings, so that an unrelated change in the order of requests does not look like
// a fix.
func TestKnownFailuresStillFail(t *testing.T) {
	for _, known := range knownFailures {
		t.Run(known.name, func(t *testing.T) {
			file, dir := filepath.Join("testdata", "known", known.name+".txt"), t.TempDir()
			for shift := range 100 {
				var s scenario
				h := readHistory(t, file)
				h.timing += shift
				has := func(command string) bool {
					return slices.ContainsFunc(h.actions, func(a action) bool { return a.command == command })
				}
				switch {
				case has("add"):
					s = h
				case has("silent"):
					s = series(h)
				default:
					sequence := readSequence(t, file)
					sequence.timing += shift
					s = sequence
				}
				if w := simulate(t, dir, s); w.violation != nil && known.matches(w.violation) {
					t.Log(w.report(s))
					return
				}
			}
			t.Error("no longer fails: remove it from knownFailures and move its file to testdata/regressions, testdata/histories or testdata/series")
		})
	}
}
