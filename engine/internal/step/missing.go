package step

import (
	"context"
	"errors"
	"fmt"

	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/retry"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
)

// A GoneError reports that a resource was not updated because it no longer exists.
type GoneError struct {
	Stack, LogicalID, Type, PhysicalID string
	Err                                error // AWS's response to the update
}

func (e *GoneError) Error() string {
	return fmt.Sprintf("%s (%s) %s no longer exists: it was deleted outside cdkd-action (%v)", e.LogicalID, e.Type, e.PhysicalID, e.Err)
}

func (e *GoneError) Unwrap() error { return e.Err }

// Remedy says how to resolve the error.
func (e *GoneError) Remedy() string {
	return "remove it from state, then deploy to recreate it: " + advice.Command("state orphan", e.Stack, "--resource", e.LogicalID, "--yes")
}

// A deletionDetector fails the update of a deleted resource at once. AWS returns the same
// errors for a resource that is not visible yet, and those are retried for a long time,
// so a read confirms the deletion.
type deletionDetector struct {
	provider.Provider
	call     permit
	notFound []string // error codes
	exists   bool     // a read succeeded
}

func (d *deletionDetector) Update(ctx context.Context, req *provider.Request) (provider.Updated, error) {
	updated, err := d.call.update(ctx, d.Provider, req)
	if err == nil || d.exists || !errors.Is(err, provider.ErrNotFound) && !provider.HasCode(err, d.notFound...) {
		return updated, err
	}
	if _, readErr := d.Read(ctx, req); !errors.Is(readErr, provider.ErrNotFound) {
		d.exists = readErr == nil
		return updated, err
	}
	return updated, retry.Terminal(&GoneError{Stack: req.Stack.Name, LogicalID: req.LogicalID, Type: req.Type, PhysicalID: req.PhysicalID, Err: err})
}

// detectingDeletion returns the update's decision with a deletionDetector, unless this
// run created the resource.
func (s Update) detectingDeletion(x *Executor, call permit) provider.Decision {
	decision, before := s.Decision, x.stack.AsRead().Row(s.Change.LogicalID)
	if decision.Direct || before == nil || before.PhysicalID != s.Row.PhysicalID {
		return decision
	}
	codes := []string{"NotFound", "ResourceNotFoundException"}
	if driver := x.router.Driver(s.Row.ResourceType); driver != nil && s.Row.ProvisionedBy != state.ByCloudControl {
		codes = driver.Resource().Gone
	}
	decision.Provider = &deletionDetector{Provider: decision.Provider, call: call, notFound: codes}
	return decision
}
