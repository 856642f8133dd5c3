package awssdk

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecs"
	ecsdocument "github.com/aws/aws-sdk-go-v2/service/ecs/document"
	"github.com/aws/aws-sdk-go-v2/service/ecs/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

var (
	createServiceInput = provider.Bind[ecs.CreateServiceInput](
		provider.Token("ClientToken"),
		provider.Rename{"PlacementStrategies": "PlacementStrategy"},
		provider.Custom("DeploymentConfiguration.LifecycleHooks.HookDetails", hookDetails),
		provider.Finish(func(r *provider.Request, in *ecs.CreateServiceInput) error {
			// CloudFormation defaults DesiredCount to 1. An update sends no default, to keep an
			// autoscaled count.
			if in.DesiredCount == nil && in.SchedulingStrategy != types.SchedulingStrategyDaemon {
				in.DesiredCount = aws.Int32(1)
			}
			return nil
		}))

	updateServiceInput = provider.Bind[ecs.UpdateServiceInput](
		provider.Sparse("Cluster"),
		provider.ID("Service"),
		provider.Rename{
			"PlacementStrategies":                         "PlacementStrategy",
			"ForceNewDeployment":                          ".",
			"ForceNewDeployment.EnableForceNewDeployment": "ForceNewDeployment",
		},
		provider.Custom("DeploymentConfiguration.LifecycleHooks.HookDetails", hookDetails),
		defaults("AWS::ECS::Service"),
		provider.Finish(func(r *provider.Request, in *ecs.UpdateServiceInput) error {
			in.Service = serviceARN(r)
			// A capacity provider change requires a new deployment.
			in.ForceNewDeployment = in.ForceNewDeployment || in.CapacityProviderStrategy != nil
			return nil
		}, "ForceNewDeployment.ForceNewDeploymentNonce"))
)

// hookDetails converts a lifecycle hook's details to an SDK document.
func hookDetails(v any) (ecsdocument.Interface, error) {
	s, ok := v.(string)
	if !ok {
		s = value.JSON(v)
	}
	var details any
	if err := json.Unmarshal([]byte(s), &details); err != nil {
		return nil, err
	}
	return ecsdocument.NewLazyDocument(details), nil
}

var serviceGone = []string{"ServiceNotFoundException", "ServiceNotActiveException", clusterGone}

// An ECS service is identified by its ARN. Its API calls also need the cluster, which comes from
// the properties.
func ecsService() provider.Resource {
	return provider.Resource{
		Type:    "AWS::ECS::Service",
		Name:    "ServiceName",
		Inputs:  []provider.Input{createServiceInput},
		Updates: []provider.Input{updateServiceInput},
		Handled: []string{"LaunchType"},
		Tags:    ecsTags(func(r *provider.Request) string { return *serviceARN(r) }),
		Create:  createBy(ecsOnce, (*ecs.Client).CreateService, createServiceInput, func(o *ecs.CreateServiceOutput) *string { return o.Service.ServiceArn }),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			// An update can switch from a launch type to capacity providers, but not to another
			// launch type.
			if d.Changed("LaunchType") && !d.Changed("CapacityProviderStrategy") {
				return provider.Updated{}, &provider.UnsupportedUpdateError{Type: r.Type, LogicalID: r.LogicalID, Properties: []string{"LaunchType"}}
			}
			in, err := updateServiceInput.Input(r)
			if err != nil {
				return provider.Updated{}, err
			}
			if r.Revert.Restart && deploysItself(r) {
				in.ForceNewDeployment = true
			}
			out, err := ecsClient(r.Session).UpdateService(ctx, in)
			if err != nil || out.Service == nil {
				return provider.Updated{}, err
			}
			started := primaryDeployment(out.Service)
			var before priorFailures
			if r.Rollback {
				before = failuresUntil(out.ResultMetadata, started)
			}
			return provider.Updated{Wait: serviceRollout(started, before)}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := ecsClient(r.Session).DeleteService(ctx, &ecs.DeleteServiceInput{Cluster: clusterOf(r), Service: serviceARN(r), Force: aws.Bool(true)})
			return err
		},
		Gone: serviceGone,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			id := *serviceARN(r)
			return value.NewObject("ServiceArn", id, "Name", lastSegment(id, "/"))
		},
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			s, err := describeService(ctx, r, text(r.Properties, "ServiceName"))
			if s == nil || err != nil || aws.ToString(s.Status) != "ACTIVE" {
				return nil, ignoreNotFound(err, serviceGone)
			}
			return &provider.Holder{PhysicalID: *s.ServiceArn, Created: aws.ToTime(s.CreatedAt), Tags: ecsTagMap(s.Tags)}, nil
		}),
		LookupProves: true,
		Identifier: func(r *provider.Request) string {
			if strings.Contains(r.PhysicalID, "|") {
				return r.PhysicalID
			}
			return r.PhysicalID + "|" + aws.ToString(clusterOf(r))
		},
		Wait: serviceRollout(nil, priorFailures{}),
		// Wait for the tasks to stop, because draining tasks block the deletion of the cluster, the
		// network and the target groups.
		DeleteWait: &provider.Waiter{
			From: provider.WaitNone, What: "the service's tasks to stop", OK: []string{"INACTIVE", "MISSING"},
			First: 2 * time.Second, TimeoutWarns: true,
			Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
				s, err := describeService(ctx, r, *serviceARN(r))
				if s == nil || err != nil {
					return "MISSING", "", err
				}
				return aws.ToString(s.Status), "", nil
			},
		},
	}
}

// deploysItself reports whether ECS controls the service's deployments. Otherwise it rejects a forced one.
func deploysItself(r *provider.Request) bool {
	controller := text(r.Properties.Object("DeploymentController"), "Type")
	return controller == "" || controller == string(types.DeploymentControllerTypeEcs)
}

// serviceARN returns the service's ARN without the cluster that Cloud Control appends to it.
func serviceARN(r *provider.Request) *string { return deploymentOf(r) }

// clusterOf returns a service's cluster, or nil for the default cluster.
func clusterOf(r *provider.Request) *string {
	if c := text(r.Properties, "Cluster"); c != "" {
		return &c
	}
	return nil
}

func describeService(ctx context.Context, r *provider.Request, service string) (*types.Service, error) {
	out, err := ecsClient(r.Session).DescribeServices(ctx, &ecs.DescribeServicesInput{
		Cluster: clusterOf(r), Services: []string{service}, Include: []types.ServiceField{types.ServiceFieldTags},
	})
	if err != nil || len(out.Services) == 0 {
		return nil, err
	}
	return &out.Services[0], nil
}
