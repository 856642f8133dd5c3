package awssdk

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

var deregisterTargetsInput = provider.Bind[rds.DeregisterDBProxyTargetsInput]()

// deregisterProxyTargets deletes an AWS::RDS::DBProxyTargetGroup by removing its targets. The group
// itself exists as long as its proxy does. Cloud Control's handler fails, because it receives only
// the ARN, which lacks the proxy's name. See https://github.com/go-to-k/cdkd/issues/385.
func deregisterProxyTargets(ctx context.Context, r *provider.Request) error {
	in, err := deregisterTargetsInput.Input(r)
	if err != nil || len(in.DBClusterIdentifiers)+len(in.DBInstanceIdentifiers) == 0 {
		return err
	}
	_, err = rdsClient(r.Session).DeregisterDBProxyTargets(ctx, in)
	return ignoreNotFound(err, []string{"DBProxyNotFoundFault", "DBProxyTargetGroupNotFoundFault", "DBProxyTargetNotFoundFault"})
}

const proxyPool = "ConnectionPoolConfigurationInfo"

// proxyTargetGroupUpdates defines an update of a proxy's target group, whose physical ID is its ARN.
func proxyTargetGroupUpdates() provider.Resource {
	pool := provider.Bind[rds.ModifyDBProxyTargetGroupInput](
		provider.Only("DBProxyName", "TargetGroupName", proxyPool),
		provider.Rename{proxyPool: "ConnectionPoolConfig"},
		provider.Clear{
			proxyPool + ".ConnectionBorrowTimeout": value.Int(120),
			proxyPool + ".InitQuery":               "",
			proxyPool + ".SessionPinningFilters":   []any{},
		})
	return provider.Resource{
		Inputs:  []provider.Input{pool},
		Handled: []string{"DBClusterIdentifiers", "DBInstanceIdentifiers"},
		Tags:    rdsTagsOf(func(r *provider.Request) *string { return &r.PhysicalID }),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			in, err := pool.Input(r)
			if err != nil {
				return provider.Updated{}, err
			}
			if d.Old.Object(proxyPool).Len()+d.New.Object(proxyPool).Len() > 0 && d.Changed(proxyPool) {
				resetPoolSizes(ctx, r, in)
				if _, err := rdsClient(r.Session).ModifyDBProxyTargetGroup(ctx, in); err != nil {
					return provider.Updated{}, err
				}
			}
			return provider.Updated{}, replaceProxyTargets(ctx, r)
		},
	}
}

// resetPoolSizes sends the documented defaults for the sizes that the update removes. The default
// number of idle connections is half of the maximum.
func resetPoolSizes(ctx context.Context, r *provider.Request, in *rds.ModifyDBProxyTargetGroupInput) {
	d := provider.Compare(r.Previous.Object(proxyPool), r.Properties.Object(proxyPool))
	if !d.Removed("MaxConnectionsPercent") && !d.Removed("MaxIdleConnectionsPercent") {
		return
	}
	if in.ConnectionPoolConfig == nil {
		in.ConnectionPoolConfig = &types.ConnectionPoolConfiguration{}
	}
	pool := in.ConnectionPoolConfig
	if pool.MaxConnectionsPercent == nil {
		pool.MaxConnectionsPercent = new(defaultPoolPercent(ctx, r, in.DBProxyName))
	}
	if pool.MaxIdleConnectionsPercent == nil {
		pool.MaxIdleConnectionsPercent = new(*pool.MaxConnectionsPercent / 2)
	}
}

// defaultPoolPercent returns the default of MaxConnectionsPercent, which depends on the proxy's engine.
func defaultPoolPercent(ctx context.Context, r *provider.Request, proxy *string) int32 {
	const forSQLServer, forOthers = 10, 100
	out, err := rdsClient(r.Session).DescribeDBProxies(ctx, &rds.DescribeDBProxiesInput{DBProxyName: proxy})
	if err != nil {
		if r.Notice != nil {
			r.Notice(fmt.Sprintf("%s: resetting MaxConnectionsPercent to %d, because the proxy's engine could not be read: %v", r.LogicalID, forOthers, err))
		}
		return forOthers
	}
	if len(out.DBProxies) > 0 && aws.ToString(out.DBProxies[0].EngineFamily) == string(types.EngineFamilySqlserver) {
		return forSQLServer
	}
	return forOthers
}

// replaceProxyTargets deregisters the databases that the update removes, and registers those that it
// adds. A proxy serves one database, so the old one goes first. An earlier attempt may have made
// either change.
func replaceProxyTargets(ctx context.Context, r *provider.Request) error {
	c, proxy, group := rdsClient(r.Session), text(r.Properties, "DBProxyName"), text(r.Properties, "TargetGroupName")
	clusters, instances := proxyTargetsOnlyIn(r.Previous, r.Properties)
	if len(clusters)+len(instances) > 0 {
		_, err := c.DeregisterDBProxyTargets(ctx, &rds.DeregisterDBProxyTargetsInput{
			DBProxyName: &proxy, TargetGroupName: &group, DBClusterIdentifiers: clusters, DBInstanceIdentifiers: instances,
		})
		if err != nil && !provider.HasCode(err, "DBProxyTargetNotFoundFault") {
			return err
		}
	}
	clusters, instances = proxyTargetsOnlyIn(r.Properties, r.Previous)
	if len(clusters)+len(instances) == 0 {
		return nil
	}
	_, err := c.RegisterDBProxyTargets(ctx, &rds.RegisterDBProxyTargetsInput{
		DBProxyName: &proxy, TargetGroupName: &group, DBClusterIdentifiers: clusters, DBInstanceIdentifiers: instances,
	})
	if provider.HasCode(err, "DBProxyTargetAlreadyRegisteredFault") {
		return nil
	}
	return err
}

// proxyTargetsOnlyIn returns the databases that a names and b does not. RDS ignores their case.
func proxyTargetsOnlyIn(a, b *value.Object) (clusters, instances []string) {
	only := func(property string) (ids []string) {
		for _, id := range texts(a, property) {
			if !slices.ContainsFunc(texts(b, property), func(other string) bool { return strings.EqualFold(id, other) }) {
				ids = append(ids, id)
			}
		}
		return ids
	}
	return only("DBClusterIdentifiers"), only("DBInstanceIdentifiers")
}
