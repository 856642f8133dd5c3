package sim

import (
	"cmp"
	"slices"
	"strings"
)

// contents tracks the data in a stream or queue, and whether the user has allowed the engine to
// delete or retain it. A deploy that does not succeed may or may not have saved its deletion
// policies, so both the old and the new policies count as allowed until a deploy succeeds.
type contents struct {
	items int
	// name is the first letter of the [variant] that the resource was created with. That letter
	// determines the resource's physical name.
	name byte
	// locations lists every Stack.LogicalID that the resource has had, ending with the current one.
	locations []string
	// moved is set if the mapping file moved the resource. It is not set if a queue changed its
	// location because it was adopted by name.
	moved bool
	// movedAndReplaced is set while the resource awaits deletion at a location that its locations
	// lack, because one deploy both moved and replaced it.
	movedAndReplaced bool
	// replacement is set if the resource was created to replace another.
	replacement bool
	// inService is set if the resource was part of a successful deploy.
	inService bool
	// named is set if an update has made an existing resource refer to it, so that its items are the users'.
	named bool

	// deletable is set if DeletionPolicy allows deleting the resource, and replaceable if
	// UpdateReplacePolicy does.
	deletable, replaceable bool
	// deletableIfNew is set if a rollback of the deploy that created the resource may delete it.
	deletableIfNew bool
	// retainable is set if DeletionPolicy or UpdateReplacePolicy allows retaining the resource.
	retainable bool
	// superseded is set once a deploy has tried to replace the resource. A deploy in which the test
	// deliberately breaks the resource's stack does not count.
	superseded bool
	consented  bool
}

func (c *contents) location() string { return c.locations[len(c.locations)-1] }

func (c *contents) allow(s store) {
	c.retainable = c.retainable || s.deletionPolicy != "Delete" || s.updateReplacePolicy != "Delete"
	c.deletable = c.deletable || s.deletionPolicy == "Delete"
	c.deletableIfNew = c.deletableIfNew || s.deletionPolicy != "Retain" || c.replacement && s.updateReplacePolicy == "Delete"
	c.replaceable = c.replaceable || s.updateReplacePolicy == "Delete"
}

func (m *team) observe(e effect, r *resource) {
	switch id := storeOfType[r.typ]; {
	case id == "" && e == updated:
		for store, c := range m.contents {
			c.named = c.named || r.uses(store)
		}
	case id == "":
	case e == created:
		s := m.tree.stores[id]
		m.contents[r] = &contents{name: cmp.Or(s.variant, "?")[0], locations: []string{s.location}}
		for other, c := range m.contents {
			if other != r && other.typ == r.typ && !other.retained && slices.Contains(m.tree.route(c.location()), s.location) {
				m.contents[r].replacement = true
			}
		}
		m.contents[r].allow(s)
	case e == deleted:
		m.checkLoss(r, m.contents[r], m.lastWriter)
		delete(m.contents, r)
	}
}

// declaration returns the app's current declaration of the data store of r's type. It also reports
// whether that declaration applies to r: it must be at r's location, or at one to which the mapping
// file moves r.
func (m *team) declaration(r *resource) (store, bool) {
	s := m.tree.stores[storeOfType[r.typ]]
	return s, slices.Contains(m.tree.route(m.contents[r].location()), s.location)
}

func (m *team) consents(c *contents) bool {
	return slices.Contains(m.force, "true") || slices.ContainsFunc(m.tree.route(c.location()), func(location string) bool {
		return slices.Contains(m.tree.deletes, location) || slices.Contains(m.force, strings.Replace(location, ".", ":", 1))
	})
}

// noteIntent runs before a deploy. It records whether the app's deletion policies allow each data
// store to be deleted or retained, and whether the user has approved the loss of its data.
func (m *team) noteIntent(a action) {
	for r, c := range m.contents {
		c.consented = c.consented || m.consents(c)
		if s, declared := m.declaration(r); declared {
			c.allow(s)
			c.superseded = c.superseded || s.variant[0] != c.name && a.option("broken") != topStack(s.location)
		} else if m.adoptedByName(r) && s.variant != "" && s.variant[0] == c.name {
			// The app declares the same queue name under a new logical ID, which may adopt the
			// queue. The DeletionPolicy of that declaration then applies.
			c.retainable = c.retainable || s.deletionPolicy != "Delete"
		}
	}
}

func topStack(location string) string { return location[:strings.IndexAny(location, "~.")] }

// writeItems runs after every command. It simulates the application writing one item to each data
// store, and updates each store's location from state.
func (m *team) writeItems(p *process) {
	for r, c := range m.contents {
		c.items++
		r.items = c.items
		s, locations := m.tree.stores[storeOfType[r.typ]], m.bucket.locations(r)
		c.moved = c.moved || len(locations) > 0 && !slices.Contains(locations, c.location()) && m.tree.next(c.location()) != ""
		at := m.bucket.replacedAt(r)
		c.movedAndReplaced = at != "" && at != c.location() && (c.movedAndReplaced || slices.Contains(m.tree.route(c.location()), at))
		if slices.Contains(locations, s.location) {
			locations = []string{s.location}
		}
		if len(locations) == 0 {
			continue
		}
		c.locations = slices.Compact(append(c.locations, locations[0]))
		if c.location() == s.location && p.deployed(topStack(s.location)) {
			*c = contents{items: c.items, name: s.variant[0], locations: c.locations, inService: true}
			c.allow(s)
		}
	}
}

func (p *process) deployed(stack string) bool {
	if p.command == "deploy" && p.result != nil {
		for _, s := range p.result.Stacks {
			if s.Name == stack {
				return !s.NotStarted && s.Outcome.ExitCode() == 0
			}
		}
	}
	return false
}

// checkLoss records a violation if a data store that held items was deleted against its policies or
// without a required approval. Whether the diff showed the deletion is checked separately, by
// checkListed.
func (m *team) checkLoss(r *resource, c *contents, p *process) {
	if c.items == 0 {
		return
	}
	m.counts["stores deleted with data"]++
	s, declared := m.declaration(r)
	ofFailedDeploy := !c.inService && !c.moved
	var reason string
	switch {
	case !c.deletable && !(c.superseded && c.replaceable) && !(ofFailedDeploy && c.deletableIfNew):
		reason = "its policy retains it"
	case p.command == "destroy":
	case p.command == "rollback":
		if !ofFailedDeploy {
			reason = "the failed deploy did not create it"
		} else if c.named && !c.replacement {
			reason = "a release pointed the app at it"
		}
	// Reverting the commit does not undo a move, so the declaration at the old location is of a new store.
	case c.movedAndReplaced && s.location == c.location() && s.variant[0] == c.name && slices.Contains(m.force, "true"):
	case declared && s.variant[0] == c.name && !c.superseded && (c.inService || r.creator.killed()):
		reason = "the app declares it"
	case ofFailedDeploy:
	case declared && s.variant[0] != c.name && !c.replaceable:
		reason = "its UpdateReplacePolicy retains it"
	case c.consented:
	case !declared && !c.superseded && c.moved && slices.Contains(c.locations, s.location):
		reason = "the app declares it at an earlier location"
	default:
		reason = "nobody consented"
	}
	if reason != "" {
		m.violate(dataLost, r, "%s deleted %s with %d items, although %s", p.command, r.id, c.items, reason)
	}
}
