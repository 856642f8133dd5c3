package lifecycle_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	bundleCode     = `{"S3Bucket": "bundles", "S3Key": "bundle.zip"}`
	bundleFunction = `"Code": {"Type": "AWS::Lambda::Function", "Properties": {"Role": "arn:aws:iam::123456789012:role/r",
		"Runtime": "nodejs22.x", "Handler": "index.handler", "Timeout": 3, "Code": ` + bundleCode + `}}`
	bundleLayer = `"Code": {"Type": "AWS::Lambda::LayerVersion", "Properties": {"Content": ` + bundleCode + `}}`
	linkWarning = "its symlink shared points outside the assembly"
)

// startWithBundle returns a stack with a directory asset, in which "shared" is a link to target.
func startWithBundle(t *testing.T, resource, target string) *enginetest.Stack {
	s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
	s.S3.AddBucket("bundles", "us-east-1", "")
	s.Write("manifest.json", `{"version": "48.0.0", "artifacts": {"Assets": {"type": "cdk:asset-manifest", "properties": {"file": "assets.json"}},
		"Slow": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "Slow.template.json"}, "dependencies": ["Assets"]}}}`)
	s.Write("assets.json", `{"version": "48.0.0", "files": {"bundle": {"source": {"path": "bundle", "packaging": "zip"},
		"destinations": {"here": {"bucketName": "bundles", "objectKey": "bundle.zip"}}}}}`)
	s.Declare(resource)
	if err := os.Mkdir(filepath.Join(s.Dir, "bundle"), 0o755); err != nil {
		t.Fatal(err)
	}
	s.Write("bundle/index.js", "0")
	relink(s, target)
	return s
}

func relink(s *enginetest.Stack, target string) {
	link := filepath.Join(s.Dir, "bundle", "shared")
	if err := os.RemoveAll(link); err != nil {
		s.T.Fatal(err)
	}
	if err := os.Symlink(target, link); err != nil {
		s.T.Fatal(err)
	}
}

// wantLinkWarning checks a plan's warning, which must never count as a likely failure.
func wantLinkWarning(s *enginetest.Stack, want bool) {
	s.T.Helper()
	st := enginetest.Must(s.Process().Engine.Diff(s.T.Context(), engine.DiffOptions{Selection: engine.Selection{Assembly: s.Dir}})).Stacks[0]
	if warns := strings.Contains(strings.Join(st.Warnings, "\n"), linkWarning); warns != want || len(st.Risks) > 0 {
		s.T.Errorf("got the warnings %q and the risks %+v; want no risk, and a warning of the link: %t", st.Warnings, st.Risks, want)
	}
}

func TestPlanWarnsOfALinkThatStopsTheUpload(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		resource, target string
		warns            bool
	}{
		"a function":                 {bundleFunction, t.TempDir(), true},
		"a layer":                    {bundleLayer, t.TempDir(), true},
		"a link within the assembly": {bundleFunction, "../assets.json", false},
		"a dangling link":            {bundleFunction, "../../absent", false},
	} {
		t.Run(name, func(t *testing.T) {
			s := startWithBundle(t, tt.resource, tt.target)
			wantLinkWarning(s, tt.warns)
			st := s.Process().Deploy()
			advises := len(st.Failures) == 1 && strings.Contains(st.Failures[0].Message, "copy the target in that command")
			if advises != tt.warns || (st.Outcome == result.Success) == tt.warns {
				t.Errorf("got %s: %+v; want a failure with advice only after a warning", st.Outcome, st.Failures)
			}
		})
	}
}

func TestPublishedAssetWithAnOutsideLinkStillDeploys(t *testing.T) {
	t.Parallel()
	s := startWithBundle(t, bundleFunction, "index.js")
	s.Want(s.Process().Deploy(), result.Success)
	relink(s, t.TempDir())

	s.Declare(bundleFunction, topic)
	wantLinkWarning(s, false) // the function is not written
	s.Edit(`"Timeout": 3`, `"Timeout": 4`)
	wantLinkWarning(s, true)
	s.Want(s.Process().Deploy(), result.Success)
}
