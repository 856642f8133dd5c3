package deploy

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// Many handlers return data only on Create. An output that keeps its value after such an Update is probably right,
// but only while it reads the physical resource that returned the value. State therefore records that origin.

// An outputHistory says what has happened to the resources since a stack's outputs were stored.
type outputHistory struct {
	changed func(template.Reference) bool
	// sources, if set, returns the earlier resources that an output which reads a logical ID may have its value from.
	sources func(logicalID string) (own *state.Resource, departing []*state.Resource)
}

// originOf returns the entry of [state.Record.OutputOrigins] for a stored value that err keeps an output from
// replacing, or "" if its origin is unknown.
func (h outputHistory) originOf(stored any, err error) string {
	missing := omittedByHandler(err)
	if missing == nil || h.sources == nil {
		return ""
	}
	text, _ := value.Text(stored)
	own, departing := h.sources(missing.LogicalID)
	origin, longest := "", 0
	if own != nil && own.Attributes.Has(missing.Attribute) { // a function may have transformed its value
		origin = originDigest(own)
	}
	for _, row := range append([]*state.Resource{own}, departing...) {
		if row == nil || row.ResourceType != missing.Type {
			continue
		}
		attribute, _ := value.Text(row.Attributes.Value(missing.Attribute))
		if len(attribute) > longest && strings.Contains(text, attribute) {
			origin, longest = originDigest(row), len(attribute)
		}
	}
	return origin
}

// earlierSources returns the resource that had a logical ID before this run, and the removed and replaced ones.
// Those are not deleted before the outputs are saved.
func (d *deployer) earlierSources(logicalID string) (own *state.Resource, departing []*state.Resource) {
	for _, c := range d.plan.Plan.Changes {
		if c.Gone() {
			departing = append(departing, d.before.Record.Row(c.LogicalID))
		}
	}
	for _, in := range d.stack.checkpoint.Inventory.Inherited() {
		departing = append(departing, in.Row)
	}
	return d.before.Record.Row(logicalID), departing
}

// hasLeftOrigin reports whether an output's value has a known origin, and the output reads only other resources.
func hasLeftOrigin(cp *checkpoint.Stack, reads []template.Reference, origin string) bool {
	isOrigin := func(ref template.Reference) bool {
		row := cp.Inventory.Row(ref.LogicalID)
		return row != nil && originDigest(row) == origin
	}
	return origin != "" && len(reads) > 0 && !slices.ContainsFunc(reads, isOrigin)
}

// originDigest stands for a physical ID, which a handler may have built from a secret.
func originDigest(row *state.Resource) string {
	sum := sha256.Sum256([]byte(row.PhysicalID))
	return hex.EncodeToString(sum[:8])
}
