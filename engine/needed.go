package engine

import (
	"errors"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// What a rollback cannot put back keeps what it uses of the deploy's work: a function its new role,
// a custom resource its handler. CloudFormation does not clean up after such a rollback either.
// Where another rollback may get further, what is kept so stays in the journal. Where none would,
// it is skipped, and stays on record for a deploy.

var errNeeded = errors.New("it stays")

// A half is an operation whose effect may stay although no row has it: one that failed and is
// not undone, or a replacement whose new copy is kept beside the old one.
type half struct {
	*state.Operation
	forGood      bool
	dependencies []string // where they are known
}

// keepCopy has a new copy that is needed for good keep what it uses in its turn.
func (u *undoing) keepCopy(op *state.Operation, row *state.Resource) {
	if is[*skip](u.stillNeeded(op.LogicalID)) {
		u.halves = append(u.halves, half{Operation: op, forGood: true, dependencies: row.Dependencies})
	}
}

// giveUp notes that a resource stays as it is, whatever another rollback does.
func (u *undoing) giveUp(logicalID string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.givenUp = add(u.givenUp, logicalID)
}

func (u *undoing) gaveUp() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Clone(u.givenUp)
}

// keepsUsers tells whether something stays in the stack that may use what the one above it has made.
func (u *undoing) keepsUsers() bool {
	return len(u.halves) > 0 || slices.ContainsFunc(u.gaveUp(), func(id string) bool { return u.world.row(id) != nil })
}

// stillNeeded is why what the deploy made has to stay; a *skip where that is for good.
func (u *undoing) stillNeeded(logicalID string) (why error) {
	by := func(id string, forGood bool) {
		err := fmt.Errorf("%w as long as %s is as the deploy made it, which depends on it", errNeeded, id)
		switch {
		case forGood && why == nil:
			why = &skip{reason: err.Error()}
		case !forGood && !is[*keptError](why):
			why = &keptError{"see to " + id, err}
		}
	}
	for at, through := u, logicalID; at != nil; at, through = at.above, at.t.parentLogicalID {
		for _, h := range at.halves {
			if u.serves(logicalID, h.Properties) || at == u && (slices.Contains(h.dependencies, logicalID) || u.own && slices.Contains(u.recorded[h.LogicalID], logicalID)) {
				by(h.LogicalID, h.forGood)
			}
		}
		for i, id := range slices.Concat(at.stuck, at.gaveUp()) {
			user := at.world.row(id)
			if user == nil || !slices.Contains(user.Dependencies, through) && !(at.own && slices.Contains(at.recorded[id], through)) {
				continue
			}
			// Of a nested stack only that stays: the rest may be what its users wait for.
			if at == u || u.serves(logicalID, user.Properties) {
				by(id, i >= len(at.stuck))
			}
		}
	}
	return why
}

// serves tells whether what has some properties needs a resource: they name it, a nested stack by
// an output, or something that depends on it; or it is put on one of these, as a policy on a handler's role.
func (u *undoing) serves(logicalID string, properties *value.Object) bool {
	rows := u.world.rows()
	if rows[logicalID] == nil {
		return false
	}
	needed := slices.DeleteFunc(sortedKeys(rows), func(id string) bool {
		row := rows[id]
		return !mentions(properties, row) && !(row.ResourceType == nestedType && slices.ContainsFunc(row.Attributes.Keys(), func(output string) bool {
			text := row.Attributes.String(output)
			return len(text) >= shortestID && mentions(properties, rowOf("", text, nil))
		}))
	})
	for i := 0; i < len(needed); i++ {
		if row := rows[needed[i]]; row != nil {
			if needed[i] == logicalID || u.isOn(rows[logicalID], row) {
				return true
			}
			needed = add(needed, row.Dependencies...)
		}
	}
	return false
}
