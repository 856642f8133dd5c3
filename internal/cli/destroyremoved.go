package cli

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/selection"
)

// This file has state destroy with allowed-stacks or target, in which a person names a stack that has left the app.

func (s *step) destroyRemoved(ctx context.Context) error {
	app, err := s.wholeApp(ctx)
	if err != nil {
		return s.refuse(err)
	}
	removed := engine.RemovedStack{
		Name: strings.TrimPrefix(s.stacks.Entries[0], s.stacks.Prefix()), Region: s.stacks.Region, ApprovedPlan: s.in.ApprovedPlan, App: app,
		Admit: func(status engine.StackStatus) error {
			if err := cmp.Or(s.guard().CheckRemoved(app, status), s.checkBranch(status)); err != nil {
				return err
			}
			return selection.CheckReleased(status, s.engine.Statuses(ctx, s.guard().ReleasedWith(app, status)))
		},
	}
	if removed.Region == "" && s.stacks.Environment() != "" {
		removed.Region = s.stacks.Chosen[0].Region
	}
	if removed.Moves, err = s.moves(); err != nil {
		return s.refuse(err)
	}
	if err := s.checkLatestCommit(ctx); err != nil {
		return s.refuse(err)
	}
	run, _ := s.engine.DestroyRemoved(ctx, removed, s.destroyOptions(ctx))
	run.Subject = removed.Name
	return s.finish(run)
}

// wholeApp returns the stacks of all environments.
func (s *step) wholeApp(ctx context.Context) ([]*assembly.Stack, error) {
	dir, err := s.assembly(ctx, false)
	if err != nil {
		return nil, err
	}
	app, err := assembly.Read(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range environments.InWorkflows(s.stacks.Declared) {
		if !slices.ContainsFunc(app.Environments, func(in assembly.Environment) bool { return in.Name == e.Name }) {
			return nil, selection.RemovalErrorf("synthesize every environment, and set app to that assembly", "the assembly lacks the environment %s, which may declare the stack", e.Name)
		}
	}
	// The chosen environment's region replaces the configured one, which the others may still use.
	if s.engine.HasRegion() && s.stacks.DefaultRegion == "" {
		for _, stack := range app.Stacks {
			stack.Region = cmp.Or(stack.Region, s.engine.Region())
		}
	}
	return app.Stacks, nil
}

// checkBranch fails in a workflow run whose app says nothing about the stack's use. The run must be of the
// default branch, or of the branch that deployed the stack.
func (s *step) checkBranch(status engine.StackStatus) error {
	if !s.hasCommit() {
		return nil
	}
	ref := s.surface.Getenv("GITHUB_REF")
	deployed := cmp.Or(status.Deployments.LatestCommit(), &state.Deployment{}).Ref
	branch, isBranch := strings.CutPrefix(ref, "refs/heads/")
	if isBranch && (deployed == "" || deployed == ref || branch == s.history().DefaultBranch()) {
		return nil
	}
	return selection.RemovalErrorf("start the workflow from the default branch", "this run is of %s, which did not deploy stack %s", report.Line(ref), status.Stack)
}

// checkLatestCommit fails if an approved destroy runs after further commits, as in a rerun or after a wait for
// reviewers. One of them may have restored the stack or moved its resources, and its deploy waits for this job.
func (s *step) checkLatestCommit(ctx context.Context) error {
	branch, isBranch := strings.CutPrefix(s.surface.Getenv("GITHUB_REF"), "refs/heads/")
	if !s.hasCommit() || !isBranch || s.in.ApprovedPlan == "" || s.in.DryRun { // checkBranch refuses other refs
		return nil
	}
	ctx, cancel := s.window.Interruptible(ctx)
	defer cancel()
	const next = "start a new run with the same approved-plan"
	switch isHead, err := s.history().IsHeadOf(ctx, branch); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		return selection.RemovalErrorf(next, "%s may declare the stack again, and this run could not %v", report.Line(branch), err)
	case !isHead:
		return selection.RemovalErrorf(next, "%s has changed since this run started, and may declare the stack again; nothing was deleted", report.Line(branch))
	}
	return nil
}

// appDirectory returns the directory of the app's cdk.json within the workspace, or "." for the root.
func (s *step) appDirectory() string {
	dir := s.in.WorkingDirectory
	if given := s.givenAssembly(); given != "" { // a workflow may give infra/cdk.out without working-directory
		if _, err := os.Stat(filepath.Join(given, "..", "cdk.json")); err == nil {
			dir = filepath.Join(given, "..")
		}
	}
	within := relativeTo(cmp.Or(s.surface.Getenv("GITHUB_WORKSPACE"), "."), dir)
	return filepath.ToSlash(cmp.Or(within, filepath.Clean(dir)))
}
