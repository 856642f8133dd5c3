package actionrunner

import (
	"maps"
	"strings"
	"time"
)

// A Conclusion is a step's final status on GitHub: success, failure or cancelled.
type Conclusion string

// The conclusions of a step that ran.
const (
	Success   Conclusion = "success"
	Failure   Conclusion = "failure"
	Cancelled Conclusion = "cancelled"
)

// A Result is the runner's view of a finished step.
type Result struct {
	// ExitCode is the container's exit code, as the docker client reports it, or -1 if the client
	// was killed.
	ExitCode int
	// Conclusion is Cancelled for a step that was cancelled, whatever it exited
	// with.
	Conclusion Conclusion

	Outputs, State, Env map[string]string
	Path                []string
	Summary             string
	Annotations         []Annotation
	Log                 string // masked values appear as ***

	// Faults lists the errors in files that the step wrote, such as a malformed GITHUB_OUTPUT. Any
	// of them fails the step.
	Faults []string

	// Took is the total duration, and CancelTook the time from the first signal to the end.
	Took, CancelTook time.Duration
}

func (s *Step) result() (*Result, error) {
	log := s.Log()
	printed := readCommands(log)
	r := &Result{
		ExitCode:    s.client.ProcessState.ExitCode(),
		Outputs:     printed.outputs,
		State:       printed.state,
		Env:         map[string]string{},
		Annotations: printed.annotations,
		Log:         printed.masked(log),
		Took:        s.ended.Sub(s.started),
	}
	// An oversized step summary produces an error annotation, but does not fail the step.
	summary, err := readSummary(s.files["GITHUB_STEP_SUMMARY"])
	if err != nil {
		r.Annotations = append(r.Annotations, Annotation{Level: "error", Message: err.Error()})
	}
	r.Summary = printed.masked(summary)
	for variable, into := range map[string]map[string]string{
		"GITHUB_OUTPUT": r.Outputs, "GITHUB_STATE": r.State, "GITHUB_ENV": r.Env,
	} {
		pairs, err := readPairs(s.files[variable])
		if err != nil {
			r.Faults = append(r.Faults, variable+": "+err.Error())
		}
		for _, p := range pairs {
			into[p.name] = p.value
		}
	}
	if _, ok := r.Env["NODE_OPTIONS"]; ok {
		delete(r.Env, "NODE_OPTIONS")
		r.Faults = append(r.Faults, "GITHUB_ENV: NODE_OPTIONS cannot be set")
	}
	path, err := readFile(s.files["GITHUB_PATH"])
	if err != nil {
		return nil, err
	}
	r.Path = strings.Fields(path)

	switch {
	case !s.cancelled.IsZero():
		r.Conclusion, r.CancelTook = Cancelled, s.ended.Sub(s.cancelled)
		if s.timedOut {
			r.Conclusion = Failure
		}
	case r.ExitCode != 0 || len(r.Faults) > 0:
		r.Conclusion = Failure
	default:
		r.Conclusion = Success
	}
	return r, nil
}

// Post returns the action's post step, with the values that this step saved in GITHUB_STATE. It
// returns false if the action has no post step.
func (r *Result) Post(use Use) (Use, bool) {
	if use.Action.Runs.PostEntrypoint == "" {
		return Use{}, false
	}
	use.Entrypoint = use.Action.Runs.PostEntrypoint
	use.State = maps.Clone(r.State)
	return use, true
}
