package cli

import (
	"io/fs"
	"os"
	"strings"

	"github.com/org/cdkd-action/ci"
)

// noteUnmergedWorkflows warns of the files that init --update wrote beside edited ones, and that GitHub ignores.
func noteUnmergedWorkflows(s *step) {
	workspace := s.surface.Getenv("GITHUB_WORKSPACE")
	if workspace == "" {
		return
	}
	files, _ := fs.Glob(os.DirFS(workspace), ".github/workflows/cdkd-*.yml.new") // fails only for a malformed pattern
	for _, file := range files {
		s.noteOmission(ci.Annotation{
			Title: "Unfinished update",
			Message: "GitHub does not run " + file + ", so a new environment may have no job; copy your edits into it, and move it over " +
				strings.TrimSuffix(file, ".new"),
		})
	}
}
