package environments

import (
	"slices"
	"strings"
)

// A Peer is a top-level stack in an account's state.
type Peer struct {
	Name, Region string
	Owner        string   // the declared environment that its record names, or ""
	DeployedBy   []string // the environments of all its recorded deploys

	words    string
	mentions map[string]string // by environment
}

// A Survey tells whose a stack without an owner is, from the account's other stacks.
type Survey struct {
	all      []Environment
	selector Selector
	peers    []Peer
}

// NewSurvey needs resolved accounts and regions, or "" for those that are unknown.
func NewSurvey(all []Environment, peers []Peer) Survey {
	s := Survey{all: all, selector: SelectorOf(all)}
	for _, p := range peers {
		p.words, p.mentions = words(p.Name), map[string]string{}
		for _, e := range all {
			p.mentions[e.Name] = s.selector.mention(e, p.Name)
		}
		s.peers = append(s.peers, p)
	}
	return s
}

// Has reports whether a stack is in state.
func (s Survey) Has(stack Stored) bool { return slices.ContainsFunc(s.peers, stack.is) }

func (s Stored) is(p Peer) bool { return p.Name == s.Name && p.Region == s.Region }

func (s Stored) mayBeIn(e Environment) bool {
	return mayEqual(e.Account, s.Account) && mayEqual(e.Region, s.Region)
}

// candidates returns own, and the other environments that may deploy where the stack is.
func (s Survey) candidates(own string, stack Stored) []Environment {
	return slices.DeleteFunc(slices.Clone(s.all), func(e Environment) bool { return e.Name != own && !stack.mayBeIn(e) })
}

// LikelyOwners returns the environments that may have a stack without a record, whose name mentions none of them.
func (s Survey) LikelyOwners(own string, stack Stored) []string {
	s.peers = slices.DeleteFunc(slices.Clone(s.peers), stack.is)
	found := prefer(s.candidates(own, stack), func(e Environment) bool { return !s.hasCopy(e, stack) })
	found = prefer(found, func(e Environment) bool { return !s.marksNames(e) })
	return Names(prefer(found, func(e Environment) bool { return !s.hasRecords(e) && !s.isMentioned(e) }))
}

// Heirs returns the environments that may be the new name of former, which deployed a stack and is no longer
// declared. It returns none if former was removed.
func (s Survey) Heirs(own, former string, stack Stored) []string {
	// What former deployed says nothing against an heir, which may have deployed some of it since.
	s.peers = slices.DeleteFunc(slices.Clone(s.peers), func(p Peer) bool { return slices.Contains(p.DeployedBy, former) })
	found := slices.DeleteFunc(s.candidates(own, stack), func(e Environment) bool { return s.hasRecords(e) || s.hasCopy(e, stack) })
	found = prefer(found, stack.mayBeIn)
	found = prefer(found, func(e Environment) bool { return e.Deploy != Never })
	found = prefer(found, func(e Environment) bool { return s.selector.mention(e, former) == words(former) })
	found = prefer(found, func(e Environment) bool { return s.selector.mention(e, stack.Name) != "" })
	return Names(prefer(found, func(e Environment) bool { return !s.isMentioned(e) }))
}

// prefer returns the environments that pass a test, or all of them if none does.
func prefer(all []Environment, passes func(Environment) bool) []Environment {
	if !slices.ContainsFunc(all, passes) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(e Environment) bool { return !passes(e) })
}

func (s Survey) hasRecords(e Environment) bool {
	return slices.ContainsFunc(s.peers, func(p Peer) bool { return p.Owner == e.Name })
}

// isMentioned reports whether the name of a stack without an owner refers to e.
func (s Survey) isMentioned(e Environment) bool {
	return slices.ContainsFunc(s.peers, func(p Peer) bool { return p.Owner == "" && p.mentions[e.Name] != "" })
}

// marksNames reports whether e has recorded stacks, and all their names refer to it.
func (s Survey) marksNames(e Environment) bool {
	isUnmarked := func(p Peer) bool { return p.Owner == e.Name && p.mentions[e.Name] == "" }
	return s.hasRecords(e) && !slices.ContainsFunc(s.peers, isUnmarked)
}

// hasCopy reports whether e has the stack under a name of its own, as dev has Api-dev for Api.
func (s Survey) hasCopy(e Environment, stack Stored) bool {
	plain := words(stack.Name)
	return slices.ContainsFunc(s.peers, func(p Peer) bool {
		mention := p.mentions[e.Name]
		mayBeOwn := mention != "" && mayEqual(p.Owner, e.Name)
		return mayBeOwn && strings.Replace(p.words, mention, " ", 1) == plain
	})
}
