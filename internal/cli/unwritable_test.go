package cli

import (
	"path/filepath"
	"strings"
	"testing"
)

// A step still deploys if GITHUB_OUTPUT and the runner's other files are unwritable. It warns only
// once per file, because GitHub limits the number of annotations.
func TestDeploySucceedsIfGitHubOutputFilesAreUnwritable(t *testing.T) {
	p := newSignalled(t)
	for _, name := range []string{"GITHUB_OUTPUT", "GITHUB_STATE", "GITHUB_STEP_SUMMARY"} {
		p.cmd.Env = append(p.cmd.Env, name+"="+filepath.Join(p.dir, "missing", name))
	}
	p.start()
	p.wantExit(0)
	p.wantNoLock()
	for _, name := range []string{"GITHUB_OUTPUT", "GITHUB_STATE"} {
		if n := strings.Count(p.out.String(), "errors writing to "+name); n != 1 {
			t.Errorf("%d warnings about %s, want one:\n%s", n, name, p.out.String())
		}
	}
	if n := strings.Count(p.out.String(), "::warning"); n != 3 {
		t.Errorf("%d warnings, want one for each file:\n%s", n, p.out.String())
	}
}
