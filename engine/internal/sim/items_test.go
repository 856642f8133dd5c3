package sim

import (
	"maps"
	"slices"
)

// served is the stream or queue that currently holds the application's data.
type served struct {
	resource *resource
	contents *contents
}

// checkItems runs after every deploy, and checks that the app still uses the resources that hold
// its data. It may switch to a new, empty resource only if the user approved that.
func (m *team) checkItems(a action, p *process) {
	for _, id := range storeIDs {
		s, declared := m.tree.stores[id]
		old, ok := m.serving[id]
		if ok && (!declared || m.maySwitchStore(old.contents, s, a)) {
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
	if resources, _ := m.tree.templates(""); len(resources[m.tree.otherStack()]) > 0 {
		return
	}
	maps.DeleteFunc(m.serving, func(_ string, s served) bool {
		location := s.contents.location()
		reader := m.cloud.first(func(r *resource) bool { return r.uses(s.resource) && m.bucket.tracks(r) })
		involvesApp := slices.ContainsFunc(m.tree.route(location), func(l string) bool { return !eitherName.MatchString(topStack(l)) })
		return !involvesApp && reader == nil
	})
}

func (m *team) maySwitchStore(c *contents, s store, a action) bool {
	stack := topStack(c.location())
	mapped := slices.Contains(m.tree.route(c.location()), s.location)
	// If a data store moves to another stack without an entry and the stacks are deployed separately,
	// no run sees both the removal and the create, so the engine cannot detect the move.
	return m.consents(c) || (a.option("only") != "" && stack != topStack(s.location) && !mapped)
}
