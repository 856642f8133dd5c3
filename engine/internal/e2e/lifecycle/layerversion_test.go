package lifecycle_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// Changing a Lambda layer's content publishes a new version under the same layer name, and then
// deletes the old version.
func TestChangedLayerPublishesANewVersionAndDeletesTheOldOne(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	e, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	cloud.S3.AddBucket("code", "us-east-1", "")
	dir := t.TempDir()
	for _, key := range []string{"one.zip", "two.zip"} {
		if _, err := s3.NewFromConfig(cloud.Config()).PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("code"), Key: &key, Body: strings.NewReader(key)}); err != nil {
			t.Fatal(err)
		}
		enginetest.WriteApp(t, dir, map[string]string{"Shop": `"Layer": {"Type": "AWS::Lambda::LayerVersion", "Properties": {"Content": {"S3Bucket": "code", "S3Key": "` + key + `"}}}`})
		run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
		if err != nil {
			t.Fatal(err)
		}
		if s := run.Stacks[0]; s.Outcome != result.Success {
			t.Fatalf("got %s %+v; want success", s.Message, s.Failures)
		}
	}
	out, err := lambda.NewFromConfig(cloud.Config()).ListLayerVersions(t.Context(), &lambda.ListLayerVersionsInput{LayerName: new("Shop-Layer")})
	if err != nil || len(out.LayerVersions) != 1 || out.LayerVersions[0].Version != 2 {
		t.Errorf("versions = %+v, %v; want only version 2", out, err)
	}
}
