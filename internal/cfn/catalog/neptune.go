package catalog

func init() {
	register(entries{
		"AWS::Neptune::*": {
			Permissions: []Permission{
				{Actions: linkedRole},
				{Actions: describeNetwork},
			},
		},
		"AWS::Neptune::DBCluster": {
			RestoredFrom:   []string{"SnapshotIdentifier", "SourceDBClusterIdentifier"},
			Name:           Name{Property: "DBClusterIdentifier", Max: 63, Lower: true, Letter: true},
			ARN:            ARN{Service: "rds", Prefix: "cluster:", Alias: "DBClusterArn"},
			CreateDefaults: map[string]string{"StorageEncrypted": "false"},
			Protection:     Protection{Property: "DeletionProtection", Off: `false`},
			Removals: Removals{
				"AssociatedRoles":                cleared(cdkd(8040)),
				"BackupRetentionPeriod":          keptOr(`1`, cdkd(8040)),
				"CopyTagsToSnapshot":             resetTo(`false`, cdkd(8040)).differs(),
				"DBClusterParameterGroupName":    kept(cdkd(8040)),
				"DBInstanceParameterGroupName":   omitted(Unverified),
				"DBPort":                         kept(cdkd(8040)),
				"DeletionProtection":             keptOr(`false`, cdkd(8040)),
				"EnableCloudwatchLogsExports":    cleared(cdkd(8040)),
				"EngineVersion":                  irreversible(cdkd(8040)),
				"IamAuthEnabled":                 keptOr(`false`, cdkd(8040)),
				"PreferredBackupWindow":          kept(cdkd(8040)),
				"PreferredMaintenanceWindow":     kept(cdkd(8040)),
				"ServerlessScalingConfiguration": kept(cdkd(8040)),
				"VpcSecurityGroupIds":            kept(cdkd(8040)).differs(),
			},
			Data:          Durable,
			FinalSnapshot: true,
			Retention:     Retention{Property: "BackupRetentionPeriod", Default: 1},

			Backups: []Safeguard{{Path: "BackupRetentionPeriod", Default: 1}},
		},
		"AWS::Neptune::DBInstance": {
			Cluster:        "DBClusterIdentifier",
			Name:           Name{Property: "DBInstanceIdentifier", Max: 63, Lower: true, Letter: true},
			ARN:            ARN{Service: "rds", Prefix: "db:", Alias: "DBInstanceArn"},
			LateAttributes: []string{"Endpoint.Address", "Endpoint.Port"},
			Removals: Removals{
				"AllowMajorVersionUpgrade":   omitted(Unverified),
				"AutoMinorVersionUpgrade":    resetTo(`true`, cdkd(8040)).differs(),
				"DBParameterGroupName":       kept(cdkd(8040)),
				"PreferredMaintenanceWindow": kept(cdkd(8040)),
				"PubliclyAccessible":         resetTo(`false`, cdkd(8040)).differs(),
			},
			Data:        Durable,
			Replacement: Replacement{Never: []string{"AutoMinorVersionUpgrade", "DBParameterGroupName", "PreferredMaintenanceWindow"}},
		},
		"AWS::Neptune::DBSubnetGroup": {
			Keys: []Key{{Property: "DBSubnetGroupName", IsName: true}},
			Name: Name{Property: "DBSubnetGroupName", Max: 255, Lower: true, Letter: true},
		},
		"AWS::Neptune::GlobalCluster": {
			Protection: Protection{Property: "DeletionProtection", Off: `false`},
		},
	})
}
