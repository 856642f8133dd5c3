package awssdk

import (
	"context"
	"errors"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/org/cdkd-action/internal/provider"
)

// The interfaces of a function that is deleted inside its VPC hold its subnets and security groups for about
// 19 minutes. They go in about 2 if the function has left the VPC first (cdkd issue 9193).

// A FunctionNetwork is what a function had before it was detached.
type FunctionNetwork struct {
	vpc    types.VpcConfig
	mounts []types.FileSystemConfig
}

// DetachFunction takes a function out of its VPC, and waits for that, because a delete would abort the update.
// It returns nil if it changed nothing. It only saves time, so it fails only if the run stops during the wait.
func DetachFunction(ctx context.Context, r *provider.Request) (*FunctionNetwork, error) {
	if deadline, limited := ctx.Deadline(); limited { // leave time for the delete
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	had := detachableNetwork(ctx, r)
	if had == nil {
		return nil, nil
	}
	// Lambda refuses to leave file systems or IPv6 without a VPC.
	none := FunctionNetwork{vpc: types.VpcConfig{SubnetIds: []string{}, SecurityGroupIds: []string{}}}
	if len(had.mounts) > 0 {
		none.mounts = []types.FileSystemConfig{}
	}
	if aws.ToBool(had.vpc.Ipv6AllowedForDualStack) {
		none.vpc.Ipv6AllowedForDualStack = aws.Bool(false)
	}
	err := setNetwork(ctx, r, none)
	if err != nil && !provider.Ambiguous(err) {
		return nil, nil
	}
	err = awaitLastUpdate(ctx, r)
	if errors.Is(err, provider.ErrDraining) || errors.Is(err, context.Canceled) {
		return had, err
	}
	return had, nil
}

// AttachFunction undoes [DetachFunction].
func AttachFunction(ctx context.Context, r *provider.Request, had FunctionNetwork) error {
	err := setNetwork(ctx, r, had)
	if err != nil {
		return err
	}
	return awaitFunction(ctx, r, functionUpdated)
}

// detachableNetwork returns nil if a function is outside a VPC, cannot be read, or accepts no update now.
func detachableNetwork(ctx context.Context, r *provider.Request) *FunctionNetwork {
	out, err := lambdaClient(r.Session).GetFunction(ctx, &lambda.GetFunctionInput{FunctionName: &r.PhysicalID})
	if err != nil || out.Configuration == nil {
		return nil
	}
	vpc := out.Configuration.VpcConfig
	state, _ := statusOf(out.Configuration).activity()
	if vpc == nil || len(vpc.SubnetIds) == 0 || state != functionSettled {
		return nil
	}
	return &FunctionNetwork{
		vpc:    types.VpcConfig{SubnetIds: vpc.SubnetIds, SecurityGroupIds: vpc.SecurityGroupIds, Ipv6AllowedForDualStack: vpc.Ipv6AllowedForDualStack},
		mounts: out.Configuration.FileSystemConfigs,
	}
}

func setNetwork(ctx context.Context, r *provider.Request, n FunctionNetwork) error {
	err := awaitUpdateTurn(ctx, r)
	if err != nil {
		return err
	}
	in := &lambda.UpdateFunctionConfigurationInput{FunctionName: &r.PhysicalID, VpcConfig: &n.vpc, FileSystemConfigs: n.mounts}
	_, err = lambdaClient(r.Session).UpdateFunctionConfiguration(ctx, in)
	return err
}
