package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// Shown is the state and lock of a stack.
type Shown struct {
	Record *state.Record
	Lock   *state.LockRecord // nil if unlocked
	// Pending holds the pending operations of earlier runs, if any.
	Pending *state.Pending
	// Handover describes an unfinished migration of the top-level stack, if any.
	Handover *checkpoint.HandoverError
	// Deployments lists the stack's recent deploys. It is empty if the list cannot be read.
	Deployments state.Deployments
	// Undoable counts the completed changes that a rollback would undo, including those in nested stacks.
	// JournalErr says why that number is unknown. Neither is set in the elements of Nested.
	Undoable   int
	JournalErr error

	Nested []*Shown // set only by ShowNested
}

// Show reads the state and lock of a stack.
func Show(ctx context.Context, env *run.Env, stack, region string) (*Shown, error) {
	store, err := env.Store(ctx)
	if err != nil {
		return nil, err
	}
	place, err := locate(ctx, store, stack, region)
	if err != nil {
		return nil, err
	}
	shown, err := show(ctx, place)
	if err == nil && shown.Record == nil {
		err = notFoundIn(ctx, place.Name, place.Region, store)
	}
	if err == nil {
		shown.noteExposed(env.Config.Secrets)
		shown.Undoable, shown.JournalErr = countUndoable(ctx, store, state.Ref{Stack: place.Name, Region: place.Region})
	}
	return shown, err
}

func show(ctx context.Context, place *state.Stack) (*Shown, error) {
	var shown Shown
	var wg routine.Group
	var lockErr, openErr, handover error
	wg.Go(func() { shown.Lock, lockErr = place.Peek(ctx) })
	wg.Go(func() { shown.Deployments, _ = place.ReadDeployments(ctx) })
	wg.Go(func() { shown.Pending, openErr = place.ReadPending(ctx) })
	wg.Go(func() {
		if handover = checkpoint.RefuseHandover(ctx, place); errors.As(handover, &shown.Handover) {
			handover = nil
		}
	})
	var err error
	shown.Record, err = place.View(ctx)
	wg.Wait()
	if err == nil {
		err = cmp.Or(lockErr, openErr, handover)
	}
	return &shown, err
}

// ShowNested is like [Show], but includes all nested stacks. It fails if a nested stack has no
// state.
func ShowNested(ctx context.Context, env *run.Env, stack, region string) (*Shown, error) {
	shown, err := Show(ctx, env, stack, region)
	if err != nil {
		return shown, err
	}
	store, err := env.Store(ctx)
	if err != nil {
		return nil, err
	}
	if err := showNested(ctx, store, stack, cmp.Or(region, shown.Record.Region), shown); err != nil {
		return nil, err
	}
	shown.noteExposed(env.Config.Secrets)
	return shown, nil
}

// noteExposed tells secrets about the responses that the stack and its nested stacks have in plain text.
func (s *Shown) noteExposed(secrets *secret.Set) {
	cloud.NoteExposed(secrets, s.Record)
	for _, nested := range s.Nested {
		nested.noteExposed(secrets)
	}
}

func showNested(ctx context.Context, store *state.Store, stack, region string, in *Shown) error {
	for _, id := range in.Record.LogicalIDs() {
		if in.Record.Row(id).ResourceType != stackname.NestedType {
			continue
		}
		name := stackname.Child(stack, id)
		child, err := show(ctx, store.Stack(name, region))
		if err != nil {
			return err
		}
		if child.Record == nil {
			return &run.InputError{
				What: fmt.Sprintf("stack %s has a nested stack %s with no state", stack, name),
				Next: "restore a previous version of its state file, or remove the entry with `" + advice.Command("state orphan", stack, "--stack-region", region, "--resource", id) + "`",
				Page: guide.UnknownStack,
			}
		}
		in.Nested = append(in.Nested, child)
		if err := showNested(ctx, store, name, region, child); err != nil {
			return err
		}
	}
	return nil
}

// Resources reads the state of a stack.
func Resources(ctx context.Context, env *run.Env, stack, region string) (*state.Record, error) {
	store, err := env.Store(ctx)
	if err != nil {
		return nil, err
	}
	place, err := locate(ctx, store, stack, region)
	if err != nil {
		return nil, err
	}
	r, err := place.View(ctx)
	if err == nil && r == nil {
		err = run.StackNotFound(stack, store)
	}
	cloud.NoteExposed(env.Config.Secrets, r)
	return r, err
}

// locate returns a handle to a stack's files in the state bucket. region may be "" if the stack has
// state in only one region.
func locate(ctx context.Context, store *state.Store, stack, region string) (*state.Stack, error) {
	if region != "" {
		return store.Stack(stack, region), nil
	}
	regions, err := run.RegionsOf(ctx, store, stack)
	if err != nil {
		return nil, err
	}
	switch len(regions) {
	case 0:
		return nil, run.StackNotFound(stack, store)
	case 1:
		return store.Stack(stack, regions[0]), nil
	}
	return nil, run.SeveralRegions(fmt.Sprintf("stack %s has state", stack), regions)
}

// notFoundIn reports that a stack has no state in a region, and lists the regions where it
// has.
func notFoundIn(ctx context.Context, stack, region string, store *state.Store) error {
	e := &run.InputError{
		What: fmt.Sprintf("stack %s in %s was not found in state bucket %s", stack, region, store.Bucket()),
		Next: "run `cdkd-action state list` to list the stacks",
		Page: guide.UnknownStack,
	}
	if regions, err := run.RegionsOf(ctx, store, stack); err == nil && len(regions) > 0 {
		e.What += "; it is in " + strings.Join(regions, ", ")
		e.Next = "select that region with stack-region"
	}
	return e
}
