package report

import (
	"regexp"

	"github.com/org/cdkd-action/engine/plan"
)

// A value from state or AWS can have a key that was never in the repository, because someone deployed it from
// a terminal or entered it in the console. This file hides text that looks like one.

// hideKeysUnless makes the redactor hide each key that none of the declared texts has.
func (r *redactor) hideKeysUnless(declared ...string) {
	if !r.showsKeys {
		r.published, r.onlyKeys = plan.NewPublished(declared), true
	}
}

var (
	// possibleKey also matches what contains a long run but is no key: an ARN, an ID such as
	// sg-0123456789abcdef0, and an asset's file name.
	possibleKey     = regexp.MustCompile(`\barn:[^\s",]*|\b[a-z]+-[0-9a-f]{17}\b|\b[0-9a-f]{64}\.\w+|[A-Za-z0-9]{16,}`)
	capitalizedWord = regexp.MustCompile(`[A-Z][a-z]{2,}`)
	logicalIDHash   = regexp.MustCompile(`[0-9A-F]{8}$`)
)

func (r *redactor) hideKeys(s string) string {
	return possibleKey.ReplaceAllStringFunc(s, func(match string) string {
		if !isKey(match) || r.published.Has(match) {
			return match
		}
		return r.hide(match)
	})
}

// isKey reports whether a match of possibleKey is random text, and not a name, of which over three fifths
// are capitalized words. Exempting lower-case words too would let many lower-case keys pass.
func isKey(match string) bool {
	name := logicalIDHash.ReplaceAllString(match, "")
	isName := 5*len(capitalizedWord.ReplaceAllString(name, "")) < 2*len(name)
	return alphanumericRun.FindString(match) == match && isMixedToken(match) && !isName
}
