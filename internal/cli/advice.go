package cli

import (
	"os"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
)

// appFlags returns the flags that a suggested command needs to read the same app and account. In a workflow,
// suggestions appear in pull request comments, so values that could contain a secret are omitted.
func (s *step) appFlags() (flags [][2]string) {
	add := func(flag, value string, wanted bool) {
		if wanted && value != "" {
			flags = append(flags, [2]string{flag, value})
		}
	}
	in, public := s.in, s.surface.InStep()
	add("--app", in.App, !public || !strings.Contains(in.App, " "))
	add("--working-directory", in.WorkingDirectory, in.WorkingDirectory != ".")
	for _, entry := range in.Context {
		if key, _, _ := strings.Cut(entry, "="); public {
			entry = key + "=VALUE"
		}
		add("--context", entry, true)
	}
	add("--override-file", in.OverrideFile, true)
	add("--region", in.Region, true)
	add("--behavior-version", strconv.Itoa(in.BehaviorVersion), s.explicit("behavior-version"))
	add("--profile", os.Getenv("AWS_PROFILE"), s.explicit("profile"))
	return flags
}

// stateInputs returns only the flags that select the state bucket and prefix. They complete a
// suggested command that needs a different IAM role than this run has. An empty account means the
// caller's account.
func (s *step) stateInputs(account string) (in advice.Inputs) {
	if s.in.StateBucket != "" && account == "" {
		in.State = append(in.State, [2]string{"--state-bucket", s.in.StateBucket})
	}
	if s.in.StatePrefix != state.DefaultPrefix {
		in.State = append(in.State, [2]string{"--state-prefix", s.in.StatePrefix})
	}
	return in
}

// remedy returns the advice for an error that belongs to no stack.
func (s *step) remedy(err error) string {
	// Aim adds this run's flags, such as its role, to the commands that the advice suggests. Skip
	// it if there is no engine yet, or if the run has several accounts and the failing one is
	// unknown.
	if s.engine == nil || len(s.in.RoleARNs) > 1 {
		return engine.Remedy(err)
	}
	return s.engine.Aim(engine.Remedy(err))
}
