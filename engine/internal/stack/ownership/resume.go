package ownership

import (
	"context"
	"errors"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
)

// FindEarlier checks whether an earlier run already created the resource that req is about to
// create. It returns the physical ID, or "" if the create should be sent. Call it after
// [Intents.Admit]. needsReplacement reports whether a resource differs from the template in a way
// that no update can fix.
func (p *Prover) FindEarlier(ctx context.Context, c *plan.Change, req *provider.Request, resolved template.Resolved, needsReplacement func(physicalID string) bool) (string, error) {
	driver, entry := p.Cloud.Router().Driver(c.Type), p.Stack.Inventory.EarlierCreate(c.LogicalID)
	switch {
	case p.Intents.Resumes(c):
		return p.findResumed(ctx, c, req, entry)
	// If a resource with the generated name exists, the create step adopts it without help.
	// FindEarlier therefore returns that resource only if no update can make it match the template.
	case p.Names.Checked(c.LogicalID):
		if !p.Names.Reclaims(c.LogicalID) || entry.Type() != c.Type || req.OwnerTag == "" {
			return "", nil
		}
		held, err := driver.Lookup(ctx, req)
		if err != nil || held == nil || !provider.CreatedWith(req.OwnerTag, held.Tags) || !needsReplacement(held.PhysicalID) {
			return "", err
		}
		return held.PhysicalID, nil
	case driver == nil || p.desired.provisionedBy(c.LogicalID) != state.BySDK:
		return "", nil
	case entry.Type() == c.Type && SentProperties(entry) != nil:
		return p.findAsSent(ctx, c, req, resolved, entry)
	case entry.Type() == c.Type:
		return p.Finder.BeforeResend(ctx, req, entry)
	case restype.FoundByProperties(driver):
		if renamed, ok := p.Finder.renamedCreate(c.Type, p.Finder.LedgerProperties(driver, resolved)); ok {
			return p.Finder.BeforeResend(ctx, req, renamed)
		}
	}
	return "", nil
}

// findResumed searches by ownership tag for the resource that an earlier run's Cloud Control create
// produced.
func (p *Prover) findResumed(ctx context.Context, c *plan.Change, req *provider.Request, entry state.Entry) (physicalID string, err error) {
	// The properties have changed since the earlier create, so Cloud Control would reject its
	// client token. Only the ownership tag can identify the resource, so also wait for creates that
	// are still in progress.
	if entry.SentOtherwise(p.Intents.Settings(c)) {
		var v Verdict
		v, err = p.Finder.awaitTagged(ctx, req)
		physicalID = v.PhysicalID
	} else {
		physicalID, _, err = p.Finder.Tagged(ctx, req)
	}
	switch {
	case run.Cancelled(err):
		return "", err
	case err != nil:
		// A failed search is harmless, because resending the create with its client token also
		// returns the resource.
		return "", nil
	}
	return physicalID, nil
}

// findAsSent searches for the result of an earlier run's create by the properties that it was sent
// with, which the create-token ledger stores. The app's current properties may not find it, because
// even a property that is searched by, such as an API route's key, can be updated in place.
func (p *Prover) findAsSent(ctx context.Context, c *plan.Change, req *provider.Request, resolved template.Resolved, entry state.Entry) (string, error) {
	f, driver, sent := p.Finder, p.Cloud.Router().Driver(c.Type), SentProperties(entry)
	asSent := *req
	asSent.Properties = unmask(sent, req.Properties)
	if !value.Equal(f.Identity(driver, sent), f.Identity(driver, resolved.Stored.(*value.Object))) {
		// The identifying properties have changed, so the earlier create was for a different
		// resource. The deploy's cleanup phase deletes that resource, unless it has the unique key
		// that this create needs. In that case it is adopted.
		if !driver.Resource().Idempotent {
			id, err := driver.Find(ctx, req)
			earlier, _ := driver.Find(ctx, &asSent)
			if err != nil || (id != "" && id == earlier && !entry.Older(id) &&
				staterow.New(c.Type, id, asSent.Properties).Is(staterow.New(c.Type, id, req.Properties))) {
				return id, err
			}
		}
		return "", p.Intents.Restart(ctx, c, req)
	}
	if !value.Equal(sent, resolved.Stored) {
		if id := f.editedSubscription(ctx, &asSent, entry); id != "" {
			return id, nil
		}
	}
	return f.BeforeResend(ctx, &asSent, entry)
}

// editedSubscription returns the SNS subscription that an earlier create produced, or "". SNS rejects a repeated
// create with other attributes, so that subscription must be updated instead. A failed search leaves it to the create.
func (f *Finder) editedSubscription(ctx context.Context, asSent *provider.Request, entry state.Entry) string {
	if asSent.Type != "AWS::SNS::Subscription" || entry.PlannedOtherwise(asSent.Properties) {
		return ""
	}
	v, err := f.match(ctx, f.cloud.Router().Driver(asSent.Type), asSent, f.entryWindow(ctx, entry))
	if err != nil || v.Status != Ours {
		return ""
	}
	return v.PhysicalID
}

// resultOf searches once for the resource that an earlier create produced. entry is that create's
// record in the create-token ledger. It returns the physical ID, or "".
func (f *Finder) resultOf(ctx context.Context, req *provider.Request, entry state.Entry) (string, error) {
	driver, resendable := f.cloud.Router().Driver(req.Type), restype.ResendReason(req.Type) != ""
	if resendable && !driver.ListsCandidates() {
		return "", nil
	}
	v, err := f.match(ctx, driver, req, f.entryWindow(ctx, entry))
	// An API Gateway deployment left by the earlier create is not adopted. A deployment that no
	// stage uses is harmless, so the user is warned about it and a new one is created.
	if req.Type == restype.RestDeployment {
		if v.Status == Ours {
			f.noteUnmatched(req, v.PhysicalID)
		}
		return "", nil
	}
	// Before its create, the earlier run recorded which similar resources already existed, but it
	// searched with different properties and may have missed this one. The resource may therefore
	// predate that create.
	if v.Status == Ours && entry.PlannedOtherwise(req.Properties) {
		err = unproven(v.PhysicalID)
	}
	sentAt := time.UnixMilli(entry.FirstSentAt)
	doubt, doubted := errors.AsType[*UnprovenError](err)
	if err != nil && !run.Cancelled(err) && resendable && (!doubted || time.Since(sentAt) < restype.TokenLifetime) {
		// Resending the create is safe despite the failed search. If the first create succeeded,
		// AWS returns its result for the same token or rejects the duplicate name.
		return "", nil
	}
	if !doubted && !errors.Is(err, provider.ErrUntagged) {
		return v.PhysicalID, err
	}
	e := &run.UnresolvedError{
		Stack: f.stack.Target.Name, LogicalID: req.LogicalID, Type: req.Type, Change: "create",
		At: sentAt, Because: err.Error(), Recorded: storedID(f.stack, req.LogicalID),
	}
	if doubted {
		e.Found = doubt.Only()
	}
	return "", e
}

// storedID returns the physical ID that state had at the start of the run, or "".
func storedID(stack *checkpoint.Stack, logicalID string) string {
	if row := stack.AsRead().Row(logicalID); row != nil {
		return row.PhysicalID
	}
	return ""
}

// AfterFailure searches for the resource of a create whose error, such as a timeout, leaves open
// whether it succeeded. It returns the physical ID, or "". Without this search a rollback would
// leave the resource behind.
func (f *Finder) AfterFailure(ctx context.Context, req *provider.Request, op state.OpenOperation, failure error) string {
	driver := f.cloud.Router().Driver(req.Type)
	if driver == nil || state.FateOf(failure) != state.FateUnknown || op.ProvisionedBy != state.BySDK || ctx.Err() != nil {
		return ""
	}
	v, err := f.match(ctx, driver, req, f.operationWindow(ctx, op, time.Now()))
	if err != nil {
		f.stack.Report.Warn("%s (%s): could not determine whether the create succeeded: %v", req.LogicalID, req.Type, err)
	}
	return v.PhysicalID
}

// FindConflicting looks for a resource that an earlier create of the same logical ID left behind
// and that has the name or unique key that req needs. The new create must adopt such a resource,
// because the cleanup phase would delete it too late. FindConflicting returns its ID, or "", and
// copies its ownership tag to req.
func (p *Prover) FindConflicting(ctx context.Context, c *plan.Change, req *provider.Request) string {
	if p.Names.Checked(c.LogicalID) {
		// No search is needed, because the create itself adopts a resource that has its generated
		// name.
		return ""
	}
	router, entries := p.Cloud.Router(), p.Stack.Inventory.EarlierCreates()
	for _, key := range append(run.SortedKeys(entries), p.Stack.AsRead().LogicalIDs()...) {
		if key == c.LogicalID || state.Subject(key) != c.LogicalID {
			continue
		}
		row, tag, sameKey := p.Stack.Inventory.Row(key), "", false
		if entry := entries[key]; row == nil && entry.Type() == c.Type {
			// A failed search is ignored. If a conflicting resource exists, the create itself will
			// report it.
			v, _ := p.Finder.Find(ctx, Attempt{Key: key, Entry: entry})
			row, tag = staterow.New(c.Type, v.PhysicalID, v.Row.Properties), entry.OwnerTag(p.Stack.Ledger.Nonce(ctx), key)
			row.ProvisionedBy = p.desired.provisionedBy(c.LogicalID)
			sameKey = v.Exact && staterow.SameKey(c.Type, req.Properties, v.Row.Properties) != nil
		} else if router.Driver(c.Type) == nil {
			// The resource is in state under another key. If it were adopted, it would have two
			// state entries, and removing the old entry would delete it. Inventory.Heir prevents
			// that only for types with an SDK provider.
			continue
		}
		if row == nil || row.ResourceType != c.Type || row.PhysicalID == "" {
			continue
		}
		if read, err := p.Cloud.Read(ctx, key, row); sameKey || (err == nil && p.Names.Collides(req, staterow.New(c.Type, row.PhysicalID, read))) {
			req.OwnerTag, req.Held = tag, req.Held && tag == ""
			return row.PhysicalID
		}
	}
	return ""
}

// FindAttachment looks for a gateway attachment that an earlier create of the same logical ID
// produced but that was never saved to state. A gateway can have only one attachment, so that one
// would block req. The gateway must belong to the stack. row is nil if none is found, and wanted
// reports whether it has the properties that req asks for.
func (p *Prover) FindAttachment(ctx context.Context, req *provider.Request) (row *state.Resource, wanted bool) {
	if !restype.IsExclusiveAttachment(req.Type) {
		return nil, false
	}
	entries := p.Stack.Ledger.Open(ctx)
	for _, key := range run.SortedKeys(entries) {
		entry := entries[key]
		shared := staterow.SameKey(req.Type, req.Properties, SentProperties(entry))
		if state.Subject(key) != req.LogicalID || entry.Type() != req.Type || shared == nil || !p.Finder.ownsParent(req, shared[0]) {
			continue
		}
		// An error is ignored. If there is a conflict, the create itself will report it.
		if v, _ := p.Finder.Find(ctx, Attempt{Key: key, Entry: entry}); v.Candidate != "" {
			return v.Row, value.Equal(v.Row.Properties, req.Properties)
		}
	}
	return nil, false
}
