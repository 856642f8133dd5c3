package planner

import (
	"errors"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
)

// override returns the inputs with which a deploy makes a change that err refuses, or nil if there are none.
func (p *Plan) override(c *plan.Change, err error) *result.Override {
	id := state.Subject(c.LogicalID)
	entries := []string{p.entryFor(id)}
	o := &result.Override{LoseData: entries}
	replacement, isReplacement := errors.AsType[*ReplacementError](err)
	exchange, isExchange := errors.AsType[*ExchangeError](err)
	unsupported, isUnsupported := errors.AsType[*provider.UnsupportedUpdateError](err)
	switch {
	case isReplacement && replacement.needsEdit:
		return nil
	case isReplacement && replacement.conflicts:
		if c.UpdateReplacePolicy == "Retain" {
			return nil
		}
		if !restype.Restorable(c.Type) {
			return p.recreation(c)
		}
		o.DeleteFirst = true
		if replacement.Needs != plan.ConsentToReplace {
			o.LoseData = nil
		}
	case isUnsupported && unsupported.Properties != nil:
		return p.recreation(c)
	case isExchange && exchange.region != "": // no entry moves a data store to another region
	case c.Needs == plan.ConsentToDelete, isExchange:
		o.Avoidable = true
	case c.Needs != plan.ConsentToReplace && !needsConsent(err):
		return nil
	}
	return o
}

// needsConsent reports whether force-stateful-recreation lifts a refusal to delete what a resource contains.
func needsConsent(err error) bool {
	if run.Is[*ownership.PruningError](err) {
		return true
	}
	advised, ok := errors.AsType[*run.RemedyError](err)
	return ok && advised.NeedsConsent
}

// recreation returns the inputs that recreate a resource, or nil if a deploy would refuse that too.
func (p *Plan) recreation(c *plan.Change) *result.Override {
	row := p.compared.Row(c.LogicalID)
	if row == nil || restype.HasReplicas(c.Type) {
		return nil
	}
	name := plan.PhysicalName(p.target.Name, c.LogicalID, c.Type, c.Desired)
	if c.UpdateReplacePolicy == "Retain" && p.reusesName(c, name, row) {
		return nil
	}
	o := &result.Override{Recreate: []string{p.entryFor(c.LogicalID)}}
	if c.HoldsData() {
		o.LoseData = o.Recreate
	}
	return o
}

// entryFor names a resource in an input. It uses the stack's path if another selected stack has the same name.
func (p *Plan) entryFor(logicalID string) string {
	hasPath := p.target.Parent == nil && strings.Contains(p.target.DisplayName, "/")
	if hasPath && p.sharedConsentNote() != "" {
		return p.target.DisplayName + ":" + logicalID
	}
	return p.target.Name + ":" + logicalID
}
