package ownership

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/aws/probe"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

// A rule, record, route, method or trigger cannot be renamed, because its key is what it does; see
// [catalog.Type.KeyHost]. If one was added by hand, the only remedy is an import. A deploy never takes it
// over by itself, because it may be another deployment's.

// ManagesKeyHost reports whether the stack manages the zone, group, API or function that a resource is
// part of. If not, a conflict may be with a deployment that this run cannot see.
func (p *Prover) ManagesKeyHost(typ string, properties *value.Object) bool {
	host := catalog.Of(typ).KeyHost
	name := properties.String(host.Property)
	if name == "" {
		return false
	}
	unqualified := name
	if end := strings.LastIndex(name, ":"); end > 0 { // a trigger can name a function's alias
		unqualified = name[:end]
	}
	record := p.Stack.Inventory.Record()
	return slices.ContainsFunc(record.LogicalIDs(), func(id string) bool {
		row := record.Row(id)
		return row.ResourceType == host.Type && (refmatch.IsNameOf(name, row) || refmatch.IsNameOf(unqualified, row))
	})
}

// createsInOwnHost reports whether req is the first create of a part of the stack's own zone, group, API
// or function.
func (p *Prover) createsInOwnHost(req *provider.Request) bool {
	isNew := storedID(p.Stack, req.LogicalID) == "" && !p.Stack.Inventory.HasEarlierCreate(req.LogicalID)
	return isNew && p.ManagesKeyHost(req.Type, req.Properties)
}

// explainFailedKey is [Prover.ExplainKeyTaken] for a create that has failed with cause.
func (p *Prover) explainFailedKey(ctx context.Context, req *provider.Request, cause error) error {
	// API Gateway's error for a duplicate path does not say that the path exists.
	isConflict := retry.NameTaken(cause) || provider.HasCode(cause, "ConflictException")
	if !isConflict || catalog.Of(req.Type).KeyHost.Type == "" {
		return nil
	}
	// No lookup is needed for this, and the sibling may have given up the key since the request.
	if err := p.explainSibling(req, "", cause); err != nil {
		return err
	}
	if strings.Contains(cause.Error(), "a conflicting RRSet of type") { // so the declared record does not exist
		return &run.RemedyError{Next: "a CNAME cannot share its name with another record: change or delete the CNAME first, or choose another Name", Err: cause}
	}
	driver := p.Cloud.Router().Driver(req.Type)
	if driver == nil || !p.createsInOwnHost(req) {
		return nil
	}
	holder, err := probe.HolderAfterConflict(ctx, driver, *req)
	if err != nil || holder.PhysicalID == "" {
		return nil
	}
	return p.ExplainKeyTaken(ctx, req, holder.PhysicalID, cause)
}

// ExplainKeyTaken wraps cause in an *ExistsError that names the owner of the existing resource, or else
// advises its import. It returns nil if the general advice applies, as it does if an owner could be hidden.
func (p *Prover) ExplainKeyTaken(ctx context.Context, req *provider.Request, physicalID string, cause error) error {
	if !p.createsInOwnHost(req) {
		return nil
	}
	if err := p.explainSibling(req, physicalID, cause); err != nil {
		return err
	}
	e := &ExistsError{Stack: p.Stack.Target.Name, LogicalID: req.LogicalID, PhysicalID: physicalID, Err: cause}
	manager, complete, err := p.Claims.Manager(ctx, req.Type, func(row *state.Resource) bool { return row != nil && p.declaresKey(row, req) })
	if manager != (plan.Location{}) {
		e.Err, e.own = fmt.Errorf("%w; it is managed as %s", cause, manager), "declare it in only one stack"+p.moveAdvice(ctx, req)
		return e
	}
	if err != nil || !complete {
		return nil
	}
	e.keyed, e.handler = true, p.handlerOwnerOf(ctx, req.LogicalID, req.Type, physicalID)
	e.Owner, e.NotAsked = p.cloudFormationOwner(ctx, req.LogicalID, req.Type, physicalID)
	if e.Owner == nil && e.NotAsked == nil { // CloudFormation may know it by another ID
		e.Owner, e.NotAsked = p.cloudFormationOwner(ctx, req.LogicalID, req.Type, "")
	}
	return e
}

// explainSibling wraps cause in an *ExistsError if another resource of the stack has the key that req needs.
func (p *Prover) explainSibling(req *provider.Request, physicalID string, cause error) error {
	// The state that the run began with counts too, because a rollback restores it.
	for _, record := range []*state.Record{p.Stack.AsRead(), p.Stack.Inventory.Record()} {
		for _, id := range record.LogicalIDs() {
			if row := record.Row(id); id != req.LogicalID && row != nil && p.declaresKey(row, req) {
				sibling := plan.Location{Stack: p.Stack.Target.Name, LogicalID: id}
				own := fmt.Sprintf("the conflict is probably with %s. Declare it only once, or change that resource in an earlier deploy", sibling)
				return &ExistsError{Stack: sibling.Stack, LogicalID: req.LogicalID, PhysicalID: physicalID, Err: cause, own: own}
			}
		}
	}
	return nil
}

// moveAdvice says how to move the resource with req's key here from another stack. It returns "" if that
// stack declares it in a list, because a mapping file cannot move an entry.
func (p *Prover) moveAdvice(ctx context.Context, req *provider.Request) string {
	from, _, _ := p.Claims.Manager(ctx, req.Type, func(row *state.Resource) bool {
		return row != nil && row.ResourceType == req.Type && p.declaresKey(row, req)
	})
	if from == (plan.Location{}) {
		return ""
	}
	to := plan.Location{Stack: p.Stack.Target.Name, LogicalID: req.LogicalID}
	return fmt.Sprintf("; only if it has moved here and no other environment uses it, add %q: %q to the mapping file", from, to)
}

// declaresKey reports whether a resource in state has the key that req needs, itself or in one of its lists.
func (p *Prover) declaresKey(row *state.Resource, req *provider.Request) bool {
	for _, form := range catalog.InlineForms() {
		if form.Type == req.Type {
			return declaresEntry(row, form, req.Properties)
		}
	}
	key, ok := p.Names.key(req)
	if !ok {
		return false
	}
	if row.ResourceType != "AWS::Route53::RecordSetGroup" {
		return row.ResourceType == req.Type && key.Conflicts(req.Properties, row.Sent())
	}
	zone := value.NewObject("HostedZoneId", req.Properties.String("HostedZoneId"))
	group := row.Sent()
	inOtherZone := group.Has("HostedZoneId") && group.String("HostedZoneId") != zone.String("HostedZoneId")
	return !inOtherZone && slices.ContainsFunc(group.List("RecordSets"), func(entry any) bool {
		set, _ := entry.(*value.Object)
		return key.Conflicts(req.Properties, staterow.Merge(zone, set))
	})
}

// declaresEntry reports whether a resource in state declares an entry of a host's list, in either form.
func declaresEntry(row *state.Resource, form catalog.InlineForm, wanted *value.Object) bool {
	host := wanted.String(form.HostProperty)
	isWanted := func(entry any) bool { return catalog.SameEntry(entry, wanted, form.Key) }
	switch row.ResourceType {
	case form.Host:
		return row.PhysicalID == host && slices.ContainsFunc(row.Sent().List(form.List), isWanted)
	case form.Type:
		return row.Sent().String(form.HostProperty) == host && isWanted(row.Sent())
	}
	return false
}

// importAfterMerge is the remedy for a resource that cannot be renamed, and that has no known owner.
func (e *ExistsError) importAfterMerge() string {
	condition := "only if no other deployment uses the resource"
	if e.NotAsked != nil {
		condition += fmt.Sprintf(" (the check for a CloudFormation stack failed: %s)", run.DescribeFailedRead(e.NotAsked))
	}
	return "an import takes over the existing resource, whatever uses it, and a deploy of any commit that does not declare it then deletes it. " +
		"So this change must be merged first. Then, " + condition + ", " + e.importAdvice()
}
