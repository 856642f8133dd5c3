package containertest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
)

// binary copies the program out of the slim image, into a directory of its own.
func binary(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "cdkd-action")
	id := strings.TrimSpace(string(docker(t, "create", slim)))
	defer docker(t, "rm", id)
	docker(t, "cp", id+":/cdkd-action", path)
	return path
}

const setupWorkflow = `on: pull_request
permissions: {pull-requests: write}
jobs:
  diff:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - id: setup
        uses: org/cdkd-action/setup@v1
        with: {version: %q, download-url: %q}
      - run: test "$(command -v cdkd-action)" = "${{ steps.setup.outputs.path }}"
      - run: npx cdk synth --output cdk.out
      - uses: aws-actions/configure-aws-credentials@v6
        with: {role-to-assume: plan, aws-region: eu-west-1}
      - id: diff
        run: exec cdkd-action diff --app cdk.out
        env: {GITHUB_TOKEN: "${{ github.token }}"}
      - id: list
        uses: org/cdkd-action/slim@v1
        with: {command: list, app: cdk.out}
      - run: echo "creates ${{ steps.diff.outputs.planned-create }} in ${{ fromJSON(steps.list.outputs.stacks)[0] }}"
`

func testSetup(t *testing.T) {
	w := newWorkflows(t)
	var archive bytes.Buffer
	compressed, _ := gzip.NewWriterLevel(&archive, gzip.NoCompression)
	files := tar.NewWriter(compressed)
	if err := errors.Join(files.AddFS(os.DirFS(filepath.Dir(binary(t)))), files.Close(), compressed.Close()); err != nil {
		t.Fatal(err)
	}
	name := fmt.Sprintf("cdkd-action_%s_%s.tar.gz", runtime.GOOS, runtime.GOARCH)
	checksums := func(content []byte) []byte { return fmt.Appendf(nil, "%x  %s\n", sha256.Sum256(content), name) }
	good, other := archive.Bytes(), []byte("another archive")
	releases := httptest.NewServer(http.FileServerFS(fstest.MapFS{
		"download/v1.2.3/" + name:               {Data: good},
		"latest/download/" + name:               {Data: good},
		"latest/download/checksums.txt":         {Data: checksums(good)},
		"download/v1.0.0/" + name:               {Data: other},
		"download/v1.0.0/checksums.txt":         {Data: checksums(good)},
		"swapped/download/v1.2.3/" + name:       {Data: other},
		"swapped/download/v1.2.3/checksums.txt": {Data: checksums(other)},
	}))
	defer releases.Close()

	// Install the setup action as a release has it, with a pinned version and checksums.
	if err := os.CopyFS(filepath.Join(w.home, "cdkd-action/setup"), os.DirFS(filepath.Join(root, "setup"))); err != nil {
		t.Fatal(err)
	}
	w.write(t, "cdkd-action/setup/VERSION", "1.2.3\n")
	w.write(t, "cdkd-action/setup/checksums.txt", string(checksums(good)))

	repo := w.repository(t, "alone")
	const success = "creates 1 in Alone"
	for _, tt := range []struct{ name, version, mirror, want string }{
		{"pinned release", "", "", success},
		{"latest release", "latest", "/", success},
		{"corrupt download", "v1.0.0", "", "does not match checksums.txt"},
		{"mirror differs from the pinned release", "", "/swapped", "does not match checksums.txt"},
		{"unknown version", "9.9.9", "", "Cannot download"},
		{"incomplete version", "v1", "", "Invalid version"},
	} {
		workflow := fmt.Appendf(nil, setupWorkflow, tt.version, releases.URL+tt.mirror)
		if err := os.WriteFile(filepath.Join(repo.dir, ".github/workflows/setup.yml"), workflow, 0o600); err != nil {
			t.Fatal(err)
		}
		log, err := w.act(t, repo, "setup.yml", "pull_request", pullRequest(7, "opened", repository))
		if (err == nil) != (tt.want == success) || !strings.Contains(log, tt.want) {
			t.Fatalf("%s: want %q, got %v\n%s", tt.name, tt.want, err, log)
		}
	}
	w.wantComment(t, 7, "Plan: 1 to create in `Alone`")
}
