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
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/stackname"
)

// A Guard decides whether a run may use a stack in state.
type Guard struct {
	Selection
	Place  Place
	Caller state.Origin
	// InWorkflow says that the run has a repository and a commit.
	InWorkflow bool
	Directory  string // of the app, within the repository
	// TakeOverFrom is the input of that name.
	TakeOverFrom string
}

// Check decides whether the run may use a stack, for every command. It checks allowed-stacks, and then the
// stack's record of past deploys: which environment and repository deployed it, and whether its state file has
// gone missing.
func (g Guard) Check(status engine.StackStatus) (warnings []error, refusal error) {
	switch {
	case status.Successor.Name != "" && g.Parts != nil:
		refusal = cmp.Or(g.CheckOwner(status), g.checkRenamed(status))
	case status.Successor.Name != "":
		refusal = g.checkRenamed(status)
	default:
		refusal = cmp.Or(g.CheckAllowed(status), g.CheckOwner(status))
	}
	if refusal != nil {
		return nil, refusal
	}
	if warning := g.NewJobWarning(status); warning != nil {
		warnings = append(warnings, warning)
	}
	for _, check := range []func(engine.StackStatus) (refuse bool, problem error){g.CheckRepository, g.checkMissing} {
		if refuse, problem := check(status); refuse {
			return warnings, problem
		} else if problem != nil {
			warnings = append(warnings, problem)
		}
	}
	return warnings, nil
}

// CheckAllowed refuses a stack that allowed-stacks does not select.
func (g Guard) CheckAllowed(status engine.StackStatus) error {
	if g.DestroysRemoved() { // see CheckRemoved
		return nil
	}
	if g.AllowsByName && g.TargetsParts() {
		return g.checkNamedInPart(status)
	}
	if g.AllowsByName {
		return g.checkAllowedName(status.Stack, g.recorded(status))
	}
	top := stackname.Top(status.Stack)
	if g.Allowed == nil || slices.ContainsFunc(g.AllowedInApp, func(a *assembly.Stack) bool { return g.Place.Holds(a, status.Account, top, status.Region) }) {
		return nil
	}
	var names []string
	for _, a := range g.AllowedInApp {
		names = append(names, a.DisplayName)
	}
	next := "select that stack's environment, or one of: " + strings.Join(names, ", ")
	if prefix := g.Allowed.prefix(); prefix != "" {
		next = "allowed-stacks requires a name that starts with " + prefix + "; leave this stack out or, in a preview, remove its stackName"
	}
	return &engine.InputError{
		What: fmt.Sprintf("stack %s in %s is not among the stacks that this job may change", status.Stack, status.Region),
		Next: next, Page: guide.StackSelection,
	}
}

// foreign reports whether the stack was deployed from another repository, and the take-over-from
// input does not name that repository.
func (g Guard) foreign(status engine.StackStatus) bool {
	return status.Owner.OtherRepository(g.Caller) && !strings.EqualFold(g.TakeOverFrom, status.Owner.Repository)
}

// certainlyForeign is like foreign, but requires both repository IDs, because different names alone
// could be due to a rename.
func (g Guard) certainlyForeign(status engine.StackStatus) bool {
	return g.foreign(status) && status.Owner.RepositoryID != "" && g.Caller.RepositoryID != ""
}

// CheckRepository returns an error if the stack was deployed from another repository. The run is refused
// only if the repository IDs prove this. The gc command and drift detection only warn.
func (g Guard) CheckRepository(status engine.StackStatus) (refuse bool, _ error) {
	// Warn that the stack's owner is unknown because its record of past deploys is unreadable. The
	// deploy command is excluded because it reports that error itself.
	if status.Unread != nil && g.InWorkflow && g.Command != ci.Deploy {
		return false, &engine.InputError{What: fmt.Sprintf("the owner of stack %s was not checked: %v", status.Stack, status.Unread), Next: engine.Remedy(status.Unread)}
	}
	if !g.foreign(status) {
		return false, nil
	}
	owner := report.Line(status.Owner.Repository)
	err := &engine.InputError{
		What: fmt.Sprintf("stack %s in %s belongs to repository %s", status.Stack, status.Region, owner), Page: guide.OtherRepository,
		Next: "give your stack another name; only if the app has moved to this repository, deploy with take-over-from: " + owner + advice.RenameStackEffect,
	}
	switch {
	case !g.certainlyForeign(status):
		err.Next = "unless that is an earlier name of this repository, give your stack another name" + advice.RenameStackEffect
		return false, err
	case status.Missing != nil:
		err.What += ", and its state file is missing"
	}
	if g.Command == ci.GC || (g.Command == ci.Drift && g.ReadOnly) {
		err.Next = "make changes to it from that repository"
		return false, err
	}
	return true, err
}

func (g Guard) checkMissing(status engine.StackStatus) (refuse bool, _ error) {
	// Allow state orphan, because users run it to resolve a missing state file. Allow force-unlock
	// too, because they may need it first.
	if status.Missing == nil || g.certainlyForeign(status) || g.Command == ci.StateOrphan || g.Command == ci.ForceUnlock {
		return false, nil
	}
	// Without a deployed commit or a ledger, a lost state file cannot be told apart from an interrupted
	// destroy. Only warn, so that the destroy can finish.
	if status.Owner.Commit == "" && !status.Missing.LedgerRemains && g.Destroys {
		return false, status.Missing
	}
	return true, status.Missing
}
