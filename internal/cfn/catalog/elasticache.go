package catalog

import "time"

func init() {
	register(entries{
		"AWS::ElastiCache::*": {
			Permissions: []Permission{
				{Actions: linkedRole},
			},
		},
		"AWS::ElastiCache::CacheCluster": {
			RestoredFrom:   []string{"SnapshotArns", "SnapshotName"},
			Name:           Name{Property: "ClusterName", Max: 40, Lower: true, Letter: true},
			CreateDefaults: map[string]string{"NetworkType": "ipv4", "TransitEncryptionEnabled": "false"},
			Timeouts:       Timeouts{Create: time.Hour, Delete: time.Hour},
			Permissions: []Permission{
				{If: "LogDeliveryConfigurations", Actions: deliverLogs},
				{OnDelete: true, Actions: manageInterfaces},
				{OnDelete: true, Actions: "elasticache:CreateSnapshot"},
			},
			Removals: Removals{
				"AZMode":                     omitted(Unverified),
				"AutoMinorVersionUpgrade":    kept(cdkd(8040)),
				"CacheParameterGroupName":    kept(cdkd(8040)),
				"CacheSecurityGroupNames":    kept(Unverified),
				"EngineVersion":              irreversible(cdkd(8040)),
				"IpDiscovery":                kept(cdkd(8040)),
				"LogDeliveryConfigurations":  cleared(cdkd(8040)),
				"NotificationTopicArn":       cleared(cdkd(8040)).differs(),
				"PreferredAvailabilityZone":  rejected(Unverified),
				"PreferredAvailabilityZones": omitted(Unverified),
				"PreferredMaintenanceWindow": kept(cdkd(8040)),
				"SnapshotRetentionLimit":     keptOr(`0`, cdkd(8040)),
				"SnapshotWindow":             kept(cdkd(8040)),
				"TransitEncryptionEnabled":   fixed(cdkd(8040)),
				"VpcSecurityGroupIds":        kept(cdkd(8040)),
			},
			Data:            Durable,
			FinalSnapshot:   true,
			Retention:       Retention{Property: "SnapshotRetentionLimit", Default: 0},
			SnapshotNameMax: 50,

			Backups: []Safeguard{{Path: "SnapshotRetentionLimit"}},
		},
		"AWS::ElastiCache::ReplicationGroup": {
			RestoredFrom:    []string{"SnapshotArns", "SnapshotName"},
			Duration:        10 * time.Minute,
			Timeouts:        Timeouts{Create: time.Hour, Delete: time.Hour},
			Data:            Durable,
			FinalSnapshot:   true,
			Retention:       Retention{Property: "SnapshotRetentionLimit", Default: 0},
			Credentials:     []string{"AuthToken"},
			SnapshotNameMax: 50,

			Backups: []Safeguard{{Path: "SnapshotRetentionLimit"}},
		},
		"AWS::ElastiCache::ServerlessCache": {
			RestoredFrom: []string{"SnapshotArnsToRestore"},
			Data:         Durable,
			Permissions: []Permission{
				{OnDelete: true, If: "FinalSnapshotName", Actions: "elasticache:CreateServerlessCacheSnapshot elasticache:DeleteServerlessCache elasticache:DescribeServerlessCaches"},
			},

			Backups: []Safeguard{{Path: "SnapshotRetentionLimit"}},
		},
		"AWS::ElastiCache::SubnetGroup": {
			Keys: []Key{{Property: "CacheSubnetGroupName", IsName: true}},
			Name: Name{Property: "CacheSubnetGroupName", Max: 255, Lower: true},
			Permissions: []Permission{
				{OnDelete: true, Actions: manageInterfaces},
			},
		},
		"AWS::ElastiCache::User": {
			Credentials: []string{"Passwords"},
		},
	})
}
