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
		`{"context": {"cdkd": {"state-bucket": "b"}}}`: `{"state-bucket": …}} is ignored`,
		`{"context": {"CDKD_STATE_BUCKET": "b"}}`:      `{"CDKD_STATE_BUCKET": …} is ignored`,
		`{"context": {"cdkd": 3}}`:                     `it is a number, not an object`,
		`{"context": {"cdkd": {"statePrefix": "a"}}}`:  `{"statePrefix": …}} is ignored; the settings there are stateBucket,`,
		`{"require-approval": "broadening"}`:           `did you mean "requireApproval"?`,

		`{"context": {"cdkd": {"prefixUserSuppliedNames": false, "stateBucket": "b"}}}`:              "",
		`{"context": {"stateBucket": "b", "tfStateBucket": "b", "prod": {"stateBucket": "b"}}}`:      "",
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
