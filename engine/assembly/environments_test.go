package assembly_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/assembly"
)

// Only dev exports the value that both import, and only dev lacks a lookup and violates a policy.
func TestEnvironmentsAreIndependent(t *testing.T) {
	const api = `"Api": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "Api.json"}}`
	const importer = `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": {"Fn::ImportValue": "name"}}}}}`
	dir := t.TempDir()
	for name, text := range map[string]string{
		"dev/manifest.json": `{"version": "36.0.0", "missing": [{"key": "vpc", "provider": "vpc-provider", "props": {}}], "artifacts": {` + api +
			`, "Base": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/us-west-2", "properties": {"templateFile": "Base.json"}}}}`,
		"dev/Api.json":               importer,
		"dev/Base.json":              `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}, "Outputs": {"Name": {"Value": "a", "Export": {"Name": "name"}}}}`,
		"dev/validation-report.json": `{"pluginReports": [{"conclusion": "failure", "violations": [{"violatingConstructs": [{"constructPath": "Api/Topic"}]}]}]}`,
		"prod/manifest.json":         `{"version": "36.0.0", "artifacts": {` + api + `}}`,
		"prod/Api.json":              importer,
	} {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	err := assembly.WriteEnvironments(dir, []assembly.Environment{{Name: "dev", AccountID: "111111111111", Region: "us-east-1"}, {Name: "prod", Region: "eu-west-1"}})
	if err != nil {
		t.Fatal(err)
	}
	a, err := assembly.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	type stack struct {
		ID, Path, Account, Region string
		Missing, Errors           int
	}
	for pattern, want := range map[string][]stack{
		"dev/Api":  {{"dev/Api", "Api", "111111111111", "us-east-1", 1, 1}, {"dev/Base", "Base", "111111111111", "us-west-2", 1, 0}},
		"prod/Api": {{"prod/Api", "Api", "", "eu-west-1", 0, 0}},
	} {
		selected, err := a.Select(assembly.Selection{Patterns: []string{pattern}})
		var got []stack
		for _, s := range selected {
			got = append(got, stack{s.ID, s.Path(), s.AccountID, s.Region, len(a.MissingInStages([]*assembly.Stack{s})), len(s.Worst(assembly.Error))})
		}
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got):\n%s", pattern, err, diff)
		}
	}
	if selected, err := a.Select(assembly.Selection{All: true}); err == nil {
		t.Errorf("all selects %v", selected)
	}
	if selected, err := a.Select(assembly.Selection{All: true, Environment: "prod"}); len(selected) != 1 {
		t.Errorf("all in prod selects %v, %v", selected, err)
	}
}
