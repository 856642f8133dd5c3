package enginetest

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// SlowTemplate has a custom resource, a Cloud Control resource and a table.
const SlowTemplate = `{
  "Resources": {
    "Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17", "Statement": [
      {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}},
    "Handler": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "handler", "Role": {"Fn::GetAtt": ["Role", "Arn"]},
      "Runtime": "nodejs22.x", "Handler": "index.handler", "Code": {"ZipFile": "exports.handler = async () => {}"}}},
    "Thing": {"Type": "Custom::Thing", "Properties": {"ServiceToken": {"Fn::GetAtt": ["Handler", "Arn"]}, "Size": 3}},
    "Group": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "group", "Description": "one"}},
    "Table": {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
      "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}},
    "Name": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/slow",
      "Value": {"Fn::Join": ["/", [{"Ref": "Thing"}, {"Fn::GetAtt": ["Thing", "Size"]}, {"Ref": "Group"}, {"Fn::GetAtt": ["Table", "Arn"]}]]}}}
  }
}`

// Only reduces SlowTemplate to one slow resource and its dependencies.
func Only(id string) string {
	o := struct{ Resources map[string]json.RawMessage }{}
	if err := json.Unmarshal([]byte(SlowTemplate), &o); err != nil {
		panic(err)
	}
	for name := range o.Resources {
		if name != id && (id != "Thing" || (name != "Role" && name != "Handler")) {
			delete(o.Resources, name)
		}
	}
	b, err := json.Marshal(o)
	if err != nil {
		panic(err)
	}
	return string(b)
}

const partialUpdateTemplate = `{"Resources": {
	"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "half", "VisibilityTimeout": 300, "Tags": [{"Key": "is", "Value": "first"}]}},
	"Group": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "half", "Description": "first"}},
	"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17", "Statement": [
		{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}},
	"Handler": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "handler", "Role": {"Fn::GetAtt": ["Role", "Arn"]},
		"Runtime": "nodejs22.x", "Handler": "index.handler", "Code": {"ZipFile": "exports.handler = async () => {}"}}},
	"Thing": {"Type": "Custom::Thing", "Properties": {"ServiceToken": {"Fn::GetAtt": ["Handler", "Arn"]}, "Setting": "first"}}}}`

// StartPartialUpdate deploys three resources whose updates can fail halfway: a queue, a Cloud
// Control resource and a custom resource. set points to the last Setting property that the custom
// resource's handler received.
func StartPartialUpdate(t *testing.T) (s *Stack, set *string) {
	s, set = StartStack(t, partialUpdateTemplate), new(string)
	s.CloudControl.SetDelay(0)
	s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		*set = fmt.Sprint(event["ResourceProperties"].(map[string]any)["Setting"])
		if strings.HasPrefix(*set, "bad") {
			return map[string]any{"Status": "FAILED", "Reason": "not wholly", "PhysicalResourceId": "thing"}, nil
		}
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing"}, nil
	})
	s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Success)
	s.ClearLog()
	return s, set
}

// QueueSettings returns the visibility timeout and tag of StartPartialUpdate's queue.
func (s *Stack) QueueSettings() string {
	s.T.Helper()
	client := sqs.NewFromConfig(s.Config())
	u, err := client.GetQueueUrl(s.T.Context(), &sqs.GetQueueUrlInput{QueueName: new("half")})
	if err != nil {
		s.T.Fatal(err)
	}
	a, err := client.GetQueueAttributes(s.T.Context(), &sqs.GetQueueAttributesInput{QueueUrl: u.QueueUrl, AttributeNames: []types.QueueAttributeName{"VisibilityTimeout"}})
	if err != nil {
		s.T.Fatal(err)
	}
	tags, err := client.ListQueueTags(s.T.Context(), &sqs.ListQueueTagsInput{QueueUrl: u.QueueUrl})
	if err != nil {
		s.T.Fatal(err)
	}
	return a.Attributes["VisibilityTimeout"] + " " + tags.Tags["is"]
}

// WantOriginal checks that the resources are as StartPartialUpdate deployed them.
func (s *Stack) WantOriginal(set *string) {
	s.T.Helper()
	group := fmt.Sprint(s.CloudControl.Resources()[0].Model["Description"])
	if got, want := s.QueueSettings()+" "+group+" "+*set, "300 first first first"; got != want {
		s.T.Errorf("AWS has %s, want %s\n%s", got, want, s.Output.String())
	}
}

// TopicTemplate has one topic.
const TopicTemplate = `{"Resources": {"Place": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "old"}}}}`

// FailingReplacementTemplate replaces the topic, creates a dependent, and then fails.
const FailingReplacementTemplate = `{"Resources": {"Place": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "new"}},
		"Inside": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "Place"}}},
		"Bad": {"Type": "AWS::SQS::Queue", "DependsOn": "Inside"}}}`

// StartReplacement deploys TopicTemplate and prepares a deploy of FailingReplacementTemplate.
func StartReplacement(t *testing.T) *Stack {
	s := StartStack(t, TopicTemplate)
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit(TopicTemplate, FailingReplacementTemplate)
	s.AddFault(sandbox.Fault{ID: "bad", Action: "CreateQueue", Status: 400, Code: "InvalidAttributeValue"})
	return s
}

// StartNested returns an undeployed Stack that has the resources in the doubly nested stack
// Inner/Deep, and a top-level queue that is created after them.
func StartNested(t *testing.T, resources string) *Stack {
	s := StartStack(t, `{"Resources": {`+NestedStack("Inner", "inner.json")+`, `+LastQueue+`}}`)
	s.Write("inner.json", `{"Resources": {`+NestedStack("Deep", "deep.json")+`}}`)
	s.Write("deep.json", `{"Resources": {`+resources+`}}`)
	s.Finish()
	return s
}

// RoleTemplate has a role with an inline policy and a policy resource.
const RoleTemplate = `{"Resources": {"Other": {"Type": "AWS::SNS::Topic"},
		"R": {"Type": "AWS::IAM::Role", "Properties": {"RoleName": "r", "Path": "/one/", "AssumeRolePolicyDocument": ` + TrustPolicy + `,
			"Policies": [{"PolicyName": "own", "PolicyDocument": ` + AllowPolicy + `}]}},
		"P": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "put", "Roles": [{"Ref": "R"}], "PolicyDocument": ` + AllowPolicy + `}}}}`

// NoRoleTemplate is RoleTemplate without the role and its policies.
const NoRoleTemplate = `{"Resources": {"Other": {"Type": "AWS::SNS::Topic"}}}`

// StartRole deploys RoleTemplate.
func StartRole(t *testing.T) *Stack {
	s := StartStack(t, RoleTemplate)
	s.Want(s.Process().Deploy(), result.Success)
	return s
}

// WantPolicies checks the number of the role's policies.
func (s *Stack) WantPolicies(n int) {
	s.T.Helper()
	out, err := iam.NewFromConfig(s.Config()).ListRolePolicies(s.T.Context(), &iam.ListRolePoliciesInput{RoleName: new("r")})
	if err != nil || len(out.PolicyNames) != n {
		s.T.Errorf("the role has %+v (%v), want %d policies\n%s", out, err, n, s.Output.String())
	}
}
