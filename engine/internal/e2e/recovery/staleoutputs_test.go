package recovery_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// startEndpoint deploys a custom resource whose handler returns the attribute Url only for version 1. output has
// further members of the output that reads it.
func startEndpoint(t *testing.T, output string) *enginetest.Stack {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"Endpoint": {"Type": "Custom::Endpoint", "Properties": {
		"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:endpoint", "Version": "1"}}},
		"Outputs": {"Url": {"Value": {"Fn::GetAtt": ["Endpoint", "Url"]}`+output+`}, "Fixed": {"Value": "fixed"}}}`)
	s.Handle("endpoint", func(ctx context.Context, event map[string]any) (any, error) {
		data := map[string]any{}
		if event["ResourceProperties"].(map[string]any)["Version"] == "1" {
			data["Url"] = "https://one.example.com"
		}
		return nil, sandbox.Respond(ctx, event, map[string]any{"Data": data})
	})
	enginetest.CreateFunction(t, s.Sandbox, "endpoint")
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit(`"Version": "1"`, `"Version": "2"`)
	return s
}

func addQueue(s *enginetest.Stack) {
	s.Edit(`"Resources": {`, `"Resources": {"Later": {"Type": "AWS::SQS::Queue", "DependsOn": "Endpoint"},`)
}

func TestUnresolvableOutputOfAChangedResourceIsSkipped(t *testing.T) {
	t.Parallel()
	for _, resumed := range []bool{false, true} {
		t.Run(fmt.Sprint("resumed=", resumed), func(t *testing.T) {
			s := startEndpoint(t, "")
			if resumed {
				addQueue(s)
				s.FailDeploy()
			}
			st := s.Process().Deploy()
			s.Want(st, result.Success)
			if saved := s.SavedState().Outputs; st.Outputs.Has("Url") || saved.Has("Url") || !saved.Has("Fixed") {
				t.Errorf("delivered %q and saved %q, want only Fixed", st.Outputs.Keys(), saved.Keys())
			}
			if !strings.Contains(fmt.Sprint(st.Warnings), "output Url was skipped") {
				t.Errorf("got %q, want a warning about Url", st.Warnings)
			}
		})
	}
}

func TestExportKeepsItsValueIfAChangedHandlerOmitsIt(t *testing.T) {
	s := startEndpoint(t, `, "Export": {"Name": "url"}`)
	wantExport := func() {
		t.Helper()
		if got := s.SavedState().Outputs.String("url"); got != "https://one.example.com" {
			t.Errorf("the export is %q, want its stored value", got)
		}
	}
	st := s.Process().Deploy()
	s.Want(st, result.Partial)
	if u := st.Unaddressed; len(u) != 1 || u[0].LogicalID != "Endpoint" || !strings.Contains(u[0].Reason, "export url") {
		t.Errorf("got %+v, want the export reported", u)
	}
	wantExport()

	addQueue(s) // this deploy does not change the custom resource
	s.Want(s.Process().Deploy(), result.Success)
	wantExport()

	s.Edit(`"Version": "2"`, `"Version": "1"`)
	st = s.Process().Deploy()
	s.Want(st, result.Success)
	if len(st.Warnings) > 0 {
		t.Errorf("got %q, want no warning once the handler returns the attribute", st.Warnings)
	}
}

// deployReader deploys another app, whose parameter has the given output of the stack as its value.
func deployReader(s *enginetest.Stack, output string) *result.Stack {
	dir := s.T.TempDir()
	reference := `{"Fn::GetStackOutput": {"StackName": "Slow", "OutputName": "` + output + `"}}`
	enginetest.WriteApp(s.T, dir, map[string]string{"Reader": enginetest.UserOf(reference)})
	return enginetest.DeployOne(s.T, s.Process().Engine, dir, "Reader")
}

// wantURLKept deploys the stack, which must keep its output Url and report the given resource.
func wantURLKept(s *enginetest.Stack, logicalID string) {
	s.T.Helper()
	st := s.Process().Deploy()
	s.Want(st, result.Partial)
	if u := st.Unaddressed; len(u) != 1 || u[0].LogicalID != logicalID || !strings.Contains(u[0].Reason, "output Url") {
		s.T.Errorf("got %+v, want the output reported", u)
	}
	if got := s.SavedState().Outputs.String("Url"); got != "https://one.example.com" {
		s.T.Errorf("the output is %q, want its stored value", got)
	}
}

func TestOutdatedOutputKeepsItsValueIfAnotherStackReadsIt(t *testing.T) {
	s := startEndpoint(t, "")
	s.Want(deployReader(s, "Url"), result.Success)
	wantURLKept(s, "Endpoint")
	s.Want(deployReader(s, "Url"), result.NoChange)

	s.ClearLog()
	s.Want(s.Process().Deploy(), result.NoChange)
	for _, r := range s.Log() {
		if strings.Contains(r.Resource, "/Reader/") {
			t.Errorf("a deploy without changes sent %s for %s", r.Action, r.Resource)
		}
	}

	s.Edit(`"Version": "2"`, `"Version": "1"`)
	s.Want(s.Process().Deploy(), result.Success)
}

func TestOutdatedOutputOfANestedStackKeepsItsValueInTheParent(t *testing.T) {
	s := startEndpoint(t, "")
	child := func(version string) {
		s.Write("child.json", `{"Resources": {"Endpoint": {"Type": "Custom::Endpoint", "Properties": {
			"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:endpoint", "Version": "`+version+`"}}},
			"Outputs": {"Url": {"Value": {"Fn::GetAtt": ["Endpoint", "Url"]}}}}`)
	}
	child("1")
	s.Write("Slow.template.json", `{"Resources": {`+enginetest.NestedStack("Child", "child.json")+`},
		"Outputs": {"Url": {"Value": {"Fn::GetAtt": ["Child", "Outputs.Url"]}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Want(deployReader(s, "Url"), result.Success)
	child("2")
	wantURLKept(s, "Child")
	s.Want(deployReader(s, "Url"), result.NoChange)

	s.Edit(`{"Fn::GetAtt": ["Child", "Outputs.Url"]}`, `"https://two.example.com"`)
	s.Process().Deploy()
	s.Want(deployReader(s, "Url"), result.Success)
}

func TestOutdatedOutputKeepsItsValueIfOtherStateIsUnreadable(t *testing.T) {
	s := startEndpoint(t, "")
	s.S3.PutObject(enginetest.Bucket, "cdkd/Reader/us-east-1/state.json", []byte("{"))
	wantURLKept(s, "Endpoint")
}

func TestOutdatedOutputIsSkippedIfAnotherStackReadsADifferentOne(t *testing.T) {
	s := startEndpoint(t, "")
	s.Want(deployReader(s, "Fixed"), result.Success)
	s.Want(s.Process().Deploy(), result.Success)
	if saved := s.SavedState().Outputs; saved.Has("Url") {
		t.Errorf("saved %q, want only Fixed", saved.Keys())
	}
}

func TestNewReaderInTheSameRunDoesNotGetAnOutdatedOutput(t *testing.T) {
	s := startEndpoint(t, "")
	s.Write("Reader.json", `{"Resources": {`+enginetest.UserOf(`{"Fn::GetStackOutput": {"StackName": "Slow", "OutputName": "Url"}}`)+`}}`)
	const stack = `"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region"`
	s.Write("manifest.json", `{"version": "48.0.0", "artifacts": {
		"Slow": {`+stack+`, "properties": {"templateFile": "Slow.template.json"}},
		"Reader": {`+stack+`, "dependencies": ["Slow"], "properties": {"templateFile": "Reader.json"}}}}`)
	enginetest.WantOutcomes(t, s.Sandbox, enginetest.DeployAll(t, s.Dir), result.Success, result.Failed)
	if n := s.CountRequests("PutParameter"); n != 0 {
		t.Errorf("the reader sent %d requests with the outdated value", n)
	}
}
