package awssdk

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// The user's wait mode decides whether a deploy waits for these types, and for no others. Each type
// must provide an AWS CLI command that the user can run if the wait was skipped.
func TestWaitingIsOptionalOnlyForSpecificResourceTypes(t *testing.T) {
	got := map[string]provider.WaitMode{}
	for _, res := range Resources() {
		if res.Wait == nil || res.Wait.From == provider.WaitNone {
			continue
		}
		got[res.Type] = max(res.Wait.From, provider.WaitDefault)
		command := ""
		if res.Wait.Command != nil {
			command = res.Wait.Command(&provider.Request{Stack: stack, Type: res.Type, LogicalID: "R", PhysicalID: "the-id",
				Properties: value.NewObject("InstanceId", "i-1", "VpcEndpointType", "Interface")})
		}
		if !strings.HasPrefix(command, "aws ") || !strings.Contains(command, "the-id") {
			t.Errorf("%s has the status command %q; want an aws command with the ID", res.Type, command)
		}
	}
	want := map[string]provider.WaitMode{
		"AWS::CloudFront::Distribution":             provider.WaitFull,
		"AWS::AutoScaling::AutoScalingGroup":        provider.WaitFull,
		"AWS::Lambda::EventSourceMapping":           provider.WaitFull,
		"AWS::ECS::Service":                         provider.WaitRollouts,
		"AWS::RDS::DBInstance":                      provider.WaitDefault,
		"AWS::RDS::DBCluster":                       provider.WaitDefault,
		"AWS::DocDB::DBInstance":                    provider.WaitDefault,
		"AWS::DocDB::DBCluster":                     provider.WaitDefault,
		"AWS::Neptune::DBInstance":                  provider.WaitDefault,
		"AWS::Neptune::DBCluster":                   provider.WaitDefault,
		"AWS::ElastiCache::CacheCluster":            provider.WaitDefault,
		"AWS::CertificateManager::Certificate":      provider.WaitDefault,
		"AWS::EC2::NatGateway":                      provider.WaitDefault,
		"AWS::EC2::Instance":                        provider.WaitDefault,
		"AWS::EC2::EIP":                             provider.WaitDefault,
		"AWS::EC2::VPCEndpoint":                     provider.WaitDefault,
		"AWS::ElasticLoadBalancingV2::LoadBalancer": provider.WaitDefault,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// The create of a Lambda function does not wait for its VPC network interface, whatever the wait
// mode.
func TestCreatingALambdaFunctionDoesNotWaitForItToBecomeActive(t *testing.T) {
	if w := resourceDefinition(t, "AWS::Lambda::Function").Wait; w != nil {
		t.Errorf("a function's create waits for %s; want no waiter", w.What)
	}
}

// A NAT gateway blocks the deletion of its subnet and Elastic IP until it is gone, so its delete is
// awaited even if waits are disabled.
func TestNATGatewayDeleteIsAwaitedEvenIfWaitsAreDisabled(t *testing.T) {
	if w := resourceDefinition(t, "AWS::EC2::NatGateway").DeleteWait; !w.Applies(provider.WaitNone) || w.Timeout != 15*time.Minute {
		t.Errorf("NAT gateway delete: waits = %t, timeout = %s; want true, 15m", w.Applies(provider.WaitNone), w.Timeout)
	}
}
