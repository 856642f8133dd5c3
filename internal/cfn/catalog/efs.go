package catalog

func init() {
	register(entries{
		"AWS::EFS::FileSystem": {
			IDAttribute:    "FileSystemId",
			ARN:            ARN{Service: "elasticfilesystem", Prefix: "file-system/"},
			CreateDefaults: map[string]string{"Encrypted": "false", "PerformanceMode": "generalPurpose"},
			Permissions: []Permission{
				{Actions: linkedRole},
			},
			Removals: Removals{
				"BackupPolicy":                   keptOr(`{"Status": "DISABLED"}`, cdkd(8040)).inDeploy(Reset),
				"BypassPolicyLockoutSafetyCheck": omitted(Unverified),
				"FileSystemPolicy":               cleared(cdkd(8040)),
				"FileSystemProtection":           resetTo(`{"ReplicationOverwriteProtection": "ENABLED"}`, cdkd(8040)),
				"FileSystemProtection.ReplicationOverwriteProtection": omitted(Unverified),
				"LifecyclePolicies":            cleared(cdkd(8040)),
				"ProvisionedThroughputInMibps": omitted(Unverified),
				"ReplicationConfiguration":     cleared(Unverified),
				"ThroughputMode":               keptOr(`"bursting"`, cdkd(8040)).disruptive().inDeploy(Reset).onlyFrom("provisioned").differs(),
			},
			Data: Durable,

			Backups: []Safeguard{{Path: "BackupPolicy.Status"}},
		},
		"AWS::EFS::MountTarget": {
			Permissions: []Permission{
				{Actions: manageInterfaces},
				{Actions: "ec2:DescribeNetworkInterfaceAttribute ec2:ModifyNetworkInterfaceAttribute"},
				{OnDelete: true, Actions: "ec2:DeleteNetworkInterface"},
			},
		},
	})
}
