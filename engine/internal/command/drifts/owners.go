package drifts

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// A host is a resource whose values other resources and services may change; see [catalog.Owner].
type host struct {
	row  *state.Resource
	live *value.Object
	// rows are the state entries of its own stack, and others the stacks that have been read too.
	rows   map[string]*state.Resource
	others []state.Surveyed
	region string // "" matches any region
}

// An owner is a resource in state, or the host itself on behalf of its service.
type owner struct {
	name string
	row  *state.Resource
}

const earlierOwner = "an earlier owner"

// ownerOf implements [drift.Check.Owner].
func (h host) ownerOf(d drift.Difference, entry *value.Object) string {
	path, removed := d.Path.Dotted(), soleElement(d.Expected, d.Actual)
	for _, fact := range catalog.OwnersOf(h.row.ResourceType) {
		if !isAtOrBelow(path, fact.Path) {
			continue
		}
		owners := h.owners(fact, entry)
		if fact.Path == eventBridge && owners == nil && d.Undeclared && d.Actual == nil {
			return earlierOwner
		}
		for _, o := range owners {
			if !h.explains(fact, o.row, d) {
				continue
			}
			if removed != nil && restype.IsCustom(fact.Type) {
				return "" // no other check would report it
			}
			return o.name
		}
	}
	// An owner that left the app took its entry with it. The baseline of an attached policy or an
	// inbound rule never has an owner's entries.
	_, shared := catalog.SharedList(h.row.ResourceType, path)
	if shared && removed != nil && d.Undeclared && catalog.ConcernOf(path) != catalog.Access {
		return earlierOwner
	}
	return ""
}

// mayBeOwned reports whether a resource in another stack could explain a difference.
func mayBeOwned(typ string, d drift.Difference) bool {
	path := d.Path.Dotted()
	return slices.ContainsFunc(catalog.OwnersOf(typ), func(fact catalog.Owner) bool {
		onlyRemoved := fact.SharesList() && d.Actual == nil && !d.Hidden
		return fact.Type != "" && overlap(path, fact.Path) && !onlyRemoved
	})
}

func isAtOrBelow(path, parent string) bool { return strings.HasPrefix(path+".", parent+".") }

func overlap(a, b string) bool { return isAtOrBelow(a, b) || isAtOrBelow(b, a) }

// soleElement returns the element of a list that has only one, if the other side of its difference
// is absent.
func soleElement(side, otherSide any) any {
	if l, _ := side.([]any); len(l) == 1 && otherSide == nil {
		return l[0]
	}
	return nil
}

// owners returns those for which a fact holds, sorted by name.
func (h host) owners(fact catalog.Owner, entry *value.Object) (found []owner) {
	if fact.Type == "" {
		if holds(fact.If, h.row) {
			found = append(found, owner{fact.Feature, h.row})
		}
		return found
	}
	search := func(prefix, region string, rows map[string]*state.Resource) {
		near := h.region == "" || region == "" || region == h.region || catalog.Of(fact.Host).GlobalName
		for id, row := range rows {
			if row.ResourceType == fact.Type && holds(fact.If, row) && h.isNamedBy(fact, row, entry, near) {
				found = append(found, owner{prefix + id, row})
			}
		}
	}
	search("", h.region, h.rows)
	for _, s := range h.others {
		if s.Record != nil {
			search(s.Stack+".", s.Region, s.Record.Resources)
		}
	}
	slices.SortFunc(found, func(a, b owner) int { return cmp.Compare(a.name, b.name) })
	return found
}

// holds reports whether a resource has a setting. The template's value takes precedence.
func holds(s catalog.Setting, row *state.Resource) bool {
	if s.Path == "" {
		return true
	}
	found := valuesAt(row.Properties, s.Path)
	if found == nil {
		found = valuesAt(row.Observed, s.Path)
	}
	switch {
	case s.Values == nil:
		return found != nil
	case found == nil:
		return slices.Contains(s.Values, "")
	}
	return slices.Contains(s.Values, text(found[0]))
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// isNamedBy reports whether a resource refers to the host. Outside the host's region, which near
// says, only an ARN does.
func (h host) isNamedBy(fact catalog.Owner, row *state.Resource, entry *value.Object, near bool) bool {
	if fact.Names == "" {
		return near
	}
	if fact.Same != "" && !hasText(ownValues(row, fact.Same), h.row.Properties.Value(fact.Same)) {
		return false
	}
	as := placeholder.ReplaceAllStringFunc(fact.As, func(match string) string {
		name := strings.Trim(match, "{}")
		v := cmp.Or(entry.String(name), text(h.row.Properties.Value(name)), text(h.live.Value(name)), h.row.Attributes.String(name))
		return v[strings.LastIndexAny(v, ":/")+1:]
	})
	return slices.ContainsFunc(valuesAt(row.Properties, fact.Names), func(v any) bool {
		name := text(v)
		isARN := strings.HasPrefix(name, "arn:")
		switch {
		case name == "", !near && !isARN:
			return false
		case fact.As == "":
			return refmatch.IsNameOf(name, h.row)
		}
		return name == as || (near && isARN && (strings.HasSuffix(name, "/"+as) || strings.HasSuffix(name, ":"+as)))
	})
}

// explains reports whether an owner accounts for a difference at the path of a fact.
func (h host) explains(fact catalog.Owner, owner *state.Resource, d drift.Difference) bool {
	if fact.SharesList() {
		entry := soleElement(d.Actual, d.Expected)
		if entry == nil && d.Undeclared {
			entry = soleElement(d.Expected, d.Actual)
		}
		return entry != nil && d.Path.Dotted() == fact.Path && ownsEntry(fact, owner, entry)
	}
	switch fact.Rule {
	case catalog.Sets:
		return hasText(ownValues(owner, fact.From...), d.Actual)
	case catalog.Scales:
		limits, n := h.limits(fact, owner), numbers([]any{d.Actual})
		return n != nil && limits != nil && slices.Min(limits) <= n[0] && n[0] <= slices.Max(limits)
	case catalog.Raises:
		n := numbers([]any{d.Actual, cmp.Or(text(d.Expected), "0")})
		return len(n) == 2 && n[0] > n[1]
	case catalog.Upgrades:
		return isUpgrade(text(d.Expected), text(d.Actual))
	case catalog.Shifts:
		return shiftsBetween(refmatch.Strings(owner.Properties), h.live.Value(d.Path.Property()))
	}
	_, lostEntries := d.Expected.([]any)
	turnedOff := d.Actual == nil || text(d.Actual) == "false"
	return fact.Type == "" || lostEntries || !turnedOff
}

// ownsEntry reports whether an entry of a shared list is the owner's.
func ownsEntry(fact catalog.Owner, owner *state.Resource, entry any) bool {
	members, _ := entry.(*value.Object)
	switch {
	case fact.Rule == catalog.Grants:
		restricted := fact.Requires == "" || valuesAt(members, fact.Requires) != nil
		return restricted && within(entry, fact.Grant.Value())
	case fact.Rule == catalog.Registers:
		id := cmp.Or(members.String("Id"), text(entry))
		return strings.HasPrefix(id, "i-") || hasText(ownValues(owner, fact.From...), members.Value("Port"))
	case fact.Type == restype.BucketNotifications && !staterow.HasSecret(owner.Properties):
		return len(notAmong([]any{entry}, declaredNotifications(fact, owner))) == 0
	case fact.Key == nil:
		return hasText(ownValues(owner, fact.From...), entry)
	}
	key, declared := []string{}, &value.Object{}
	for _, member := range fact.Key {
		member, path, renamed := strings.Cut(member, "=")
		v := owner.Properties.Value(member)
		if catalog.SameValue(fact.Type, member, v, members.Value(member)) {
			v = members.Value(member) // AWS may have another spelling
		}
		switch {
		case renamed && !hasText(ownValues(owner, path), members.Value(member)):
			return false
		// State lacks a secret's value, and AWS returns a group's ID in place of its name.
		case !renamed && v != nil && !staterow.HasSecret(v) && member != "SourceSecurityGroupName":
			key = append(key, member)
			declared.Set(member, v)
		}
	}
	return catalog.SameEntry(declared, entry, key)
}

// within reports whether v has each member of limit, with no other values than limit has for it.
func within(v, limit any) bool {
	limits, ok := limit.(*value.Object)
	if !ok {
		values := value.AsList(v)
		return values != nil && !slices.ContainsFunc(values, func(v any) bool { return !hasText(value.AsList(limit), v) })
	}
	members, _ := v.(*value.Object)
	if principal := members.Object("Principal"); principal.Len() > 1 {
		return false
	}
	return !slices.ContainsFunc(limits.Keys(), func(name string) bool { return !within(members.Value(name), limits.Value(name)) })
}

// shiftsBetween reports whether a listener's actions forward only to target groups that are among
// the given names and ARNs.
func shiftsBetween(named []string, actions any) bool {
	groups := slices.DeleteFunc(refmatch.Strings(actions), func(s string) bool { return !strings.Contains(s, ":targetgroup/") })
	return len(groups) > 0 && !slices.ContainsFunc(groups, func(arn string) bool {
		return !slices.Contains(named, arn) && !slices.Contains(named, strings.Split(arn, "/")[1])
	})
}

var digits = regexp.MustCompile(`\d+`)

// isUpgrade reports whether a version is a newer one of the same release series, as 16.4 is of 16.3
// and 8.0.40 of 8.0.39, or a newer revision of the same task definition family.
func isUpgrade(was, is string) bool {
	series := func(version string) string {
		if i := strings.LastIndexByte(version, ':'); i >= 0 {
			return version[:i]
		}
		parts := strings.Split(version, ".")
		return strings.Join(parts[:min(len(parts)-1, 2)], ".")
	}
	parts := func(version string) (all []int) {
		for _, part := range digits.FindAllString(version, -1) {
			n, _ := strconv.Atoi(part)
			all = append(all, n)
		}
		return all
	}
	return series(is) != "" && series(was) == series(is) && slices.Compare(parts(was), parts(is)) < 0
}

// ownValues returns the values that a resource declares at the paths; see [catalog.Owner.From].
func ownValues(row *state.Resource, paths ...string) (all []any) {
	for _, path := range paths {
		if path == "Ref" {
			for part := range strings.SplitSeq(row.PhysicalID, "|") {
				all = append(all, part)
			}
		}
		all = append(all, valuesAt(row.Properties, path)...)
	}
	return all
}

// valuesAt returns the values at a dotted path, through all elements of the lists on it.
func valuesAt(properties *value.Object, path string) (found []any) {
	name, rest, nested := strings.Cut(path, ".")
	if !nested {
		return value.AsList(properties.Value(name))
	}
	for _, v := range value.AsList(properties.Value(name)) {
		members, _ := v.(*value.Object)
		found = append(found, valuesAt(members, rest)...)
	}
	return found
}

func text(v any) string {
	s, _ := value.Text(v)
	return s
}

func hasText(values []any, v any) bool {
	return text(v) != "" && slices.ContainsFunc(values, func(other any) bool { return text(other) == text(v) })
}

// numbers returns the values that are numbers, or numbers as text.
func numbers(values []any) (all []float64) {
	for _, v := range values {
		if n, err := strconv.ParseFloat(text(v), 64); err == nil {
			all = append(all, n)
		}
	}
	return all
}
