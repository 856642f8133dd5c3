package synth

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// dockerGuard is a wrapper script that the CDK runs in place of docker, through CDK_DOCKER. If
// asset bundling asks to bind-mount its sources, the script deletes itself and fails. The missing
// script tells [guardBundling] why the app failed.
const dockerGuard = `#!/bin/sh
for arg; do
	case $arg in /*:/asset-input | /*:/asset-input:*) rm -f "$0"; exit 1 ;; esac
done
exec docker "$@"
`

// guardBundling runs the app with [dockerGuard], so that bundling with a bind mount fails with a
// clear error. It is used when the Docker host cannot see this process's files. Without the guard,
// Docker would mount an empty directory, and the bundler would report missing sources.
func guardBundling(env []string, run func(env []string) error) error {
	dir, err := os.MkdirTemp("", "cdkd-docker-")
	if err != nil {
		return fmt.Errorf("create the docker wrapper: %w", err)
	}
	defer os.RemoveAll(dir)
	guard := filepath.Join(dir, "docker")
	if err := os.WriteFile(guard, []byte(dockerGuard), 0o700); err != nil {
		return fmt.Errorf("create the docker wrapper: %w", err)
	}
	err = run(append(without(env, "CDK_DOCKER"), "CDK_DOCKER="+guard))
	if failed, ok := errors.AsType[*AppError](err); ok {
		_, statErr := os.Stat(guard)
		failed.BindMount = errors.Is(statErr, fs.ErrNotExist)
	}
	return err
}
