package ci

import (
	"slices"
	"strings"
	"testing"
)

func TestRetiredSettingsAcceptTheirOneValueSilently(t *testing.T) {
	want := defaults(Deploy, nil)
	for _, variable := range []string{
		"INPUT_BEHAVIOR-VERSION=4", "INPUT_BEHAVIOR-VERSION=", "CDKD_BEHAVIOR_VERSION=4", "CDKD_BEHAVIOR_VERSION=",
		"INPUT_CDK-COMPAT=True", "INPUT_CDK-COMPAT=on", "CDKD_CDK_COMPAT=1",
		"INPUT_STATE-SCHEMA-VERSION=11", "INPUT_STATE-SCHEMA-VERSION=",
	} {
		wantInputs(t, want, deployStep(variable), ActionCommand)
	}
	wantInputs(t, want, nil, "deploy", "--behavior-version", "4", "--cdk-compat", "--state-schema-version", "11")
}

func TestRetiredSettingsRefuseOtherValues(t *testing.T) {
	for _, tt := range []struct{ variable, args, want string }{
		{"INPUT_BEHAVIOR-VERSION=3", ActionCommand, `behavior-version is "3"`},
		{"INPUT_CDK-COMPAT=false", ActionCommand, `cdk-compat is "false"`},
		{"", "destroy --behavior-version 1", `behavior-version is "1"`},
		{"", "state list --behavior-version 5", `behavior-version is "5"`},
		{"", "diff --no-cdk-compat", `cdk-compat is "false"`},
		{"CDKD_BEHAVIOR_VERSION=2", "deploy --behavior-version 4", `CDKD_BEHAVIOR_VERSION is "2"`},
		{"CDKD_CDK_COMPAT=0", "deploy", `CDKD_CDK_COMPAT is "0"`},
		{"INPUT_STATE-SCHEMA-VERSION=8", ActionCommand, `state-schema-version is "8"`},
		{"", "destroy --state-schema-version 10", `state-schema-version is "10"`},
		{"", "deploy --state-schema-version 12", `state-schema-version is "12"`},
	} {
		in, _, err := start(t, strings.Fields(tt.variable), strings.Fields(tt.args)...)
		if want := tt.want + ", which is not supported; " + RetiredRemedy(testVersion); in != nil || err == nil || err.Error() != want {
			t.Errorf("%s %s: got %v, and the command ran: %t; want %s", tt.variable, tt.args, err, in != nil, want)
		}
	}
}

func TestHelpOmitsRetiredSettings(t *testing.T) {
	for _, c := range Commands() {
		_, out, err := start(t, nil, append(strings.Fields(string(c.Name)), "--help-all")...)
		listed := slices.ContainsFunc(retiredSettings, func(r retiredSetting) bool { return strings.Contains(out, r.input) })
		if err != nil || !strings.Contains(out, "Usage:") || listed {
			t.Errorf("%s: got %v and this help:\n%s", c.Name, err, out)
		}
	}
}
