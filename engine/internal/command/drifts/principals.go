package drifts

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

const originAccessIdentity = "AWS::CloudFront::CloudFrontOriginAccessIdentity"

// canonicalUsers implements [drift.Check.CanonicalUsers].
func (h host) canonicalUsers() map[string]string {
	if !namesCanonicalUser(h.row) {
		return nil
	}
	users := map[string]string{}
	add := func(rows map[string]*state.Resource) {
		for _, row := range rows {
			if row.ResourceType == originAccessIdentity && row.Attributes.Has("S3CanonicalUserId") {
				users[row.PhysicalID] = row.Attributes.String("S3CanonicalUserId")
			}
		}
	}
	for _, s := range h.others {
		if s.Record != nil {
			add(s.Record.Resources)
		}
	}
	add(h.rows)
	return users
}

// namesCanonicalUser reports whether a resource's policy may grant access to an origin access identity.
func namesCanonicalUser(row *state.Resource) bool {
	return strings.Contains(value.JSON([]any{row.Properties, row.Observed}), "CanonicalUser")
}

// inspectSettled inspects a resource whose policy may just have been written. It reads again, for half a
// minute, while a principal reads as its unique ID in a property that was sent.
func (c *comparison) inspectSettled(ctx context.Context, r resolution, row *state.Resource) (*inspection, error) {
	unsettled := func(d drift.Difference) bool {
		return slices.Contains(r.properties(), d.Path.Property()) && drift.HasUndeclaredUniqueID(d.Actual, row.Properties)
	}
	for pause := time.Second; ; pause *= 2 {
		found, err := c.inspector.inspect(ctx, c.recorded.Client, r.result.LogicalID, row)
		if err != nil || pause > 16*time.Second || !slices.ContainsFunc(found.Differences, unsettled) {
			return found, err
		}
		if err := provider.Sleep(ctx, c.env.Config.Window.Draining(), pause); err != nil {
			return nil, err
		}
	}
}
