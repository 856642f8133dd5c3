package ownership

import (
	"context"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/routine"
)

// Intents records a plan's creates in the create-token ledger before they are sent, so
// that a later run knows what a killed run may have created. The creates of a type are
// written once its names are checked, and types that are ready together share a write.
type Intents struct {
	stack   *checkpoint.Stack
	cloud   *cloud.Client
	desired *currentPlan
	names   *Names
	claims  *Claims
	finder  *Finder

	// These maps are read-only after Start.
	groups map[string]*intentGroup // by resource type
	writes map[string]*intentWrite // by logical ID

	writers routine.Group
}

// An intentGroup holds the planned creates of one resource type.
type intentGroup struct {
	changes []*plan.Change
	// fast is true if checking whether the new resources' names are in use takes at most one round
	// trip to AWS.
	fast     bool
	prepared chan struct{}
}

// An intentWrite is the write of one planned create to the create-token ledger.
type intentWrite struct {
	change *plan.Change
	intent *state.Intent // nil if the create's name was refused
	done   chan struct{}
	err    error
}

// gatherWindow is how long the first write of the create-token ledger waits for the name lookups of
// further resource types, which were sent at the same time. A type that misses this write must wait
// a whole round trip for the next.
const gatherWindow = 25 * time.Millisecond

// MayCreate reports whether a change may send a create that needs a create-token ledger entry.
func (in *Intents) MayCreate(c *plan.Change) bool { return in.desired.mayCreate(c) && !c.TakesBack() }

// Start begins to write the plan's creates to the create-token ledger in the background.
func (in *Intents) Start(ctx context.Context) {
	byType := map[string][]*plan.Change{}
	in.writes = map[string]*intentWrite{}
	for _, c := range in.desired.changes() {
		if in.MayCreate(c) {
			in.writes[c.LogicalID] = &intentWrite{change: c, done: make(chan struct{})}
			byType[c.Type] = append(byType[c.Type], c)
		}
	}
	in.groups = map[string]*intentGroup{}
	ready, fast := make(chan *intentGroup, len(byType)), 0
	for typ, changes := range byType {
		g := &intentGroup{changes: changes, fast: !in.names.isSlow(typ), prepared: make(chan struct{})}
		in.groups[typ] = g
		if g.fast {
			fast++
		}
		in.writers.Go(func() {
			defer func() { ready <- g }()
			defer close(g.prepared)
			for _, intent := range in.prepare(ctx, in.names.withoutRefused(typ, changes)) {
				in.writes[intent.LogicalID].intent = &intent
			}
		})
	}
	in.writers.Go(func() {
		var waiting []*intentWrite
		written := map[string]bool{}
		for left := len(byType); left > 0; fast = 0 {
			batch := gather(ready, fast)
			left -= len(batch)
			for _, g := range batch {
				for _, c := range g.changes {
					waiting = append(waiting, in.writes[c.LogicalID])
				}
			}
			var next []*intentWrite
			next, waiting = writable(waiting, written)
			in.write(ctx, next)
		}
	})
}

// Wait returns when no name lookup or create-token ledger write is running.
func (in *Intents) Wait() {
	in.names.wait()
	in.writers.Wait()
}

// gather collects the groups of creates that share the next write of the create-token ledger. It
// waits for the first group, then up to gatherWindow until the given number of groups with fast
// name lookups have arrived.
func gather(ready <-chan *intentGroup, fast int) (batch []*intentGroup) {
	var deadline <-chan time.Time
	for len(batch) == 0 || fast > 0 || len(ready) > 0 {
		select {
		case g := <-ready:
			batch = append(batch, g)
			if deadline == nil {
				deadline = time.After(gatherWindow)
			}
			if g.fast {
				fast--
			}
		case <-deadline:
			fast = 0
		}
	}
	return batch
}

// writable selects the entries for the next write and adds their logical IDs to written. An entry
// is never written before those of its prerequisites, which a later run needs in order to look for
// them. That delays no create, because it waits for the same prerequisites.
func writable(waiting []*intentWrite, written map[string]bool) (next, rest []*intentWrite) {
	unwritten := func(id string) bool { return !written[id] }
	for {
		rest = nil
		for _, w := range waiting {
			if w.intent != nil && slices.ContainsFunc(w.intent.Prerequisites, unwritten) {
				rest = append(rest, w)
			} else {
				next, written[w.change.LogicalID] = append(next, w), true
			}
		}
		if len(rest) == len(waiting) {
			return next, rest
		}
		waiting = rest
	}
}

func (in *Intents) write(ctx context.Context, batch []*intentWrite) {
	var intents []state.Intent
	for _, w := range batch {
		if w.intent != nil {
			intents = append(intents, *w.intent)
		}
	}
	err := routine.Try(func() error { return in.stack.Ledger.Intend(ctx, intents...) })
	for _, w := range batch {
		if w.intent != nil {
			w.err = err
		}
		close(w.done)
	}
}

// awaitPlanned waits until the names of a change's type are checked and its planned create, if it
// has one, is in the create-token ledger.
func (in *Intents) awaitPlanned(c *plan.Change) error {
	if g := in.groups[c.Type]; g != nil {
		<-g.prepared
	}
	w := in.writes[c.LogicalID]
	if w == nil {
		return nil
	}
	<-w.done
	return w.err
}

// prepare returns the create-token ledger entries for the changes' creates. Each new entry lists
// the existing resources that could later be mistaken for the result of its create.
func (in *Intents) prepare(ctx context.Context, changes []*plan.Change) []state.Intent {
	const concurrency = 4
	intents, searches := make([]state.Intent, len(changes)), routine.Limited(concurrency)
	defer searches.Wait()
	for i, c := range changes {
		if intents[i] = in.intent(ctx, c); !intents[i].Keep {
			searches.Go(func() { intents[i].Planned, intents[i].LookAlikes = in.finder.preexisting(ctx, c) })
		}
	}
	return intents
}

// Describe returns the identifying fields of a change's entry in the create-token ledger, such as
// the type, the name and the resource being replaced.
func (in *Intents) Describe(c *plan.Change) state.Intent {
	i := state.Intent{LogicalID: c.LogicalID, Type: c.Type, OwnStack: in.desired.provisionedBy(c.LogicalID) == state.ByCloudFormation}
	if c.Action == plan.Create {
		i.Retain, i.Name = c.DeletionPolicy == "Retain", in.names.checkedName(c.LogicalID)
	} else {
		i.Retain = c.UpdateReplacePolicy == "Retain"
		if row := in.stack.Inventory.Row(c.LogicalID); row != nil && !in.desired.get().DeleteFirst[c.LogicalID] {
			i.Replaces = row.PhysicalID
		}
	}
	if i.Name == "" {
		i.Called = in.names.Planned(c)
	}
	return i
}

// describeFully is like Describe, but adds what a later run needs to know of the template.
func (in *Intents) describeFully(ctx context.Context, c *plan.Change) state.Intent {
	i := in.Describe(c)
	i.Settings, i.Members, i.Parent = in.Settings(c), in.members(c), in.parent(c.LogicalID)
	if recordsPlaces(c.Type) {
		i.RecordsPlaces, i.AssumedPlaces = true, assumedPlaces(in.stack.Inventory.EarlierCreate(c.LogicalID))
	}
	if i.Name == "" {
		i.Prerequisites, i.Locator = in.prerequisites(c), in.locator(ctx, c)
	}
	return i
}

func (in *Intents) intent(ctx context.Context, c *plan.Change) state.Intent {
	i := in.describeFully(ctx, c)
	i.Repeated = in.finder.repeatsEarlierCreate(ctx, c)
	if i.Name != "" {
		// If an earlier run's create has taken the resource's name, or still may, keep that
		// create's entry in the create-token ledger. The entry may be the only proof that the stack
		// owns the resource.
		i.Keep = !in.names.isFree(c.LogicalID) || i.Repeated
	} else {
		// The resource has no name to look up. Keep the create-token ledger entry of an earlier
		// run's create, because the token in that entry is needed to find any resource that the
		// create produced.
		i.Keep = in.stack.Inventory.EarlierCreate(c.LogicalID).Type() == c.Type
	}
	if row := in.stack.Inventory.Row(c.LogicalID); row != nil && i.Replaces == "" && staterow.IsUpsert(in.cloud.Router(), row) {
		if _, unverified := ledgerCreate(ctx, in.stack, c.LogicalID, row); !unverified {
			i.Clears = row.PhysicalID
		}
	}
	return i
}

// Suffixes that [Intents.Settings] appends to property names.
const (
	ListMark  = "[]" // the property is a list
	FixedMark = "!"  // the property is immutable
)

// Settings returns a create's unevaluated template properties for the create-token ledger. If the
// create is interrupted, a later run uses them to learn which properties the app has since dropped.
func (in *Intents) Settings(c *plan.Change) *value.Object {
	settings, r := &value.Object{}, in.desired.get().Resource(c.LogicalID)
	if r == nil {
		return settings
	}
	fixed := restype.FixedProperties(in.cloud.Router(), c.Type, c.Desired)
	for name, v := range r.Properties.All() {
		switch _, isList := c.Desired.Value(name).([]any); {
		case !c.Desired.Has(name):
		case fixed.Has(name):
			// Record only that the immutable property was set, so that a later run notices if the
			// app drops it. The value is not needed, because that run detects a changed value by
			// reading the resource from AWS.
			settings.Set(name+FixedMark, true)
		case isList:
			settings.Set(name+ListMark, v)
		default:
			settings.Set(name, v)
		}
	}
	return settings
}

// Admit waits until a create's generated name has been checked and its entry in the create-token
// ledger has been written. It then sets the request's idempotency token and ownership tag.
func (in *Intents) Admit(ctx context.Context, c *plan.Change, req *provider.Request) error {
	if in.desired.get().Decisions[c.LogicalID].Direct {
		req.Token = run.NewToken()
		return nil
	}
	if err := in.awaitPlanned(c); err != nil {
		return err
	}
	if err := in.names.admit(ctx, req); err != nil {
		// A resource that was moved to another stack or logical ID keeps its generated name. If
		// that is the conflict, say which stack has the resource now.
		if run.Is[*state.NameHeldError](err) {
			if taken := in.claims.managerOf(ctx, wantedName{logicalID: req.LogicalID, typ: req.Type, name: plan.Name{Value: req.Name}, properties: req.Properties}); taken != nil {
				return taken
			}
		}
		return err
	}
	// Add the create to the create-token ledger if it has no entry yet. That happens if the create
	// was not planned, or if the resource's name was still in use when it was first looked up.
	if ledger := in.stack.Ledger; !ledger.Admit(req) {
		if err := ledger.Intend(ctx, in.intent(ctx, c)); err != nil {
			return err
		}
		ledger.Admit(req)
	}
	return nil
}

// Resumes reports whether a Cloud Control create reuses an earlier run's token, so that
// it returns the result of the original request.
func (in *Intents) Resumes(c *plan.Change) bool {
	return in.desired.provisionedBy(c.LogicalID) == state.ByCloudControl && !restype.IsCustom(c.Type) &&
		in.stack.Inventory.EarlierCreate(c.LogicalID).Type() == c.Type
}

// Restart gives a create a new idempotency token instead of resuming an earlier run's create. The
// earlier create moves to a separate key in the create-token ledger, so that the cleanup phase
// looks for any resource that it produced.
func (in *Intents) Restart(ctx context.Context, c *plan.Change, req *provider.Request) error {
	if err := in.stack.Ledger.SetAside(ctx, c.LogicalID); err != nil {
		return err
	}
	i := in.describeFully(ctx, c)
	i.Planned, i.LookAlikes = in.finder.preexisting(ctx, c)
	return in.readmit(ctx, c, req, i)
}

// Withdraw updates the create-token ledger when a planned create will not be sent after all. It
// removes the create's entry, so that the resource in state is not mistaken for its result. An
// earlier run's entry moves to a separate key instead, because that create may have produced a
// resource.
func (in *Intents) Withdraw(ctx context.Context, c *plan.Change) error {
	_ = in.awaitPlanned(c) // the next write replaces the entry
	if in.stack.Inventory.HasEarlierCreate(c.LogicalID) {
		return in.stack.Ledger.SetAside(ctx, c.LogicalID)
	}
	return in.stack.Ledger.Drop(ctx, c.LogicalID)
}

// RenewToken gives a create a new idempotency token, once it is known that the request with the old
// token left no resource.
func (in *Intents) RenewToken(ctx context.Context, c *plan.Change, req *provider.Request) error {
	i := in.intent(ctx, c)
	i.Keep = false
	return in.readmit(ctx, c, req, i)
}

// UseOwnStack records in the create-token ledger that a resource will be created through a
// CloudFormation stack of its own, instead of through the provider that the plan chose.
func (in *Intents) UseOwnStack(ctx context.Context, c *plan.Change, req *provider.Request) error {
	i := in.intent(ctx, c)
	i.Keep, i.OwnStack = true, true
	return in.readmit(ctx, c, req, i)
}

// Rewrite recomputes and saves a change's entry in the create-token ledger, for use when the entry
// written with the plan is out of date.
func (in *Intents) Rewrite(ctx context.Context, c *plan.Change) error {
	_ = in.awaitPlanned(c) // the next write replaces the entry
	return in.stack.Ledger.Intend(ctx, in.prepare(ctx, []*plan.Change{c})...)
}

// UseNextName switches a create to the next generated name, because its current name belongs to
// another account.
func (in *Intents) UseNextName(ctx context.Context, c *plan.Change, req *provider.Request) error {
	if err := in.names.chooseNextName(ctx, req); err != nil {
		return err
	}
	if err := in.readmit(ctx, c, req, in.intent(ctx, c)); err != nil {
		return err
	}
	in.names.Set(req)
	return nil
}

func (in *Intents) readmit(ctx context.Context, c *plan.Change, req *provider.Request, i state.Intent) error {
	if err := in.stack.Ledger.Intend(ctx, i); err != nil {
		return err
	}
	return in.Admit(ctx, c, req)
}

// RecordSending adds to a create's entry in the create-token ledger the properties that a later run would need to
// find the resource, and the places from [Prover.Places]. It waits for the write only if there are places.
// After an error the create must not be sent.
func (in *Intents) RecordSending(ctx context.Context, c *plan.Change, req *provider.Request, resolved template.Resolved, places []string) error {
	properties, vacant := in.propertiesToRecord(ctx, c, req, resolved)
	if places != nil {
		return in.stack.Ledger.SendingTo(ctx, c.LogicalID, properties, vacant, places)
	}
	if properties != "" {
		in.stack.Ledger.Sending(ctx, c.LogicalID, properties, vacant)
	}
	return nil
}

// propertiesToRecord returns the arguments of [checkpoint.Ledger.Sending], or "" if there is nothing to record.
func (in *Intents) propertiesToRecord(ctx context.Context, c *plan.Change, req *provider.Request, resolved template.Resolved) (_ string, vacant bool) {
	driver := in.finder.ByProperties(c)
	if driver == nil {
		return "", false
	}
	entry, _ := in.stack.Ledger.Sent(ctx, c.LogicalID)
	// A create that reuses an earlier run's idempotency token returns that run's resource, so the
	// create-token ledger keeps the earlier properties.
	resumed := restype.ResendReason(c.Type) == restype.ByToken && entry.Token == in.stack.Inventory.EarlierCreate(c.LogicalID).Token
	properties := in.finder.LedgerProperties(driver, resolved)
	if properties == nil || resumed {
		return "", false
	}
	// A resource that resembles the new one already existed at planning time, so a later search for
	// this create's result would ignore that resource's ID. Check whether the older resource is
	// gone by now, because the new resource may then get the same ID.
	if entry.HasOlder() && driver.CanFind() {
		id, err := driver.Find(ctx, req)
		vacant = id == "" && err == nil
	}
	return value.JSON(properties), vacant
}
