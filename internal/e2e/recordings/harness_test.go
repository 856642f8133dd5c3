package recordings

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/externaldata"
	"github.com/org/cdkd-action/signals"
)

const (
	bucket   = "state"
	region   = "us-east-1"
	stack    = "Replay"
	stateKey = "cdkd/" + stack + "/" + region + "/state.json"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func load[T any](t *testing.T, name string) (all []T) {
	body, err := os.ReadFile(filepath.Join(externaldata.Recordings(t), name))
	check(t, err)
	for line := range bytes.Lines(body) {
		var recording T
		check(t, json.Unmarshal(line, &recording))
		all = append(all, recording)
	}
	if len(all) == 0 {
		t.Fatalf("%s is empty", name)
	}
	return all
}

// A replay is a sandbox that can serve responses recorded from real AWS. If model is set, it
// supplies the properties that Cloud Control's GetResource returns.
type replay struct {
	*sandbox.Sandbox
	model func(identifier string) *value.Object
}

func start(t *testing.T, upstream sandbox.Upstream) *replay {
	box, err := sandbox.Start(t.Context(), sandbox.Options{Upstream: upstream})
	check(t, err)
	t.Cleanup(func() { box.Close() })
	box.S3.AddBucket(bucket, region, "")
	return &replay{Sandbox: box}
}

func (r *replay) Do(req *http.Request) (*http.Response, error) {
	if r.model == nil || !strings.HasSuffix(req.Header.Get("X-Amz-Target"), ".GetResource") {
		return http.DefaultClient.Do(req)
	}
	var in struct{ Identifier string }
	if err := json.NewDecoder(req.Body).Decode(&in); err != nil {
		return nil, err
	}
	body := value.NewObject("ResourceDescription", value.NewObject("Properties", value.JSON(r.model(in.Identifier))))
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, ContentLength: -1, Body: io.NopCloser(strings.NewReader(value.JSON(body)))}, nil
}

// engine returns a new engine, for running one command.
func (r *replay) engine(t *testing.T) *engine.Engine {
	window := signals.Open(signals.Options{Signals: make(chan os.Signal)})
	t.Cleanup(window.Close)
	config := r.Config()
	config.HTTPClient = r
	return engine.New(engine.Config{AWS: config, Bucket: state.Wanted{Environment: bucket}, Prefix: state.DefaultPrefix, Owner: "test", Version: "test", Window: window})
}

func app(t *testing.T, template []byte) engine.Selection {
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "template.json"), template, 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "manifest.json"), []byte(`{"version": "48.0.0", "artifacts": {"`+stack+`": {"type": "aws:cloudformation:stack",
		"environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "template.json"}}}}`), 0o600))
	return engine.Selection{Assembly: dir, Selection: assembly.Selection{All: true}}
}
