package scaffold

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

// A runner runs the scripts of generated jobs, each job in a new copy of a repository and without
// npm's downloads. Of the actions, it emulates only actions/cache, with tar as that action does.
type runner struct {
	t                       testing.TB
	source, home, workspace string
	caches                  string   // has an archive for each key
	env                     []string // of every script

	contexts map[string]string
	paths    []string
	cpu      time.Duration // of the current step
	result   jobResult
}

type jobResult struct {
	scripts        string // the text of those that ran
	usedCache      bool
	install, synth time.Duration // CPU time before and of the step Synthesize
}

type jobStep struct {
	ID, Name, Uses, If, Run string
	Dir                     string `yaml:"working-directory"`
	With, Env               map[string]string
}

func newRunner(t testing.TB, source string, env ...string) *runner {
	home := filepath.Join(t.TempDir(), "home")
	r := &runner{t: t, source: source, home: home, workspace: filepath.Join(home, "work"), caches: t.TempDir()}
	r.env = slices.Concat(os.Environ(), env, []string{
		"npm_config_cache=" + home + "/.npm", "npm_config_update_notifier=false", "CI=true", "RUNNER_TEMP=" + home, "GITHUB_PATH=" + home + "/path",
	})
	return r
}

func (r *runner) checkOut() {
	check(r.t, os.RemoveAll(r.home))
	check(r.t, os.CopyFS(r.workspace, os.DirFS(r.source)))
	r.paths, r.result = []string{os.Getenv("PATH")}, jobResult{}
}

// run runs a job for an event. It skips the step Synthesize unless synthesize is set.
func (r *runner) run(workflow, job, event string, synthesize bool) jobResult {
	r.t.Helper()
	var file struct {
		Env  map[string]string
		Jobs map[string]struct{ Steps []jobStep }
	}
	check(r.t, yaml.Unmarshal([]byte(workflow), &file))
	if len(file.Jobs[job].Steps) == 0 {
		r.t.Fatalf("found no job %s in:\n%s", job, workflow)
	}
	r.checkOut()
	r.contexts = map[string]string{"github.event_name": event, "github.event.number": "1"}
	for _, step := range file.Jobs[job].Steps {
		outcome := "steps." + step.ID + ".outcome"
		if r.contexts[outcome] = "skipped"; !r.holds(step.If) || step.Name == "Synthesize" && !synthesize {
			continue
		}
		r.contexts[outcome], r.cpu = "success", 0
		switch action, _, _ := strings.Cut(step.Uses, "@"); action {
		case "":
			r.script(step, file.Env)
		case "actions/cache":
			r.restore(step)
			defer r.save(step)
		case "actions/cache/restore":
			r.restore(step)
		case "actions/cache/save":
			r.save(step)
		}
		if step.Name == "Synthesize" {
			r.result.synth += r.cpu
		} else {
			r.result.install += r.cpu
		}
	}
	return r.result
}

// holds evaluates comparisons that are joined by only && or only ||.
func (r *runner) holds(condition string) bool {
	comparisons := regexp.MustCompile(`(\S+) ([=!])= '(.*?)'`).FindAllStringSubmatch(condition, -1)
	isTrue := func(m []string) bool { return (r.contexts[m[1]] == m[3]) == (m[2] == "=") }
	if strings.Contains(condition, "||") {
		return slices.ContainsFunc(comparisons, isTrue)
	}
	return !slices.ContainsFunc(comparisons, func(m []string) bool { return !isTrue(m) })
}

func (r *runner) expand(text string) string {
	return regexp.MustCompile(`\$\{\{ .*? }}`).ReplaceAllStringFunc(text, func(expression string) string {
		expression = strings.Trim(expression, "${ }")
		files, isHash := strings.CutPrefix(expression, "hashFiles(")
		if !isHash {
			return r.contexts[expression]
		}
		hash := sha256.New()
		for file := range strings.SplitSeq(files, ",") {
			text, _ := os.ReadFile(filepath.Join(r.workspace, strings.Trim(file, " ')"))) // hashFiles ignores a missing file
			hash.Write(text)
		}
		return fmt.Sprintf("%x", hash.Sum(nil))
	})
}

func (r *runner) script(step jobStep, workflowEnv map[string]string) {
	r.t.Helper()
	var env []string
	for _, variables := range []map[string]string{workflowEnv, step.Env} {
		for name, text := range variables {
			env = append(env, name+"="+r.expand(text))
		}
	}
	r.result.scripts += step.Run
	r.shell(step.Dir, step.Run, env...)
	added, _ := os.ReadFile(r.home + "/path") // absent until a step adds a directory
	r.paths = append(strings.Fields(string(added)), os.Getenv("PATH"))
}

func (r *runner) shell(dir, script string, env ...string) string {
	r.t.Helper()
	cmd := exec.CommandContext(r.t.Context(), "bash", "-ec", script)
	cmd.Dir, cmd.Env = filepath.Join(r.workspace, dir), slices.Concat(r.env, env, []string{"PATH=" + strings.Join(r.paths, ":")})
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	r.cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return string(out)
}

func (r *runner) archive(step jobStep) (file string, exists bool) {
	r.result.usedCache = true
	file = filepath.Join(r.caches, r.expand(step.With["key"])+".tar.zst")
	if _, err := exec.LookPath("zstd"); err != nil {
		file = strings.TrimSuffix(file, "zst") + "gz"
	}
	_, err := os.Stat(file)
	return file, err == nil
}

func (r *runner) restore(step jobStep) {
	r.contexts["steps."+step.ID+".outputs.cache-primary-key"] = r.expand(step.With["key"])
	if file, exists := r.archive(step); exists {
		r.contexts["steps."+step.ID+".outputs.cache-hit"] = "true"
		if step.With["lookup-only"] != "true" {
			r.shell(".", `tar -xPf "$FILE"`, "FILE="+file)
		}
	}
}

func (r *runner) save(step jobStep) {
	if file, exists := r.archive(step); !exists {
		r.shell(".", `tar --posix -caPf "$FILE" $PATHS`, "FILE="+file, "PATHS="+strings.ReplaceAll(step.With["path"], "~", r.home))
	}
}

// files returns the mode and text of each file below a directory of the workspace.
func (r *runner) files(dir string) map[string]string {
	all, root := map[string]string{}, os.DirFS(filepath.Join(r.workspace, dir))
	check(r.t, fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		text, _ := fs.ReadFile(root, name) // a link to a directory has no text
		all[name] = info.Mode().String() + "\n" + string(text)
		return nil
	}))
	return all
}
