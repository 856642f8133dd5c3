package move

import (
	"cmp"
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/stackname"
)

// This file expands the rename of a stack into moves.

func (r Rename) refuse(reason, next string) error {
	return &Error{Entry{plan.Location{Stack: r.From}, plan.Location{Stack: r.To}}, reason, next}
}

// sameID reports whether two top-level stacks have one AWS::StackId, which a rename passes on with its
// first resource.
func (a App) sameID(records Records, x, y string) bool {
	return records[x] != nil && records[y] != nil && a.StackID(x, records[x]) == a.StackID(y, records[y])
}

// isPartOf reports whether a stack has only what an interrupted rename took from whole.
func (a App) isPartOf(records Records, stack, whole string) bool {
	_, others := records.arrivals(stack, whole)
	return others == 0 && a.sameID(records, stack, whole) && !records.spent(Rename{whole, stack})
}

// RenamedAway returns the stack that a stack of the app was renamed to, if the app lacks that one, as it
// does after a revert. Otherwise it returns "".
func (a App) RenamedAway(records Records, stack string) string {
	for _, other := range slices.Sorted(maps.Keys(records)) {
		if stackname.Nested(other) || slices.Contains(a.InApp, other) || !records.Holds(other) {
			continue
		}
		completed := records.wasNamed(other, stack) && !records.Holds(stack)
		if completed || a.isPartOf(records, other, stack) || (records.wasNamed(other, stack) && a.isPartOf(records, stack, other)) {
			return other
		}
	}
	return ""
}

// findRenames sets the renames that this environment has yet to complete.
func (e *Edit) findRenames(app App) error {
	for _, r := range app.Renames {
		records, declared := e.After, slices.Contains(app.InApp, r.From)
		arrived, own := records.arrivals(r.To, r.From)
		onlyOutputs := records[r.To] == nil && cmp.Or(records[r.From], &state.Record{}).Outputs.Len() > 0
		switch {
		case records.spent(r), app.spentEarlier(records, r):
		case declared && (own > 0 || records.wasNamed(r.To, r.From)): // two stacks that exist side by side
		case !records.Holds(r.From) && !onlyOutputs:
			if arrived > 0 && !declared && records[r.From] != nil { // only the last writes are missing
				e.Renames = append(e.Renames, r)
			} else if !declared && !records.Holds(r.To) && app.declaresResources(r.To) {
				e.vacant = append(e.vacant, r)
			}
		case declared:
			return r.refuse("the app still declares "+r.From+", so "+r.To+" is a copy", "remove the entry, or remove "+r.From+" from the app")
		case own > 0 && !app.isPartOf(records, r.From, r.To) && !app.reunites(records, r):
			if app.reusesFormerName(records, r.To) { // the entry leads to the stack that has that name now
				continue
			}
			destroy := advice.Code(advice.Command("state destroy", r.To, "--stack-region", app.Region))
			return r.refuse(r.To+" was already deployed with resources of its own",
				"remove the entry. To use the resources of "+r.From+" instead, delete those of "+r.To+" with their data, then try again: "+destroy)
		case slices.ContainsFunc(e.Begun, func(o Rename) bool { return app.collide(records, r, o) }):
			return r.refuse("another entry has the same old or new stack", "remove one of the two entries")
		default:
			e.Renames, e.Begun = append(e.Renames, r), append(e.Begun, r)
		}
	}
	// In a chain, the stack's resources come from only one of its former names.
	e.vacant = slices.DeleteFunc(e.vacant, func(r Rename) bool {
		return slices.ContainsFunc(e.Begun, func(begun Rename) bool { return begun.To == r.To })
	})
	return nil
}

// reunites reports whether a rename reverses one that may have left resources under the old name, for a move to an
// unselected stack. State cannot always tell those from a later stack of that name, so merging the two must lose
// nothing: the app uses the resources of both, and the old name has none of the fields that a rename overwrites.
func (a App) reunites(records Records, r Rename) bool {
	if old := records[r.To]; old == nil || old.TerminationProtection || old.Outputs.Len()+len(old.Imports)+len(old.Orphans) > 0 {
		return false
	}
	both := slices.Concat(records.resources(r.To), records.resources(r.From))
	return records.wasNamed(r.From, r.To) && !slices.ContainsFunc(both, func(l plan.Location) bool {
		fits := func(at plan.Location) bool { return a.Types[at] == records.row(l).ResourceType }
		back := Renames{r}.Apply(l)
		used := fits(back) || fits(a.Mapping.Follow(back, fits))
		return !used || (back != l && records.row(back) != nil)
	})
}

func (a App) declaresResources(top string) bool {
	for l, typ := range a.Types {
		if l.TopStack() == top && isDistinctive(typ) {
			return true
		}
	}
	return false
}

// spentEarlier reports whether a chain of entries starts at a name that the stack has already left, and that
// another stack has now.
func (a App) spentEarlier(records Records, r Rename) bool {
	return records.Holds(r.From) && slices.ContainsFunc(a.Renames, func(o Rename) bool {
		return o.To == r.To && records.Holds(o.From) && records.spent(Rename{r.From, o.From})
	})
}

// reusesFormerName reports whether the app declares another stack under a name that a stack has left.
func (a App) reusesFormerName(records Records, stack string) bool {
	return slices.ContainsFunc(a.InApp, func(name string) bool { return records.wasNamed(stack, name) })
}

// collide reports whether two renames would split a stack, or merge two. They may reunite the two names of
// a stack whose earlier rename was interrupted.
func (a App) collide(records Records, x, y Rename) bool {
	return x.From == y.From || (x.To == y.To && !a.sameID(records, x.From, y.From))
}

// expandRenames adds a move for each resource of a renamed stack that has none yet, and for each resource of
// a selected stack whose logical ID changed with the rename. A resource that the app no longer declares moves
// too, so that the new stack's plan removes it by the usual rules.
//
// stored is the state before recovery, in which the sources of interrupted moves still have their old paths.
func (e *Edit) expandRenames(app App, stored Records) error {
	if e.Begun == nil {
		return nil
	}
	isNewName := func(top string) bool {
		return slices.ContainsFunc(e.Renames, func(r Rename) bool { return r.To == top })
	}
	declared := Constructs{}
	for l, r := range app.Declared {
		declared.Add(l, r)
	}
	rehashed := Rehashed(stored.Constructs(func(top string) bool { return !isNewName(top) }).Renamed(e.Renames...), declared)
	mapping, moving, taken := e.Renames.ApplyToEntries(app.Mapping), map[plan.Location]bool{}, map[plan.Location]bool{}
	explicit := e.started // the moves of entries for single resources
	for _, m := range explicit {
		moving[m.From] = true
	}
	for _, from := range e.After.locations() {
		row, to := e.After.row(from), e.Begun.Apply(from)
		if to != from && e.After.isNested(from) {
			e.nested = append(e.nested, plan.Move{From: from, To: to})
			continue
		}
		fits := func(l plan.Location) bool { return app.Types[l] == row.ResourceType }
		if mapped := mapping.Follow(to, fits); to != from && app.Types[to] == "" && fits(mapped) {
			to = mapped
		}
		to = cmp.Or(rehashed[to], to)
		m := plan.Move{From: from, To: to, Type: row.ResourceType, PhysicalID: row.PhysicalID}
		if to == from || moving[from] || !slices.ContainsFunc(app.Selected, m.Involves) {
			continue
		}
		if i := slices.IndexFunc(explicit, func(o plan.Move) bool { return o.To == to }); i >= 0 {
			return &Error{Entry{explicit[i].From, to}, "the rename of a stack moves " + from.String() + " to the same destination",
				"correct or remove the entry in the mapping file, or " + OrphanAdvice(from.String())}
		}
		if e.After.row(to) != nil || taken[to] {
			return &Error{Entry{from, to}, "another resource has the same destination", "correct or remove the entry in the mapping file"}
		}
		if err := e.addMappedNestedStacks(app, m); err != nil {
			return err
		}
		e.started, taken[to] = append(e.started, m), true
	}
	return e.checkResemblance(app)
}

// addMappedNestedStacks adds the destination's nested stack, unless that is the source's under its new name.
func (e *Edit) addMappedNestedStacks(app App, m plan.Move) error {
	if m.To.Stack == e.Begun.Stack(m.From.Stack) {
		return nil
	}
	return e.addNestedStacks(app, Entry{m.From, m.To}, m.To.Stack)
}

// checkResemblance rejects a rename after which the app would remove most of the stack. An entry with a *
// could otherwise take a stack of another app.
func (e *Edit) checkResemblance(app App) error {
	for _, r := range e.Begun {
		kept, removed := 0, 0
		for _, m := range e.started {
			switch {
			case m.From.TopStack() != r.From || !isDistinctive(m.Type):
			case app.Types[m.To] == m.Type:
				kept++
			default:
				removed++
			}
		}
		if kept < removed && !app.sameID(e.After, r.From, r.To) {
			return r.refuse("the app declares less than half of the resources of "+r.From+", so that may be another app's stack",
				"remove the entry. If this is a rename, deploy it first, and edit the stack in a later deploy")
		}
	}
	return nil
}

// stacksOf returns a top-level stack and its nested stacks, as far as they have state.
func (r Records) stacksOf(top string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r)), func(name string) bool { return r[name] == nil || stackname.Top(name) != top })
}

// copyHeaders gives the new names what the old ones record beside their resources. The write that commits
// a stack's moves therefore also commits its outputs, imports and identity.
func (e *Edit) copyHeaders(app App) {
	for _, m := range e.nested {
		row := e.After.row(m.From).Clone()
		row.PhysicalID, row.ConstructPath, row.Dependencies = app.NestedID(m.To), "", e.movedDependencies(m)
		e.set(m.To, row)
	}
	for _, r := range e.Begun {
		for _, name := range e.After.stacksOf(r.From) {
			old, new := e.After[name], e.record(Renames{r}.Stack(name))
			new.Version, new.StackID = old.Version, app.StackID(name, old)
			if stackname.Nested(name) {
				new.NestedName = cmp.Or(old.NestedName, name)
			}
			new.Outputs, new.ExportNames, new.Imports, new.OutputReads = old.Outputs, old.ExportNames, old.Imports, old.OutputReads
			new.OutputOrigins, new.Orphans, new.TerminationProtection, new.ValuesRead = old.OutputOrigins, old.Orphans, old.TerminationProtection, nil
			new.FormerNames = slices.DeleteFunc(slices.Clone(old.FormerNames), func(former string) bool { return former == new.StackName })
		}
	}
}

// clearHeaders leaves each old name only with where its resources went, which stops a deploy of an earlier commit.
func (e *Edit) clearHeaders() {
	for _, r := range e.Renames {
		for _, name := range e.After.stacksOf(r.From) {
			old := e.record(name)
			old.Outputs, old.ExportNames, old.OutputOrigins, old.Imports, old.OutputReads = nil, []string{}, nil, nil, nil
			old.Orphans, old.TerminationProtection, old.ValuesRead, old.FormerNames = nil, false, nil, nil
		}
	}
}

// completeRenames records the former names. The top-level stack comes last, because its write spends the entry.
func (e *Edit) completeRenames() {
	for _, r := range e.Renames {
		for _, name := range e.After.stacksOf(r.From) {
			if renamed := (Renames{r}).Stack(name); e.After[renamed] != nil {
				new := e.record(renamed)
				new.FormerNames = append([]string{name}, slices.DeleteFunc(new.FormerNames, func(former string) bool { return former == name })...)
			}
		}
	}
	for _, round := range slices.Backward(e.takeChanges()) {
		e.Writes = append(e.Writes, round)
	}
}
