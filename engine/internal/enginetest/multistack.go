package enginetest

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/stackname"
)

// A MultiStack is an app whose resources move between stacks.
type MultiStack struct {
	T      *testing.T
	AWS    *sandbox.Sandbox
	Mu     sync.Mutex
	Events []engine.Event

	Dir     string        // the latest assembly
	Waiting chan struct{} // if set, closes when a stack waits for another
}

// Stacks maps each stack to its resource declarations. A key is "Name" for a top-level stack,
// "Name~Nested" for a nested stack, or "Name<Other" for a stack that depends on stack Other.
type Stacks map[string]string

// NewMultiStack returns a MultiStack in a new sandbox.
func NewMultiStack(t *testing.T) *MultiStack {
	t.Helper()
	aws, err := StartSandbox(t, sandbox.Options{Upstream: sandbox.Kumo})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { aws.Close() })
	aws.S3.AddBucket(Bucket, "us-east-1", "")
	aws.S3.AddBucket("x", "us-east-1", "")
	aws.AddFault(sandbox.Fault{ID: "boom", Service: "ssm", Mentions: "BOOM", Status: 400, Code: "ValidationException", Message: "BOOM", Optional: true})
	return &MultiStack{T: t, AWS: aws}
}

// Deploy deploys the named stacks, or all of them, with a new engine.
func (v *MultiStack) Deploy(app Stacks, only ...string) *result.Run {
	v.T.Helper()
	v.Write(app)
	opt := DeployAll(v.T, v.Dir)
	if only != nil {
		opt.Selection.Selection = assembly.Selection{Patterns: only, Exclusively: true}
	}
	v.Mu.Lock()
	v.Events = nil
	v.Mu.Unlock()
	run, err := v.Engine().Deploy(v.T.Context(), opt)
	if err != nil {
		v.T.Fatal(err)
	}
	return run
}

// Write writes the assembly.
func (v *MultiStack) Write(app Stacks) {
	v.T.Helper()
	dir := v.T.TempDir()
	v.Dir = dir
	write := func(name, text string) {
		v.T.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			v.T.Fatal(err)
		}
	}
	var artifacts []string
	for _, key := range slices.Sorted(maps.Keys(app)) {
		resources := app[key]
		key, after, _ := strings.Cut(key, "<")
		write(key+".json", `{"Resources": {`+resources+`}}`)
		if stackname.Nested(key) {
			continue
		}
		depends, _ := json.Marshal(strings.Fields(after))
		artifacts = append(artifacts, fmt.Sprintf(`%q: {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "dependencies": %s, "properties": {"templateFile": %q}}`, key, depends, key+".json"))
	}
	write("manifest.json", `{"version": "48.0.0", "artifacts": {`+strings.Join(artifacts, ",")+`}}`)
}

// Engine returns a new engine whose events are recorded.
func (v *MultiStack) Engine() *engine.Engine {
	config := ConfigOn(v.T, v.AWS)
	config.Observe = func(e engine.Event) {
		v.Mu.Lock()
		defer v.Mu.Unlock()
		v.Events = append(v.Events, e)
		if v.Waiting != nil && strings.HasPrefix(e.Text, "waiting for stack") {
			close(v.Waiting)
			v.Waiting = nil
		}
	}
	return engine.New(config)
}

// CountEvents counts the events that contain text.
func (v *MultiStack) CountEvents(text string) (n int) {
	v.Mu.Lock()
	defer v.Mu.Unlock()
	for _, e := range v.Events {
		if strings.Contains(e.Text, text) {
			n++
		}
	}
	return n
}
