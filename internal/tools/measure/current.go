package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	"github.com/org/cdkd-action/internal/sandbox"
)

// currentApps lists the apps in apps/current.js, which use the CDK's recommended feature flags.
var currentApps = []shape{"api", "containers", "routes", "references", "worker"}

// current is one of [currentApps] at a commit of its pull request.
type current struct {
	shape
	commit  int
	newCode bool // one function or container has new code
}

func (c current) specs() []runSpec {
	name, pushed := string(c.shape), current{c.shape, 2, true}
	minor := c.shape == "references" || c.shape == "worker"
	return []runSpec{
		{name: name + ", first deploy", command: "deploy", app: c, unlisted: minor},
		{name: name + ", no change", command: "deploy", app: current{c.shape, 1, false}, unlisted: minor},
		{name: name + ", code push", command: "deploy", app: pushed, unlisted: c.shape == "worker"},
		{name: name + ", sweep", command: "sweep", app: pushed, unlisted: minor},
	}
}

func (current) stack() string { return "Preview-1-*" }

func (current) upstream() sandbox.Upstream { return sandbox.Moto }

func (c current) pushes() int { return c.commit }

func (current) supply(_ context.Context, aws *sandbox.Sandbox) error {
	aws.S3.AddBucket("cdk-hnb659fds-assets-123456789012-us-east-1", "us-east-1", "")
	aws.Handle("*", func(ctx context.Context, event object) (any, error) { return nil, sandbox.Respond(ctx, event, nil) })
	return nil
}

func (c current) write(dir string) error {
	if err := c.shape.write(dir); err != nil || !c.newCode {
		return err
	}
	switch c.shape {
	case "containers":
		return replaceInAssembly(dir, "example/web:1", "example/web:2")
	case "worker":
		return replaceInAssembly(dir, "[event.id]", "[event.time]")
	}
	return replaceInAssembly(dir, hashOf([]byte("f1")), hashOf([]byte("f1 with new code")))
}

func hashOf(text []byte) string { return fmt.Sprintf("%x", sha256.Sum256(text)) }

// replaceInAssembly replaces a text in all templates and manifests. A template is also an asset, so
// its hash is replaced in turn, as a new synthesis would do.
func replaceInAssembly(dir, from, to string) error {
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil {
		return err
	}
	for _, file := range files {
		before, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		after := bytes.ReplaceAll(before, []byte(from), []byte(to))
		if bytes.Equal(before, after) {
			continue
		}
		if err := os.WriteFile(file, after, 0o600); err != nil {
			return err
		}
		if err := replaceInAssembly(dir, hashOf(before), hashOf(after)); err != nil {
			return err
		}
	}
	return nil
}
