package cli

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/request"
	"github.com/org/cdkd-action/internal/stackname"
)

// A manualStep adds what manual check and manual run need beyond the command of their request, whose inputs
// the step already has. It does nothing in any other step.
type manualStep struct{ *step }

func (m manualStep) request() request.Request { return m.in.Manual.Request }

func (m manualStep) environmentName() string { return m.in.Targets[0] }

func (m manualStep) help() error {
	m.check(m.surface.SetSummary("```text\n" + request.Usage() + "```\n"))
	m.surface.Print(request.Usage())
	m.done(false)
	return nil
}

// admit refuses a request that its environment does not allow. It sends no request.
func (m manualStep) admit() error {
	if m.in.Manual.Step == "" {
		return nil
	}
	declared, err := readEnvironments(m.path(environments.File))
	if err != nil {
		return err
	}
	own, found := environments.Find(environments.InWorkflows(declared), m.environmentName())
	if !found {
		return manualErrorf("check working-directory, or run "+advice.Code(advice.Command("init", "--update")), "%s has no environment %q for workflows", environments.File, m.environmentName())
	}
	if err := m.checkRef(own, declared); err != nil {
		return err
	}
	if m.request().IsRelease() && own.Deploy != environments.Manual {
		return manualErrorf("review its plan and approve that: "+m.planCommand(), `deploy --yes releases only an environment with "deploy": "manual", which %s is not`, own.Name)
	}
	return nil
}

func manualErrorf(next, format string, args ...any) error {
	return &engine.InputError{What: fmt.Sprintf(format, args...), Next: next, Page: guide.Inputs}
}

// checkRef refuses a run on another branch than the environment's. If the file names no branch, only the
// roles know which they trust, because init may have been given another than GitHub's default.
func (m manualStep) checkRef(own environments.Environment, declared []environments.Environment) error {
	namesBranches := slices.ContainsFunc(declared, func(e environments.Environment) bool { return e.Branch != "" })
	if !namesBranches || !m.hasCommit() {
		return nil
	}
	branch, ref := cmp.Or(own.Branch, m.history().DefaultBranch()), m.surface.Getenv("GITHUB_REF")
	if branch == "" || ref == "refs/heads/"+branch {
		return nil
	}
	return manualErrorf("run "+m.dispatch(branch, m.request()), "the environment %s follows the branch %s, but this run is of %s", own.Name, branch, report.Line(ref))
}

// withoutLaterDependencies leaves out the dependencies that no environment selects, if they may have a later commit
// than the request's. Other environments share them, and may already need that commit.
func (m manualStep) withoutLaterDependencies(ctx context.Context, patterns []string) []string {
	namesStacks := len(m.in.Stacks) > 0 // none is then a mere dependency
	if m.in.Manual.Step == "" || m.chosen == nil || m.chosen.isOwn() || namesStacks {
		return patterns
	}
	ctx, cancel := m.window.Interruptible(ctx)
	defer cancel()
	for _, stack := range m.stacks.SharedDependencies() {
		if i := slices.Index(patterns, stack.DisplayName); i >= 0 && m.chosen.mayBeOlder(ctx, stack) {
			m.log.Info().Msg("leaving out the dependency " + report.Line(stack.DisplayName) + ", which may have a later commit")
			patterns = slices.Delete(patterns, i, i+1)
		}
	}
	return patterns
}

// onlyChecks reports whether a later job runs the request.
func (m manualStep) onlyChecks() bool {
	return m.in.Manual.Step == ci.ManualCheck && m.request().Next() != request.Nothing
}

// handOver tells the later jobs what to do. The outputs have only fixed words and hexadecimal digits, so that
// a workflow can use them in any expression.
func (m manualStep) handOver(ctx context.Context, owner string) error {
	if m.chosen != nil {
		if err := m.verifyCommit(ctx, owner); err != nil {
			return m.refuse(err)
		}
	}
	m.set("next", string(m.request().Next()))
	m.set("commit", m.commit())
	if m.runs(ci.Deploy) { // only a deploy keeps the assembly of its plan
		m.set("approved-plan", m.in.ApprovedPlan)
	}
	m.done(false)
	m.surface.Print("The request is valid for the environment " + m.environmentName() + ".")
	return nil
}

func (m manualStep) commit() string {
	return cmp.Or(m.in.EarlierCommit, m.surface.Getenv("GITHUB_SHA"))
}

// verifyCommit decides whether the code of the request's commit may run. The deploy then judges each stack.
// Either the state or GitHub can vouch for it, so that an undo works while GitHub's API fails.
func (m manualStep) verifyCommit(ctx context.Context, owner string) error {
	if m.chosen.isOwn() {
		return nil
	}
	ctx, cancel := m.window.Interruptible(ctx)
	defer cancel()
	deploys, unread := m.deploysInAllAccounts(ctx, owner)
	slices.SortStableFunc(deploys, func(a, b state.Deployment) int { return b.StartedAt.Compare(a.StartedAt) })
	deployed := successfulCommits(deploys)
	if slices.Contains(deployed, m.chosen.hash()) {
		return nil
	}
	err := m.chosen.checkNew(ctx, "the environment "+m.environmentName(), deployed)
	if err != nil && unread != nil {
		m.surface.Error(m.annotation("State", unread))
	}
	return err
}

// deploysInAllAccounts returns what it could read, and the first error.
func (m manualStep) deploysInAllAccounts(ctx context.Context, owner string) (all []state.Deployment, unread error) {
	roles := m.in.RoleARNs
	if len(roles) < 2 {
		return m.deploys(ctx, m.engine)
	}
	for _, role := range roles { // an engine lists only the stacks of its first account
		inAccount, err := m.newEngine(ctx, owner, m.in.StateBucket, []string{role})
		if err != nil {
			return all, err
		}
		deploys, err := m.deploys(ctx, inAccount)
		all, unread = append(all, deploys...), cmp.Or(unread, err)
	}
	return all, unread
}

// deploys returns the recorded deploys of the environment's stacks. A guess at a stack's owner does not
// count, and neither does a preview, whose commit nobody has merged.
func (m manualStep) deploys(ctx context.Context, e *engine.Engine) (all []state.Deployment, unread error) {
	refs, err := e.StateList(ctx)
	if err != nil {
		return nil, err
	}
	refs = slices.DeleteFunc(refs, func(ref state.Ref) bool { return stackname.Nested(ref.Stack) })
	guard := m.guard()
	guard.Place = placeOf(e)
	for _, status := range e.Statuses(ctx, refs) {
		unread = cmp.Or(unread, status.Unread)
		if guard.Owner(status) != m.environmentName() {
			continue
		}
		for _, d := range status.Deployments.Entries {
			if !strings.HasPrefix(d.Ref, "refs/pull/") && !d.OtherRepository(guard.Caller) {
				all = append(all, d)
			}
		}
	}
	return all, unread
}

// complete sets the output released, and gives a plan that awaits approval the request that approves it.
func (m manualStep) complete(run *result.Run, end ci.Ending) {
	if m.in.Manual.Step != ci.ManualRun {
		return
	}
	m.set("released", strconv.FormatBool(end.Released(m.in)))
	awaitsApproval := run.Outcome == result.ApprovalRequired || run.Outcome == result.PlanChanged
	if awaitsApproval && run.HeldBack() && run.PlanDigest != "" {
		run.Remedy = "review the plan, then approve it with " + m.dispatch(m.otherBranch(), m.request().Approving(m.commit(), run.PlanDigest))
	}
}

// planCommand returns the command that shows the plan of a release instead.
func (m manualStep) planCommand() string {
	r := m.request()
	r.Flags = slices.DeleteFunc(slices.Clone(r.Flags), func(f request.Flag) bool { return f.Name == request.Yes })
	return m.dispatch(m.otherBranch(), r)
}

// otherBranch returns the run's branch, or "" if it is the default one.
func (m manualStep) otherBranch() string {
	branch, isBranch := strings.CutPrefix(m.surface.Getenv("GITHUB_REF"), "refs/heads/")
	if !isBranch || branch == m.history().DefaultBranch() {
		return ""
	}
	return branch
}

// dispatch returns the delimited command that starts this workflow with a request.
func (m manualStep) dispatch(branch string, r request.Request) string {
	file, _, _ := strings.Cut(cmp.Or(m.surface.Getenv("GITHUB_WORKFLOW_REF"), "cdkd-manual.yml"), "@")
	return advice.Code(request.Dispatch{Workflow: path.Base(file), Branch: branch, Environment: m.environmentName()}.Command(r))
}
