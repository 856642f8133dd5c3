package ownership

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/naming"
	"github.com/org/cdkd-action/internal/aws/probe"
	"github.com/org/cdkd-action/internal/iosync"
	"github.com/org/cdkd-action/internal/provider"
)

// Names generates the physical names of a stack's resources and checks that they are free.
type Names struct {
	stack   *checkpoint.Stack
	cloud   *cloud.Client
	desired *currentPlan
	peers   *Peers

	retained struct {
		iosync.Mutex
		assumed, read bool
		list          []state.Kept
		former        *state.Stack // has the list instead, if set
	}

	// The checks field needs no lock, because it is assigned only while no name lookup or resource
	// operation is running.
	checks nameChecks

	mu       sync.Mutex
	suffixes map[string]naming.Suffix // by logical ID
}

// Namer returns the name generator of a resource.
func (n *Names) Namer(logicalID, typ string, properties *value.Object) naming.Resource {
	t := n.stack.Target
	return naming.Resource{Account: n.cloud.Account(), Region: t.Region, Stack: t.Name, LogicalID: logicalID, Type: typ, Properties: properties}
}

// nameSource returns the attribute or physical ID in a state entry that contains the resource's
// name.
func nameSource(row *state.Resource) string {
	if attribute := restype.NameAttribute(row.ResourceType); attribute != "" {
		return row.Attributes.String(attribute)
	}
	return row.PhysicalID
}

// Current returns the name of an existing resource.
func (n *Names) Current(logicalID string, row *state.Resource) plan.Name {
	r := n.Namer(logicalID, row.ResourceType, row.Properties)
	suffix, found := r.SuffixIn(nameSource(row))
	name := r.Name(suffix)
	if name.Generated && !found && row.PhysicalID != "" && restype.IDHoldsName(n.cloud.Router(), row.ResourceType, name.Property) {
		name.Value = state.NameIn(row.ResourceType, row.PhysicalID) // an imported or moved resource keeps its original name
	}
	return name
}

// New returns the name under which this deploy creates a resource.
func (n *Names) New(logicalID, typ string, properties *value.Object) plan.Name {
	var suffix naming.Suffix
	// If state changed before the stack was locked, the plan is discarded and Tracking becomes
	// false. The name suffixes chosen for that plan must then not be used.
	if n.stack.Ledger.Tracking() {
		n.mu.Lock()
		suffix = n.suffixes[logicalID]
		n.mu.Unlock()
	}
	return n.Namer(logicalID, typ, properties).Name(suffix)
}

// Planned returns the physical name that a planned create will request, or "" if that name is
// unresolved or secret.
func (n *Names) Planned(c *plan.Change) string {
	name := n.New(c.LogicalID, c.Type, c.Desired)
	if name.Value == "" || plan.Unresolved(c.Desired.Value(name.Property)) {
		return ""
	}
	return n.stack.Run.Env.PublicName(name.Value)
}

// Set sets the name of a request's resource, existing or new.
func (n *Names) Set(req *provider.Request) {
	var name plan.Name
	if req.PhysicalID == "" {
		name = n.New(req.LogicalID, req.Type, req.Properties)
	} else {
		name = n.Current(req.LogicalID, &state.Resource{ResourceType: req.Type, PhysicalID: req.PhysicalID, Properties: req.Properties, Attributes: req.Attributes})
	}
	req.Name, req.NameProperty, req.Declared = name.Value, name.Property, name.Property != "" && !name.Generated
}

// Declared reports whether a resource's physical name, if it has one, comes from the template
// instead of being generated.
func (n *Names) Declared(logicalID string, row *state.Resource) bool {
	return !plan.PhysicalName(n.stack.Target.Name, logicalID, row.ResourceType, row.Properties).Generated
}

// Collides reports whether a create asks for the same name, identifier or unique key (such as a
// subnet's CIDR block) as row, a state entry of the same type.
func (n *Names) Collides(req *provider.Request, row *state.Resource) bool {
	if name := n.Current(req.LogicalID, row); name.Value != "" {
		return name.Value == req.Name && !name.Shared
	}
	router := n.cloud.Router()
	typ, known := router.Schema(req.Type)
	return (known && staterow.SameIdentity(req.Type, req.Properties, row.Properties, typ.PrimaryIdentifier)) ||
		staterow.SameKey(req.Type, req.Properties, row.Properties) != nil
}

// key returns the properties of a create whose values AWS requires to be unique. It uses the same
// definition as the checks made during planning.
func (n *Names) key(req *provider.Request) (probe.Key, bool) {
	return probe.KeyOf(n.cloud.Router(), req.Type, n.desired.provisionedBy(req.LogicalID), req.Properties)
}

// MayCollide reports whether a resource of the same type in state can be the reason why AWS rejects
// a create as a conflict.
func (n *Names) MayCollide(req *provider.Request, logicalID string, row *state.Resource) bool {
	name := n.Current(logicalID, row).Value
	switch key, declared := n.key(req); {
	case declared && key.Conflicts(req.Properties, row.Sent()):
		return true
	case restype.UniqueKeys(req.Type) != nil:
		return n.Collides(req, row) || staterow.HasMasks(row)
	// Compare the unique values, such as a listener's port, but not the parent within which they
	// must be unique. The same parent can be written as a name or as an ARN.
	case declared && req.Name == "":
		return key.Shared(req.Properties, row.Sent()) || staterow.HasSecret(key.Values(row.Sent()))
	case req.Name == "" || n.stack.Run.Env.PublicName(name) == "":
		return true
	}
	// An imported resource has its name only in its ID, and some services ignore case.
	return strings.EqualFold(name, req.Name) || strings.EqualFold(state.NameIn(row.ResourceType, row.PhysicalID), req.Name)
}

// chooseSuffixes returns the suffixes of generated names, by logical ID. It covers every change,
// because an update can turn into a replacement.
func (n *Names) chooseSuffixes(earlier map[string]state.Entry, retained []state.Kept) map[string]naming.Suffix {
	suffixes := map[string]naming.Suffix{}
	for _, c := range n.desired.changes() {
		r := n.Namer(c.LogicalID, c.Type, c.Desired)
		if name := r.Name(""); name.Generated && !name.Shared {
			suffixes[c.LogicalID] = n.chooseSuffix(c, r, earlier[c.LogicalID], retained)
		}
	}
	return suffixes
}

func (n *Names) chooseSuffix(c *plan.Change, r naming.Resource, earlier state.Entry, retained []state.Kept) naming.Suffix {
	var start naming.Suffix
	if naming.Global(c.Type) || r.NeedsSuffix() {
		start = r.Next("")
	}
	if to := n.stack.Inventory.MovedTo(c.LogicalID); to != "" {
		// A resource that was moved away from this logical ID keeps its generated name, whose
		// suffix is unknown here. To avoid that name, derive a different sequence of name suffixes
		// from the move's destination.
		start = r.Next(naming.Suffix(to))
	}
	var taken []string
	if old := n.stack.Inventory.Row(c.LogicalID); old != nil && restype.Service(old.ResourceType) == restype.Service(c.Type) {
		name := n.Current(c.LogicalID, old).Value
		if suffix, ok := r.SuffixIn(name); ok && r.Name(suffix).Value == name {
			if c.Action == plan.NoChange || n.stack.Target.MayDeleteFirst(n.cloud.Router(), c) {
				// Keep the current name. It cannot collide, because if a new resource is created at
				// all, the old one is deleted first.
				return suffix
			}
			start, taken = suffix, []string{name}
			for _, deposed := range n.stack.Inventory.Inherited() {
				if deposed.LogicalID == c.LogicalID {
					taken = append(taken, nameSource(deposed.Row))
				}
			}
		}
	}
	// An interrupted create is resumed under the name that it was sent with.
	if sent, ok := r.SuffixIn(cmp.Or(earlier.Called, earlier.Token)); ok && earlier.Type() == c.Type && r.FirstFree(sent, taken) == sent {
		return sent
	}
	for _, kept := range slices.Backward(retained) {
		if kept.LogicalID != c.LogicalID || restype.Service(kept.ResourceType) != restype.Service(c.Type) {
			continue
		}
		if suffix, ok := r.SuffixIn(kept.PhysicalID); ok && taken == nil && n.checkable(c) {
			// Reuse the retained resource's name, so that the create adopts that resource once a
			// lookup by name has verified that it belongs to the stack.
			return suffix
		}
		taken = append(taken, kept.PhysicalID)
	}
	return r.FirstFree(start, taken)
}

// Expected returns the generated name that a deploy chooses for c. Unlike New, it also works before
// the choice is made, and in a dry run.
func (n *Names) Expected(ctx context.Context, c *plan.Change) string {
	if n.stack.Ledger.Tracking() {
		return n.New(c.LogicalID, c.Type, c.Desired).Value
	}
	retained, _ := n.Retained(ctx)
	r := n.Namer(c.LogicalID, c.Type, c.Desired)
	return r.Name(n.chooseSuffix(c, r, state.Entry{}, retained)).Value
}

// ChooseAgain chooses the generated physical name for c again. Call it if the resource that c
// replaces entered state only after planning.
func (n *Names) ChooseAgain(ctx context.Context, c *plan.Change) {
	r := n.Namer(c.LogicalID, c.Type, c.Desired)
	if name := r.Name(""); !name.Generated || name.Shared {
		return
	}
	suffix := n.chooseSuffix(c, r, state.Entry{}, n.ReadRetained(ctx))
	n.mu.Lock()
	n.suffixes[c.LogicalID] = suffix
	n.mu.Unlock()
	if check := n.checks.byID[c.LogicalID]; check != nil {
		n.Set(check.request)
		check.deferred = true
	}
}

// ReadRetained returns the stack's list of retained resources, or nil if the plan creates no
// resource. A read error is only logged; a create that collides with a retained resource then
// fails.
func (n *Names) ReadRetained(ctx context.Context) []state.Kept {
	if !slices.ContainsFunc(n.desired.changes(), n.desired.mayCreate) {
		return nil
	}
	retained, err := n.Retained(ctx)
	if err != nil {
		n.stack.Report.Detail("%v", err)
	}
	return retained
}

// AssumeRetained says whether the stack may have a list of retained resources. Only an unlocked stack
// needs this, because locking a stack also lists its objects in the state bucket.
func (n *Names) AssumeRetained(present bool) { n.retained.assumed = present }

// AssumeRenamed makes a plan read the list of retained resources that the stack has under its former name.
func (n *Names) AssumeRenamed(former *state.Stack) { n.retained.former = former }

// listOwner returns the stack under whose name the list of retained resources is stored.
func (n *Names) listOwner() *state.Stack { return cmp.Or(n.retained.former, n.stack.Objects) }

// MayHaveRetained reports whether the stack may have a list of retained resources.
func (n *Names) MayHaveRetained() bool {
	if n.stack.Lock.Taken() {
		return n.stack.Presence().Retained
	}
	return n.retained.assumed || n.retained.former != nil
}

// Retained returns the resources that earlier runs retained. It reads the list once.
func (n *Names) Retained(ctx context.Context) (_ []state.Kept, err error) {
	cache := &n.retained
	cache.Lock()
	defer cache.Unlock()
	if !cache.read && n.MayHaveRetained() {
		cache.list, err = n.listOwner().RetainedResources(ctx)
		cache.read = err == nil
	}
	return cache.list, err
}
