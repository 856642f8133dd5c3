package ownership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/routine"
)

// An object belongs to the app if an earlier BucketDeployment of the app would have pruned it, or includes it by
// name. That the sources lack an object is no evidence, because bundlers rename files in each build. One that they
// have is not pruned.

// A PruningError reports that a BucketDeployment was not run, because it would delete objects that may not be
// the app's. Listing it in force-stateful-recreation lifts the error.
type PruningError struct {
	Destination string    // an S3 URL
	Modified    time.Time // of one such object, whose key may be confidential
	// SourceUnread means that the objects may be those that the deployment uploads, which an exclude would omit.
	SourceUnread bool
	// EmptiesOnMove means that a change of the prefix would delete the objects too.
	EmptiesOnMove bool
	Consent       string // how to accept the loss
}

func (e *PruningError) Error() string {
	deleted := "them"
	if e.SourceUnread {
		deleted = "any that its sources lack (a source could not be read)"
	}
	return fmt.Sprintf("%s may have objects that the app did not upload, such as one from %s, and pruning would delete %s",
		e.Destination, e.Modified.UTC().Format(time.DateOnly), deleted)
}

// Remedy lists the edits that keep the objects, and how to accept their loss.
func (e *PruningError) Remedy() string {
	keep := "set prune to false"
	if !e.SourceUnread {
		keep += ", or exclude those objects"
	}
	if !e.EmptiesOnMove {
		keep += ", or use a destinationKeyPrefix that has no objects"
	}
	return keep + "; to accept the loss, " + e.Consent
}

// PrunesMore reports whether properties make a BucketDeployment prune a destination that it does not have yet,
// or more of the one that it has. row is nil for a create.
func PrunesMore(typ string, row *state.Resource, stored *value.Object) bool {
	next, prunes := restype.PruningOf(typ, stored)
	if !prunes || row == nil {
		return prunes
	}
	current, _ := restype.CDKTarget(row.ResourceType, row.Properties)
	return current != next.HandlerTarget || restype.WidensPruning(typ, row.Properties, stored)
}

// CheckPruning returns a refusal if a BucketDeployment's destination has an object that it would prune, and that
// does not belong to the app. unread is the error of a read that the answer depends on. If both are set, the
// object may belong to a stack that could not be read.
func (p *Prover) CheckPruning(ctx context.Context, c *plan.Change, row *state.Resource, stored, clear *value.Object) (refusal *PruningError, unread error) {
	next, _ := restype.PruningOf(c.Type, clear)
	shown, _ := restype.PruningOf(c.Type, stored)
	key := value.JSON(restype.PruningProperties(c.Type, clear))
	keyWithSources := key + value.JSON(clear.Value(sourcesProperty)) + value.JSON(clear.Value(extractProperty))
	checked := p.peers.prunable.Has(key) || p.peers.prunable.Has(keyWithSources)
	if p.Stack.Target.MayLoseData(c.LogicalID) || p.Stack.Fresh(next.Name) || checked {
		return nil, nil
	}
	sources := sync.OnceValue(func() sourceFiles {
		key = keyWithSources // the answer no longer holds for a deployment with other sources
		return p.readSources(clear)
	})
	earlier := sync.OnceValue(func() (found []pastPruning) {
		var rows []pastResource
		rows, unread = p.everInApp(ctx)
		if row != nil && restype.WidensPruning(c.Type, row.Properties, stored) {
			rows = p.withoutOutdated(c, rows)
		}
		return pruningsOf(rows, c.Type, shown.HandlerTarget, next.HandlerTarget)
	})
	unfinished := sync.OnceValue(func() period { return p.unfinishedRelease(ctx, next.Name) })
	ownsAll := func() bool {
		return slices.ContainsFunc(earlier(), func(e pastPruning) bool { return e.until.IsZero() && e.CoversAll(next) })
	}
	began := state.RunBegan(p.Stack.Run.ID) // zero in a diff
	decides := func(o cloud.Object) bool {
		// `aws s3 sync` ignores the markers of folders. A newer object may come from another deployment of this run.
		isMarker := o.Size == 0 && strings.HasSuffix(o.Key, "/")
		isNewer := !began.IsZero() && o.Modified.After(began)
		if isMarker || isNewer || !next.Covers(o.Key) {
			return false
		}
		owned := slices.ContainsFunc(earlier(), func(e pastPruning) bool { return e.owns(o) })
		owned = owned || unfinished().includes(o.Modified)
		atRisk := !owned && !sources().paths[strings.TrimPrefix(o.Key, next.Directory)]
		return atRisk || ownsAll() // either ends the search
	}
	object, err := p.Cloud.FindObject(ctx, next.HandlerTarget, cloud.ObjectSearch{Matches: decides, Skips: next.ExcludedPrefix})
	switch {
	case err != nil && !provider.HasCode(err, "NoSuchBucket"):
		return nil, err
	case object == nil || ownsAll():
		p.peers.prunable.Add(key)
		return nil, nil
	}
	_, empties := restype.CDKTarget(c.Type, clear)
	return &PruningError{
		Destination: "s3://" + shown.Name + "/" + shown.Directory, Modified: object.Modified,
		SourceUnread: sources().incomplete, EmptiesOnMove: empties && row != nil,
		Consent: p.Stack.Target.ConsentAdvice(c.LogicalID),
	}, unread
}

// A pastResource is one that the app has or had. until is when it stopped writing, or zero if it may not have.
type pastResource struct {
	*state.Resource
	until time.Time
	// announced is set for an entry of a retained list whose deployment has not departed.
	announced bool
}

// withoutOutdated is for a deployment that widens its pruning. Its row and its unfinished update say what it has
// pruned. An announcement may be older than both, or be that of an update that never began.
func (p *Prover) withoutOutdated(c *plan.Change, rows []pastResource) []pastResource {
	rows = slices.DeleteFunc(rows, func(row pastResource) bool { return row.announced })
	if op := p.Stack.Inventory.InDoubt(c.LogicalID); op != nil && op.Properties != nil {
		rows = append(rows, pastResource{Resource: staterow.New(op.ResourceType, op.PhysicalID, op.Properties)})
	}
	return rows
}

// A pastPruning is that of a [pastResource].
type pastPruning struct {
	restype.Pruning
	until time.Time
}

func (e pastPruning) owns(o cloud.Object) bool {
	inTime := e.until.IsZero() || !o.Modified.After(e.until)
	return inTime && e.Covers(o.Key)
}

// keptAtError is how far [state.Kept.KeptAt] may be behind S3's clock.
const keptAtError = 2 * time.Second

// pruningsOf returns what the deployments among rows prune or have pruned in the bucket of a destination, which is
// given as state holds it and in plain text.
func pruningsOf(rows []pastResource, typ string, stored, clear restype.HandlerTarget) (found []pastPruning) {
	for _, row := range rows {
		e, prunes := restype.PruningOf(row.ResourceType, row.Properties)
		if row.ResourceType != typ || e.Name != stored.Name {
			continue
		}
		if !prunes {
			if row.announced { // the list does not record when such a deployment leaves
				continue
			}
			e = e.Named()
		}
		e.Name = clear.Name
		if e.Directory == stored.Directory {
			e.Directory = clear.Directory
		}
		found = append(found, pastPruning{e, row.until})
	}
	return found
}

// everInApp returns the resources that the app's stacks have, had when the run began, or have retained.
// After an error, it returns those that it could read.
func (p *Prover) everInApp(ctx context.Context) (rows []pastResource, _ error) {
	members := p.peers.members()
	records := []*state.Record{p.Stack.AsRead(), p.Stack.Inventory.Record()}
	for _, m := range members {
		records = append(records, m.prover.Stack.AsRead())
	}
	targets := slices.Concat(p.peers.selected, p.peers.unselected) // stacks of any region can write to a bucket
	stacks, err := p.readableStacks(ctx, targets, members)
	for _, s := range stacks {
		records = append(records, s.record)
	}
	for _, record := range records {
		for _, id := range record.LogicalIDs() {
			rows = append(rows, pastResource{Resource: record.Row(id)})
		}
	}
	refs := []state.Ref{p.Stack.Top().Ref()}
	for _, t := range targets {
		refs = run.AppendUnique(refs, state.Ref{Stack: t.Name, Region: t.Region})
	}
	retained, errs := make([][]state.Kept, len(refs)), make([]error, len(refs))
	routine.Each(retainedListsAtOnce, refs, func(i int, ref state.Ref) {
		retained[i], errs[i] = p.Stack.Run.Store.Stack(ref.Stack, ref.Region).RetainedResources(ctx)
	})
	for _, kept := range slices.Concat(retained...) {
		row := pastResource{Resource: staterow.OfRetained(kept), announced: !kept.Departed}
		if kept.Departed {
			row.until = time.UnixMilli(kept.KeptAt).Add(keptAtError)
		}
		rows = append(rows, row)
	}
	return rows, errors.Join(err, errors.Join(errs...))
}

const retainedListsAtOnce = 32

// readableStacks reads the state of the targets. If that fails, it reads each separately, so that a denied one
// hides no other.
func (p *Prover) readableStacks(ctx context.Context, targets []*app.Target, members []member) ([]appStack, error) {
	all, err := p.Claims.readAppStacks(ctx, targets, restype.Bucket, byRef(members))
	if err == nil {
		return all, nil
	}
	var errs []error
	for i := range targets {
		stacks, err := p.Claims.readAppStacks(ctx, targets[i:i+1], restype.Bucket, byRef(members))
		all, errs = append(all, stacks...), append(errs, err)
	}
	return all, errors.Join(errs...)
}
