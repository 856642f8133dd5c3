package lifecycle_test

import (
	"testing"

	"github.com/org/cdkd-action/engine/result"
)

// pruningAt declares a deployment that prunes, as it does by default. content is that of its one file.
func pruningAt(id, prefix, content string) string {
	return handled(id, "CDKBucketDeployment",
		`"RetainOnDelete": false, "DestinationBucketName": "uploads", "DestinationBucketKeyPrefix": "`+prefix+`", "Value": "`+content+`"`)
}

func (s *handledStack) wantContent(key, want string) {
	s.T.Helper()
	if got, _ := s.S3.Object("uploads", key); string(got.Body) != want {
		s.T.Errorf("%s has %q after %q, want %q\n%s", key, got.Body, s.events, want, &s.Output)
	}
}

func TestUnchangedDeploymentDoesNotPrune(t *testing.T) {
	seed, site := pruningAt("Seed", "site/data", "seed"), filesAt("Site", "site")
	start := func(t *testing.T) *handledStack {
		s := startHandled(t, seed)
		s.S3.PutObject("uploads", "site/data/upload", nil)
		return s
	}
	wantUpload := func(s *handledStack) {
		s.T.Helper()
		s.wantObjects("uploads", "site/data/index", "site/data/upload", "site/index", "v1/photo")
		s.deploy(result.NoChange, seed)
	}
	runInParallel(t, map[string]func(*testing.T){
		"in an automatic rollback": func(t *testing.T) {
			s := start(t)
			s.rollBack(seed, site)
			s.wantEvents("Create Site", "Update Seed")
			wantUpload(s)
		},
		"in the rollback command": func(t *testing.T) {
			s := start(t)
			s.leaveUnfinished(seed, site)
			s.Want(s.Rollback(), result.Success)
			wantUpload(s)
		},
		"in a deploy of the previous version": func(t *testing.T) {
			s := start(t)
			s.leaveUnfinished(seed, site)
			s.deploy(result.Success, seed)
			wantUpload(s)
		},
		"when the next deploy repeats the failed event of a killed run": func(t *testing.T) {
			s := start(t)
			s.leaveUnfinished(seed, site)
			s.declare(seed)
			s.failOnce("Update Seed", "out of memory")
			s.killAtInvocation(1, true)
			s.deploy(result.Success, seed)
			s.wantEvents("Create Site", "Update Seed", "Update Seed")
			wantUpload(s)
		},
		"after the handler failed": func(t *testing.T) {
			s := start(t)
			s.failOnce("Update Seed", "out of memory")
			s.rollBack(seed, site)
			s.declare(seed)
			s.Process().Deploy()
			wantUpload(s)
		},
		"but it restores its own files": func(t *testing.T) {
			s := start(t)
			s.rollBack(pruningAt("Renamed", "site/data", "failed"))
			s.wantContent("site/data/index", "seed")
		},
		"and its next change prunes": func(t *testing.T) {
			s := start(t)
			s.rollBack(seed, site)
			s.deploy(result.Success, pruningAt("Seed", "site/data", "next"))
			s.wantObjects("uploads", "site/data/index", "site/index", "v1/photo")
		},
	})
}
