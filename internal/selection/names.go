package selection

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/stackname"
)

// This file turns entries into names in state.

// A Place is the account and region of the caller.
type Place struct {
	Account, Region string
	// IsFallback says that nobody has configured the region.
	IsFallback bool
}

// Holds reports whether a stack of the app deploys to a name and region, in the given account.
func (p Place) Holds(a *assembly.Stack, account, name, region string) bool {
	return a.Name == name && cmp.Or(a.Region, p.Region) == region && cmp.Or(a.AccountID, p.Account) == account
}

// DefaultName returns the name that the CDK gives the stack with a construct path, unless the app sets one.
func DefaultName(path string) string { return strings.ReplaceAll(path, "/", "-") }

// HasStack reports whether an entry selects a stack or nested stack of the app.
func HasStack(app *assembly.Assembly, entry string) bool {
	return nestedStacksByName(app)[entry] != nil || slices.ContainsFunc(app.Stacks, func(stack *assembly.Stack) bool { return stack.Matches(entry) })
}

// IgnoresContext reports whether a command that changes stacks was given context, but finds them without the app.
func (s Selection) IgnoresContext() bool {
	hasPaths := s.HasPaths() || (s.Command == ci.Drift && slices.ContainsFunc(s.DriftPaths(), IsPath))
	readsApp := s.Source != ci.FromState || s.Chosen != nil || hasPaths || s.DestroysRemoved()
	return len(s.Context) > 0 && !s.ReadOnly && !readsApp
}

// A Match is the stacks and nested stacks of the app that the entries select.
type Match []appStack

// Match looks the entries up in the app.
func (s Selection) Match(app *assembly.Assembly) (Match, error) {
	nested, patterns, err := splitNested(app, s.Entries)
	if err != nil || patterns == nil {
		return nested, err
	}
	tops, err := app.Select(assembly.Selection{Patterns: patterns, Exclusively: true})
	var match Match
	for _, top := range tops {
		match = append(match, appStack{top, top.Name})
	}
	return append(match, nested...), err
}

// TopLevel returns the top-level stack of each match.
func (m Match) TopLevel() (stacks []*assembly.Stack) {
	for _, one := range m {
		stacks = append(stacks, one.top)
	}
	return stacks
}

// NamesOutside returns the names of the matches if the app puts all of them in other regions than the given one.
// They then stand for the copies that the app has left there.
func (m Match) NamesOutside(region string) (names []string) {
	for _, one := range m {
		if region == "" || cmp.Or(one.top.Region, region) == region {
			return nil
		}
		names = append(names, one.name)
	}
	return names
}

// InApp selects the matched stacks by their names. They must be in the caller's account, and in one region.
func (s Selection) InApp(match Match, caller Place) (Selection, error) {
	var names []string
	region := cmp.Or(s.Region, match[0].top.Region, caller.Region)
	for _, selected := range match {
		stack := selected.top
		if cmp.Or(stack.AccountID, caller.Account) != caller.Account {
			return s, Errorf("use credentials for that account", "stack %s is in account %s, not %s", stack.DisplayName, stack.AccountID, caller.Account)
		}
		if cmp.Or(stack.Region, s.Region) == "" && caller.IsFallback {
			return s, &engine.InputError{
				What: "no region is set, and stack " + stack.Name + " names none",
				Next: "set the region input or AWS_REGION, or use the stack's name from `cdkd-action state list`",
				Page: guide.WrongRegion,
			}
		}
		if own := cmp.Or(stack.Region, s.Region, caller.Region); own != region {
			return s, Errorf("select the stacks of one region at a time", "stack %s is in %s, not %s", stack.DisplayName, own, region)
		}
		if !slices.Contains(names, selected.name) {
			names = append(names, selected.name)
		}
	}
	s.Entries, s.Region = names, region
	return s, nil
}

// DefaultNames returns the names that the entries stand for if the app does not say.
func (s Selection) DefaultNames() (names []string) {
	for _, entry := range s.Entries {
		names = append(names, DefaultName(strings.TrimPrefix(entry, s.Prefix())))
	}
	return names
}

// CheckAccount fails unless the caller's account is that of the chosen environment.
func (s Selection) CheckAccount(account string) error {
	own := s.Chosen[0]
	if cmp.Or(own.Account, account) == account {
		return nil
	}
	return &engine.InputError{
		What: fmt.Sprintf("the credentials are for account %s, but the environment %s is in account %s", account, own.Name, own.Account),
		Next: "use credentials or a role-arn for account " + own.Account, Page: guide.WrongAccount,
	}
}

// StoredRegion returns the one region in which the named stacks have state, or "" if they have none.
func StoredRegion(stored []state.Ref, names []string) (string, error) {
	region := ""
	for _, ref := range stored {
		if !slices.Contains(names, ref.Stack) || ref.Region == "" {
			continue
		}
		if region = cmp.Or(region, ref.Region); region != ref.Region {
			return "", &engine.InputError{What: strings.Join(names, ", ") + " has state in several regions", Next: "select one with stack-region", Page: guide.SeveralRegions}
		}
	}
	return region, nil
}

// InState selects stacks of the chosen environment by name. stacks has the status of each, and at least one.
// fromPaths says that the names are only those that the entries would have by default. survey may be zero unless
// [Guard.NeedsSurvey] asks for it.
func (g Guard) InState(stacks []engine.StackStatus, survey environments.Survey, fromPaths bool) (Selection, error) {
	named := g.Selection
	named.Entries, named.Region, named.Known = nil, stacks[0].Region, slices.Clone(g.Known)
	for _, status := range stacks {
		if err := g.checkNamed(status, survey, fromPaths); err != nil {
			return g.Selection, err
		}
		named.Entries = append(named.Entries, status.Stack)
		if top := stackname.Top(status.Stack); g.inApp(status) == nil {
			named.Known = append(named.Known, &assembly.Stack{ID: g.Prefix() + top, Name: top, Environment: g.Environment(), Region: status.Region})
		}
	}
	return named, nil
}

// Lists reports whether state list shows a top-level stack. It leaves out those that a repair would refuse.
func (g Guard) Lists(status engine.StackStatus, survey environments.Survey) bool {
	inRegion := cmp.Or(g.Region, g.DefaultRegion, status.Region) == status.Region
	if !inRegion || g.CheckAllowed(status) != nil {
		return false
	}
	return g.Chosen == nil || g.checkNamed(status, survey, false) == nil
}
