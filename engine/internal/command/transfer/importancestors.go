package transfer

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
)

// An ancestor is a parent, direct or indirect, of the nested stack that resources are imported
// into. Plans and destroys find a nested stack only through its entry in the parent's state, so the
// import adds that entry to each ancestor that lacks it.
type ancestor struct {
	*importer
	nestedID string
}

func (a ancestor) linked() bool {
	r := a.before.Record
	return r != nil && (r.Row(a.nestedID) != nil || slices.ContainsFunc(r.Orphans, func(o state.Orphan) bool { return o.LogicalID == a.nestedID }))
}

func (a ancestor) lockIfUnlinked(ctx context.Context) error {
	if a.linked() {
		return nil
	}
	return a.open(ctx)
}

// link adds an entry for the nested stack, without properties, to the ancestor's state. The next
// deploy then updates the nested stack instead of creating it. That matters because rolling back a
// create would delete the imported resources.
func (a ancestor) link() error {
	if a.linked() {
		return nil
	}
	t := a.stack.Target
	a.startNext()
	a.next.Set(a.nestedID, &state.Resource{
		ResourceType: stackname.NestedType, PhysicalID: restype.NewNestedID(t.Region, a.client.Account(), t.Name, a.nestedID),
		Properties: &value.Object{}, ProvisionedBy: state.BySDK, DeletionPolicy: t.Template.Resource(a.nestedID).DeletionPolicy,
	})
	return a.stack.SaveImport(a.before, a.next, []string{a.nestedID})
}
