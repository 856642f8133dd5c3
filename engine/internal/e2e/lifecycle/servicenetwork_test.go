package lifecycle_test

import (
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ecs"
	"github.com/aws/aws-sdk-go-v2/service/ecs/types"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

const drainTime = 3 * time.Minute

var pathDeletes = []string{"DeleteRoute", "DisassociateRouteTable", "DeleteNatGateway", "DeleteVpcEndpoints", "RevokeSecurityGroupIngress"}

// pathsToECS declares what an instance's agent needs to reach ECS. pathDeletes has their deletes.
func pathsToECS() []string {
	return []string{
		resource("Nat", "AWS::EC2::NatGateway", `"SubnetId": {"Ref": "Subnet"}, "ConnectivityType": "private"`),
		resource("Route", "AWS::EC2::Route", `"RouteTableId": {"Ref": "Routes"}, "DestinationCidrBlock": "0.0.0.0/0", "NatGatewayId": {"Ref": "Nat"}`),
		resource("Association", "AWS::EC2::SubnetRouteTableAssociation", `"SubnetId": {"Ref": "Subnet"}, "RouteTableId": {"Ref": "Routes"}`),
		resource("Endpoint", "AWS::EC2::VPCEndpoint", `"VpcId": {"Ref": "Vpc"}, "ServiceName": "com.amazonaws.us-east-1.s3"`),
		resource("Rule", "AWS::EC2::SecurityGroupIngress", `"GroupId": {"Ref": "Group"}, "IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "CidrIp": "10.0.0.0/8"`),
	}
}

var (
	groupInVPC     = resource("Group", "AWS::EC2::SecurityGroup", `"GroupDescription": "d", "VpcId": {"Ref": "Vpc"}`)
	clusterNetwork = []string{enginetest.VPC, enginetest.Subnet, groupInVPC, resource("Routes", "AWS::EC2::RouteTable", `"VpcId": {"Ref": "Vpc"}`)}
)

func serviceWith(properties string, dependsOn ...string) string {
	return resource("Web", "AWS::ECS::Service", `"Cluster": "main", "TaskDefinition": "web:1"`+properties, dependsOn...)
}

// drainServices fakes services that are steady at once. A deleted one drains for drainTime, or forever
// if it runs on instances that lose their route meanwhile (cdkd issue 9128). The result has the time of the last delete.
func (a *timedAccount) drainServices(onInstances bool) (deleted *time.Duration) {
	deleted = new(time.Duration)
	services, drained := map[string]*types.Service{}, map[string]time.Time{}
	var cutOff time.Time
	a.script(func(input any) any {
		switch in := input.(type) {
		case *ecs.CreateServiceInput:
			arn := "arn:aws:ecs:us-east-1:123456789012:service/main/" + *in.ServiceName
			services[arn] = &types.Service{ServiceArn: &arn, Status: new("ACTIVE"), Tags: in.Tags,
				Deployments: []types.Deployment{{Id: new("1"), Status: new("PRIMARY"), RolloutState: "COMPLETED"}}}
			return &ecs.CreateServiceOutput{Service: services[arn]}
		case *ecs.UpdateServiceInput:
			return &ecs.UpdateServiceOutput{Service: services[*in.Service]}
		case *ecs.TagResourceInput:
			return &ecs.TagResourceOutput{}
		case *ecs.DeleteServiceInput:
			*deleted, drained[*in.Service] = a.elapsed(), time.Now().Add(drainTime)
			services[*in.Service].Status = new("DRAINING")
			return &ecs.DeleteServiceOutput{}
		case *ecs.DescribeServicesInput:
			for arn, service := range services {
				stuck := onInstances && !cutOff.IsZero() && cutOff.Before(drained[arn])
				gone := *service.Status == "DRAINING" && !stuck && time.Now().After(drained[arn])
				if strings.HasSuffix(arn, in.Services[0]) && !gone {
					return &ecs.DescribeServicesOutput{Services: []types.Service{*service}}
				}
			}
			return &ecs.DescribeServicesOutput{}
		case *ec2.DeleteRouteInput:
			cutOff = time.Now()
		case *ec2.DeleteVpcEndpointsInput: // the emulator cannot delete one
			return &ec2.DeleteVpcEndpointsOutput{}
		case *ec2.DescribeVpcEndpointsInput:
			if a.sent["DeleteVpcEndpoints"] != nil {
				return &ec2.DescribeVpcEndpointsOutput{}
			}
		}
		return nil
	})
	return deleted
}

func TestNetworkOutlastsAServiceThatDrainsOnInstances(t *testing.T) {
	t.Parallel()
	for way, remove := range waysToDelete {
		for name, onInstances := range map[string]bool{"instances": true, "FARGATE": false} {
			t.Run(way+", "+name, func(t *testing.T) {
				withTimedNetwork(t, func(a *timedAccount) {
					deleted := a.drainServices(onInstances)
					remove(a, clusterNetwork, append(pathsToECS(), serviceWith(`, "CapacityProviderStrategy": [{"CapacityProvider": "`+name+`"}]`)))
					if onInstances {
						a.wantSent(*deleted+drainTime, *deleted+drainTime+time.Minute, pathDeletes...)
					} else {
						a.wantSent(0, *deleted+time.Minute, pathDeletes...)
					}
				})
			})
		}
	}
}

func TestReplacedRouteOutlastsARemovedService(t *testing.T) {
	withTimedNetwork(t, func(a *timedAccount) {
		a.drainServices(true)
		app := append([]string{removed(serviceWith("")), pathsToECS()[0], strings.Replace(pathsToECS()[1], "0.0.0.0/0", "<0.0.0.0/0|10.9.0.0/16>", 1)}, clusterNetwork...)
		a.release(result.Success, 0, app...)
		a.release(result.Success, 1, app...)
		a.wantSent(drainTime, drainTime+time.Minute, "DeleteRoute")
	})
}

func TestDestroyDeletesTheNetworkAfterAReplacedService(t *testing.T) {
	withTimedNetwork(t, func(a *timedAccount) {
		a.drainServices(true)
		app := append(append(pathsToECS(), serviceWith(`, "ServiceName": "<old|new>", "LaunchType": "<EC2|FARGATE>"`)), clusterNetwork...)
		a.release(result.Success, 0, app...)
		denied := true
		a.script(func(input any) any {
			if _, deletes := input.(*ecs.DeleteServiceInput); deletes && denied {
				return accessDenied
			}
			return nil
		})
		a.release(result.Partial, 1, app...)
		denied = false
		a.tearDown(result.Success)
		a.wantSent(2*drainTime, 2*drainTime+time.Minute, pathDeletes...)
	})
}
