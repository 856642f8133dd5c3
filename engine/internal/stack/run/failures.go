package run

import (
	"cmp"
	"errors"
	"slices"

	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

// Fail adds a resource's failure to the result and returns err. If the operation stopped only
// because the run is ending, Fail records nothing and returns an error that wraps [ErrAbandoned].
func (r *Reporter) Fail(c *plan.Change, physicalID string, err error) error {
	return r.fail(c, physicalID, false, err)
}

// Refuse is like [Reporter.Fail] for a change that was rejected before it was attempted.
func (r *Reporter) Refuse(c *plan.Change, err error) error { return r.fail(c, c.PhysicalID, true, err) }

func (r *Reporter) fail(c *plan.Change, physicalID string, refused bool, err error) error {
	if ending := r.env.Ending(err); ending != err {
		return ending
	}
	failure := result.Failure{
		LogicalID: c.LogicalID, Type: c.Type, Path: c.Path, Action: c.Action, PhysicalID: physicalID, Refused: refused,
		Message: r.env.Mask(err.Error()), Remedy: cmp.Or(Remedy(err), r.rejectionRemedy(c, err)), Orphan: OrphanCommand(err),
		Page: cmp.Or(r.env.Page(err), guide.ResourceFailed).URL(r.env.Config.Version), Kind: r.env.Page(err),
	}
	if wait := cooldownRemedy(err); wait != "" {
		failure.Remedy = advice.Then(wait, "deploy again")
	}
	if Stopped(err) {
		failure.Stopped, failure.Remedy, failure.Page, failure.Kind = true, "", "", ""
	}
	if e, ok := errors.AsType[*RemedyError](err); ok && e.Next == failure.Remedy && e.Orphans == c.LogicalID {
		r.orphanAdvised.Add(failure)
	}
	// No ResourceFailed event has been emitted yet if the resource failed before its first request,
	// so emit one.
	if !refused && !r.logged.Has(c.LogicalID) {
		defer r.Observe(Event{Kind: ResourceFailed, Action: c.Action, LogicalID: c.LogicalID, Type: c.Type, PhysicalID: physicalID, Text: failure.Message, Stopped: failure.Stopped})
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.result.Failures = append(r.result.Failures, failure)
	r.result.Counts.Failed++
	// Remember the failure that stopped the stack. That is normally the first one reported, but an
	// interrupted retry is only a consequence of another resource's failure. If that failure is
	// reported later, as can happen with a nested stack, it replaces the interruption.
	if r.firstFailure == nil || (Is[*retry.InterruptedError](r.firstFailure) && !Is[*retry.InterruptedError](err)) {
		r.firstFailure = err
	}
	if r.onFailure != nil {
		r.onFailure()
	}
	return err
}

// OrphanCommand returns the command that a refused deletion advises for leaving its resource in AWS, or "".
func OrphanCommand(err error) string {
	var deletion interface{ OrphanCommand() string }
	if errors.As(err, &deletion) {
		return deletion.OrphanCommand()
	}
	return ""
}

// AdvisesOrphan reports whether the remedy of one of this stack's own failures advises removing the
// resource from state.
func (r *Reporter) AdvisesOrphan(f result.Failure) bool { return r.orphanAdvised.Has(f) }

// Stopped reports whether an operation ended only because the run stopped retrying or waiting for it.
func Stopped(err error) bool {
	return Is[*retry.InterruptedError](err) || errors.Is(err, provider.ErrDraining)
}

// rejectionRemedy returns the advice for an operation that AWS rejected, or "". The error's
// page covers the rare case that the provider is at fault.
func (r *Reporter) rejectionRemedy(c *plan.Change, err error) string {
	page := r.env.Page(err)
	mayBeLimit := page == guide.AWSRefused && fromCloudControl(err)
	limits := guide.CloudControlLimits.URL(r.env.Config.Version)
	switch {
	case mayBeLimit && c.Gone():
		return "if the error persists, see " + limits
	case mayBeLimit && c.Action == plan.Update:
		return "check the properties, then deploy again; if CloudFormation accepts them, see " + limits
	case c.Gone() && r.destroys():
		return r.DenialRemedy(err) // the destroy adds its own next step
	case c.Gone():
		return ""
	case page == guide.AccessDenied:
		return r.denialRemedyThen(err, "deploy again")
	case page == guide.Quota:
		return "free up or raise the quota that the error names, then deploy again"
	case page != guide.AWSRefused:
		return ""
	case retry.MissingAWSPolicy(err):
		return "correct the name of the AWS managed policy; it must include the policy's path, such as service-role/"
	}
	return "check the properties, then deploy again; if CloudFormation accepts them, the linked page has a workaround"
}

// fromCloudControl reports whether Cloud Control, or one of its resource handlers, returned an error.
func fromCloudControl(err error) bool {
	call, ok := errors.AsType[*smithy.OperationError](err)
	return Is[retry.HandlerError](err) || (ok && call.ServiceID == "CloudControl")
}

// OnFailure sets a function that [Reporter.Fail] calls to stop the work in progress; nil removes
// it. stop must not block or call the Reporter.
func (r *Reporter) OnFailure(stop func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.onFailure = stop
}

// FirstFailure returns the resource failure that stopped the stack, or nil.
func (r *Reporter) FirstFailure() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.firstFailure
}

// ResourcesError returns a *ResourcesError for the failures so far.
func (r *Reporter) ResourcesError(first error) error {
	return &ResourcesError{Stack: r.stack.Name, Region: r.stack.Region, Failed: len(r.ResultSoFar().Failures), First: first}
}

// Unaddressed is like [Reporter.Skipped], but also records the skipped resource in the stack's
// event history.
func (r *Reporter) Unaddressed(logicalID, typ, physicalID, reason, remedy string) {
	r.Skipped(logicalID, typ, physicalID, reason, remedy)
	r.Emit(state.Event{EventType: state.ResourceSkipped, LogicalID: logicalID, ResourceType: typ, PhysicalID: physicalID, Reason: r.env.Mask(reason)})
}

// Skipped reports that a needed change to a resource was not made, with the reason and advice for
// the user.
func (r *Reporter) Skipped(logicalID, typ, physicalID, reason, remedy string) {
	entry := result.Unaddressed{Stack: r.stack.Name, LogicalID: logicalID, Type: typ, PhysicalID: physicalID, Reason: r.env.Mask(reason), Remedy: remedy}
	r.mu.Lock()
	if slices.Contains(r.result.Unaddressed, entry) { // a rollback of several runs can skip the same resource again
		r.mu.Unlock()
		return
	}
	r.result.Unaddressed = append(r.result.Unaddressed, entry)
	r.result.Counts.Skipped++
	r.mu.Unlock()
	r.Observe(Event{Kind: ResourceSkipped, LogicalID: logicalID, Type: typ, PhysicalID: physicalID, Text: reason})
}

// StackSkipped is [Reporter.Skipped] for a change that concerns the whole stack.
func (r *Reporter) StackSkipped(reason, remedy string) { r.Skipped("", "", "", reason, remedy) }

// StackUnaddressed is [Reporter.Unaddressed] for a change that concerns the whole stack.
func (r *Reporter) StackUnaddressed(reason, remedy string) { r.Unaddressed("", "", "", reason, remedy) }

// CountForeign records that one of the skipped resources is no longer this stack's to delete, so that
// [Reporter.HasOwnUnaddressed] does not count it.
func (r *Reporter) CountForeign() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.foreign++
}

// HasOwnUnaddressed reports whether a resource that belongs to the stack was skipped.
func (r *Reporter) HasOwnUnaddressed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.result.Unaddressed) > r.foreign
}

// Unawaited notes in the result that the deploy did not wait for a resource to become ready.
// command is a shell command with which the user can check its status. An empty command removes the
// note.
func (r *Reporter) Unawaited(logicalID, typ, physicalID, command string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.result.Unawaited = slices.DeleteFunc(r.result.Unawaited, func(u result.Unawaited) bool { return u.LogicalID == logicalID && u.Stack == r.stack.Name })
	if command == "" {
		return
	}
	r.result.Unawaited = append(r.result.Unawaited, result.Unawaited{
		Stack: r.stack.Name, LogicalID: logicalID, Type: typ, PhysicalID: physicalID, Command: r.env.MaskName(command),
	})
}

// AddPending adds to the result an operation whose outcome is unknown.
func (r *Reporter) AddPending(p result.Pending) {
	r.Edit(func(s *result.Stack) { s.Pending = append(s.Pending, p) })
}

// LockEnded records whether a cancelled run has released the stack's lock.
func (r *Reporter) LockEnded(released bool) {
	if !r.env.Config.Window.Interrupted() {
		return
	}
	r.Top().Edit(func(s *result.Stack) {
		if s.LockReleased == nil || !released {
			s.LockReleased = &released
		}
	})
}
