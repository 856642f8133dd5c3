package cloudcontrol

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// An update takes one resource from its previous properties to the wanted ones.
type update struct {
	p   *Provider
	r   *provider.Request
	typ *schema.Type // nil if the type has no embedded schema

	previous, want *value.Object // properties, converted to the schema's types
	diff           *difference
	// corrections holds patch operations that undo what AWS added to the resource itself, but rejects
	// in an update.
	corrections   []any
	done          *types.ProgressEvent // nil until AWS has accepted a change
	allowance     time.Duration        // how long polls may keep failing, if not outageAllowance
	triedDirectly bool
	unresolved    bool // want comes from state, so it may hold masks and references and must not be sent
}

// Update patches the resource from its recorded properties to the desired ones.
func (p *Provider) Update(ctx context.Context, r *provider.Request) (out provider.Updated, _ error) {
	typ := p.schemaOf(r.Type)
	recorded := r.Previous
	r = r.WithoutUnchangedCredentials()
	u := &update{p: p, r: r, typ: typ, previous: conform(r.Previous, typ), want: desired(r, typ)}
	u.diff = compare(typ, u.previous, u.want)
	if !isPatchable(r.Type) {
		handled, err := u.sendDirectly(ctx)
		if handled {
			return out, err
		}
	}
	var unlisted error
	if r.Unsure {
		if unlisted = p.awaitUpdates(ctx, r); unlisted != nil && !errors.Is(unlisted, errUnlisted) {
			return out, unlisted
		}
		live, err := retryNotFound(ctx, r, func() (*value.Object, error) { return p.Read(ctx, r) })
		if err != nil {
			return out, err
		}
		u.rebase(live)
	}
	switch err := u.apply(ctx); {
	case hasHandlerCode(err, types.HandlerErrorCodeNotUpdatable), provider.HasCode(err, "NotUpdatableException", "UnsupportedActionException"):
		return out, &provider.UnsupportedUpdateError{Type: r.Type, LogicalID: r.LogicalID, Properties: u.diff.properties(), Err: err}
	case err != nil:
		return out, err
	case u.done != nil:
		if u.diff.removed != nil {
			notice(r, fmt.Sprintf("%s (%s): the write-only %s is no longer sent; AWS may keep its value", r.LogicalID, r.Type, strings.Join(u.diff.removed, ", ")))
		}
		id := Identifier(r)
		out.Attributes, _ = p.readAttributes(ctx, r, typ, id, attributes(typ, model(u.done), id, r))
	case u.diff.removed != nil:
		out.Partial, out.Effective = strings.Join(u.diff.removed, ", ")+" is write-only and cannot be removed through Cloud Control", recorded
	// An earlier update with an unknown outcome may still be running, and permission to list the
	// requests in progress was denied. If Cloud Control had accepted a new patch, that would prove
	// that the earlier update has ended, but there was no patch to send.
	case unlisted != nil:
		out.Partial = fmt.Sprintf("an earlier update may still change it; run drift to check: %v", unlisted)
	}
	return out, nil
}

// isPatchable reports whether Cloud Control can read a type, as it must to apply a patch. The
// identifier of an RDS proxy's target group lacks the proxy's name, which the handler needs.
func isPatchable(typ string) bool { return typ != "AWS::RDS::DBProxyTargetGroup" }

// apply sends the patch, and corrects it if AWS rejects it. If the resource has drifted, apply
// recomputes the patch from the live properties. If AWS rejects live values that the template does
// not declare, apply uses the service's own API or adds operations that remove them.
func (u *update) apply(ctx context.Context) error {
	if u.diff.removed != nil {
		if handled, err := u.sendDirectly(ctx); handled {
			return err
		}
	}
	err := u.sendKeepingFixed(ctx)
	if isPatchMismatch(err) {
		live, readErr := u.p.Read(ctx, u.r)
		if readErr != nil {
			return errors.Join(err, readErr)
		}
		u.rebase(live)
		if u.diff.ops == nil && u.diff.removed == nil {
			// Someone else already made the change. Mark the update as done, so that the attributes
			// are read again.
			u.done = &types.ProgressEvent{}
		}
		err = u.sendKeepingFixed(ctx)
	}
	return u.correct(ctx, err)
}

// correct resends a patch that failed with err, if the live model may be the cause. It first removes
// the values that the error names, and then those that the service is known to refuse. Failing that, it
// tries once without what the service added.
func (u *update) correct(ctx context.Context, err error) error {
	reason := invalidReason(err)
	if reason == "" {
		return err
	}
	// Ignore a failed read. It only means that no live values are found to remove.
	live, _ := read(ctx, u.r, Identifier(u.r))
	added := u.rejectedAdditions(live, reason)
	if added != nil || u.lacksCreateOnly(reason) {
		if handled, err := u.sendDirectly(ctx); handled {
			return err
		}
	}
	if !u.diff.omitEmptied(reason) && added == nil && !u.correctRefusedReads(live) {
		return u.retryWithoutAdditions(ctx, live, err)
	}
	for _, path := range added {
		u.removeRejected(path)
	}
	return afterRejection(err, u.correct(ctx, u.send(ctx)))
}

func (u *update) removeRejected(path []string) {
	notice(u.r, fmt.Sprintf("%s (%s): retrying without %s, which AWS rejects and the template does not declare", u.r.LogicalID, u.r.Type, strings.Join(path, ".")))
	u.corrections = append(u.corrections, value.NewObject("op", "remove", "path", pointer(path)))
}

func (u *update) send(ctx context.Context) (err error) {
	ops := u.diff.ops
	if len(ops) == 0 {
		return nil
	}
	if u.typ != nil && slices.Contains(u.diff.properties(), u.typ.TagProperty) {
		live, _ := read(ctx, u.r, Identifier(u.r))
		if tags := withReservedTags(u.want.Value(u.typ.TagProperty), live.Value(u.typ.TagProperty)); tags != nil {
			ops = u.diff.opsWithValue(u.typ.TagProperty, tags)
		}
	}
	if ops, err = u.keepingOthersEntries(ctx, ops); err != nil {
		return err
	}
	computed, err := u.computedRemovals(ctx)
	if err != nil {
		return err
	}
	u.done, err = u.p.patch(ctx, u.r, slices.Concat(computed, u.corrections, ops), cmp.Or(u.allowance, outageAllowance))
	return err
}

// sendDirectly makes the update through the service's own API, if that is available.
func (u *update) sendDirectly(ctx context.Context) (handled bool, _ error) {
	if u.p.UpdateDirectly == nil || u.triedDirectly || u.unresolved {
		return false, nil
	}
	u.triedDirectly = true
	r := *u.r
	r.PhysicalID, r.Previous, r.Properties = Identifier(u.r), u.previous, u.want
	switch err := u.p.UpdateDirectly(ctx, &r); {
	case errors.Is(err, errors.ErrUnsupported):
		return false, nil
	case provider.AccessDenied(err), provider.HasCode(err, "NotFoundException", "ResourceNotFoundException"):
		notice(u.r, fmt.Sprintf("%s (%s): continuing with Cloud Control, because the service's API is unavailable: %v", r.LogicalID, r.Type, err))
		return false, nil
	case err != nil:
		return true, fmt.Errorf("update %s (%s): %w", r.LogicalID, r.Type, err)
	}
	u.done, u.diff.removed = &types.ProgressEvent{}, nil
	return true, nil
}
