package state

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A state file that a destroy, orphan or export removed is not reported.
func TestManuallyDeletedStateFileIsReportedMissing(t *testing.T) {
	for _, tt := range []struct {
		name, steps string
		want        bool
	}{
		{"never deployed", "", false},
		{"deployed", "workflow", false},
		{"deleted", "workflow delete", true},
		{"deleted after a deploy from a terminal", "terminal delete", true},
		{"deleted after an earlier destroy", "workflow forget destroy tombstone workflow delete", true},
		{"orphaned or exported", "workflow forget tombstone", false},
		{"orphaned or exported twice", "workflow forget tombstone workflow forget", false},
		{"orphaned or exported by an older release", "workflow delete tombstone", false},
		{"destroyed by cdkd", "workflow delete destroy", false},
		{"destroyed by cdkd with its history", "workflow delete purge", false},
		{"deployed and orphaned by cdkd", "cdkd delete", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				versioned(t, k.store)
				for step := range strings.FieldsSeq(tt.steps) {
					time.Sleep(time.Minute)
					if err := playStep(t, c, k, step); err != nil {
						t.Fatal(err)
					}
				}
				present, _ := k.Presence(t.Context())
				record, _ := k.ReadDeployments(t.Context())
				got, err := k.Missing(t.Context(), present, record)
				if err != nil || (got != nil) != tt.want || tt.want && got.VersionID == "" {
					t.Errorf("got %#v, %v", got, err)
				}
			})
		})
	}
}

func playStep(t *testing.T, c *cloud, k *Stack, step string) error {
	ctx := t.Context()
	switch step {
	case "delete":
		return k.store.remove(ctx, k.RecordKey())
	case "forget":
		_, etag, _ := k.Read(ctx)
		return k.Forget(ctx, etag)
	case "tombstone":
		return k.writeEmptyRetained(ctx)
	case "purge":
		return k.PurgeEvents(ctx)
	}
	opt := RunOptions{ID: NewRunID(time.Now()), Command: "deploy", Engine: "cdkd-action/1.0.0"}
	switch step {
	case "destroy":
		opt.Command = step
	case "cdkd":
		opt.Engine = "0.284.40"
		fallthrough
	default:
		c.PutObject(bucket, k.RecordKey(), []byte(`{"version": 8, "stackName": "Shop", "resources": {}}`))
	}
	k.StartRun(ctx, opt).Finish(ctx, Succeeded, nil, nil)
	if step != "workflow" {
		return nil
	}
	return k.WriteDeployments(ctx, Deployments{}.With(Deployment{RunID: opt.ID, Outcome: DeploymentSucceeded}))
}
