package catalog

func init() {
	register(entries{
		"AWS::DocDB::*": {
			Permissions: []Permission{
				{Actions: linkedRole},
				{Actions: describeNetwork},
				{If: "ManageMasterUserPassword", Actions: "kms:DescribeKey secretsmanager:CreateSecret secretsmanager:RotateSecret secretsmanager:TagResource"},
			},
		},
		"AWS::DocDB::DBCluster": {
			RestoredFrom:        []string{"SnapshotIdentifier", "SourceDBClusterIdentifier"},
			Name:                Name{Property: "DBClusterIdentifier", Max: 63, Lower: true, Letter: true},
			ARN:                 ARN{Service: "rds", Prefix: "cluster:", Alias: "DBClusterArn"},
			CreateDefaults:      map[string]string{"StorageEncrypted": "false"},
			UncheckedUniqueName: true,
			Protection:          Protection{Property: "DeletionProtection", Off: `false`},
			Removals: Removals{
				"BackupRetentionPeriod":            keptOr(`1`, cdkd(8543)),
				"CopyTagsToSnapshot":               resetTo(`false`, cdkd(8543)).differs(),
				"DBClusterParameterGroupName":      kept(cdkd(8543)),
				"DeletionProtection":               keptOr(`false`, cdkd(8543)),
				"EnableCloudwatchLogsExports":      cleared(cdkd(8543)).differs(),
				"EngineVersion":                    irreversible(cdkd(8543)),
				"GlobalClusterIdentifier":          rejected(Unverified),
				"ManageMasterUserPassword":         resetTo(`false`, Unverified),
				"MasterUserPassword":               omitted(Unverified),
				"MasterUserSecretKmsKeyId":         omitted(cdkd(8040)),
				"NetworkType":                      kept(cdkd(8040)),
				"Port":                             kept(cdkd(8543)).differs(),
				"PreferredBackupWindow":            kept(cdkd(8543)),
				"PreferredMaintenanceWindow":       kept(cdkd(8543)),
				"RestoreToTime":                    rejected(Unverified),
				"RestoreType":                      rejected(Unverified),
				"RotateMasterUserPassword":         omitted(Unverified),
				"ServerlessV2ScalingConfiguration": kept(cdkd(8543)),
				"StorageType":                      irreversible(cdkd(8543)),
				"UseLatestRestorableTime":          rejected(Unverified),
				"VpcSecurityGroupIds":              kept(cdkd(8543)),
			},
			Data:          Durable,
			FinalSnapshot: true,
			Retention:     Retention{Property: "BackupRetentionPeriod", Default: 1},
			Credentials:   []string{"MasterUserPassword"},
			Handover:      Irreplaceable,

			Backups: []Safeguard{{Path: "BackupRetentionPeriod", Default: 1}},
		},
		"AWS::DocDB::DBClusterParameterGroup": {
			MayLackHandlers: true,
		},
		"AWS::DocDB::DBInstance": {
			Cluster:             "DBClusterIdentifier",
			Name:                Name{Property: "DBInstanceIdentifier", Max: 63, Lower: true, Letter: true},
			ARN:                 ARN{Service: "rds", Prefix: "db:", Alias: "DBInstanceArn"},
			LateAttributes:      []string{"Endpoint.Address", "Endpoint.Port"},
			UncheckedUniqueName: true,
			Removals: Removals{
				"AutoMinorVersionUpgrade":    resetTo(`true`, cdkd(8040)).differs(),
				"CACertificateIdentifier":    kept(cdkd(8040)),
				"CertificateRotationRestart": omitted(Unverified),
				"EnablePerformanceInsights":  keptOr(`false`, cdkd(8040)),
				"PreferredMaintenanceWindow": kept(cdkd(8040)),
			},
			Data:     Durable,
			Handover: Irreplaceable,
		},
		"AWS::DocDB::DBSubnetGroup": {
			Keys:                []Key{{Property: "DBSubnetGroupName", IsName: true}},
			Name:                Name{Property: "DBSubnetGroupName", Max: 255, Lower: true, Letter: true},
			UncheckedUniqueName: true,
			Handover:            Duplicate,
		},
		"AWS::DocDB::EventSubscription": {
			MayLackHandlers: true,
		},
		"AWS::DocDB::GlobalCluster": {
			Protection: Protection{Property: "DeletionProtection", Off: `false`},
		},
	})
}
