package ci

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"

	"github.com/org/cdkd-action/internal/request"
)

const (
	roleA, roleB = "arn:aws:iam::111111111111:role/ci", "arn:aws:iam::222222222222:role/ci"
	someCommit   = "0123456789abcdef0123456789abcdef01234567"
	someDigest   = "0123456789abcdef0123456789abcdef"
)

// startManual runs a step like those of the generated workflow, with the defaults that the runner passes.
func startManual(t *testing.T, step Name, line string, variables ...string) (*Inputs, string, error) {
	var environ []string
	for _, in := range table {
		if in.DefaultNote == "" {
			environ = append(environ, inputVariable(in.Name)+"="+in.Default)
		}
	}
	environ = append(environ, "INPUT_COMMAND="+string(step), "INPUT_TARGET=prod", "INPUT_REQUEST="+line, "INPUT_ROLE-ARN="+roleA)
	if step == ManualRun {
		environ = append(environ, "INPUT_APP=cdk.out", "INPUT_COMMENT=changes", "INPUT_REQUIRE-REVIEWED-PLAN=true", "INPUT_DRIFT-CHECKS=code", "INPUT_PARAMETERS=Size=large")
	}
	return start(t, append(environ, variables...), ActionCommand)
}

// refusedFlags has the flags that no request may have, and those that one command of the list may not.
var refusedFlags = map[string]string{
	"": `app context parameters working-directory output strict ignore-errors synth-timeout synth-keep-env synth-remove-env
		synth-credentials synth-validation expand-macros region role-arn profile state-bucket state-prefix lock-wait all exclusively
		allowed-stacks force override-file tags previous-parameters wait no-wait full-wait on-partial resource-timeout concurrency
		stack-concurrency ownership-tag recycle-handlers skip-final-snapshot show-values public-variables json progress verbose
		comment pr-number comment-key help help-all`,
	"state list": `long tree`,
	"events":     `run`,
	"deploy": `dry-run rollback rollback-trigger-alarm-arns monitoring-time-minutes exports-in-use require-approval allow-older-commit
		earlier-commit require-reviewed-plan outputs-file plan-file recreate-via-cc-api recreate-via-sdk-provider skip-assets
		use-cdk-bootstrap-assets auto-asset-storage asset-publish-concurrency image-build-concurrency image-cache asset-prebuild
		allow-unaddressed capture-observed-state strict-getatt cfn-fallback aggressive-vpc-parallel cloudformation-provider via-cc-api
		pin-cc-api ignore-cfn-helpers allow-unsupported-types allow-unsupported-properties`,
	"rollback": `drop-failed`,
	"orphan":   `stack-region`,
	"drift":    `stack-region drift-checks drift-ignore drift-issues`,
	"import": `resource-mapping resource-mapping-inline record-resource-mapping tag logical-id-tag auto public-attributes
		cfn-stack-name`,
	"state orphan":  `take-over-from`,
	"state destroy": `yes dry-run remove-protection take-over-from`,
}

func TestEveryFlagIsListedForRequestsOrExplicitlyRefused(t *testing.T) {
	root := Program{Surface: New(nil, t.Output(), t.Output())}.Command()
	for _, name := range request.Commands() {
		if name == request.Help {
			continue
		}
		refused := strings.Fields(refusedFlags[""] + " " + refusedFlags[name])
		command, _, err := root.Find(strings.Fields(name))
		if err != nil {
			t.Fatal(err)
		}
		command.Flags().VisitAll(func(f *pflag.Flag) {
			_, err := request.Parse(name + " --" + f.Name)
			isListed := request.Takes(name, f.Name)
			if !isListed && !strings.Contains(err.Error(), "does not allow") {
				t.Errorf("%s --%s is not listed, but got %v", name, f.Name, err)
			}
			// The hidden flags are the --no- forms, and those of other programs that do nothing here.
			if !f.Hidden && isListed == slices.Contains(refused, f.Name) {
				t.Errorf("put %s --%s either in the list of package request or in refusedFlags", name, f.Name)
			}
		})
		for _, in := range table {
			isDropped := request.Takes(name, in.Name) && !in.Of(Name(name)) && in.Name != request.Account
			if isDropped {
				t.Errorf("a request may have %s --%s, which the command ignores", name, in.Name)
			}
		}
	}
}

// The cases are the choices of the form that the manual workflow had, and the inputs that it gave them.
func TestRequestBecomesTheInputsOfItsCommand(t *testing.T) {
	const (
		app    = " --app cdk.out"
		deploy = app + " --parameters Size=large --comment changes"
		plan   = deploy + " --require-approval any-change"
		drift  = app + " --exclusively --drift-checks code --comment changes"
	)
	for line, want := range map[string]string{
		"deploy":                               "deploy" + plan + " --comment off",
		"deploy Api Web":                       "deploy Api Web --exclusively" + plan + " --comment off",
		"deploy --approved-plan " + someDigest: "deploy --approved-plan " + someDigest + plan,
		"deploy --yes --commit " + someCommit:  "deploy --yes --require-reviewed-plan --earlier-commit " + someCommit + deploy,
		"deploy --replace":                     "deploy --replace" + plan + " --comment off",
		"deploy --recreate A:B --recreate C:D": "deploy --recreate A:B,C:D --exclusively" + plan + " --comment off",

		"deploy --force-stateful-recreation A:B --take-over-from dev": "deploy --force-stateful-recreation A:B --take-over-from dev --exclusively" + plan + " --comment off",

		"state list --stack-region eu-west-1":                "",
		"events Api --resource Jobs":                         "",
		"rollback Api --dry-run":                             "",
		"rollback Api --revert-failed --orphan A,B --yes":    "",
		"force-unlock Api --stack-region eu-west-1":          "",
		"drift Api --revert --declared-only --dry-run":       "+" + drift,
		"drift Api --revert --resource Jobs --yes":           "+" + drift,
		"drift Api --accept --resource Jobs --yes":           "+" + drift,
		"import Api --resource Files=a,b --yes":              "+ --parameters Size=large" + app,
		"import A B --migrate-from-cloudformation --dry-run": "+ --parameters Size=large" + app,
		"orphan Api/a,b --yes":                               "+" + app,
		"state orphan Api --yes":                             "+" + app,
		"state orphan Api --resource Jobs --yes":             "+" + app,
		"state orphan Api --pending all --yes":               "+" + app,
		"state destroy Old --stack-region eu-west-1":         "+ --allowed-stacks x" + app,
		"state destroy Old --approved-plan " + someDigest:    "+ --allowed-stacks x" + app,
	} {
		if more, isSame := strings.CutPrefix(want, "+"); isSame || want == "" {
			want = line + more
		}
		inTerminal, _, err := start(t, nil, strings.Fields(want+" --role-arn "+roleA)...)
		if err != nil {
			t.Fatalf("%s: %v", want, err)
		}
		got, log, err := startManual(t, ManualRun, line)
		if err != nil || log != "" {
			t.Errorf("%s: %v\n%s", line, err, log)
			continue
		}
		inTerminal.Targets, inTerminal.AllowedStacks, inTerminal.Manual = []string{"prod"}, nil, got.Manual
		if diff := cmp.Diff(inTerminal, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", line, diff)
		}
		if _, _, err := startManual(t, ManualCheck, line); err != nil {
			t.Errorf("manual check refuses %s: %v", line, err)
		}
	}
}

func TestBothManualStepsRefuseIncompleteRequests(t *testing.T) {
	for line, want := range map[string]string{
		"":                                       "request: is empty",
		"rollback Api":                           "add --yes to the request",
		"rollback Api Web --yes":                 "takes 1 at a time",
		"rollback , --yes":                       "stacks: is empty",
		"force-unlock '#Api'":                    "stacks: is empty",
		"state orphan Api --resource , --yes":    "resource: is empty",
		"state orphan Api --pending [] --yes":    "pending: is empty",
		"drift Api --revert --resource '#' -y":   "does not allow",
		"drift Api --revert --resource [] --yes": "resource: is empty",
		"state destroy Prod/**":                  "one top-level stack",
		"state destroy A B":                      "one top-level stack",
		"state list --account 333333333333":      "no role for account 333333333333; use --account 111111111111",
	} {
		for _, step := range []Name{ManualCheck, ManualRun} {
			if in, _, err := startManual(t, step, line); in != nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s of %q: got %v, want %q", step, line, err, want)
			}
		}
	}
}

func TestManualStepCannotOverrideItsRequest(t *testing.T) {
	for variable, want := range map[string]string{
		"INPUT_YES=true":                "the request decides it",
		"INPUT_DRY-RUN=true":            "the request decides it",
		"INPUT_STACKS=Api":              "the request decides it",
		"INPUT_ALLOW-OLDER-COMMIT=true": "the request decides it",
		"INPUT_TARGET=dev, prod":        "one environment",
		"INPUT_TARGET=,":                "one environment",
	} {
		if in, _, err := startManual(t, ManualRun, "force-unlock Api", variable); in != nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", variable, err, want)
		}
	}
}

func TestAccountChoosesAmongTheRolesOfTheJob(t *testing.T) {
	both := "INPUT_ROLE-ARN=" + roleA + ", " + roleB
	for line, want := range map[string][]string{
		"force-unlock Api --account 222222222222": {roleB},
		"state list --account 111111111111":       {roleA},
		"drift Api --accept --yes":                {roleA, roleB},
		"deploy":                                  {roleA, roleB},
	} {
		in, _, err := startManual(t, ManualRun, line, both)
		if err != nil || !slices.Equal(in.RoleARNs, want) {
			t.Errorf("%s: got %+v, %v; want %q", line, in, err, want)
		}
		if _, _, err := startManual(t, ManualCheck, line, both); err != nil {
			t.Errorf("manual check refuses %s: %v", line, err)
		}
	}
	_, _, err := startManual(t, ManualCheck, "rollback Api --yes", both)
	if err == nil || !strings.Contains(err.Error(), "add --account 111111111111 or --account 222222222222") {
		t.Errorf("got %v, want the choices", err)
	}
}
