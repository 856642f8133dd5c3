package scaffold

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file has the rules for environments that follow different branches.

// branchesOf returns the distinct branches of the jobs, in their order.
func branchesOf(stages []stage) (branches []string) {
	for _, s := range stages {
		if !slices.Contains(branches, s.branch) {
			branches = append(branches, s.branch)
		}
	}
	return branches
}

// checkBranches rejects branches that could change each other's environments, or that would get the same check.
func (p project) checkBranches() error {
	for i, s := range p.stages {
		for _, other := range p.stages[:i] {
			if other.branch == s.branch {
				continue
			}
			both := fmt.Sprintf("%s follows the branch %s and %s follows %s", other.target, other.branch, s.target, s.branch)
			sharesAccount := slices.ContainsFunc(s.accounts, func(id string) bool { return slices.Contains(other.accounts, id) })
			switch {
			case p.opt.StateBucket != "":
				return fmt.Errorf("%s, but they share the state bucket in cdk.json, so either branch could change both; give each account its own state bucket, or use one branch", both)
			case len(s.accounts) == 1 && slices.Equal(s.accounts, other.accounts):
				return fmt.Errorf("%s, but they share an AWS account, so either branch could change both; give each branch its own account, or use one branch", both)
			case sharesAccount:
				return fmt.Errorf("%s, but they may share an AWS account, so either branch could change both; give each branch its own account, or use one branch", both)
			case p.onBranch(s.branch).lossCheck() == p.onBranch(other.branch).lossCheck():
				return fmt.Errorf("%s, whose checks would have the same name; rename one of the branches", both)
			}
		}
	}
	return nil
}

// onBranch returns the part of the project that one branch deploys.
func (p project) onBranch(branch string) project {
	p.stages = slices.DeleteFunc(slices.Clone(p.stages), func(s stage) bool { return s.branch != branch })
	if branch != p.Branch {
		p.Branch, p.ofBranch = branch, " "+branch
	}
	p.facts = maps.Clone(p.facts)
	if p.facts != nil {
		p.facts["pushes"] = len(p.pushed()) > 0
	}
	return p
}

// branchOf returns the only branch that the roles of an account trust.
func (p project) branchOf(account string) string {
	i := slices.IndexFunc(p.stages, func(s stage) bool { return slices.Contains(s.accounts, account) })
	if i < 0 {
		return p.Branch
	}
	return p.stages[i].branch
}

// hasBranchMapping reports whether the accounts trust different branches.
func (p project) hasBranchMapping() bool {
	return slices.ContainsFunc(p.accounts(), func(id string) bool { return p.branchOf(id) != p.branchOf(p.accounts()[0]) })
}

var trustedBranch = regexp.MustCompile(`(?:!Sub )?("[^"\n]*)\[\[TrustedBranch]]([^"\n]*")`)

// fillTrust fills in the branch in the roles' conditions.
func (p project) fillTrust(text string) string {
	if !p.hasBranchMapping() {
		return strings.ReplaceAll(text, "[[TrustedBranch]]", p.branchOf(p.accounts()[0]))
	}
	return trustedBranch.ReplaceAllString(text, `!Sub [${1}$${Branch}${2}, { Branch: !FindInMap [Accounts, !Ref "AWS::AccountId", Branch] }]`)
}

func (p project) checksByBranch() string {
	var lines []string
	for _, branch := range branchesOf(p.stages) {
		lines = append(lines, "     "+branch+": "+p.onBranch(branch).lossCheck())
	}
	return strings.Join(lines, "\n")
}

// driftNote names the environments without drift checks, or returns "".
func (p project) driftNote() string {
	unchecked := slices.DeleteFunc(slices.Clone(p.stages), func(s stage) bool { return s.branch == p.Branch })
	if len(unchecked) == 0 {
		return ""
	}
	return "\nNo workflow checks " + strings.Join(targetsOf(unchecked), ", ") + " for drift, because GitHub runs schedules only on the default branch.\n"
}
