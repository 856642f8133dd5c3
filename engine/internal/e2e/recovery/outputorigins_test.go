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

// A registry is a stack that exports the Id of a custom resource. The handler gives each Key its own physical
// resource, and returns data on Update only for the size "full".
type registry struct{ *enginetest.Stack }

func startRegistry(t *testing.T) registry {
	t.Parallel()
	s := registry{enginetest.StartStack(t, registration("a", "1"))}
	s.Handle("endpoint", func(ctx context.Context, event map[string]any) (any, error) {
		properties := event["ResourceProperties"].(map[string]any)
		answer := map[string]any{"PhysicalResourceId": properties["Key"]}
		if event["RequestType"] == "Create" || properties["Size"] == "full" {
			answer["Data"] = map[string]any{"Id": fmt.Sprint("id-of-", properties["Key"])}
		}
		return nil, sandbox.Respond(ctx, event, answer)
	})
	enginetest.CreateFunction(t, s.Sandbox, "endpoint")
	s.Want(s.Process().Deploy(), result.Success)
	return s
}

func registration(key, size string) string {
	return fmt.Sprintf(`{"Resources": {"It": {"Type": "Custom::Registration", "Properties": {
		"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:endpoint", "Key": %q, "Size": %q}}},
		"Outputs": {"Id": {"Value": {"Fn::GetAtt": ["It", "Id"]}, "Export": {"Name": "id"}}}}`, key, size)
}

func (s registry) deploy(key, size string, want result.Outcome, export string) {
	s.T.Helper()
	s.Write("Slow.template.json", registration(key, size))
	st := s.Process().Deploy()
	s.Want(st, want)
	if got := s.SavedState().Outputs.String("id"); got != export {
		s.T.Errorf("the export is %q, want %q", got, export)
	}
	if want == result.Partial && !strings.Contains(fmt.Sprint(st.Unaddressed), "export id") {
		s.T.Errorf("got %+v, want the export reported", st.Unaddressed)
	}
}

func TestExportOfAReplacedResourceIsReportedUntilItResolves(t *testing.T) {
	for name, sizes := range map[string][]string{"at once": nil, "after updates without data": {"2", "3"}} {
		t.Run(name, func(t *testing.T) {
			s := startRegistry(t)
			for _, size := range sizes {
				s.deploy("a", size, result.Partial, "id-of-a")
			}
			s.deploy("b", "1", result.Partial, "id-of-a")
			s.deploy("b", "1", result.Partial, "id-of-a")
			s.deploy("b", "full", result.Success, "id-of-b")
			s.deploy("b", "full", result.NoChange, "id-of-b")
		})
	}
}

func TestExportOfTheSameResourceIsReportedOnlyByItsUpdate(t *testing.T) {
	s := startRegistry(t)
	s.deploy("a", "2", result.Partial, "id-of-a")
	s.deploy("a", "2", result.NoChange, "id-of-a")
}

func TestExportIsRightAgainIfItsResourceReturns(t *testing.T) {
	s := startRegistry(t)
	s.deploy("b", "1", result.Partial, "id-of-a")
	s.deploy("a", "1", result.Partial, "id-of-a")
	s.deploy("a", "1", result.NoChange, "id-of-a")
}
