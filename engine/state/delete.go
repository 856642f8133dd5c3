package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/routine"
)

// Own checks that this stack may be changed on the basis of the state r. It returns an error if r
// names a different stack than its S3 key does or fails [Stack.Deletable], a *VersionError if r has a
// newer schema version than [Version], and a *MovingError if a move of a resource between
// stacks is incomplete.
func (k *Stack) Own(r *Record) error {
	if err := cmp.Or(k.refuseView(r), k.checkNoMoveInProgress(r)); err != nil {
		return err
	}
	if r == nil || r.StackName == "" || r.StackName == k.Name {
		return k.Deletable(r)
	}
	return k.wrongStackError(k.key(recordName), r)
}

// OwnLegacy checks that r, read from the old-format key PREFIX/STACK/state.json, belongs to this
// stack. That key has no region, so it can equal the key of another stack under a different prefix.
// err is the error from reading r. Malformed state belongs to this stack only if it names the
// stack.
func (k *Stack) OwnLegacy(r *Record, err error) error {
	switch {
	case r != nil && r.StackName == k.Name, r != nil && r.StackName == "" && err == nil:
		return nil
	case r != nil && r.StackName != "":
		return k.wrongStackError(k.legacyKey(recordName), r)
	}
	return err
}

func (k *Stack) wrongStackError(key string, r *Record) error {
	return &MalformedError{
		Key:      key,
		Problems: []string{fmt.Sprintf("it describes stack %s but is stored under %s", printable(r.StackName), printable(k.Name))},
		Hint:     "check which stack owns the resources and move the state file to that stack's key",
	}
}

// Deletable returns an error if the state r has resources and names a different region than its S3
// key does. Delete requests go to the key's region, where the same physical IDs may belong to other
// resources.
func (k *Stack) Deletable(r *Record) error {
	if r == nil || r.Region == "" || r.Region == k.Region || len(r.Resources) == 0 {
		return nil
	}
	return &MalformedError{
		Key:      k.key(recordName),
		Problems: []string{fmt.Sprintf("it describes region %s but is stored under %s", printable(r.Region), k.Region)},
		Hint:     "check which region the resources are in and move the state file to that region's key",
	}
}

// Remains lists the objects that are deleted together with a stack's state.
type Remains struct {
	Journal, Ledger, Pending, Deployments, Parameters bool

	// legacyErr is the result of reading the state file at the old-format key, which has no region. It is
	// nil if that file exists, and errAbsent if this stack has none.
	legacyErr error
}

// Remains finds the objects to delete with the state. The caller must hold the lock, so that no
// other run adds any.
func (k *Stack) Remains(ctx context.Context) (r Remains, err error) {
	var wg routine.Group
	wg.Go(func() {
		var body []byte
		if body, r.legacyErr = k.legacyBody(ctx); r.legacyErr != nil {
			return
		}
		if o, err := value.ParseObject(body); err == nil && k.OwnLegacy(&Record{StackName: o.String("stackName")}, nil) != nil {
			r.legacyErr = errAbsent // the file belongs to another stack, so do not delete it
		}
	})
	found, err := k.Presence(ctx)
	wg.Wait()
	r.Journal, r.Ledger, r.Pending, r.Parameters = found.Journal, found.Ledger, found.Pending, found.Parameters
	r.Deployments = found.Deployments
	return r, err
}

// DeleteWith removes a stack's state and the related objects that [Stack.Remains] has found, and stops at the
// first failure. read is the state file's expected ETag, or Absent if there was none.
//
// The create-token ledger is deleted first, so that a later stack of the same name cannot use it to
// adopt resources. Then come the deployment record, state file, old-format state file, parameters,
// rollback journal and pending operations. A journal that cannot be parsed is kept, because the
// resources that it lists may still exist.
func (k *Stack) DeleteWith(ctx context.Context, read ETag, r Remains) error {
	return k.wrapDeleteError(k.delete(ctx, read, r, false))
}

// Forget is like DeleteWith, but also removes a journal that cannot be parsed. It is for orphaning a
// stack.
func (k *Stack) Forget(ctx context.Context, read ETag) error {
	r, err := k.Remains(ctx)
	if err == nil {
		err = k.delete(ctx, read, r, true)
	}
	return k.wrapDeleteError(err)
}

func (k *Stack) wrapDeleteError(err error) error {
	if err != nil {
		return fmt.Errorf("delete the state of stack %s in %s: %w", k.Name, k.Region, err)
	}
	return nil
}

func (k *Stack) delete(ctx context.Context, read ETag, found Remains, unread bool) (err error) {
	if found.Ledger {
		if err := k.store.remove(ctx, k.key(ledgerName)); err != nil {
			return err
		}
	}
	// Delete deployed.json before the state file. If a crash left deployed.json without a state
	// file, the next run would conclude that the state was lost.
	if found.Deployments {
		if err := k.store.remove(ctx, k.key(deploymentsName)); err != nil && !is[*AccessError](err) {
			return err
		}
	}
	// If the state was absent, or was read from the old-format key without a region, there is
	// nothing to delete at the current key.
	if read != Absent && read != Legacy {
		err = k.store.removeIf(ctx, k.key(recordName), read)
	}
	if errors.Is(err, errUnsupported) {
		err = k.store.remove(ctx, k.key(recordName)) // the endpoint has no conditional deletes, so only the stack lock protects the state
	}
	if err != nil && !errors.Is(err, errAbsent) {
		return err
	}
	old := found.legacyErr
	if old == nil {
		old = k.store.remove(ctx, k.legacyKey(recordName))
	}
	if old != nil && !errors.Is(old, errAbsent) {
		return old
	}
	if found.Parameters {
		if err := k.store.remove(ctx, k.key(parametersName)); err != nil {
			return err
		}
	}
	if found.Journal {
		var err error
		if !unread {
			_, err = k.ReadJournal(ctx)
		}
		if !is[*MalformedError](err) && !is[*VersionError](err) {
			if err == nil {
				err = k.DeleteJournal(ctx)
			}
			if err != nil {
				return err
			}
		}
	}
	if !found.Pending {
		return nil
	}
	pending := k.key(pendingName)
	if err := k.store.remove(ctx, pending); err != nil {
		return err
	}
	k.store.Purge(ctx, pending)
	return nil
}

// HandOver completes the removal of a stack whose resources pass to another owner. It empties the list
// of retained resources, so that this stack cannot adopt them again, and releases the stack's name.
func (k *Stack) HandOver(ctx context.Context, g *Registry) error {
	return errors.Join(k.RetainNothing(ctx), g.Release(ctx))
}
