package scaffold

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
)

// checkAccounts rejects stacks in accounts for which the workflows would have no role.
func (p project) checkAccounts(code sources, stacks []*assembly.Stack) error {
	named := namedAccounts(stacks)
	missing := slices.DeleteFunc(slices.Clone(named), func(id string) bool { return slices.Contains(p.opt.Accounts, id) })
	if len(p.opt.Accounts) == 0 || len(missing) == 0 {
		return nil
	}
	// One account that the code does not mention may be that of the credentials with which the owner
	// synthesized. The workflows set the variable to the first --account instead.
	candidates := named
	if !slices.Contains(named, p.opt.Accounts[0]) {
		candidates = slices.Clone(missing) // the first --account stands in for one of these
	}
	unmentioned := slices.DeleteFunc(candidates, func(id string) bool { return len(code.matching(regexp.MustCompile(id))) > 0 })
	if len(unmentioned) == 1 && slices.Contains(code.reads().variables, defaultAccountVariable) {
		missing = slices.DeleteFunc(missing, func(id string) bool { return id == unmentioned[0] })
	}
	if len(missing) == 0 {
		return nil
	}
	flags := missing
	if p.opt.Update { // any --account replaces the earlier ones
		flags = slices.Concat(p.opt.Accounts, missing)
	}
	first := stacks[slices.IndexFunc(stacks, func(s *assembly.Stack) bool { return s.AccountID == missing[0] })]
	return fmt.Errorf("%s is in account %s, for which the workflows would have no role; add --account %s, or select other stacks with --stacks. "+
		"If the workflows synthesize it for another account, first run cdk synth with their variables and context",
		printable(first.DisplayName), first.AccountID, strings.Join(flags, " --account "))
}

// accountsWarning says if the jobs get the roles of other accounts than their own, or returns "".
func (p project) accountsWarning() string {
	var stacks []*assembly.Stack
	var unplaced []stage
	for _, s := range p.stages {
		stacks = append(stacks, s.stacks...)
		if s.account == "" && len(s.accounts) > 1 {
			unplaced = append(unplaced, s)
		}
	}
	named := namedAccounts(stacks)
	switch {
	case len(p.opt.Accounts) == 0 && len(named) > 1:
		return "\nWarning: the stacks are in several accounts, but the workflows have roles in only one.\n" +
			"Run init --update --account " + strings.Join(named, " --account ") + "\n"
	case len(p.environments) > 1 && unplaced != nil:
		return "\nWarning: the jobs of " + describe(unplaced) + " get the deploy role of each of the accounts " + strings.Join(unplaced[0].accounts, ", ") + ".\n" +
			`To give each only its own, set "account" in each entry in ` + p.environmentsFile() + ", and run init --update.\n"
	}
	return ""
}

// namedAccounts returns the distinct accounts that the stacks name.
func namedAccounts(stacks []*assembly.Stack) (named []string) {
	for _, s := range stacks {
		if accountID.MatchString(s.AccountID) && !slices.Contains(named, s.AccountID) {
			named = append(named, s.AccountID)
		}
	}
	return named
}
