package recovery_test

import (
	"fmt"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// The response to the create of a replacement subnet is lost. The same run finds the subnet by its
// ownership tag or, if DescribeTags is denied, the next run does. No duplicate is created.
func TestReplacementIsFoundByTagIfItsCreateResponseIsLost(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	e, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	dir := t.TempDir()
	deploy := func(net string) *result.Stack {
		t.Helper()
		enginetest.WriteApp(t, dir, map[string]string{"Shop": fmt.Sprintf(`"Net": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}},
			"Sub": {"Type": "AWS::EC2::Subnet", "Properties": {"VpcId": {"Ref": "Net"}, "CidrBlock": %q}}`, net)})
		run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
		if err != nil {
			t.Fatal(err)
		}
		return run.Stacks[0]
	}
	if s := deploy("10.0.1.0/24"); s.Outcome != result.Success {
		t.Fatalf("got %+v; want success", s)
	}
	lost := sandbox.Fault{ID: "lost", Service: "ec2", Action: "CreateSubnet", After: true, Drop: true}
	denyLookup := sandbox.Fault{ID: "blind", Service: "ec2", Action: "DescribeTags", Status: 403, Code: "UnauthorizedOperation"}

	cloud.AddFault(lost)
	if s := deploy("10.0.2.0/24"); s.Outcome != result.Success || s.Counts.Updated != 1 {
		t.Fatalf("got %+v; want success and 1 updated", s)
	}
	cloud.AddFault(denyLookup)
	if s := deploy("10.0.3.0/24"); s.Outcome != result.Failed {
		t.Fatalf("got %+v; want a failure", s)
	}
	cloud.RemoveFault("")
	if s := deploy("10.0.3.0/24"); s.Outcome != result.Success || s.Counts.Updated != 1 {
		t.Fatalf("got %+v; want success and 1 updated", s)
	}
	there, err := ec2.NewFromConfig(cloud.Config()).DescribeSubnets(t.Context(), &ec2.DescribeSubnetsInput{
		Filters: []types.Filter{{Name: aws.String("tag:cdkd-action:create"), Values: []string{"*"}}},
	})
	if err != nil || len(there.Subnets) != 1 || aws.ToString(there.Subnets[0].CidrBlock) != "10.0.3.0/24" {
		t.Errorf("got %+v (%v); want only subnet 10.0.3.0/24", there, err)
	}
}
