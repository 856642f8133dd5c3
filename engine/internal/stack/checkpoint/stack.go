package checkpoint

import (
	"context"
	"sync/atomic"

	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/customresource"
	"github.com/org/cdkd-action/internal/routine"
)

// A Cause is the reason why a stack or a resource is changed.
type Cause int32

// The values of Cause.
const (
	Deploy Cause = iota
	Rollback
	Destroy
	Repair
)

// A Stack holds one stack's lock, inventory and S3 objects for the duration of one run. Its
// exported fields never change.
type Stack struct {
	Run       *run.Run
	Target    *app.Target
	Parent    *Stack // nil unless this nested stack is processed as part of its parent
	Report    *run.Reporter
	Inventory *inventory.Inventory
	Objects   *state.Stack // the stack's S3 objects; other packages must not write them

	Lock     *Lock
	State    *State
	Pending  *Pending
	Ledger   *Ledger
	Journal  *Journal
	Registry *Registry
	Retained *Retained
	Handover *Handover

	// ValuesRead collects the texts that this run has read for the stack from other stacks and from plain SSM parameters.
	ValuesRead *run.Set[string]
	// IAMWritten has the times at which this run wrote IAM resources. Released has those at which it updated
	// or deleted a user of a resource. AWS takes some seconds to notice either.
	IAMWritten, Released ChangeTimes

	site       site
	router     *provider.Router
	cause      atomic.Int32
	succeeded  atomic.Bool
	reading    atomic.Pointer[Reading]
	phase      phase
	background routine.Group // work that only Release waits for
	history    routine.Group
}

// A site holds the fields that all writers of a stack's S3 objects share: the objects' location,
// the run, and the reporter for warnings.
type site struct {
	env     *run.Env
	runID   string
	objects *state.Stack
	report  *run.Reporter
}

// cleanup returns a context for a write that should still finish after the run is cancelled. The
// context has its own deadline.
func (s site) cleanup() (context.Context, context.CancelFunc) {
	return s.env.Config.Window.Cleanup(run.CleanupTimeout)
}

func (s site) interrupted() bool { return s.env.Config.Window.Interrupted() }

func (s site) warn(text string) { s.report.Warn("%s", text) }

func (s site) warnIf(err error) {
	if err != nil {
		s.warn(err.Error())
	}
}

// New returns an unlocked stack. It sends no request.
func New(r *run.Run, t *app.Target, parent *Stack) *Stack {
	s := &Stack{Run: r, Target: t, Parent: parent, Inventory: inventory.New(t.Name, t.Region), Objects: r.Store.Stack(t.Name, t.Region)}
	s.ValuesRead = &run.Set[string]{}
	var parentReport *run.Reporter
	if parent != nil {
		parentReport = parent.Report
	}
	s.Report = run.NewReporter(r, run.StackName{Name: t.Name, Region: t.Region, DisplayName: t.DisplayName, Environment: t.Environment, LogicalID: t.ParentLogicalID}, parentReport)
	s.site = site{r.Env, r.ID, s.Objects, s.Report}
	s.SetReading(Reading{})
	s.phase.halted, s.phase.halt = context.WithCancel(context.Background())

	s.Lock = &Lock{site: s.site}
	s.Ledger = &Ledger{site: s.site, stack: s}
	s.State = &State{site: s.site, lock: s.Lock, ledger: s.Ledger, inventory: s.Inventory, saves: make(chan struct{}, 1)}
	s.State.paths.env = r.Env
	s.Pending = &Pending{site: s.site, stack: s, running: map[operationKey]*Operation{}, nested: map[string]bool{}}
	s.Journal = &Journal{site: s.site, lock: s.Lock, state: s.State, inventory: s.Inventory, live: &s.Top().phase.live}
	s.Registry = &Registry{site: s.site, store: r.Store, marker: s.Objects.Registry()}
	s.Retained = &Retained{site: s.site, stack: s}
	s.Handover = &Handover{site: s.site, lock: s.Lock, exempt: parent != nil}
	return s
}

// UseProviders supplies the stack's providers, which are built after the stack
// because they report to it. It must be called before any operation begins.
func (s *Stack) UseProviders(router *provider.Router, custom *customresource.Provider) {
	s.router, s.Pending.handlers = router, custom
}

// Top returns the top-level stack that contains s, or s itself.
func (s *Stack) Top() *Stack {
	for s.Parent != nil {
		s = s.Parent
	}
	return s
}

// Ref returns the stack's name and region.
func (s *Stack) Ref() state.Ref { return state.Ref{Stack: s.Target.Name, Region: s.Target.Region} }

// Subject returns "stack" or "nested stack", for messages.
func (s *Stack) Subject() string { return s.Report.Subject() }

// Cause returns why the stack is being changed. It starts as Deploy.
func (s *Stack) Cause() Cause { return Cause(s.cause.Load()) }

// SetCause changes the stack's Cause, for example when a deploy starts to roll back.
func (s *Stack) SetCause(c Cause) { s.cause.Store(int32(c)) }

// MarkSucceeded records that the deploy has succeeded and can no longer be rolled back. It has no
// effect on a nested stack, which is still rolled back if its parent fails.
func (s *Stack) MarkSucceeded() { s.succeeded.Store(s.Parent == nil) }

// Succeeded reports whether the deploy can no longer be rolled back.
func (s *Stack) Succeeded() bool { return s.succeeded.Load() }

// Fresh reports whether this run created a resource in the stack or an ancestor.
func (s *Stack) Fresh(physicalID string) bool {
	return s.Inventory.Fresh(physicalID) || (s.Parent != nil && s.Parent.Fresh(physicalID))
}

// WriteParameters stores the stack's parameter values.
func (s *Stack) WriteParameters(ctx context.Context, p state.Parameters) error {
	return s.Objects.WriteParameters(ctx, p)
}
