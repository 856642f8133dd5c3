package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// registryFolder holds the stack registry: one object for each stack, which names the state prefix
// that owns the stack. The folder is outside all state prefixes.
const registryFolder = "_cdkd-registry/"

// A Registry manages one stack's entry in the stack registry. The entry is an object under
// _cdkd-registry/ that records the prefix under which a stack name and region are stored, so that
// two prefixes of a bucket cannot own the same stack. Nested stacks have no entry of their own.
//
// If access to the entry is denied, the other prefixes are searched for the stack instead. If that
// is also denied, a warning is issued. A Registry is not safe for concurrent use.
type Registry struct {
	stack *Stack
	key   string

	etag    ETag // the last known ETag of the registry entry
	claimed bool // this run wrote the registry entry
	scanned bool // the other prefixes were searched, and none has the stack
}

// Registry returns a handle for the S3 object that records which state prefix owns the stack. It
// sends no request.
func (k *Stack) Registry() *Registry {
	return &Registry{stack: k, key: registryFolder + k.Region + "/" + k.Name + ".json"}
}

// ValidPrefix reports whether a state prefix can be stored in the stack registry: it has at most
// 1,024 characters, and neither control characters nor angle brackets.
func ValidPrefix(prefix string) bool {
	return len([]rune(prefix)) <= 1024 && !strings.ContainsFunc(prefix, unprintable)
}

// parseMarker returns the state prefix that a stack's registry entry names.
func parseMarker(key string, b []byte) (prefix string, err error) {
	const hint = "restore a previous version of the object, or delete it if the stack exists under only one prefix"
	o, err := parseObject(key, b)
	if m, ok := err.(*MalformedError); ok {
		m.Hint = hint
	}
	if err != nil {
		return "", err
	}
	prefix, ok := o.Value("prefix").(string)
	if !ok || !ValidPrefix(prefix) {
		return "", &MalformedError{Key: key, Hint: hint, Problems: []string{"prefix is not a valid state prefix"}}
	}
	return prefix, nil
}

func unprintable(r rune) bool { return unicode.IsControl(r) || r == '<' || r == '>' }

func (g *Registry) body() []byte {
	b, _ := value.MarshalIndent(value.NewObject("prefix", g.stack.prefix)) // encoding a string cannot fail
	return b
}

// read returns the state prefix in the stack's registry entry, or errAbsent if there is no entry.
func (g *Registry) read(ctx context.Context) (prefix string, etag ETag, err error) {
	body, etag, err := g.stack.store.get(ctx, g.key)
	if err != nil {
		return "", Absent, err
	}
	prefix, err = parseMarker(g.key, body)
	return prefix, etag, err
}

// Claim registers a new stack under this state prefix. Call it before creating any resource. It
// takes one request if the stack name is free, and returns a *RegisteredError if another prefix has
// the name.
func (g *Registry) Claim(ctx context.Context) error {
	return g.wrapCheckError(g.decide(ctx, true, true))
}

// CheckOrClaim verifies that an existing stack belongs to this prefix, so that its resources may be
// deleted. It registers the stack if no prefix has its name.
func (g *Registry) CheckOrClaim(ctx context.Context) error {
	return g.wrapCheckError(g.decide(ctx, false, true))
}

// Look verifies that the stack belongs to this state prefix, like [Registry.CheckOrClaim], but
// writes nothing. It is for dry runs.
func (g *Registry) Look(ctx context.Context) error {
	return g.wrapCheckError(g.decide(ctx, false, false))
}

func (g *Registry) wrapCheckError(err error) error {
	if err == nil || is[*RegisteredError](err) {
		return err
	}
	return &UnansweredError{Stack: g.stack.Name, Region: g.stack.Region, Key: g.key, Err: err}
}

// decide checks that no other state prefix owns the stack and, if write is set, registers the stack
// under this prefix. If another run writes the registry entry at the same time, decide checks once
// more.
func (g *Registry) decide(ctx context.Context, isNew, write bool) error {
	if stackname.Nested(g.stack.Name) {
		return nil
	}
	if isNew && write {
		err := g.claim(ctx, Absent)
		if !contended(err) {
			return g.scanIfUnavailable(ctx, err, "s3:PutObject")
		}
	}
	for try := 1; ; try++ {
		prefix, etag, err := g.read(ctx)
		switch {
		case errors.Is(err, errAbsent):
			etag = Absent
		case err != nil:
			return g.scanIfUnavailable(ctx, err, "s3:GetObject")
		case prefix == g.stack.prefix:
			g.etag = etag
			if g.claimed && !isNew && !g.scanned {
				// [Registry.Claim] registered the stack as new, without checking whether another
				// state prefix has state for it. Check that now, because the caller may delete
				// resources.
				return g.scan(ctx)
			}
			return nil
		default:
			if err := g.checkUnused(ctx, prefix); err != nil {
				return err
			}
		}
		if err := g.scan(ctx); err != nil || !write {
			return err
		}
		err = g.claim(ctx, etag)
		if !contended(err) {
			return g.warnIfUnavailable(err, "s3:PutObject")
		}
		if try == 2 {
			return fmt.Errorf("claimed by several processes at once: %w", err)
		}
	}
}

// Claimed reports whether this run registered the name.
func (g *Registry) Claimed() bool { return g.claimed }

// claim writes the stack's registry entry, provided that the entry still has the given ETag.
func (g *Registry) claim(ctx context.Context, read ETag) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	// Wait for the response even if ctx is cancelled. A run that stopped waiting could have
	// registered the stack without knowing it, and would never remove the registry entry.
	ctx, cancel := withResponseGrace(ctx)
	defer cancel()
	etag, err := g.stack.store.put(ctx, g.key, g.body(), typeJSON, when(read))
	if err == nil {
		g.etag, g.claimed = etag, true
	}
	return err
}

// warnIfUnavailable warns and returns nil if err means that a registry request was denied or is not
// supported by the endpoint. It returns any other error unchanged.
func (g *Registry) warnIfUnavailable(err error, permission string) error {
	denied := is[*AccessError](err)
	if !denied && !errors.Is(err, errUnsupported) {
		return err
	}
	why := "the bucket does not support conditional writes"
	if denied {
		why = "requires " + permission + " on " + registryFolder + "*"
	}
	g.stack.store.once("registry "+permission, g.stack.store.unchecked, fmt.Sprintf("could not use the stack registry for stack %s in %s (%s), so prefix conflicts are detected only from existing "+
		"state: %v", g.stack.Name, g.stack.Region, why, err))
	return nil
}

// scanIfUnavailable handles the result, err, of an S3 request for the stack's registry entry. If
// the request was denied or unsupported, it searches the other state prefixes for the stack
// instead.
func (g *Registry) scanIfUnavailable(ctx context.Context, err error, permission string) error {
	if err == nil {
		return nil
	}
	if err := g.warnIfUnavailable(err, permission); err != nil {
		return err
	}
	return g.scan(ctx)
}

// checkUnused returns an error if the stack may own resources under prefix, or is locked there.
func (g *Registry) checkUnused(ctx context.Context, prefix string) error {
	other := g.stack.under(prefix)
	owns, err := other.owns(ctx)
	switch {
	case err != nil:
		return err
	case owns != "":
		return g.refusal(prefix, owns, false)
	}
	for _, key := range []string{other.key(lockName), other.legacyKey(lockName)} {
		_, _, err := g.stack.store.get(ctx, key)
		if err == nil {
			return g.refusal(prefix, key, true)
		}
		if !errors.Is(err, errAbsent) {
			return err
		}
	}
	return nil
}

func (g *Registry) refusal(prefix, key string, working bool) error {
	s := g.stack.store
	return &RegisteredError{
		Stack: g.stack.Name, Region: g.stack.Region, Prefix: prefix, Ours: g.stack.prefix, Key: key, Working: working,
		bucket: s.bucket, profile: s.profile,
	}
}

// Release removes the stack's registry entry, unless it names another prefix. Call it after
// deleting the state, with the lock still held. An error need not fail the run, because the next
// run takes over an entry whose prefix no longer has the stack.
func (g *Registry) Release(ctx context.Context) error {
	if stackname.Nested(g.stack.Name) {
		return nil
	}
	if err := g.release(ctx); err != nil {
		return fmt.Errorf("remove stack %s in %s from the stack registry: %w", g.stack.Name, g.stack.Region, err)
	}
	return nil
}

func (g *Registry) release(ctx context.Context) error {
	s := g.stack.store
	if g.claimed || g.etag == Absent {
		ours, err := g.reread(ctx)
		if err != nil || !ours {
			return err
		}
	}
	err := s.removeIf(ctx, g.key, g.etag)
	switch {
	case errors.Is(err, errAbsent), contended(err):
		return nil // the entry is already deleted, or another run has rewritten it
	case errors.Is(err, errUnsupported), is[*AccessError](err):
		ours, readErr := g.reread(ctx)
		if readErr != nil || !ours {
			return readErr
		}
		return s.remove(ctx, g.key)
	}
	return err
}

// reread reads the registry entry again, and reports whether it names this run's prefix.
func (g *Registry) reread(ctx context.Context) (ours bool, err error) {
	prefix, etag, err := g.read(ctx)
	if errors.Is(err, errAbsent) {
		return false, nil
	}
	g.etag = etag
	return err == nil && prefix == g.stack.prefix, err
}

// ReleaseUnused calls Release after a failed first deploy, unless the stack may own resources. It
// may if the deploy left a state file, pending operations, or a resource in the rollback journal or
// create-token ledger.
func (g *Registry) ReleaseUnused(ctx context.Context) error {
	var (
		wg      routine.Group
		record  *Record
		journal *Journal
		pending *Pending
		ledger  *ledgerDoc
		errs    [4]error
	)
	wg.Go(func() { record, _, errs[0] = g.stack.Read(ctx) })
	wg.Go(func() { journal, errs[1] = g.stack.ReadJournal(ctx) })
	wg.Go(func() { pending, errs[2] = g.stack.ReadPending(ctx) })
	wg.Go(func() { ledger, _, errs[3] = g.stack.readLedger(ctx) })
	wg.Wait()
	hasPending := pending != nil && !pending.Empty()
	hasCreates := ledger != nil && len(ledger.sent) > 0
	if record != nil || journal.owns() || hasPending || hasCreates {
		return nil
	}
	if err := cmp.Or(errs[:]...); is[*MalformedError](err) || is[*VersionError](err) {
		// One of the files is unreadable and may list resources, so keep the stack registered.
		return nil
	} else if err != nil {
		return fmt.Errorf("stack %s in %s remains in the stack registry: could not check for remaining state: %w", g.stack.Name, g.stack.Region, err)
	}
	return g.Release(ctx)
}
