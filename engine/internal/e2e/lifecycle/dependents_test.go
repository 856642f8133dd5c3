package lifecycle_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func wantProperty(s *enginetest.Stack, logicalID, property, want string) {
	s.T.Helper()
	if got := s.SavedState().Row(logicalID).Properties.String(property); got != want {
		s.T.Errorf("%s.%s = %q, want %q", logicalID, property, got, want)
	}
}

// modelAfter makes Cloud Control's GetResource return the given resource model once a request for
// action has been sent.
func modelAfter(s *enginetest.Stack, action, typ string, model map[string]any) {
	s.Intercept = func(r *http.Request) *http.Response {
		if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".GetResource") && s.CountRequests(action) > 0 {
			enginetest.Must(s.CloudControl.Put("us-east-1", typ, model))
		}
		return nil
	}
}

func TestDependentIsUpdatedWhenAnUpdateChangesTheRefValue(t *testing.T) {
	t.Parallel()
	const revision = "arn:aws:batch:us-east-1:123456789012:job-definition/job:2"
	s := enginetest.StartStackOn(t, sandbox.Options{}, `{"Resources": {
		"Job": {"Type": "AWS::Batch::JobDefinition", "Properties": {"JobDefinitionName": "job", "Type": "container", "ContainerProperties": {"Image": "app:1"}}},
		"Reader": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "Job"}}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit("app:1", "app:2")
	modelAfter(s, "UpdateResource", "AWS::Batch::JobDefinition", map[string]any{"JobDefinitionName": "job", "JobDefinitionArn": revision})
	st := s.Process().Deploy()
	s.Want(st, result.Success)
	if got := st.Plan.Change("Reader").Action; got != plan.Update {
		t.Errorf("the planned action for Reader is %s, want an update", got)
	}
	wantProperty(s, "Reader", "Value", revision)
}

func TestDependentIsUpdatedWhenAnAttributeStoredInStateChanges(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{}, `{"Resources": {
		"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "topic", "DisplayName": "first"}},
		"Reader": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::GetAtt": ["Topic", "DisplayName"]}}}}}`)
	for _, step := range [][2]string{{"CreateTopic", "first"}, {"SetTopicAttributes", "second"}} {
		s.Edit("first", step[1])
		modelAfter(s, step[0], "AWS::SNS::Topic", map[string]any{"TopicArn": "arn:aws:sns:us-east-1:123456789012:topic", "DisplayName": step[1]})
		s.Want(s.Process().Deploy(), result.Success)
		wantProperty(s, "Reader", "Value", step[1])
	}
	s.Want(s.Process().Deploy(), result.NoChange)
}

func TestUnplannedAttributeChangeUpdatesButNeverReplacesDependents(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		property string
		approve  func(*result.Run) error
		want     result.Outcome
	}{
		"are updated in place":           {"DisplayName", nil, result.Success},
		"are not replaced":               {"TopicName", nil, result.Partial},
		"do not exceed an approved plan": {"DisplayName", func(*result.Run) error { return nil }, result.Partial},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStackOn(t, sandbox.Options{}, `{"Resources": {"Group": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "group", "Description": "one"}},
				"Direct": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::GetAtt": ["Group", "CreationTime"]}}},
				"Indirect": {"Type": "AWS::SNS::Topic", "Properties": {"`+tt.property+`": {"Fn::GetAtt": ["Direct", "Value"]}}}}}`)
			modelAfter(s, "CreateResource", enginetest.WorkGroupType, map[string]any{"Name": "group", "Description": "one", "CreationTime": "earlier"})
			s.Want(s.Process().Deploy(), result.Success)
			modelAfter(s, "UpdateResource", enginetest.WorkGroupType, map[string]any{"Name": "group", "Description": "two", "CreationTime": "later"})
			s.Edit("one", "two")
			opt := enginetest.DeployAll(t, s.Dir)
			opt.Approve = tt.approve
			s.Want(enginetest.Must(s.Process().Engine.Deploy(t.Context(), opt)).Stacks[0], tt.want)
			if tt.want == result.Partial {
				wantProperty(s, "Indirect", tt.property, "earlier")
				s.Want(s.Process().Deploy(), result.Success)
			}
			wantProperty(s, "Indirect", tt.property, "later")
			s.Want(s.Process().Deploy(), result.NoChange)
		})
	}
}
