package cli

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/org/cdkd-action/ci"
)

func TestJobLogIsPrivateOnlyInPrivateRepository(t *testing.T) {
	file := filepath.Join(t.TempDir(), "event.json")
	for _, c := range []struct {
		actions, event string
		want           bool
	}{
		{"true", `{"repository": {"private": true}}`, true},
		{"true", `{"repository": {"private": false}, "pull_request": {"head": {"repo": {"private": true}}}}`, false},
		{"true", `{}`, false},
		{"", `{"repository": {"private": true}}`, false}, // outside a workflow, output that is not a terminal is not private
	} {
		if err := os.WriteFile(file, []byte(c.event), 0o600); err != nil {
			t.Fatal(err)
		}
		s := &step{surface: ci.New([]string{"GITHUB_ACTIONS=" + c.actions, "GITHUB_EVENT_PATH=" + file}, io.Discard, io.Discard)}
		if s.logIsPrivate() != c.want {
			t.Errorf("%+v: got %t", c, !c.want)
		}
	}
}
