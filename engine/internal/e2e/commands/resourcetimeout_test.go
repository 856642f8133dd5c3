package commands_test

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestCloudControlHonoursResourceTimeout(t *testing.T) {
	const typ = "AWS::Athena::WorkGroup"
	for name, timeouts := range map[string][]time.Duration{
		"longer than 15 minutes":             {time.Hour},
		"a create that timed out is resumed": {20 * time.Minute, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			_, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.None, ProgressDelay: 25 * time.Minute})
			dir := t.TempDir()
			enginetest.WriteApp(t, dir, map[string]string{"Shop": `"Slow": {"Type": "` + typ + `", "Properties": {"Name": "slow", "Description": {"Ref": "Data"}}},
				"Data": {"Type": "AWS::S3::Bucket"}`})
			synctest.Test(t, func(t *testing.T) {
				for _, timeout := range timeouts {
					config := enginetest.ConfigOn(t, cloud)
					config.AWS.HTTPClient = &http.Client{Transport: enginetest.DirectTransport{AWS: cloud}}
					opt := enginetest.DeployAll(t, dir)
					opt.TypeTimeouts = map[string]time.Duration{typ: timeout}
					run, err := engine.New(config).Deploy(t.Context(), opt)
					if err != nil {
						t.Fatal(err)
					}
					s := run.Stacks[0]
					if timeout < time.Hour {
						if s.Outcome == result.Success || len(s.Pending) != 1 || s.Counts.Created != 1 {
							t.Fatalf("want a failure with one pending operation and one created resource, got %+v", s)
						}
					} else if s.Outcome != result.Success || s.Counts.Created == 0 {
						t.Fatalf("want the create counted, got %+v", s)
					}
				}
			})
		})
	}
}
