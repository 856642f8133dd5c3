package drifts

import (
	"context"
	"errors"
	"slices"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// accept saves the drifted values from AWS in state, both as the drift baseline and in place of the
// declared properties. State then differs from the template, so the next diff shows the values that
// a deploy would change back.
func (c *comparison) accept(ctx context.Context) error {
	var accepted []resolution
	err := c.recorded.amend(ctx, "drift-accept", func(record *state.Record, pending map[string]bool) (bool, error) {
		if err := c.compare(ctx, record, pending); err != nil {
			return false, err
		}
		accepted = c.confirmed()
		for _, r := range accepted {
			row := record.Row(r.result.LogicalID)
			if r.acceptsAudit {
				row.Audit = r.audit.accepted
			}
			if r.selected == nil {
				continue
			}
			declared := row.Properties
			row.Observed = c.recorded.Client.Storable(WithoutAttached(record.Resources, row, r.check.Accept(among(r.selected))), declared)
			isDeclared := func(at drift.Path) bool { return drift.Declares(declared, at) }
			sendable := staterow.WithoutMasks(row.Observed, declared).(*value.Object)
			row.Properties = r.host.withoutScaled(drift.Apply(declared, sendable, drift.Comparison{Differences: r.selected}, isDeclared))
			noteAccepted(row, r.selected)
		}
		return len(accepted) > 0, nil
	})
	if err != nil {
		return err
	}
	for _, r := range accepted {
		r.settle()
	}
	return nil
}

// acceptRefusal returns why the drift of a resource cannot be accepted, or "".
func acceptRefusal(r resolution) string {
	for _, d := range r.selected {
		if name := d.Path.Property(); staterow.RefersToSecret(value.JSON(r.check.Live.Value(name))) {
			return name + " contains a dynamic reference in AWS, which a later run would resolve and could expose; revert it"
		}
		if d.Hidden && !removesUndeclaredSecret(r, d) {
			return d.Path.String() + " contains a secret, which cannot be saved in state. To keep the AWS value, add it to the app and deploy with the NoEcho parameter's value; to revert, change it in AWS manually"
		}
	}
	return ""
}

// removesUndeclaredSecret reports whether a difference is the removal of a value whose secrets only the baseline has.
func removesUndeclaredSecret(r resolution, d drift.Difference) bool {
	row, path := r.check.Row, secret.Path(d.Path)
	inList := slices.ContainsFunc(path, func(step any) bool { _, isIndex := step.(int); return isIndex })
	isRemoved := !inList && staterow.Masked(staterow.At(row.Observed, path)) && staterow.At(r.check.Live, path) == nil
	return isRemoved && !staterow.HasSecret(staterow.At(row.Properties, path))
}

// WithActualValues returns a copy of row, a resource's state entry, in which the declared
// properties have their current values in AWS, except for secrets and properties that an update
// cannot change. Using the copy as the "before" of an update repairs the effects of an interrupted
// update or delete. It returns row itself if the type cannot be read, access is denied or the
// resource is not found.
func WithActualValues(ctx context.Context, client *cloud.Client, logicalID string, row *state.Resource) (*state.Resource, error) {
	found, err := inspector{stacks: surveyOnce(client.Stack().Run.Store)}.inspect(ctx, client, logicalID, row)
	if run.Is[*cloud.NotReadableError](err) || provider.AccessDenied(err) || errors.Is(err, provider.ErrNotFound) {
		return row, nil
	} else if err != nil {
		return nil, err
	}
	actual := found.check.Accept(everything)
	fixed := restype.FixedProperties(client.Router(), row.ResourceType, row.Properties)
	next := row.Clone()
	sendable := staterow.WithoutMasks(client.Storable(actual, row.Properties), row.Properties).(*value.Object)
	next.Properties = drift.Apply(row.Properties, sendable, found.Comparison, func(at drift.Path) bool {
		// Skip properties with secrets. In particular, a {{resolve:...}} string that was read from
		// AWS must not be stored, because a rollback would resolve it to the secret.
		name := at.Property()
		return drift.Declares(row.Properties, at) && !fixed.Has(name) &&
			!staterow.HasSecret(row.Properties.Value(name)) && !staterow.HasSecret(actual.Value(name))
	})
	next.Properties = found.host.withoutScaled(next.Properties)
	return next, nil
}
