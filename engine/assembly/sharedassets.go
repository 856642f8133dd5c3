package assembly

import (
	"slices"
	"strings"
	"sync"

	"github.com/org/cdkd-action/engine/value"
)

// AssetsOf returns a stack's asset manifest, or nil. It adds the assets of other stacks that the
// stack's templates reference, because the CDK lists an asset only in the stack that declares it.
func (a *Assembly) AssetsOf(s *Stack) *AssetManifest {
	text := sync.OnceValue(func() (all string) {
		for t := range s.templates() {
			all += value.JSON(t.Body)
		}
		return all
	})
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	m := s.Assets
	for _, other := range a.Stacks {
		from := other.Assets
		if from == nil || from == s.Assets || other.Environment != s.Environment {
			continue
		}
		otherDirectory := m != nil && m.Dir != from.Dir
		otherEnvironment := differ(other.Region, s.Region) || differ(other.AccountID, s.AccountID)
		if otherDirectory || otherEnvironment {
			continue
		}
		next := AssetManifest{File: from.File, Dir: from.Dir, Root: from.Root}
		if m != nil {
			next = *m
		}
		for _, f := range from.Files {
			if !slices.ContainsFunc(next.Files, func(own FileAsset) bool { return own.ID == f.ID }) &&
				slices.ContainsFunc(f.Destinations, func(d FileDestination) bool { return strings.Contains(text(), d.Key) }) {
				next.Files, m = append(slices.Clip(next.Files), f), &next
			}
		}
		for _, i := range from.Images {
			if !slices.ContainsFunc(next.Images, func(own ImageAsset) bool { return own.ID == i.ID }) &&
				slices.ContainsFunc(i.Destinations, func(d ImageDestination) bool { return strings.Contains(text(), d.Repository+":"+d.Tag) }) {
				next.Images, m = append(slices.Clip(next.Images), i), &next
			}
		}
	}
	return m
}
