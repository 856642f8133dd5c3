package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

// A delete that does not finish can leave its resource damaged: it may already have removed a
// role's policies or disabled a distribution. Package step records this in state, in the Stripped
// field of the resource and the Off field of its attachments. This file repairs such resources. Plans
// do not show these repairs.

// Damaged returns the resources from which a delete has removed settings or attachments, such as a
// role's policies. It omits resources that the plan deletes. changes may be nil.
func Damaged(p *ownership.Prover, changes *plan.Plan) (logicalIDs []string) {
	v := p.Stack.Inventory
	deleted := func(id string) bool { return changes != nil && deletes(changes.Change(id)) }
	for id, row := range v.All() {
		if row.Stripped {
			logicalIDs = run.AppendUnique(logicalIDs, id)
		}
		for _, name := range row.Off {
			if host := hostOf(p, row, name); host != "" && !deleted(id) {
				logicalIDs = run.AppendUnique(logicalIDs, host)
			}
		}
	}
	slices.Sort(logicalIDs)
	return slices.DeleteFunc(logicalIDs, func(id string) bool { return deleted(id) || v.Disputed(id, v.Row(id)) != nil })
}

// Damaged returns the resources that this run has to repair.
func (r *Repairer) Damaged() []string {
	switch desired := r.prover.Desired(); {
	case r.rollingBack():
		return Damaged(r.prover, nil)
	case desired != nil:
		return Damaged(r.prover, desired.Plan)
	}
	return nil
}

// Repair restores the settings and attachments that deletes removed from the given resources.
func (r *Repairer) Repair(ctx context.Context, logicalIDs []string, onFailure OnFailure) {
	for _, id := range logicalIDs {
		if row := r.inventory.Row(id); row.Stripped {
			if err := r.restoreStripped(ctx, id, row); err != nil {
				onFailure(id, row, fmt.Errorf("an incomplete delete may have removed parts of it, which were not restored: %w", err))
				continue
			}
		}
		r.reattachIf(ctx, id, func(attachment *state.Resource) bool { return attachment.Off != nil }, onFailure)
		r.report.Edit(markChanged)
	}
}

// ReportUnrepaired is the [OnFailure] callback of a deploy. It only reports the failed repair,
// because the deploy's own changes may fix the cause.
func (r *Repairer) ReportUnrepaired(path string, row *state.Resource, err error) {
	remedy := cmp.Or(run.Remedy(err), "the next deploy retries the repair; or deploy with recreate: "+r.selectorOf(path))
	r.report.Unaddressed(path, row.ResourceType, row.PhysicalID, err.Error(), remedy)
}

// selectorOf returns how the recreate input names the resource at a path below this stack.
func (r *Repairer) selectorOf(path string) string {
	i := strings.LastIndex(path, "/")
	if i < 0 && r.stack.Parent == nil {
		return path
	}
	return stackname.FromSlash(strings.TrimSuffix(r.stack.Target.Name+"/"+path[:i+1], "/")) + ":" + path[i+1:]
}

// restoreStripped repairs a resource after an unfinished delete. It reapplies the properties that
// the delete removes before the resource itself, such as a role's policies. Plans do not show this repair.
func (r *Repairer) restoreStripped(ctx context.Context, logicalID string, row *state.Resource) error {
	if identity, err := r.prover.SinceDelete(ctx, logicalID, row); err != nil {
		return err
	} else if identity == provider.Another {
		return &run.RemedyError{Next: "rename it in the app, which replaces it in every deployed copy", Err: fmt.Errorf("%s: %s", row.PhysicalID, ownership.RecreatedElsewhere)}
	}
	attached, exists, err := r.attachedPart(ctx, logicalID, row)
	if err != nil {
		return err
	}
	unmark := inventory.Amended{LogicalID: logicalID, Edit: func(row *state.Resource) { row.DeleteSent, row.Stripped = 0, false }}
	if stripped := staterow.DetachedOnDelete(r.router, row); exists && slices.ContainsFunc(stripped, row.Properties.Has) {
		req, decision, err := r.storedRequest(ctx, logicalID, attached, stripped)
		if errors.Is(err, run.ErrNoEcho) && !r.rollingBack() {
			// The repair needs a NoEcho value, which state never stores, so no later run can repair
			// the resource either. Clear the flags that mark it as damaged, so that the problem is
			// reported only once.
			r.stack.Commit(unmark)
			return &run.RemedyError{Next: "run drift to see the differences and fix them manually, or deploy with recreate: " + logicalID, Err: err}
		} else if err != nil {
			return err
		}
		req.PhysicalID, req.Previous, req.Unsure = row.PhysicalID, req.Properties.Clone(), true
		for _, property := range stripped {
			req.Previous.Delete(property)
		}
		r.prover.Names.Set(req)
		r.report.Observe(notice(logicalID, row, "repaired after an incomplete delete"))
		if err := r.executor.Apply(ctx, step.Reapply{Request: req, Decision: decision}).Err; err != nil {
			return err
		}
	}
	r.stack.Commit(unmark)
	return nil
}
