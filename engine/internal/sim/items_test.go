package sim

import (
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/result"
)

// served is the stream or queue that currently holds the application's data.
type served struct {
	resource *resource
	contents *contents
}

// checkItems runs after every deploy, and checks that the app still uses the resources that hold
// its data. It may switch to a new, empty resource only if the user approved that or, before
// behavior version 3, if the deploy warned.
func (m *team) checkItems(a action, p *process) {
	for _, id := range storeIDs {
		s, declared := m.tree.stores[id]
		old, ok := m.serving[id]
		if ok && (!declared || m.maySwitchStore(old.contents, s, a, p)) {
			delete(m.serving, id)
			ok = false
		}
		// Skip a run that failed before it changed anything. Such a run still reports success for a
		// stack that had no changes, but the app has not switched to another resource.
		if !declared || !p.deployed(topStack(s.location)) || p.result.Outcome.ExitCode() == 1 && !p.result.Changed() {
			continue
		}
		r := m.cloud.first(func(r *resource) bool { return slices.Contains(m.bucket.locations(r), s.location) })
		if r == nil {
			m.violate(missing, nil, "%s does not exist after a successful deploy", s.location)
			return
		}
		// Switching back to a resource that the app used before or that an earlier run retained, as
		// after a reverted commit, is allowed because that resource has the app's earlier data.
		if m.counts["stores checked for their items"]++; ok && r != old.resource && !m.contents[r].inService && !m.wasRetained(r) {
			m.violate(itemsLost, r, "%s is now %s, but the app's items were in %s", s.location, r.id, old.resource.id)
		}
		m.serving[id] = served{r, m.contents[r]}
	}
}

func (m *team) wasRetained(r *resource) bool {
	return slices.ContainsFunc(m.processes, func(p *process) bool { return slices.Contains(p.retained, r.id) })
}

// forgetUnreferenced stops checking the data stores of stack Data once the app no longer has that
// stack, because the engine then has no reason to look at them. A store is still checked if stack
// App refers to it or the mapping file moves it there. Other entries may be for another environment.
func (m *team) forgetUnreferenced() {
	if resources, _ := m.tree.templates(""); len(resources[otherStackName]) > 0 {
		return
	}
	maps.DeleteFunc(m.serving, func(_ string, s served) bool {
		location := s.contents.location()
		reader := m.cloud.first(func(r *resource) bool { return r.uses(s.resource) && m.bucket.tracks(r) })
		involvesApp := slices.ContainsFunc(m.tree.route(location), func(l string) bool { return topStack(l) != otherStackName })
		return !involvesApp && reader == nil
	})
}

func (m *team) maySwitchStore(c *contents, s store, a action, p *process) bool {
	stack := topStack(c.location())
	// If a data store moves to another stack and the stacks are deployed separately, no run sees
	// both the removal and the create, so the engine cannot detect the move.
	// Before version 3, stacks are not planned in advance, so a cancel can separate them too.
	cancelledUnplanned := m.version < 3 && p.result != nil && p.result.Outcome == result.Cancelled && p.deployed(topStack(s.location)) &&
		slices.ContainsFunc(p.result.Stacks, func(s *result.Stack) bool { return s.Name == stack && s.Plan == nil })
	if m.consents(c) || (a.option("only") != "" || cancelledUnplanned) && stack != topStack(s.location) {
		return true
	}
	return m.version < 3 && (p.warned("stack "+stack, "stops using the data") || slices.ContainsFunc(m.tree.route(c.location()), func(location string) bool {
		_, logicalID, _ := strings.Cut(location, ".")
		return p.warned(logicalID+" (", "data")
	}))
}
