// Package requestadvice writes advice as requests for the manual workflow, for readers without AWS credentials.
//
// Each request comes from [request.New], so the workflow accepts its text. A request does no more than the advice
// that it stands for. If there is no such request, or the stack's environment is unknown, there is none at all.
//
// The package reads no file and sends no request.
package requestadvice

import (
	"cmp"
	"slices"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/request"
	"github.com/org/cdkd-action/internal/stackname"
)

// An Advisor knows the job that gives the advice.
type Advisor struct {
	Workflow string                     // the file of the manual workflow
	Targets  []environments.Environment // the job's
	// Branch is the one that the job deploys from, unless that is the default branch.
	Branch string
	// Stacks are those that advice may be about. An empty account or region is unknown.
	Stacks []*assembly.Stack
	// SeveralRoles says that the job's one environment has roles in several accounts.
	SeveralRoles bool
	// Settings names the flags that only say where and how a command runs. The manual workflow has its own.
	Settings []string
	// Deploy is set if the job deploys.
	Deploy *Deploy
}

// A Deploy is what an advised deploy must repeat, so that it releases nothing else.
type Deploy struct {
	Stacks []string // nil for the whole environment
	Commit string   // "" if unknown
	// FollowsBranch says that every merge is deployed, so a new plan should be of the latest commit.
	FollowsBranch bool
}

// ReleasedTo returns the environment of a stack if that is released by hand, or else "".
func (a Advisor) ReleasedTo(displayName string) string {
	e, _ := a.environmentOf(&assembly.Stack{DisplayName: displayName})
	if e.Deploy != environments.Manual {
		return ""
	}
	return e.Name
}

func (a Advisor) environmentOf(s *assembly.Stack) (_ environments.Environment, found bool) {
	for _, e := range a.Targets {
		if (environments.Job{Patterns: e.Patterns()}).Selects(s) {
			return e, true
		}
	}
	// A command that works on state knows no paths, and has refused the stacks of other environments.
	if len(a.Targets) == 1 && s.DisplayName == s.Name {
		return a.Targets[0], true
	}
	return environments.Environment{}, false
}

// find returns the one stack that an argument names, or that has the named nested stack. It returns nil if
// there is none, or several. The account and region are "" if unknown.
func (a Advisor) find(argument, account, region string) *assembly.Stack {
	top := stackname.Top(argument)
	found := slices.DeleteFunc(slices.Clone(a.Stacks), func(s *assembly.Stack) bool {
		isNamed := top == s.Name || top == s.ID || top == s.DisplayName
		return !isNamed || !mayEqual(s.AccountID, account) || !mayEqual(s.Region, region)
	})
	if len(found) != 1 {
		return nil
	}
	return found[0]
}

func mayEqual(a, b string) bool { return a == "" || b == "" || a == b }

// siblings returns the other stacks of a stack's environment.
func (a Advisor) siblings(s *assembly.Stack) []*assembly.Stack {
	own, _ := a.environmentOf(s)
	return slices.DeleteFunc(slices.Clone(a.Stacks), func(other *assembly.Stack) bool {
		e, _ := a.environmentOf(other)
		return other == s || e.Name != own.Name
	})
}

// command returns the command that sends a request about a stack to its environment, or "". If the request
// looks the stack up in state, it also gets the stack's place.
func (a Advisor) command(s *assembly.Stack, name string, stacks []string, flags ...request.Flag) string {
	e, found := a.environmentOf(s)
	if !found {
		return ""
	}
	hasRegion := request.Request{Flags: flags}.Has(stackRegion)
	if request.Takes(name, stackRegion) && s.Region != "" && !hasRegion {
		flags = slices.Insert(flags, 0, request.Flag{Name: stackRegion, Value: s.Region})
	}
	if request.Takes(name, request.Account) && a.needsAccount(s) {
		flags = append(flags, request.Flag{Name: request.Account, Value: s.AccountID})
	}
	r, err := request.New(name, stacks, flags...)
	if err != nil {
		return ""
	}
	return request.Dispatch{Workflow: a.Workflow, Branch: cmp.Or(e.Branch, a.Branch), Environment: e.Name}.Command(r)
}

const stackRegion = "stack-region"

func (a Advisor) needsAccount(s *assembly.Stack) bool {
	inOtherAccount := func(other *assembly.Stack) bool { return !mayEqual(other.AccountID, s.AccountID) }
	return a.SeveralRoles || slices.ContainsFunc(a.siblings(s), inOtherAccount)
}

func repeated(name string, values []string) (flags []request.Flag) {
	for _, v := range values {
		flags = append(flags, request.Flag{Name: name, Value: v})
	}
	return flags
}
