package containertest

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/actionrunner"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

var hostBuild = flag.Bool("host-build", !tier.Full.Enabled(), "compile the binary on the host instead of in the Dockerfile's build stage")

func build(t *testing.T, tag string, args ...string) {
	t.Helper()
	dir := root
	if *hostBuild {
		dir = contextWithBinary(t)
	}
	if err := actionrunner.Build(t.Context(), dir, tag, args...); err != nil {
		t.Fatalf("%v\nif an image could not be pulled: .ci/base-images creates the Dockerfile's base images", err)
	}
}

// contextWithBinary returns a build context whose Dockerfile copies a binary instead of
// compiling it. That uses the host's build cache, and the slim image needs no base image.
func contextWithBinary(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", `
		go build -trimpath -buildvcs=false -tags release,timetzdata \
			-gcflags=all=-dwarf=false '-gcflags=github.com/aws/aws-sdk-go-v2/service/...=-l -dwarf=false' \
			-gcflags=github.com/aws/aws-sdk-go-v2/service/.../schemas=-dwarf=false \
			-ldflags '-s -w -buildid=' -o "$0/cdkd-action" ./cmd/action
		mkdir -m 1777 "$0/tmp"
		ln -s cdkd-action "$0/cdkd-action-post"`, filepath.Join(dir, "image"))
	cmd.Dir, cmd.Env = root, append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build the binary: %v\n%s", err, out)
	}
	const slimStage = "FROM scratch AS slim"
	_, rest, found := strings.Cut(readTrimmed(t, filepath.Join(root, "Dockerfile")), slimStage)
	if !found {
		t.Fatalf("the Dockerfile lacks %q", slimStage)
	}
	if err := os.WriteFile(filepath.Join(dir, "Dockerfile"), []byte("FROM scratch AS build\nCOPY image /image\n"+slimStage+rest), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}
