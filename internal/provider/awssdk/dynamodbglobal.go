package awssdk

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// replicaRegion is the property that holds the replica's region after asOrdinaryTable has converted a
// global table to an ordinary one.
const replicaRegion = "ReplicaRegion"

// allReplicas likewise holds the replicas, if there are several.
const allReplicas = "AllReplicas"

// A global table whose only replica is in the stack's region is deployed with the same calls as an
// ordinary table. Two kinds are left to Cloud Control: tables with several replicas, which take
// many minutes with either provider, and tables with provisioned capacity, which need Application
// Auto Scaling.
func globalTable() provider.Resource {
	res := table("AWS::DynamoDB::GlobalTable")
	res.Recast = &provider.Recast{
		To: asOrdinaryTable,
		Lost: []string{
			"GlobalTableSourceArn", "GlobalTableWitnesses", "MultiRegionConsistency",
			"ReadProvisionedThroughputSettings", "WriteProvisionedThroughputSettings",
			"GlobalSecondaryIndexes.ReadProvisionedThroughputSettings", "GlobalSecondaryIndexes.WriteProvisionedThroughputSettings",
			"Replicas.GlobalSecondaryIndexes.ContributorInsightsSpecification", "Replicas.GlobalSecondaryIndexes.ReadProvisionedThroughputSettings",
			"Replicas.GlobalTableSettingsReplicationMode", "Replicas.ReadProvisionedThroughputSettings", "Replicas.ReplicaStreamSpecification",
		},
		Beyond: func(props *value.Object) []string {
			if len(props.List("Replicas")) == 1 {
				return nil
			}
			return []string{"Replicas"}
		},
	}
	res.Inspect = func(ctx context.Context, r *provider.Request) (provider.LiveUpdate, error) {
		live, err := inspectTable(ctx, r)
		live.Restore = asGlobalValues(live.Restore)
		return live, err
	}
	create := res.Create
	res.Create = func(ctx context.Context, r *provider.Request) (provider.Created, error) {
		if region := text(r.Properties, replicaRegion); region != r.Stack.Region {
			return provider.Created{}, fmt.Errorf("its only replica is in %q, and must be in the region of the stack, %s", region, r.Stack.Region)
		}
		return create(ctx, r)
	}
	unprotect := res.Unprotect
	res.Unprotect = func(ctx context.Context, r *provider.Request) error {
		return errors.Join(unprotectOtherReplicas(ctx, r), unprotect(ctx, r))
	}
	return res
}

// unprotectOtherReplicas disables deletion protection in the other regions, because each replica has its own.
func unprotectOtherReplicas(ctx context.Context, r *provider.Request) error {
	var failures []error
	for _, v := range r.Properties.List(allReplicas) {
		replica, _ := v.(*value.Object)
		region := replica.String("Region")
		if region == r.Stack.Region {
			continue
		}
		in := &dynamodb.UpdateTableInput{TableName: &r.PhysicalID, DeletionProtectionEnabled: aws.Bool(false)}
		_, err := dynamoClient(r.Session).UpdateTable(ctx, in, func(o *dynamodb.Options) { o.Region = region })
		if err != nil && !provider.HasCode(err, "ResourceNotFoundException") {
			failures = append(failures, fmt.Errorf("in %s: %w", region, err))
		}
	}
	return errors.Join(failures...)
}

// asOrdinaryTable converts a single-replica global table's properties to those of an ordinary table.
func asOrdinaryTable(props *value.Object) *value.Object {
	if props == nil {
		return nil
	}
	var replica *value.Object
	if replicas := props.List("Replicas"); len(replicas) > 0 {
		replica, _ = replicas[0].(*value.Object)
	}
	out := pickKeys(props, "AttributeDefinitions", "BillingMode", "KeySchema", "LocalSecondaryIndexes",
		"StreamSpecification", "TableName", "TimeToLiveSpecification", "WarmThroughput")
	for name, v := range pickKeys(replica, "ContributorInsightsSpecification", "DeletionProtectionEnabled", "KinesisStreamSpecification",
		"PointInTimeRecoverySpecification", "ResourcePolicy", "TableClass", "Tags").All() {
		out.Set(name, v)
	}
	if replica.Has("Region") {
		out.Set(replicaRegion, replica.Value("Region"))
	}
	if replicas := props.List("Replicas"); len(replicas) > 1 {
		out.Set(allReplicas, replicas)
	}
	if sse := props.Object("SSESpecification"); sse != nil {
		sse = sse.Clone()
		if key := replica.Object("SSESpecification"); key.Has("KMSMasterKeyId") {
			sse.Set("KMSMasterKeyId", key.Value("KMSMasterKeyId"))
		}
		out.Set("SSESpecification", sse)
	}
	setOnDemandLimits(out, props, replica)
	ofReplica := indexes(replica)
	var all []any
	for name, v := range indexes(props).All() {
		index, _ := v.(*value.Object)
		i := pickKeys(index, "IndexName", "KeySchema", "Projection", "WarmThroughput")
		setOnDemandLimits(i, index, ofReplica.Object(name))
		all = append(all, i)
	}
	if len(all) > 0 {
		out.Set("GlobalSecondaryIndexes", all)
	}
	return out
}

// setOnDemandLimits sets the on-demand throughput limits of a table or index. The replica's read limit
// overrides the global one.
func setOnDemandLimits(out, global, replica *value.Object) {
	limits := value.NewObject()
	for _, s := range []*value.Object{
		global.Object("ReadOnDemandThroughputSettings"), replica.Object("ReadOnDemandThroughputSettings"), global.Object("WriteOnDemandThroughputSettings"),
	} {
		for name, v := range s.All() {
			limits.Set(name, v)
		}
	}
	if limits.Len() > 0 {
		out.Set("OnDemandThroughput", limits)
	}
}

// asGlobalValues converts [provider.LiveUpdate.Restore] from an ordinary table's structure to a global
// table's. It omits the key and the table's limits, which a global table spreads over several properties.
func asGlobalValues(restore *value.Object) *value.Object {
	out := pickKeys(restore, "BillingMode", tableStream, timeToLive, warmThroughput)
	for path, v := range restore.All() {
		switch {
		case path == "DeletionProtectionEnabled", path == "TableClass":
			out.Set("Replicas."+path, v)
		case strings.HasPrefix(path, indexList+"."):
			out.Set(path, nil)
			if index, exists := v.(*value.Object); exists {
				out.Set(path, asGlobalIndex(index))
			}
		}
	}
	return out
}

func asGlobalIndex(index *value.Object) *value.Object {
	out := pickKeys(index, "IndexName", "KeySchema", "Projection", warmThroughput)
	for _, kind := range []string{"Read", "Write"} {
		if limit := pickKeys(index.Object(onDemandThroughput), "Max"+kind+"RequestUnits"); limit.Len() > 0 {
			out.Set(kind+"OnDemandThroughputSettings", limit)
		}
	}
	return out
}
