package planner

import (
	"strconv"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// A run can end after it has changed a method, but before it has renewed the API's deployment. The next plan
// then has no change of that method. A deploy therefore first stores a hash of the capture's content, and
// the capture is outdated while state has other values. Unlike a flag, the hash is right after a rollback too.

const (
	capturedAttribute = "cdkd-action:captured"
	// forgottenHash equals no hash.
	forgottenHash = "unknown"
)

// CaptureHashes returns the transitions that add a hash of its content to each capture that the plan renews.
// A deploy must save them before any change.
func (p *Plan) CaptureHashes() (marks []inventory.Transition) {
	for _, c := range p.Plan.Changes {
		row := p.stack.Inventory.Row(c.LogicalID)
		renews := c.Renewal.Planned() && mayReplace(c)
		if !renews || row == nil || row.Attributes.Has(capturedAttribute) {
			continue
		}
		hash := p.hashOfCaptured(p.desired(c.LogicalID))
		marks = append(marks, inventory.Amended{LogicalID: c.LogicalID, Edit: func(row *state.Resource) { setCapturedHash(row, hash) }})
	}
	return marks
}

// SpentCaptureHashes returns the transitions that drop the hashes which a successful deploy no longer needs.
// They would otherwise be outdated by changes that need no renewal, such as a new stored form of a secret.
func (p *Plan) SpentCaptureHashes() (drops []inventory.Transition) {
	for _, r := range p.input.Desired {
		row := p.stack.Inventory.Row(r.LogicalID)
		if row == nil || !row.Attributes.Has(capturedAttribute) {
			continue
		}
		if r.Renewal.Planned() && p.isOutdated(r) { // the run skipped the renewal
			continue
		}
		drops = append(drops, inventory.Amended{LogicalID: r.LogicalID, Edit: func(row *state.Resource) {
			row.Attributes = provider.Without(row.Attributes, []string{capturedAttribute})
		}})
	}
	return drops
}

// ForgetCaptured erases a capture's hash, so that it cannot confirm a guess of a value that has since been
// declared secret. The next deploy renews the capture. It reports whether row, which may be nil, had a hash.
func ForgetCaptured(row *state.Resource) bool {
	if row == nil || !row.Attributes.Has(capturedAttribute) || row.Attributes.String(capturedAttribute) == forgottenHash {
		return false
	}
	setCapturedHash(row, forgottenHash)
	return true
}

func setCapturedHash(row *state.Resource, hash string) {
	row.Attributes = staterow.OrEmpty(row.Attributes).Clone()
	row.Attributes.Set(capturedAttribute, hash)
}

// decideRenewal returns the renewal that c needs now that the captured resources are deployed.
func (p *Plan) decideRenewal(c *plan.Change) plan.Renewal {
	return plan.Renewal{Overdue: c.Renewal.Planned() && p.isOutdated(p.desired(c.LogicalID))}
}

// isOutdated reports whether a capture has a hash, and state has other values than it captured.
func (p *Plan) isOutdated(capture plan.Resource) bool {
	row := p.stack.Inventory.Row(capture.LogicalID)
	return row != nil && row.Attributes.Has(capturedAttribute) && row.Attributes.String(capturedAttribute) != p.hashOfCaptured(capture)
}

// hashOfCaptured hashes the values that state now has for the content of a capture, except for secrets.
func (p *Plan) hashOfCaptured(capture plan.Resource) string {
	all := &value.Object{}
	for _, part := range p.capturedBy(capture) {
		row := p.stack.Inventory.Row(part.LogicalID)
		if row == nil {
			continue
		}
		for name, v := range row.Properties.All() {
			if catalog.Of(capture.Type).Captures.Has(part.Type, name) {
				addPublicValues(all, part.Type+" "+row.PhysicalID+" "+name, v, part.Properties.Value(name))
			}
		}
	}
	return plan.HashValue(all)
}

// addPublicValues sets the values in stored that are no secrets in all, by their paths. wanted is the template's
// value in its stored form. It shows where the secrets are even if another tool has saved them in plain text.
func addPublicValues(all *value.Object, path string, stored, wanted any) {
	switch stored := stored.(type) {
	case *value.Object:
		for name, member := range stored.All() {
			addPublicValues(all, path+" "+strconv.Quote(name), member, writtenMember(wanted, name))
		}
	case []any:
		for i, item := range stored {
			addPublicValues(all, path+" "+strconv.Itoa(i), item, writtenItem(wanted, i, len(stored)))
		}
	default:
		if !staterow.HasSecret(stored) && !staterow.HasSecret(wanted) {
			all.Set(path, stored)
		}
	}
}
