package selection

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/stackname"
)

// This file judges a stack that was given by name, and that neither its record nor the app gives to a declared
// environment. In doubt it refuses, because a terminal still reaches the stack by its name and region.

// NeedsSurvey reports whether [Guard.InState] judges one of the stacks by the account's other stacks.
func (g Guard) NeedsSurvey(stacks []engine.StackStatus, fromPaths bool) bool {
	return slices.ContainsFunc(stacks, func(status engine.StackStatus) bool {
		if g.Owner(status) != "" || g.inApp(status) != nil {
			return false
		}
		return g.formerOwner(status) != "" || (g.rivals(status, fromPaths) == nil && g.rivals(status, true) != nil)
	})
}

// Survey describes an account's top-level stacks.
func (g Guard) Survey(stored []engine.StackStatus) environments.Survey {
	var peers []environments.Peer
	for _, status := range stored {
		peer := environments.Peer{Name: status.Stack, Region: status.Region, Owner: g.Owner(status)}
		for _, deployment := range status.Deployments.Entries {
			peer.DeployedBy = append(peer.DeployedBy, deployment.Environment)
		}
		peers = append(peers, peer)
	}
	return environments.NewSurvey(g.Placed, peers)
}

// formerOwner returns the environment that the record of a stack without an owner names, or "".
func (g Guard) formerOwner(status engine.StackStatus) string {
	if deployed := g.recorded(status); deployed != nil {
		return deployed.Environment
	}
	return ""
}

func asStored(status engine.StackStatus, fromPath bool) environments.Stored {
	return environments.Stored{Name: stackname.Top(status.Stack), Account: status.Account, Region: status.Region, FromPath: fromPath}
}

func (g Guard) rivals(status engine.StackStatus, fromPath bool) []string {
	return environments.Rivals(g.Placed, g.Chosen[0], asStored(status, fromPath))
}

// checkUnowned decides whether the chosen environment may use such a stack.
func (g Guard) checkUnowned(status engine.StackStatus, survey environments.Survey, fromPath bool) error {
	own, former := g.Chosen[0].Name, g.formerOwner(status)
	owners := g.possibleOwners(status, survey, fromPath)
	mayBeOwn := slices.Contains(owners, own)
	others := slices.DeleteFunc(owners, func(name string) bool { return name == own })
	const mayBelong = "stack %s in %s may belong to the environment %s instead of %s"
	byHand := "if you are sure of the stack, run this in a terminal, with the same options but no environment: " +
		advice.Code(advice.Command(string(g.Command), status.Stack, "--stack-region", status.Region))
	switch destroysRecorded := g.Destroys && former != ""; {
	case destroysRecorded && (mayBeOwn || len(others) == 0):
		return undeclaredOwnerError(status, g.recorded(status))
	case destroysRecorded:
		return Errorf("select that environment", mayBelong, status.Stack, status.Region, strings.Join(others, " or "), own)
	case mayBeOwn && (len(others) == 0 || g.ReadOnly):
		return nil
	case len(others) == 0:
		return Errorf(byHand, "stack %s in %s was deployed by the environment %s, which is no longer declared", status.Stack, status.Region, report.Line(former))
	}
	return Errorf("select that environment; or, "+byHand, mayBelong, status.Stack, status.Region, strings.Join(others, " or "), own)
}

func (g Guard) possibleOwners(status engine.StackStatus, survey environments.Survey, fromPath bool) []string {
	own, stored := g.Chosen[0].Name, asStored(status, fromPath)
	if former := g.formerOwner(status); former != "" {
		return survey.Heirs(own, former, stored)
	}
	if rivals := g.rivals(status, fromPath); rivals != nil {
		return rivals
	}
	// The other commands report a stack without state, but that stack may have a lock.
	exists := survey.Has(stored) || g.Command == ci.ForceUnlock
	if nameDecides := g.rivals(status, true) == nil; nameDecides || !exists {
		return []string{own}
	}
	return survey.LikelyOwners(own, stored)
}
