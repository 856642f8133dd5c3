package ownership

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// An attachment outside the stack looks the same whether this stack or a copy of the app wrote it. The
// create-token ledger lists a create from the time that it is planned, so its entry proves nothing either. A run
// therefore adds a digest of each place to the entry after [Prover.CheckSlots] has passed and before it writes
// there, and a later run resumes only on those places.

// anyPlace stands for the unknown places of an earlier release's create.
const anyPlace = "?"

// HoldPlaces keeps the other stacks of the run from the places outside the stack that a change writes to, until
// release is called. Otherwise they could find the result before it is in state.
func (p *Prover) HoldPlaces(ctx context.Context, c *plan.Change, properties *value.Object) (release func(), err error) {
	hosts := p.outsideHosts(c, properties)
	var releases []func()
	release = func() {
		for _, release := range releases {
			release()
		}
	}
	for _, place := range slices.Sorted(maps.Keys(hosts)) { // all stacks take them in one order
		ev := run.Event{LogicalID: c.LogicalID, Type: c.Type, Action: c.Action}
		description := strings.TrimSpace("an " + c.Type + " " + p.Stack.Run.Env.MaskName(hosts[place]))
		held, err := p.Claims.hold(ctx, ev, place, description)
		if err != nil {
			release()
			return nil, err
		}
		releases = append(releases, held)
	}
	return release, nil
}

// Places returns the digests of the places outside the stack that a change writes to.
func (p *Prover) Places(c *plan.Change, properties *value.Object) []string {
	return slices.Sorted(maps.Keys(p.outsideHosts(c, properties)))
}

// outsideHosts maps the digest of each of [Prover.outsideSlots] to its host.
func (p *Prover) outsideHosts(c *plan.Change, properties *value.Object) map[string]string {
	hosts := map[string]string{}
	for _, s := range p.outsideSlots(c, properties) {
		hosts[s.digest(c.LogicalID)] = s.host
	}
	return hosts
}

// outsideSlots returns the places that a change writes to and in which equal content does not show ownership.
func (p *Prover) outsideSlots(c *plan.Change, properties *value.Object) []slot {
	driver := p.checkedDriver(c)
	if driver == nil {
		return nil
	}
	if s, ok := p.foreignHost(c.Type, properties); ok && c.Action != plan.Update {
		return []slot{s}
	}
	if !catalog.Of(c.Type).Slot.Defined() {
		return nil
	}
	properties, _ = p.withGeneratedName(c, properties)
	return slices.DeleteFunc(slotsOf(driver, properties), func(s slot) bool { return !p.isShared(s) })
}

// digest identifies the place s in the create-token ledger. If the catalog does not say what tells the
// attachments of one host apart, the logical ID does.
func (s slot) digest(logicalID string) string {
	parts := []string{s.host}
	switch key := restype.AttachmentKey(s.typ); {
	case catalog.Of(s.typ).Slot.Defined():
		parts = append(parts, s.id())
	case key == nil:
		parts = append(parts, logicalID)
	default:
		for _, name := range key {
			text, _ := value.Text(s.key.Value(name))
			parts = append(parts, text)
		}
	}
	return memberID("", strings.Join(parts, "|"))
}

// mayResume reports whether an earlier run's create, whose result is not in state, may have written what is in
// the place s, which c writes to.
func (p *Prover) mayResume(c *plan.Change, s slot) bool {
	for key, entry := range p.Stack.Inventory.EarlierCreates() {
		if entry.Type() != s.typ || (s.occupant != "" && entry.Older(s.occupant)) {
			continue
		}
		places, recorded := entry.Places()
		if !recorded {
			places = assumedPlaces(entry)
		}
		assumed := slices.Contains(places, anyPlace) || slices.Contains(places, memberID(s.hostProperty, s.host))
		if slices.Contains(places, s.digest(c.LogicalID)) || (assumed && key == c.LogicalID) {
			return true
		}
	}
	return false
}

// recordsPlaces reports whether the create-token ledger lists where creates of a type are sent.
func recordsPlaces(typ string) bool {
	facts := catalog.Of(typ)
	return facts.Slot.Defined() || facts.Identical.Host.Property != ""
}

// assumedPlaces returns where a create may have written if its release recorded no places: to the hosts that it
// was planned with, or anywhere if those are unknown.
func assumedPlaces(entry state.Entry) (places []string) {
	spread, _ := restype.SpreadOf(entry.Type())
	planned := DroppedSince(entry, &value.Object{}) // compared with no properties, every element is dropped
	for _, property := range spread.Targets {
		places = append(places, planned[property]...)
	}
	if places == nil || slices.Contains(places, unknownMember) {
		return []string{anyPlace}
	}
	return places
}
