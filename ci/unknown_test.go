package ci

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
)

func TestStepWithoutTheInputCommandFails(t *testing.T) {
	for _, environ := range [][]string{nil, {"INPUT_COMMAND= "}, {"INPUT_FAIL=true"}, {"INPUT_ACTION=diff"}} {
		in, _, err := start(t, environ, ActionCommand)
		if want := "input command: is required; set it to deploy, diff or another command"; in != nil || err == nil || err.Error() != want {
			t.Errorf("%q: got %v, and the command ran: %t; want %s", environ, err, in != nil, want)
		}
	}
}

func TestUnknownInputFailsOnlyCommandsThatChangeSomething(t *testing.T) {
	reading := []string{"diff", "check", "drift", "synth", "list", "ls", "permissions", "doctor", "events", "state info", "state list", "state show", "state resources"}
	for _, command := range append(actionCommands(), "ls", "Deploy") {
		_, out, err := start(t, []string{"INPUT_COMMAND=" + command, "INPUT_PLAN-ONLY=true"}, ActionCommand)
		failed := err != nil && strings.Contains(err.Error(), `unknown input "plan-only"`)
		warned := strings.Contains(out, `ignoring unknown input "plan-only"`)
		if reads := slices.Contains(reading, command); failed == reads || warned != reads {
			t.Errorf("%s: got %v and %q; want only a warning: %t", command, err, out, reads)
		}
	}
	for input, fails := range map[string]bool{"INPUT_ACCEPT=true": true, "INPUT_REVERT=On": true, "INPUT_REVERT=false": false} {
		in, _, err := start(t, []string{"INPUT_COMMAND=drift", "INPUT_YES=true", "INPUT_PLAN-ONLY=true", input}, ActionCommand)
		if (in == nil) != fails {
			t.Errorf("drift with %s: got %v; want a failure: %t", input, err, fails)
		}
	}
}

func TestDeletedInputOnlyWarns(t *testing.T) {
	for _, variable := range []string{"INPUT_BEHAVIOR-VERSION=4", "INPUT_BEHAVIOR-VERSION=1", "INPUT_CDK-COMPAT=false", "INPUT_STATE-SCHEMA-VERSION=8"} {
		wantWarning := func(in *Inputs, out string, err error) {
			t.Helper()
			if in == nil || err != nil || strings.Count(out, "ignoring unknown input") != 1 {
				t.Errorf("%s: got %v and %q; want only a warning", variable, err, out)
			}
		}
		for _, command := range []Name{Diff, Deploy, Destroy} {
			wantWarning(start(t, []string{"INPUT_COMMAND=" + string(command), "INPUT_YES=true", variable}, ActionCommand))
		}
		wantWarning(startManual(t, ManualCheck, "deploy", variable))
		wantWarning(startManual(t, ManualRun, "deploy", variable))
	}
}

func TestJobVariableThatLooksLikeAnInputCanBeBlanked(t *testing.T) {
	_, _, err := start(t, []string{"INPUT_COMMAND=deploy", "INPUT_Bucket=hunter2"}, ActionCommand)
	if want := `unknown input "bucket"; remove it or, if it is a variable of the job, add INPUT_Bucket: "" to this step's env`; err == nil || err.Error() != want {
		t.Errorf("got %v; want %s", err, want)
	}
	wantInputs(t, defaults(Deploy, nil), []string{"INPUT_COMMAND=deploy", "INPUT_Bucket=", "INPUT_STACK= "}, ActionCommand)
}

// A matrix can run several commands with one step.
func TestInputOfAnotherCommandDoesNotFailADeploy(t *testing.T) {
	in, out, err := start(t, []string{"INPUT_COMMAND=deploy", "INPUT_DRIFT-ISSUES=true"}, ActionCommand)
	if in == nil || !strings.Contains(out, "input drift-issues has no effect on deploy") {
		t.Errorf("got %v and %q; want only a warning", err, out)
	}
}

func TestPostStepRunsWithInputsThatTheMainStepRejects(t *testing.T) {
	for variables, want := range map[string]Name{
		"": Deploy,
		"INPUT_COMMAND=destroy INPUT_YES=true INPUT_FILE=a INPUT_STACK=b": Destroy,
	} {
		var ran Name
		run := func(_ context.Context, in *Inputs) error {
			ran = in.Command
			return nil
		}
		command := Program{Surface: New(strings.Fields(variables), io.Discard, io.Discard), Run: run, PostStep: true}.Command()
		command.SetArgs([]string{ActionCommand})
		if err := command.ExecuteContext(t.Context()); err != nil || ran != want {
			t.Errorf("%q: got %v, and ran %q; want %s", variables, err, ran, want)
		}
	}
}
