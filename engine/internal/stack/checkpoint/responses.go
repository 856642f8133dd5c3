package checkpoint

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/customresource"
	"github.com/org/cdkd-action/internal/routine"
)

// A handler's response must stay in the state bucket while a pending operation refers to it, or the next
// run would wait for it in vain. That operation is also the only record of its key. So if the response may
// contain a secret, the write that ends the reference also lists the key, and the key stays listed until
// the response is deleted. Other responses are deleted without a record, which saves a write.

// responseDeleteTimeout leaves time to write the pending file after a delete that gets no answer.
const responseDeleteTimeout = 5 * time.Second

// listingResponses wraps an edit of the pending file, so that it lists the secret responses that it releases.
func (p *Pending) listingResponses(edit func(*state.Pending)) func(*state.Pending) {
	return func(doc *state.Pending) {
		before := slices.Clone(doc.Operations)
		edit(doc)
		for _, op := range before {
			if op.ResponseKey != "" && !refersTo(doc, op.ResponseKey) && p.mayHoldSecret(op, before) {
				doc.Responses = run.AppendUnique(doc.Responses, op.ResponseKey)
			}
		}
		// Seal can put back an operation that a later request had replaced.
		doc.Responses = slices.DeleteFunc(doc.Responses, func(key string) bool { return refersTo(doc, key) })
	}
}

func refersTo(doc *state.Pending, responseKey string) bool {
	return slices.ContainsFunc(doc.Operations, func(op state.OpenOperation) bool { return op.ResponseKey == responseKey })
}

// mayHoldSecret judges the response to op by the resource's state entries, including those that the pending
// operations have. A handler that has returned a secret may return it for any event, even a Delete. If no
// entry resulted from op, the response is unknown.
func (p *Pending) mayHoldSecret(op state.OpenOperation, pending []state.OpenOperation) bool {
	if p.undelivered.has(op.ResponseKey) {
		return false
	}
	rows := []*state.Resource{p.stack.Inventory.Row(op.LogicalID), p.stack.AsRead().Row(op.LogicalID)}
	for _, other := range pending {
		if other.LogicalID == op.LogicalID {
			rows = append(rows, other.Previous)
		}
	}
	rows = slices.DeleteFunc(rows, func(row *state.Resource) bool { return row == nil })
	hasSecret := func(row *state.Resource) bool { return staterow.HasSecret(row.Attributes) }
	isResult := func(row *state.Resource) bool {
		return op.ChangeType == state.OpDelete || value.Equal(row.Properties, op.Properties)
	}
	return slices.ContainsFunc(rows, hasSecret) || !slices.ContainsFunc(rows, isResult)
}

// hasSecretResponses reports whether the pending file is the record of any response that may contain a secret.
func (p *Pending) hasSecretResponses() bool {
	doc := p.stored()
	return len(doc.Responses) > 0 || slices.ContainsFunc(doc.Operations, func(op state.OpenOperation) bool {
		return op.ResponseKey != "" && p.mayHoldSecret(op, doc.Operations)
	})
}

// Discard deletes the response to a request whose outcome is saved. It leaves out the responses that the
// pending file has listed, because those are deleted from that list.
func (p *Pending) Discard(ctx context.Context, r *provider.Request, sent customresource.Sent) {
	if !p.attempted.has(sent.ResponseKey) {
		p.handlers.Discard(ctx, r, sent)
	}
}

// DiscardResponses deletes a destroyed stack's remaining custom resource responses from S3.
func (p *Pending) DiscardResponses(ctx context.Context) {
	p.mu.Lock()
	closing := slices.Clone(p.writtenAhead)
	p.mu.Unlock()
	p.discardResponses(ctx, closing)
}

func (p *Pending) discardResponses(ctx context.Context, ops []*Operation) {
	var wg routine.Group
	defer wg.Wait()
	for _, op := range ops {
		for _, sent := range op.invocations {
			wg.Go(func() { p.Discard(ctx, op.request, sent) })
		}
	}
}

// deleteResponses deletes the listed responses and those of ops. It does both at once, because a cancelled run
// cannot wait for two deletes that get no answer.
func (p *Pending) deleteResponses(ctx context.Context, ops []*Operation) {
	for _, key := range p.stored().Responses {
		p.attempted.add(key)
	}
	var wg routine.Group
	defer wg.Wait()
	wg.Go(func() { p.discardResponses(ctx, ops) })
	p.finishListedResponses(ctx)
}

// deleteListed tries to delete the listed responses, and returns the errors by key.
func (p *Pending) deleteListed(ctx context.Context, keys []string) map[string]error {
	ctx, cancel := context.WithTimeout(ctx, responseDeleteTimeout)
	defer cancel()
	var wg routine.Group
	errs := make([]error, len(keys))
	for i, key := range keys {
		p.attempted.add(key)
		wg.Go(func() { errs[i] = p.objects.DeleteResponse(ctx, key) })
	}
	wg.Wait()
	failed := map[string]error{}
	for i, err := range errs {
		if err != nil {
			failed[keys[i]] = err
		}
	}
	return failed
}

// unlist removes responses from the pending file.
func (p *Pending) unlist(ctx context.Context, keys []string) {
	if len(keys) == 0 {
		return
	}
	p.warnIf(p.file.Load().Change(ctx, func(doc *state.Pending) {
		doc.Responses = slices.DeleteFunc(doc.Responses, func(key string) bool { return slices.Contains(keys, key) })
	}))
}

// tryListedResponses deletes the listed responses that it can, and leaves the others to
// [Pending.finishListedResponses]. It also serves commands, such as import, whose roles may not delete them.
func (p *Pending) tryListedResponses(ctx context.Context) {
	keys := p.stored().Responses
	failed := p.deleteListed(ctx, keys)
	p.unlist(ctx, slices.DeleteFunc(keys, func(key string) bool { return failed[key] != nil }))
}

// finishListedResponses deletes the listed responses, and reports those that remain. They stay listed for a
// later run, except after a denial, which would keep the file for ever.
func (p *Pending) finishListedResponses(ctx context.Context) {
	keys := slices.DeleteFunc(slices.Clone(p.stored().Responses), p.warned.has) // a run gives up on a response once
	failed := p.deleteListed(ctx, keys)
	var kept []string
	for _, key := range slices.Sorted(maps.Keys(failed)) {
		if run.Is[*state.AccessError](failed[key]) {
			p.warnOfResponse(key, failed[key], deleteManually)
		} else {
			kept = append(kept, key)
		}
	}
	if !p.passToTop(ctx, kept) {
		for _, key := range kept {
			p.warnOfResponse(key, failed[key], "deploy or destroy the stack again to delete it")
		}
		keys = slices.DeleteFunc(keys, func(key string) bool { return slices.Contains(kept, key) })
	}
	p.unlist(ctx, keys)
}

const deleteManually = "delete all versions of that object"

func (p *Pending) warnOfResponse(key string, cause error, remedy string) {
	if p.warned.has(key) {
		return
	}
	p.warned.add(key)
	p.report.Warn("a custom resource's response may contain a secret, and remains in the state bucket as %s: %v; %s", key, cause, remedy)
}

// passToTop lists a nested stack's responses in the pending file of its top-level stack, and reports whether
// it did. Later runs do not visit a nested stack that is deleted, and plan one with a pending file as changed.
func (p *Pending) passToTop(ctx context.Context, keys []string) bool {
	top := p.stack.Top()
	if len(keys) == 0 || top == p.stack || !top.Lock.Taken() {
		return false
	}
	file, err := top.Pending.open(ctx)
	if err == nil {
		err = file.Change(ctx, func(doc *state.Pending) { doc.Responses = run.AppendUnique(doc.Responses, keys...) })
	}
	p.warnIf(err)
	return err == nil
}

// closeWithResponses ends the pending file of a stack whose state was deleted. It stays only to list the secret responses
// that cannot be deleted now.
func (p *Pending) closeWithResponses(ctx context.Context) error {
	file := p.file.Load()
	file.KeepVersions(false)
	if !file.Current().Empty() {
		err := file.Change(ctx, p.listingResponses(func(doc *state.Pending) { doc.Operations, doc.Leftovers = nil, nil }))
		if err != nil {
			return err
		}
	}
	p.finishListedResponses(ctx)
	return nil
}

// deleteBeforeForgetting deletes the responses of a stack whose pending file is about to be removed.
func (p *Pending) deleteBeforeForgetting(ctx context.Context) {
	file, err := p.objects.OpenPending(ctx, true)
	if err != nil { // an unreadable file is removed all the same
		return
	}
	keys := slices.Clone(file.Current().Responses)
	for _, op := range file.Current().Operations {
		if op.ResponseKey != "" {
			keys = append(keys, op.ResponseKey)
		}
	}
	failed := p.deleteListed(ctx, keys)
	for _, key := range slices.Sorted(maps.Keys(failed)) {
		p.warnOfResponse(key, failed[key], deleteManually)
	}
}

// A keySet is a set of responses' keys that is safe for concurrent use.
type keySet struct{ keys sync.Map }

func (s *keySet) add(key string) { s.keys.Store(key, true) }

func (s *keySet) has(key string) bool {
	_, found := s.keys.Load(key)
	return found
}
