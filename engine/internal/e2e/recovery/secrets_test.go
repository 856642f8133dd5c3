package recovery_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/efs"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	parameterWithNoEcho = `"User": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Description": {"Ref": "Hidden"}, "Value": %s}}`
)

// State stores a mask in place of a NoEcho value. A custom resource's Delete request has the real
// value if the same run has already sent it. Any other run omits the property and warns, instead of
// sending the mask.
func TestCustomResourceDeleteNeverReceivesMaskedNoEchoValue(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		takeDown func(*enginetest.Stack) *result.Stack
		sent     string
		warnings int
	}{
		"its rollback": {func(s *enginetest.Stack) *result.Stack {
			s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
			return s.Process().DeployWith(engine.DeployOptions{})
		}, "map[Password:opensesame1 User:me]", 0},
		"a destroy": {func(s *enginetest.Stack) *result.Stack {
			s.Want(s.Process().Deploy(), result.Success)
			return s.Process().Destroy()
		}, "map[User:me]", 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, enginetest.Only("Thing"))
			s.Edit(`"Size":3`, `"Login":{"User": "me", "Password": {"Ref": "Hidden"}}`)
			s.Edit(`"Resources":{`, enginetest.NoEchoParameter+`, "Resources":{"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Thing"},`)
			deletes := make(chan any, 1)
			s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
				if event["RequestType"] == "Delete" {
					deletes <- event["ResourceProperties"].(map[string]any)["Login"]
				}
				return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "it"}, nil
			})
			st := tt.takeDown(s)
			if close(deletes); fmt.Sprint(<-deletes) != tt.sent || len(st.Warnings) != tt.warnings || strings.Contains(s.Output.String(), "opensesame1") {
				t.Errorf("got %q; want the secret sent or omitted with a warning, and never logged\n%s", st.Warnings, &s.Output)
			}
		})
	}
}

// A rollback cannot restore a resource that uses a NoEcho value, because state has only a mask of
// that value. The new resources that it depends on, directly or indirectly, must be kept until the
// next deploy.
func TestRollbackKeepsDependenciesOfResourceWithNoEchoValue(t *testing.T) {
	t.Parallel()
	newTopic := strings.NewReplacer("old", "new", `"Type"`, `"DependsOn": "Base", "Type"`).Replace(enginetest.OldTopic) + `, "Base": {"Type": "AWS::SNS::Topic"}`
	below := func(s *enginetest.Stack, v string) string {
		s.Write("child.json", `{"Parameters": {"It": {"Type": "String"}, "Hidden": {"Type": "String", "NoEcho": true}}, "Resources": {`+fmt.Sprintf(parameterWithNoEcho, `{"Ref": "It"}`)+`}}`)
		return strings.NewReplacer(`"Child"`, `"User"`, `{"Ref": "It"}`, v+`, "Hidden": {"Ref": "Hidden"}`).Replace(enginetest.ChildStack)
	}
	here := func(_ *enginetest.Stack, v string) string { return fmt.Sprintf(parameterWithNoEcho, v) }
	for name, tt := range map[string]struct {
		user        func(s *enginetest.Stack, v string) string
		copy, later bool
	}{
		"a new resource":                               {user: here},
		"a replacement":                                {user: here, copy: true},
		"by the rollback command":                      {user: here, later: true},
		"from a nested stack":                          {user: below},
		"from a nested stack, by the rollback command": {user: below, copy: true, later: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, "{}")
			before := func() []string {
				if tt.copy {
					return []string{enginetest.OldTopic, tt.user(s, `{"Ref": "It"}`)}
				}
				return []string{tt.user(s, `"old"`)}
			}
			opt := engine.DeployOptions{Parameters: map[string]string{"Hidden": "opensesame1"}, NoRollback: tt.later}
			s.DeclareNoEcho(before()...)
			s.Want(s.Process().DeployWith(opt), result.Success)
			s.DeclareNoEcho(newTopic, tt.user(s, `{"Ref": "It"}`), queueAfter)
			s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
			if s.Want(s.Process().DeployWith(opt), result.Failed); !tt.later && s.CountRequests("DeleteTopic") > 0 {
				t.Fatalf("want no DeleteTopic calls\n%s", &s.Output)
			}
			s.Want(s.Rollback(), result.Partial)
			if s.CountRequests("DeleteTopic") > 0 || !strings.Contains(s.Output.String(), "it is kept until User") {
				t.Fatalf("want the topic kept for User\n%s", &s.Output)
			}
			s.DeclareNoEcho(before()...)
			s.Want(s.Process().DeployWith(opt), result.Success)
			s.Want(s.Process().Destroy(), result.Success)
			if topics := enginetest.Must(sns.NewFromConfig(s.Config()).ListTopics(t.Context(), &sns.ListTopicsInput{})).Topics; len(topics) > 0 {
				t.Errorf("want no topics\n%s", &s.Output)
			}
		})
	}
}

// Two failed deploys have changed the same resource, which has a NoEcho value.
func TestRollbackReportsAnUnrestorableResourceOnlyOnce(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	for i, more := range []string{enginetest.OldTopic, enginetest.OldTopic + "," + queueAfter, enginetest.OldTopic + "," + queueAfter} {
		s.DeclareNoEcho(fmt.Sprintf(parameterWithNoEcho, fmt.Sprintf(`"%d"`, i)), more)
		s.Process().DeployWith(engine.DeployOptions{Parameters: map[string]string{"Hidden": "opensesame1"}, NoRollback: true})
	}
	if st := s.Rollback(); len(st.Unaddressed) != 1 || strings.Count(s.Output.String(), "rollback is disabled, so completed changes remain") != 2 {
		t.Errorf("got %v; want one unaddressed resource and two notices that rollback is disabled\n%s", st.Unaddressed, &s.Output)
	}
}

// An SSM parameter in one nested stack cannot be rolled back, because state masks its NoEcho value.
// It uses a new role from another nested stack, so the rollback must keep that role and its policy.
func TestRollbackKeepsARoleThatAnotherNestedStackStillUses(t *testing.T) {
	t.Parallel()
	t.Run("the parent fails", func(t *testing.T) { checkSiblingRoleIsKept(t, false) })
	t.Run("its own stack fails", func(t *testing.T) { checkSiblingRoleIsKept(t, true) })
}

func checkSiblingRoleIsKept(t *testing.T, failsWithin bool) {
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	deploy := func(made, output string, more ...string) *result.Stack {
		within := fmt.Sprintf(parameterWithNoEcho, `{"Ref": "It"}`)
		if failsWithin && more != nil {
			within, more = within+`, "Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "User"}`, nil
		}
		s.Write("child.json", `{"Parameters": {"It": {"Type": "String"}, "Hidden": {"Type": "String", "NoEcho": true}}, "Resources": {`+within+`}}`)
		s.Write("maker.json", `{"Resources": {`+enginetest.OldTopic+made+`}, "Outputs": {"It": {"Value": `+output+`}}}`)
		s.DeclareNoEcho(append(more, enginetest.NestedStack("It", "maker.json"),
			strings.NewReplacer(`"Child"`, `"User"`, `{"Ref": "It"}`, `{"Fn::GetAtt": ["It", "Outputs.It"]}, "Hidden": {"Ref": "Hidden"}`).Replace(enginetest.ChildStack))...)
		return s.Process().DeployWith(engine.DeployOptions{Parameters: map[string]string{"Hidden": "opensesame1"}})
	}
	s.Want(deploy("", `"none"`), result.Success)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	s.Want(deploy(","+fmt.Sprintf(enginetest.Role, "")+`, "Policy": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "p", "Roles": [{"Ref": "Role"}],
		"PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]}}}`, `{"Fn::GetAtt": ["Role", "Arn"]}`, queueAfter), result.Failed)
	if s.Want(s.Rollback(), result.Partial); s.CountRequests("DeleteRole")+s.CountRequests("DeleteRolePolicy") > 0 {
		t.Fatalf("want no DeleteRole or DeleteRolePolicy calls\n%s", &s.Output)
	}
	if s.Want(deploy("", `"none"`), result.Success); s.CountRequests("DeleteRole") != 1 {
		t.Errorf("want 1 DeleteRole call\n%s", &s.Output)
	}
}

// A rollback cannot delete a replacement file system, because an SSM parameter still uses it and,
// having a NoEcho value, cannot be rolled back. The original must be put back into state anyway, or
// a deploy of the old app would create a third, empty file system.
func TestOriginalFileSystemIsReusedAfterAnIncompleteRollback(t *testing.T) {
	t.Parallel()
	for policy, left := range map[string]int{"Retain": 2, "Delete": 1} {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			deploy := func(mode string, more ...string) *result.Stack {
				s.DeclareNoEcho(append(more, fmt.Sprintf(parameterWithNoEcho, `{"Ref": "It"}`),
					fmt.Sprintf(`"It": {"Type": "AWS::EFS::FileSystem", "UpdateReplacePolicy": %q, "Properties": {"PerformanceMode": %q}}`, policy, mode))...)
				return s.Process().DeployWith(engine.DeployOptions{Parameters: map[string]string{"Hidden": "opensesame1"}, Replacements: engine.Replacements{LoseData: []string{"It"}}})
			}
			there := func() int {
				return len(enginetest.Must(efs.NewFromConfig(s.Config()).DescribeFileSystems(t.Context(), &efs.DescribeFileSystemsInput{})).FileSystems)
			}
			s.Want(deploy("generalPurpose"), result.Success)
			original := *s.IDOf("It")
			s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
			if s.Want(deploy("maxIO", queueAfter), result.Failed); there() != 2 {
				t.Fatalf("want both file systems\n%s", &s.Output)
			}
			if s.Want(deploy("generalPurpose"), result.Success); there() != left || s.Parameter("User") != original {
				t.Errorf("the parameter has %s, want %s\n%s", s.Parameter("User"), original, &s.Output)
			}
		})
	}
}

// After an update fails halfway, state has the SSM parameter's old value, but in AWS it may already
// refer to the nested stack's new topic. The rollback must keep that topic.
func TestRollbackKeepsATopicThatMayStillBeInUse(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	deploy := func(made, output, more string) *result.Stack {
		s.Write("maker.json", `{"Resources": {`+enginetest.OldTopic+made+`}, "Outputs": {"It": {"Value": `+output+`}}}`)
		s.DeclareNoEcho(enginetest.NestedStack("It", "maker.json"), fmt.Sprintf(parameterWithNoEcho, `{"Fn::GetAtt": ["It", "Outputs.It"]}`+more))
		return s.Process().DeployWith(engine.DeployOptions{Parameters: map[string]string{"Hidden": "opensesame1"}})
	}
	s.Want(deploy("", `"none"`, ""), result.Success)
	s.AddFault(sandbox.Fault{Action: "AddTagsToResource", Code: "ValidationException"})
	if s.Want(deploy(`, "New": {"Type": "AWS::SNS::Topic"}`, `{"Ref": "New"}`, `, "Tags": {"a": "b"}`), result.Failed); s.CountRequests("DeleteTopic") > 0 {
		t.Errorf("want no DeleteTopic calls\n%s", &s.Output)
	}
}
