package synth

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/org/cdkd-action/internal/aws/lookup"
	"github.com/org/cdkd-action/internal/userfile"
)

// A NoAppError means that no app is configured, or that its directory is invalid.
type NoAppError struct {
	Dir string
	Err error // the problem with the directory, if any
}

func (e *NoAppError) Error() string {
	if errors.Is(e.Err, fs.ErrNotExist) {
		return fmt.Sprintf("the working directory %s does not exist", e.Dir)
	}
	if e.Err != nil {
		return fmt.Sprintf("cannot run the app in %s: %v", e.Dir, e.Err)
	}
	if e.Dir == "." {
		return "no app is configured in the current directory"
	}
	return "no app is configured in " + e.Dir
}

func (e *NoAppError) Unwrap() error { return e.Err }

// Remedy returns advice for the user.
func (e *NoAppError) Remedy() string {
	if e.Err != nil && !filepath.IsAbs(e.Dir) {
		return "working-directory is relative to the current directory; set it to the directory that contains cdk.json, or omit it if you are already there"
	}
	if e.Err != nil {
		return "set working-directory to the directory that contains cdk.json"
	}
	return "if cdk.json is in another directory, set working-directory to it. If not, specify the app's command or cloud assembly directory with the input app, the variable CDKD_APP, or app in cdk.json"
}

// A FileError reports an unusable cdk.json, ~/.cdk.json or cdk.context.json.
type FileError struct {
	File string
	Err  error
}

func (e *FileError) Error() string { return fmt.Sprintf("read %s: %v", e.File, e.Err) }

func (e *FileError) Unwrap() error { return e.Err }

// Remedy returns advice for the user.
func (e *FileError) Remedy() string {
	return userfile.Remedy(e.Err, "fix the file; it must be JSON, without comments or trailing commas")
}

// A NoProgramError means that the program needed to run the app is missing: a shell, or node for a
// script.
type NoProgramError struct {
	Program, Command string
	Declared         bool // as in [AppError]
}

func (e *NoProgramError) Error() string {
	return fmt.Sprintf("run the app %q: %s not found in PATH", e.Command, e.Program)
}

// Remedy returns advice for the user.
func (e *NoProgramError) Remedy() string { return synthesizeEarlier(e.Declared) }

func synthesizeEarlier(declared bool) string {
	if declared {
		return "run the synth action in an earlier step and set app to cdk.out"
	}
	return "run `npx cdk synth` in an earlier step and set app to cdk.out"
}

// notFound is the shell's exit status for "command not found".
const notFound = 127

// An AppError means that the app failed.
type AppError struct {
	Command, Dir string
	Code         int    // -1 if a signal ended the app
	Status       string // the exit status as text
	Stderr       string // the last lines, with credentials masked
	// BindMount is true if the app failed because Docker bundling needed a bind mount while
	// [Options.NoBindMounts] was set.
	BindMount bool
	// NoRegion is true if the app ran without CDK_DEFAULT_REGION.
	NoRegion bool
	// Declared is true if the app ran for a declared environment, which the cdk CLI would not reproduce.
	Declared bool
}

func (e *AppError) Error() string {
	if e.BindMount {
		return "the app uses Docker bundling, which cannot mount files from inside the Action's container"
	}
	text := fmt.Sprintf("the app %q in %s failed: %s", e.Command, e.Dir, e.Status)
	if e.Stderr != "" {
		text += "\n" + e.Stderr
	}
	return text
}

// Remedy returns advice for the user.
func (e *AppError) Remedy() string {
	if e.BindMount {
		return synthesizeEarlier(e.Declared)
	}
	if e.Code == notFound {
		return "install the app's dependencies before this step, for example with npm ci; " +
			"if its language is not installed here, " + synthesizeEarlier(e.Declared)
	}
	remedy := "fix the app; run `npx cdk synth` to reproduce the error"
	if e.Declared {
		remedy = "fix the app, or the environment's settings in cdkd-environments.json"
	}
	if e.NoRegion { // the cdk CLI would pass us-east-1, and so may succeed
		remedy += ". If the app reads CDK_DEFAULT_REGION, set the region input or AWS_REGION"
	}
	return remedy
}

// A TimeoutError means that the app did not finish in time.
type TimeoutError struct {
	Command, Dir string
	After        time.Duration
}

func (e *TimeoutError) Error() string {
	return fmt.Sprintf("the app %q in %s did not finish within %s and was stopped", e.Command, e.Dir, e.After)
}

// Remedy returns advice for the user.
func (e *TimeoutError) Remedy() string {
	return "check in the log that the app is not waiting for input, or raise synth-timeout"
}

// A NoAssemblyError means that the app succeeded but did not write a valid cloud assembly.
type NoAssemblyError struct {
	Command, Dir, Output string
	Err                  error // why the app's output is not a valid assembly, or nil
}

func (e *NoAssemblyError) Error() string {
	text := fmt.Sprintf("the app %q in %s exited without writing a cloud assembly to %s", e.Command, e.Dir, e.Output)
	if e.Err != nil {
		text += ": " + e.Err.Error()
	}
	return text
}

func (e *NoAssemblyError) Unwrap() error { return e.Err }

// Remedy returns advice for the user.
func (e *NoAssemblyError) Remedy() string {
	return "check that the command runs the app itself, and that the app calls synth() and sets no outdir of its own"
}

// A LookupError means that the app needs context lookups that cannot be resolved.
type LookupError struct {
	Dir     string
	Answers []lookup.Answer
}

func (e *LookupError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "context lookups failed for the app in %s:", e.Dir)
	for _, a := range e.Answers {
		switch {
		case a.Err != nil:
			fmt.Fprintf(&b, "\n  %s: %v", a.Key, a.Err)
		default:
			fmt.Fprintf(&b, "\n  %s: the app requested it again after receiving a result", a.Key)
		}
	}
	return b.String()
}

// Unwrap returns the errors of the failed lookups.
func (e *LookupError) Unwrap() []error {
	var errs []error
	for _, a := range e.Answers {
		if a.Err != nil {
			errs = append(errs, a.Err)
		}
	}
	return errs
}

// Remedy returns advice for the user.
func (e *LookupError) Remedy() string {
	for _, err := range e.Unwrap() {
		if _, unknown := errors.AsType[*lookup.UnknownError](err); unknown {
			return "update the action, or add these keys to cdk.context.json"
		}
	}
	return "check that the resources exist in that account and region, or add these keys to cdk.context.json; if another stack creates a resource, first deploy only that stack"
}
