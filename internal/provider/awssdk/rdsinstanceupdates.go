package awssdk

import (
	"context"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// storageProperties lists the settings that RDS validates together. If any of them changes, the
// update sends them all.
var storageProperties = []string{"AllocatedStorage", "Iops", "StorageThroughput", "StorageType"}

var domainProperties = []string{"Domain", "DomainIAMRoleName", "DomainFqdn", "DomainOu", "DomainAuthSecretArn", "DomainDnsIps"}

// changedSettings makes ModifyDBInstance and ModifyDBCluster send only the changed properties, plus
// those that must accompany them.
var changedSettings = provider.Options(
	provider.Sparse("ApplyImmediately", "AllowMajorVersionUpgrade", "CertificateRotationRestart", "DBInstanceParameterGroupName"),
	provider.Together(storageProperties...),
	provider.Together(domainProperties...),
	provider.Together("Engine", "EngineVersion", "LicenseModel", "DBParameterGroupName", "DBClusterParameterGroupName", "OptionGroupName"),
	provider.Together("DBInstanceClass", "ProcessorFeatures", "UseDefaultProcessorFeatures"),
	provider.Together("EnablePerformanceInsights", "PerformanceInsightsEnabled", "PerformanceInsightsKMSKeyId", "PerformanceInsightsKmsKeyId",
		"PerformanceInsightsRetentionPeriod", "DatabaseInsightsMode"),
	provider.Together("MonitoringInterval", "MonitoringRoleArn"),
	provider.Together("ManageMasterUserPassword", "MasterUserSecret"),
	provider.Together("TdeCredentialArn", "TdeCredentialPassword"))

// updateDatabase returns the function that updates an RDS, DocumentDB or Neptune instance.
func updateDatabase(modify *provider.Binding[rds.ModifyDBInstanceInput]) func(context.Context, *provider.Request, provider.Diff) (provider.Updated, error) {
	return func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
		if from, to := engineFamily(d.Old), engineFamily(d.New); from != "" && to != "" && from != to {
			return provider.Updated{}, &provider.UnsupportedUpdateError{Type: r.Type, LogicalID: r.LogicalID, Properties: []string{"Engine"}}
		}
		in, err := modify.Input(r)
		if err != nil {
			return provider.Updated{}, err
		}
		live, err := describeDatabase(ctx, r)
		if err != nil {
			return provider.Updated{}, err
		}
		if d.Changed("SourceDBInstanceIdentifier", "SourceDBClusterIdentifier") {
			err = promoteReplica(ctx, r, live)
		}
		if err != nil || !modify.Changed(d) {
			return provider.Updated{}, err
		}
		fitStorage(r, d, in, live)
		if r.Rollback && d.Changed("EngineVersion") {
			in.EngineVersion = nil
			if keepsUpgrade(r, live.EngineVersion) {
				// The upgrade cannot be rolled back, so keep the new parameter and option groups
				// too. The old groups may work only with the old major version.
				in.DBParameterGroupName, in.OptionGroupName = nil, nil
			}
		}
		return provider.Updated{}, modifyDatabase(ctx, r, d, in)
	}
}

// engineFamily returns the first part of the engine name, such as "oracle" for oracle-ee. RDS can
// change an instance's engine only within a family.
func engineFamily(properties *value.Object) string {
	family, _, _ := strings.Cut(strings.ToLower(text(properties, "Engine")), "-")
	return family
}

func modifyDatabase(ctx context.Context, r *provider.Request, d provider.Diff, in *rds.ModifyDBInstanceInput) error {
	_, err := rdsClient(r.Session).ModifyDBInstance(ctx, in)
	if ignoreUnchanged(r, d, err) != nil {
		return err
	}
	newParameters := d.Changed("DBParameterGroupName") && in.DBParameterGroupName != nil
	if !aws.ToBool(in.ApplyImmediately) || r.Wait == provider.WaitNone {
		if newParameters && r.Notice != nil {
			r.Notice(r.LogicalID + ": the new parameter group takes effect when you reboot the database")
		}
		return nil
	}
	if err := awaitModified(ctx, r, d, instanceStatus); err != nil || !newParameters {
		return err
	}
	inSync := func(db *types.DBInstance) bool { return parameterStatus(db) != "pending-reboot" }
	if db, err := describeDatabase(ctx, r); err != nil || inSync(db) {
		return err
	}
	if _, err := rdsClient(r.Session).RebootDBInstance(ctx, &rds.RebootDBInstanceInput{DBInstanceIdentifier: &r.PhysicalID}); err != nil {
		return err
	}
	return awaitInstance(ctx, r, "the reboot that applies the parameter group", inSync)
}

// fitStorage adapts the storage settings to the live size, which autoscaling may
// have raised and which RDS cannot reduce.
func fitStorage(r *provider.Request, d provider.Diff, in *rds.ModifyDBInstanceInput, live *types.DBInstance) {
	declared := aws.ToInt32(in.AllocatedStorage)
	size := max(declared, aws.ToInt32(live.AllocatedStorage))
	previous, _ := strconv.Atoi(text(r.Previous, "AllocatedStorage"))
	shrinks := in.AllocatedStorage != nil && int(declared) < previous
	if d.Removed("MaxAllocatedStorage") {
		in.MaxAllocatedStorage = &size // a maximum equal to the size turns storage autoscaling off
	}
	switch {
	case shrinks && r.Rollback && size > declared:
		reportIrreversible(r, "AllocatedStorage stays %d GiB, with its storage type and IOPS: storage cannot be reduced", size)
		if aws.ToInt32(in.MaxAllocatedStorage) < size {
			in.MaxAllocatedStorage = nil
		}
		fallthrough
	case !d.Changed(storageProperties...):
		in.AllocatedStorage, in.Iops, in.StorageThroughput, in.StorageType = nil, nil, nil, nil
	case !shrinks && !r.Properties.Has("DBClusterIdentifier"): // send at least the live size, because RDS rejects a smaller one
		in.AllocatedStorage = &size
	}
}

func isReplica(db *types.DBInstance) bool {
	return aws.ToString(db.ReadReplicaSourceDBInstanceIdentifier)+aws.ToString(db.ReadReplicaSourceDBClusterIdentifier) != ""
}

// promoteReplica promotes a read replica to a standalone instance when the template no longer names
// its source.
func promoteReplica(ctx context.Context, r *provider.Request, live *types.DBInstance) error {
	if r.Rollback && !isReplica(live) && databaseSource(r) == replicaInput {
		reportIrreversible(r, "the database stays standalone: the promotion of a read replica cannot be undone")
	}
	if r.Rollback || !isReplica(live) {
		return nil
	}
	// PromoteReadReplica resets the backup settings that the request omits, so send the live
	// values. The template's changes are applied afterwards. If backups are off and should be on,
	// omit the retention period: the promotion then enables them, whereas enabling them later
	// suspends I/O.
	in := &rds.PromoteReadReplicaInput{DBInstanceIdentifier: &r.PhysicalID, PreferredBackupWindow: live.PreferredBackupWindow}
	if text(r.Properties, "BackupRetentionPeriod") == "0" || aws.ToInt32(live.BackupRetentionPeriod) > 0 {
		in.BackupRetentionPeriod = live.BackupRetentionPeriod
	}
	if _, err := rdsClient(r.Session).PromoteReadReplica(ctx, in); err != nil {
		return err
	}
	return awaitInstance(ctx, r, "the read replica's promotion", func(db *types.DBInstance) bool { return !isReplica(db) })
}
