package commands_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestRefResolvesToARNAfterKilledCloudControlCreate(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{}, `{"Resources": {
		"Job": {"Type": "AWS::Batch::JobDefinition", "Properties": {"Type": "container", "JobDefinitionName": "job"}},
		"Reader": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "Job"}}}}}`)
	s.KillAfter("CreateResource", func() *result.Stack {
		s.Process().Engine.Deploy(t.Context(), enginetest.DeployAll(t, s.Dir))
		return nil
	})
	s.Want(s.Process().Deploy(), result.Success)
	if got := s.Parameter("Reader"); !strings.HasPrefix(got, "arn:") {
		t.Errorf("Ref is %q, want an ARN", got)
	}

	s.ClearLog()
	s.Want(s.Process().Deploy(), result.NoChange)
	if n := s.CountRequests("GetResource"); n != 0 {
		t.Errorf("the next deploy read the resource %d times", n)
	}
}
