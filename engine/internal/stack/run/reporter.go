package run

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
)

// A StackName identifies the stack of a Reporter.
type StackName struct {
	Name, Region, DisplayName string
	Environment               string
	LogicalID                 string // in the parent stack; "" for a top-level stack
}

// A Reporter emits the events and history of one stack and builds its result.
type Reporter struct {
	run    *Run
	env    *Env
	stack  StackName
	parent *Reporter
	tally  *tally

	history  atomic.Pointer[state.Run]
	detached atomic.Bool
	logged   Set[string] // the logical IDs that have had a ResourceFailed event

	warnedOfExpiry atomic.Bool
	orphanAdvised  Set[result.Failure]

	mu           sync.Mutex
	result       *result.Stack
	foreign      int // how many skipped resources may not belong to this stack
	firstFailure error
	onFailure    func()
	leftLocked   []string // see LeftLocked
}

// NewReporter returns the Reporter of a stack. parent is nil for a top-level
// stack; a nested stack writes to its parent's history.
func NewReporter(r *Run, stack StackName, parent *Reporter) *Reporter {
	report := &Reporter{run: r, env: r.Env, stack: stack, parent: parent, tally: &tally{}}
	report.result = report.emptyResult()
	if parent != nil {
		report.tally = parent.tally
		report.SetHistory(parent.History())
	}
	return report
}

func (r *Reporter) emptyResult() *result.Stack {
	return r.env.NewResult(r.stack)
}

// Top returns the Reporter of the top-level stack.
func (r *Reporter) Top() *Reporter {
	for r.parent != nil {
		r = r.parent
	}
	return r
}

// Subject returns "stack" or "nested stack", for use in messages.
func (r *Reporter) Subject() string {
	if r.parent != nil {
		return "nested stack"
	}
	return "stack"
}

// RollbackCommand returns the command that rolls the stack back.
func (r *Reporter) RollbackCommand() string {
	return advice.Command("rollback", r.Top().stack.Name, "--stack-region", r.stack.Region)
}

// Observe emits an event about the stack.
func (r *Reporter) Observe(ev Event) {
	if r.run.Options.Quiet {
		return
	}
	if ev.Kind == ResourceFailed {
		r.logged.Add(ev.LogicalID)
	}
	ev.Stack, ev.Region = r.stack.Name, r.stack.Region
	r.env.Observe(ev)
}

// Notice emits a Notice event.
func (r *Reporter) Notice(format string, args ...any) {
	r.Observe(Event{Kind: Notice, Text: fmt.Sprintf(format, args...)})
}

// Detail emits a Detail event.
func (r *Reporter) Detail(format string, args ...any) {
	r.Observe(Event{Kind: Detail, Text: fmt.Sprintf(format, args...)})
}

// Warn emits a warning and adds it to the result.
func (r *Reporter) Warn(format string, args ...any) {
	text := r.env.Printable(r.stack.Region, fmt.Sprintf(format, args...))
	if r.repeatsExpiry(text) {
		r.Detail("%s", text)
		return
	}
	owner := r
	if r.detached.Load() {
		owner = r.Top()
	}
	owner.Edit(func(s *result.Stack) {
		s.Warnings = AppendUnique(s.Warnings, text)
		s.WarningOrigins = AppendUnique(s.WarningOrigins, result.WarningOrigin{Stack: r.stack.Name, Text: text})
	})
	r.Observe(Event{Kind: Warning, Text: text})
}

// WarnOnce is Warn, unless a stack of the run has already given this kind of warning.
func (r *Reporter) WarnOnce(kind, format string, args ...any) {
	if r.firstInRun(kind) {
		r.Warn(format, args...)
	}
}

func (r *Reporter) firstInRun(kind string) bool { return r.env.reported.Add(r.run.ID + " " + kind) }

// Edit changes the result under the Reporter's lock. edit must not call the Reporter.
func (r *Reporter) Edit(edit func(*result.Stack)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	edit(r.result)
}

// ResultSoFar returns a copy of the result that is safe to read while resource operations are running.
func (r *Reporter) ResultSoFar() result.Stack {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := *r.result
	// Clone these two lists, because entries are removed from them in place. The other lists are
	// only appended to, and can be shared.
	s.Unaddressed, s.Unawaited = slices.Clone(s.Unaddressed), slices.Clone(s.Unawaited)
	return s
}

// Result returns the stack's result without copying it. Use it only while no resource operation is
// running.
func (r *Reporter) Result() *result.Stack {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.result
}
