package run

import (
	"errors"
	"fmt"
	"time"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/routine"
)

// An EventKind is the type of an Event.
type EventKind string

// The kinds of events.
const (
	RunStarted     EventKind = "run-started" // RunID is set
	StackStarted   EventKind = "stack-started"
	StackPlanned   EventKind = "stack-planned"  // Plan is set
	StackFinished  EventKind = "stack-finished" // Result is set
	LockRequested  EventKind = "lock-requested" // the run is about to lock a stack
	LockWaiting    EventKind = "lock-waiting"   // another run holds the lock
	AssetPublished EventKind = "asset-published"

	ResourceStarted   EventKind = "resource-started"
	ResourceSucceeded EventKind = "resource-succeeded"
	ResourceFailed    EventKind = "resource-failed"
	ResourceLetGo     EventKind = "resource-let-go" // the run is ending, and has stopped waiting for the operation
	ResourceRetained  EventKind = "resource-retained"
	ResourceSkipped   EventKind = "resource-skipped"
	ResourceWaiting   EventKind = "resource-waiting" // emitted periodically during a long operation
	ResourceLog       EventKind = "resource-log"     // Log is set; requires Config.ContainerLogs

	// ResourceStatus and ResourceOver are for a live display, and too frequent to log. ResourceStatus
	// replaces a resource's previous status, and sets Action if its operation has not started yet.
	// ResourceOver means that all planned operations on the resource are finished.
	ResourceStatus EventKind = "resource-status"
	ResourceOver   EventKind = "resource-over"

	RollbackStarted  EventKind = "rollback-started"
	RollbackFinished EventKind = "rollback-finished"

	AppWarning EventKind = "app-warning" // an annotation from the app
	AppError   EventKind = "app-error"

	ConfigWarning EventKind = "config-warning" // the inputs may not do what the user expects

	Detail  EventKind = "detail" // for verbose logs
	Notice  EventKind = "notice"
	Warning EventKind = "warning"
)

// An Event reports progress to Config.Observe. Text and Plan contain no secrets.
type Event struct {
	Time          time.Time
	Kind          EventKind
	Stack, Region string
	Account       string // an account of Config.Others; "" for the caller's account

	LogicalID, Type string
	Action          plan.Action
	PhysicalID      string
	Elapsed         time.Duration
	Rollback        bool // the operation undoes an earlier one
	Stopped         bool // a ResourceFailed event only means that the run stopped waiting or retrying
	Omission        bool // a Warning event belongs in [result.Run.Omissions]

	File string // source file of the construct; "" if unknown
	Line int

	// Text is a message for people, such as a warning, an error or what the run is waiting for. It is ""
	// if the other fields say everything. Its wording may change, so do not parse it.
	Text string
	// Log has lines of a container's or handler's log. They may contain secrets that the run does not know.
	Log string

	RunID  string
	Plan   *plan.Plan
	Result *result.Stack
	// Among lists all stacks that the run deploys. It is set only on a deploy's events that have a
	// Result.
	Among []Locked
}

// Observe masks an event's text and passes the event to the observer.
func (e *Env) Observe(ev Event) {
	if e.Config.Observe == nil || (e.Root().muted.Load() && ev.Kind != Detail) {
		return
	}
	if ev.Time.IsZero() {
		ev.Time = time.Now()
	}
	if !e.backlog.add(e, ev) {
		e.emit(ev)
	}
}

func (e *Env) emit(ev Event) {
	ev.Account = e.label
	ev.Text, ev.Log = e.Printable(ev.Region, ev.Text), e.Mask(ev.Log)
	e.Config.Observe(ev)
}

// Mute drops the events of every account, apart from details, until the returned function is called.
func (e *Env) Mute() (unmute func()) {
	e.Root().muted.Store(true)
	return func() { e.Root().muted.Store(false) }
}

// WarnStack emits a warning about a stack that has no Reporter.
func (e *Env) WarnStack(stack *state.Stack, text string) {
	e.Observe(Event{Kind: Warning, Stack: stack.Name, Region: stack.Region, Text: text})
}

// WarnConfig emits a warning about the user's inputs. Repeats of the same text are dropped, because
// a command may read the cloud assembly twice.
func (e *Env) WarnConfig(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if e.reported.Add(text) {
		e.Observe(Event{Kind: ConfigWarning, Text: text})
	}
}

// WarnOfOmission emits a warning about something that the run leaves out. Repeats of the same text are
// dropped.
func (e *Env) WarnOfOmission(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if e.reported.Add(text) {
		e.Observe(Event{Kind: Warning, Omission: true, Text: text})
	}
}

// Explain writes the stack trace of a recovered panic to the verbose log.
func (e *Env) Explain(err error) {
	if p, ok := errors.AsType[*routine.PanicError](err); ok {
		e.Observe(Event{Kind: Detail, Text: fmt.Sprintf("%v\n%s", p, p.Stack)})
	}
}
