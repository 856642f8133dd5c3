package lifecycle_test

import (
	"testing"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
)

func TestAssumeRoleErrorIsRetriedOnlyForANewRole(t *testing.T) {
	const (
		role = `"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Statement": []}}}`
		rule = `"Rule": {"Type": "AWS::IoT::TopicRule", "Properties": {"TopicRulePayload": {"Sql": "first", "Actions": [{"Republish": {"Topic": "t", "RoleArn": {"Fn::GetAtt": ["Role", "Arn"]}}}]}}}`
	)
	refusal := cloudcontrol.Failure{Code: "InvalidRequest", Message: "AWS IoT is unable to assume role (sts:AssumeRole)"}
	s := startStackRejectingTopics(t, sandbox.Options{})
	s.Declare(role, rule)
	s.CloudControl.Fail(refusal)
	deployEdited(s, result.Success)
	wantRequests(s, "CreateResource", 2)

	s.Edit("first", "second")
	s.CloudControl.Fail(refusal)
	deployEdited(s, result.Failed)
	wantRequests(s, "UpdateResource", 1)
}
