package state

import (
	"bytes"
	"encoding/json"
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestEncodingCacheDoesNotChangeTheStateFile(t *testing.T) {
	cache, first := &rowCache{}, stateWithResources(3)
	ids := first.LogicalIDs()
	first.Row(ids[2]).PasswordHashed = true
	second := first.cloneWith(maps.Clone(first.Resources))
	changed := second.Row(ids[1]).Clone()
	changed.PhysicalID = "replaced"
	second.Set(ids[1], changed)
	second.LastModified++
	for _, r := range []*Record{first, second} {
		got, err := r.marshal(Version, cache)
		if err != nil {
			t.Fatal(err)
		}
		uncached, err := r.Marshal()
		var want bytes.Buffer
		if err != nil || json.Indent(&want, uncached, "", "  ") != nil {
			t.Fatalf("%s: %v", uncached, err)
		}
		if diff := cmp.Diff(want.String(), string(got)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
	if cache.encoded[changed] == nil || len(cache.encoded) != 2 {
		t.Errorf("the cache has %d resources, want the two current ones without a password", len(cache.encoded))
	}
}
