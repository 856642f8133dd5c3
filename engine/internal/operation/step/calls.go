package step

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/stackname"
)

// A permit shows that the run has just verified its lock on the stack. Every provider call that
// changes a resource is a method of permit, so none can be made without that check.
type permit struct {
	cloud  *cloud.Client
	prover *ownership.Prover
}

// checkLock verifies that this run still holds the stack's lock, and returns the permit that is
// needed to change resources.
func (x *Executor) checkLock(ctx context.Context) (permit, error) {
	if err := x.stack.CheckLock(ctx); err != nil {
		return permit{}, err
	}
	return permit{x.cloud, x.prover}, nil
}

func (c permit) create(ctx context.Context, p provider.Provider, req *provider.Request) (provider.Created, error) {
	if req.Declared {
		req.Owns = func(ctx context.Context, held *provider.Holder) bool {
			ours, err := c.prover.MayAdopt(ctx, req, held)
			if err != nil && ctx.Err() == nil { // the provider reports only that the name is taken
				c.prover.Stack.Report.Warn("%s (%s): could not check whether %s belongs to this stack: %v", req.LogicalID, req.Type, req.Name, err)
			}
			return ours
		}
	}
	return p.Create(ctx, c.withRoles(req))
}

func (c permit) update(ctx context.Context, p provider.Provider, req *provider.Request) (provider.Updated, error) {
	previous, err := decrypted(ctx, c.cloud, req.Type, req.Previous)
	if err != nil {
		return provider.Updated{}, err
	}
	req.Previous = previous
	updated, err := p.Update(ctx, c.withRoles(req))
	if err == nil && req.Type == restype.Secret {
		c.cloud.NoteSecretUpdate(req, updated)
	}
	return updated, err
}

func (c permit) delete(ctx context.Context, p provider.Provider, req *provider.Request) (provider.Deleted, error) {
	properties, err := decrypted(ctx, c.cloud, req.Type, req.Properties)
	if err != nil {
		return provider.Deleted{}, err
	}
	sent := *c.withRoles(req) // the caller keeps the stored form
	sent.Properties, sent.FamilyIDs = properties, c.prover.FamilyIDs
	return p.Delete(ctx, &sent)
}

// decrypted returns stored properties with the plaintext of their encrypted responses. Unlike other secrets,
// those cannot have been rotated since they were sent. A nested stack works with the stored form.
func decrypted(ctx context.Context, client *cloud.Client, typ string, stored *value.Object) (*value.Object, error) {
	if typ == stackname.NestedType {
		return stored, nil
	}
	return client.DecryptAll(ctx, stored)
}

// resume finishes a create whose resource already exists, by sending the API calls that follow the
// first.
func (c permit) resume(ctx context.Context, req *provider.Request, physicalID string) (provider.Created, error) {
	return c.cloud.Router().Driver(req.Type).Resume(ctx, req, provider.Created{PhysicalID: physicalID})
}

// stabilize waits for a new resource to stabilize. It then applies the properties in deferred,
// which are set by separate API calls.
func (c permit) stabilize(ctx context.Context, req *provider.Request, deferred []string) (provider.Created, error) {
	return c.cloud.Router().Driver(req.Type).Settle(ctx, req, deferred)
}

// awaitRollout runs the waiter of req's type whatever the wait mode, and fails if it times out.
func (c permit) awaitRollout(ctx context.Context, req *provider.Request) error {
	resource := c.cloud.Router().Driver(req.Type).Resource()
	waiter := *resource.Wait
	waiter.Timeout, waiter.TimeoutWarns, waiter.Abortable = c.cloud.Timeout(req.Type), false, false
	if c.cloud.RolloutTimeout(req.Type) == 0 {
		waiter.Progressing = "" // the timeout covers the whole wait
	}
	err := waiter.Wait(ctx, req)
	if provider.HasCode(err, resource.Gone...) {
		return provider.ErrNotFound
	}
	return err
}

// unprotect disables deletion protection, if possible through the provider that created the
// resource.
func (c permit) unprotect(ctx context.Context, req *provider.Request, provisionedBy string) error {
	if driver := c.cloud.Router().Driver(req.Type); driver != nil && (provisionedBy != state.ByCloudControl || !cloudcontrol.Protects(req.Type)) {
		return driver.Unprotect(ctx, req)
	}
	return c.cloud.CloudControl().Unprotect(ctx, req)
}

func (permit) snapshot(ctx context.Context, req *provider.Request, lastRun time.Time) (name string, err error) {
	return awssdk.TakeSnapshot(ctx, req, lastRun)
}

func (permit) detachFunction(ctx context.Context, req *provider.Request) (*awssdk.FunctionNetwork, error) {
	return awssdk.DetachFunction(ctx, req)
}

func (permit) attachFunction(ctx context.Context, req *provider.Request, had awssdk.FunctionNetwork) error {
	return awssdk.AttachFunction(ctx, req, had)
}

func (permit) copyPolicies(ctx context.Context, policies awssdk.InlinePolicies) error {
	return policies.Copy(ctx)
}

func (permit) deletePolicyCopies(ctx context.Context, policies awssdk.InlinePolicies) error {
	return policies.DeleteCopies(ctx)
}

func (c permit) cancel(ctx context.Context, req *provider.Request, token string) error {
	return c.cloud.CloudControl().Cancel(ctx, req, token)
}

func (c permit) follow(ctx context.Context, req *provider.Request, token string, kind types.Operation, since time.Time) (provider.Created, error) {
	return c.cloud.CloudControl().Settle(ctx, req, token, kind, since)
}

func (c permit) sweep(ctx context.Context, req *provider.Request, failure *cloudcontrol.FailedError) {
	c.cloud.CloudControl().Sweep(ctx, req, failure)
}

func (c permit) exposeAttributes(ctx context.Context, req *provider.Request) (*value.Object, error) {
	return c.cloud.Fallback().ExposeAttributes(ctx, req)
}

// provider returns the provider that was chosen for a resource, wrapped with a retry policy.
func (x *Executor) provider(decision provider.Decision, policy retry.Policy) provider.Provider {
	if _, nested := decision.Provider.(restype.NestedPlaceholder); nested && x.nested != nil {
		return x.nested
	}
	if decision.Direct {
		return decision.Provider
	}
	policy.Made = func(roleARN string) bool { return x.stack.Fresh(path.Base(roleARN)) }
	return provider.Retrying(decision.Provider, provider.Policies{
		Create: policy, Update: policy, Delete: policy, Stop: x.stack.Stop(),
		Throttled:     x.report.Throttled,
		Crowded:       x.stack.Run.Options.Share.Crowded,
		NewDependency: func(logicalID string) bool { return dependsOnNew(x.prover, logicalID) },
		NewRole:       func(logicalID string) bool { return dependsOnNewRole(x.prover, logicalID) },
		RoleWritten: func(logicalID string, indirect bool) (time.Time, bool) {
			return roleWritten(x.prover, logicalID, indirect)
		},
		Retrying: func(line string) { x.report.Detail("%s", line) },
		// Only for the log, because the result has the error that the line repeats.
		GaveUp: func(line string) { x.report.Observe(run.Event{Kind: run.Warning, Text: line}) },
	})
}

// creator returns the provider for a create. If nameFreed is set, it also retries name conflicts,
// because AWS may reject the name of a deleted resource for a while.
func (x *Executor) creator(decision provider.Decision, nameFreed bool) provider.Provider {
	if nameFreed {
		return x.provider(decision, retry.ForRecreate(retry.Classifier{}))
	}
	return x.updater(decision)
}

// updater returns the provider for an update, which is retried like a create.
func (x *Executor) updater(decision provider.Decision) provider.Provider {
	return x.provider(decision, retry.ForCreate(retry.Classifier{}))
}

// dependsOnNewRole reports whether a resource depends on an IAM resource, such as a role, that this
// run created or changed. A change to a policy attached to that role counts too, and so do the
// dependencies of the enclosing nested stacks.
func dependsOnNewRole(p *ownership.Prover, logicalID string) bool {
	if p.Parent != nil && dependsOnNewRole(p.Parent, p.Stack.Target.ParentLogicalID) {
		return true
	}
	desired := p.Desired()
	isIAM := func(id string) bool {
		row := p.Stack.Inventory.Row(id)
		return row != nil && strings.HasPrefix(row.ResourceType, "AWS::IAM::")
	}
	uses := func(id string) bool { return isIAM(id) && slices.Contains(desired.Dependencies[logicalID], id) }
	return desired != nil && slices.ContainsFunc(p.Stack.Inventory.Completed(), func(op *state.Operation) bool {
		return uses(op.LogicalID) || (isIAM(op.LogicalID) && slices.ContainsFunc(desired.Dependencies[op.LogicalID], uses))
	})
}

// dependsOnNew reports whether a resource, or a stack that contains it, depends on a
// resource that this run created or restored.
func dependsOnNew(p *ownership.Prover, logicalID string) bool {
	if p.Parent != nil && dependsOnNew(p.Parent, p.Stack.Target.ParentLogicalID) {
		return true
	}
	desired := p.Desired()
	return desired != nil && slices.ContainsFunc(desired.Dependencies[logicalID], func(id string) bool {
		row := p.Stack.Inventory.Row(id)
		return row != nil && (p.Stack.Fresh(row.PhysicalID) || p.Stack.Inventory.InheritedRow(id, row, time.Time{}) != nil ||
			(row.ResourceType == stackname.NestedType && desired.Plan.Change(id).Action != plan.NoChange))
	})
}
