package awssdk

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/org/cdkd-action/internal/provider"
)

// updateDBCluster returns the function that updates an RDS, DocumentDB or Neptune cluster.
func updateDBCluster(modify *provider.Binding[rds.ModifyDBClusterInput]) func(context.Context, *provider.Request, provider.Diff) (provider.Updated, error) {
	return func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
		in, err := modify.Input(r)
		if err == nil && d.Changed("GlobalClusterIdentifier") {
			err = changeGlobalCluster(ctx, r)
		}
		if err != nil {
			return provider.Updated{}, err
		}
		if d.Changed("AvailabilityZones") {
			r.Notice("the cluster stays in its Availability Zones: AvailabilityZones applies only when a cluster is created")
		}
		modified := d.Properties()
		// ModifyDBCluster can turn the Data API on or off only for Aurora Serverless v1. Other
		// clusters need EnableHttpEndpoint or DisableHttpEndpoint.
		dataAPI := false
		if text(r.Properties, "EngineMode") != "serverless" {
			in.EnableHttpEndpoint, modified = nil, difference(modified, []string{"EnableHttpEndpoint"})
			dataAPI = isTrue(r.Previous, "EnableHttpEndpoint") != isTrue(r.Properties, "EnableHttpEndpoint")
		}
		if slices.ContainsFunc(modified, modify.Takes) {
			err = modifyDBCluster(ctx, r, provider.Compare(pickKeys(d.Old, modified...), pickKeys(d.New, modified...)), in)
		}
		if err == nil && dataAPI {
			err = switchDataAPI(ctx, r)
		}
		return provider.Updated{}, err
	}
}

func modifyDBCluster(ctx context.Context, r *provider.Request, d provider.Diff, in *rds.ModifyDBClusterInput) error {
	if r.Rollback && d.Changed("EngineVersion", "AllocatedStorage") {
		live, err := describeCluster(ctx, r)
		if err != nil {
			return err
		}
		if d.Changed("EngineVersion") && keepsUpgrade(r, live.EngineVersion) {
			// The upgrade cannot be rolled back, so keep the new parameter group too. The old group
			// may work only with the old major version.
			in.DBClusterParameterGroupName = nil
		}
		if size := aws.ToInt32(live.AllocatedStorage); in.AllocatedStorage != nil && size > *in.AllocatedStorage {
			reportIrreversible(r, "AllocatedStorage stays %d GiB: storage cannot be reduced", size)
			in.AllocatedStorage, in.Iops = nil, nil
		}
	}
	_, err := rdsClient(r.Session).ModifyDBCluster(ctx, in)
	// RDS accepts an instance parameter group only in a major version upgrade, and each engine
	// numbers major versions differently. If RDS rejects the group, retry without it.
	if in.DBInstanceParameterGroupName != nil && invalidCombination(err, "specified for a major") {
		in.DBInstanceParameterGroupName = nil
		_, err = rdsClient(r.Session).ModifyDBCluster(ctx, in)
	}
	err = ignoreUnchanged(r, d, err)
	if err != nil || r.Wait == provider.WaitNone {
		return err
	}
	return awaitModified(ctx, r, d, clusterStatus)
}

func dbClusterARN(r *provider.Request) *string {
	return aws.String(arn(r, "rds", "cluster:"+r.PhysicalID))
}

func switchDataAPI(ctx context.Context, r *provider.Request) (err error) {
	if isTrue(r.Properties, "EnableHttpEndpoint") {
		_, err = rdsClient(r.Session).EnableHttpEndpoint(ctx, &rds.EnableHttpEndpointInput{ResourceArn: dbClusterARN(r)})
	} else {
		_, err = rdsClient(r.Session).DisableHttpEndpoint(ctx, &rds.DisableHttpEndpointInput{ResourceArn: dbClusterARN(r)})
	}
	return err
}

// changeGlobalCluster detaches a cluster from its global cluster when GlobalClusterIdentifier is
// removed. A cluster cannot rejoin, so a rollback only reports that it stays detached.
func changeGlobalCluster(ctx context.Context, r *provider.Request) error {
	global := text(r.Properties, "GlobalClusterIdentifier")
	if global == "" {
		return leaveGlobalCluster(ctx, r, text(r.Previous, "GlobalClusterIdentifier"))
	}
	member, err := inGlobalCluster(ctx, r, global)
	if err == nil && !member {
		reportIrreversible(r, "the cluster stays detached: it cannot rejoin global cluster %s", global)
	}
	return err
}

func inGlobalCluster(ctx context.Context, r *provider.Request, global string) (bool, error) {
	if global == "" {
		return false, nil
	}
	out, err := rdsClient(r.Session).DescribeGlobalClusters(ctx, &rds.DescribeGlobalClustersInput{GlobalClusterIdentifier: &global})
	if err != nil || len(out.GlobalClusters) == 0 {
		return false, ignoreNotFound(err, []string{"GlobalClusterNotFoundFault"})
	}
	return slices.ContainsFunc(out.GlobalClusters[0].GlobalClusterMembers, func(m types.GlobalClusterMember) bool {
		return strings.EqualFold(aws.ToString(m.DBClusterArn), *dbClusterARN(r))
	}), nil
}

func leaveGlobalCluster(ctx context.Context, r *provider.Request, global string) error {
	if member, err := inGlobalCluster(ctx, r, global); !member {
		return err
	}
	_, err := rdsClient(r.Session).RemoveFromGlobalCluster(ctx, &rds.RemoveFromGlobalClusterInput{GlobalClusterIdentifier: &global, DbClusterIdentifier: dbClusterARN(r)})
	if err != nil {
		return err
	}
	w := databaseWaiter(ctx, "the cluster to leave global cluster "+global)
	w.Read = func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		if member, err := inGlobalCluster(ctx, r, global); member || err != nil {
			return "attached", "", err
		}
		return clusterAvailable.Read(ctx, r)
	}
	return w.Wait(ctx, r)
}
