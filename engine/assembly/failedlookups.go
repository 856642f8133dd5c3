package assembly

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// A failed lookup is passed to the app as an error text. The CDK then lists the lookup as missing, and
// adds that text as an error annotation to each construct that asked for it.

// FailureText returns the text to pass to the app for a failed lookup, by which [Assembly.FailedIn]
// recognizes it.
func (m Missing) FailureText(cause error) string { return m.failurePrefix() + cause.Error() }

func (m Missing) failurePrefix() string { return "lookup " + m.Key + " failed: " }

func (m Missing) isNamedIn(message Message) bool {
	return strings.HasPrefix(message.Text, m.failurePrefix())
}

// FailedIn returns the stacks that made a lookup which was tried and failed. It returns nil if the
// lookup was not tried, or if those stacks are unknown.
func (a *Assembly) FailedIn(m Missing) (all []*Stack) {
	for _, s := range a.Stacks {
		if slices.ContainsFunc(s.Worst(Error), m.isNamedIn) {
			all = append(all, s)
		}
	}
	if all == nil {
		return a.unnamedFailures(m)
	}
	return all
}

// unnamedFailures is FailedIn for an assembly from the cdk CLI, whose texts do not name the lookup.
// Each one in the lookup's environment counts, provided that there are enough different texts to
// account for all of that environment's missing lookups.
func (a *Assembly) unnamedFailures(m Missing) (all []*Stack) {
	isIn := func(lookup Missing, account, region string) bool {
		return canMatch(lookup.Props.String("account"), account) && canMatch(lookup.Props.String("region"), region)
	}
	texts := map[string]bool{}
	for _, s := range a.Stacks {
		for _, message := range s.Worst(Error) {
			named := slices.ContainsFunc(a.Missing, func(other Missing) bool { return other.isNamedIn(message) })
			if !named && slices.Contains(s.failedLookupPaths, message.Path) && isIn(m, s.AccountID, s.Region) {
				all, texts[message.Text] = append(all, s), true
			}
		}
	}
	lookups := a.missingWhere(func(other Missing) bool { return isIn(other, m.Props.String("account"), m.Props.String("region")) })
	if len(texts) < len(lookups) {
		return nil
	}
	return slices.Compact(all)
}

func (m metadata) failedLookupPaths() (paths []string) {
	for path := range m.object.All() {
		for _, entry := range m.object.List(path) {
			if o := entry.(*value.Object); o.String("type") == "aws:cdk:error-code" && o.String("data") == "ContextProviderError" {
				paths = append(paths, path)
			}
		}
	}
	return paths
}
