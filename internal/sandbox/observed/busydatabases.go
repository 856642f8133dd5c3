package observed

// RDS, DocumentDB and Neptune refuse a write because of a status that passes.
var (
	ReplicaSourceBusy = row(Refusal{
		Service: "RDS", Operation: "CreateDBInstanceReadReplica", Status: 400, Code: "InvalidDBInstanceState",
		Message:   "DB instance is not in the available state",
		Treatment: Awaited, Source: "cdkd issue 5640",
	})
	DBClusterBackingUp = row(Refusal{
		Service: "RDS", Operation: "ModifyDBCluster", Status: 400, Code: "InvalidDBClusterStateFault",
		Message:   "DB cluster isn't available for modification with status backing-up.",
		Treatment: Awaited, Source: "cdkd issues 5994 and 5995",
	})
	DBClusterNotModified = row(Refusal{
		Service: "RDS", Operation: "ModifyDBCluster", Status: 400, Code: "InvalidDBClusterStateFault",
		Message:   "This cluster could not be modified. Please try again",
		Treatment: Awaited, Source: "cdkd issue 5994",
	})
	DBInstanceCannotReboot = row(Refusal{
		Service: "RDS", Operation: "RebootDBInstance", Status: 400, Code: "InvalidDBInstanceState",
		Message:   "Instance cannot currently reboot due to an in-progress management operation.",
		Treatment: Awaited, Source: "Terraform issue 27325", Date: "2022-10-19",
	})
)

// They use the same codes for conditions that last.
var (
	DBClusterStopped = clusterWithStatus("stopped")
	_                = clusterWithStatus("inaccessible-encryption-credentials")
	_                = clusterWithStatus("migration-failed")
	_                = row(Refusal{
		Service: "RDS", Operation: "ModifyDBInstance", Status: 400, Code: "InvalidDBInstanceState",
		Message:   "DB Backups not supported on a read replica for engine postgres",
		Treatment: Returned, Source: "cloud-custodian/cloud-custodian issue 178", Date: "2016-06-08",
	})
	_ = row(Refusal{
		Service: "RDS", Operation: "ModifyDBCluster", Status: 400, Code: "InvalidDBClusterStateFault",
		Message:   "Cannot modify engine version without a healthy primary instance in DB cluster: {}",
		Treatment: Returned, Source: "Terraform issue 23601", Date: "2022-08-18",
	})
	// The delete has waited for a status that passes before it takes the snapshot.
	_ = row(Refusal{Service: "RDS", Operation: "CreateDBClusterSnapshot", Status: 400, Code: "InvalidDBClusterStateFault", Treatment: Returned, Source: "API"})
)

func clusterWithStatus(status string) Refusal {
	return row(Refusal{
		Service: "RDS", Operation: "ModifyDBCluster", Status: 400, Code: "InvalidDBClusterStateFault",
		Message:   "DB cluster isn't available for modification with status " + status + ".",
		Treatment: Returned, Source: "cdkd issue 5994, with a status from the Aurora User Guide",
	})
}
