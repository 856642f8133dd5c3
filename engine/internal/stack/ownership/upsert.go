package ownership

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

// An upsert is a create call that succeeds even if the resource already exists. It can return a
// resource that someone else created, even if the name was free when it was looked up. The
// create-token ledger keeps such a create until its deploy succeeds. Until then the resource is
// deleted only with proof that the create produced it.

// An UnseenError reports a failure of the lookup that checks whether a resource belongs to the
// stack. A later run may succeed.
type UnseenError struct{ Err error }

func (e *UnseenError) Error() string {
	return fmt.Sprintf("ownership is unverified: the lookup failed: %v", e.Err)
}

func (e *UnseenError) Unwrap() error { return e.Err }

// UnverifiedCreate returns the create that put row in state, if that create could have adopted
// someone else's resource and is still in the create-token ledger.
func (p *Prover) UnverifiedCreate(ctx context.Context, logicalID string, row *state.Resource) (provider.SentCreate, bool) {
	if !staterow.IsUpsert(p.Cloud.Router(), row) {
		return provider.SentCreate{}, false
	}
	return ledgerCreate(ctx, p.Stack, logicalID, row)
}

// ledgerCreate returns the time and ownership tag of the create that produced row's resource, from
// the create-token ledger. The entry under the logical ID may instead be for an unfinished
// replacement of the resource, in which case its time and tag are not used.
func ledgerCreate(ctx context.Context, stack *checkpoint.Stack, logicalID string, row *state.Resource) (provider.SentCreate, bool) {
	entry, tag := stack.Ledger.Sent(ctx, logicalID)
	switch {
	case entry.Type() != row.ResourceType, entry.Clears(row.PhysicalID) && (tag == "" || row.OwnerTag != tag):
		return provider.SentCreate{}, false
	case row.OwnerTag != "" && tag != "" && row.OwnerTag != tag:
		return provider.SentCreate{Tag: row.OwnerTag}, true
	}
	return createSentAt(stack, entry.FirstSentAt, tag), true
}

func createSentAt(stack *checkpoint.Stack, unixMilli int64, tag string) provider.SentCreate {
	return provider.SentCreate{Sent: time.UnixMilli(unixMilli), Tag: tag, Untagged: stack.Run.Env.Config.NoOwnerTag || tag == ""}
}

// CreateOf returns the time and ownership tag of the create that produced row's resource. If the
// create-token ledger has no entry, it uses began, the start of the run that sent the create, and
// the tag in state. The resource may lack that tag if tagging was denied.
func (p *Prover) CreateOf(ctx context.Context, logicalID string, row *state.Resource, began time.Time) provider.SentCreate {
	if create, ok := p.UnverifiedCreate(ctx, logicalID, row); ok {
		return create
	}
	// The create-token ledger could not be read and might contradict the tag in state, so do not
	// rely on that tag.
	if p.Stack.Ledger.Err(ctx) != nil {
		return provider.SentCreate{Sent: began}
	}
	return provider.SentCreate{Sent: began, Tag: row.OwnerTag, Untagged: row.OwnerTag != ""}
}

// Doubt checks whether a rollback may delete a resource that its deploy created. It returns the
// reason why the resource may belong to someone else, or "" if deleting is safe. began is the start
// of the run that sent the create.
func (p *Prover) Doubt(ctx context.Context, logicalID string, row *state.Resource, began time.Time) (string, error) {
	if p.Stack.Inventory.IsProven(logicalID, row.PhysicalID) || !staterow.IsUpsert(p.Cloud.Router(), row) {
		return "", nil
	}
	return p.DoubtOf(ctx, logicalID, row, p.CreateOf(ctx, logicalID, row, began))
}

// SettleCreate checks the ownership of a resource that is about to leave state, and on success removes
// its create from the create-token ledger. It returns the reason why the resource may belong to someone
// else, or "". A denied lookup counts as such a reason instead of an error, because no later run can
// repeat the check.
func (p *Prover) SettleCreate(ctx context.Context, logicalID string, row *state.Resource, create provider.SentCreate) (string, error) {
	doubt, err := p.DoubtOf(ctx, logicalID, row, create)
	if unseen, ok := errors.AsType[*UnseenError](err); ok {
		return unseen.Error(), nil
	}
	if doubt == "" && err == nil {
		// Only log a failure. If the entry stays in the create-token ledger, the next run merely
		// repeats the ownership check.
		if err := p.Stack.Ledger.Drop(ctx, logicalID); err != nil {
			p.Stack.Report.Observe(run.Event{Kind: run.Detail, LogicalID: logicalID, Type: row.ResourceType, Text: err.Error()})
		}
	}
	return doubt, err
}

// DoubtOf checks whether a create really produced row's resource instead of adopting someone
// else's. It returns the reason for doubt, or "" if there is none. An error means that the check
// could not be made.
func (p *Prover) DoubtOf(ctx context.Context, logicalID string, row *state.Resource, create provider.SentCreate) (string, error) {
	if !p.Cloud.Router().Driver(row.ResourceType).Adopts() {
		return p.doubtOfAttachment(ctx, staterow.WithSentTargets(p.Cloud.Router(), row))
	}
	held, err := p.holders.lookUp(ctx, logicalID, row)
	switch {
	case provider.AccessDenied(err):
		return "", &UnseenError{err}
	case err != nil:
		return "", fmt.Errorf("verify ownership: %w", err)
	case held == nil, !state.SameResource(row.ResourceType, held.PhysicalID, row.PhysicalID):
		return "", nil // the resource no longer exists
	}
	doubt := provider.AuthorshipDoubt(create, held)
	if err := p.Stack.Ledger.Err(ctx); doubt != "" && create.Tag == "" && err != nil {
		return "", &UnseenError{err}
	}
	if doubt != "" && held.Unread != nil && held.Created.IsZero() {
		return "", &UnseenError{held.Unread}
	}
	return doubt, nil
}

// doubtOfAttachment returns why an attachment, such as a policy, may belong to someone else. It
// returns "" if the stack owns every resource that it is attached to, or owns its destination, such
// as a subscription's endpoint. In any other case the attachment may have existed before the
// stack's create.
func (p *Prover) doubtOfAttachment(ctx context.Context, row *state.Resource) (string, error) {
	resource := p.Cloud.Router().Driver(row.ResourceType).Resource()
	for _, property := range resource.Leads {
		if owns, err := p.ownsHost(ctx, row, row.Properties.String(property)); owns || err != nil {
			return "", err
		}
	}
	doubt := "ownership is unverified: creating this type overwrites any existing resource"
	for _, property := range resource.PutOn {
		for _, host := range value.AsList(row.Properties.Value(property)) {
			name, _ := host.(string)
			owns, err := p.ownsHost(ctx, row, name)
			if err != nil {
				return "", err
			}
			if !owns {
				return "ownership is unverified: its " + property + " refers to a resource outside this stack, and creating this type overwrites any existing resource", nil
			}
			doubt = ""
		}
	}
	return doubt, nil
}

// ownsHost reports whether the resource that an attachment refers to, such as a policy's role,
// belongs to the top-level stack or one of its nested stacks. name is that resource's ID, ARN or
// name.
func (p *Prover) ownsHost(ctx context.Context, attachment *state.Resource, name string) (bool, error) {
	if name == "" {
		return false, nil
	}
	router := p.Cloud.Router()
	// Unlike an ARN, a bare name could also match a resource of an unrelated type, so the type must
	// be checked too.
	anyType := len(restype.OwnerProperties(router, attachment.ResourceType)) == 0 || strings.Contains(name, ":")
	hostIn := func(rows map[string]*state.Resource) (string, *state.Resource) {
		for id, row := range rows {
			// An attachment that has its own ID can have attachments itself. For example, a load
			// balancer's listener has certificates.
			ownID := staterow.IsUpsert(router, row) && row.ResourceType != attachment.ResourceType && !catalog.Of(row.ResourceType).Slot.Defined()
			if (p.CanHost(row) || ownID) && refmatch.IsNameOf(name, row) && (anyType || staterow.IsAttached(router, attachment, row)) {
				return id, row
			}
		}
		return "", nil
	}
	for at := p; at != nil; at = at.Parent {
		if id, row := hostIn(at.Stack.Inventory.Rows()); row != nil {
			return at.Owns(ctx, id, row)
		}
		for _, in := range at.Stack.Inventory.Deposed() {
			if id, row := hostIn(map[string]*state.Resource{in.LogicalID: in.Row}); row != nil {
				return at.Owns(ctx, id, row)
			}
		}
		if _, row := hostIn(at.Stack.Inventory.Withdrawn()); row != nil {
			// A rollback has already verified that the stack owns this resource.
			return true, nil
		}
	}
	if len(p.NestedRows()) == 0 {
		return false, nil
	}
	family, err := p.Family(ctx)
	for _, r := range family {
		if id, row := hostIn(r.Record.Resources); row != nil && (r.Live == nil || r.Live.Stack.Inventory.Disputed(id, row) == nil) {
			at, err := p.viewOf(ctx, r)
			if err != nil {
				return false, err
			}
			return at.Owns(ctx, id, row)
		}
	}
	return false, err
}

// Owns reports whether a resource in state certainly belongs to the stack.
func (p *Prover) Owns(ctx context.Context, logicalID string, row *state.Resource) (bool, error) {
	create, unverified := p.UnverifiedCreate(ctx, logicalID, row)
	if !unverified {
		return true, nil
	}
	doubt, err := p.DoubtOf(ctx, logicalID, row, create)
	return doubt == "" && err == nil, err
}

// CanHost reports whether other resources can be attached to row's resource, as a policy is to a
// bucket. Attachments and custom resources are excluded because their IDs could match by mistake: a
// bucket policy has its bucket's ID, and a handler can return any ID.
func (p *Prover) CanHost(row *state.Resource) bool {
	if restype.IsCustom(row.ResourceType) || row.ResourceType == stackname.NestedType {
		return false
	}
	return !p.Cloud.Router().Driver(row.ResourceType).IsAttachment()
}

// DeletedWith reports whether deleting the resource host also deletes part, as deleting a role
// deletes its inline policies.
func (p *Prover) DeletedWith(part, host *state.Resource) bool {
	router := p.Cloud.Router()
	return p.CanHost(host) && staterow.IsAttached(router, part, host) && !router.Driver(part.ResourceType).Resource().Outlives
}
