package cli

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/org/cdkd-action/engine/synth"
)

// The runner mounts the workspace, RUNNER_TEMP and HOME below /github in a Docker action's container.
// It translates the host's paths in inputs, but not the container's paths in outputs.

// inContainer reports whether the program runs as a Docker action, whose paths are not the host's.
func (s *step) inContainer() bool {
	return strings.HasSuffix(s.surface.Getenv("GITHUB_WORKSPACE"), "/github/workspace")
}

// vanishes reports whether a file would be deleted with the container.
func (s *step) vanishes(path string) bool {
	return s.inContainer() && relativeTo(filepath.Dir(s.surface.Getenv("GITHUB_WORKSPACE")), path) == ""
}

// otherMounts returns the runner's directories in the container, other than the workspace.
func (s *step) otherMounts() (dirs []string) {
	for _, name := range []string{"RUNNER_TEMP", "HOME"} {
		dir := s.surface.Getenv(name)
		if _, err := os.Stat(dir); err == nil && s.inContainer() && !s.vanishes(dir) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// forLaterSteps returns a path in the form that steps outside the container can open. If it is in the
// workspace, it starts with prefix and is relative to the workspace.
func (s *step) forLaterSteps(prefix, path string) string {
	if within := relativeTo(s.surface.Getenv("GITHUB_WORKSPACE"), path); s.inContainer() && within != "" {
		return prefix + within
	}
	return path
}

// workspacePrefix starts the output assembly. To other programs it means the same as "./". It tells
// the input app that the path is not relative to working-directory, which may have its own cdk.out.
const workspacePrefix = ".//"

// expandAssemblyOutput makes a value of the output assembly absolute, and returns any other app as it is.
func (s *step) expandAssemblyOutput(app string) string {
	if within, isOutput := strings.CutPrefix(app, workspacePrefix); isOutput {
		if _, err := os.Stat(s.inWorkspace(within)); err == nil && s.surface.Getenv("GITHUB_WORKSPACE") != "" {
			return s.inWorkspace(within)
		}
	}
	return app
}

// resolveApp selects the app from the input, the environment or cdk.json.
func (s *step) resolveApp() (synth.App, error) { return s.resolveAppIn(s.project) }

func (s *step) resolveAppIn(project *synth.Project) (synth.App, error) {
	return project.Resolve(s.expandAssemblyOutput(s.in.App), s.expandAssemblyOutput(s.surface.Getenv("CDKD_APP")))
}

// givenAssembly returns the directory of the app, or "" if the app is not an existing assembly.
func (s *step) givenAssembly() string {
	project := cmp.Or(s.project, &synth.Project{Dir: s.in.WorkingDirectory}) // a run may end before it reads cdk.json
	app, _ := s.resolveAppIn(project)                                        // a missing app is no assembly
	return app.Assembly
}
