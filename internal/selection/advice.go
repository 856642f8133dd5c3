package selection

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/stackname"
)

// This file makes advised commands select the environment that the advice is about.

// Argument returns the argument that selects a stack or nested stack in an advised command. The account
// and region are "" if unknown. A stack that is not known to be in one environment keeps its name.
func (s *Selection) Argument(name, account, region string) string {
	top := stackname.Top(name)
	mayEqual := func(a, b string) bool { return a == "" || b == "" || a == b }
	found := slices.DeleteFunc(slices.Clone(s.Known), func(stack *assembly.Stack) bool {
		return stack.Name != top || !mayEqual(stack.AccountID, account) || !mayEqual(stack.Region, region)
	})
	if len(found) != 1 {
		return name
	}
	return found[0].ID + strings.TrimPrefix(name, top)
}

// Continuing returns the entries and account of a command that continues a run in the environments
// of some of its stacks. It keeps to the account of the first, because the reader has one set of credentials.
func (s Selection) Continuing(run *result.Run, stacks []*result.Stack) (entries []string, account string) {
	var names []string
	for _, st := range stacks {
		if st.Account == stacks[0].Account && !slices.Contains(names, st.Environment) {
			names = append(names, st.Environment)
		}
	}
	for _, name := range names {
		entries = append(entries, s.entriesIn(run, name)...)
	}
	return entries, stacks[0].Account
}

// entriesIn returns the arguments that select what a run did in one environment.
func (s Selection) entriesIn(run *result.Run, name string) (entries []string) {
	if len(s.Entries) == 0 || slices.Equal(s.Entries, []string{"**"}) {
		return []string{name + "/**"}
	}
	if !slices.ContainsFunc(s.Entries, func(entry string) bool { return s.prefixOf(entry) == "" }) {
		return slices.DeleteFunc(slices.Clone(s.Entries), func(entry string) bool { return s.prefixOf(entry) != name })
	}
	for _, st := range run.Stacks {
		if st.Environment == name {
			entries = append(entries, st.DisplayName)
		}
	}
	return entries
}

// UndeclaredRemedy advises new workflows if an entry starts with an environment that is not declared. Otherwise
// it returns "".
func (s Selection) UndeclaredRemedy() string {
	for _, entry := range s.Entries {
		name, isWhole := strings.CutSuffix(entry, "/**")
		if isWhole && s.Declared != nil && !strings.ContainsAny(name, "/"+Wildcards) && !s.declares(name) {
			return "if the environment " + name + " was renamed or removed, run " + updateCommand + ", and commit the workflows"
		}
	}
	return ""
}

// DestroyCommand returns the command that destroys a removed stack if its environment is removed too, or "".
func (s Selection) DestroyCommand(removed *result.Stack) string {
	if removed.Environment == "" || s.declares(removed.Environment) {
		return ""
	}
	return advice.Command(string(ci.StateDestroy), removed.Name, "--stack-region", removed.Region)
}
