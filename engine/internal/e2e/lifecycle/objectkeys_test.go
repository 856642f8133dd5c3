package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestObjectKeysThatXMLCannotHold(t *testing.T) {
	const key = "v2/images/\x01photo"
	runInParallel(t, map[string]func(*testing.T){
		"do not block a deployment that excludes them": func(t *testing.T) {
			s := startHandled(t)
			s.S3.PutObject("uploads", key, nil)
			s.wantPruningRefused(siteAt("Site", "v2"))
			s.deploy(result.Success, siteAt("Site", "v2", keepsImages))
		},
		"are decoded before filters match them": func(t *testing.T) {
			s := startHandled(t)
			s.S3.PutObject("uploads", "v2/a+b/photo", nil)
			s.S3.PutObject("uploads", "v2/é 100%/photo", nil)
			s.wantPruningRefused(siteAt("Site", "v2", `"Exclude": ["a b/*", "é 100%/*"]`))
			s.deploy(result.Success, siteAt("Site", "v2", `"Exclude": ["a+b/*", "é 100%/*"]`))
		},
		"count as the content of a bucket": func(t *testing.T) {
			s := startHandled(t, siteBucketWith("site", "Delete"))
			s.S3.PutObject("site", key, nil)
			s.declare()
			options := engine.DiffOptions{Selection: enginetest.DeployAll(t, s.Dir).Selection, Replacements: engine.Replacements{LoseData: []string{"true"}}}
			planned := enginetest.Must(s.Process().Engine.Diff(t.Context(), options)).Stacks[0]
			if len(planned.Unchecked) > 0 || !strings.Contains(fmt.Sprint(planned.Risks), "objects") {
				t.Errorf("risks %+v, not checked %q; want a risk of the objects", planned.Risks, planned.Unchecked)
			}
		},
		"are deleted with a bucket that is emptied automatically": func(t *testing.T) {
			s := startHandled(t, `"Bucket": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "site",
				"Tags": [{"Key": "aws-cdk:auto-delete-objects", "Value": "true"}]}}`)
			s.S3.PutObject("site", key, nil)
			for i := range 1001 {
				s.S3.PutObject("site", fmt.Sprint("a+b c/", i), nil)
			}
			s.Want(s.Process().Destroy(), result.Success)
		},
	})
}
