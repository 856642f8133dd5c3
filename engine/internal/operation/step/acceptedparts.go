package step

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// An update records only part of the live value at an accepted path. A rollback must not bring back an
// element that the update left alone and that someone has revoked since, and the state bucket must not
// receive a member that nobody accepted, which may be a credential.

// updatesByElement reports whether the update leaves alone the tags or list entries at path that the app
// does not declare.
func (s Update) updatesByElement(router *provider.Router, path string) bool {
	bySDK := s.Decision.Route.ProvisionedBy == state.BySDK
	if driver := router.Driver(s.Change.Type); bySDK && driver != nil {
		property, _, _ := strings.Cut(path, ".")
		if res := driver.Resource(); property == res.Tags.Property {
			return res.KeepsOtherTags()
		}
	}
	return catalog.KeepsOthersEntries(s.Change.Type, path, bySDK)
}

// touchedElements returns the live tags or list entries that the update sets or displaces, or nil.
func (s Update) touchedElements(path string, live any) any {
	declared := catalog.At(s.stored(), path)
	if declared == nil {
		return nil
	}
	elements, isList := live.([]any)
	if !isList { // a map of tags, or one value in it
		return withMembersOf(live, declared)
	}
	own := slices.Concat(listOf(declared), catalog.DisplacedEntries(path))
	var touched []any
	for _, entry := range elements {
		i := s.indexOfEntry(path, own, entry)
		if i < 0 {
			continue
		}
		// With the defaults that AWS adds, such as a target's port, an SDK provider would take it for another entry.
		if s.Decision.Route.ProvisionedBy == state.BySDK && s.matchesElement(path, own[i], entry) {
			entry = own[i]
		}
		touched = append(touched, entry)
	}
	if len(touched) == 0 {
		return nil
	}
	return touched
}

// indexOfEntry returns the position in declared of a live tag or entry of a shared list, or -1.
func (s Update) indexOfEntry(path string, declared []any, entry any) int {
	key, shared := catalog.SharedList(s.Change.Type, path)
	if !shared {
		key = []string{"Key"}
	}
	return slices.IndexFunc(declared, func(d any) bool { return catalog.SameEntry(d, entry, key) })
}

// withEarlierElements returns what a rollback restores at path, given the elements that this update touches.
// Those that state declares, or that an unfinished update sent, are in AWS because of a deploy. That update
// saved the ones that it touched.
func (s Update) withEarlierElements(path string, touched, saved any, sent *value.Object) any {
	declared, earlier := listOf(catalog.At(s.Row.Properties, path)), catalog.At(sent, path)
	switch touched := touched.(type) {
	case []any:
		deployed := slices.Concat(declared, listOf(earlier))
		touched = slices.DeleteFunc(touched, func(entry any) bool { return s.indexOfEntry(path, deployed, entry) >= 0 })
		if len(touched) == 0 {
			return saved
		}
		if saved != nil {
			declared = listOf(saved)
		}
		return slices.Concat(declared, touched)
	case *value.Object:
		keys, _ := earlier.(*value.Object)
		for _, key := range keys.Keys() {
			touched.Delete(key)
		}
		if touched.Len() == 0 {
			return saved
		}
		tags, _ := saved.(*value.Object)
		return staterow.Merge(tags, touched)
	}
	if earlier != nil || touched == nil {
		return saved
	}
	return touched
}

// acceptedMembers returns a live structure without the members that the baseline lacks, or nil.
func (s Update) acceptedMembers(path string, live any) any {
	if _, isStructure := live.(*value.Object); !isStructure || s.Row.Observed == nil {
		return live
	}
	return withMembersOf(live, catalog.At(s.Row.Observed, path))
}

// withMembersOf returns v without the members that model lacks, at any depth. It returns nil if none remain.
func withMembersOf(v, model any) any {
	if model == nil {
		return nil
	}
	members, _ := v.(*value.Object)
	known, _ := model.(*value.Object)
	if members.Len() == 0 || known == nil {
		return v
	}
	kept := value.NewObject()
	for name, member := range members.All() {
		if member = withMembersOf(member, known.Value(name)); member != nil {
			kept.Set(name, member)
		}
	}
	if kept.Len() == 0 {
		return nil
	}
	return kept
}

// readBefore reads the resource, and returns it with its secrets. A provider may read only the entries of
// a shared list that the resource declares, as with a security group's rules, so the read also asks for
// those that the update will declare.
func (s Update) readBefore(ctx context.Context, x *Executor) (*value.Object, error) {
	row := s.Row.Clone()
	row.Properties = staterow.OrEmpty(row.Properties).Clone()
	for _, path := range s.acceptedPaths(x.router) {
		if _, shared := catalog.SharedList(s.Change.Type, path); shared && s.stored().Has(path) {
			row.Properties.Set(path, s.stored().Value(path))
		}
	}
	return x.cloud.Read(ctx, s.Change.LogicalID, row)
}
