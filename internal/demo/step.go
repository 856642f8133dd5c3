package demo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// A want is a step's expected result. Any other result fails the demo.
type want struct {
	exit    int
	outcome string // "" accepts any outcome
}

// A stepResult is a step's actual result.
type stepResult struct {
	exit     int
	outputs  map[string]string
	requests int // number of AWS requests
	log      string
	err      error
}

// A runningStep is a workflow step whose process has been started.
type runningStep struct {
	s       *show
	cmd     *exec.Cmd
	outputs string
	before  int
	log     strings.Builder // empty in verbose mode, which prints the log directly
	copied  sync.WaitGroup
}

// step runs the program as a workflow step and checks how it ends.
func (s *show) step(ctx context.Context, w want, command, app string, stacks ...string) (stepResult, error) {
	r, err := s.start(ctx, command, app, stacks...)
	if err != nil {
		return stepResult{}, err
	}
	return s.check(r.wait(), w)
}

func (s *show) check(e stepResult, w want) (stepResult, error) {
	err := e.err
	if err == nil && (e.exit != w.exit || w.outcome != "" && e.outputs["outcome"] != w.outcome) {
		fmt.Fprint(s.out, e.log)
		err = fmt.Errorf("unexpected result: exit code %d, outcome %q", e.exit, e.outputs["outcome"])
	}
	return e, err
}

// start starts the program with the environment and files that a runner provides.
func (s *show) start(ctx context.Context, command, app string, stacks ...string) (*runningStep, error) {
	files, err := os.MkdirTemp(s.dir, "step-")
	if err != nil {
		return nil, err
	}
	event := filepath.Join(files, "event.json")
	if err := os.WriteFile(event, []byte(s.github.event()), 0o600); err != nil {
		return nil, err
	}
	r := &runningStep{s: s, outputs: filepath.Join(files, "output"), before: len(s.aws.Log())}
	for _, f := range []string{"output", "summary", "state"} {
		if err := os.WriteFile(filepath.Join(files, f), nil, 0o600); err != nil {
			return nil, err
		}
	}
	env, selection := []string{"INPUT_ALL=true"}, "--all"
	if len(stacks) > 0 {
		env, selection = []string{"INPUT_STACKS=" + strings.Join(stacks, "\n")}, strings.Join(stacks, " ")
	}
	if command == "destroy" {
		env = append(env, "INPUT_YES=true")
	}
	name := "push"
	if command == "diff" {
		name = "pull_request"
	}
	r.cmd = exec.CommandContext(ctx, s.program, "action")
	r.cmd.Env = append(append(s.aws.Env(),
		"PATH="+os.Getenv("PATH"), "HOME="+files,
		"GITHUB_ACTIONS=true", "CI=true", "GITHUB_EVENT_NAME="+name, "GITHUB_EVENT_PATH="+event,
		"GITHUB_REPOSITORY="+repository, "GITHUB_SERVER_URL=https://github.com", "GITHUB_API_URL="+s.github.url(),
		"GITHUB_RUN_ID=1000", "GITHUB_RUN_ATTEMPT=1",
		"GITHUB_OUTPUT="+r.outputs, "GITHUB_STEP_SUMMARY="+filepath.Join(files, "summary"), "GITHUB_STATE="+filepath.Join(files, "state"),
		"INPUT_COMMAND="+command, "INPUT_APP="+s.app(app),
		"INPUT_STATE-BUCKET="+bucket, "INPUT_GITHUB-TOKEN=ghs_demo",
	), env...)
	pipe, err := r.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	r.cmd.Stderr = r.cmd.Stdout
	s.say("$ cdkd-action %s %s --app %s", command, selection, app)
	s.aws.Settle()
	if err := r.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", s.program, err)
	}
	var log io.Writer = &r.log
	if s.verbose {
		log = s.out
	}
	r.copied.Go(func() {
		lines := bufio.NewScanner(pipe)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			if line := lines.Text(); !forRunner(line) {
				fmt.Fprintln(log, "     "+line)
			}
		}
	})
	return r, nil
}

// forRunner reports whether a line is a workflow command that the runner hides from the log.
func forRunner(line string) bool {
	return strings.HasPrefix(line, "::stop-commands::") || strings.HasPrefix(line, "::add-mask::") ||
		strings.HasPrefix(line, "::") && strings.HasSuffix(line, "::")
}

// wait waits for the step to end.
func (r *runningStep) wait() stepResult {
	r.copied.Wait()
	err := r.cmd.Wait()
	if failed := (*exec.ExitError)(nil); err != nil && !errors.As(err, &failed) {
		return stepResult{err: fmt.Errorf("run %s: %w", r.s.program, err)}
	}
	e := stepResult{exit: r.cmd.ProcessState.ExitCode(), outputs: map[string]string{}, requests: len(r.s.aws.Log()) - r.before, log: r.log.String()}
	text, err := os.ReadFile(r.outputs)
	if err != nil {
		e.err = err
		return e
	}
	e.outputs = parseOutputs(string(text))
	return e
}

// parseOutputs reads the output file as the runner does: name<<DELIMITER, the
// value's lines, DELIMITER.
func parseOutputs(text string) map[string]string {
	outputs := map[string]string{}
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); i++ {
		name, delimiter, ok := strings.Cut(lines[i], "<<")
		if !ok {
			continue
		}
		var v []string
		for i++; i < len(lines) && lines[i] != delimiter; i++ {
			v = append(v, lines[i])
		}
		outputs[name] = strings.Join(v, "\n")
	}
	return outputs
}
