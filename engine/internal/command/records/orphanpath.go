package records

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/stackname"
)

// OrphanPathOptions select the constructs to remove from state.
type OrphanPathOptions struct {
	app.Selection          // locates the cloud assembly; stack patterns are ignored
	Paths         []string // construct paths within one stack
	Region        string   // "" selects the stack's own region
	DryRun        bool     // write nothing

	// Force continues if the value of an Fn::GetAtt to an orphaned resource cannot be read from
	// AWS. The value stored in state is used instead. If there is none, the reference is left
	// unchanged.
	Force bool
	// Consent, if set, must approve the removal. It is called under the lock.
	Consent func(*OrphanedPaths) bool
}

// OrphanedPaths lists the resources that were removed from state. They remain in AWS.
type OrphanedPaths struct {
	state.Ref
	Resources []string // logical IDs
	Rewritten []Rewrite
	Declined  bool // the user declined, so nothing was changed
}

// A Rewrite is a reference to an orphaned resource that was replaced by its value.
type Rewrite struct {
	LogicalID string // the referring resource
	Place     string // path within its state entry
	Reference string // such as Ref Orders
	// Value is the value that replaced the reference. It is "" if a dependency was removed or the
	// reference was left unchanged.
	Value string
}

// A ReferencesError lists references whose values could not be read.
type ReferencesError struct {
	Stack, Region string
	References    []string
}

func (e *ReferencesError) Error() string {
	return fmt.Sprintf("stack %s in %s refers to unreadable values of the resources being orphaned: %s", e.Stack, e.Region, strings.Join(e.References, "; "))
}

// Remedy returns the suggested fix.
func (e *ReferencesError) Remedy() string {
	return "fix the read errors, or use --force (in a workflow, force: true) to substitute the values in state; references without a stored value are left unchanged"
}

// OrphanPaths removes the resources of constructs from state and replaces references to
// them with values.
func OrphanPaths(ctx context.Context, env *run.Env, opt OrphanPathOptions) (*OrphanedPaths, error) {
	ctx, cancel := env.Config.Window.Interruptible(ctx)
	defer cancel()
	opt.Selection.Selection = assembly.Selection{Patterns: []string{"**"}, Environment: opt.Environment}
	sel, err := app.Select(env, app.InAnyRegion(app.WithLookupsInAnyAccount(opt.Selection)), nil) // only one stack needs a region
	if err != nil {
		return nil, err
	}
	t, ids, err := constructs(sel.Targets(), opt.Paths)
	if err != nil {
		return nil, err
	}
	if err := sel.CheckAccountOf(ctx, t); err != nil {
		return nil, err
	}
	env = env.In(t.Account)
	store, err := env.Store(ctx)
	if err != nil {
		return nil, err
	}
	if opt.Region != "" {
		t.Region = opt.Region
	} else if err := t.CheckRegion(env); err != nil {
		return nil, err
	} else if err := sel.AccountOf(t).CheckProjectRegion(ctx, t); err != nil {
		return nil, err
	}
	done := &OrphanedPaths{Ref: state.Ref{Stack: t.Name, Region: t.Region}}
	reader, locked := open(env, store, done.Ref), open(env, store, done.Ref)
	edit := func(record *state.Record) (bool, error) {
		if record == nil {
			return false, run.StackNotFound(t.Name, store)
		}
		for _, id := range ids {
			if record.Row(id) != nil {
				done.Resources = append(done.Resources, id)
			}
		}
		if done.Resources == nil {
			return false, requireRows(reader.Stack.Objects, record, ids)
		}
		for _, id := range done.Resources {
			if locked.Stack.Pending.OpenIDs()[id] {
				return false, &run.InputError{
					What: fmt.Sprintf("an earlier run left a pending operation on %s of stack %s in %s", id, t.Name, t.Region),
					Next: "deploy to reconcile it; or check its result and discard it: " + run.DiscardCommand(t.Name, id),
					Page: guide.OperationOpen,
				}
			}
		}
		if err := reader.Client.UseRecord(ctx, record); err != nil {
			return false, err
		}
		var err error
		if done.Rewritten, err = dropReferences(ctx, reader.Client, record, done.Resources, opt.Force); err != nil {
			return false, err
		}
		for _, id := range done.Resources {
			record.Remove(id)
		}
		record.DropSkippedOutputs()
		if !opt.DryRun && opt.Consent != nil && !opt.Consent(done) {
			done.Declined = true
			return false, nil
		}
		return true, ctx.Err()
	}
	if opt.DryRun {
		record, _, err := reader.Stack.Objects.Read(ctx)
		if err == nil {
			_, err = edit(record)
		}
		return done, err
	}
	err = locked.Stack.Amend(ctx, checkpoint.Amendment{
		Lock: checkpoint.OrphanLock, Settle: inspect(locked), Edit: edit,
		Saved: func(ctx context.Context, record *state.Record) { locked.Stack.RenewTokens(ctx, record, done.Resources) },
	})
	if err != nil {
		return nil, err
	}
	return done, nil
}

// constructs returns the stack that contains the paths, and the resources at or below
// them.
func constructs(targets []*app.Target, paths []string) (*app.Target, []string, error) {
	type found struct {
		t   *app.Target
		ids []string
	}
	var stacks []*found
	var all, pathless []string
	missing := slices.Clone(paths)
	var look func(t *app.Target)
	look = func(t *app.Target) {
		f := &found{t: t}
		for _, r := range t.Template.Resources {
			path := r.Metadata.String("aws:cdk:path")
			if r.Type == template.MetadataType {
				continue
			}
			if path == "" {
				pathless = append(pathless, r.LogicalID+" of "+t.Name)
				continue
			}
			path = assembly.Prefix(t.Environment) + path
			all = append(all, path)
			for _, p := range paths {
				if p = strings.Trim(p, "/"); path == p || strings.HasPrefix(path, p+"/") {
					f.ids = run.AppendUnique(f.ids, r.LogicalID)
					missing = slices.DeleteFunc(missing, func(m string) bool { return strings.Trim(m, "/") == p })
				}
			}
			if n := t.Nested[r.LogicalID]; n != nil {
				look(&app.Target{Name: stackname.Child(t.Name, r.LogicalID), Region: t.Region, Account: t.Account, Environment: t.Environment, Template: n.Template, Nested: n.Nested})
			}
		}
		if f.ids != nil {
			stacks = append(stacks, f)
		}
	}
	for _, t := range targets {
		look(t)
	}
	slices.Sort(all)
	switch {
	case all == nil:
		return nil, nil, &run.InputError{
			What: "the app's resources have no construct path metadata",
			Next: "synthesize with path metadata (see --no-path-metadata and the context key aws:cdk:enable-path-metadata); " +
				"or orphan by logical ID: `cdkd-action state orphan STACK --resource LOGICAL-ID`; available resources: " + strings.Join(pathless, ", "),
			Page: guide.UnknownResource,
		}
	case len(missing) > 0:
		return nil, nil, &run.InputError{
			What: "the app has no resource at " + strings.Join(missing, ", "),
			Next: "available paths: " + strings.Join(all, ", "),
			Page: guide.UnknownResource,
		}
	case len(stacks) > 1:
		var names []string
		for _, f := range stacks {
			names = append(names, f.t.Name)
		}
		return nil, nil, &run.InputError{
			What: "the paths are in several stacks: " + strings.Join(names, ", "),
			Next: "specify constructs from one stack at a time; a nested stack counts as a separate stack",
			Page: guide.StackSelection,
		}
	}
	return stacks[0].t, stacks[0].ids, nil
}
