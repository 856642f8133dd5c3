package plan

import (
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine/value"
)

func TestPropertyChangesArePlannedAsUpdatesOrReplacements(t *testing.T) {
	for _, c := range []struct {
		rule     string
		typ      string
		old, new string
		want     Action
	}{
		{"a default that is spelled out", "AWS::IAM::Role", `{}`, `{"Path":"/"}`, NoChange},
		{"AppSync's defaults", "AWS::AppSync::GraphQLApi", `{}`, `{"Visibility":"GLOBAL","ApiType":"GRAPHQL"}`, NoChange},
		{"a private API", "AWS::AppSync::GraphQLApi", `{}`, `{"Visibility":"PRIVATE"}`, Replace},
		{"an exportable certificate", "AWS::CertificateManager::Certificate", `{}`, `{"CertificateExport":"ENABLED"}`, Replace},
		{"a new launch template version", "AWS::AutoScaling::AutoScalingGroup", `{"LaunchTemplate":{"Version":"1"}}`, `{"LaunchTemplate":{"Version":"2"}}`, Update},
		{"a source snapshot is removed", "AWS::RDS::DBInstance", `{"DBSnapshotIdentifier":"a"}`, `{}`, Update},
		{"a source snapshot is emptied", "AWS::RDS::DBInstance", `{"DBSnapshotIdentifier":"a"}`, `{"DBSnapshotIdentifier":""}`, Update},
		{"another source snapshot", "AWS::RDS::DBInstance", `{"DBSnapshotIdentifier":"a"}`, `{"DBSnapshotIdentifier":"b"}`, MayReplace},
		{"one zone to Multi-AZ", "AWS::RDS::DBInstance", `{"AvailabilityZone":"a"}`, `{"MultiAZ":true}`, Update},
		{"a cluster leaves its global cluster", "AWS::RDS::DBCluster", `{"GlobalClusterIdentifier":"g"}`, `{}`, Update},
		{"a cluster's zones", "AWS::RDS::DBCluster", `{"AvailabilityZones":["a"]}`, `{"AvailabilityZones":["a","b"]}`, Update},
		{"a collection's tags", "AWS::OpenSearchServerless::Collection", `{}`, `{"Tags":[{"Key":"a","Value":"1"}]}`, Update},
		{"more replicas", "AWS::ElastiCache::ReplicationGroup", `{"ReplicasPerNodeGroup":1}`, `{"ReplicasPerNodeGroup":2}`, Update},
		{"a fleet's launch templates", "AWS::EC2::SpotFleet", `{"SpotFleetRequestConfigData":{"LaunchTemplateConfigs":[]}}`, `{"SpotFleetRequestConfigData":{"LaunchTemplateConfigs":[{}]}}`, Update},
		{"a change away from a create-only default", "AWS::SQS::Queue", `{"FifoQueue":false}`, `{"FifoQueue":true}`, Replace},
		{"a renamed Glue table", "AWS::Glue::Table", `{"TableInput":{"Name":"a"}}`, `{"TableInput":{"Name":"b"}}`, Replace},
		{"order matters despite the schema", "AWS::AppSync::Resolver", `{"PipelineConfig":{"Functions":["a","b"]}}`, `{"PipelineConfig":{"Functions":["b","a"]}}`, Update},
		{"a policy in another order", "AWS::IAM::Policy", `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Action":["a","b"]},{"Effect":"Deny","Action":"c"}]}}`,
			`{"PolicyDocument":{"Statement":[{"Action":["c"],"Effect":"Deny"},{"Effect":"Allow","Action":["b","a"]}]}}`, NoChange},
		{"a policy whose actions change places", "AWS::IAM::Policy", `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Action":"a"},{"Effect":"Deny","Action":"c"}]}}`,
			`{"PolicyDocument":{"Statement":[{"Effect":"Allow","Action":"c"},{"Effect":"Deny","Action":"a"}]}}`, Update},
		{"a renamed queue", "AWS::SQS::Queue", `{"QueueName":"a"}`, `{"QueueName":"b"}`, Replace},
		{"a name that appears replaces", "AWS::SQS::Queue", `{}`, `{"QueueName":"b"}`, Replace},
		{"a name that disappears replaces", "AWS::SQS::Queue", `{"QueueName":"a"}`, `{}`, Replace},
		{"in place", "AWS::SQS::Queue", `{"DelaySeconds":1}`, `{"DelaySeconds":2}`, Update},
		{"equal by meaning is no change", "AWS::SQS::Queue", `{"DelaySeconds":"1"}`, `{"DelaySeconds":1}`, NoChange},
		{"renamed in place", "AWS::CodeCommit::Repository", `{"RepositoryName":"a"}`, `{"RepositoryName":"b"}`, Update},
		{"TableName and KeySchema", "AWS::DynamoDB::Table", `{"KeySchema":[{"AttributeName":"a","KeyType":"HASH"}]}`, `{"KeySchema":[{"AttributeName":"b","KeyType":"HASH"}]}`, Replace},
		{"an attribute is added", "AWS::DynamoDB::Table", `{"AttributeDefinitions":[{"AttributeName":"a","AttributeType":"S"}]}`, `{"AttributeDefinitions":[{"AttributeName":"a","AttributeType":"S"},{"AttributeName":"b","AttributeType":"S"}]}`, Update},
		{"an attribute is removed", "AWS::DynamoDB::Table", `{"AttributeDefinitions":[{"AttributeName":"a","AttributeType":"S"}]}`, `{"AttributeDefinitions":[{"AttributeName":"b","AttributeType":"S"}]}`, Update},
		{"an attribute changes its type", "AWS::DynamoDB::Table", `{"AttributeDefinitions":[{"AttributeName":"a","AttributeType":"S"}]}`, `{"AttributeDefinitions":[{"AttributeName":"a","AttributeType":"N"}]}`, Replace},
		{"DurableConfig appears", "AWS::Lambda::Function", `{}`, `{"DurableConfig":{"ExecutionTimeout":1}}`, Replace},
		{"DurableConfig disappears", "AWS::Lambda::Function", `{"DurableConfig":{"ExecutionTimeout":1}}`, `{}`, Replace},
		{"DurableConfig changes", "AWS::Lambda::Function", `{"DurableConfig":{"ExecutionTimeout":1}}`, `{"DurableConfig":{"ExecutionTimeout":2}}`, Update},
		{"another budget name", "AWS::Budgets::Budget", `{"Budget":{"BudgetName":"a","T":1}}`, `{"Budget":{"BudgetName":"b","T":1}}`, Replace},
		{"the same budget name", "AWS::Budgets::Budget", `{"Budget":{"BudgetName":"a","T":1}}`, `{"Budget":{"BudgetName":"a","T":2}}`, Update},
		{"the schema decides without a catalog rule", "AWS::SNS::Topic", `{"FifoTopic":true}`, `{}`, Replace},
		{"a role's path replaces", "AWS::IAM::Role", `{"Path":"/a/"}`, `{"Path":"/b/"}`, Replace},
		{"a REST API is renamed in place", "AWS::ApiGateway::RestApi", `{"Name":"a"}`, `{"Name":"b"}`, Update},
		{"the schema decides for a parameter's type", "AWS::SSM::Parameter", `{"Type":"String"}`, `{"Type":"StringList"}`, Update},
		{"EbsOptimized may replace", "AWS::EC2::Instance", `{"EbsOptimized":true}`, `{"EbsOptimized":false}`, MayReplace},
		{"a nested path that differs", "AWS::EKS::Cluster", `{"KubernetesNetworkConfig":{"IpFamily":"ipv4","ElasticLoadBalancing":{"Enabled":true}}}`, `{"KubernetesNetworkConfig":{"IpFamily":"ipv6","ElasticLoadBalancing":{"Enabled":true}}}`, Replace},
		{"a sibling of a nested path", "AWS::EKS::Cluster", `{"KubernetesNetworkConfig":{"IpFamily":"ipv4","ElasticLoadBalancing":{"Enabled":true}}}`, `{"KubernetesNetworkConfig":{"IpFamily":"ipv4","ElasticLoadBalancing":{"Enabled":false}}}`, Update},
		{"the object around a nested path appears", "AWS::EKS::Cluster", `{}`, `{"KubernetesNetworkConfig":{"IpFamily":"ipv6"}}`, Replace},
		{"a path through * replaces", "AWS::SSMQuickSetup::ConfigurationManager", `{"ConfigurationDefinitions":[{"Type":"a","LocalDeploymentExecutionRoleName":"a"}]}`, `{"ConfigurationDefinitions":[{"Type":"a","LocalDeploymentExecutionRoleName":"b"}]}`, Replace},
		{"an unresolved path may replace", "AWS::EKS::Cluster", `{"KubernetesNetworkConfig":{"IpFamily":"ipv4"}}`, `{"KubernetesNetworkConfig":{"Ref":"P"}}`, MayReplace},
		{"an unresolved create-only value may replace", "AWS::EC2::Subnet", `{"VpcId":"vpc-1"}`, `{"VpcId":{"Ref":"Vpc"}}`, MayReplace},
		{"a layer version is replaced on change", "AWS::Lambda::LayerVersion", `{"Description":"a"}`, `{"Description":"b"}`, Replace},
		{"a task definition is replaced on change", "AWS::ECS::TaskDefinition", `{"Cpu":"256"}`, `{"Cpu":"512"}`, Replace},
		{"a task definition's tags update in place", "AWS::ECS::TaskDefinition", `{"Tags":[{"Key":"a","Value":"1"}]}`, `{"Tags":[{"Key":"a","Value":"2"}]}`, Update},
		{"removing a user pool attribute", "AWS::Cognito::UserPool", `{"Schema":[{"Name":"a"},{"Name":"b"}]}`, `{"Schema":[{"Name":"a"}]}`, Replace},
		{"adding a user pool attribute", "AWS::Cognito::UserPool", `{"Schema":[{"Name":"a"}]}`, `{"Schema":[{"Name":"a"},{"Name":"b"}]}`, Update},
		{"a custom resource's handler decides", "Custom::Thing", `{"ServiceToken":"a"}`, `{"ServiceToken":"b"}`, Update},
		{"an unknown type does not replace", "AWS::Nope::Nope", `{"Name":"a"}`, `{"Name":"b"}`, Update},
	} {
		t.Run(c.rule, func(t *testing.T) {
			p := compute(t, Input{
				Current: recordOf(t, "R", c.typ, c.old),
				Desired: []Resource{{LogicalID: "R", Type: c.typ, Properties: object(t, c.new)}},
			})
			if got := p.Changes[0].Action; got != c.want {
				t.Errorf("%s from %s to %s: got %s, want %s", c.typ, c.old, c.new, got, c.want)
			}
		})
	}
}

func TestDeletionPolicyDefaultsToDeleteOrToSnapshotForDatabases(t *testing.T) {
	for _, c := range []struct{ rule, typ, properties, declared, want string }{
		{"the declared one", "AWS::RDS::DBCluster", `{}`, "Delete", "Delete"},
		{"the default is Delete", "AWS::SQS::Queue", `{}`, "", "Delete"},
		{"a database cluster is snapshotted", "AWS::RDS::DBCluster", `{}`, "", "Snapshot"},
		{"a standalone instance is snapshotted", "AWS::RDS::DBInstance", `{}`, "", "Snapshot"},
		{"a cluster's instance is not snapshotted", "AWS::RDS::DBInstance", `{"DBClusterIdentifier":"c"}`, "", "Delete"},
	} {
		t.Run(c.rule, func(t *testing.T) {
			if got := DeletionPolicy(c.typ, object(t, c.properties), c.declared); got != c.want {
				t.Errorf("got %s", got)
			}
		})
	}
	if got := DeletionPolicy("AWS::RDS::DBInstance", (*value.Object)(nil), ""); got != "Snapshot" {
		t.Errorf("without properties: got %s; want Snapshot", got)
	}
	for policy, want := range map[string]bool{"Retain": true, "RetainExceptOnCreate": true, "Snapshot": false, "Delete": false, "": false} {
		if Keeps(policy) != want {
			t.Errorf("Keeps(%q) = %v; want the opposite", policy, !want)
		}
	}
}

func TestDatabasesBucketsAndLogGroupsAreStateful(t *testing.T) {
	for typ, want := range map[string]bool{
		"AWS::DynamoDB::Table": true, "AWS::S3::Bucket": true, "AWS::Logs::LogGroup": true,
		"AWS::MemoryDB::Cluster": true, "AWS::Timestream::Table": true, "AWS::Redshift::Cluster": true,
		"AWS::SQS::Queue": false, "AWS::Lambda::Function": false, "Custom::Thing": false,
	} {
		if stateful(typ) != want {
			t.Errorf("%s: got %v; want the opposite", typ, !want)
		}
	}
	if !TakesFinalSnapshot("AWS::RDS::DBInstance") || TakesFinalSnapshot("AWS::DynamoDB::Table") {
		t.Error("want final snapshots for RDS instances and not for DynamoDB tables")
	}
}

func TestFinalSnapshotNamesAreValidAndTimestamped(t *testing.T) {
	at := time.Date(2026, 8, 1, 13, 5, 9, 0, time.FixedZone("", 3600))
	for name, test := range map[string]struct{ typ, id, want string }{
		"the id and the time in UTC":            {"AWS::RDS::DBInstance", "shop-db", "shop-db-final-20260801-120509"},
		"other characters become one hyphen":    {"AWS::RDS::DBInstance", "arn:aws::db_1-", "arn-aws-db-1-final-20260801-120509"},
		"it begins with a letter":               {"AWS::RDS::DBInstance", "1db", "s-1db-final-20260801-120509"},
		"at most 255 characters":                {"AWS::RDS::DBInstance", strings.Repeat("a", 300), strings.Repeat("a", 255-22) + "-final-20260801-120509"},
		"at most 50 characters for ElastiCache": {"AWS::ElastiCache::ReplicationGroup", strings.Repeat("a", 40), strings.Repeat("a", 50-22) + "-final-20260801-120509"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := FinalSnapshotName(test.typ, test.id, at); got != test.want {
				t.Errorf("final snapshot name of %s = %s, want %s", test.id, got, test.want)
			}
		})
	}
}

// Changing a table's stream type creates a new stream, which affects its consumers.
func TestChangingATableStreamMayReplaceItsEventSourceMapping(t *testing.T) {
	current := recordOf(t, "Table", "AWS::DynamoDB::Table", `{"StreamSpecification":{"StreamViewType":"KEYS_ONLY"}}`)
	current.Set("Reader", recordOf(t, "Reader", "AWS::Lambda::EventSourceMapping", `{"EventSourceArn":"s"}`).Row("Reader"))
	p := compute(t, Input{Current: current, Desired: []Resource{
		{LogicalID: "Table", Type: "AWS::DynamoDB::Table", Properties: object(t, `{"StreamSpecification":{"StreamViewType":"NEW_IMAGE"}}`)},
		{LogicalID: "Reader", Type: "AWS::Lambda::EventSourceMapping", Properties: object(t, `{"EventSourceArn":"s"}`),
			References: map[string][]Reference{"EventSourceArn": {{LogicalID: "Table", Attribute: "StreamArn"}}}},
	}})
	if got := p.Change("Reader").Action; got != MayReplace {
		t.Errorf("action for the event source mapping: %s; want may-replace", got)
	}
}
