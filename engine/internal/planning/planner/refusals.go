package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
)

// A refusal is an error that prevents a planned change.
type refusal interface {
	error
	reason() string // the explanation shown in the plan
}

func (p *Plan) refuse(c *plan.Change, r refusal) {
	p.refusals[c.LogicalID], c.Refused, c.Needs = r, r.reason(), ""
}

// findRefusals marks the changes that are known to fail. A replacement that may prove unnecessary,
// or whose physical name is not known yet, is checked later, when the deploy applies it.
func (p *Plan) findRefusals() {
	p.refusals, p.dataLossWarnings = map[string]error{}, nil
	omitted := omittedSecrets(p.target).deployed(p.Desired, p.compared)
	for _, c := range p.Plan.Changes {
		row := p.compared.Row(c.LogicalID)
		if err := omitted.check(p.Scope, c); err != nil {
			p.refuse(c, err)
		} else if err := incomparable(p.target, c, p.Scope.Resource(c.LogicalID)); err != nil {
			p.refuse(c, err)
		} else if err := p.readsEmptyAttribute(c); err != nil {
			p.refuse(c, err)
		} else if takesOverLogging(p.target, c) {
			p.refuse(c, &PreviewLoggingError{LogicalID: c.LogicalID})
		} else if c.Action == plan.Update {
			p.checkUpdate(c, row)
		} else if c.Restores != "" {
			// This change puts a previously replaced resource back into use instead of the current
			// resource. Make the plan show the UpdateReplacePolicy that then applies to the current
			// resource. Replan later resets the field to the template's policy.
			c.UpdateReplacePolicy = p.DisplacedPolicy(c, row)
		} else if staterow.CertainReplacement(c) && !p.usesRestored(c, row) {
			p.checkPlannedReplacement(c, row)
		} else if c.Action == plan.Replace && !p.usesRestored(c, row) {
			p.markReplaced(c, row)
		}
	}
}

// A rejectedUpdate is an update that AWS is known to reject.
type rejectedUpdate struct {
	cause *provider.UnsupportedUpdateError
}

func (e rejectedUpdate) Error() string  { return e.cause.Error() }
func (e rejectedUpdate) Unwrap() error  { return e.cause }
func (e rejectedUpdate) reason() string { return e.cause.Err.Error() }

// checkUpdate runs the resource type's own check of a planned update.
func (p *Plan) checkUpdate(c *plan.Change, row *state.Resource) {
	driver := p.cloud.Router().Driver(c.Type)
	if row == nil || c.Route.ProvisionedBy == state.ByCloudControl || driver == nil || driver.Resource().CheckUpdate == nil {
		return
	}
	warning, err := driver.Resource().CheckUpdate(provider.Compare(row.Properties, c.Desired))
	if err != nil {
		p.refuse(c, rejectedUpdate{&provider.UnsupportedUpdateError{Type: c.Type, LogicalID: c.LogicalID, Err: err}})
	} else if warning != "" {
		p.warnings = append(p.warnings, fmt.Sprintf("%s (%s): %s", c.LogicalID, c.Type, warning))
	}
}

// RefuseTakenNames refuses the creates, including those of nested stacks, whose
// declared names belong to other stacks, or that would duplicate a secret.
func (p *Plan) RefuseTakenNames(ctx context.Context) error {
	conflicts, err := p.prover.Claims.PredictConflicts(ctx)
	if err != nil {
		return err
	}
	for id, conflict := range conflicts {
		p.refusals[id] = conflict
	}
	p.refuseSecondSecrets(ctx)
	for _, nested := range p.nested {
		if err := nested.RefuseTakenNames(ctx); err != nil {
			return err
		}
	}
	return nil
}

// refused returns one refused change for each logical ID that has any.
func (p *Plan) refused() (changes []*plan.Change) {
	for _, c := range p.Plan.Changes {
		if p.refusals[c.LogicalID] != nil {
			changes = append(changes, c)
		}
	}
	for _, c := range p.Plan.Cleanup {
		if c.Refused != "" && !slices.ContainsFunc(changes, func(other *plan.Change) bool { return other.LogicalID == c.LogicalID }) {
			changes = append(changes, c)
		}
	}
	return changes
}

func refusedAction(c *plan.Change, err error) string {
	if omitted, ok := errors.AsType[*NotGivenError](err); ok {
		return "would be " + omitted.verb()
	}
	switch c.Action {
	case plan.Create:
		return "would be created"
	case plan.Delete:
		return "would be deleted"
	case plan.Retain:
		return "would be removed from state"
	case plan.Update:
		return "would be updated"
	case plan.MayReplace:
		return "may require replacement"
	}
	return "requires replacement"
}

// FailIfRefused reports each refused change as a failure, so that a deploy does not
// start if it is known to stop halfway. A second call returns the error again, but reports only new refusals.
func (p *Plan) FailIfRefused() error {
	report := p.stack.Report
	var first error
	for _, c := range p.refused() {
		err := p.refusals[c.LogicalID]
		if p.reported.Add(c.LogicalID) {
			err = report.Refuse(c, err)
		}
		first = cmp.Or(first, err)
	}
	for _, nested := range p.nested {
		if err := nested.FailIfRefused(); err != nil {
			report.Merge(nested.stack.Report)
			first = cmp.Or(first, err)
		}
	}
	if first == nil {
		return nil
	}
	return report.ResourcesError(first)
}
