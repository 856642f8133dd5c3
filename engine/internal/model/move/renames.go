package move

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/stackname"
)

// A Rename gives a top-level stack another name. In the mapping file, both names may have one *.
type Rename struct{ From, To string }

// Renames are the entries of a mapping file's "stacks".
type Renames []Rename

var renameSyntax = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9-]*|([A-Za-z][A-Za-z0-9-]*)?\*[A-Za-z0-9-]*)$`)

func (all *Renames) add(from string, raw json.RawMessage) error {
	var to string
	names := json.Unmarshal(raw, &to) == nil && renameSyntax.MatchString(from) && renameSyntax.MatchString(to)
	if !names || strings.Contains(from, "*") != strings.Contains(to, "*") {
		return fmt.Errorf(`"stacks" entry %q must have the form "OldStackName": "NewStackName", or "OldStage-*": "NewStage-*"`, from)
	}
	if from == to {
		return fmt.Errorf("stack %s is mapped to itself", from)
	}
	*all = append(*all, Rename{from, to})
	return nil
}

// Renames returns the renames that lead to the given stacks of an account and region, directly or in a
// chain. A * takes its value from one of those names, so an entry never searches the state bucket.
func (f File) Renames(account, region string, stacks ...string) (found Renames) {
	var entries Renames
	for _, env := range f.Environments {
		if env.applies(account, region) {
			entries = append(entries, env.Stacks...)
		}
	}
	for _, stack := range stacks {
		for _, former := range entries.formerNames(stack) {
			found = append(found, Rename{former, stack})
		}
	}
	return found
}

// formerNames follows the entries backwards. A chain uses each entry once, because one such as "*-Old": "*"
// matches its own result. It has at most one entry whose new name is a bare *. Those match every name, so each
// order of them would give another name to look up.
func (all Renames) formerNames(stack string) []string {
	type link struct {
		name string
		used Renames
	}
	names := []string{stack}
	for queue := []link{{name: stack}}; len(queue) > 0; queue = queue[1:] {
		for _, entry := range all {
			former := entry.sourceOf(queue[0].name)
			known := slices.Contains(names, former) || slices.Contains(queue[0].used, entry)
			secondBare := entry.hasBareTarget() && slices.ContainsFunc(queue[0].used, Rename.hasBareTarget)
			if former != "" && !known && !secondBare {
				names = append(names, former)
				queue = append(queue, link{former, append(slices.Clip(queue[0].used), entry)})
			}
		}
	}
	return names[1:]
}

func (r Rename) hasBareTarget() bool { return r.To == "*" }

// sourceOf returns the name that an entry changes to name, or "".
func (r Rename) sourceOf(name string) string {
	prefix, suffix, hasWildcard := strings.Cut(r.To, "*")
	rest, starts := strings.CutPrefix(name, prefix)
	middle, ends := strings.CutSuffix(rest, suffix)
	if !starts || !ends || hasWildcard != (middle != "") {
		return ""
	}
	return strings.Replace(r.From, "*", middle, 1)
}

// Stack returns the new name of a top-level or nested stack, or else name.
func (all Renames) Stack(name string) string {
	for _, r := range all {
		if stackname.Within(name, r.From) {
			return r.To + strings.TrimPrefix(name, r.From)
		}
	}
	return name
}

// Apply returns a location with the new name of its stack.
func (all Renames) Apply(l plan.Location) plan.Location {
	return plan.Location{Stack: all.Stack(l.Stack), LogicalID: l.LogicalID}
}

// Unapplied returns the stack to which a rename has yet to move the resources of a top-level stack, or "".
func (all Renames) Unapplied(ctx context.Context, read Reader, stack string) (string, error) {
	for _, r := range all {
		if r.From != stack {
			continue
		}
		records := Records{}
		if failed := records.Gather(ctx, read, []string{r.From, r.To}); len(failed) > 0 {
			return "", failed[slices.Min(slices.Collect(maps.Keys(failed)))]
		}
		if records.Holds(stack) && !records.spent(r) {
			return r.To, nil
		}
	}
	return "", nil
}

// isNested reports whether l stands for a nested stack that has state of its own.
func (r Records) isNested(l plan.Location) bool {
	row := r.row(l)
	return row.ResourceType == stackname.NestedType && row.ProvisionedBy != state.ByCloudFormation
}

// resources returns the resources of a top-level stack and its nested stacks, without those stacks.
func (r Records) resources(top string) []plan.Location {
	return slices.DeleteFunc(r.locations(), func(l plan.Location) bool { return l.TopStack() != top || r.isNested(l) })
}

// Holds reports whether a top-level stack or its nested stacks have any resource.
func (r Records) Holds(top string) bool { return len(r.resources(top)) > 0 }

// arrivals divides a stack's resources into those that were once in another top-level stack, and the rest.
func (r Records) arrivals(top, from string) (arrived, others int) {
	for _, l := range r.resources(top) {
		if slices.ContainsFunc(Earlier(r[l.Stack], l.LogicalID), func(was plan.Location) bool { return was.TopStack() == from }) {
			arrived++
		} else {
			others++
		}
	}
	return arrived, others
}

// wasNamed reports whether a stack has completed a rename from the former name.
func (r Records) wasNamed(stack, former string) bool {
	return r[stack] != nil && slices.Contains(r[stack].FormerNames, former)
}

// spent reports whether a rename is complete, and no interrupted run has begun to reverse it. Whatever has
// the old name now is then another stack.
func (r Records) spent(rename Rename) bool {
	returned, others := r.arrivals(rename.From, rename.To)
	return r.wasNamed(rename.To, rename.From) && (returned == 0 || others > 0)
}

// ApplyToEntries returns the entries of single resources, which may use either name of a stack, with the new
// names. It omits those that then move nothing.
func (all Renames) ApplyToEntries(m Mapping) (renamed Mapping) {
	for _, e := range m {
		if from, to := all.Apply(e.From), all.Apply(e.To); from != to {
			renamed = append(renamed, Entry{from, to})
		}
	}
	return renamed
}
