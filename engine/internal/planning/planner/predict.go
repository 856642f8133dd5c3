package planner

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// PredictRefusal returns an error that lists the refused changes and how to resolve each, or nil if
// a deploy of the plan can start. It ignores refusals for an omitted NoEcho parameter, because the
// real deploy may be given that parameter.
func (p *Plan) PredictRefusal() error {
	var first error
	var names, remedies []string
	for _, owner := range p.Tree() {
		for _, c := range owner.refused() {
			err, name := owner.refusals[c.LogicalID], owner.target.Name+"."+c.LogicalID
			if run.Is[*NotGivenError](err) {
				continue
			}
			first, names = cmp.Or(first, err), append(names, name)
			if remedy := run.Remedy(err); remedy != "" {
				remedies = append(remedies, name+": "+remedy)
			}
		}
	}
	if first == nil {
		return nil
	}
	p.reportRefusals() // checks that span stacks may have added some
	return PredictedRefusal{&run.InputError{
		What: "a deploy would refuse to change " + strings.Join(names, ", "),
		Next: strings.Join(remedies, "\n"),
		Page: p.stack.Run.Env.Page(first),
	}}
}

// A PredictedRefusal is the error of [Plan.PredictRefusal].
type PredictedRefusal struct{ *run.InputError }

func (e PredictedRefusal) Unwrap() error { return e.InputError }

// WarnOfRefusals warns, in a dry run, of the changes that would fail a deploy.
func (p *Plan) WarnOfRefusals() {
	for _, owner := range p.Tree() {
		for _, c := range owner.refused() {
			if warning := owner.refusalWarning(c); warning != "" {
				owner.stack.Report.Warn("%s", warning)
			}
		}
	}
	p.reportRefusals()
}

// refusalWarning returns "" for a create whose name is taken, because package precheck reports that.
func (p *Plan) refusalWarning(c *plan.Change) string {
	err := p.refusals[c.LogicalID]
	if c.Refused == "" || run.Is[*ownership.ExistsError](err) {
		return ""
	}
	if run.Is[*ExchangeError](err) { // it names both data stores
		return fmt.Sprintf("a deploy would fail: %v", err)
	}
	return fmt.Sprintf("%s (%s) %s, which would fail the deploy: %s", c.LogicalID, c.Type, refusedAction(c, err), c.Refused)
}

// reportRefusals sets the refusals of the stack's result.
func (p *Plan) reportRefusals() {
	printable := func(text string) string { return p.stack.Run.Env.Printable(p.target.Region, text) }
	var all []result.Refusal
	for _, owner := range p.Tree() {
		for _, c := range owner.refused() {
			err := owner.refusals[c.LogicalID]
			r := result.Refusal{
				Location: plan.Location{Stack: owner.target.Name, LogicalID: c.LogicalID},
				Remedy:   printable(run.Remedy(err)), Warning: printable(owner.refusalWarning(c)),
				Override: owner.override(c, err), Orphan: printable(run.OrphanCommand(err)),
			}
			if replacement, ok := errors.AsType[*ReplacementError](err); ok && replacement.command != "" {
				r.WithoutDeploy = printable(replacement.Next)
			}
			if omitted, ok := errors.AsType[*NotGivenError](err); ok {
				r.Omitted = omitted.Parameters
			}
			all = append(all, r)
		}
	}
	p.stack.Report.Edit(func(s *result.Stack) { s.Refusals = all })
}
