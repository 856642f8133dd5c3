package app

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/constraint"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/provider"
)

// Replacements are the user's choices about replacing resources. A resource is named
// as LogicalID or Stack:LogicalID; one in a nested stack needs the second form.
type Replacements struct {
	// DeleteFirst deletes the old resource before creating the new one if both have
	// the same name. Without it, such a replacement is refused.
	DeleteFirst bool
	// LoseData lists stateful resources that may be replaced or deleted; "true" matches all.
	LoseData []string
	// Recreate lists resources to delete and create again even if they are unchanged.
	// ViaCloudControl and ViaSDK list resources to recreate with that provider, but only if they
	// have changes.
	Recreate, ViaCloudControl, ViaSDK []string
}

const everyResource = "true"

// SetReplacements validates r and applies it to all targets.
func (s *Stacks) SetReplacements(r Replacements) error {
	for _, t := range s.targets {
		t.Replacements = r
	}
	if err := s.checkEntries(r); err != nil {
		return err
	}
	for _, input := range r.lists() {
		for _, entry := range input.entries {
			if isPath := strings.LastIndex(entry, "/") > strings.LastIndex(entry, ":"); isPath {
				s.env.WarnConfig("%s: %q has no effect, because it is a construct path; specify LogicalID or Stack:LogicalID", input.name, entry)
			}
		}
	}
	for _, entry := range r.ViaCloudControl {
		if slices.Contains(r.ViaSDK, entry) {
			return &run.InputError{What: entry + " cannot be recreated through both providers", Next: "use either recreate-via-cc-api or recreate-via-sdk-provider"}
		}
	}
	return nil
}

// A resourceList is an input that names resources.
type resourceList struct {
	name    string
	entries []string
}

func (r Replacements) lists() []resourceList {
	return []resourceList{
		{"force-stateful-recreation", r.LoseData}, {"recreate", r.Recreate},
		{"recreate-via-cc-api", r.ViaCloudControl}, {"recreate-via-sdk-provider", r.ViaSDK},
	}
}

// checkEntries rejects an entry of r that names no resource of the stacks.
func (s *Stacks) checkEntries(r Replacements) error {
	known, loops := map[string]bool{}, false
	for _, t := range withNested(s.targets) {
		loops = loops || t.Template.Loops()
		for _, resource := range t.Template.Resources {
			for _, entry := range t.entriesFor(resource.LogicalID) {
				known[entry] = true
			}
		}
	}
	for _, input := range r.lists() {
		for _, entry := range input.entries {
			// force-stateful-recreation also approves deleting resources that are no longer in the app,
			// so an unknown name is accepted. A misspelled name is harmless, because the change that it
			// was meant to approve is then rejected.
			consent := input.name == "force-stateful-recreation"
			if !known[entry] && !loops && !consent {
				return &run.InputError{
					What: fmt.Sprintf("%s: no selected stack has a resource %q", input.name, entry),
					Next: "specify LogicalID or Stack:LogicalID; for a nested stack, use StackName~Child:LogicalID",
					Page: guide.UnknownResource,
				}
			}
		}
	}
	return nil
}

// MayLoseData reports whether the user has approved replacing or deleting a stateful resource. The
// user may name the resource without the content hash that the CDK appends to some logical IDs,
// such as the hash of an EC2 instance's user data.
func (t *Target) MayLoseData(logicalID string) bool {
	entries := t.Replacements.LoseData
	return slices.Contains(entries, everyResource) || t.listed(entries, logicalID) || t.listed(entries, move.WithoutHash(logicalID))
}

// ConsentAdvice says how to make [Target.MayLoseData] true for a resource. It gives the exact entry,
// because reports name resources by construct path, which the input does not accept.
func (t *Target) ConsentAdvice(logicalID string) string {
	return "list " + t.Name + ":" + logicalID + " in force-stateful-recreation"
}

// Recreation returns how the user asked to recreate a resource, or "".
func (t *Target) Recreation(logicalID string) plan.Recreation {
	switch {
	case t.listed(t.Replacements.ViaCloudControl, logicalID):
		return plan.RecreateViaCloudControl
	case t.listed(t.Replacements.ViaSDK, logicalID):
		return plan.RecreateViaSDK
	case t.listed(t.Replacements.Recreate, logicalID):
		return plan.Recreate
	}
	return ""
}

// RecreationLayer returns the provider (SDK or Cloud Control) that the user chose for recreating a
// resource, or "" for the default.
func (t *Target) RecreationLayer(logicalID string) string {
	switch t.Recreation(logicalID) {
	case plan.RecreateViaCloudControl:
		return state.ByCloudControl
	case plan.RecreateViaSDK:
		return state.BySDK
	}
	return ""
}

// MayDeleteFirst reports whether a replacement may delete the old resource before it creates a new
// one with the same name.
func (t *Target) MayDeleteFirst(router *provider.Router, c *plan.Change) bool {
	return t.MustDeleteFirst(router, c) || (t.Replacements.DeleteFirst && restype.Restorable(c.Type) && c.UpdateReplacePolicy != "Retain")
}

// MustDeleteFirst reports whether a replacement must delete the old resource before it creates the
// new one, even if their names differ.
func (t *Target) MustDeleteFirst(router *provider.Router, c *plan.Change) bool {
	bySchema := false
	if c.Retyped == "" {
		typ, known := router.Schema(c.Type)
		bySchema = known && typ.DeleteFirst
	}
	required := bySchema || c.Recreate != "" || displacesItself(c)
	return required && c.UpdateReplacePolicy != "Retain"
}

// displacesItself reports whether a replacement keeps a key that the old resource yields.
func displacesItself(c *plan.Change) bool {
	if c.Retyped != "" || !constraint.Displaces(c.Type, c.Desired, c.Desired) {
		return false
	}
	old := c.Desired.Clone()
	for _, p := range c.Properties {
		old.Set(p.Path, p.Old)
		if p.Propagated { // the new value will differ
			old.Delete(p.Path)
		}
	}
	return constraint.Displaces(c.Type, c.Desired, old)
}

func (t *Target) listed(entries []string, logicalID string) bool {
	return len(entries) > 0 && slices.ContainsFunc(t.entriesFor(logicalID), func(entry string) bool { return slices.Contains(entries, entry) })
}

// entriesFor returns the ways in which an input can name a resource.
func (t *Target) entriesFor(logicalID string) []string {
	entries := []string{t.Name + ":" + logicalID, t.Name + "." + logicalID}
	if t.Parent != nil {
		path := plan.ConstructOf(t.Parent.ConstructPath(t.ParentLogicalID))
		if strings.Contains(path, "/") {
			entries = append(entries, path+":"+logicalID, assembly.Prefix(t.Environment)+path+":"+logicalID)
		}
		return entries
	}
	// Accept the display name only if it is a path such as Stage/Stack. Without a slash, it could
	// be another stack's name.
	if strings.Contains(t.DisplayName, "/") {
		entries = append(entries, t.DisplayName+":"+logicalID)
	}
	if t.Environment != "" && strings.Contains(t.Path(), "/") {
		entries = append(entries, t.Path()+":"+logicalID)
	}
	return append(entries, logicalID)
}
