package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/result"
)

// A Target identifies a stack by its account, region and name.
type Target struct {
	Account string `json:"account,omitempty"` // "" if the job had no AWS credentials
	Region  string `json:"region"`
	Stack   string `json:"stack"`
}

func (t Target) compare(o Target) int {
	return cmp.Or(cmp.Compare(t.Account, o.Account), cmp.Compare(t.Region, o.Region), cmp.Compare(t.Stack, o.Stack))
}

func (t Target) sameEnvironment(o Target) bool { return t.Account == o.Account && t.Region == o.Region }

// With adds own, this job's section, to a copy of sections, and removes the sections that own makes
// obsolete. Jobs with equal inputs keep separate sections if their stacks, accounts or regions
// differ.
func With(sections []Section, own Section) []Section {
	own.Targets = slices.SortedFunc(slices.Values(own.Targets), Target.compare)
	same := func(s Section) bool { return s.Leg == own.Leg && slices.Equal(s.Targets, own.Targets) }
	newTargets := !slices.ContainsFunc(sections, same)
	out := slices.DeleteFunc(slices.Clone(sections), func(s Section) bool {
		switch {
		case s.Leg != own.Leg:
			return false
		case same(s):
			return true
		case len(s.Targets) == 0 && s.Stacks > 0: // written by an older release, which did not record Targets
			return true
		// The job that wrote s failed before it reached a stack, or had no AWS credentials. Keep s
		// only if it is from this workflow run.
		case len(s.Targets) == 0 || s.Targets[0].Account == "":
			return s.Run != own.Run
		// A cancelled job may list only the stacks that it reached, so match it by account and
		// region instead.
		case s.Outcome == result.Cancelled:
			return s.Run != own.Run && s.sharesEnvironment(own)
		}
		// If a new commit added, removed or renamed a stack, no existing section has the same
		// Targets as own. Replace the earlier commit's section for the same account and region.
		return newTargets && s.Head != own.Head && s.sharesEnvironment(own)
	})
	out = append(out, own)
	slices.SortStableFunc(out, func(a, b Section) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), slices.CompareFunc(a.Targets, b.Targets, Target.compare), cmp.Compare(a.Leg, b.Leg))
	})
	return out
}

func (s Section) sharesEnvironment(o Section) bool {
	return slices.ContainsFunc(s.Targets, func(t Target) bool { return slices.ContainsFunc(o.Targets, t.sameEnvironment) })
}

// environments returns each distinct "account/region" of a section. s.Targets must be sorted.
func (s Section) environments() []string {
	var out []string
	for _, t := range slices.CompactFunc(slices.Clone(s.Targets), Target.sameEnvironment) {
		if name := strings.Trim(t.Account+"/"+t.Region, "/"); name != "" {
			out = append(out, code(name))
		}
	}
	return out
}

// label names the environments, stacks and commit of a section.
func (s Section) label() string {
	var stacks, parts []string
	for _, t := range s.Targets {
		stacks = append(stacks, code(t.Stack))
	}
	if environments := s.environments(); len(environments) > 0 {
		parts = append(parts, "**Environment:** "+abridged(environments))
	}
	if len(stacks) > 0 {
		parts = append(parts, "**Stacks:** "+abridged(distinct(stacks)))
	}
	if s.Head != "" {
		parts = append(parts, "**Commit:** "+s.commit())
	}
	return strings.Join(parts, " · ")
}

// signed puts the program's name before a label. GitHub shows only the token's account as a comment's author.
func signed(label string) string {
	if label == "" {
		return "Posted by cdkd-action"
	}
	return "cdkd-action · " + label
}

func (s Section) commit() string { return code(s.Head[:min(len(s.Head), 7)]) }

// abridged joins the first few names and counts the rest.
func abridged(names []string) string {
	if len(names) <= maxExpandedLines {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s, %d more", strings.Join(names[:maxExpandedLines], ", "), len(names)-maxExpandedLines)
}
