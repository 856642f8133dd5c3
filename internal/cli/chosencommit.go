package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/guide"
)

// A chosenCommit judges the input earlier-commit, which is a request's --commit.
//
// A stack may return to a commit that it has run, except in a release that nobody approves. Any other commit
// must be the run's own or a merged one, and must not be older than the stack's.
type chosenCommit struct {
	step    *step
	history *github.History
	// advances is set once a stack goes forward to the commit, which its pull requests are then told.
	advances atomic.Bool

	asked    sync.Once
	unmerged error
}

func (c *chosenCommit) hash() string { return c.step.in.EarlierCommit }

func (c *chosenCommit) isOwn() bool {
	return c.step.hasCommit() && c.hash() == c.step.surface.Getenv("GITHUB_SHA")
}

// admit decides whether a stack may get the commit.
func (c *chosenCommit) admit(status engine.StackStatus) error {
	ctx, cancel := c.step.window.Interruptible(context.Background())
	defer cancel()
	deployed, isRelease := successfulCommits(status.Deployments.Entries), c.step.in.Manual.Request.IsRelease()
	wasDeployed := slices.Contains(deployed, c.hash())
	if wasDeployed && !isRelease {
		return nil
	}
	if status.Unread != nil {
		return status.Unread
	}
	if !wasDeployed {
		if err := c.checkNew(ctx, "stack "+status.Stack, deployed); err != nil {
			return err
		}
	}
	var err error
	switch latest := status.Deployments.LatestCommit(); {
	case latest == nil:
	case c.isOwn() && !isRelease: // as if no commit were named
		err = checkOrder(ctx, c.step, status.Stack, *latest)
	default:
		err = c.checkForward(ctx, status.Stack, *latest, deployed)
	}
	if err == nil {
		c.advances.Store(true)
	}
	return err
}

// checkNew refuses a commit that is neither the run's own nor merged. subject has run only the deployed commits.
func (c *chosenCommit) checkNew(ctx context.Context, subject string, deployed []string) error {
	if c.isOwn() {
		return nil
	}
	what := fmt.Sprintf("%s has no successful deploy of commit %q in its record", subject, c.hash())
	if c.step.hasCommit() {
		c.asked.Do(func() { c.unmerged = c.history.CheckMerged(ctx) })
		if c.unmerged == nil {
			return nil
		}
		what += ", and " + report.Line(c.unmerged.Error())
	}
	return cmp.Or(context.Cause(ctx), error(&engine.InputError{What: what, Next: "choose a merged commit, or merge a revert" + orDeployed(deployed), Page: guide.OlderCommit}))
}

// checkForward refuses the commit unless it is known not to be older than a stack's latest.
func (c *chosenCommit) checkForward(ctx context.Context, stack string, latest state.Deployment, deployed []string) error {
	older, err := c.history.Older(ctx, latest.Origin)
	if err == nil && !older {
		return nil
	}
	order := fmt.Sprintf("commit %.7s is older than the latest deploy of stack %s, %s", c.hash(), stack, report.OriginText(latest.Origin))
	refusal := &engine.InputError{What: "deploy refused: " + order, Page: guide.OlderCommit}
	if err != nil {
		refusal.What = fmt.Sprintf("deploy refused: cannot determine whether %s: %v", order, err)
	}
	mayBeApproved := slices.Contains(deployed, c.hash()) || (c.isOwn() && err != nil)
	switch {
	case mayBeApproved:
		refusal.Next = "to deploy it anyway, review its plan and approve that: " + manualStep{c.step}.planCommand()
	case err != nil:
		refusal.Next = "run the workflow again, or deploy the latest commit"
	default:
		refusal.What += fmt.Sprintf(", and the stack has no successful deploy of commit %q in its record", c.hash())
		refusal.Next = "merge a revert" + orDeployed(deployed)
	}
	return cmp.Or(context.Cause(ctx), error(refusal))
}

// mayBeOlder reports whether the commit is older than the latest of a stack of the app, or their order is unknown.
func (c *chosenCommit) mayBeOlder(ctx context.Context, stack *assembly.Stack) bool {
	e := c.step.engine
	status := e.Status(ctx, state.Ref{Stack: stack.Name, Region: cmp.Or(stack.Region, e.Region())})
	if account := e.KnownAccount(); cmp.Or(stack.AccountID, account) != account { // Status reads only one account
		return true
	}
	latest := status.Deployments.LatestCommit()
	if latest == nil { // the deploy reports an unreadable record
		return false
	}
	older, err := c.history.Older(ctx, latest.Origin)
	return older || err != nil
}

// successfulCommits returns the commits of the successful deploys, in their order.
func successfulCommits(deploys []state.Deployment) (commits []string) {
	for _, d := range deploys {
		if d.Outcome == state.DeploymentSucceeded && d.Commit != "" && !slices.Contains(commits, d.Commit) {
			commits = append(commits, d.Commit)
		}
	}
	return commits
}

func orDeployed(commits []string) string {
	if commits == nil {
		return ""
	}
	return ", or enter the full hash of a deployed commit; the latest are " + report.Line(strings.Join(commits[:min(5, len(commits))], ", "))
}
