package cli

import (
	"slices"
	"sync"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
)

// A warningLog keeps the engine's warnings from being printed twice. A plan-only command, such as
// diff, defers stack warnings to its final report. Other commands log each warning when it first
// occurs.
type warningLog struct {
	mu     sync.Mutex
	logged map[string]bool
	held   []heldWarning
	ofApp  []ci.Annotation // see [step.warnOfApp]
}

type heldWarning struct{ text, line string }

// warn logs a warning once. In a plan-only command, it defers a stack's warning, because the final
// report includes it.
func (s *step) warn(ev engine.Event, line string) {
	if ev.Omission {
		s.noteOmission(ci.Annotation{Title: "cdkd-action", Message: ev.Text})
		return
	}
	w := &s.warnings
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.logged == nil {
		w.logged = map[string]bool{}
	}
	switch {
	case w.logged[line]: // already seen, because a stack can be planned more than once
	case ev.Stack != "" && s.onlyPlans() && (!s.in.JSON || s.surface.InStep()):
		w.held = append(w.held, heldWarning{ev.Text, line})
	default:
		s.log.Warn().Msg(line)
	}
	w.logged[line] = true
}

// warnOfApp annotates a warning of the app. GitHub shows only ten warnings of a step, so in a plan it
// waits for [step.flushAppWarnings], after the risks.
func (s *step) warnOfApp(a ci.Annotation) {
	if s.onlyPlans() && s.surface.InStep() {
		s.warnings.ofApp = append(s.warnings.ofApp, a)
	} else {
		s.surface.Warning(a)
	}
}

func (s *step) flushAppWarnings() {
	for _, a := range s.warnings.ofApp {
		s.surface.Warning(a)
	}
}

func (s *step) onlyPlans() bool {
	return s.in.Command == ci.Diff || s.in.Command == ci.Check || (s.in.Command == ci.Deploy && s.in.DryRun)
}

// logUnreported logs the warnings that [step.warn] deferred to the final report, but that the
// report does not include.
func (s *step) logUnreported(run *result.Run) {
	for _, w := range s.warnings.held {
		if !slices.ContainsFunc(run.Stacks, func(st *result.Stack) bool { return slices.Contains(st.Warnings, w.text) }) {
			s.log.Warn().Msg(w.line)
		}
	}
}

// withoutRepeats returns the run to print. It drops the stacks' warnings if the user already sees
// them as annotations or in the terminal's log.
func (s *step) withoutRepeats(run *result.Run) *result.Run {
	if s.inRunStep() && s.onlyPlans() { // the plan may be saved without the log
		return run
	}
	if !s.surface.InStep() && (s.onlyPlans() || !s.surface.Interactive()) {
		return run
	}
	printed := *run
	printed.Stacks = nil
	for _, st := range run.Stacks {
		quiet := *st
		quiet.Warnings = nil
		printed.Stacks = append(printed.Stacks, &quiet)
	}
	if run.Own != nil {
		printed.Own = s.withoutRepeats(run.Own)
	}
	return &printed
}
