package drifts

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/routine"
)

const (
	// drainTimeout is how long a deploy delays its final state save for drift baselines that are
	// still being read.
	drainTimeout = 2 * time.Second
	// retryInterval is how long deploys wait before they try again to read the drift baseline of an
	// unchanged resource, after a read was denied, was unsupported or found declared properties
	// missing.
	retryInterval = 24 * time.Hour
)

// Baselines reads the drift baselines of one stack in the background while the stack deploys. The
// deploy waits for the reads only briefly, before it saves state for the last time. A [Backlog]
// later saves the baselines that were not ready by then.
type Baselines struct {
	stack   *checkpoint.Stack
	client  *cloud.Client
	slots   chan struct{}
	cancel  context.CancelFunc
	reading routine.Group

	mu sync.Mutex
	// blockers counts, by logical ID, the deploy tasks that must finish before a resource is read:
	// its own task and those of its dependents.
	blockers map[string]int
	reads    map[string]baselineRead
	// started has a channel for each read, which is closed when that read ends.
	started []chan struct{}
}

// A baselineRead is the result of reading a resource's drift baseline from AWS. row is its state
// entry at the time of the read.
type baselineRead struct {
	row      *state.Resource
	observed *value.Object
	audit    *state.Audit
	accepted [][]string
	err      error
}

// read reads a resource's drift baseline and, at the same time, that of its optional check.
func (b *Baselines) read(ctx context.Context, id string, row *state.Resource) baselineRead {
	r := baselineRead{row: row}
	if delay := b.stack.Run.Env.BaselineLimiter(b.stack.Target.Region).Reserve().Delay(); delay > 0 {
		if r.err = provider.Sleep(ctx, nil, delay); r.err != nil {
			return r
		}
	}
	var wg routine.Group
	wg.Go(func() { r.audit = auditAfterDeploy(ctx, b.client, id, row) })
	r.observed, r.err = readBaseline(ctx, b.client, id, row)
	r.accepted = stillAccepted(rowBeforeDeploy(b.client, id), row, r.observed)
	wg.Wait()
	return r
}

func (r baselineRead) saveIn(row *state.Resource) {
	row.Observed, row.Audit = r.observed, r.audit
	row.SetAccepted(r.accepted)
}

// conclusive reports whether retrying the read is pointless, because it succeeded, is unsupported,
// was denied or found declared properties missing. "Not found" is not conclusive, because a new
// resource may not be visible yet.
func (r baselineRead) conclusive() bool {
	return r.err == nil || run.Is[*cloud.NotReadableError](r.err) || provider.AccessDenied(r.err) || errors.Is(r.err, errMissingProperties)
}

// appliesTo reports whether row, a resource's state entry, still has the physical ID and properties
// that it had when the resource was read.
func (r baselineRead) appliesTo(row *state.Resource) bool {
	return row != nil && r.row != nil && row.PhysicalID == r.row.PhysicalID && value.Equal(row.Properties, r.row.Properties)
}

// NewBaselines returns a [Baselines] for the client's stack.
func NewBaselines(client *cloud.Client) *Baselines {
	concurrency := ReadConcurrency
	if n := client.Stack().Run.Options.Concurrency; n > 0 {
		concurrency = min(concurrency, n)
	}
	return &Baselines{
		stack: client.Stack(), client: client, slots: make(chan struct{}, concurrency), cancel: func() {},
		blockers: map[string]int{}, reads: map[string]baselineRead{},
	}
}

// ReadAfter wraps a deploy's tasks so that each resource's drift baseline is read as soon as the
// resource and its dependents are deployed. It waits for dependents because they can change the
// resource, as a policy changes the role that it is attached to. Deleting a dependent can do the
// same, so ReadAfter must not be used in a deploy that deletes resources.
func (b *Baselines) ReadAfter(ctx context.Context, tasks []graph.Task, after graph.Edges) {
	reads, cancel := b.stack.Run.Env.Config.Window.Interruptible(context.WithoutCancel(ctx))
	b.cancel = cancel
	for i, t := range tasks {
		affected := append(slices.Clone(after[t.ID]), t.ID)
		for _, id := range affected {
			b.blockers[id]++
		}
		tasks[i].Run = func(ctx context.Context) error {
			err := t.Run(ctx)
			if err == nil {
				b.unblock(reads, affected)
			}
			return err
		}
	}
}

func (b *Baselines) unblock(ctx context.Context, ids []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, id := range ids {
		b.blockers[id]--
		if b.blockers[id] == 0 {
			ended := make(chan struct{})
			b.started = append(b.started, ended)
			b.reading.Go(func() {
				defer close(ended)
				b.readEarly(ctx, id)
			})
		}
	}
}

func (b *Baselines) readEarly(ctx context.Context, id string) {
	select {
	case b.slots <- struct{}{}:
	case <-ctx.Done():
		return
	}
	defer func() { <-b.slots }()
	row := b.stack.Inventory.Row(id)
	if row == nil || !b.needed(id, row) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
	defer cancel()
	read := b.read(ctx, id, row)
	if read.err != nil && !run.Is[*cloud.NotReadableError](read.err) {
		// [Backlog.Capture] reads this drift baseline again later, and reports any error.
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reads[id] = read
}

// needed reports whether a resource has no drift baseline and one can be read.
func (b *Baselines) needed(id string, row *state.Resource) bool {
	if row.Observed != nil || row.BaselineRefused || row.ProvisionedBy == state.ByCloudFormation ||
		time.Since(time.UnixMilli(row.BaselineFailed)) < retryInterval {
		return false
	}
	decision, err := b.client.Router().Recorded(id, row.ResourceType, row.ProvisionedBy)
	return err == nil && !decision.Direct
}

func (b *Baselines) completed() map[string]baselineRead {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.reads)
}

// Drain waits up to drainTimeout for reads in progress. Baselines that arrive in time are written
// with the deploy's final state save, which avoids locking the stack again to save them.
func (b *Baselines) Drain() {
	ctx, cancel := b.stack.Run.Env.Config.Window.Interruptible(context.Background())
	defer cancel()
	timeout := time.After(drainTimeout)
	b.mu.Lock()
	started := b.started
	b.mu.Unlock()
	for _, ended := range started {
		select {
		case <-ended:
		case <-timeout:
			return
		case <-ctx.Done():
			return
		}
	}
}

// Record adds the drift baselines read so far to the stack's state in memory. It does not write to
// S3.
func (b *Baselines) Record() {
	for id, read := range b.completed() {
		if read.observed != nil && read.appliesTo(b.stack.Inventory.Row(id)) {
			b.stack.Inventory.Apply(inventory.Amended{LogicalID: id, Edit: read.saveIn})
		}
	}
}

// Cancel stops the reads of a failed deploy and waits for them to end.
func (b *Baselines) Cancel() {
	b.cancel()
	b.reading.Wait()
}
