package lifecycle_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ecs"
	"github.com/aws/aws-sdk-go-v2/service/ecs/types"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

const (
	arnOfRole = `{"Fn::GetAtt": ["Role", "Arn"]}`
	withHook  = `, "DeploymentConfiguration": {"LifecycleHooks": [{"HookTargetArn": "f", "LifecycleStages": ["PRE_SCALE_UP"], "RoleArn": ` + arnOfRole + `}]}`
)

// ECS accepts a service whose role is too new, and fails its deployment afterwards (cdkd issue 9346).
func TestServiceWaitsOnlyForTheNewRolesThatItNames(t *testing.T) {
	waitForGrantsInFull(t)
	const create, update = "CreateService", "UpdateService"
	scaled := `, "DesiredCount": <1|2>`
	trusting := resource("Role", "AWS::IAM::Role", `"AssumeRolePolicyDocument": `+strings.Replace(enginetest.TrustPolicy, "lambda", "<lambda|ecs>", 1))
	newService := func(properties string) []string {
		return []string{routedAPI, added(lambdaRole), added(serviceWith(properties, "Role"))}
	}
	for name, tt := range map[string]struct {
		app   []string
		sends string
		waits bool
	}{
		"a hook":                 {newService(withHook), create, true},
		"a load balancer":        {newService(`, "LoadBalancers": [{"AdvancedConfiguration": {"AlternateTargetGroupArn": "g", "RoleArn": ` + arnOfRole + `}}]`), create, true},
		"a volume":               {newService(`, "VolumeConfigurations": [{"Name": "v", "ManagedEBSVolume": {"RoleArn": ` + arnOfRole + `}}]`), create, true},
		"VPC Lattice":            {newService(`, "VpcLatticeConfigurations": [{"PortName": "p", "TargetGroupArn": "g", "RoleArn": ` + arnOfRole + `}]`), create, true},
		"a role by name":         {newService(`, "Role": {"Ref": "Role"}`), create, true},
		"a changed trust policy": {[]string{trusting, serviceWith(withHook + scaled)}, update, true},
		"a changed policy":       {[]string{lambdaRole, policyOf("Role", gainsGrant), serviceWith(withHook+scaled, "RolePolicy")}, update, true},

		"an unchanged role": {[]string{lambdaRole, added(roleNamed("Other")), removed(serviceWith(withHook)), added(serviceWith(withHook+`, "DesiredCount": 2`, "Other"))}, update, false},
		"only tags":         {[]string{trusting, serviceWith(withHook + `, "Tags": [{"Key": "k", "Value": "<a|b>"}]`)}, "TagResource", false},
		"the task's roles": {[]string{routedAPI, added(lambdaRole), added(strings.Replace(serviceWith(""), `"web:1"`, `{"Ref": "Task"}`, 1)),
			added(resource("Task", "AWS::ECS::TaskDefinition", `"Family": "web", "TaskRoleArn": `+arnOfRole+`, "ExecutionRoleArn": `+arnOfRole+`,
				"ContainerDefinitions": [{"Name": "app", "Memory": 128, "Image": "app"}]`))}, create, false},
	} {
		t.Run(name, func(t *testing.T) {
			withTimedNetwork(t, func(a *timedAccount) {
				a.drainServices(false)
				a.release(result.Success, 0, tt.app...)
				a.release(result.Success, 1, tt.app...)
				if !tt.waits {
					a.wantSent(0, time.Second, tt.sends)
					return
				}
				a.wantSent(grantPropagation, grantPropagation+time.Second, tt.sends)
				a.wantText(a.log(time.Second), "waiting 12s for its roles to propagate")
			})
		})
	}

	t.Run("a policy that is written during the wait", func(t *testing.T) {
		withTimedNetwork(t, func(a *timedAccount) {
			a.drainServices(false)
			a.script(func(input any) any {
				if _, puts := input.(*iam.PutRolePolicyInput); puts && a.elapsed() < 2*time.Second {
					return &smithy.GenericAPIError{Code: "Throttling", Message: "Rate exceeded"}
				}
				return nil
			})
			a.release(result.Success, 0, lambdaRole, policyOf("Role", `"lambda:InvokeFunction"`), serviceWith(withHook))
			written := slices.Max(a.sent["PutRolePolicy"])
			a.wantSent(written+grantPropagation, written+grantPropagation+time.Second, create)
		})
	})
}

func TestServiceWhoseTasksCrashBesideANewRoleIsCreatedOnce(t *testing.T) {
	withTimedNetwork(t, func(a *timedAccount) {
		a.drainServices(false)
		a.script(func(input any) any {
			if _, reads := input.(*ecs.DescribeServicesInput); !reads || a.sent["CreateService"] == nil || a.sent["DeleteService"] != nil {
				return nil
			}
			failed := types.Deployment{Id: new("1"), Status: new("PRIMARY"), RolloutState: "FAILED", RolloutStateReason: new("tasks failed to start")}
			return &ecs.DescribeServicesOutput{Services: []types.Service{{ServiceArn: new("web"), Status: new("ACTIVE"), Deployments: []types.Deployment{failed}}}}
		})
		a.options.NoRollback = true
		a.release(result.Failed, 0, lambdaRole, serviceWith(withHook))
		if times := a.sent["CreateService"]; len(times) != 1 {
			t.Errorf("the service was created at %v; want once", times)
		}
	})
}
