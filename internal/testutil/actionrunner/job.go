package actionrunner

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/google/uuid"
)

// A Job holds the directories that a job's steps share and that are mounted into a container
// action.
type Job struct {
	// Workspace is where the repository is checked out.
	Workspace string
	// Temp is RUNNER_TEMP, which also holds the runner's own directories.
	Temp string
}

// NewJob creates a job's directories in dir.
func NewJob(dir string) (*Job, error) {
	j := &Job{Workspace: filepath.Join(dir, "work", "repo", "repo"), Temp: filepath.Join(dir, "work", "_temp")}
	for _, d := range []string{j.Workspace, j.home(), j.workflow(), j.fileCommands()} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return nil, fmt.Errorf("lay out the job: %w", err)
		}
	}
	return j, nil
}

func (j *Job) home() string         { return filepath.Join(j.Temp, "_github_home") }
func (j *Job) workflow() string     { return filepath.Join(j.Temp, "_github_workflow") }
func (j *Job) fileCommands() string { return filepath.Join(j.Temp, "_runner_file_commands") }

// A Use is a step of a workflow that uses a container action.
type Use struct {
	Action *Action
	Image  string
	With   map[string]string
	// Env holds the step's environment and the run's context variables, such as GITHUB_REPOSITORY
	// and RUNNER_ARCH.
	Env   map[string]string
	Event string // the JSON at GITHUB_EVENT_PATH; "" for {}
	Token string // the value of ${{ github.token }}
	// Network is the Docker network of a job with a container or services; "" for the default
	// bridge.
	Network string
	// Entrypoint overrides the image's entrypoint, and State holds the values that the main step
	// saved. Both are for the post step.
	Entrypoint string
	State      map[string]string
}

// A Step is a running container action.
type Step struct {
	// Container is the name of the container.
	Container string

	// files maps variables such as GITHUB_OUTPUT to their files' paths on the host.
	files   map[string]string
	client  *exec.Cmd
	output  *os.File
	started time.Time
	done    chan struct{}
	ended   time.Time

	cancelled time.Time // zero if not cancelled
	timedOut  bool
}

func (s *Step) markCancelled() { s.cancelled = time.Now() }

// Started is when the docker client was started.
func (s *Step) Started() time.Time { return s.started }

// Cancelled is when the first signal was sent.
func (s *Step) Cancelled() time.Time { return s.cancelled }

// fileCommands lists the files that a step may write. It maps each file's environment variable to
// the file name prefix that GitHub's runner uses.
var fileCommands = map[string]string{
	"GITHUB_OUTPUT":       "set_output_",
	"GITHUB_STATE":        "save_state_",
	"GITHUB_ENV":          "set_env_",
	"GITHUB_PATH":         "add_path_",
	"GITHUB_STEP_SUMMARY": "step_summary_",
}

// Start starts the step without waiting for it. Use [Step.Cancel] to stop it.
func (j *Job) Start(use Use) (*Step, error) {
	id := uuid.NewString()
	s := &Step{
		Container: strings.NewReplacer(":", "", "/", "", "-", "", "@", "").Replace(use.Image) + "_" + id[:6],
		files:     map[string]string{},
		done:      make(chan struct{}),
	}
	env := use.Action.inputs(use.With, use.Token)
	maps.Copy(env, use.Env)
	for name, value := range use.State {
		env["STATE_"+name] = value
	}
	for variable, prefix := range fileCommands {
		s.files[variable] = filepath.Join(j.fileCommands(), prefix+id)
		if err := os.WriteFile(s.files[variable], nil, 0o644); err != nil {
			return nil, fmt.Errorf("make the files of the step: %w", err)
		}
		env[variable] = "/github/file_commands/" + prefix + id
	}
	event := use.Event
	if event == "" {
		event = "{}"
	}
	if err := os.WriteFile(filepath.Join(j.workflow(), "event.json"), []byte(event), 0o644); err != nil {
		return nil, fmt.Errorf("write the event: %w", err)
	}
	env["GITHUB_EVENT_PATH"] = "/github/workflow/event.json"
	env["GITHUB_WORKSPACE"] = "/github/workspace"
	env["RUNNER_TEMP"] = "/github/runner_temp"
	env["HOME"] = "/github/home"

	output, err := os.Create(filepath.Join(j.Temp, "log_"+id))
	if err != nil {
		return nil, fmt.Errorf("make the log of the step: %w", err)
	}
	s.output = output
	s.client = exec.Command("docker", j.arguments(s.Container, env, use)...)
	s.client.Env = []string{"PATH=" + os.Getenv("PATH")}
	if host := os.Getenv("DOCKER_HOST"); host != "" {
		s.client.Env = append(s.client.Env, "DOCKER_HOST="+host)
	}
	for name, value := range env {
		s.client.Env = append(s.client.Env, name+"="+value)
	}
	s.client.Stdout, s.client.Stderr = output, output
	// Use a separate process group, so that a Ctrl-C for the test does not reach the client.
	s.client.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}

	s.started = time.Now()
	if err := s.client.Start(); err != nil {
		output.Close()
		return nil, fmt.Errorf("start the docker client: %w", err)
	}
	go func() {
		defer close(s.done)
		s.client.Wait() // the result is in ProcessState
		s.ended = time.Now()
		output.Close()
	}()
	return s, nil
}

// arguments returns the arguments that GitHub's runner passes to docker, in the same order. Like
// the runner, it does not pass --init, --tty, --interactive or --user.
func (j *Job) arguments(name string, env map[string]string, use Use) []string {
	label := sha256.Sum256([]byte(j.Temp))
	args := []string{
		"run",
		"--name", name,
		"--label", hex.EncodeToString(label[:3]),
		"--workdir", "/github/workspace",
		"--rm",
	}
	for _, variable := range slices.Sorted(maps.Keys(env)) {
		args = append(args, "-e", variable)
	}
	args = append(args, "-e", "GITHUB_ACTIONS=true")
	if env["CI"] == "" {
		args = append(args, "-e", "CI=true")
	}
	entrypoint := use.Entrypoint
	if entrypoint == "" {
		entrypoint = use.Action.Runs.Entrypoint
	}
	if entrypoint != "" {
		args = append(args, "--entrypoint", entrypoint)
	}
	if use.Network != "" {
		args = append(args, "--network", use.Network)
	}
	args = append(args,
		"-v", socket()+":/var/run/docker.sock",
		"-v", j.Temp+":/github/runner_temp",
		"-v", j.home()+":/github/home",
		"-v", j.workflow()+":/github/workflow",
		"-v", j.fileCommands()+":/github/file_commands",
		"-v", j.Workspace+":/github/workspace",
		use.Image)
	return append(args, use.Action.Runs.Args...)
}

// socket returns the Docker socket: the one in DOCKER_HOST, or the default.
func socket() string {
	if path, ok := strings.CutPrefix(os.Getenv("DOCKER_HOST"), "unix://"); ok {
		return path
	}
	return "/var/run/docker.sock"
}

// The runner's delays between cancellation signals.
const (
	sigtermDelay = 7500 * time.Millisecond
	sigkillDelay = 2500 * time.Millisecond
)

// Cancel cancels the step and waits for the docker client to exit, at most ten seconds. The
// container may outlive it.
func (s *Step) Cancel() {
	s.markCancelled()
	for _, stage := range []struct {
		signal syscall.Signal
		wait   time.Duration
	}{{syscall.SIGINT, sigtermDelay}, {syscall.SIGTERM, sigkillDelay}} {
		s.client.Process.Signal(stage.signal)
		select {
		case <-s.done:
			return
		case <-time.After(stage.wait):
		}
	}
	s.client.Process.Kill()
	<-s.done
}

// Wait waits for the step and returns its result. If ctx ends first, it kills the client.
func (s *Step) Wait(ctx context.Context) (*Result, error) {
	select {
	case <-s.done:
		return s.result()
	case <-ctx.Done():
		s.client.Process.Kill()
		<-s.done
		return nil, fmt.Errorf("wait for %s: %w", s.Container, ctx.Err())
	}
}

// AwaitLog waits until the step prints text. It fails if the step ends first.
func (s *Step) AwaitLog(ctx context.Context, text string) error {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for ended := false; ; {
		if strings.Contains(s.Log(), text) {
			return nil
		}
		if ended {
			return fmt.Errorf("%s ended without printing %q:\n%s", s.Container, text, s.Log())
		}
		select {
		case <-tick.C:
		case <-s.done:
			ended = true
		case <-ctx.Done():
			return fmt.Errorf("%s did not print %q: %w\n%s", s.Container, text, ctx.Err(), s.Log())
		}
	}
}

// Log returns what the step printed so far.
func (s *Step) Log() string {
	text, err := os.ReadFile(s.output.Name())
	if err != nil {
		return err.Error()
	}
	return string(text)
}
