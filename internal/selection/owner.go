package selection

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/stackname"
)

// This file decides which environment a stored stack belongs to. The record of its deploys decides. Only without
// one is the owner guessed from its account, region and name, by [environments.Rivals] (it may be another's) and
// [environments.Job.Claims] (it can only be ours), and from the other stacks, by an [environments.Survey].

// Owner returns the declared environment that selects the path which a stack's latest workflow deploy recorded.
// It returns "" if none does, as after a terminal's deploys, or once that environment is renamed or removed.
func (g Guard) Owner(status engine.StackStatus) string {
	deployed := g.recorded(status)
	switch {
	case deployed == nil:
		return ""
	case deployed.Environment == "":
		return g.PartOf(deployed.DisplayName)
	}
	for _, e := range g.Declared {
		if (environments.Job{Patterns: e.Patterns()}).Selects(deployed) {
			return e.Name
		}
	}
	return ""
}

// patternsOf returns the patterns that select the stacks of an environment.
func patternsOf(environment string) []string { return []string{assembly.Prefix(environment) + "**"} }

// recorded returns the stack as this repository's app declared it at its latest workflow deploy, or nil.
func (g Guard) recorded(status engine.StackStatus) *assembly.Stack {
	latest := status.Deployments.LatestCommit()
	if latest == nil || latest.Path == "" || latest.OtherRepository(g.Caller) {
		return nil
	}
	return deployedAs(status.Stack, latest)
}

func deployedAs(name string, latest *state.Deployment) *assembly.Stack {
	prefix := assembly.Prefix(latest.Environment)
	return &assembly.Stack{ID: prefix + name, Name: name, Environment: latest.Environment, DisplayName: prefix + latest.Path}
}

// environmentOf returns the environment for which the run uses a stack, or "".
func (g Guard) environmentOf(status engine.StackStatus) string {
	if g.Parts != nil {
		return g.partFor(status)
	}
	if name := cmp.Or(status.Declared.Environment, g.Environment()); name != "" {
		return name
	}
	if stack := g.inApp(status); stack != nil {
		return stack.Environment
	}
	return ""
}

// inApp returns the stack of a chosen environment that is, or contains, a stored one. It returns nil if there is
// none, or if the app was not read.
func (g Guard) inApp(status engine.StackStatus) *assembly.Stack {
	i := slices.IndexFunc(g.Known, func(a *assembly.Stack) bool {
		return g.Place.Holds(a, status.Account, stackname.Top(status.Stack), status.Region)
	})
	if i < 0 {
		return nil
	}
	return g.Known[i]
}

// CheckOwner refuses a stack that another environment owns, unless take-over-from names that environment.
func (g Guard) CheckOwner(status engine.StackStatus) error {
	// A first deploy that failed before it saved any state does not reserve the name.
	if g.Source == ci.FromApp && status.Owner.Commit == "" {
		return nil
	}
	owner := g.Owner(status)
	if owner == "" || owner == g.TakeOverFrom {
		return nil
	}
	own := g.environmentOf(status)
	if own == "" || own == owner {
		return nil
	}
	next := "select the environment " + owner
	if g.Source == ci.FromApp {
		next = "correct the app or " + environments.File + "; only if the stack is to pass to " + own +
			", set take-over-from: " + owner + " in the workflows' check and deploy until it is deployed"
	}
	return Errorf(next, "stack %s in %s belongs to the environment %s instead of %s", status.Stack, status.Region, owner, own)
}

// CheckMoves refuses a pull request's own moves between two parts. Each part's deploy would refuse the other's stack,
// but a check plans both.
func (g Guard) CheckMoves(run *result.Run) error {
	for _, stack := range cmp.Or(run.Own, run).Stacks {
		if stack.Plan == nil || !g.TargetsParts() {
			continue
		}
		partOf := func(at plan.Location) string {
			return g.partHolding(cmp.Or(stack.Plan.Account, stack.Account), at.TopStack(), stack.Region)
		}
		for _, m := range stack.Plan.Moves {
			parts := []string{partOf(m.From), partOf(m.To)}
			if parts[0] == parts[1] || slices.Contains(parts, "") || slices.Contains(parts, g.TakeOverFrom) {
				continue
			}
			return Errorf("correct the entry; only if the resource is to pass to "+parts[1]+", set take-over-from: "+parts[0]+" in the check and in the deploy of "+
				parts[1]+", and take-over-from: "+parts[1]+" in that of "+parts[0]+", until it is deployed",
				"the move of %s leads from the environment %s to %s", report.Line(m.From.String()), parts[0], parts[1])
		}
	}
	return nil
}

// checkNamed decides whether a stack that was given by name is the chosen environment's. fromPath says that the
// name is only the default one for a construct path.
func (g Guard) checkNamed(status engine.StackStatus, survey environments.Survey, fromPath bool) error {
	if g.Owner(status) != "" {
		return g.CheckOwner(status)
	}
	if g.inApp(status) != nil {
		return nil
	}
	return g.checkUnowned(status, survey, fromPath)
}

// undeclaredOwnerError keeps the remaining environments from destroying the stacks of a removed one.
func undeclaredOwnerError(status engine.StackStatus, deployed *assembly.Stack) error {
	return RemovalErrorf("if you are sure of the stack, run this in a terminal: "+destroyCommand(status),
		"stack %s in %s was deployed by the environment %s, which is no longer declared", status.Stack, status.Region, report.Line(deployed.Environment))
}

func destroyCommand(status engine.StackStatus) string {
	return advice.Code(advice.Command(string(ci.StateDestroy), status.Stack, "--stack-region", status.Region))
}

// NewJobWarning returns nil unless a plan moves a stack to another environment or Stage. The generated workflows
// name their GitHub environments after those.
func (g Guard) NewJobWarning(status engine.StackStatus) error {
	deployed := g.recorded(status)
	if deployed == nil || status.Owner.Commit == "" {
		return nil
	}
	was, _, hadJob := strings.Cut(deployed.DisplayName, "/")
	is, _, hasJob := strings.Cut(status.Declared.DisplayName, "/")
	if g.TargetsParts() { // its jobs are named after the file's entries
		owner := g.Owner(status)
		was, hadJob = cmp.Or(owner, was), hadJob || owner != ""
		is = g.PartOf(status.Declared.DisplayName)
		hasJob = is != ""
	}
	if !hadJob || !hasJob || strings.EqualFold(was, is) {
		return nil
	}
	return passesWarning(was, is)
}

// WarnOfNewJobs warns of each stack that the base branch's file gives to another part, and reports whether there
// is one. The records cannot show that, because they have only paths.
func (s Selection) WarnOfNewJobs(run *result.Run, base []environments.Environment) (warned bool) {
	before := Selection{Parts: environments.InWorkflows(base)}
	if !s.TargetsParts() || !environments.AreParts(base) {
		return false
	}
	for _, stack := range slices.Concat(run.Stacks, cmp.Or(run.Own, run).Stacks) {
		was, is := before.PartOf(stack.DisplayName), s.PartOf(stack.DisplayName)
		if was == "" || is == "" || strings.EqualFold(was, is) {
			continue
		}
		warning := passesWarning(was, is)
		if text := warning.What + "; " + warning.Next; !slices.Contains(stack.Warnings, text) {
			stack.Warnings, warned = append(slices.Clip(stack.Warnings), text), true
		}
	}
	return warned
}

func passesWarning(was, is string) *engine.InputError {
	return &engine.InputError{
		What: fmt.Sprintf("the stack passes from %s to %s", report.Line(was), report.Line(is)),
		Next: "required reviewers and other protection rules do not pass with it, so copy them to its job's GitHub environment before you merge",
	}
}
