package recovery_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

const linkedNetwork = `
	"Vpc": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}},
	"Gateway": {"Type": "AWS::EC2::InternetGateway"},
	"Subnet": {"Type": "AWS::EC2::Subnet", "Properties": {"VpcId": {"Ref": "Vpc"}, "CidrBlock": "10.0.0.0/24"}},
	"Table": {"Type": "AWS::EC2::RouteTable", "Properties": {"VpcId": {"Ref": "Vpc"}}},
	"Acl": {"Type": "AWS::EC2::NetworkAcl", "Properties": {"VpcId": {"Ref": "Vpc"}}},
	"Front": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"VpcId": {"Ref": "Vpc"}, "GroupDescription": "front"}},
	"Back": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"VpcId": {"Ref": "Vpc"}, "GroupDescription": "back"}}`

// Each of these links has neither a name nor a tag, and blocks the delete of a resource above.
const networkLinks = `
	"Attachment": {"Type": "AWS::EC2::VPCGatewayAttachment", "Properties": {"VpcId": {"Ref": "Vpc"}, "InternetGatewayId": {"Ref": "Gateway"}}},
	"Routing": {"Type": "AWS::EC2::SubnetRouteTableAssociation", "Properties": {"SubnetId": {"Ref": "Subnet"}, "RouteTableId": {"Ref": "Table"}}},
	"Filtering": {"Type": "AWS::EC2::SubnetNetworkAclAssociation", "Properties": {"SubnetId": {"Ref": "Subnet"}, "NetworkAclId": {"Ref": "Acl"}}},
	"Out": {"Type": "AWS::EC2::SecurityGroupEgress", "Properties": {"GroupId": {"Fn::GetAtt": ["Front", "GroupId"]},
		"DestinationSecurityGroupId": {"Fn::GetAtt": ["Back", "GroupId"]}, "IpProtocol": "tcp", "FromPort": 80, "ToPort": 80}},
	"In": {"Type": "AWS::EC2::SecurityGroupIngress", "DependsOn": ["Attachment", "Routing", "Filtering", "Out"], "Properties": {
		"GroupId": {"Fn::GetAtt": ["Back", "GroupId"]}, "SourceSecurityGroupId": {"Fn::GetAtt": ["Front", "GroupId"]},
		"IpProtocol": "tcp", "FromPort": 80, "ToPort": 80}}`

// killLinks kills a deploy after its last create, and discards all that it saved after it recorded
// its plan in the create-token ledger.
func killLinks(t *testing.T) *enginetest.Stack {
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(enginetest.QueueA)
	s.Want(s.Process().Deploy(), result.Success)
	before := s.Object(enginetest.SlowKey + "state.json")
	s.Declare(enginetest.QueueA, linkedNetwork, networkLinks)
	s.KillAfter("AuthorizeSecurityGroupIngress", s.Process().Deploy, `"In@properties"`)
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"state.json", []byte(before))

	ledger := enginetest.Must(value.ParseObject([]byte(s.Object(enginetest.SlowKey + "create-tokens.json"))))
	sent := ledger.Object("sent")
	for _, link := range []string{"Attachment", "Routing", "Filtering", "Out", "In"} {
		if !sent.Has(link + "@properties") {
			t.Fatalf("the ledger lacks the properties of %s: %s", link, value.JSON(ledger))
		}
		sent.Delete(link + "@properties")
	}
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"create-tokens.json", []byte(value.JSON(ledger)))
	expireLock(s)
	s.ClearLog()
	return s
}

func TestDestroyRemovesUnsavedLinksThatBlockOtherDeletes(t *testing.T) {
	t.Parallel()
	s := killLinks(t)
	s.Declare(enginetest.QueueA)
	s.Want(s.Process().Destroy(), result.Success)
	s.WantOnce("DetachInternetGateway", "DisassociateRouteTable", "ReplaceNetworkAclAssociation",
		"RevokeSecurityGroupIngress", "RevokeSecurityGroupEgress", "DeleteVpc")
}

// The ledger does not show that these creates were sent, so someone else may have made the links.
func TestUnsavedLinksBetweenResourcesThatStayAreKept(t *testing.T) {
	t.Parallel()
	s := killLinks(t)
	s.Declare(enginetest.QueueA, linkedNetwork)
	s.Want(s.Process().Deploy(), result.Success)
	if !strings.Contains(s.Output.String(), "started creating In") {
		t.Errorf("want a warning about the rule\n%s", &s.Output)
	}
	for _, action := range []string{"DetachInternetGateway", "DisassociateRouteTable", "ReplaceNetworkAclAssociation", "RevokeSecurityGroupIngress", "RevokeSecurityGroupEgress"} {
		if s.CountRequests(action) > 0 {
			t.Errorf("want no %s\n%s", action, &s.Output)
		}
	}
}

func TestInlineRuleIsNotTakenForARuleThatWasNeverSent(t *testing.T) {
	t.Parallel()
	const rule = `"IpProtocol": "tcp", "FromPort": 80, "ToPort": 80, "CidrIp": "10.1.0.0/16"`
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	// The group is new, because a rule of an older group is not searched for.
	const group = `"Back": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"VpcId": {"Ref": "Vpc"}, "GroupDescription": "back"}}`
	s.Declare(enginetest.VPC, group, `
		"First": {"Type": "AWS::EC2::RouteTable", "DependsOn": "Back", "Properties": {"VpcId": {"Ref": "Vpc"}}},
		"Second": {"Type": "AWS::EC2::SecurityGroup", "DependsOn": "First", "Properties": {"VpcId": {"Ref": "Vpc"}, "GroupDescription": "second"}},
		"In": {"Type": "AWS::EC2::SecurityGroupIngress", "DependsOn": "Second", "Properties": {"GroupId": {"Fn::GetAtt": ["Back", "GroupId"]}, `+rule+`}}`)
	s.KillAfter("CreateRouteTable", s.Process().Deploy, `"In"`)
	expireLock(s)
	s.Declare(enginetest.VPC, strings.Replace(group, `"back"`, `"back", "SecurityGroupIngress": [{`+rule+`}]`, 1))
	s.Want(s.Process().Deploy(), result.Success)
	if s.CountRequests("RevokeSecurityGroupIngress") > 0 || strings.Contains(s.Output.String(), "started creating In") {
		t.Errorf("want the rule kept without a warning\n%s", &s.Output)
	}
}

// The killed deploy never sent its attachment. The rollback deletes Spare, but keeps the VPC and the gateway.
func TestRollbackKeepsAnotherOwnersLinkBetweenResourcesThatStay(t *testing.T) {
	t.Parallel()
	const spare = `"Spare": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.9.0.0/16"}}`
	const jobs = `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Spare"}`
	gateway := func(after string) string {
		return `"Gateway": {"Type": "AWS::EC2::InternetGateway", "DeletionPolicy": "Retain", "DependsOn": [` + after + `]}`
	}
	attachment := func(after string) string {
		return `"Attachment": {"Type": "AWS::EC2::VPCGatewayAttachment", "DependsOn": [` + after + `],
			"Properties": {"VpcId": {"Ref": "Vpc"}, "InternetGatewayId": {"Ref": "Gateway"}}}`
	}
	for name, test := range map[string]struct{ gatewayAfter, attachmentAfter string }{
		"the link depends on Spare":    {``, `"Jobs", "Spare"`},
		"the gateway depends on Spare": {`"Jobs", "Spare"`, `"Jobs"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(enginetest.VPC)
			s.Want(s.Process().Deploy(), result.Success)
			killBeforeSave(s, `["Spare", "Gateway"]`, []string{`"Attachment"`}, enginetest.VPC, spare, gateway(``), attachment(`"End"`))
			client := ec2.NewFromConfig(s.Config())
			for _, g := range enginetest.Must(client.DescribeInternetGateways(t.Context(), nil)).InternetGateways {
				if len(g.Attachments) == 0 {
					enginetest.Must(client.AttachInternetGateway(t.Context(), &ec2.AttachInternetGatewayInput{VpcId: s.IDOf("Vpc"), InternetGatewayId: g.InternetGatewayId}))
				}
			}
			s.WantOnce("AttachInternetGateway")
			s.Declare(enginetest.VPC, spare, jobs, gateway(test.gatewayAfter), attachment(test.attachmentAfter))
			s.FailAndRollBack()
			if s.CountRequests("DetachInternetGateway") > 0 {
				t.Errorf("want the gateway to stay attached\n%s", &s.Output)
			}
			s.WantVPCs(1)
		})
	}
}

func TestUnsavedRuleThatHasAGroupsNameIsReported(t *testing.T) {
	t.Parallel()
	const older = `"Old": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupName": "old", "GroupDescription": "old"}}`
	const added = `"New": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "new"}}`
	for name, groups := range map[string]string{
		"group":  `"GroupName": "old", "SourceSecurityGroupId": {"Fn::GetAtt": ["New", "GroupId"]}`,
		"source": `"GroupId": {"Fn::GetAtt": ["New", "GroupId"]}, "SourceSecurityGroupName": "old"`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(older)
			s.Want(s.Process().Deploy(), result.Success)
			killBeforeSave(s, `"New"`, []string{`"In"`}, older, added,
				`"In": {"Type": "AWS::EC2::SecurityGroupIngress", "DependsOn": "End", "Properties": {`+groups+`, "IpProtocol": "tcp", "FromPort": 80, "ToPort": 80}}`)
			s.Declare(older, added)
			s.Want(s.Process().Deploy(), result.Success)
			if s.CountRequests("DescribeSecurityGroupRules") > 0 || !strings.Contains(s.Output.String(), "started creating In") {
				t.Errorf("want a warning, and no search by group ID\n%s", &s.Output)
			}
		})
	}
}
