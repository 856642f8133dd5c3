package planner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
)

// findRetained checks, for each empty data store that the plan creates, whether the stack earlier
// retained a store under the same logical ID. If so, and the create does not reuse that store, it
// warns and explains how to import it.
func (pl *Planner) findRetained(ctx context.Context, p *Plan) error {
	creates := slices.DeleteFunc(slices.Clone(p.Plan.Changes), func(c *plan.Change) bool {
		return c.Action != plan.Create && c.Action != plan.Replace || !p.startsEmpty(c)
	})
	if len(creates) == 0 || !pl.prover.Names.MayHaveRetained() {
		return nil
	}
	retained, err := pl.prover.Names.Retained(ctx)
	if err != nil {
		p.warnings = append(p.warnings, fmt.Sprintf("could not check whether new data stores have retained originals: %v", err))
		return nil
	}
	p.reclaimed, p.lastRetained = map[string]bool{}, map[string]string{}
	functions := p.newFunctions()
	for _, c := range creates {
		if pl.prover.ExpectsOwn(ctx, c, p.foresee(ctx, c, functions)) {
			p.reclaimed[c.LogicalID] = true
		} else {
			p.warnOfRetainedStores(c, retained)
		}
	}
	if slices.ContainsFunc(creates, func(c *plan.Change) bool { return c.Exchange != "" && p.reclaimed[c.LogicalID] }) {
		return pl.compute(p)
	}
	return nil
}

func (p *Plan) warnOfRetainedStores(c *plan.Change, retained []state.Kept) {
	var ids []string
	for _, kept := range retained {
		if kept.LogicalID == c.LogicalID && kept.ResourceType == c.Type && !p.stack.Inventory.Names(c.Type, kept.PhysicalID) {
			ids = append(ids, kept.PhysicalID)
		}
	}
	if ids == nil {
		return
	}
	latest := ids[len(ids)-1]
	p.lastRetained[c.LogicalID] = latest
	// The plan has already refused this replacement. Build that error again, so that its advice
	// mentions the retained data store that was just found.
	if run.Is[*ReplacementError](p.refusals[c.LogicalID]) && c.Needs == plan.ConsentToReplace {
		p.checkPlannedReplacement(c, p.compared.Row(c.LogicalID))
	}
	p.warnings = append(p.warnings, fmt.Sprintf("%s.%s (%s) starts empty, but the stack earlier retained %s at this location. If %s still exists and has the properties that the app declares, you can %s",
		p.target.Name, c.LogicalID, c.Type, strings.Join(ids, ", then "), latest, reimportAdvice(plan.Location{Stack: p.target.Name, LogicalID: c.LogicalID}, latest)))
}

// reimportAdvice returns advice on how to import a retained data store back into the stack. The
// suggested command works even if a deploy has already created another store under that logical ID.
func reimportAdvice(at plan.Location, physicalID string) string {
	command := advice.Command("import", at.Stack, "--resource", at.LogicalID+"="+physicalID, "--force")
	return "take it back with `" + command + "`, then deploy; a store that it displaces stays in AWS"
}
