package selection

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/guide"
)

// This file judges stacks that have left the app. That proves nothing about a stack's owner, so it comes from
// the record of its deploys.

// CheckRemoved decides whether a job may destroy a stack. app has the stacks of all jobs.
func (g Guard) CheckRemoved(app []*assembly.Stack, status engine.StackStatus) error {
	job := environments.Job{Patterns: g.Allowed, App: app, Declared: g.Placed}
	return cmp.Or(checkUndeclared(job, status), g.checkDeployer(job, status), g.CheckOwner(status))
}

// ReleasedWith returns the stacks that may still use a removed one, because their environment is released by
// hand and can be behind the app. It leaves out those of other accounts, which the job cannot read.
func (g Guard) ReleasedWith(app []*assembly.Stack, removed engine.StackStatus) (others []state.Ref) {
	e, _ := environments.Find(slices.Concat(g.Parts, g.Declared), cmp.Or(g.Owner(removed), g.environmentOf(removed)))
	if e.Deploy != environments.Manual {
		return nil
	}
	for _, stack := range app {
		inAccount := cmp.Or(stack.AccountID, removed.Account) == removed.Account
		if inAccount && (environments.Job{Patterns: e.Patterns()}).Selects(stack) {
			others = append(others, state.Ref{Stack: stack.Name, Region: cmp.Or(stack.Region, g.Place.Region)})
		}
	}
	return others
}

// CheckReleased fails unless each of the others has had a later release, of a commit that the removed stack has not.
func CheckReleased(removed engine.StackStatus, others []engine.StackStatus) error {
	last := cmp.Or(removed.Deployments.LatestCommit(), &state.Deployment{})
	isLater := func(release *state.Deployment) bool {
		hadStack := func(d state.Deployment) bool { return d.Commit == release.Commit }
		return release != nil && !release.StartedAt.Before(last.StartedAt) && !slices.ContainsFunc(removed.Deployments.Entries, hadStack)
	}
	for _, other := range others {
		if other.Unread != nil {
			return other.Unread
		}
		if !isLater(other.Deployments.LatestSuccess()) {
			return RemovalErrorf("first release the environment with the manual workflow's deploy",
				"stack %s may still use stack %s, because it has not been released since that left the app", other.Stack, removed.Stack)
		}
	}
	return nil
}

// RemovalErrorf returns a refusal to destroy a removed stack. next is its remedy.
func RemovalErrorf(next, format string, args ...any) error {
	return &engine.InputError{What: fmt.Sprintf(format, args...), Next: next, Page: guide.RemovedStack}
}

// checkUndeclared fails if any environment or Stage of the app has the stack.
func checkUndeclared(job environments.Job, status engine.StackStatus) error {
	stored := &assembly.Stack{Name: status.Stack, AccountID: status.Account, Region: status.Region}
	i := slices.IndexFunc(job.App, stored.MayBeSame)
	if i < 0 {
		return nil
	}
	return RemovalErrorf("check the name and the environment; to destroy this stack, first remove it from the app",
		"the app still declares stack %s in %s, as %s", status.Stack, status.Region, job.App[i].DisplayName)
}

// checkDeployer fails unless the stack's latest workflow deploy was of this repository, app and job.
func (g Guard) checkDeployer(job environments.Job, status engine.StackStatus) error {
	latest := cmp.Or(status.Deployments.LatestCommit(), &state.Deployment{})
	status.Owner = latest.Origin // also if its first deploy saved no state
	stack := fmt.Sprintf("stack %s in %s", status.Stack, status.Region)
	switch {
	case g.foreign(status):
		return RemovalErrorf("destroy it from that repository", "%s was deployed by the repository %s", stack, report.Line(latest.Repository))
	case strings.HasPrefix(latest.Ref, "refs/pull/"):
		return RemovalErrorf("close the pull request, so that its own workflow destroys the stack", "%s was deployed from pull request %d", stack, latest.PullRequest)
	case latest.AppDirectory != "" && latest.AppDirectory != g.Directory:
		return RemovalErrorf("use the workflow of that app", "%s was deployed by the app in the directory %q", stack, latest.AppDirectory)
	}
	// A deploy from before the app declared its environments does not say which of them has the stack.
	isRecorded := latest.Path != "" && (latest.Environment != "" || job.Declared == nil)
	deployed := deployedAs(status.Stack, latest)
	switch {
	case isRecorded && !job.Selects(deployed) && job.Declared != nil && !g.declares(latest.Environment):
		return undeclaredOwnerError(status, deployed)
	case isRecorded && !job.Selects(deployed) && g.TargetsParts() && g.Owner(status) == "":
		return RemovalErrorf("if you are sure of the stack, run this in a terminal: "+destroyCommand(status),
			"%s was deployed as %s, which no environment in %s selects", stack, report.Line(deployed.DisplayName), environments.File)
	case isRecorded && !job.Selects(deployed) && g.Targets != nil:
		return RemovalErrorf("select that stack's environment", "%s belongs to the environment %s", stack, g.Owner(status))
	case isRecorded && !job.Selects(deployed):
		return RemovalErrorf("select that stack's environment, or add its path to allowed-stacks",
			"%s was deployed as %s, which is not among the stacks that this job may change", stack, report.Line(deployed.DisplayName))
	case !isRecorded && !job.Claims(environments.Stored{Name: status.Stack, Account: status.Account, Region: status.Region}):
		return RemovalErrorf("restore the stack in the app, let the workflow deploy it, and remove it again; or, if you are sure of the stack, run "+destroyCommand(status),
			"%s may belong to another environment, and no deploy has recorded which", stack)
	}
	return nil
}
