package app

import (
	"regexp"
	"slices"
	"strings"
)

// An app has no identity in state, and one app can synthesize different stacks for each
// environment. A stack is therefore known to have left only through a sibling that stays.

// previewName matches the usual names of a pull request's stacks, such as Preview-12-Data or ShopPr12.
var previewName = regexp.MustCompile(`(?i)(pr|pull|review)-?\d`)

var (
	nameWord        = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)
	environmentWord = regexp.MustCompile(`^(dev|development|test|testing|qa|uat|stage|staging|preprod|prod|production|sandbox|beta|gamma|demo|preview)$`)
)

// IsPreview reports whether a stack is named like that of a pull request.
func IsPreview(name string) bool { return previewName.MatchString(name) }

// SameEnvironment reports whether the names of two stacks allow that they are in one
// environment, unlike ShopDev and ShopProd.
func SameEnvironment(a, b string) bool {
	environment := func(name string) (words []string) {
		for _, word := range nameWord.FindAllString(name, -1) {
			if word = strings.ToLower(word); environmentWord.MatchString(word) {
				words = append(words, word)
			}
		}
		return words
	}
	return !IsPreview(a) && !IsPreview(b) && slices.Equal(environment(a), environment(b))
}

// InApp reports whether the app has a top-level stack of this name, selected or not.
func (a *AccountStacks) InApp(name string) bool {
	return slices.ContainsFunc(a.inApp, func(t *Target) bool { return t.Name == name })
}

// Siblings names the app's other stacks in the account and region of t, except previews.
func (a *AccountStacks) Siblings(t *Target) (names []string) {
	for _, other := range a.inApp {
		if other != t && other.Region == t.Region && !other.InOtherAccount(a.account) && !previewName.MatchString(other.Name) {
			names = append(names, other.Name)
		}
	}
	slices.Sort(names)
	return names
}

// UnselectedDependents names the stacks in the account and region of t that depend on it
// directly and are not in the run.
func (a *AccountStacks) UnselectedDependents(t *Target) (names []string) {
	for _, other := range a.Unselected {
		if other.Region == t.Region && !other.InOtherAccount(a.account) && slices.Contains(other.dependsOn, t.id) {
			names = append(names, other.Name)
		}
	}
	return names
}

// MayBeShared reports whether t may also belong to other environments of the app, whose
// stacks are missing from this assembly without having left.
func (a *AccountStacks) MayBeShared(t *Target) bool {
	return a.HasDependents(t) || slices.ContainsFunc(a.inApp, func(other *Target) bool { return previewName.MatchString(other.Name) })
}
