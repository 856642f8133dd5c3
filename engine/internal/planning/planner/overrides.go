package planner

import (
	"errors"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

// override returns the inputs with which a deploy makes a change that err refuses, or nil if there are none.
func (p *Plan) override(c *plan.Change, err error) *result.Override {
	id := state.Subject(c.LogicalID)
	entries := []string{p.entryFor(id)}
	o := &result.Override{LoseData: entries}
	replacement, isReplacement := errors.AsType[*ReplacementError](err)
	exchange, isExchange := errors.AsType[*ExchangeError](err)
	switch {
	case isReplacement && replacement.needsEdit:
		return nil
	case isReplacement && replacement.conflicts:
		needsConsent := replacement.Needs == plan.ConsentToReplace
		if c.UpdateReplacePolicy == "Retain" {
			return nil
		}
		o.DeleteFirst = restype.Restorable(c.Type)
		if !o.DeleteFirst {
			o.Recreate, needsConsent = entries, needsConsent || c.HoldsData()
		}
		if !needsConsent {
			o.LoseData = nil
		}
	case isExchange && exchange.region != "": // no entry moves a data store to another region
	case c.Needs == plan.ConsentToDelete, isExchange:
		o.Avoidable = true
	case c.Needs == plan.ConsentToReplace:
	// Any other check that consent lifts says so with this advice.
	case !strings.Contains(run.Remedy(err), p.target.ConsentAdvice(id)):
		return nil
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
