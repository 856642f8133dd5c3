package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/analysis/exposure"
)

// A weight orders access changes by how much attention they need.
type weight int

const (
	gainsPublic weight = iota
	gainsOutside
	gainsAdmin
	gainsUnplaced // the principal may be outside the account: "*" with conditions, or the stack's account is unknown
	gainsControl
	gainsDeletes
	gainsWrites
	gainsReads
	gainsExpected // a grant follows a renamed or replaced resource, or a service may assume a new role
	keeps
	loses
	gainsRoutine
)

func (n planNames) weightOf(e exposure.Effect) weight {
	switch account := n.own.account(); {
	case !e.Broadens() && e.Added && !e.Deny:
		return keeps
	case !e.Broadens():
		return loses
	case e.Public():
		return gainsPublic
	case !e.Deny && e.Outside(account):
		return gainsOutside
	case !e.Deny && administers(e):
		return gainsAdmin
	case e.Who == "*", account == "" && e.Account() != "":
		return gainsUnplaced
	case n.isRoutineGain(e):
		return gainsRoutine
	case e.Deny, e.Form == exposure.AllExcept, e.Form == exposure.Policy, e.Form == exposure.Secret:
		return gainsControl
	case assumesNewRole(e) && strings.HasSuffix(e.Who, ".amazonaws.com"):
		return gainsExpected
	case e.Form != exposure.Actions:
		return gainsWrites
	}
	heaviest := gainsReads
	for _, action := range e.Actions() {
		heaviest = min(heaviest, actionWeight(action))
	}
	return heaviest
}

// administers reports whether an identity may do nearly anything, or grant itself that.
func administers(e exposure.Effect) bool {
	if e.Form == exposure.Policy {
		return isAWSPolicy(e, "AdministratorAccess", "PowerUserAccess", "IAMFullAccess")
	}
	resources, _ := e.Resources()
	ofIdentity := e.Target == "" || e.Who == ""
	anyAction := slices.Contains(e.Actions(), "*") || slices.Contains(e.Actions(), "iam:*")
	return ofIdentity && anyAction && slices.Contains(resources, "*")
}

func isAWSPolicy(e exposure.Effect, names ...string) bool {
	_, name, _ := strings.Cut(e.Operand, awsManagedPolicy)
	return slices.Contains(names, name)
}

// actionWeight judges an IAM action by its verb.
func actionWeight(action string) weight {
	service, name, _ := strings.Cut(action, ":")
	startsWith := func(verbs ...string) bool {
		return slices.ContainsFunc(verbs, func(verb string) bool { return strings.HasPrefix(name, verb) })
	}
	switch {
	case startsWith("Get", "List", "Describe", "BatchGet", "Query", "Scan", "Receive", "ConditionCheck"):
		return gainsReads
	case action == "*", name == "*", service == "iam", service == "sts", strings.HasSuffix(name, "Policy"):
		return gainsControl
	case startsWith("Delete", "BatchDelete", "Terminate", "Purge", "Remove", "ScheduleKeyDeletion"):
		return gainsDeletes
	}
	return gainsWrites
}
