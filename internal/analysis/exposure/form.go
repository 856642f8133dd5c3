package exposure

import (
	"net/netip"
	"regexp"
	"strings"
)

// A Form says what a rule allows or denies. It is "" if [Rule.What] is only a description.
type Form string

// The forms of a rule. Except for Actions, What is the form followed by the operand.
const (
	Actions   Form = "actions"                       // see [Rule.Actions]
	AllExcept Form = "all except "                   // the operand lists the actions of NotAction
	Policy    Form = "all permissions of "           // the operand is a managed policy, group or role
	Boundary  Form = "actions outside the boundary " // the operand is a managed policy
	Secret    Form = "read access to "               // the operand describes a secret response
	Inbound   Form = "in "                           // the operand is a protocol with ports, or AllTraffic
	Outbound  Form = "out "                          // like Inbound, but Who is the destination
)

// AllTraffic is the operand of a network rule for all protocols and ports.
const AllTraffic = "everything"

func (r Rule) with(form Form, operand string) Rule {
	r.Form, r.Operand, r.What = form, operand, string(form)+operand
	return r
}

// Actions returns the IAM actions of a rule of that form, or nil.
func (r Rule) Actions() []string {
	if r.Form != Actions {
		return nil
	}
	return strings.Split(r.What, ", ")
}

// Resources returns the members of On. except is set if the rule applies to all other resources.
func (r Rule) Resources() (resources []string, except bool) {
	members, except := strings.CutPrefix(r.On, string(AllExcept))
	return strings.Split(members, ", "), except
}

var principalAccount = regexp.MustCompile(`(?:^|:)(\d{12})(?::|$)`)

// Account returns the account ID that the principal states, or "".
func (e Effect) Account() string {
	if m := principalAccount.FindStringSubmatch(e.Who); m != nil {
		return m[1]
	}
	return ""
}

// Outside reports whether the principal is known to be outside an account, which may be unknown ("").
func (e Effect) Outside(account string) bool {
	if block, err := netip.ParsePrefix(e.Who); err == nil {
		return e.Form == Inbound && !block.Addr().IsPrivate()
	}
	bothKnown := account != "" && e.Account() != ""
	otherAccount := bothKnown && e.Account() != account
	return e.external || otherAccount
}
