package environments

import (
	"regexp"
	"slices"
	"strings"
)

// A Stored is a stack in state whose environment no deploy has recorded.
type Stored struct {
	Name, Account, Region string
	// FromPath says that Name is only the default name for a construct path. The app may give that path
	// another name, and this name to the stack of another environment.
	FromPath bool
}

// Rivals returns the names of the other environments to which a stack may belong instead of to own.
// Accounts and regions must be resolved, or "" if unknown.
//
// Environments that share an account and region need different stack names, so a name that mentions one
// of them decides.
func Rivals(all []Environment, own Environment, stack Stored) (names []string) {
	selector := SelectorOf(all)
	ownMention := selector.mention(own, stack.Name)
	doubtful := stack.FromPath || !mayEqual(own.Region, stack.Region)
	for _, other := range all {
		mayBeThere := mayEqual(other.Account, stack.Account) && mayEqual(other.Region, stack.Region)
		if other.Name == own.Name || !mayBeThere {
			continue
		}
		// Api-prod-eu mentions prod too, but belongs to prod-eu.
		mention := selector.mention(other, stack.Name)
		outweighs := mention != ownMention && strings.Contains(mention, ownMention)
		// A copied entry has the other's context value, which then tells nothing.
		undecided := ownMention == "" || ownMention == mention
		if outweighs || (doubtful && undecided) {
			names = append(names, other.Name)
		}
	}
	return names
}

func mayEqual(declared, actual string) bool {
	return declared == "" || actual == "" || declared == actual
}

// mention returns the words by which a stack's name refers to an environment, or "".
func (s Selector) mention(e Environment, stack string) string {
	labels := []string{e.Name}
	for _, key := range s.Context {
		labels = append(labels, e.Context[key])
	}
	for _, name := range s.Variables {
		labels = append(labels, e.Variables[name])
	}
	i := slices.IndexFunc(labels, func(label string) bool { return label != "" && strings.Contains(words(stack), words(label)) })
	if i < 0 {
		return ""
	}
	return words(labels[i])
}

var word = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+|[0-9]+`)

// words returns " api prod " for Api-prod or ApiProd.
func words(name string) string {
	return " " + strings.ToLower(strings.Join(word.FindAllString(name, -1), " ")) + " "
}
