package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestDeployAfterKilledCreateRemovesTagThatTheAppDropped(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(`"R": {"Type": "AWS::SQS::Queue", "Properties": {"Tags": [{"Key": "old", "Value": "1"}, {"Key": "same", "Value": "1"}]}}`)
	s.KillAfter("CreateQueue", s.Process().Deploy)
	c := sqs.NewFromConfig(s.Config())
	url := &enginetest.Must(c.ListQueues(t.Context(), &sqs.ListQueuesInput{})).QueueUrls[0]
	enginetest.Must(c.TagQueue(t.Context(), &sqs.TagQueueInput{QueueUrl: url, Tags: map[string]string{"foreign": "1"}}))
	s.Edit(`"old"`, `"new"`)
	st := s.Process().Deploy()
	s.Want(st, result.Success)
	tags := enginetest.Must(c.ListQueueTags(t.Context(), &sqs.ListQueueTagsInput{QueueUrl: url})).Tags
	if tags["old"] != "" || tags["new"]+tags["same"]+tags["foreign"] != "111" || st.Warnings != nil {
		t.Errorf("tags %v, warnings %q", tags, st.Warnings)
	}
}

func TestDeployAfterKilledCreateRemovesDroppedTagFromTagMap(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(`"R": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "v", "Tags": {"old": "1"}}}`)
	s.KillAfter("PutParameter", s.Process().Deploy)
	s.Edit(`"old"`, `"new"`)
	s.Want(s.Process().Deploy(), result.Success)
	has := map[string]bool{}
	in := &ssm.ListTagsForResourceInput{ResourceType: "Parameter", ResourceId: s.IDOf("R")}
	for _, tag := range enginetest.Must(ssm.NewFromConfig(s.Config()).ListTagsForResource(t.Context(), in)).TagList {
		has[*tag.Key] = true
	}
	if has["old"] || !has["new"] {
		t.Errorf("tags %v\n%s", has, &s.Output)
	}
}

func TestDeployAfterKilledCreateDetachesPolicyThatTheAppDropped(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	c, role, document := iam.NewFromConfig(s.Config()), new("role"), new(enginetest.AllowPolicy)
	arns := map[string]*string{}
	for _, name := range []string{"p", "foreign"} {
		arns[name] = enginetest.Must(c.CreatePolicy(t.Context(), &iam.CreatePolicyInput{PolicyName: &name, PolicyDocument: document})).Policy.Arn
	}
	policies := fmt.Sprintf(`"Policies": [{%s}], "ManagedPolicyArns": [%q], `, enginetest.NamedPolicy, *arns["p"])
	s.Declare(fmt.Sprintf(enginetest.Role, `"RoleName": "role", `+policies))
	s.ClearLog()
	s.KillAfter("CreateRole", s.Process().Deploy)
	// Add the policy "p", as the killed create would have done next, and the policy "foreign",
	// which represents someone else's change.
	for name, arn := range arns {
		enginetest.Must(c.PutRolePolicy(t.Context(), &iam.PutRolePolicyInput{RoleName: role, PolicyName: &name, PolicyDocument: document}))
		enginetest.Must(c.AttachRolePolicy(t.Context(), &iam.AttachRolePolicyInput{RoleName: role, PolicyArn: arn}))
	}
	s.Edit(policies, "")
	s.Want(s.Process().Deploy(), result.Success)
	left := enginetest.Must(c.ListRolePolicies(t.Context(), &iam.ListRolePoliciesInput{RoleName: role})).PolicyNames
	for _, p := range enginetest.Must(c.ListAttachedRolePolicies(t.Context(), &iam.ListAttachedRolePoliciesInput{RoleName: role})).AttachedPolicies {
		left = append(left, *p.PolicyName)
	}
	if fmt.Sprint(left) != "[foreign foreign]" {
		t.Errorf("policies %v\n%s", left, &s.Output)
	}
}

// A deploy is killed after it creates a queue, and the app then drops the queue's tag. The tag key
// contains a NoEcho value and was not recorded, so the next deploy warns instead of removing the
// tag.
func TestDeployAfterKillWarnsThatItCannotRemoveANoEchoTag(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Parameters": {"Secret": {"Type": "String", "NoEcho": true, "Default": "pw"}},
		"Resources": {"R": {"Type": "AWS::SQS::Queue", "Properties": {"Tags": [{"Key": {"Fn::Sub": "key-${Secret}"}, "Value": "1"}]}}}}`)
	s.KillAfter("CreateQueue", s.Process().Deploy)
	if ledger := s.Object(enginetest.SlowKey + "create-tokens.json"); !strings.Contains(ledger, "member!=Tags=?") {
		t.Errorf("the create-token ledger does not hide the secret tag key: %s", ledger)
	}
	s.Declare(`"R": {"Type": "AWS::SQS::Queue"}`)
	if s.Want(s.Process().Deploy(), result.Success); !strings.Contains(s.Output.String(), "applied entries of Tags") || s.CountRequests("UntagQueue") > 0 {
		t.Errorf("want a warning and no removal\n%s", &s.Output)
	}
}
