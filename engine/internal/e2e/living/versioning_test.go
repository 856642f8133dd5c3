package living_test

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestExpiryOfOldVersionsIsALossIfTheBaselineHasVersioning(t *testing.T) {
	t.Parallel()
	a := newAdopter(t, sandbox.Moto, "S3::Bucket", `"BucketName": "files"`)
	a.release()
	a.Declare(a.it([]string{`"VersioningConfiguration": {"Status": "Enabled"}`,
		`"LifecycleConfiguration": {"Rules": [{"Status": "Enabled", "NoncurrentVersionExpiration": {"NoncurrentDays": 1}}]}`}))
	losesData := func() bool {
		run := enginetest.Must(a.Process().Engine.Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, a.Dir).Selection}))
		return ci.FailCondition("data-loss").Findings(run) != nil
	}
	if losesData() {
		t.Error("a bucket that never had versioning fails the check")
	}
	enginetest.Must(s3.NewFromConfig(a.Config()).PutBucketVersioning(t.Context(), &s3.PutBucketVersioningInput{
		Bucket: new("files"), VersioningConfiguration: &s3types.VersioningConfiguration{Status: s3types.BucketVersioningStatusEnabled},
	}))
	a.accept()
	if !losesData() {
		t.Error("the expiry of its existing versions passes the check")
	}
}
