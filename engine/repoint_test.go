package engine_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// The baseline follows what a rollback gives another id: drift would else revert to the one that is gone.
func TestRepointedBaseline(t *testing.T) {
	t.Parallel()
	const table = `"It": {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST", "StreamSpecification": {"StreamViewType": %q},
		"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}}`
	s := startSlowOn(t, withMoto, "{}")
	s.tableReady.Store(true)
	user := userOf(`{"Fn::GetAtt": ["It", "StreamArn"]}`)
	s.declare(fmt.Sprintf(table, "KEYS_ONLY"), user)
	s.want(s.run().deploy(), result.Success)
	s.refresh()
	dead := s.parameter("User")
	s.declare(fmt.Sprintf(table, "NEW_IMAGE"), user, queueAfter)
	s.failingBack()
	_, row, _ := strings.Cut(s.object(slowKey+"state.json"), `"User": {`)
	if live := s.parameter("User"); live == dead || strings.Contains(row, dead) || strings.Count(row, live) < 2 {
		t.Errorf("the stream was %s and is %s; recorded is\n%s", dead, live, row)
	}
}

// A handler's answer that may be any other text is not looked for and rewritten: what has it is named.
func TestRollbackWithAVagueAnswer(t *testing.T) {
	t.Parallel()
	const it = `"It": {"Type": "Custom::Thing", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler", "N": %d}}`
	s := startSlow(t, "{}")
	(&meantime{slow: s}).function()
	answers := func(region string) {
		s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
			s.mu.Lock()
			s.events = append(s.events, event)
			s.mu.Unlock()
			s.answer(strings.Replace(succeeded, "three", region, 1))
			return nil, nil
		})
	}
	user := strings.Replace(userOf(`{"Ref": "AWS::Region"}`), `"Type"`, `"DependsOn": "It", "Type"`, 1)
	answers("us-east-1")
	s.declare(fmt.Sprintf(it, 1), user)
	s.want(s.run().deploy(), result.Success)
	answers("us-west-2")
	s.declare(fmt.Sprintf(it, 2), user, strings.Replace(queueAfter, `"User"`, `"It"`, 1))
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	st := s.run().deployWith(engine.DeployOptions{})
	if has := s.parameter("User"); has != "us-east-1" || len(st.Unaddressed) != 1 || st.Unaddressed[0].LogicalID != "User" {
		t.Errorf("the parameter has %s, and named are %v\n%s", has, st.Unaddressed, &s.log)
	}
}

// What a deploy has put on the new copy of a replacement is its own, also when the old copy is on record again.
func TestRollbackOfAPartOfANewCopy(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, "{}")
	other := strings.Replace(fmt.Sprintf(aRole, ""), `"Role"`, `"Other"`, 1)
	s.declare(fmt.Sprintf(aRole, `"RoleName": "old", `), other)
	s.want(s.run().deploy(), result.Success)
	s.declare(fmt.Sprintf(aRole, `"RoleName": "new", `), other, `"It": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "p", "Roles": [{"Ref": "Role"}, {"Ref": "Other"}],
		"PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}}}`, userOf(`{"Ref": "It"}`), queueAfter)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	if st := s.run().deployWith(engine.DeployOptions{}); !st.RolledBack || s.count("DeleteRolePolicy") < 2 {
		t.Errorf("left: %v\n%s", st.Unaddressed, &s.log)
	}
}

// An id is followed into Base64 and JSON. Inside a longer name it is not, and what has it is named.
func TestRollbackFollowsAnIDIntoText(t *testing.T) {
	t.Parallel()
	const group = `"Net": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}},
		"It": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupName": "it", "GroupDescription": %q, "VpcId": {"Ref": "Net"}}}`
	reader := func(logicalID, value string) string {
		return strings.Replace(userOf(value), `"User"`, `"`+logicalID+`"`, 1)
	}
	readers := reader("Encoded", `{"Fn::Base64": {"Fn::Sub": "GROUP=${It}"}}`) + "," + reader("Escaped", `{"Fn::Sub": "one\\n${It}"}`) + "," + userOf(`{"Fn::Sub": "logs-${It}"}`)
	s := startSlowOn(t, withMoto, "{}")
	s.declare(fmt.Sprintf(group, "old"), readers)
	s.want(s.run().deploy(), result.Success)
	s.declare(fmt.Sprintf(group, "new"), readers, queueAfter)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	st, id := s.run().deployWith(recreating("It")), *s.idOf("It")
	if len(st.Unaddressed) != 1 || st.Unaddressed[0].LogicalID != "User" ||
		s.parameter("Encoded") != base64.StdEncoding.EncodeToString([]byte("GROUP="+id)) || s.parameter("Escaped") != `one\n`+id {
		t.Errorf("the group is %s, the parameters have %s and %s, and named are %v\n%s", id, s.parameter("Encoded"), s.parameter("Escaped"), st.Unaddressed, &s.log)
	}
}
