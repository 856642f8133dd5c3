package actionrunner

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
)

// Engine returns an error if no Docker engine is available.
func Engine(ctx context.Context) error {
	_, err := docker(ctx, "info", "--format", "{{.ServerVersion}}")
	return err
}

// Build builds an image from the Dockerfile in dir, as the runner does for `image: Dockerfile`,
// passing args to docker build.
//
// The build uses the host's network, so that it works on machines that reach package registries
// only through local configuration.
func Build(ctx context.Context, dir, tag string, args ...string) error {
	_, err := docker(ctx, append(append([]string{"build", "--network", "host", "--tag", tag}, args...), dir)...)
	return err
}

// Running reports whether the step's container is running.
func (s *Step) Running(ctx context.Context) (bool, error) {
	out, err := docker(ctx, "ps", "--quiet", "--filter", "name=^"+s.Container+"$")
	return out != "", err
}

// Remove force-removes the container that a killed client leaves behind, if there is one.
func (s *Step) Remove(ctx context.Context) error {
	if out, err := docker(ctx, "ps", "--all", "--quiet", "--filter", "name=^"+s.Container+"$"); err != nil || out == "" {
		return err
	}
	_, err := docker(ctx, "rm", "--force", s.Container)
	return err
}

func docker(ctx context.Context, args ...string) (string, error) {
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(ctx, "docker", args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("docker %s: %w\n%s%s", args[0], err, out.Bytes(), errs.Bytes())
	}
	return out.String(), nil
}
