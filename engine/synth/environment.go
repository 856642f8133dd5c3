package synth

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// EnvironmentOptions selects the environment variables that an app receives. Names may be
// path.Match patterns.
type EnvironmentOptions struct {
	// Keep lists variables to exempt from removal. Remove lists further variables to remove, and
	// takes precedence.
	Keep, Remove []string
	// NoCredentials removes the AWS credentials and the settings through which the app could obtain
	// any.
	NoCredentials bool
}

// workflow lists the GitHub Actions environment variables that an app does not receive: tokens,
// inputs, which may be secret, and the files that set the step's outputs and environment.
var workflow = []string{
	"INPUT_*", "STATE_*", "ACTIONS_*", "GITHUB_TOKEN", "GH_TOKEN",
	"GITHUB_OUTPUT", "GITHUB_ENV", "GITHUB_PATH", "GITHUB_STATE", "GITHUB_STEP_SUMMARY",
}

var credentials = []string{
	"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN",
	"AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN", "AWS_ROLE_SESSION_NAME",
	"AWS_CONTAINER_*", "AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "AWS_EC2_METADATA_DISABLED",
}

// Environment filters environ for an external program. In a workflow it removes the step's tokens
// and inputs.
func Environment(environ []string, opt EnvironmentOptions) []string {
	drop := opt.Remove
	var unless []string
	if slices.Contains(environ, "GITHUB_ACTIONS=true") {
		drop, unless = append(slices.Clone(workflow), drop...), opt.Keep
	}
	var env []string
	for _, v := range environ {
		name, _, _ := strings.Cut(v, "=")
		switch {
		case opt.NoCredentials && named(name, credentials):
		case named(name, drop) && (named(name, opt.Remove) || !named(name, unless)):
		default:
			env = append(env, v)
		}
	}
	if opt.NoCredentials {
		// Also disable instance metadata and the shared configuration files, where an AWS SDK looks
		// for credentials by default.
		env = append(env, "AWS_EC2_METADATA_DISABLED=true", "AWS_SHARED_CREDENTIALS_FILE="+os.DevNull, "AWS_CONFIG_FILE="+os.DevNull)
	}
	return env
}

// environment returns the environment of the app and its build command.
func (s *synthesis) environment() []string {
	env := Environment(s.Environ, s.Environment)
	for name, v := range s.Variables {
		env = append(without(env, name), name+"="+v)
	}
	for i, v := range env {
		if strings.HasPrefix(v, "PATH=") {
			env[i] = strings.Join(append([]string{v}, projectPrograms(s.Dir)...), string(filepath.ListSeparator))
		}
	}
	return env
}

// projectPrograms returns the directories that npx adds to PATH: node_modules/.bin in dir and in each
// of its parents. They need not exist, because a build command may install them.
func projectPrograms(dir string) (all []string) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil
	}
	for child := ""; dir != child; child, dir = dir, filepath.Dir(dir) {
		if !strings.ContainsRune(dir, filepath.ListSeparator) {
			all = append(all, filepath.Join(dir, "node_modules", ".bin"))
		}
	}
	return all
}

func named(name string, patterns []string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		ok, err := path.Match(p, name)
		return ok || (err != nil && p == name)
	})
}

// without removes the named variables from env.
func without(env []string, names ...string) []string {
	return slices.DeleteFunc(env, func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return slices.Contains(names, name)
	})
}
