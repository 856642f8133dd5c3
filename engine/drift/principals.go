package drift

import (
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// AWS does not return a policy's principals as they were written. A new principal reads as its unique
// ID for some seconds, and a deleted one for good, so an ID never equals an ARN. An origin access
// identity's canonical user then reads as the identity's ARN.

const canonicalUser = "CanonicalUser"

var (
	account  = regexp.MustCompile(`^arn:aws[a-z-]*:iam::(\d{12}):root$`)
	identity = regexp.MustCompile(`^arn:aws[a-z-]*:iam::cloudfront:user/CloudFront[ _]Origin[ _]Access[ _]Identity[ _](\w+)$`)
	uniqueID = regexp.MustCompile(`^(AIDA|AROA)[A-Z0-9]{12,}\b`)
)

// canonicalPrincipal treats an account ID and its root ARN as equal, as AWS does, and "*" as
// {"AWS": "*"}. A known origin access identity becomes its canonical user.
func (c *comparer) canonicalPrincipal(v any) any {
	if v == "*" {
		return value.NewObject("AWS", []any{"*"})
	}
	o, ok := v.(*value.Object)
	if !ok {
		return v
	}
	out := &value.Object{}
	for kind, m := range o.All() {
		for _, p := range value.AsList(m) {
			kind, p := c.principal(kind, p)
			out.Set(kind, append(out.List(kind), p))
		}
	}
	return out
}

// principal returns the canonical kind and value of one principal.
func (c *comparer) principal(kind string, p any) (string, any) {
	text, _ := p.(string)
	if kind != "AWS" {
		return kind, p
	}
	if m := account.FindStringSubmatch(text); m != nil {
		return kind, m[1]
	}
	if m := identity.FindStringSubmatch(text); m != nil && c.canonicalUsers[m[1]] != "" {
		return canonicalUser, c.canonicalUsers[m[1]]
	}
	return kind, p
}

// HasUndeclaredUniqueID reports whether read, a value from AWS, has a policy that names a principal by a
// unique ID which declared lacks.
func HasUndeclaredUniqueID(read, declared any) bool {
	for name, text := range value.Find[string](read) {
		parsed := document(text)
		if !scalars([]any{parsed}) && HasUndeclaredUniqueID(parsed, declared) {
			return true
		}
		isPrincipal := name == "AWS" || name == "" // a difference may hold only the principal
		if isPrincipal && uniqueID.MatchString(text) && !strings.Contains(value.JSON(declared), text) {
			return true
		}
	}
	return false
}

// unsettled returns the declared properties whose baseline was read before their policies had settled, and
// which are therefore compared with the template. Such a baseline names a principal by its unique ID, or
// lacks a declared policy that has appeared since.
func (c *comparer) unsettled() (names []string) {
	for name, declared := range c.declared.All() {
		baseline := document(c.check.Row.Observed.Value(name))
		if scalars([]any{baseline}) {
			continue
		}
		lacksPolicy := countPolicies(baseline) < min(countPolicies(declared), countPolicies(c.check.Live.Value(name)))
		if lacksPolicy || HasUndeclaredUniqueID(baseline, declared) {
			names = append(names, name)
		}
	}
	return names
}

// countPolicies returns the number of policy documents in v.
func countPolicies(v any) (n int) {
	value.Inspect(v, func(_ string, v any) bool {
		o, _ := document(v).(*value.Object)
		if isPolicyDocument(o) {
			n++
		}
		return true
	})
	return n
}

// declaresStatement reports whether a canonical statement is certainly one of the template's.
func (c *comparer) declaresStatement(at place, statement any) bool {
	lenient := c.try()
	lenient.observed = false
	return slices.ContainsFunc(c.declaredAt(at.path), func(declared any) bool {
		return !containsSecret(declared) && lenient.equal(nil, at, c.canonicalStatement(declared), statement)
	})
}

// withPrincipalOf gives a canonical statement that names a canonical user the principal of another one.
// S3 returns such a user as an account or identity, which state may not know.
func withPrincipalOf(statement, other any) any {
	members, _ := statement.(*value.Object)
	read, _ := other.(*value.Object)
	if !members.Object("Principal").Has(canonicalUser) || !read.Object("Principal").Has("AWS") {
		return statement
	}
	members = members.Clone()
	members.Set("Principal", read.Value("Principal"))
	return members
}
