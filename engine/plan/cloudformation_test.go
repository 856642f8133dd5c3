package plan

import (
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// wantActions checks R's action under OwnRules, CloudFormationRules and EitherRules, which want
// gives as one letter each: u for an update, m for a possible replacement and r for a replacement.
func wantActions(t *testing.T, in Input, want string) {
	t.Helper()
	got := ""
	for _, in.Rules = range []Rules{OwnRules, CloudFormationRules, EitherRules} {
		got += string(compute(t, in).Change("R").Action)[:1]
	}
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEachDeployerHasItsOwnReplacementRules(t *testing.T) {
	const (
		domain, legacy, cache, group = "OpenSearchService::Domain", "Elasticsearch::Domain", "ElastiCache::CacheCluster", "AutoScaling::AutoScalingGroup"

		v1, v2     = `{"EngineVersion":"OpenSearch_2.11"}`, `{"EngineVersion":"OpenSearch_2.13"}`
		lt1, lt2   = `{"LaunchTemplate":{"Version":"1"}}`, `{"LaunchTemplate":{"Version":"2"}}`
		plain      = `{"EncryptionAtRestOptions":{"Enabled":false}}`
		encrypted  = `{"EncryptionAtRestOptions":{"Enabled":true}}`
		withOwnKey = `{"EncryptionAtRestOptions":{"Enabled":true,"KmsKeyId":"k"}}`
		disk       = `{"BlockDeviceMappings":[{"Ebs":{"VolumeSize":8}}]}`
		tasks      = `{"Instances":{"TaskInstanceGroups":[{"InstanceType":"a","InstanceCount":1}]}}`
	)
	for _, c := range []struct{ name, typ, old, new, policy, want string }{
		{"an upgrade", domain, v1, v2, ``, "urm"},
		{"an upgrade with its policy", domain, v1, v2, `{"EnableVersionUpgrade":true}`, "uuu"},
		{"a policy as text", domain, v1, v2, `{"EnableVersionUpgrade":"true"}`, "uuu"},
		{"a policy that is off", domain, v1, v2, `{"EnableVersionUpgrade":false}`, "urm"},
		{"an unknown policy value", domain, v1, v2, `{"EnableVersionUpgrade":{"Ref":"P"}}`, "umm"},
		{"an unknown policy", domain, v1, v2, `{"Fn::If":["C",{"EnableVersionUpgrade":true},{}]}`, "umm"},
		{"an unknown version", domain, v1, `{"EngineVersion":{"Ref":"P"}}`, ``, "umm"},
		{"a domain leaves its VPC", domain, `{"VPCOptions":{"SubnetIds":["a"]}}`, `{}`, ``, "urm"},
		{"other subnets", domain, `{"VPCOptions":{"SubnetIds":["a"]}}`, `{"VPCOptions":{"SubnetIds":["b"]}}`, ``, "uuu"},
		{"first encryption options", domain, `{}`, encrypted, ``, "mum"},
		{"another key", domain, encrypted, withOwnKey, ``, "mrm"},
		{"a legacy upgrade", legacy, `{"ElasticsearchVersion":"7.9"}`, `{"ElasticsearchVersion":"7.10"}`, ``, "urm"},
		{"a legacy domain's key", legacy, encrypted, withOwnKey, ``, "urm"},
		{"encryption is turned on", legacy, plain, encrypted, ``, "uuu"},
		{"encryption is turned off", legacy, encrypted, plain, ``, "umm"},
		{"more shards", "ElastiCache::ReplicationGroup", `{"NumNodeGroups":1}`, `{"NumNodeGroups":2}`, ``, "urm"},
		{"online resharding", "ElastiCache::ReplicationGroup", `{"NumNodeGroups":1}`, `{"NumNodeGroups":2}`, `{"UseOnlineResharding":true}`, "uuu"},
		{"no zone is left", cache, `{"Engine":"memcached","AZMode":"single-az"}`, `{"Engine":"memcached"}`, ``, "urm"},
		{"a zone is left", cache, `{"Engine":"memcached","AZMode":"single-az","PreferredAvailabilityZones":["a"]}`, `{"Engine":"memcached","PreferredAvailabilityZones":["a"]}`, ``, "uuu"},
		{"a replacing update", group, lt1, lt2, `{"AutoScalingReplacingUpdate":{"WillReplace":true}}`, "urm"},
		{"a rolling update", group, lt1, lt2, `{"AutoScalingRollingUpdate":{}}`, "uuu"},
		{"a larger group", group, `{"MaxSize":"1"}`, `{"MaxSize":"2"}`, `{"AutoScalingReplacingUpdate":{"WillReplace":true}}`, "uuu"},
		{"more task nodes", "EMR::Cluster", tasks, strings.Replace(tasks, "1", "2", 1), ``, "uuu"},
		{"other task nodes", "EMR::Cluster", tasks, strings.Replace(tasks, `"a"`, `"b"`, 1), ``, "urm"},
		{"a deployment type", "FSx::FileSystem", `{"LustreConfiguration":{"DeploymentType":"a"}}`, `{"LustreConfiguration":{"DeploymentType":"b"}}`, ``, "urm"},
		{"more throughput", "FSx::FileSystem", `{"LustreConfiguration":{"PerUnitStorageThroughput":50}}`, `{"LustreConfiguration":{"PerUnitStorageThroughput":100}}`, ``, "uuu"},
		{"an instance type", "EC2::Instance", `{"InstanceType":"a"}`, `{"InstanceType":"b"}`, ``, "mum"},
		{"a larger disk", "EC2::Instance", disk, strings.Replace(disk, "8", "9", 1), ``, "mrm"},
		{"a disk is kept", "EC2::Instance", disk, strings.Replace(disk, "8", `8,"DeleteOnTermination":false`, 1), ``, "mum"},
		{"groups in a subnet", "EC2::Instance", `{"SubnetId":{"Ref":"S"},"SecurityGroupIds":["a"]}`, `{"SubnetId":{"Ref":"S"},"SecurityGroupIds":["b"]}`, ``, "mum"},
		{"an API's user pool", "AppSync::GraphQLApi", `{"UserPoolConfig":{"UserPoolId":"a"}}`, `{"UserPoolConfig":{"UserPoolId":"b"}}`, ``, "mum"},
		{"a subscription's region", "SNS::Subscription", `{}`, `{"Region":"eu-west-1"}`, ``, "mum"},
		{"a launch type is removed", "ECS::Service", `{"LaunchType":"FARGATE"}`, `{}`, ``, "uuu"},
		{"another launch type", "ECS::Service", `{"LaunchType":"FARGATE"}`, `{"LaunchType":"EC2"}`, ``, "mrm"},
		{"a cluster's user", "RDS::DBCluster", `{"MasterUsername":"a"}`, `{"MasterUsername":"b"}`, ``, "mum"},
		{"another snapshot", "RDS::DBInstance", `{"DBSnapshotIdentifier":"a"}`, `{"DBSnapshotIdentifier":"b"}`, ``, "mrm"},
		{"an emptied snapshot", "RDS::DBInstance", `{"DBSnapshotIdentifier":"a"}`, `{"DBSnapshotIdentifier":""}`, ``, "uuu"},
		{"one zone to Multi-AZ", "RDS::DBInstance", `{"AvailabilityZone":"a"}`, `{"MultiAZ":true}`, ``, "uuu"},
		{"a global table's key", "DynamoDB::GlobalTable", `{"KeySchema":[{"AttributeName":"a"}]}`, `{"KeySchema":[{"AttributeName":"b"}]}`, ``, "mrr"},
		{"a new attribute", "DynamoDB::GlobalTable", `{"AttributeDefinitions":[]}`, `{"AttributeDefinitions":[{"AttributeName":"b","AttributeType":"S"}]}`, ``, "uuu"},
		{"SAM code", "Serverless::Function", `{"CodeUri":"a"}`, `{"CodeUri":"b"}`, ``, "ruu"},
		{"a SAM function's name", "Serverless::Function", `{"FunctionName":"a"}`, `{"FunctionName":"b"}`, ``, "rrr"},
		{"an application's version", "Serverless::Application", `{"Location":{"SemanticVersion":"1"}}`, `{"Location":{"SemanticVersion":"2"}}`, ``, "ruu"},
		{"a simple table's key", "Serverless::SimpleTable", `{"PrimaryKey":{"Name":"a"}}`, `{"PrimaryKey":{"Name":"b"}}`, ``, "rrr"},
		{"a type without rules", "SQS::Queue", `{"QueueName":"a"}`, `{"QueueName":"b"}`, ``, "rrr"},
	} {
		t.Run(c.name, func(t *testing.T) {
			want := Resource{LogicalID: "R", Type: "AWS::" + c.typ, Properties: object(t, c.new)}
			if c.policy != "" {
				want.UpdatePolicy = object(t, c.policy)
			}
			wantActions(t, Input{Current: recordOf(t, "R", want.Type, c.old), Desired: []Resource{want}}, c.want)
		})
	}
}

func TestAReferenceToAReplacedResourceReplacesCertainlyIfItsValueChanges(t *testing.T) {
	type edit struct{ typ, old, new string }
	cluster := edit{"RDS::DBCluster", `{}`, `{"KmsKeyId":"k"}`}
	subnet := edit{"EC2::Subnet", `{"CidrBlock":"a"}`, `{"CidrBlock":"b"}`}
	for _, c := range []struct {
		name                                  string
		producer                              edit
		typ, property, value, attribute, want string
	}{
		{"a cluster's instance", cluster, "RDS::DBInstance", "DBClusterIdentifier", `{"Ref":"P"}`, "", "mrr"},
		{"the cluster keeps its name", edit{cluster.typ, `{"DBClusterIdentifier":"c"}`, `{"DBClusterIdentifier":"c","KmsKeyId":"k"}`},
			"RDS::DBInstance", "DBClusterIdentifier", `{"Ref":"P"}`, "", "mmm"},
		{"the cluster is renamed", edit{cluster.typ, `{"DBClusterIdentifier":"c"}`, `{"DBClusterIdentifier":"d"}`},
			"RDS::DBInstance", "DBClusterIdentifier", `{"Ref":"P"}`, "", "mrr"},
		{"the cluster may be replaced", edit{cluster.typ, `{}`, `{"KmsKeyId":{"Ref":"K"}}`}, "RDS::DBInstance", "DBClusterIdentifier", `{"Ref":"P"}`, "", "mmm"},
		{"one branch", cluster, "RDS::DBInstance", "DBClusterIdentifier", `{"Fn::If":["C",{"Ref":"P"},"c"]}`, "", "mmm"},
		{"another attribute", subnet, "EC2::RouteTable", "VpcId", `{"Fn::GetAtt":["P","VpcId"]}`, "VpcId", "mmm"},
		{"an ARN", edit{"SQS::Queue", `{}`, `{"FifoQueue":true}`}, "SNS::Subscription", "Endpoint", `{"Fn::GetAtt":["P","Arn"]}`, "Arn", "mrr"},
		{"a Ref that is a declared property", edit{"ApiGateway::Stage", `{"StageName":"s","RestApiId":"a"}`, `{"StageName":"s","RestApiId":"b"}`},
			"SQS::QueueInlinePolicy", "Queue", `{"Ref":"P"}`, "", "mmm"},
		{"a rejected change", edit{"Cognito::UserPool", `{"Schema":[{"Name":"a"}]}`, `{"Schema":[]}`}, "Cognito::UserPoolClient", "UserPoolId", `{"Ref":"P"}`, "", "mmm"},
		{"a rule of CloudFormation", subnet, "EMR::Cluster", "Instances", `{"Ec2SubnetId":{"Ref":"P"}}`, "", "urm"},
		{"a rule for removals", subnet, "OpenSearchService::Domain", "VPCOptions", `{"SubnetIds":[{"Ref":"P"}]}`, "", "uuu"},
		{"a new image", edit{"EC2::LaunchTemplate", `{"LaunchTemplateData":{"ImageId":"a"}}`, `{"LaunchTemplateData":{"ImageId":"b"}}`},
			"AutoScaling::AutoScalingGroup", "LaunchTemplate", `{"Version":{"Fn::GetAtt":["P","LatestVersionNumber"]}}`, "LatestVersionNumber", "umm"},
	} {
		t.Run(c.name, func(t *testing.T) {
			properties := `{"` + c.property + `":` + c.value + `}`
			wantActions(t, Input{
				Current: recordOf(t, "R", "AWS::"+c.typ, properties, "P", "AWS::"+c.producer.typ, c.producer.old),
				Desired: []Resource{
					{
						LogicalID: "R", Type: "AWS::" + c.typ, Properties: object(t, properties),
						References:   map[string][]Reference{c.property: {{"P", c.attribute}}},
						UpdatePolicy: object(t, `{"AutoScalingReplacingUpdate":{"WillReplace":true}}`),
					},
					{LogicalID: "P", Type: "AWS::" + c.producer.typ, Properties: object(t, c.producer.new)},
				},
			}, c.want)
		})
	}
}

func TestUpdateRulesHaveASourceAndNamePathsOfTheSchemas(t *testing.T) {
	for typ, rules := range catalog.AllUpdateRules() {
		shape, ok := schema.Lookup(typ)
		if !ok {
			t.Fatalf("no type %s", typ)
		}
		for _, rule := range rules {
			if rule.Source == catalog.Unverified {
				t.Errorf("%s %v has no source", typ, rule.Paths)
			}
			paths := slices.Clone(rule.Paths)
			for _, path := range rule.Except {
				paths = append(paths, rule.Paths[0]+"/"+path)
			}
			for _, p := range slices.Concat(rule.If, rule.Unless) {
				if p.In != catalog.UpdatePolicy {
					paths = append(paths, p.Path)
				}
			}
			for _, path := range paths {
				if path != catalog.OtherProperties && shape.At(path) == nil {
					t.Errorf("%s has no property %s", typ, path)
				}
			}
		}
	}
}
