package awssdk

import (
	"testing"

	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

func TestUpdateSucceedsIfAWSAlreadyHasItsValues(t *testing.T) {
	const tags = `"Tags": [{"Key": "a", "Value": "1"}]`
	files := func(answer string) responses {
		return responses{"UpdateFileSystem": {answer}}
	}
	sameFiles := files(scriptedRefusal(observed.SameThroughput))
	sameFiles["DescribeFileSystems"] = []string{`{"FileSystems": [{"LifeCycleState": "available"}]}`}
	sameSubnets := responses{"ModifyCacheSubnetGroup": {scriptedRefusal(observed.SameCacheSubnets)}}
	sameCache := scriptedRefusal(observed.SameCacheCluster)
	runExchanges(t, map[string]exchange{
		"a file system declares its default mode": {
			typ: "EFS::FileSystem", before: `{}`, after: `{"ThroughputMode": "bursting"}`, responses: sameFiles,
		},
		"a file system's other calls follow": {
			typ: "EFS::FileSystem", before: `{}`, after: `{"ThroughputMode": "elastic", "BackupPolicy": {"Status": "ENABLED"}}`, responses: sameFiles,
			has: []string{"PutBackupPolicy"},
		},
		"a file system's other refusal": {
			typ: "EFS::FileSystem", before: `{}`, after: `{"ThroughputMode": "elastic"}`, responses: files("!BadRequest: wait a day"), err: "wait a day",
		},
		"a subnet that was added by hand": {
			typ: "ElastiCache::SubnetGroup", before: `{"SubnetIds": ["a"]}`, after: `{"SubnetIds": ["a", "b"], ` + tags + `}`, responses: sameSubnets,
			calls: "ModifyCacheSubnetGroup AddTagsToResource",
		},
		"a subnet in use": {
			typ: "ElastiCache::SubnetGroup", before: `{"SubnetIds": ["a", "b"]}`, after: `{"SubnetIds": ["a"]}`,
			responses: responses{"ModifyCacheSubnetGroup": {"!SubnetInUse: b"}}, err: "SubnetInUse",
		},
		"a cache's node type": {
			typ: "ElastiCache::CacheCluster", before: `{"CacheNodeType": "a"}`, after: `{"CacheNodeType": "b"}`,
			responses: responses{"ModifyCacheCluster": {sameCache}, "DescribeCacheClusters": {`{"CacheClusters": [{"CacheClusterStatus": "available"}]}`}},
		},
		"an empty list that a cache ignores": {
			typ: "ElastiCache::CacheCluster", before: `{"VpcSecurityGroupIds": ["g"]}`, after: `{"VpcSecurityGroupIds": []}`,
			responses: responses{"ModifyCacheCluster": {sameCache}}, err: "No modifications",
		},
		"other zones for a cache's existing nodes": {
			typ: "ElastiCache::CacheCluster", before: `{"NumCacheNodes": 1, "PreferredAvailabilityZones": ["a"]}`,
			after:     `{"NumCacheNodes": 1, "PreferredAvailabilityZones": ["b"]}`,
			responses: responses{"ModifyCacheCluster": {sameCache}}, err: "No modifications",
		},
		"a database's class": {
			typ: "RDS::DBInstance", before: `{"DBInstanceClass": "a"}`, after: `{"DBInstanceClass": "b"}`, wait: provider.WaitNone,
			responses: responses{"ModifyDBInstance": {scriptedRefusal(observed.SameDBInstance)}, "DescribeDBInstances": {`{"DBInstances": [{}]}`}},
		},
		"a cluster's retention": {
			typ: "RDS::DBCluster", before: `{"BackupRetentionPeriod": 1}`, after: `{"BackupRetentionPeriod": 7}`, wait: provider.WaitNone,
			responses: responses{"ModifyDBCluster": {scriptedRefusal(observed.SameDBCluster)}, "DescribeDBClusters": {`{"DBClusters": [{}]}`}},
		},
	})
}
