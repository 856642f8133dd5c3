package living_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A describedGroup is a security group with an SSH rule that was made by hand.
type describedGroup struct {
	*adopter
	direction string // Ingress or Egress
	client    *ec2.Client
}

func newDescribedGroup(t *testing.T, direction string, properties ...string) describedGroup {
	t.Helper()
	g := describedGroup{adopter: newAdopter(t, sandbox.Moto, "EC2::SecurityGroup", `"GroupDescription": "d", "VpcId": {"Ref": "Vpc"}`), direction: direction}
	g.others, g.client = []string{enginetest.VPC}, ec2.NewFromConfig(g.Config())
	g.release(properties...)
	rule := []ec2types.IpPermission{{
		IpProtocol: new("tcp"), FromPort: new(int32(22)), ToPort: new(int32(22)),
		IpRanges: []ec2types.IpRange{{CidrIp: new("10.1.0.0/16"), Description: new("by hand")}},
	}}
	if direction == "Ingress" {
		enginetest.Must(g.client.AuthorizeSecurityGroupIngress(t.Context(), &ec2.AuthorizeSecurityGroupIngressInput{GroupId: g.IDOf("It"), IpPermissions: rule}))
	} else {
		enginetest.Must(g.client.AuthorizeSecurityGroupEgress(t.Context(), &ec2.AuthorizeSecurityGroupEgressInput{GroupId: g.IDOf("It"), IpPermissions: rule}))
	}
	return g
}

func (g describedGroup) rules(rules ...string) string {
	return `"SecurityGroup` + g.direction + `": [` + strings.Join(rules, ", ") + `]`
}

func sshRule(description string) string {
	return strings.Replace(ssh, "{", fmt.Sprintf(`{"Description": %q, `, description), 1)
}

// description returns that of the rule for a port, or "no rule".
func (g describedGroup) description(port int32) string {
	group := enginetest.Must(g.client.DescribeSecurityGroups(g.T.Context(), &ec2.DescribeSecurityGroupsInput{GroupIds: []string{*g.IDOf("It")}})).SecurityGroups[0]
	for _, rule := range append(group.IpPermissions, group.IpPermissionsEgress...) {
		if aws.ToInt32(rule.FromPort) == port {
			return aws.ToString(rule.IpRanges[0].Description)
		}
	}
	return "no rule"
}

func TestHandMadeRuleGetsItsDeclaredDescription(t *testing.T) {
	t.Parallel()
	for _, direction := range []string{"Ingress", "Egress"} {
		t.Run(direction, func(t *testing.T) {
			t.Parallel()
			g := newDescribedGroup(t, direction, `"SecurityGroup`+direction+`": [`+https+`]`)
			g.release(g.rules(https, sshRule("from the office")))
			g.wantInAWS(g.description(22), "from the office")
			g.wantNoDrift()
		})
	}
}

func TestHandMadeRuleWithItsDeclaredDescriptionIsNotUpdated(t *testing.T) {
	t.Parallel()
	g := newDescribedGroup(t, "Ingress")
	g.release(g.rules(sshRule("by hand")))
	if n := g.CountRequests("UpdateSecurityGroupRuleDescriptionsIngress"); n > 0 {
		t.Errorf("the description was sent %d times", n)
	}
}

func TestRoleThatMayNotUpdateDescriptionsCanDeclareAHandMadeRule(t *testing.T) {
	t.Parallel()
	g := newDescribedGroup(t, "Ingress")
	g.AddFault(sandbox.Fault{Action: "UpdateSecurityGroupRuleDescriptionsIngress", Status: 403, Code: "UnauthorizedOperation"})
	done := g.try(g.rules(ssh, strings.ReplaceAll(sshRule("new"), "22", "23")))
	g.Want(done, result.Success)
	g.wantInAWS(g.description(22)+", "+g.description(23), "by hand, new")
	if !strings.Contains(fmt.Sprint(done.Warnings), "ec2:UpdateSecurityGroupRuleDescriptionsIngress") {
		t.Errorf("got %q, want a warning that names the permission", done.Warnings)
	}
}

func TestRollbackRestoresTheDescriptionOfAnAcceptedRule(t *testing.T) {
	t.Parallel()
	g := newDescribedGroup(t, "Ingress")
	g.accept()
	declared := g.SavedState().Row("It").Properties
	g.failAfter(g.rules(sshRule("from the office")))
	g.wantInAWS(g.description(22), "from the office")
	g.rollBack(declared)
	g.wantInAWS(g.description(22), "by hand")
}
