package living_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// The CDK writes two identical rules if one has a database's port as a number, and the other refers to it.
func TestSecondIdenticalRuleOfAStackNamesTheFirst(t *testing.T) {
	t.Parallel()
	group := resource("Group", "EC2::SecurityGroup", `"GroupDescription": "d", "VpcId": {"Ref": "Vpc"}`)
	const rule = `"Type": "AWS::EC2::SecurityGroupIngress", "Properties": {
		"GroupId": {"Ref": "Group"}, "SourceSecurityGroupId": {"Ref": "Group"}, "IpProtocol": "tcp", "FromPort": 3306, "ToPort": 3306}`
	first, second := `"First": {`+rule+`}`, `"Second": {"DependsOn": "First", `+rule+`}`
	s := enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto, Strict: true}, "{}")
	s.Declare(enginetest.VPC, group, first, second)
	failed := s.Process().DeployWith(engine.DeployOptions{})
	s.Want(failed, result.Failed)
	if remedy := failed.Failures[0].Remedy; !strings.Contains(remedy, "Slow.First. Declare it only once") || strings.Contains(remedy, "import") {
		t.Errorf("got %q, want the other rule's name and no import", remedy)
	}

	s.Declare(enginetest.VPC, group, first)
	s.Want(s.Process().Deploy(), result.Success)
	groups := enginetest.Must(ec2.NewFromConfig(s.Config()).DescribeSecurityGroups(t.Context(), &ec2.DescribeSecurityGroupsInput{GroupIds: []string{*s.IDOf("Group")}}))
	if n := len(groups.SecurityGroups[0].IpPermissions); n != 1 {
		t.Errorf("the group has %d rules, want 1", n)
	}
}
