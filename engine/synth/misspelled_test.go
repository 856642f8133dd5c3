package synth

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestMisspelledSettingsCauseAWarning(t *testing.T) {
	cases := map[string]string{
		`{"context": {"cdkd": {"behaviourVersion": 3}}}`: `{"behaviourVersion": …}} is ignored`,
		`{"context": {"cdkd": {"behavior-version": 3}}}`: `{"behavior-version": …}} is ignored`,
		`{"context": {"CDKD_BEHAVIOR_VERSION": 3}}`:      `{"CDKD_BEHAVIOR_VERSION": …} is ignored`,
		`{"context": {"behaviorVersion": 3}}`:            `"context": {"behaviorVersion": …} is ignored`,
		`{"context": {"cdkd": 3}}`:                       `it is a number, not an object`,
		`{"context": {"cdkd": {"statePrefix": "a"}}}`:    `{"statePrefix": …}} is ignored`,
		`{"require-approval": "broadening"}`:             `did you mean "requireApproval"?`,

		`{"context": {"cdkd": {"behaviorVersion": 3, "stateBucket": "b"}}}`:                          "",
		`{"context": {"stateBucket": "b", "tfStateBucket": "b", "prod": {"behaviorVersion": 1}}}`:    "",
		`{"app": "x", "output": "o", "watch": {"include": []}, "progress": "bar", "rollback": true}`: "",
	}
	for _, setting := range ownSettings {
		for _, format := range []string{
			`{"%s": 1}`, `{"cdkd": {"%s": 1}}`, `{"context.cdkd.%s": 1}`, `{"context": {"cdkd.%s": 1}}`, `{"context": {"cdkd:%s": 1}}`,
			`{"context": {"cdkd": {"%ss": 1}}}`, `{"context": {"cdkd-action": {"%s": 1}}}`, `{"context": {"ckdd": {"%s": 1}}}`,
		} {
			cases[fmt.Sprintf(format, setting)] = fmt.Sprintf(`did you mean "context": {"cdkd": {%q: …}}?`, setting)
		}
	}
	dir := t.TempDir()
	for file, want := range cases {
		if err := os.WriteFile(filepath.Join(dir, "cdk.json"), []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := ReadProject(dir, "").Warnings; len(got) != min(len(want), 1) || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s: got warnings %q, want %q", file, got, want)
		}
	}
}
