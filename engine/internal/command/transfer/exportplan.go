package transfer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/settle"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/aws/cloudformation"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/guide"
)

const nestedLockWait = 30 * time.Second

// plan locks the stack, unless this is a dry run, and determines what the export would do.
func (x *exporter) plan(ctx context.Context) (err error) {
	if x.existing, err = x.cfn.Settled(ctx, x.out.StackName); err != nil {
		return err
	}
	if err := x.open(ctx); err != nil {
		return err
	}
	if x.before.Record == nil {
		return x.checkAlreadyExported()
	}
	if err := x.stack.Registry.TopLevel().CheckOrClaim(ctx); err != nil {
		return err
	}
	if err := x.checkNoEcho(); err != nil {
		return err
	}
	// The planner needs the parent stack's plan, because a nested stack inherits its stack tags
	// from it. parent is nil for a top-level stack.
	parent := cmp.Or(x.parent, &exporter{}).compared
	p, err := planner.New(x.settler.Repairer(), parent, planner.Options{}).Compare(ctx, x.before.Record)
	if err != nil {
		return err
	}
	x.compared = p
	differs := x.checkDeployed(p.Plan)
	x.rehearsal.block(differs, x.checkProducers(ctx), x.checkConsumers(ctx))
	if differs != nil {
		return nil
	}
	if err := x.classify(ctx); err != nil {
		return err
	}
	x.rehearsal.block(x.prepareTemplate(ctx), x.checkExistingStack())
	x.checkStack()
	x.checkSSMParameters(ctx)
	x.checkExportNames(ctx)
	x.checkResources(ctx)
	return nil
}

// prepareTemplate builds the template for CloudFormation's import. Resources that cannot be
// imported are left out, and references to them are replaced with their current values.
func (x *exporter) prepareTemplate(ctx context.Context) (err error) {
	t := x.stack.Target
	if x.out.Count(ExportImported)+x.out.Count(ExportRefused) == 0 && x.existing == nil {
		return &run.InputError{
			What: fmt.Sprintf("stack %s has no resource that CloudFormation can import", t.Name),
			Next: "add one, such as an SSM parameter, and deploy before exporting",
			Page: guide.ExportRefused,
		}
	}
	if x.decrypted, err = x.decryptParameters(ctx); err != nil {
		return err
	}
	body, err := cloudformation.ForImport(t.Template.Body, x.omitted, func(id string, reference any) (any, error) {
		resolved, err := x.compared.Scope.ResolveBoth(ctx, reference)
		if err != nil && x.readsDisabled(reference) {
			return value.NewObject("Ref", "AWS::NoValue"), nil
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", id, err)
		}
		isMasked, isEncrypted := len(resolved.Masked) > 0 || staterow.Masked(resolved.Stored), staterow.HasEncrypted(resolved.Stored)
		if isMasked || (isEncrypted && !fitsParameter(resolved.Clear)) {
			return nil, &run.InputError{
				What: fmt.Sprintf("%s refers to a secret of a non-importable resource, which would be exposed in the template: %s", id, value.JSON(reference)),
				Next: "pass the value through Secrets Manager instead, and deploy before exporting",
				Page: guide.ExportRefused,
			}
		}
		x.linked = run.AppendUnique(x.linked, id)
		isExposed := fitsParameter(resolved.Clear) && x.stack.Run.Env.Config.Secrets.HasExposed(resolved.Clear.(string))
		if isEncrypted || isExposed {
			return x.passAsParameter(reference, resolved.Clear.(string)), nil
		}
		return resolved.Stored, nil
	})
	if err != nil {
		return err
	}
	x.declareResponses(body)
	if x.linked != nil {
		x.rehearsal.skip("whether recreated resources return the same values to %s; CloudFormation applies new values, unless that requires a replacement", strings.Join(x.linked, ", "))
	}
	x.imported = cloudformation.Retained(body)
	return nil
}

// readsDisabled reports whether a value refers to a resource whose condition is false. The stack
// has deployed successfully, so such a reference can only be in the unused branch of an Fn::If.
func (x *exporter) readsDisabled(v any) bool {
	return slices.ContainsFunc(graph.Mentioned(v), func(id string) bool { return x.omitted[id] && x.compared.Scope.Resource(id) == nil })
}

// checkAlreadyExported handles a stack that has no state. It returns nil if an earlier run exported
// the stack, and an error if it was never deployed.
func (x *exporter) checkAlreadyExported() error {
	switch {
	case x.stack.Target.Parent != nil && x.existing != nil:
		x.stateRemoved = true
	case x.stack.Target.Parent == nil && x.stack.Handover.Current() != nil && x.stack.Handover.Current().Step == state.Forgetting:
		x.stateRemoved = true
	case x.stack.Target.Parent == nil && x.existing != nil && len(x.existing.Resources) > 0:
		x.out.Already = true
	case x.parent == nil && len(x.selected.Targets()) > 1:
		return &run.RemedyError{Err: run.StackNotFound(x.stack.Target.Name, x.stack.Run.Store), Next: exclusion(x.stack.Target)}
	default:
		return run.StackNotFound(x.stack.Target.Name, x.stack.Run.Store)
	}
	return nil
}

// open reads the stack's state. Unless this is a dry run, it locks the stack and settles earlier runs.
func (x *exporter) open(ctx context.Context) (err error) {
	if x.opt.DryRun {
		x.noteLock(ctx)
		if x.before.Presence, err = x.stack.Objects.Presence(ctx); err != nil {
			return err
		}
	} else {
		opt := state.LockOptions{Operation: "export", Subject: x.stack.Subject(), FailFast: x.stack.Target.Parent == nil}
		if x.stack.Target.Parent != nil {
			opt.Wait = nestedLockWait
		}
		if x.before, err = x.stack.Acquire(ctx, opt); err != nil {
			return err
		}
		if err := x.stack.Handover.Confirm(ctx); err != nil {
			return err
		}
	}
	if x.before.Record, x.before.ETag, err = x.stack.Objects.Read(ctx); err != nil || x.before.Record == nil {
		return err
	}
	if err := x.stack.Objects.Own(x.before.Record); err != nil {
		return err
	}
	if !x.opt.DryRun {
		if x.before, err = x.settler.Settle(ctx, x.before, settle.Resume); err != nil {
			return err
		}
	}
	// A nested stack has a pending operation for as long as it keeps a resource for another region.
	if open := run.SortedKeys(x.stack.Pending.OpenIDs()); len(open) > 0 && !x.keepsForOtherRegion() {
		return &run.InputError{
			What: fmt.Sprintf("an earlier run left pending operations on %s of stack %s in %s", strings.Join(open, ", "), x.stack.Target.Name, x.stack.Target.Region),
			Next: "deploy to reconcile them, then export again",
			Page: guide.OperationOpen,
		}
	}
	if err := x.checkCleanedUp(ctx); err != nil {
		return err
	}
	journal, err := x.stack.Objects.ReadJournal(ctx)
	if err == nil && journal != nil && len(journal.Segments) > 0 {
		x.stack.Report.Warn("exporting discards the rollback journal of earlier deploys; roll back or deploy first if you need it")
	}
	return nil
}

func (x *exporter) keepsForOtherRegion() bool {
	return len(x.before.Record.KeptForImports) > 0 && len(x.before.Record.CleanupAwaits) > 0
}

// checkCleanedUp rejects a stack whose old resources still await deletion. Neither cdkd-action nor
// CloudFormation would track them after the export.
func (x *exporter) checkCleanedUp(ctx context.Context) error {
	var old, consumers []string
	if x.before.Presence.Pending {
		pending, err := x.stack.Objects.ReadPending(ctx)
		if err != nil {
			return err
		}
		for _, in := range inventory.DeposedIn(pending) {
			if !in.Void {
				old = append(old, in.LogicalID+" ("+in.PhysicalID+")")
			}
		}
	}
	for _, c := range x.before.Record.CleanupAwaits {
		consumers = append(consumers, c.Name)
	}
	if old == nil && consumers == nil {
		return nil
	}
	t := x.stack.Target
	next := "deploy " + strings.Join(append(consumers, x.stack.Objects.Top()), ", then ") + " to finish the cleanup"
	if x.keepsForOtherRegion() {
		next = app.CrossRegionRemedy
	}
	return &run.InputError{
		What: fmt.Sprintf("stack %s in %s has yet to delete %s", t.Name, t.Region, cmp.Or(strings.Join(old, ", "), "replaced or removed resources")),
		Next: next + ", then export again",
		Page: guide.OperationOpen,
	}
}

// checkNoEcho requires the user to pass the values of NoEcho parameters, because CloudFormation
// needs them and state does not store them.
func (x *exporter) checkNoEcho() error {
	var missing []string
	for _, p := range x.stack.Target.Template.Parameters {
		if _, given := x.stack.Target.Parameters[p.Name]; p.NoEcho && !given && (x.existing == nil || x.existing.Parameters[p.Name] == "") {
			missing = append(missing, p.Name)
		}
	}
	if missing == nil {
		return nil
	}
	return &run.InputError{
		What: fmt.Sprintf("stack %s has NoEcho parameters whose values CloudFormation requires: %s", x.stack.Target.Name, strings.Join(missing, ", ")),
		Next: "pass the deployed values in parameters",
		Page: guide.NoEchoNotGiven,
	}
}

// checkDeployed rejects a stack for which the app has undeployed changes. A CloudFormation import
// assumes that the resources match the template, and would not apply those changes.
func (x *exporter) checkDeployed(p *plan.Plan) error {
	var changed []string
	for _, c := range p.Changes {
		onlyNoEcho := c.Action == plan.Update && len(c.Properties) > 0 && !slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool { return !p.NoEcho })
		if c.Action != plan.NoChange && !c.MetadataOnly() && !onlyNoEcho {
			changed = append(changed, c.LogicalID)
		}
	}
	if changed == nil {
		return nil
	}
	return &run.InputError{
		What: fmt.Sprintf("stack %s in %s differs from the app: %s", x.stack.Target.Name, x.stack.Target.Region, strings.Join(changed, ", ")),
		Next: "deploy the stack first, or export from the deployed revision of the app; run diff to see the differences",
		Page: guide.AppDiffers,
	}
}

// checkExistingStack rejects a CloudFormation stack of the same name unless an earlier
// export created it.
func (x *exporter) checkExistingStack() error {
	if x.existing == nil {
		return nil
	}
	for _, have := range x.existing.Resources {
		if !x.isSameResource(have) {
			return &run.InputError{
				What: fmt.Sprintf("CloudFormation stack %s already exists in %s with other resources, such as %s", x.existing.Name, x.stack.Target.Region, have.LogicalID),
				Next: "choose another name with cfn-stack-name",
				Page: guide.CloudFormationRefused,
			}
		}
	}
	return nil
}
