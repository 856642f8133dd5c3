package awssdk

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// instanceShape holds the options for mapping template properties to SDK input fields that all DB
// instance calls share.
var instanceShape = provider.Options(provider.Skip("AssociatedRoles"), provider.Rename{"VPCSecurityGroups": "VpcSecurityGroupIds"})

var (
	createDatabaseInput      = provider.Bind[rds.CreateDBInstanceInput](instanceShape, masterSecret)
	restoreDatabaseInput     = provider.Bind[rds.RestoreDBInstanceFromDBSnapshotInput](instanceShape, masterSecret)
	pointInTimeDatabaseInput = provider.Bind[rds.RestoreDBInstanceToPointInTimeInput](instanceShape, masterSecret,
		provider.Rename{"DBInstanceIdentifier": "TargetDBInstanceIdentifier"})
	replicaInput        = provider.Bind[rds.CreateDBInstanceReadReplicaInput](instanceShape, skipMasterSecret)
	modifyDatabaseInput = provider.Bind[rds.ModifyDBInstanceInput](instanceShape, masterSecret, provider.ID("DBInstanceIdentifier"),
		provider.Rename{"Port": "DBPortNumber"},
		defaults("AWS::RDS::DBInstance"),
		changedSettings, databaseChange)

	// databaseChange adjusts the input of ModifyDBInstance. It sets ApplyImmediately and the log
	// exports, omits an unchanged engine and version, and sets the flags that clear removed
	// properties.
	databaseChange = provider.Finish(func(r *provider.Request, in *rds.ModifyDBInstanceInput) error {
		applyNow(&in.ApplyImmediately)
		in.CloudwatchLogsExportConfiguration = logExportChanges(r)
		same := func(property string) bool {
			return value.Equal(r.Properties.Value(property), r.Previous.Value(property))
		}
		if same("EngineVersion") {
			// Do not resend the version, because RDS may have moved to a later one automatically.
			in.EngineVersion = nil
		}
		if same("Engine") {
			in.Engine = nil
		}
		gone := func(property string) bool { return r.Previous.Has(property) && !r.Properties.Has(property) }
		if (gone("Domain") || gone("DomainFqdn")) && pickKeys(r.Properties, domainProperties...).Len() == 0 {
			in.DisableDomain = aws.Bool(true)
		}
		if gone("ProcessorFeatures") {
			in.UseDefaultProcessorFeatures = aws.Bool(true)
		}
		return nil
	}, "EnableCloudwatchLogsExports")
)

func describeDatabase(ctx context.Context, r *provider.Request) (*types.DBInstance, error) {
	out, err := rdsClient(r.Session).DescribeDBInstances(ctx, &rds.DescribeDBInstancesInput{DBInstanceIdentifier: &r.PhysicalID})
	if err != nil {
		return nil, err
	}
	return singleResult(out.DBInstances, nil, nil)
}

func databaseCreated(ctx context.Context, r *provider.Request) (*time.Time, error) {
	d, err := describeDatabase(ctx, r)
	if err != nil {
		return nil, err
	}
	return d.InstanceCreateTime, nil
}

var databaseAvailable = rdsAvailable("the database", "aws rds wait db-instance-available --db-instance-identifier ", func(ctx context.Context, r *provider.Request) (string, error) {
	d, err := describeDatabase(ctx, r)
	if err != nil {
		return "", err
	}
	return aws.ToString(d.DBInstanceStatus), nil
})

// databaseSource chooses how to create a DB instance: from a snapshot, by point-in-time restore, as
// a read replica, or empty. It returns the mapping from template properties to the input of that
// API call.
func databaseSource(r *provider.Request) propertyBinding {
	switch {
	case anyGiven(r, "DBSnapshotIdentifier", "DBClusterSnapshotIdentifier"):
		return restoreDatabaseInput
	case anyGiven(r, "RestoreTime", "UseLatestRestorableTime", "SourceDbiResourceId", "SourceDBInstanceAutomatedBackupsArn"):
		return pointInTimeDatabaseInput
	case anyGiven(r, "SourceDBInstanceIdentifier", "SourceDBClusterIdentifier"):
		return replicaInput
	}
	return createDatabaseInput
}

// rejectedByInstanceRestore returns the declared settings that a restore call has parameters for, but
// does not accept for the instance's engine. By the API reference, the managed password applies only
// to Oracle, and the storage is not valid for SQL Server. CloudFormation's handler also sends both in
// a modify call.
func rejectedByInstanceRestore(r *provider.Request) []string {
	if source := databaseSource(r); source != restoreDatabaseInput && source != pointInTimeDatabaseInput {
		return nil
	}
	var rejected []string
	family := engineFamily(r.Properties)
	if family != "oracle" && isTrue(r.Properties, "ManageMasterUserPassword") {
		rejected = append(rejected, "ManageMasterUserPassword", "MasterUserSecret")
	}
	if family == "sqlserver" {
		rejected = append(rejected, storageProperties...)
	}
	return pickKeys(r.Properties, rejected...).Keys()
}

// createDatabase creates an instance with the call that databaseSource selects.
func createDatabase(ctx context.Context, r *provider.Request) (*types.DBInstance, error) {
	r = withoutProperties(r, rejectedByInstanceRestore(r))
	switch databaseSource(r) {
	case restoreDatabaseInput:
		out, err := provider.Invoke(ctx, r, rdsOnce, (*rds.Client).RestoreDBInstanceFromDBSnapshot, restoreDatabaseInput)
		if err != nil {
			return nil, err
		}
		return out.DBInstance, nil
	case pointInTimeDatabaseInput:
		out, err := provider.Invoke(ctx, r, rdsOnce, (*rds.Client).RestoreDBInstanceToPointInTime, pointInTimeDatabaseInput)
		if err != nil {
			return nil, err
		}
		return out.DBInstance, nil
	case replicaInput:
		return createReadReplica(ctx, r)
	}
	out, err := provider.Invoke(ctx, r, rdsOnce, (*rds.Client).CreateDBInstance, createDatabaseInput)
	if err != nil {
		return nil, err
	}
	return out.DBInstance, nil
}

// createReadReplica creates a read replica. Some engines accept a parameter group only in a later
// modify call, so it retries without the group if RDS rejects it. It cannot check beforehand,
// because a replica's template rarely names its engine.
func createReadReplica(ctx context.Context, r *provider.Request) (*types.DBInstance, error) {
	in, err := replicaInput.Input(r)
	if err != nil {
		return nil, err
	}
	if err := checkReplicaSource(ctx, r); err != nil {
		return nil, err
	}
	out, err := rdsOnce(r.Session).CreateDBInstanceReadReplica(ctx, in)
	if invalidCombination(err, "parameter group can't be specified") {
		in.DBParameterGroupName = nil
		out, err = rdsOnce(r.Session).CreateDBInstanceReadReplica(ctx, in)
	}
	if err != nil {
		return nil, err
	}
	return out.DBInstance, nil
}

// checkReplicaSource fails if the source instance has a status that does not pass by itself. RDS refuses such a
// source in the same words as a busy one, for which the create waits. A source that cannot be read passes.
func checkReplicaSource(ctx context.Context, r *provider.Request) error {
	source := *r
	source.PhysicalID = text(r.Properties, "SourceDBInstanceIdentifier")
	if source.PhysicalID == "" {
		return nil
	}
	status, _, _ := databaseAvailable.Read(ctx, &source)
	if status == "stopping" || status == "stopped" || slices.Contains(databaseFailed, status) {
		return fmt.Errorf("the status of the source database %s is %s: make it available, then deploy again", source.PhysicalID, status)
	}
	return nil
}

// databaseDeleted waits for an instance to be gone.
var databaseDeleted = databaseDeleteWaiter(databaseAvailable, "the database")

// deleteDatabase deletes a DB instance. It takes no final snapshot of a cluster member, because
// snapshots belong to the cluster.
func deleteDatabase(ctx context.Context, r *provider.Request) error {
	in := &rds.DeleteDBInstanceInput{DBInstanceIdentifier: &r.PhysicalID, SkipFinalSnapshot: aws.Bool(true)}
	if r.FinalSnapshot != "" && !r.Properties.Has("DBClusterIdentifier") {
		in.FinalDBSnapshotIdentifier, in.SkipFinalSnapshot = &r.FinalSnapshot, nil
	}
	if in.FinalDBSnapshotIdentifier != nil && databaseSource(r) == replicaInput {
		db, err := describeDatabase(ctx, r)
		if err != nil {
			return err
		}
		// RDS rejects a final snapshot of a read replica. The source database still has the data.
		if isReplica(db) {
			in.FinalDBSnapshotIdentifier, in.SkipFinalSnapshot = nil, aws.Bool(true)
		}
	}
	if r.Properties.Has("DeleteAutomatedBackups") {
		in.DeleteAutomatedBackups = aws.Bool(isTrue(r.Properties, "DeleteAutomatedBackups"))
	}
	_, err := rdsClient(r.Session).DeleteDBInstance(ctx, in)
	return err
}

// A DB instance's physical ID is its DBInstanceIdentifier. The instance is created empty, from a
// snapshot, by point-in-time restore, or as a read replica.
func dbInstance() provider.Resource {
	return provider.Resource{
		Type:    "AWS::RDS::DBInstance",
		Name:    "DBInstanceIdentifier",
		Inputs:  []provider.Input{createDatabaseInput, restoreDatabaseInput, pointInTimeDatabaseInput, replicaInput},
		Updates: []provider.Input{modifyDatabaseInput},
		Handled: []string{"DeleteAutomatedBackups"},

		FinalSnapshot: true,
		Satellites: []provider.Satellite{roleMembers(
			func(ctx context.Context, r *provider.Request, role, feature *string) error {
				_, err := rdsClient(r.Session).AddRoleToDBInstance(ctx, &rds.AddRoleToDBInstanceInput{DBInstanceIdentifier: &r.PhysicalID, RoleArn: role, FeatureName: feature})
				return err
			},
			func(ctx context.Context, r *provider.Request, role, feature *string) error {
				_, err := rdsClient(r.Session).RemoveRoleFromDBInstance(ctx, &rds.RemoveRoleFromDBInstanceInput{DBInstanceIdentifier: &r.PhysicalID, RoleArn: role, FeatureName: feature})
				return err
			}, instanceStatus)},
		Tags: rdsTags("db"),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			d, err := createDatabase(ctx, r)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: aws.ToString(d.DBInstanceIdentifier)}, nil
		},
		Untaken: func(r *provider.Request) []string {
			later := postRestoreProperties(r, databaseSource(r), createDatabaseInput, modifyDatabaseInput)
			later = append(later, difference(rejectedByInstanceRestore(r), later)...)
			// Some engines reject a parameter group when a replica is created, so also set it
			// afterwards.
			if databaseSource(r) == replicaInput && r.Properties.Has("DBParameterGroupName") {
				later = append(later, "DBParameterGroupName")
			}
			return later
		},
		Update:       updateDatabase(modifyDatabaseInput),
		Delete:       deleteDatabase,
		Gone:         databaseGone,
		Wait:         databaseAvailable,
		DeleteWait:   databaseDeleted,
		Lookup:       provider.OneByOne(databaseHolder("DBInstanceIdentifier", "db", databaseCreated)),
		LookupProves: true,
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			d, err := describeDatabase(ctx, r)
			if err != nil {
				return nil, err
			}
			o := value.NewObject("DBInstanceArn", aws.ToString(d.DBInstanceArn), "DbiResourceId", aws.ToString(d.DbiResourceId))
			if e := d.Endpoint; e != nil {
				set(o, "Endpoint.Address", e.Address)
				set(o, "Endpoint.HostedZoneId", e.HostedZoneId)
				if e.Port != nil {
					o.Set("Endpoint.Port", value.Int(*e.Port))
				}
			}
			if s := d.MasterUserSecret; s != nil {
				set(o, "MasterUserSecret.SecretArn", s.SecretArn)
			}
			return o, nil
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			d, err := describeDatabase(ctx, r)
			if err != nil {
				return nil, err
			}
			props := databaseProps(r, d, d.TagList, provider.Skip("Endpoint", "ListenerEndpoint", "DBSubnetGroupName", "MasterUserSecret", "DBSecurityGroups", "Port"), provider.Rename{
				"EnableCloudwatchLogsExports": "EnabledCloudwatchLogsExports", "EnableIAMDatabaseAuthentication": "IAMDatabaseAuthenticationEnabled",
				"EnablePerformanceInsights": "PerformanceInsightsEnabled",
			})
			if g := d.DBSubnetGroup; g != nil {
				set(props, "DBSubnetGroupName", g.DBSubnetGroupName)
			}
			for _, g := range d.DBParameterGroups {
				set(props, "DBParameterGroupName", g.DBParameterGroupName)
			}
			for _, g := range d.OptionGroupMemberships {
				set(props, "OptionGroupName", g.OptionGroupName)
			}
			for _, m := range d.DomainMemberships {
				set(props, "Domain", m.Domain)
				set(props, "DomainFqdn", m.FQDN)
				set(props, "DomainIAMRoleName", m.IAMRoleName)
				set(props, "DomainOu", m.OU)
				set(props, "DomainAuthSecretArn", m.AuthSecretArn)
			}
			if e := d.Endpoint; e != nil && e.Port != nil {
				props.Set("Port", value.Int(*e.Port))
			}
			props.Set("VPCSecurityGroups", value.FromStrings(databaseGroups(d.VpcSecurityGroups)))
			return props, nil
		},
		Unprotect: func(ctx context.Context, r *provider.Request) error {
			_, err := rdsClient(r.Session).ModifyDBInstance(ctx, &rds.ModifyDBInstanceInput{DBInstanceIdentifier: &r.PhysicalID, DeletionProtection: aws.Bool(false), ApplyImmediately: aws.Bool(true)})
			return err
		},
	}
}
