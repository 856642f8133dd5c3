// Package request reads and writes the command line of the manual workflow.
//
// A request is written as in a terminal, but no shell reads it. Anyone who may start a workflow can type one,
// and it runs with the deploy role, so only the commands and flags in this package's list pass. A flag has the
// name of the input that it sets, except for --commit and --account.
//
// The package judges only the text. Package ci turns a request into inputs, and validates those as usual.
package request

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A Request is one command line. [Parse] and [New] return only valid ones.
type Request struct {
	Command string
	Stacks  []string // for orphan, construct paths
	Flags   []Flag
}

// A Flag has a name without dashes, and a value unless it is a switch.
type Flag struct{ Name, Value string }

// Parse reads a command line, which may start with the program's name.
func Parse(line string) (Request, error) {
	words, err := split(line)
	if err != nil {
		return Request{}, err
	}
	if len(words) > 0 && words[0] == "cdkd-action" {
		words = words[1:]
	}
	c, words, err := cutCommand(words)
	if err != nil {
		return Request{}, err
	}
	r := Request{Command: c.name}
	for len(words) > 0 {
		word := words[0]
		words = words[1:]
		if !strings.HasPrefix(word, "-") {
			r.Stacks = append(r.Stacks, word)
			continue
		}
		written, value, isJoined := strings.Cut(word, "=")
		name, isLong := strings.CutPrefix(written, "--")
		switch {
		case !isLong || !slices.Contains(c.flags, name):
			return Request{}, c.unlisted(written)
		case isSwitch(name) && isJoined:
			return Request{}, fmt.Errorf("--%s takes no value", name)
		case isSwitch(name), isJoined:
		case len(words) > 0 && !strings.HasPrefix(words[0], "-"):
			value, words = words[0], words[1:]
		}
		r.Flags = append(r.Flags, Flag{name, value})
	}
	return New(r.Command, r.Stacks, r.Flags...)
}

// New returns a request, or the reason why the manual workflow would refuse it.
func New(command string, stacks []string, flags ...Flag) (Request, error) {
	c, listed := commandNamed(command)
	if !listed {
		return Request{}, unlistedCommand(command)
	}
	r := Request{Command: command, Stacks: slices.Clone(stacks)}
	for _, f := range flags {
		if !slices.Contains(c.flags, f.Name) {
			return Request{}, c.unlisted("--" + f.Name)
		}
		if f.Name == Commit || f.Name == ApprovedPlan {
			f.Value = strings.ToLower(f.Value)
		}
		if err := checkFlag(f, r.Has(f.Name)); err != nil {
			return Request{}, err
		}
		r.Flags = append(r.Flags, f)
	}
	if err := cmp.Or(c.checkStacks(stacks), r.checkCombination()); err != nil {
		return Request{}, err
	}
	return r, nil
}

func (r Request) checkCombination() error {
	onlyCommit := !slices.ContainsFunc(r.Flags, func(f Flag) bool { return f.Name != Yes && f.Name != Commit })
	switch {
	case r.IsRelease() && (!onlyCommit || len(r.Stacks) > 0):
		return errors.New("deploy --yes takes only --commit, and no stacks; leave out --yes to see the plan, and then approve it")
	case r.Command == Drift && r.Has("revert") == r.Has("accept"):
		return errors.New("drift needs either --revert or --accept")
	case r.Has("revert") && !r.Has("resource") && !r.Has("declared-only"):
		return errors.New("drift --revert needs --declared-only, or a --resource whose undeclared settings it may also revert")
	}
	return nil
}

// Has reports whether the request has a flag.
func (r Request) Has(flag string) bool {
	return slices.ContainsFunc(r.Flags, func(f Flag) bool { return f.Name == flag })
}

// Value returns the first value of a flag, or "".
func (r Request) Value(flag string) string {
	for _, f := range r.Flags {
		if f.Name == flag {
			return f.Value
		}
	}
	return ""
}

// IsRelease reports whether the request deploys without an approval by digest.
func (r Request) IsRelease() bool { return r.Command == Deploy && r.Has(Yes) }

// OnlyPlans reports whether the request is a deploy that stops at its plan.
func (r Request) OnlyPlans() bool { return r.Command == Deploy && !r.Has(Yes) && !r.Has(ApprovedPlan) }

// Approving returns the request that carries out this one's plan. commit is the one that a deploy has planned.
func (r Request) Approving(commit, digest string) Request {
	r.Flags = slices.DeleteFunc(slices.Clone(r.Flags), func(f Flag) bool {
		return f.Name == Yes || f.Name == Commit || f.Name == ApprovedPlan
	})
	if r.Command == Deploy && commit != "" {
		r.Flags = append(r.Flags, Flag{Commit, commit})
	}
	r.Flags = append(r.Flags, Flag{ApprovedPlan, digest})
	return r
}

// String returns the command line, which [Parse] reads as the same request.
func (r Request) String() string {
	words := []string{r.Command}
	for _, stack := range r.Stacks {
		words = append(words, quote(stack))
	}
	for _, f := range r.Flags {
		switch {
		case isSwitch(f.Name):
			words = append(words, "--"+f.Name)
		case strings.HasPrefix(f.Value, "-"):
			words = append(words, "--"+f.Name+"="+quote(f.Value))
		default:
			words = append(words, "--"+f.Name, quote(f.Value))
		}
	}
	return strings.Join(words, " ")
}
