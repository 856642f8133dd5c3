package recovery_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A rollback gives a table's stream a new ARN, and updates the SSM parameter that refers to it. The
// parameter's drift baseline must change too, or drift --revert would restore an ARN that no longer
// exists.
func TestRollbackLeavesNoObsoleteARNInState(t *testing.T) {
	t.Parallel()
	const table = `"It": {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST", "StreamSpecification": {"StreamViewType": %q},
		"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}}`
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.TableReady.Store(true)
	user := enginetest.UserOf(`{"Fn::GetAtt": ["It", "StreamArn"]}`)
	s.Declare(fmt.Sprintf(table, "KEYS_ONLY"), user)
	s.Want(s.Process().Deploy(), result.Success)
	s.Refresh()
	dead := s.Parameter("User")
	s.Declare(fmt.Sprintf(table, "NEW_IMAGE"), user, queueAfter)
	s.FailAndRollBack()
	_, row, _ := strings.Cut(s.Object(enginetest.SlowKey+"state.json"), `"User": {`)
	if live := s.Parameter("User"); live == dead || strings.Contains(row, dead) || strings.Count(row, live) < 2 {
		t.Errorf("the stream was %s and is %s; want only the new ARN in properties and baseline\n%s", dead, live, row)
	}
}

// After a rollback, a custom resource's attribute is us-west-2 instead of us-east-1. A dependent
// SSM parameter contains us-east-1, but that may be a coincidence, so the rollback reports the
// parameter instead of rewriting it.
func TestRollbackDoesNotMistakeAnEqualValueForAReference(t *testing.T) {
	t.Parallel()
	const it = `"It": {"Type": "Custom::Thing", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler", "N": %d}}`
	s := enginetest.StartStack(t, "{}")
	s.CreateHandler()
	answers := func(region string) {
		s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
			s.Mu.Lock()
			s.Events = append(s.Events, event)
			s.Mu.Unlock()
			s.Respond(strings.Replace(enginetest.Succeeded, "three", region, 1))
			return nil, nil
		})
	}
	user := strings.Replace(enginetest.UserOf(`{"Ref": "AWS::Region"}`), `"Type"`, `"DependsOn": "It", "Type"`, 1)
	answers("us-east-1")
	s.Declare(fmt.Sprintf(it, 1), user)
	s.Want(s.Process().Deploy(), result.Success)
	answers("us-west-2")
	s.Declare(fmt.Sprintf(it, 2), user, strings.Replace(queueAfter, `"User"`, `"It"`, 1))
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	st := s.Process().DeployWith(engine.DeployOptions{})
	if has := s.Parameter("User"); has != "us-east-1" || len(st.Unaddressed) != 1 || st.Unaddressed[0].LogicalID != "User" {
		t.Errorf("parameter %s, unaddressed %v; want us-east-1 and User\n%s", has, st.Unaddressed, &s.Output)
	}
}

// A failed deploy replaces a role and attaches a new policy to the new role. The rollback must
// still detach that policy after it has put the old role back into state.
func TestRollbackDetachesNewPolicyFromTheReplacementRole(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	other := strings.Replace(fmt.Sprintf(enginetest.Role, ""), `"Role"`, `"Other"`, 1)
	s.Declare(fmt.Sprintf(enginetest.Role, `"RoleName": "old", `), other)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(fmt.Sprintf(enginetest.Role, `"RoleName": "new", `), other, `"It": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "p", "Roles": [{"Ref": "Role"}, {"Ref": "Other"}],
		"PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}}}`, enginetest.UserOf(`{"Ref": "It"}`), queueAfter)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	if st := s.Process().DeployWith(engine.DeployOptions{}); !st.RolledBack || s.CountRequests("DeleteRolePolicy") < 2 {
		t.Errorf("left: %v; want a complete rollback that detaches the policy from both roles\n%s", st.Unaddressed, &s.Output)
	}
}

// A rollback recreates a security group, which gets a new ID. In dependent resources, the old ID is
// replaced even inside Base64 or after a JSON escape. If it is part of a longer name, such as
// logs-ID, the resource is only reported.
func TestRollbackRewritesIDOfRecreatedResourceInsideEncodedStrings(t *testing.T) {
	t.Parallel()
	const group = `"Net": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}},
		"It": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupName": "it", "GroupDescription": %q, "VpcId": {"Ref": "Net"}}}`
	reader := func(logicalID, value string) string {
		return strings.Replace(enginetest.UserOf(value), `"User"`, `"`+logicalID+`"`, 1)
	}
	readers := reader("Encoded", `{"Fn::Base64": {"Fn::Sub": "GROUP=${It}"}}`) + "," + reader("Escaped", `{"Fn::Sub": "one\\n${It}"}`) + "," + enginetest.UserOf(`{"Fn::Sub": "logs-${It}"}`)
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(fmt.Sprintf(group, "old"), readers)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(fmt.Sprintf(group, "new"), readers, queueAfter)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	st, id := s.Process().DeployWith(enginetest.RecreateOptions("It")), *s.IDOf("It")
	if len(st.Unaddressed) != 1 || st.Unaddressed[0].LogicalID != "User" ||
		s.Parameter("Encoded") != base64.StdEncoding.EncodeToString([]byte("GROUP="+id)) || s.Parameter("Escaped") != `one\n`+id {
		t.Errorf("want group %s in parameters %s and %s, and only User in %v\n%s", id, s.Parameter("Encoded"), s.Parameter("Escaped"), st.Unaddressed, &s.Output)
	}
}
