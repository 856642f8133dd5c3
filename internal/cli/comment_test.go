package cli

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/synth"
)

// An indentedError rewords the error that it wraps.
type indentedError struct{ error }

func (e indentedError) Error() string { return strings.ReplaceAll(e.error.Error(), "\n", "\n  ") }
func (e indentedError) Unwrap() error { return e.error }

func TestCommentOmitsTheOutputOfAFailedApp(t *testing.T) {
	app := &synth.AppError{Command: "node app.js", Dir: "infra", Status: "exit status 1", Stderr: "token hunter2"}
	const quiet = `the app "node app.js" in infra failed: exit status 1; its output is in the job's log`
	for name, tt := range map[string]struct {
		err  error
		want string
	}{
		"alone":         {app, quiet},
		"with context":  {fmt.Errorf("environment dev: %w", app), "environment dev: " + quiet},
		"reworded":      {indentedError{app}, quiet},
		"another error": {errors.New("no app"), "no app"},
	} {
		if got := withoutAppOutput(tt.err); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
