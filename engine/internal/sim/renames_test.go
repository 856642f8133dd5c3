package sim

import (
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestRandomRenamesLoseNoData adds renames of stack Data to histories.
func TestRandomRenamesLoseNoData(t *testing.T) {
	explore(t, *historyCount/2, func(seed int) scenario { return generateRenames(seed) })
}

func generateRenames(seed int) history {
	h, r := generateHistory(seed), rand.New(rand.NewPCG(uint64(seed), 1))
	var actions []action
	deploys := 0
	for _, a := range h.actions {
		if a.command == "add" && deploys == 0 {
			a.arguments = []string{a.arguments[0], otherStackName + "." + a.arguments[0]}
		}
		if a.command == "deploy" && deploys > 0 && r.IntN(2) == 0 {
			actions = append(actions, action{step: step{command: "rename"}})
			killed := action{step: step{command: "deploy", fault: fault{oneOf(r, killAfter, killBefore), stateFile, r.IntN(6)}, unlock: oneOf(r, unlockMethods...)}}
			revert := action{step{command: "checkout"}, []string{strconv.Itoa(deploys - 1)}}
			finish := action{step{command: "deploy"}, []string{"then=keep"}}
			added := oneOf(r, nil, []action{killed}, []action{killed, revert, finish}, []action{finish, revert, finish})
			actions = append(actions, added...)
		}
		actions = append(actions, a)
		deploys = len(slices.DeleteFunc(slices.Clone(actions), func(a action) bool { return a.command != "deploy" }))
	}
	return history{h.timing, actions}
}

// otherStack returns the name that stack Data has in a commit.
func (c commit) otherStack() string {
	if c.renamed {
		return renamedStackName
	}
	return otherStackName
}

var eitherName = regexp.MustCompile(`\b(` + otherStackName + `|` + renamedStackName + `)\b`)

// named gives stack Data its name of this commit in a location or argument.
func (c commit) named(text string) string { return eitherName.ReplaceAllString(text, c.otherStack()) }

// switchName gives stack Data its other name, without an entry.
func (c *commit) switchName() {
	c.renamed = !c.renamed
	for id, s := range c.stores {
		s.location = c.named(s.location)
		c.stores[id] = s
	}
}

// undoRename gives stack Data its other name, also in the entries of single resources.
func (c *commit) undoRename() {
	c.switchName()
	moves := map[string]string{}
	for _, from := range slices.Sorted(maps.Keys(c.moves)) {
		if to := c.named(c.moves[from]); to != c.named(from) {
			moves[c.named(from)] = to
		}
	}
	c.moves = moves
}

func (c *commit) rename() {
	old := c.otherStack()
	c.switchName()
	c.stacks[old] = c.otherStack()
}

// next returns the location to which the mapping file moves another, or "".
func (c commit) next(location string) string {
	if to := c.moves[location]; to != "" || c.stacks[topStack(location)] != c.otherStack() {
		return to
	}
	return c.named(location)
}

// forgetRenamedAway stops checking the data stores under a name of stack Data that the app lacks, unless the
// mapping file, a reader in stack App or the app's earlier location of the store leads the engine to them.
func (m *team) forgetRenamedAway() {
	maps.DeleteFunc(m.serving, func(id string, s served) bool {
		location, declared := s.contents.location(), m.tree.stores[id].location
		known := slices.Contains(m.tree.route(location), declared) || slices.Contains(s.contents.locations, declared)
		reader := m.cloud.first(func(r *resource) bool { return r.uses(s.resource) && m.bucket.tracks(r) })
		return m.tree.named(location) != location && !known && reader == nil && m.tree.next(location) == ""
	})
}

var rejectedRename = regexp.MustCompile(`cannot rename stack (\S+) to`)

// followRenameAdvice adds an offered entry, or does what the refusal of one advises. It reports whether it did.
func (m *team) followRenameAdvice(p *process) bool {
	f := p.failure()
	rejected := rejectedRename.FindStringSubmatch(f.Message)
	for _, s := range p.result.Stacks {
		if from := s.PossibleRename.From; rejected == nil && from != "" && m.tree.stacks[from] != s.Name {
			m.tree.stacks[from] = s.Name
			m.counts["offered renames recorded"]++
			return true
		}
	}
	switch {
	case rejected == nil:
		return false
	case strings.Contains(f.Remedy, "as it was before the"):
		after, force := m.tree.clone(), m.force
		m.tree.undoRename()
		m.force = nil
		m.sleep(10 * lateCreate)
		m.followRemedies(m.deploy(action{step: step{command: "deploy"}}), true)
		m.tree, m.force = after, force
	default: // removing the entry gives up the old stack
		delete(m.tree.stacks, rejected[1])
		maps.DeleteFunc(m.serving, func(_ string, s served) bool { return topStack(s.contents.location()) == rejected[1] })
	}
	return true
}
