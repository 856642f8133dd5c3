package report

import (
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/amount"
)

// This file explains a plan whose stacks have changes that the run's commit lacks.

func isBehind(s *result.Stack) bool { return s.Lacks != nil }

// behind says that the run lacks deployed commits, or returns "".
func (o *outline) behind() string {
	stacks := o.stacks(isBehind)
	if len(stacks) == 0 {
		return ""
	}
	var commits []string
	for _, s := range stacks {
		commits = append(commits, o.quote(fmt.Sprintf("%.7s", s.Lacks.Commit))+pullRequestOf(*s.Lacks))
	}
	commits = distinct(commits)
	lead := "This run lacks " + amount.Form(len(commits), "commit ", "commits ") + abridged(commits) + amount.Form(len(commits), ", which is", ", which are")
	return o.strong(lead+" deployed to "+o.stackNames(stacks)+".") + " The plan shows those changes reversed. Update the branch, because a rerun uses the same commit."
}

// changedOutsideWorkflow reports whether a deploy from a terminal has changed a stack since a workflow deployed it.
func changedOutsideWorkflow(s *result.Stack) bool {
	for _, d := range s.Deployments.Entries {
		if d.Commit != "" {
			break
		}
		if !d.Unchanged && d.Outcome != state.DeploymentRolledBack {
			return true
		}
	}
	return false
}

// mayUndoDeploy reports whether the pending changes may undo a deploy, instead of awaiting one.
func mayUndoDeploy(pending *result.Run) bool {
	return slices.ContainsFunc(pending.Stacks, isBehind) || slices.ContainsFunc(pending.Stacks, changedOutsideWorkflow)
}
