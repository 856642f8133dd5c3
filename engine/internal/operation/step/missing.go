package step

import (
	"context"
	"errors"
	"fmt"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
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
	if catalog.Of(e.Type).Restore != nil {
		return "AWS may be able to restore it; for the commands that restore or recreate it, run " + advice.Code(advice.Command("drift", e.Stack, "--exclusively"))
	}
	return "remove it from state, then deploy to recreate it: " + advice.Code(advice.Command("state orphan", e.Stack, "--resource", e.LogicalID, "--yes"))
}

// A deletionDetector wraps a provider so that the update of a deleted resource fails at once. "Not
// found" errors are normally retried for a long time, because AWS also returns them for a resource
// that is not visible yet. The detector stops the retries if a read confirms that the resource is
// gone.
type deletionDetector struct {
	provider.Provider
	call     permit
	notFound []string // the error codes that mean "not found"
	exists   bool     // a read has shown that the resource exists
}

var _ provider.Wrapper = (*deletionDetector)(nil)

func (d *deletionDetector) Unwrap() provider.Provider { return d.Provider }

func (d *deletionDetector) Update(ctx context.Context, req *provider.Request) (provider.Updated, error) {
	updated, err := d.call.update(ctx, d.Provider, req)
	if err == nil || d.exists || (!errors.Is(err, provider.ErrNotFound) && !provider.HasCode(err, d.notFound...)) {
		return updated, err
	}
	if _, readErr := d.Read(ctx, req); !errors.Is(readErr, provider.ErrNotFound) {
		d.exists = readErr == nil
		return updated, err
	}
	return updated, retry.Terminal(&GoneError{Stack: req.Stack.Name, LogicalID: req.LogicalID, Type: req.Type, PhysicalID: req.PhysicalID, Err: err})
}

// detectingDeletion wraps the update's provider in a [deletionDetector], so that updating a deleted
// resource fails at once. A resource that this run created is exempt, because it may not be visible
// yet.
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
