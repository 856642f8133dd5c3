package selection

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/stackname"
)

// checkRenamed decides whether the run may take over a stack that the mapping file renames. The app no longer
// has that stack, so only its name and its deployment record show whose it is.
func (g Guard) checkRenamed(status engine.StackStatus) error {
	name, successor := stackname.Top(status.Stack), status.Successor
	refuse := func(why, next string) error {
		return &engine.InputError{What: fmt.Sprintf("cannot rename stack %s in %s to %s: %s", name, status.Region, successor.Name, why), Next: next, Page: guide.MoveRejected}
	}
	const correct = "correct the entry, or limit it to the account and region where it applies"
	was := &assembly.Stack{Name: name}
	deployed := status.Deployments.LatestCommit()
	if deployed != nil && deployed.Path != "" {
		was = deployedAs(name, deployed)
		if g.InWorkflow && deployed.AppDirectory != g.Directory {
			return refuse("the app in "+deployed.AppDirectory+" deployed it", correct+". If the app has moved, deploy it once with the old name")
		}
	}
	if other := g.otherOwner(status); other != "" {
		return refuse("it belongs to the environment "+other, correct)
	}
	if !g.Allowed.selectsFormer(g.Prefix(), was) {
		return refuse(g.limitingInput()+" does not select its old name or path", "deploy the rename with the job that deploys the whole environment; in a preview, correct the entry")
	}
	return nil
}

// OwnsFormer reports whether a stack that has left the app can only be of this app and of one environment. An
// app may choose an undeclared environment or a personal copy by context, and then the stack of another looks the
// same. Caller and Directory must be set also outside a workflow.
func (g Guard) OwnsFormer(environment string, status engine.StackStatus) bool {
	latest := status.Deployments.LatestCommit()
	if environment == "" || len(g.Context) > 0 || latest == nil {
		return false
	}
	isRecorded, job := latest.Environment != "", environments.Job{Patterns: patternsOf(environment), App: g.Known, Declared: g.Placed}
	if part, isPart := environments.Find(g.Parts, environment); isPart {
		isRecorded, job = g.Owner(status) == environment, environments.Job{Patterns: part.Stacks}
	}
	return isRecorded && strings.EqualFold(latest.Repository, g.Caller.Repository) && g.checkDeployer(job, status) == nil
}

// IsOtherCopy reports whether a stack that the app lacks may only be a copy for another value of a variable, such
// as a person's name or a matrix's region. inFile has the environments as written, which an assembly does not keep.
func (g Guard) IsOtherCopy(environment, stack string, inFile []environments.Environment, variables map[string]string) bool {
	all := slices.Concat(inFile, g.Declared)
	i := slices.Index(environments.Names(all), environment)
	if i < 0 {
		return false
	}
	var names []string
	for _, known := range slices.Concat(g.Known, g.stacksOf(environment)) {
		if cmp.Or(known.Environment, g.partByStack[known]) != environment {
			continue
		}
		if known.Name == stack {
			return all[i].MayVaryRegion(cmp.Or(known.Region, g.Place.Region), g.Place.Region, variables)
		}
		names = append(names, known.Name)
	}
	return all[i].IsOtherCopy(stack, names, variables)
}

// otherOwner returns the environment to which a renamed stack belongs instead of its successor's, or "".
func (g Guard) otherOwner(status engine.StackStatus) string {
	successor := status.Successor
	own := slices.Index(environments.Names(g.Placed), successor.Environment)
	switch owner := g.Owner(status); {
	case own < 0, owner == successor.Environment, owner != "" && owner == g.TakeOverFrom:
		return ""
	case owner != "":
		return owner
	}
	rivals := func(name string) []string {
		return environments.Rivals(g.Placed, g.Placed[own], environments.Stored{Name: name, Account: status.Account, Region: status.Region})
	}
	// A word that both names have, as in DevTools, does not refer to an environment.
	for _, rival := range rivals(stackname.Top(status.Stack)) {
		if !slices.Contains(rivals(successor.Name), rival) {
			return rival
		}
	}
	return ""
}
