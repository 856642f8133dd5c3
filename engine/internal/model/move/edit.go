package move

import (
	"cmp"
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
)

// An Edit is a set of moves and the writes that apply them.
type Edit struct {
	Moves    []plan.Move
	Renames  Renames   // the renames of stacks that this edit completes
	Begun    Renames   // those of them whose old names still have resources
	Writes   [][]Write // in rounds; all writes of a round must succeed before the next is sent
	After    Records
	Warnings []string

	region  string
	started []plan.Move // the moves that this edit begins rather than resumes
	nested  []plan.Move // the entries that stand for the nested stacks of Begun
	// absent lists the mapping file's moves of data stores for which state has neither the source
	// nor the destination.
	absent []Entry
	// vacant lists the renames for which state has no resource under either name.
	vacant Renames
	dirty  map[string]bool
}

// A Write saves one stack's state.
type Write struct {
	Stack  string
	Record *state.Record
}

func newEdit(region string, records Records) *Edit {
	e := &Edit{After: Records{}, region: region, dirty: map[string]bool{}}
	for name, r := range records {
		e.After[name] = r.Clone()
	}
	return e
}

// Locks names the stacks to lock, parents before their nested stacks.
func (e *Edit) Locks() (names []string) {
	for _, w := range slices.Concat(e.Writes...) {
		names = append(names, w.Stack)
		for l, nested := parent(w.Stack); nested; l, nested = parent(l.Stack) {
			names = append(names, l.Stack)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// start applies the renames within a stack. For a move between stacks, it marks the source's state
// entry as moving and copies it to the destination stack, which commits the move.
func (e *Edit) start(app App) {
	var between []plan.Move
	for _, m := range e.started {
		row := e.After.row(m.From)
		if m.From.Stack == m.To.Stack {
			e.addToDestination(m, row.Clone())
			e.remove(m, m.To.LogicalID)
			continue
		}
		row.MovingTo, row.PolicyAfterMove, row.DeletionPolicy = m.To.String(), row.DeletionPolicy, "Retain"
		e.set(m.From, row)
		between = append(between, m)
	}
	e.flush()
	e.copyHeaders(app)
	for _, m := range between {
		row := e.After.row(m.From).Clone()
		row.Dependencies = e.movedDependencies(m)
		e.addToDestination(m, row)
		if top := m.To.TopStack(); top != m.From.TopStack() && e.After[top] != nil && e.After[top].ValuesRead != nil {
			// Drop the destination's list of values read from other stacks. It is now incomplete,
			// because the moved resource may hold values that its old stack read.
			e.After[top].ValuesRead, e.dirty[top] = nil, true
		}
	}
	e.flush()
}

// movedDependencies returns the new logical IDs of those dependencies of a resource that move with it.
func (e *Edit) movedDependencies(m plan.Move) (ids []string) {
	dependencies := e.After.row(m.From).Dependencies
	for _, other := range slices.Concat(e.started, e.nested) {
		if other.From.Stack == m.From.Stack && other.To.Stack == m.To.Stack && slices.Contains(dependencies, other.From.LogicalID) {
			ids = append(ids, other.To.LogicalID)
		}
	}
	return ids
}

// finish completes each move whose state entry has been copied to the destination, and cancels the
// other marked moves.
func (e *Edit) finish() (committed []plan.Move) {
	for _, l := range e.After.locations() {
		if row := e.After.row(l); row.MovingTo == l.String() {
			committed = append(committed, plan.Move{From: Location(row.MovedFrom), To: l, Type: row.ResourceType, PhysicalID: row.PhysicalID})
		}
	}
	e.keepDependencies(committed)
	e.flush()
	for _, m := range committed {
		if source := e.After.row(m.From); source != nil && source.ResourceType == m.Type && source.PhysicalID == m.PhysicalID {
			e.remove(m)
		}
	}
	e.flush()
	for _, l := range e.After.locations() {
		if row := e.After.row(l); row.MovingTo != "" {
			row.MovingTo, row.PolicyAfterMove, row.DeletionPolicy = "", "", row.PolicyAfterMove
			e.set(l, row)
		}
	}
	e.flush()
	return committed
}

func (e *Edit) set(l plan.Location, row *state.Resource) { e.record(l.Stack).Set(l.LogicalID, row) }

// record returns a stack's state for a change, and creates it if necessary.
func (e *Edit) record(stack string) *state.Record {
	if e.After[stack] == nil {
		r := state.NewRecord(stack, e.region)
		if above, nested := parent(stack); nested {
			r.ParentStack, r.ParentLogicalID, r.ParentRegion = above.Stack, above.LogicalID, e.region
			r.Version = cmp.Or(e.After[above.Stack], r).Version
		}
		e.After[stack] = r
	}
	e.dirty[stack] = true
	return e.After[stack]
}

// addToDestination adds the resource's state entry to the destination stack, along with the list of
// its earlier locations.
func (e *Edit) addToDestination(m plan.Move, row *state.Resource) {
	history := []any{m.From.String()}
	for _, l := range e.After.earlier(m.From) {
		if l != m.To {
			history = append(history, l.String())
		}
	}
	row.MovedFrom = m.From.String()
	row.ConstructPath = "" // the save adds that of the destination
	e.set(m.To, row)
	r := e.After[m.To.Stack]
	r.MovedFrom, r.MovedTo = with(r.MovedFrom, m.To.LogicalID, history), with(r.MovedTo, m.To.LogicalID, nil)
}

// with returns a copy of o with one member set or, if v is nil, removed. An empty result is nil.
func with(o *value.Object, key string, v any) *value.Object {
	o = cmp.Or(o, &value.Object{}).Clone()
	o.Set(key, v)
	if v == nil {
		o.Delete(key)
	}
	if o.Len() == 0 {
		return nil
	}
	return o
}

// remove deletes the resource's state entry from the source stack and records where it moved to.
// For a rename within a stack, successor is the new logical ID, which replaces the old ID in other
// resources' dependencies.
func (e *Edit) remove(m plan.Move, successor ...string) {
	l, r := m.From, e.After[m.From.Stack]
	r.MovedFrom, r.MovedTo = with(r.MovedFrom, l.LogicalID, nil), with(r.MovedTo, l.LogicalID, m.To.String())
	r.Remove(l.LogicalID)
	for _, row := range r.Resources {
		if i := slices.Index(row.Dependencies, l.LogicalID); i >= 0 {
			row.Dependencies = slices.Replace(row.Dependencies, i, i+1, successor...)
		}
	}
	e.dirty[l.Stack] = true
}

// flush saves the changed stacks, parents before their nested stacks.
func (e *Edit) flush() {
	e.Writes = append(e.Writes, e.takeChanges()...)
}

// takeChanges returns a round of writes for each level of nesting that has changes, from the top level down.
func (e *Edit) takeChanges() (rounds [][]Write) {
	byLevel := map[int][]Write{}
	for _, name := range slices.Sorted(maps.Keys(e.dirty)) {
		e.After[name].DropSkippedOutputs()
		level := len(stackname.Split(name))
		byLevel[level] = append(byLevel[level], Write{name, e.After[name].Clone()})
	}
	clear(e.dirty)
	for _, level := range slices.Sorted(maps.Keys(byLevel)) {
		rounds = append(rounds, byLevel[level])
	}
	return rounds
}

// Completed returns the moves that are complete in saved, the records that have been written so far.
func (e *Edit) Completed(saved Records) []plan.Move {
	return slices.DeleteFunc(slices.Clone(e.Moves), func(m plan.Move) bool {
		row := saved.row(m.To)
		return row == nil || row.MovingTo != ""
	})
}
