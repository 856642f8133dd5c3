package assembly_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/assembly"
)

func readWithReport(t *testing.T, report string) (*assembly.Assembly, error) {
	t.Helper()
	const stack = `"type": "aws:cloudformation:stack", "properties": {"templateFile": "template.json"}`
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"manifest.json": {Data: []byte(`{"version": "55.0.0", "artifacts": {
			"A": {"displayName": "Dev/Api", ` + stack + `}, "B": {"displayName": "Dev/Api2", ` + stack + `}, "C": {` + stack + `}}}`)},
		"template.json":          {Data: []byte(`{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`)},
		"validation-report.json": {Data: []byte(report)},
	})
	if err != nil {
		t.Fatal(err)
	}
	return assembly.Read(dir)
}

func TestPolicyViolationsBecomeMessagesOfTheirStacks(t *testing.T) {
	for name, test := range map[string]struct {
		plugin, conclusion string
		violations         string // space-separated severity@constructPath pairs
		want               string // space-separated stack:level pairs
	}{
		"severities":                    {"nag", "failure", "fatal@Dev/Api/Q error@Dev/Api warning@Dev/Api2/Q info@C/Q", "A:Error A:Error B:Warning C:Info"},
		"a success has no errors":       {"nag", "success", "error@C/Q custom@C/Q", "C:Warning C:Warning"},
		"a failure has errors":          {"nag", "failure", "warning@C/Q", "C:Error"},
		"custom severity in a failure":  {"nag", "failure", "error@Dev/Api custom@C/Q", "A:Error C:Error"},
		"the plugin threw":              {"nag", "failure", "", "A:Error B:Error C:Error"},
		"construct in a stage":          {"nag", "failure", "error@Dev/Config", "A:Error B:Error"},
		"unknown construct":             {"nag", "failure", "error@N/A", "A:Error B:Error C:Error"},
		"annotations are not repeated":  {"Construct Annotations", "failure", "error@C/Q", ""},
		"annotation outside the stacks": {"Construct Annotations", "failure", "error@Dev", "A:Error B:Error"},
	} {
		t.Run(name, func(t *testing.T) {
			var violations, got []string
			for v := range strings.FieldsSeq(test.violations) {
				severity, path, _ := strings.Cut(v, "@")
				violations = append(violations, fmt.Sprintf(`{"severity": %q, "violatingConstructs": [{"constructPath": %q}]}`, severity, path))
			}
			a, err := readWithReport(t, fmt.Sprintf(`{"pluginReports": [{"pluginName": %q, "conclusion": %q, "violations": [%s]}]}`,
				test.plugin, test.conclusion, strings.Join(violations, ",")))
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range a.Stacks {
				for _, m := range s.Messages {
					got = append(got, s.Name+":"+m.Level.String())
				}
			}
			if diff := cmp.Diff(test.want, strings.Join(got, " ")); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestMalformedValidationReportIsAnError(t *testing.T) {
	if _, err := readWithReport(t, `{"pluginReports": [`); !strings.Contains(fmt.Sprint(err), "validation-report.json: not JSON") {
		t.Errorf("got %v", err)
	}
}
