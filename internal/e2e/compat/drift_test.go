package compat

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

// The app declares no delay, so only the recorded baseline can show that it changed.
func TestDriftBaselineFromAnEarlierReleaseStillDetectsAChange(t *testing.T) {
	scenario{name: "baseline", since: seventhRelease, marker: `"observedProperties"`, write: func(a *account) {
		a.wantExit(0, "deploy --app queue")
	}}.forEachBucket(t, func(a *account) {
		a.wantExit(0, "drift App")

		client := sqs.NewFromConfig(a.Config())
		queue, err := client.GetQueueUrl(a.t.Context(), &sqs.GetQueueUrlInput{QueueName: new("jobs")})
		check(a.t, err)
		_, err = client.SetQueueAttributes(a.t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: queue.QueueUrl, Attributes: map[string]string{"DelaySeconds": "5"}})
		check(a.t, err)
		a.wantExit(1, "drift App")

		a.wantExit(0, "drift App --revert --yes")
		a.wantExit(0, "drift App")
	})
}
