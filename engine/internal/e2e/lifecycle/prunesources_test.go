package lifecycle_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// startWithSources returns a stack with two assets: site.zip is a directory with the file "index", and packed.zip
// an archive with "docs/page".
func startWithSources(t *testing.T) *handledStack {
	s := startHandled(t)
	s.S3.AddBucket("bundles", "us-east-1", "")
	s.Write("manifest.json", `{"version": "48.0.0", "artifacts": {"Assets": {"type": "cdk:asset-manifest", "properties": {"file": "assets.json"}},
		"Slow": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "Slow.template.json"}, "dependencies": ["Assets"]}}}`)
	s.Write("assets.json", `{"version": "48.0.0", "files": {
		"a1b2": {"source": {"path": "site", "packaging": "zip"}, "destinations": {"here": {"bucketName": "bundles", "objectKey": "site.zip"}}},
		"c3d4": {"source": {"path": "packed.zip", "packaging": "file"}, "destinations": {"here": {"bucketName": "bundles", "objectKey": "packed.zip"}}}}}`)
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	enginetest.Must(archive.Create("docs/page"))
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(s.Dir, "site"), 0o755); err != nil {
		t.Fatal(err)
	}
	s.Write("site/index", "0")
	s.Write("packed.zip", packed.String())
	return s
}

func fromSources(keys ...string) string {
	return `"SourceObjectKeys": ["` + strings.Join(keys, `", "`) + `"]`
}

func TestPruningLosesNothingThatItsSourcesHave(t *testing.T) {
	site, both := fromSources("site.zip"), fromSources("site.zip", "packed.zip")
	// startUnpruned deploys v2/index without pruning, and adds other objects.
	startUnpruned := func(t *testing.T, objects ...string) *handledStack {
		s := startWithSources(t)
		s.deploy(result.Success, siteAt("Site", "v2", site, keepsAll))
		for _, key := range objects {
			s.S3.PutObject("uploads", key, nil)
		}
		return s
	}
	runInParallel(t, map[string]func(*testing.T){
		"prune is turned on beside its own files": func(t *testing.T) {
			startUnpruned(t).deploy(result.Success, siteAt("Site", "v2", site))
		},
		"the advised exclude works": func(t *testing.T) {
			s := startUnpruned(t, "v2/images/photo")
			s.wantParts(fmt.Sprint(s.wantPruningRefused(siteAt("Site", "v2", site)).Failures), "exclude those objects", "destinationKeyPrefix", "pruning-refused")
			s.deploy(result.Success, siteAt("Site", "v2", site, keepsImages))
		},
		"a source is an archive": func(t *testing.T) {
			startUnpruned(t, "v2/docs/page").deploy(result.Success, siteAt("Site", "v2", both))
		},
		"the deployment is in a nested stack": func(t *testing.T) {
			s := startWithSources(t)
			s.S3.PutObject("uploads", "v2/index", nil)
			s.Write("child.json", `{"Resources": {`+siteAt("Site", "v2", site)+`}}`)
			s.deploy(result.Success, enginetest.NestedStack("Child", "child.json"))
		},
		"a source is copied whole": func(t *testing.T) {
			s, copied := startWithSources(t), siteAt("Site", "v2", fromSources("builds/7.zip"), `"Extract": false`)
			s.S3.PutObject("uploads", "v2/7.zip", nil)
			s.deploy(result.Success, copied)
		},
		"but not the files of a source that is copied whole": func(t *testing.T) {
			startUnpruned(t).wantPruningRefused(siteAt("Site", "v2", site, `"Extract": false`))
		},
		"but not the same name in another directory": func(t *testing.T) {
			startUnpruned(t, "v2/old/index").wantPruningRefused(siteAt("Site", "v2", site))
		},
		"but not the sources of a sibling": func(t *testing.T) {
			s := startWithSources(t)
			s.S3.PutObject("uploads", "v2/docs/page", nil)
			s.wantPruningRefused(siteAt("All", "v2", both), siteAt("Site", "v2", site))
		},
		"no exclude is advised if a source is unreadable": func(t *testing.T) {
			failures := fmt.Sprint(startUnpruned(t).wantPruningRefused(siteAt("Site", "v2", fromSources("outside.zip"))).Failures)
			if strings.Contains(failures, "exclude") || !strings.Contains(failures, "could not be read") {
				t.Errorf("got %s, want the reason and no advice to exclude", failures)
			}
		},
		"no prefix is advised if leaving this one empties it": func(t *testing.T) {
			s := startUnpruned(t, "v2/images/photo")
			if failures := fmt.Sprint(s.wantPruningRefused(siteAt("Site", "v2", site, `"RetainOnDelete": false`)).Failures); strings.Contains(failures, "destinationKeyPrefix") {
				t.Errorf("got %s", failures)
			}
		},
		"the advised prefix works without a warning": func(t *testing.T) {
			s := startUnpruned(t, "v2/images/photo")
			if warnings := s.deploy(result.Success, siteAt("Site", "v2/static", site)).Warnings; warnings != nil {
				t.Errorf("warnings %q, want none", warnings)
			}
			s.wantObjects("uploads", "v1/photo", "v2/images/photo", "v2/index", "v2/static/index")
		},
	})
}
