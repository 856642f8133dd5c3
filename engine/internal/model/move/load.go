package move

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// A LoadedEdit is an [Edit], a set of resource moves and their state writes, together with the ETags
// of the state files from which the Edit was computed.
type LoadedEdit struct {
	*Edit
	App   App
	ETags map[string]state.ETag

	store *state.Store
}

// Load reads the state and computes the edit that applies the app's mapping. The edit also
// completes or cancels the interrupted moves of the stacks named in extra. Load writes nothing.
func Load(ctx context.Context, store *state.Store, app App, extra []string) (*LoadedEdit, error) {
	e := &LoadedEdit{App: app, ETags: map[string]state.ETag{}, store: store}
	records, err := e.read(ctx, append(app.Stacks(), extra...))
	if err != nil {
		return nil, err
	}
	if e.Edit, err = Resolve(app, records); err != nil {
		return nil, err
	}
	if err := e.checkUnconfirmed(ctx); err != nil {
		return nil, err
	}
	if err := e.checkVacant(ctx); err != nil {
		return nil, err
	}
	view := func(ctx context.Context, stack string) (*state.Record, error) { return e.stack(stack).View(ctx) }
	if err := e.checkFormerNames(ctx, app, view); err != nil {
		return nil, err
	}
	err = readEach(e.Locks(), func(_ int, name string) error {
		return cmp.Or(e.stack(name).Own(e.After[name]), e.checkIdle(ctx, name, records[name]))
	})
	if err != nil {
		return nil, err
	}
	return e, nil
}

// read returns the state of the named stacks, their parents, and the other sides of their interrupted
// moves. It sets e.ETags.
func (e *LoadedEdit) read(ctx context.Context, queue []string) (Records, error) {
	records := Records{}
	for len(queue) > 0 {
		var names []string
		for _, name := range queue {
			if _, known := records[name]; !known {
				records[name], names = nil, append(names, name)
			}
		}
		found, etags := make([]*state.Record, len(names)), make([]state.ETag, len(names))
		err := readEach(names, func(i int, name string) (err error) {
			found[i], etags[i], err = e.stack(name).Read(ctx)
			return err
		})
		if err != nil {
			return nil, err
		}
		queue = nil
		for i, name := range names {
			records[name], e.ETags[name] = found[i], etags[i]
			for _, m := range Interrupted(name, found[i]) {
				queue = append(queue, m.From.Stack, m.To.Stack)
			}
			if l, nested := parent(name); nested {
				queue = append(queue, l.Stack)
			}
		}
		if names != nil {
			queue = append(queue, e.App.neededForRenames(records)...)
		}
	}
	return records, nil
}

const readsAtOnce = 32

// readEach calls read concurrently, and returns the error of the first stack that has one.
func readEach(stacks []string, read func(i int, stack string) error) error {
	errs := make([]error, len(stacks))
	routine.Each(readsAtOnce, stacks, func(i int, stack string) { errs[i] = read(i, stack) })
	return cmp.Or(errs...)
}

// Completes reports whether applying e has the same result as applying earlier, an edit that was
// loaded before it. e may have fewer moves, because another run may have applied some or all of
// them in the meantime.
func (e *LoadedEdit) Completes(earlier *LoadedEdit) bool {
	locks := earlier.Locks()
	return !slices.ContainsFunc(e.Locks(), func(name string) bool { return !slices.Contains(locks, name) }) &&
		!slices.ContainsFunc(e.Moves, func(m plan.Move) bool { return !slices.Contains(earlier.Moves, m) }) &&
		!slices.ContainsFunc(earlier.Moves, func(m plan.Move) bool {
			applied := e.After.vacated(m.From) && e.After[m.From.Stack].MovedTo.String(m.From.LogicalID) == m.To.String()
			return !applied && !slices.Contains(e.Moves, m)
		})
}

// SameResult reports whether two edits leave a stack with the same resources and outputs.
func (e *LoadedEdit) SameResult(other *LoadedEdit, stack string) bool {
	ours, theirs := e.After[stack], other.After[stack]
	if ours == nil || theirs == nil {
		return ours == theirs
	}
	return value.JSON(ours.Outputs) == value.JSON(theirs.Outputs) &&
		maps.EqualFunc(ours.Resources, theirs.Resources, func(a, b *state.Resource) bool { return a.PhysicalID == b.PhysicalID && staterow.SameDeclaration(a, b) })
}

// Interrupted returns the moves that a stack's state marks as in progress. Only From and To are
// set.
func Interrupted(stack string, r *state.Record) (moves []plan.Move) {
	for _, id := range r.LogicalIDs() {
		switch here, row := (plan.Location{Stack: stack, LogicalID: id}), r.Row(id); row.MovingTo {
		case "":
		case here.String():
			moves = append(moves, plan.Move{From: Location(row.MovedFrom), To: here})
		default:
			moves = append(moves, plan.Move{From: here, To: Location(row.MovingTo)})
		}
	}
	return moves
}

func (e *LoadedEdit) stack(name string) *state.Stack { return e.store.Stack(name, e.App.Region) }

// checkIdle rejects the move of a resource on which an earlier run left unfinished work, such as a
// pending operation. That work is stored by logical ID, so resuming it or rolling it back could
// delete the moved resource.
func (e *LoadedEdit) checkIdle(ctx context.Context, stack string, before *state.Record) error {
	busy, canRollBack, err := unfinished(ctx, e.stack(stack), e.After[stack])
	if err != nil {
		return err
	}
	for _, r := range e.Begun {
		if stackname.Within(stack, r.From) && (busy != nil || keepsOldResources(before)) {
			next := cmp.Or(e.holdRemedy(r.From), deployAsBefore("rename", r.From))
			return r.refuse("an earlier run left unfinished work in "+stack, next)
		}
	}
	for _, m := range e.started {
		for _, l := range []plan.Location{m.From, m.To} {
			for more := true; more; l, more = parent(l.Stack) {
				if l.Stack == stack && slices.Contains(busy, l.LogicalID) {
					next := deployAsBefore("move", l.TopStack())
					if held := e.holdRemedy(l.TopStack()); held != "" {
						next = held
					} else if stack == l.TopStack() && len(before.LogicalIDs()) == 0 {
						// The stack's first deploy never finished. Deploying the app as it was before
						// the move may not help, because that version may not have this stack.
						next = "delete the resources that the unfinished first deploy of " + stack + " created, with any data in them, then try again: " + advice.Code(advice.Command("state destroy", stack, "--stack-region", e.App.Region))
					} else if canRollBack {
						next = "roll back stack " + l.TopStack() + " or " + next
					}
					return &Error{Entry{m.From, m.To}, "an earlier run left unfinished work on " + l.String(), next}
				}
			}
		}
	}
	return nil
}

// deployAsBefore advises a deploy that finishes the work of an earlier run. It names the stack, which the app
// may no longer have.
func deployAsBefore(change, stack string) string {
	return "deploy the app as it was before the " + change + ", including stack " + stack + ", then try again"
}

func keepsOldResources(r *state.Record) bool {
	return r != nil && len(r.CleanupAwaits)+len(r.KeptForImports) > 0
}

// holdRemedy tells the user how to finish the deletes that a stack has postponed because other
// stacks use the resources. It returns "" if there are none.
func (e *LoadedEdit) holdRemedy(stack string) string {
	var consumers []string
	for _, c := range cmp.Or(e.After[stack], &state.Record{}).CleanupAwaits {
		consumers = append(consumers, c.Name)
	}
	if consumers == nil {
		return ""
	}
	return fmt.Sprintf("stack %s keeps old resources for %s: deploy the app as it was before the move, together with %[2]s or afterwards, then try again", stack, strings.Join(consumers, ", "))
}

// checkUnconfirmed rejects a mapping entry whose source is not in state but may have been created
// by an interrupted run. If the deploy continued and found that data store, it would delete the
// store instead of moving it.
func (e *LoadedEdit) checkUnconfirmed(ctx context.Context) error {
	for _, entry := range e.absent {
		from := entry.From
		busy, _, err := unfinished(ctx, e.stack(from.Stack), e.After[from.Stack])
		if err != nil {
			return err
		}
		if slices.Contains(busy, from.LogicalID) {
			return &Error{entry, "an interrupted run may have created " + from.String(), deployAsBefore("move", from.TopStack())}
		}
	}
	return nil
}

// checkVacant rejects a rename whose old stack has no resource in state, but may have some from an interrupted
// run. The new stack would create them again.
func (e *LoadedEdit) checkVacant(ctx context.Context) error {
	stacks := slices.DeleteFunc(slices.Sorted(maps.Keys(e.After)), func(name string) bool { return e.vacant.Stack(name) == name })
	return readEach(stacks, func(_ int, name string) error {
		busy, _, err := unfinished(ctx, e.stack(name), e.After[name])
		if busy == nil {
			return err
		}
		old := stackname.Top(name)
		return Rename{old, e.vacant.Stack(old)}.refuse("an interrupted run may have created resources in "+name, deployAsBefore("rename", old))
	})
}

// unfinished returns the logical IDs of the resources on which earlier runs left unfinished work,
// according to the stack's rollback journal, pending operations and create-token ledger. canRollBack
// reports whether the journal has a run to undo. A killed run leaves none.
func unfinished(ctx context.Context, stack *state.Stack, record *state.Record) (ids []string, canRollBack bool, _ error) {
	ledger := stack.OpenLedger(ctx, true, record)
	defer ledger.End(ctx)
	creates, ledgerErr := ledger.Entries()
	journal, journalErr := stack.ReadJournal(ctx)
	pending, pendingErr := stack.ReadPending(ctx)
	if err := cmp.Or(ledgerErr, journalErr, pendingErr); err != nil {
		return nil, false, err
	}
	for id := range creates {
		ids = append(ids, state.Subject(id))
	}
	for _, segment := range cmp.Or(journal, &state.Journal{}).Segments {
		canRollBack = canRollBack || segment.Reason != state.RollbackClean
		for _, op := range slices.Concat(segment.Operations, segment.Failed) {
			// An update that is still in the journal after a complete rollback was either rejected
			// by AWS, and changed nothing, or is also among the pending operations, which are added
			// below.
			rejected := segment.Reason == state.RollbackClean && op.ChangeType == state.OpUpdate
			// A create without a physical ID was rejected and left no resource.
			if op.PhysicalID != "" && !rejected {
				ids = append(ids, op.LogicalID)
			}
		}
	}
	if pending != nil {
		for _, op := range pending.Operations {
			ids = append(ids, op.LogicalID)
		}
		for _, l := range pending.Leftovers {
			ids = append(ids, l.LogicalID)
		}
	}
	return ids, canRollBack, nil
}
