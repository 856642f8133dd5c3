package lifecycle_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

const (
	updateTime = 20 * time.Second
	inOwnGroup = `, "VpcConfig": {"SubnetIds": [{"Ref": "Subnet"}], "SecurityGroupIds": [{"Fn::GetAtt": ["Group", "GroupId"]}], "Ipv6AllowedForDualStack": true},
		"FileSystemConfigs": [{"Arn": "arn:aws:elasticfilesystem:us-east-1:123456789012:access-point/fsap-0123456789abcdef0", "LocalMountPath": "/mnt/data"}]`
	reconfigure = "UpdateFunctionConfiguration"
)

var (
	mountingFunction = functionNamed("Fn", "handler", "0", inOwnGroup)
	functionsVPC     = []string{enginetest.VPC, enginetest.Subnet, lambdaRole}
	functionInVPC    = append([]string{groupInVPC, mountingFunction}, functionsVPC...)
)

// A networkedFunction is the only function of an account, as far as its network goes.
type networkedFunction struct {
	vpc       types.VpcConfig
	mounts    []types.FileSystemConfig
	tags      map[string]string
	exists    bool
	busyUntil time.Time
	// released means that it was outside its VPC when it was deleted, so that its interfaces went soon (cdkd issue 9193).
	released bool

	pending bool
	takes   time.Duration // for an update
	denies  func(input any) bool
}

func (a *timedAccount) networkFunction() *networkedFunction {
	f := &networkedFunction{takes: updateTime, denies: func(any) bool { return false }}
	a.script(f.answer)
	return f
}

func (f *networkedFunction) answer(input any) any {
	if f.denies(input) {
		return accessDenied
	}
	switch in := input.(type) {
	case *lambda.CreateFunctionInput:
		f.exists, f.vpc, f.mounts, f.tags = true, *in.VpcConfig, in.FileSystemConfigs, in.Tags
	case *lambda.DeleteFunctionInput:
		f.exists, f.released = false, len(f.vpc.SubnetIds) == 0 && !time.Now().Before(f.busyUntil)
	case *lambda.UpdateFunctionConfigurationInput:
		return f.update(in)
	case *lambda.GetFunctionInput:
		if f.exists {
			return &lambda.GetFunctionOutput{Configuration: f.configuration(in.FunctionName), Tags: f.tags}
		}
	}
	return nil
}

func (f *networkedFunction) configuration(name *string) *types.FunctionConfiguration {
	c := &types.FunctionConfiguration{FunctionName: name, State: types.StateActive, LastUpdateStatus: types.LastUpdateStatusSuccessful, FileSystemConfigs: f.mounts,
		VpcConfig: &types.VpcConfigResponse{SubnetIds: f.vpc.SubnetIds, SecurityGroupIds: f.vpc.SecurityGroupIds, Ipv6AllowedForDualStack: f.vpc.Ipv6AllowedForDualStack}}
	if time.Now().Before(f.busyUntil) {
		c.LastUpdateStatus = types.LastUpdateStatusInProgress
	}
	if f.pending {
		c.State = types.StatePending
	}
	return c
}

// update keeps the members that a request omits.
func (f *networkedFunction) update(in *lambda.UpdateFunctionConfigurationInput) any {
	vpc, mounts := *in.VpcConfig, in.FileSystemConfigs
	if mounts == nil {
		mounts = f.mounts
	}
	if vpc.Ipv6AllowedForDualStack == nil {
		vpc.Ipv6AllowedForDualStack = f.vpc.Ipv6AllowedForDualStack
	}
	switch outside := len(vpc.SubnetIds) == 0; {
	case outside && len(mounts) > 0:
		return refuseWith(observed.MountNeedsVPC)
	case outside && aws.ToBool(vpc.Ipv6AllowedForDualStack):
		return refuseWith(observed.DualStackNeedsVPC)
	}
	f.vpc, f.mounts, f.busyUntil = vpc, mounts, time.Now().Add(f.takes)
	return &lambda.UpdateFunctionConfigurationOutput{}
}

func (f *networkedFunction) wantAttached(t *testing.T) {
	t.Helper()
	if !f.exists || len(f.vpc.SubnetIds) != 1 || len(f.vpc.SecurityGroupIds) != 1 || !aws.ToBool(f.vpc.Ipv6AllowedForDualStack) || len(f.mounts) != 1 {
		t.Errorf("got %+v; want a function with its VPC, IPv6 and file system", f)
	}
}

func TestFunctionLeavesItsVPCBeforeItIsDeletedWithItsNetwork(t *testing.T) {
	t.Parallel()
	for way, remove := range waysToDelete {
		t.Run(way, func(t *testing.T) {
			withTimedNetwork(t, func(a *timedAccount) {
				f := a.networkFunction()
				remove(a, functionsVPC, []string{groupInVPC, mountingFunction})
				if !f.released || len(a.sent[reconfigure]) != 1 {
					t.Errorf("got %+v after updates at %v; want one completed detach", f, a.sent[reconfigure])
				}
			})
		})
	}
	t.Run("the network of a parent stack", func(t *testing.T) {
		withTimedNetwork(t, func(a *timedAccount) {
			f := a.networkFunction()
			app := []string{enginetest.VPC, enginetest.Subnet, groupInVPC}
			a.release(result.Success, 0, app...)
			ids := strings.NewReplacer(`{"Ref": "Subnet"}`, `"`+a.savedRow("Subnet").PhysicalID+`"`, `{"Fn::GetAtt": ["Group", "GroupId"]}`, `"`+a.savedRow("Group").PhysicalID+`"`)
			a.nest(0, "", lambdaRole, ids.Replace(mountingFunction))
			child := strings.Replace(enginetest.NestedStack("Child", "child.json"), `"Metadata"`, `"DependsOn": ["Subnet", "Group"], "Metadata"`, 1)
			a.release(result.Success, 0, append(app, child)...)
			a.tearDown(result.Success)
			if !f.released {
				t.Errorf("got %+v; want a completed detach", f)
			}
		})
	})
}

func TestFunctionIsDeletedInsideANetworkThatStays(t *testing.T) {
	t.Parallel()
	retained := strings.Replace(groupInVPC, `"Type"`, `"DeletionPolicy": "Retain", "Type"`, 1)
	for name, app := range map[string][]string{
		"a removed function": {groupInVPC, removed(mountingFunction)},
		"another group goes": {groupInVPC, removed(mountingFunction), removed(strings.Replace(groupInVPC, `"Group"`, `"Other"`, 1))},
		"a retained group":   {removed(retained), removed(mountingFunction)},
	} {
		t.Run(name, func(t *testing.T) {
			withTimedNetwork(t, func(a *timedAccount) {
				a.networkFunction()
				a.release(result.Success, 0, append(app, functionsVPC...)...)
				a.release(result.Success, 1, append(app, functionsVPC...)...)
				a.wantUnsent(reconfigure)
				a.wantSent(0, onePoll, "DeleteFunction")
			})
		})
	}
}

func TestFunctionIsDeletedInsideItsVPCBeforeARecreation(t *testing.T) {
	withTimedNetwork(t, func(a *timedAccount) {
		a.networkFunction()
		app := append([]string{strings.Replace(groupInVPC, `"d"`, `"<a|b>"`, 1), mountingFunction}, functionsVPC...)
		a.release(result.Success, 0, app...)
		a.options.Recreate = enginetest.RecreateOptions("Fn").Recreate
		a.release(result.Success, 1, app...)
		a.wantUnsent(reconfigure)
		a.wantSent(0, onePoll, "DeleteFunction", "DeleteSecurityGroup")
	})
}

func TestFunctionThatCannotLeaveItsVPCIsStillDeleted(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		hinder func(*networkedFunction)
		within time.Duration
	}{
		"the update is denied":  {func(f *networkedFunction) { f.denies = isCall[lambda.UpdateFunctionConfigurationInput] }, onePoll},
		"it is Pending":         {func(f *networkedFunction) { f.pending = true }, onePoll},
		"the update never ends": {func(f *networkedFunction) { f.takes = time.Hour }, 3 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			withTimedNetwork(t, func(a *timedAccount) {
				f := a.networkFunction()
				a.release(result.Success, 0, functionInVPC...)
				tt.hinder(f)
				a.options.ResourceTimeout = 5 * time.Minute
				st := a.tearDown(result.Success)
				a.wantSent(0, tt.within, "DeleteFunction")
				if len(st.Warnings) > 0 {
					t.Errorf("got the warnings %q", st.Warnings)
				}
			})
		})
	}
}

func TestFunctionReturnsToItsVPCIfItsDeleteIsDenied(t *testing.T) {
	withTimedNetwork(t, func(a *timedAccount) {
		f := a.networkFunction()
		a.release(result.Success, 0, functionInVPC...)
		f.denies = isCall[lambda.DeleteFunctionInput]
		st := a.tearDown(result.Partial)
		f.wantAttached(t)
		if len(a.sent[reconfigure]) != 2 || len(st.Warnings) > 0 {
			t.Errorf("got updates at %v and the warnings %q; want two, and none", a.sent[reconfigure], st.Warnings)
		}
		a.release(result.NoChange, 0, functionInVPC...)
		a.wantUnsent(reconfigure)
	})
}

func TestFunctionThatStaysOutsideItsVPCIsReportedAndRepaired(t *testing.T) {
	t.Parallel()
	for name, destroy := range map[string]func(*timedAccount, *networkedFunction) *result.Stack{
		"a cancel": func(a *timedAccount, _ *networkedFunction) *result.Stack {
			defer time.AfterFunc(time.Minute+updateTime/2, func() { a.interrupt() }).Stop() // the command starts after a minute
			defer a.wantUnsent("DeleteFunction")
			return a.tearDown(result.Cancelled)
		},
		"the return is denied too": func(a *timedAccount, f *networkedFunction) *result.Stack {
			f.denies = func(input any) bool {
				return isCall[lambda.DeleteFunctionInput](input) || (isCall[lambda.UpdateFunctionConfigurationInput](input) && len(f.vpc.SubnetIds) == 0)
			}
			return a.tearDown(result.Partial)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTimedNetwork(t, func(a *timedAccount) {
				f := a.networkFunction()
				a.release(result.Success, 0, functionInVPC...)
				st := destroy(a, f)
				a.wantText(fmt.Sprint(st.Warnings), "Fn (AWS::Lambda::Function) was detached from its VPC")
				f.denies = func(any) bool { return false }
				a.release(result.Success, 0, functionInVPC...)
				f.wantAttached(t)
			})
		})
	}
}

func TestDeployAfterAKilledDestroyReturnsTheFunctionToItsVPC(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(append([]string{groupInVPC, functionNamed("Fn", "handler", "0", `, "VpcConfig": {"SubnetIds": [{"Ref": "Subnet"}], "SecurityGroupIds": [{"Ref": "Group"}]}`)}, functionsVPC...)...)
	s.Want(s.Process().Deploy(), result.Success)
	subnets := func() []string {
		out := enginetest.Must(lambda.NewFromConfig(s.Config()).GetFunction(t.Context(), &lambda.GetFunctionInput{FunctionName: new("handler")}))
		return cmp.Or(out.Configuration.VpcConfig, &types.VpcConfigResponse{}).SubnetIds
	}
	s.KillAfter(reconfigure, func() *result.Stack { return s.Process().Destroy() })
	if got := subnets(); len(got) != 0 {
		t.Fatalf("the killed destroy left the subnets %q", got)
	}
	s.Want(s.Process().Deploy(), result.Success)
	if got := subnets(); len(got) != 1 {
		t.Errorf("got the subnets %q; want one\n%s", got, &s.Output)
	}
}
