package move

import (
	"fmt"
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/stackname"
)

// An Error explains why an entry of the mapping file cannot be applied.
type Error struct {
	Entry
	Reason, Next string
}

func (e *Error) Error() string {
	if e.From.LogicalID == "" {
		return fmt.Sprintf("cannot rename stack %s to %s: %s", e.From.Stack, e.To.Stack, e.Reason)
	}
	return fmt.Sprintf("cannot move %s to %s: %s", e.From, e.To, e.Reason)
}

// Remedy suggests how to resolve the error.
func (e *Error) Remedy() string { return e.Next }

// OrphanAdvice returns the advice to remove a resource that blocks a move, and says what the app loses.
func OrphanAdvice(resource string) string {
	return "remove " + resource + " with state orphan --resource (it stays in AWS, but the app no longer uses it or its data)"
}

// An App describes the app in one account and region.
type App struct {
	Region    string
	Mapping   Mapping
	Renames   Renames // those that lead to a selected stack, without wildcards
	Deletions Deletions
	InApp     []string                             // the top-level stacks, selected or not
	Types     map[plan.Location]string             // the type of every declared resource, even in unselected stacks
	Declared  map[plan.Location]*template.Resource // the template entry of each resource in Types
	Selected  []string                             // the selected top-level stacks
	Elsewhere []string                             // top-level stacks that the app has only in other accounts or regions

	NestedID  func(plan.Location) string                 // returns the physical ID of a nested stack
	StackID   func(stack string, r *state.Record) string // returns AWS::StackId
	RenamesTo func(stack string) Renames                 // returns the mapping file's renames that lead to any stack
}

// entries returns the entries that involve a selected stack. Chained entries (A to B, B to C) are
// followed to the first location that the app declares, so that an environment can skip revisions
// of the app.
func (a App) entries() (entries []Entry) {
	for _, e := range a.Mapping {
		e.To = a.Mapping.Follow(e.From, func(l plan.Location) bool { return a.Types[l] != "" })
		// The destination's stack may have been renamed before this environment applied the entry.
		if renamed := a.Renames.Apply(e.To); a.Types[e.To] == "" && a.Types[renamed] != "" && a.Renames.Apply(e.From) == e.From {
			e.To = renamed
		}
		if slices.ContainsFunc(a.Selected, plan.Move{From: e.From, To: e.To}.Involves) {
			entries = append(entries, e)
		}
	}
	return entries
}

// Stacks names the stacks whose records Resolve needs.
func (a App) Stacks() (names []string) {
	for _, e := range a.entries() {
		names = append(names, e.From.Stack, e.To.Stack)
	}
	for _, r := range a.Renames {
		names = append(names, r.From, r.To)
	}
	return names
}

// Records holds state by stack name. A stack without state has a nil record.
type Records map[string]*state.Record

func (r Records) row(l plan.Location) *state.Resource { return r[l.Stack].Row(l.LogicalID) }

func (r Records) locations() (all []plan.Location) {
	for _, stack := range slices.Sorted(maps.Keys(r)) {
		for _, id := range r[stack].LogicalIDs() {
			all = append(all, plan.Location{Stack: stack, LogicalID: id})
		}
	}
	return all
}

// parent returns the location of the resource that represents a nested stack in its parent.
func parent(stack string) (_ plan.Location, nested bool) {
	name, id, nested := stackname.Parent(stack)
	return plan.Location{Stack: name, LogicalID: id}, nested
}

// Resolve computes the edit that recovers from interrupted moves and applies the mapping.
// It does not change its arguments.
func Resolve(app App, records Records) (*Edit, error) {
	e := newEdit(app.Region, records)
	e.Moves = e.finish()
	if err := e.findRenames(app); err != nil {
		return nil, err
	}
	var absent []Entry
	entries := app.entries()
	for _, entry := range entries {
		row := e.After.row(entry.From)
		switch occupied := e.After.row(entry.To) != nil; {
		case row == nil:
			e.warnIfStale(app, entry)
			revision := entry.betweenRevisions() || restype.CapturesContent(app.Types[entry.To])
			if !occupied && !revision && app.Types[entry.To] != "" && !e.After.vacated(entry.To) && !e.After.vacated(entry.From) {
				absent = append(absent, entry)
			}
			continue
		case entry.From == entry.To:
			continue // the mapping entries lead back to where the resource already is
		case app.Types[entry.To] == "" && slices.ContainsFunc([]plan.Location{entry.From, entry.To}, app.Deletions.Contains):
			// The resource was removed from the app, and put on the mapping file's "delete" list,
			// before this environment applied the move.
			continue
		case app.Types[entry.From] == "":
		case app.Types[entry.To] == "":
			continue // the app declares the resource at its old location again
		case occupied && !slices.Contains(app.Mapping.chain(entry.From), entry.From):
			continue // already moved, and a new resource reuses the old logical ID
		}
		if app.supersedes(entry, row, entries) {
			e.Warnings = append(e.Warnings, fmt.Sprintf("the mapping entry for %s is ignored: %s is a new revision of this %s, not a rename. Remove the entry", entry.From, entry.To, row.ResourceType))
			continue
		}
		if err := e.check(app, entry, row); err != nil {
			return nil, err
		}
		if err := e.addNestedStacks(app, entry, entry.To.Stack); err != nil {
			return nil, err
		}
		e.started = append(e.started, plan.Move{From: entry.From, To: entry.To, Type: row.ResourceType, PhysicalID: row.PhysicalID})
	}
	e.moveOldRevisions(app)
	if err := e.expandRenames(app, records); err != nil {
		return nil, err
	}
	e.start(app)
	e.clearHeaders()
	e.finish()
	e.completeRenames()
	e.Moves = append(e.Moves, e.started...)
	return e, e.checkAbsent(app, absent)
}

func (e *Edit) check(app App, entry Entry, row *state.Resource) error {
	const correct = "correct or remove the entry in the mapping file"
	switch typ := app.Types[entry.To]; {
	case app.Types[entry.From] != "":
		return &Error{entry, "the app still declares " + entry.From.String(), "deploy the move first, and reuse the logical ID in a later deploy"}
	case typ == "":
		return &Error{entry, "the app does not declare the destination in this account and region", correct}
	case typ != row.ResourceType:
		return &Error{entry, fmt.Sprintf("its type is %s, but the destination's is %s", row.ResourceType, typ), correct}
	case typ == stackname.NestedType:
		return &Error{entry, "a nested stack cannot be moved as a whole", "keep its logical ID, or move its resources"}
	case e.After.row(entry.To) != nil:
		return &Error{entry, "the destination is already in state", correct + ", or " + OrphanAdvice("the destination")}
	case slices.ContainsFunc(e.started, func(m plan.Move) bool { return m.To == entry.To }):
		return &Error{entry, "another resource moves to the same destination", correct}
	}
	return nil
}

// addNestedStacks handles a move into a nested stack that does not exist yet. It adds that stack,
// and any new ancestors, to state as existing and empty. The deploy then updates the stack instead
// of creating it, which matters because the rollback of a create would delete the moved resources.
func (e *Edit) addNestedStacks(app App, entry Entry, stack string) error {
	l, nested := parent(stack)
	if !nested {
		return nil
	}
	if err := e.addNestedStacks(app, entry, l.Stack); err != nil {
		return err
	}
	switch row := e.After.row(l); {
	case row == nil && e.After[stack] == nil:
		e.set(l, &state.Resource{ResourceType: stackname.NestedType, PhysicalID: app.NestedID(l), Properties: &value.Object{}, ProvisionedBy: state.BySDK})
	// Either the nested stack was retained and has state that its parent does not list, or its
	// logical ID still belongs to a resource of another type.
	case row == nil, row.ResourceType != stackname.NestedType:
		return &Error{entry, "the nested stack is not deployed yet", "deploy the nested stack first, and move the resource in a later deploy"}
	}
	return nil
}

// checkAbsent handles mapping entries whose source and destination are both missing from state.
// That is normal in a new environment, so it only warns. It fails if the source stack is about to
// lose another resource of the same type, which suggests a typo in the entry.
func (e *Edit) checkAbsent(app App, absent []Entry) error {
	for _, entry := range absent {
		if e.After.row(entry.To) != nil {
			// The entry is part of a chain (A to B, B to C), and another entry of that chain has
			// already moved the resource to this destination.
			continue
		}
		for _, l := range e.After.locations() {
			if l.Stack == entry.From.Stack && app.Types[l] == "" && !app.Deletions.Contains(l) && e.After.row(l).ResourceType == app.Types[entry.To] {
				return &Error{entry, "the source is not in state", fmt.Sprintf("if you meant %s, correct the entry; otherwise remove it", l)}
			}
		}
		if plan.HoldsData(app.Types[entry.To]) {
			e.absent = append(e.absent, entry)
		}
		e.Warnings = append(e.Warnings, fmt.Sprintf("%s is not in state in %s, so %s will be created instead of moved", entry.From, app.Region, entry.To))
	}
	return nil
}
