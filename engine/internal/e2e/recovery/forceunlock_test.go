package recovery_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/internal/enginetest"
)

// Without a region, force-unlock covers every region in which the stack has state or only a lock. A
// killed first deploy leaves only a lock.
func TestForceUnlockWithoutRegionUnlocksStackInEveryRegion(t *testing.T) {
	t.Parallel()
	e, cloud := enginetest.NewEngine(t)
	lock := fmt.Appendf(nil, `{"owner": "me@gone", "operation": "deploy", "timestamp": %d, "expiresAt": %d}`,
		time.Now().UnixMilli(), time.Now().Add(time.Hour).UnixMilli())
	cloud.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", enginetest.ShopRecord("P"))
	for _, key := range []string{"Shop/eu-west-1/lock.json", "Other/eu-west-1/lock.json", "Other/eu-north-1/lock.json"} {
		cloud.S3.PutObject(enginetest.Bucket, "cdkd/"+key, lock)
	}
	cloud.S3.PutObject(enginetest.Bucket, "cdkd/Other/us-west-2/deployments/index.json", []byte(`{}`))
	done, err := e.ForceUnlock(t.Context(), []string{"Shop", "Other", "Nothing"}, "")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, u := range done {
		got = append(got, fmt.Sprint(u.Stack, " ", u.Region, " ", u.There, " ", u.Unknown, " ", u.Err))
	}
	want := []string{
		"Shop us-east-1 false false <nil>", "Shop eu-west-1 true false <nil>",
		"Other eu-north-1 true false <nil>", "Other eu-west-1 true false <nil>", "Nothing us-east-1 false true <nil>",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}
