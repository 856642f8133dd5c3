package strict

import (
	"regexp"
	"slices"

	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// hasBesideCachePolicy returns a function that reports whether any cache behavior of a distribution
// has both a cache policy and the given member.
func hasBesideCachePolicy(member string) func(*wire.Node) bool {
	var has func(*wire.Node) bool
	has = func(n *wire.Node) bool {
		both := n.Value("CachePolicyId") != "" && n.Has(member)
		return both || slices.ContainsFunc(n.Children, has)
	}
	return has
}

var (
	cacheBehavior       = regexp.MustCompile(`(?s)<(Default)?CacheBehavior>.*?</(Default)?CacheBehavior>`)
	cachePolicyID       = regexp.MustCompile(`<CachePolicyId>[^<]`)
	legacyCacheSettings = regexp.MustCompile(`(?s)<ForwardedValues>.*?</ForwardedValues>|<(Min|Default|Max)TTL>\d*</(Min|Default|Max)TTL>`)
)

// withoutLegacyCacheSettings removes from a CloudFront response the ForwardedValues and TTLs that
// moto adds beside a cache policy. A client must be able to send back the configuration that it read.
func withoutLegacyCacheSettings(c Call, response []byte) []byte {
	if c.Service != "cloudfront" {
		return response
	}
	return cacheBehavior.ReplaceAllFunc(response, func(behavior []byte) []byte {
		if !cachePolicyID.Match(behavior) {
			return behavior
		}
		return legacyCacheSettings.ReplaceAll(behavior, nil)
	})
}
