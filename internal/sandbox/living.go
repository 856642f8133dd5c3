package sandbox

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/ecs"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	elbtypes "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"
	"github.com/aws/aws-sdk-go-v2/service/rds"
)

// Live makes the changes that AWS makes to a healthy account in the default region, and describes
// them. Services and groups scale out to their limits, tasks and instances join their target groups,
// databases get a minor upgrade, and every Cloud Control model gains a property. It needs moto.
func (s *Sandbox) Live(ctx context.Context) (events []string, err error) {
	s.CloudControl.ExtendModels()
	for _, act := range []func(context.Context, aws.Config) ([]string, error){s.scaleOut, registerTasks, upgradeDatabases} {
		done, err := act(ctx, s.upstreamConfig(s.region))
		if err != nil {
			return nil, fmt.Errorf("simulate the services' own changes: %w", err)
		}
		events = append(events, done...)
	}
	return events, nil
}

// scaleOut acts on the scalable targets and scaling policies, which only Cloud Control stores.
func (s *Sandbox) scaleOut(ctx context.Context, config aws.Config) (events []string, err error) {
	for _, r := range s.CloudControl.Resources() {
		switch {
		case r.Region != s.region:
		case r.TypeName == "AWS::ApplicationAutoScaling::ScalableTarget" && r.Model["ServiceNamespace"] == "ecs":
			id := strings.Split(fmt.Sprint(r.Model["ResourceId"]), "/") // service/cluster/name
			limit, err := strconv.Atoi(fmt.Sprint(r.Model["MaxCapacity"]))
			if err != nil || len(id) != 3 {
				return nil, fmt.Errorf("invalid scalable target %s", r.Identifier)
			}
			in := &ecs.UpdateServiceInput{Cluster: &id[1], Service: &id[2], DesiredCount: aws.Int32(int32(limit))}
			if _, err := ecs.NewFromConfig(config).UpdateService(ctx, in); err != nil {
				return nil, err
			}
			events = append(events, "scaled service "+id[2])
		case r.TypeName == "AWS::AutoScaling::ScalingPolicy":
			client, name := autoscaling.NewFromConfig(config), fmt.Sprint(r.Model["AutoScalingGroupName"])
			out, err := client.DescribeAutoScalingGroups(ctx, &autoscaling.DescribeAutoScalingGroupsInput{AutoScalingGroupNames: []string{name}})
			if err != nil {
				return nil, err
			}
			for _, g := range out.AutoScalingGroups { // moto registers the new instances
				in := &autoscaling.SetDesiredCapacityInput{AutoScalingGroupName: &name, DesiredCapacity: aws.Int32(min(*g.MaxSize, *g.MinSize+3))}
				if _, err := client.SetDesiredCapacity(ctx, in); err != nil {
					return nil, err
				}
				events = append(events, "scaled group "+name)
			}
		}
	}
	return events, nil
}

// registerTasks adds a target for each task of a load-balanced service.
func registerTasks(ctx context.Context, config aws.Config) (events []string, _ error) {
	client := ecs.NewFromConfig(config)
	clusters, err := client.ListClusters(ctx, &ecs.ListClustersInput{})
	if err != nil {
		return nil, err
	}
	for _, cluster := range clusters.ClusterArns {
		listed, err := client.ListServices(ctx, &ecs.ListServicesInput{Cluster: &cluster})
		if err != nil {
			return nil, err
		}
		if len(listed.ServiceArns) == 0 {
			continue
		}
		described, err := client.DescribeServices(ctx, &ecs.DescribeServicesInput{Cluster: &cluster, Services: listed.ServiceArns})
		if err != nil {
			return nil, err
		}
		for _, service := range described.Services {
			for _, balancer := range service.LoadBalancers {
				in := &elb.RegisterTargetsInput{TargetGroupArn: balancer.TargetGroupArn}
				for task := range max(service.DesiredCount, 1) {
					in.Targets = append(in.Targets, elbtypes.TargetDescription{Id: new(fmt.Sprint("10.0.73.", task+10)), Port: balancer.ContainerPort})
				}
				if _, err := elb.NewFromConfig(config).RegisterTargets(ctx, in); err != nil {
					return nil, err
				}
				events = append(events, "registered the tasks of "+*service.ServiceName)
			}
		}
	}
	return events, nil
}

// upgradeDatabases raises the last number of each standalone instance's version, unless upgrades are off.
func upgradeDatabases(ctx context.Context, config aws.Config) (events []string, _ error) {
	client := rds.NewFromConfig(config)
	out, err := client.DescribeDBInstances(ctx, &rds.DescribeDBInstancesInput{})
	if err != nil {
		return nil, err
	}
	for _, db := range out.DBInstances {
		version := aws.ToString(db.EngineVersion)
		dot := strings.LastIndexByte(version, '.')
		minor, err := strconv.Atoi(version[dot+1:])
		if dot < 0 || err != nil || !aws.ToBool(db.AutoMinorVersionUpgrade) || db.DBClusterIdentifier != nil {
			continue
		}
		in := &rds.ModifyDBInstanceInput{DBInstanceIdentifier: db.DBInstanceIdentifier, EngineVersion: new(fmt.Sprint(version[:dot+1], minor+1)), ApplyImmediately: new(true)}
		if _, err := client.ModifyDBInstance(ctx, in); err != nil {
			return nil, err
		}
		events = append(events, "upgraded database "+*db.DBInstanceIdentifier)
	}
	return events, nil
}
