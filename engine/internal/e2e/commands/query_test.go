package commands_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/state"
)

func TestUnchangedStateFileIsDownloadedOnce(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	store := enginetest.Must(state.Open(t.Context(), cloud.Config(), state.Options{Bucket: enginetest.Bucket, Prefix: state.DefaultPrefix}))
	for _, id := range []string{"First", "Second"} {
		cloud.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", enginetest.ShopRecord(id))
		cloud.ClearLog()
		for _, shared := range []bool{false, true, false, true} {
			record := enginetest.Must(store.Query(t.Context(), state.Query{Shared: shared}))[0].Record
			if record.Row(id) == nil {
				t.Fatalf("got %q, want %s", record.LogicalIDs(), id)
			}
			if !shared {
				// This result is a private copy, so editing it must not affect later queries.
				record.Remove(id)
			}
		}
		var actions []string
		for _, r := range cloud.Log() {
			actions = append(actions, r.Action)
		}
		if got := strings.Join(actions, " "); got != "ListObjectsV2 GetObject ListObjectsV2 ListObjectsV2 ListObjectsV2" {
			t.Errorf("requests: %s", got)
		}
	}
}
