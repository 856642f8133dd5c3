package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/synth"
)

// resolveCDKSettings applies the outputsFile, requireApproval and profile settings of cdk.json, as
// the cdk CLI does. It changes only inputs that the user did not set.
func (s *step) resolveCDKSettings() error {
	in, project := s.in, s.project
	if project.OutputsFile != "" && !s.explicit("outputs-file") && in.Command == ci.Deploy && !in.DryRun {
		in.OutputsFile = project.OutputsFile
	}
	if mode := ci.ApprovalMode(project.RequireApproval); mode != "" && !s.explicit("require-approval") && in.Command == ci.Deploy {
		if mode != ci.ApprovalNever && mode != ci.ApprovalBroadening && mode != ci.ApprovalAnyChange && mode != ci.ApprovalDestructive {
			return &engine.InputError{What: fmt.Sprintf("cdk.json: invalid requireApproval %q", mode), Next: "use never, broadening, destructive or any-change"}
		}
		in.RequireApproval = mode
	}
	if !s.switchesProfile(project) || s.skipsProfile() {
		return nil
	}
	return s.useProfile(project.Profile)
}

// skipsProfile reports whether a step without credentials goes on although the runner lacks the profile of
// cdk.json. It does if it lists an assembly or compares it with base-app, because neither needs AWS.
func (s *step) skipsProfile() bool {
	if !s.switchesProfile(s.project) || !s.surface.InStep() || s.givenCredentials() {
		return false
	}
	app, _ := s.resolveApp() // the command reports this error later
	readsOnlyFiles := s.runs(ci.List) || (s.runs(ci.Diff) && s.in.BaseApp != "")
	return readsOnlyFiles && app.Assembly != "" && lacksProfile(s.project.Profile)
}

func lacksProfile(name string) bool {
	_, err := config.LoadDefaultConfig(context.Background(), config.WithSharedConfigProfile(name))
	_, missing := errors.AsType[config.SharedConfigProfileNotExistError](err)
	return missing
}

// switchesProfile reports whether a project's profile would replace the current credentials.
func (s *step) switchesProfile(project *synth.Project) bool {
	overridden := s.explicit("profile") || len(s.in.RoleARNs) > 0
	inUse := os.Getenv("AWS_PROFILE") == project.Profile && os.Getenv("AWS_ACCESS_KEY_ID") == ""
	return project.Profile != "" && !overridden && !inUse
}

func (s *step) explicit(input string) bool { return slices.Contains(s.in.Explicit, input) }

// useProfile selects a profile for this process and the app. As in cdk, it
// overrides credentials in the environment.
func (s *step) useProfile(name string) error {
	s.log.Info().Msgf("using profile %q from cdk.json", name)
	err := os.Setenv("AWS_PROFILE", name)
	for _, variable := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_WEB_IDENTITY_TOKEN_FILE"} {
		err = errors.Join(err, os.Unsetenv(variable))
	}
	return err
}
