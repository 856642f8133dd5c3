package state

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/iosync"
	"github.com/org/cdkd-action/internal/routine"
)

// scansAtOnce limits concurrent prefix scans across all stacks of a run.
const scansAtOnce = 50

// A scanner finds the prefixes of a bucket. They are listed once for all stacks
// of a run.
type scanner struct {
	slots chan struct{}

	mu    iosync.Mutex
	roots []string // nil until the bucket has been listed
}

// prefixes returns the state prefixes that the bucket may contain. For a top-level folder "a",
// those are "a" and "a/", because a prefix can end in a slash. It does not find prefixes such as
// "a/b".
func (s *Store) prefixes(ctx context.Context) ([]string, error) {
	s.scanner.mu.Lock()
	defer s.scanner.mu.Unlock()
	if s.scanner.roots != nil {
		return s.scanner.roots, nil
	}
	roots := []string{}
	err := s.list(ctx, "", "/", func(key string) bool {
		root, ok := strings.CutSuffix(key, "/")
		if ok && !Reserved(root) {
			roots = append(roots, root, root+"/")
		}
		return true
	})
	if err != nil {
		return nil, err
	}
	s.scanner.roots = roots
	return roots, nil
}

// scan returns a *RegisteredError if another state prefix owns the stack. If it finds none, it
// returns the error of any failed read, except that denied access is only a warning.
func (g *Registry) scan(ctx context.Context) error {
	k := g.stack
	all, err := k.store.prefixes(ctx)
	if is[*AccessError](err) {
		g.warnScanDenied(err)
		return nil
	}
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(slices.Clone(all), func(p string) bool { return p == k.prefix })
	owns, errs := make([]string, len(all)), make([]error, len(all))
	var wg routine.Group
	for i, prefix := range all {
		wg.Go(func() {
			k.store.scanner.slots <- struct{}{}
			defer func() { <-k.store.scanner.slots }()
			owns[i], errs[i] = k.under(prefix).ownsIfListed(ctx)
		})
	}
	wg.Wait()
	for i, key := range owns {
		if key != "" {
			return g.refusal(all[i], key, false)
		}
	}
	err = mostSevereError(errs)
	if is[*AccessError](err) {
		g.warnScanDenied(err)
		return nil
	}
	g.scanned = err == nil
	return err
}

func (g *Registry) warnScanDenied(err error) {
	g.stack.store.once("registry scan", g.stack.store.unchecked, fmt.Sprintf("could not check other state prefixes for stack %s in %s (requires s3:ListBucket): %v", g.stack.Name, g.stack.Region, err))
}

// ownsIfListed is like [Stack.owns], but first lists the stack's objects, and reads them only if
// any exist. That saves requests, because most state prefixes do not contain the stack.
func (k *Stack) ownsIfListed(ctx context.Context) (key string, err error) {
	there := false
	marks := []string{k.key(recordName), k.key(journalName), k.key(pendingName), k.legacyKey(recordName)}
	err = k.store.list(ctx, k.prefix+"/"+k.Name+"/", "", func(key string) bool {
		there = slices.Contains(marks, key)
		return !there
	})
	if err != nil || !there {
		return "", err
	}
	return k.owns(ctx)
}

// owns returns the key of an object that shows that the stack may own resources under this prefix,
// or "". That is a state file with resources or orphans, a journal that names a resource, pending
// operations, or any of these that cannot be parsed.
func (k *Stack) owns(ctx context.Context) (key string, err error) {
	var (
		wg      routine.Group
		record  *Record
		journal *Journal
		pending *Pending
		errs    [3]error
	)
	wg.Go(func() { record, _, errs[0] = k.Read(ctx) })
	wg.Go(func() { journal, errs[1] = k.ReadJournal(ctx) })
	wg.Go(func() { pending, _, errs[2] = k.readPending(ctx) })
	wg.Wait()
	keys := [3]string{k.key(recordName), k.key(journalName), k.key(pendingName)}
	for i, err := range errs {
		if is[*MalformedError](err) || is[*VersionError](err) {
			return keys[i], nil
		}
	}
	switch {
	case record != nil && len(record.Resources)+len(record.Orphans) > 0:
		return keys[0], nil
	case journal.owns():
		return keys[1], nil
	case pending != nil && !pending.Empty():
		return keys[2], nil
	}
	if record != nil && errors.Join(errs[:]...) == nil {
		k.store.warnOnce("empty record "+keys[0], fmt.Sprintf("prefix %q has an empty state file for stack %s in %s; remove it with:\n  cdkd-action state orphan %[2]s "+
			"--stack-region %[3]s --state-prefix %[1]s\nor, with the cdkd CLI:\n  cdkd state orphan %[2]s --stack-region %[3]s --state-prefix %[1]s", k.prefix, k.Name, k.Region))
	}
	return "", mostSevereError(errs[:])
}

// mostSevereError returns the first error that is not an *AccessError, otherwise any *AccessError.
func mostSevereError(errs []error) (denied error) {
	for _, err := range errs {
		switch {
		case err == nil:
		case !is[*AccessError](err):
			return err
		default:
			denied = err
		}
	}
	return denied
}

// owns reports whether the journal shows that the stack may own resources, which is the case if
// rolling it back could affect a resource.
func (j *Journal) owns() bool {
	if j == nil {
		return false
	}
	return slices.ContainsFunc(j.Segments, func(g *Segment) bool {
		return len(g.Operations) > 0 || slices.ContainsFunc(g.Failed, func(op *Operation) bool { return op.PhysicalID != "" })
	})
}

// Reserved reports whether name is a folder that the bucket uses for something other than stacks.
func Reserved(name string) bool {
	switch name {
	case "_cdkd-registry", "_index", "cdkd-bootstrap", answersFolder:
		return true
	}
	return false
}
