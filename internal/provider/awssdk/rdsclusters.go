package awssdk

import (
	"context"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// clusterShape holds the binding options shared by all cluster inputs. masterSecret maps
// MasterUserSecret.KmsKeyId to the API's top-level field, and skipMasterSecret is for the calls
// that do not create a master user.
var (
	clusterShape     = provider.Options(provider.Skip("AssociatedRoles"), provider.Rename{"PerformanceInsightsEnabled": "EnablePerformanceInsights"})
	masterSecret     = provider.Rename{"MasterUserSecret": ".", "MasterUserSecret.KmsKeyId": "MasterUserSecretKmsKeyId"}
	skipMasterSecret = provider.Skip("MasterUserSecret")
)

var (
	createDBClusterInput    = provider.Bind[rds.CreateDBClusterInput](clusterShape, masterSecret)
	restoreClusterInput     = provider.Bind[rds.RestoreDBClusterFromSnapshotInput](clusterShape, skipMasterSecret)
	pointInTimeClusterInput = provider.Bind[rds.RestoreDBClusterToPointInTimeInput](clusterShape, skipMasterSecret)
	modifyDBClusterInput    = provider.Bind[rds.ModifyDBClusterInput](clusterShape, masterSecret, provider.ID("DBClusterIdentifier"),
		defaults("AWS::RDS::DBCluster"),
		changedSettings, clusterChange)

	// clusterChange adjusts the input of ModifyDBCluster. It sets ApplyImmediately and the log
	// exports, and sends the engine version only for an upgrade.
	clusterChange = provider.Finish(func(r *provider.Request, in *rds.ModifyDBClusterInput) error {
		applyNow(&in.ApplyImmediately)
		if in.EngineVersion == nil || r.Rollback || *in.EngineVersion == text(r.Previous, "EngineVersion") {
			// This is not an upgrade. Omit EngineVersion, because RDS may have moved to a later
			// version automatically. Omit DBInstanceParameterGroupName, which is valid only in an
			// upgrade.
			in.EngineVersion, in.DBInstanceParameterGroupName = nil, nil
		} else {
			// A cluster has no template property for this flag. For a DB instance, the template
			// must allow the upgrade itself, as in CloudFormation:
			// https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/aws-resource-rds-dbinstance.html
			in.AllowMajorVersionUpgrade = aws.Bool(true)
		}
		in.CloudwatchLogsExportConfiguration = logExportChanges(r)
		return nil
	}, "EnableCloudwatchLogsExports")
)

func describeCluster(ctx context.Context, r *provider.Request) (*types.DBCluster, error) {
	out, err := rdsClient(r.Session).DescribeDBClusters(ctx, &rds.DescribeDBClustersInput{DBClusterIdentifier: &r.PhysicalID})
	if err != nil {
		return nil, err
	}
	return singleResult(out.DBClusters, nil, nil)
}

func clusterCreated(ctx context.Context, r *provider.Request) (*time.Time, error) {
	c, err := describeCluster(ctx, r)
	if err != nil {
		return nil, err
	}
	return c.ClusterCreateTime, nil
}

var clusterAvailable = rdsAvailable("the cluster", "aws rds wait db-cluster-available --db-cluster-identifier ", func(ctx context.Context, r *provider.Request) (string, error) {
	c, err := describeCluster(ctx, r)
	if err != nil {
		return "", err
	}
	return aws.ToString(c.Status), nil
})

// clusterDeleted waits for a cluster to be gone.
var clusterDeleted = databaseDeleteWaiter(clusterAvailable, "the cluster")

// databaseDeleteWaiter derives a delete waiter from an availability waiter.
func databaseDeleteWaiter(w *provider.Waiter, what string) *provider.Waiter {
	gone := *w
	gone.From, gone.What, gone.OK, gone.Failed = provider.WaitNone, what+" to be deleted", nil, nil
	return &gone
}

// clusterRoles defines the API calls that add and remove a cluster's AssociatedRoles.
func clusterRoles() provider.Satellite {
	return roleMembers(
		func(ctx context.Context, r *provider.Request, role, feature *string) error {
			_, err := rdsClient(r.Session).AddRoleToDBCluster(ctx, &rds.AddRoleToDBClusterInput{DBClusterIdentifier: &r.PhysicalID, RoleArn: role, FeatureName: feature})
			return err
		},
		func(ctx context.Context, r *provider.Request, role, feature *string) error {
			_, err := rdsClient(r.Session).RemoveRoleFromDBCluster(ctx, &rds.RemoveRoleFromDBClusterInput{DBClusterIdentifier: &r.PhysicalID, RoleArn: role, FeatureName: feature})
			return err
		}, clusterStatus)
}

// clusterInputs holds the bindings for the three ways to create a cluster: empty, from a snapshot,
// and by point-in-time restore.
type clusterInputs struct {
	create      *provider.Binding[rds.CreateDBClusterInput]
	restore     *provider.Binding[rds.RestoreDBClusterFromSnapshotInput]
	pointInTime *provider.Binding[rds.RestoreDBClusterToPointInTimeInput]
}

func (in clusterInputs) all() []provider.Input {
	return []provider.Input{in.create, in.restore, in.pointInTime}
}

// source selects the binding that creates the cluster.
func (in clusterInputs) source(r *provider.Request) propertyBinding {
	switch {
	case anyGiven(r, "SnapshotIdentifier"):
		return in.restore
	case anyGiven(r, "SourceDBClusterIdentifier", "SourceDbClusterResourceId"):
		return in.pointInTime
	}
	return in.create
}

// rejectedByRestore returns the declared monitoring settings that a restore call has parameters for,
// but accepts for Aurora only if the cluster is Limitless (boto/boto3#4634). CloudFormation's handler
// also sends them in a modify call.
func (in clusterInputs) rejectedByRestore(r *provider.Request) []string {
	isRestore := in.source(r) != in.create
	isLimitless := text(r.Properties, "ClusterScalabilityType") == "limitless" || strings.HasSuffix(text(r.Properties, "EngineVersion"), "-limitless")
	if !isRestore || engineFamily(r.Properties) != "aurora" || isLimitless {
		return nil
	}
	return pickKeys(r.Properties, "PerformanceInsightsEnabled", "PerformanceInsightsKmsKeyId", "PerformanceInsightsRetentionPeriod",
		"MonitoringInterval", "MonitoringRoleArn").Keys()
}

func (in clusterInputs) untaken(modify propertyBinding) func(*provider.Request) []string {
	return func(r *provider.Request) []string {
		later := postRestoreProperties(r, in.source(r), in.create, modify)
		later = append(later, difference(in.rejectedByRestore(r), later)...)
		// Joining a global cluster resets the Performance Insights settings, so send them again
		// after the create.
		if anyGiven(r, "GlobalClusterIdentifier") && isTrue(r.Properties, "PerformanceInsightsEnabled") {
			insights := pickKeys(r.Properties, "PerformanceInsightsEnabled", "PerformanceInsightsKmsKeyId", "PerformanceInsightsRetentionPeriod", "DatabaseInsightsMode")
			later = append(later, difference(insights.Keys(), later)...)
		}
		return later
	}
}

func createCluster(in clusterInputs) func(context.Context, *provider.Request) (provider.Created, error) {
	return func(ctx context.Context, r *provider.Request) (provider.Created, error) {
		r = withoutProperties(r, in.rejectedByRestore(r))
		var cluster *types.DBCluster
		switch in.source(r) {
		case in.restore:
			out, err := provider.Invoke(ctx, r, rdsOnce, (*rds.Client).RestoreDBClusterFromSnapshot, in.restore)
			if err != nil {
				return provider.Created{}, err
			}
			cluster = out.DBCluster
		case in.pointInTime:
			out, err := provider.Invoke(ctx, r, rdsOnce, (*rds.Client).RestoreDBClusterToPointInTime, in.pointInTime)
			if err != nil {
				return provider.Created{}, err
			}
			cluster = out.DBCluster
		default:
			out, err := provider.Invoke(ctx, r, rdsOnce, (*rds.Client).CreateDBCluster, in.create)
			if err != nil {
				return provider.Created{}, err
			}
			cluster = out.DBCluster
		}
		return provider.Created{PhysicalID: aws.ToString(cluster.DBClusterIdentifier)}, nil
	}
}

func deleteCluster(ctx context.Context, r *provider.Request) error {
	if global := text(r.Properties, "GlobalClusterIdentifier"); global != "" {
		c, err := describeCluster(ctx, r)
		// Leave the global cluster first, unless deletion protection is going to make the delete
		// fail.
		if err == nil && !aws.ToBool(c.DeletionProtection) {
			err = leaveGlobalCluster(ctx, r, global)
		}
		if err != nil {
			return err
		}
	}
	in := &rds.DeleteDBClusterInput{DBClusterIdentifier: &r.PhysicalID, SkipFinalSnapshot: aws.Bool(true)}
	if r.FinalSnapshot != "" {
		in.FinalDBSnapshotIdentifier, in.SkipFinalSnapshot = &r.FinalSnapshot, nil
	}
	if r.Properties.Has("DeleteAutomatedBackups") {
		in.DeleteAutomatedBackups = aws.Bool(isTrue(r.Properties, "DeleteAutomatedBackups"))
	}
	_, err := rdsClient(r.Session).DeleteDBCluster(ctx, in)
	return err
}

func unprotectCluster(ctx context.Context, r *provider.Request) error {
	_, err := rdsClient(r.Session).ModifyDBCluster(ctx, &rds.ModifyDBClusterInput{DBClusterIdentifier: &r.PhysicalID, DeletionProtection: aws.Bool(false), ApplyImmediately: aws.Bool(true)})
	return err
}

// clusterNames maps the properties that DescribeDBClusters names differently.
var clusterNames = provider.Rename{
	"DBClusterParameterGroupName": "DBClusterParameterGroup", "DBSubnetGroupName": "DBSubnetGroup",
	"EnableCloudwatchLogsExports": "EnabledCloudwatchLogsExports", "EnableHttpEndpoint": "HttpEndpointEnabled",
	"EnableIAMDatabaseAuthentication": "IAMDatabaseAuthenticationEnabled", "ScalingConfiguration": "ScalingConfigurationInfo",
}

func readCluster(opts ...provider.Option) func(context.Context, *provider.Request) (*value.Object, error) {
	return func(ctx context.Context, r *provider.Request) (*value.Object, error) {
		c, err := describeCluster(ctx, r)
		if err != nil {
			return nil, err
		}
		props := databaseProps(r, c, c.TagList, append(opts, provider.Skip("Endpoint", "ReadEndpoint", "MasterUserSecret"), clusterNames)...)
		props.Set("VpcSecurityGroupIds", value.FromStrings(databaseGroups(c.VpcSecurityGroups)))
		return props, nil
	}
}

// A cluster's physical ID is its DBClusterIdentifier.
func dbCluster() provider.Resource {
	inputs := clusterInputs{createDBClusterInput, restoreClusterInput, pointInTimeClusterInput}
	return provider.Resource{
		Type:    "AWS::RDS::DBCluster",
		Name:    "DBClusterIdentifier",
		Inputs:  inputs.all(),
		Updates: []provider.Input{modifyDBClusterInput},
		Handled: []string{"AvailabilityZones", "DeleteAutomatedBackups"},

		FinalSnapshot: true,
		Satellites:    []provider.Satellite{clusterRoles()},
		Tags:          rdsTags("cluster"),

		Create:       createCluster(inputs),
		Untaken:      inputs.untaken(modifyDBClusterInput),
		Update:       updateDBCluster(modifyDBClusterInput),
		Delete:       deleteCluster,
		Gone:         databaseGone,
		Wait:         clusterAvailable,
		DeleteWait:   clusterDeleted,
		Lookup:       provider.OneByOne(databaseHolder("DBClusterIdentifier", "cluster", clusterCreated)),
		LookupProves: true,
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			c, err := describeCluster(ctx, r)
			if err != nil {
				return nil, err
			}
			o := value.NewObject("DBClusterArn", aws.ToString(c.DBClusterArn), "DBClusterResourceId", aws.ToString(c.DbClusterResourceId))
			set(o, "Endpoint.Address", c.Endpoint)
			set(o, "ReadEndpoint.Address", c.ReaderEndpoint)
			if c.Port != nil {
				o.Set("Endpoint.Port", value.Int(*c.Port))
			}
			if s := c.MasterUserSecret; s != nil {
				set(o, "MasterUserSecret.SecretArn", s.SecretArn)
			}
			return o, nil
		},
		Read:      readCluster(),
		Unprotect: unprotectCluster,
	}
}

func databaseGroups(in []types.VpcSecurityGroupMembership) []string {
	var ids []string
	for _, g := range in {
		ids = append(ids, aws.ToString(g.VpcSecurityGroupId))
	}
	return ids
}
