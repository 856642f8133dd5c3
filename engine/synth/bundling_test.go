package synth_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestBindMountBundlingIsRejectedWhenMountsAreUnavailable(t *testing.T) {
	tier.Require(t, tier.Integration)
	installed := modules(t)
	for access, rejected := range map[string]bool{"BIND_MOUNT": true, "VOLUME_COPY": false} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "docker"), []byte("#!/bin/sh\ntouch called; exit 1\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		_, err := synth.Synthesize(t.Context(), synth.Options{
			Command: `node -e 'const cdk = require("aws-cdk-lib"); new cdk.AssetStaging(new cdk.Stack(new cdk.App(), "S"), "A", {
	sourcePath: ".", bundling: {image: cdk.DockerImage.fromRegistry("alpine"), bundlingFileAccess: "` + access + `"}})'`,
			Dir: dir, Output: t.TempDir(), NoBindMounts: true,
			Environ: []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "NODE_PATH=" + installed},
		})
		if failed, ok := errors.AsType[*synth.AppError](err); !ok || failed.BindMount != rejected {
			t.Errorf("%s: got %v", access, err)
		}
		if _, err := os.Stat(filepath.Join(dir, "called")); (err != nil) != rejected {
			t.Errorf("%s: docker was called: %t", access, err == nil)
		}
	}
}
