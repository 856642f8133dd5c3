package cli

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/internal/advice"
)

// stepWith returns a run of a command, whose arguments are parsed but not validated.
func stepWith(t *testing.T, name ci.Name, environ []string, args ...string) *step {
	t.Helper()
	s := newStep(nil, ci.New(environ, io.Discard, io.Discard))
	command, rest, err := ci.Program{Surface: s.surface}.Command().Find(args)
	if err == nil {
		err = command.ParseFlags(rest)
	}
	if err != nil {
		t.Fatalf("%s: %v", args, err)
	}
	s.in, s.flags = &ci.Inputs{Command: name, StatePrefix: "cdkd"}, command.Flags()
	s.project = &synth.Project{}
	return s
}

func TestAdviceRepeatsEveryInputOrPrintsNoCommand(t *testing.T) {
	dropped := strings.Fields(`yes dry-run all resource accept revert declared-only drop-failed write force
		json verbose show-values plan-file progress comment comment-key pr-number drift-issues`)
	for ran, advised := range continuations {
		for _, next := range advised {
			for _, in := range ci.Table() {
				shared := !in.ActionOnly && in.Of(ran) && in.Of(next)
				if !shared || slices.Contains(dropped, in.Name) || slices.Contains(locatingInputs, in.Name) {
					continue
				}
				// A deploy's patterns match paths, and a rollback's match names.
				if in.Name == "allowed-stacks" && ran == ci.Deploy && next == ci.Rollback {
					continue
				}
				text, want := "sample", " --"+in.Name+" sample"
				if _, isBool := in.Field(&ci.Inputs{}).(*bool); isBool && in.Default == "true" {
					text, want = "false", " --"+in.Name+"=false"
				} else if isBool {
					text, want = "true", " --"+in.Name
				}
				for _, s := range []*step{
					stepWith(t, ran, nil, string(ran), "--"+in.Name+"="+text),
					stepWith(t, ran, []string{"GITHUB_ACTIONS=true", "INPUT_" + strings.ToUpper(in.Name) + "=" + text}, ci.ActionCommand),
				} {
					command, inputs := advice.Command(string(next), "Api"), s.adviceInputs("")
					if next == ci.Permissions {
						command += " --check"
					}
					got := inputs.Complete(inputs.Complete(command))
					if got != command+want && got != advice.Offer(command, "--"+in.Name) {
						t.Errorf("after %s with %s: got %s", ran, in.Name, got)
					}
				}
			}
		}
	}
}

func TestAdviceKeepsItsOwnChoices(t *testing.T) {
	for _, c := range []struct{ ran, advised, added string }{
		{"deploy --all --dry-run --yes --no-wait --force-stateful-recreation A", "deploy Api --force-stateful-recreation A,B", " --yes --wait none"},
		{"deploy --yes --lock-wait 1m", "rollback Api", " --lock-wait 1m"},
		{"deploy --exclusively", "import Api", ""},
		{"rollback Api --orphan A --revert-failed", "rollback Api --drop-failed B", ""},
		{"drift --revert --declared-only --yes --drift-checks code", "drift Api --accept", " --drift-checks code"},
	} {
		args, command := strings.Fields(c.ran), "cdkd-action "+c.advised
		if got := stepWith(t, ci.Name(args[0]), nil, args...).adviceInputs("").Complete(command); got != command+c.added {
			t.Errorf("after %s: got %s", c.ran, got)
		}
	}
	inputs := []string{"GITHUB_ACTIONS=true", "INPUT_YES=true", "INPUT_EXCLUSIVELY=false", "INPUT_ALLOWED-STACKS=- Api\n- Dev/*\n"}
	if got, want := stepWith(t, ci.Deploy, inputs, ci.ActionCommand).adviceInputs("").Complete("cdkd-action deploy Api"),
		"cdkd-action deploy Api --allowed-stacks Api --allowed-stacks 'Dev/*'"; got != want {
		t.Errorf("in a step: got %s, want %s", got, want)
	}
}
