package awssdk

import (
	"fmt"
	"testing"
)

func TestTagUpdatesKeepUndeclaredAndAWSReservedTags(t *testing.T) {
	const live = `<Tagging><TagSet><Tag><Key>aws:cloudformation:stack-name</Key><Value>S</Value></Tag>
		<Tag><Key>foreign</Key><Value>1</Value></Tag><Tag><Key>old</Key><Value>1</Value></Tag></TagSet></Tagging>`
	runAPICases(t, map[string]apiCase{
		"a bucket keeps undeclared tags": {typ: "S3::Bucket", old: `{"Tags": {"old": "1"}}`, new: `{}`, responses: responses{"GetBucketTagging": {live}},
			calls: "GetBucketTagging PutBucketTagging", sent: []string{"aws:cloudformation:stack-name", "foreign"}, notSent: []string{">old<"}},
		"a bucket with ABAC": {typ: "S3::Bucket", old: `{"AbacStatus": "Enabled", "Tags": {"old": "1"}}`, new: `{"AbacStatus": "Enabled", "Tags": {"new": "1"}}`,
			responses: responses{"GetBucketTagging": {live}},
			calls:     "GetBucketTagging UntagResource TagResource", sent: []string{"arn:aws:s3:::res?tagKeys=old", "<Key>new<"}, notSent: []string{"foreign"}},
		"a bucket that kept ABAC": {typ: "S3::Bucket", old: `{"Tags": {"old": "1"}}`, new: `{"Tags": {"new": "1"}}`,
			responses: responses{"GetBucketTagging": {live}, "PutBucketTagging": {"!BadRequest: This S3 general purpose bucket has attribute-based access control (ABAC) enabled."}},
			calls:     "GetBucketTagging PutBucketTagging UntagResource TagResource", sent: []string{"arn:aws:s3:::res?tagKeys=old"}},
		"aws: tags in state are not removed": {typ: "SQS::Queue", old: `{"Tags": {"aws:cloudformation:stack-name": "S", "old": "1"}}`, new: `{}`,
			calls: "UntagQueue", sent: []string{`"TagKeys":["old"]`}},
	})
}

// The cases cover MFA settings, properties removed from a group, and the deletion of a domain.
func TestCognitoChangesSendTheExpectedAPICalls(t *testing.T) {
	const group = `{"UserPoolId": "p", "GroupName": "g"%s}`
	runAPICases(t, map[string]apiCase{
		"passkeys without MFA": {typ: "Cognito::UserPool", new: `{"WebAuthnRelyingPartyID": "example.com"}`, responses: responses{"CreateUserPool": {`{"UserPool": {"Id": "p"}}`}},
			calls: "CreateUserPool SetUserPoolMfaConfig", sent: []string{`"OFF"`, "example.com"}, notSent: []string{"SoftwareToken"}},
		"MFA turned off": {typ: "Cognito::UserPool", old: `{"MfaConfiguration": "ON", "EnabledMfas": ["SOFTWARE_TOKEN_MFA"]}`, new: `{"MfaConfiguration": "OFF", "EmailAuthenticationSubject": "s"}`,
			calls: "DescribeUserPool UpdateUserPool SetUserPoolMfaConfig", notSent: []string{"SoftwareToken", "EmailMfa"}},
		"SMS is the default factor": {typ: "Cognito::UserPool", old: `{}`, new: `{"MfaConfiguration": "ON", "SmsConfiguration": {"SnsCallerArn": "r"}, "WebAuthnRelyingPartyID": "example.com"}`,
			calls: "DescribeUserPool UpdateUserPool SetUserPoolMfaConfig", sent: []string{"SmsMfaConfiguration"}},
		"a group's removed values": {typ: "Cognito::UserPoolGroup", id: "p|g", old: fmt.Sprintf(group, `, "Precedence": 50, "RoleArn": "r"`), new: fmt.Sprintf(group, ""),
			responses: responses{"GetGroup": {`{"Group": {"Precedence": 50}}`}},
			calls:     "UpdateGroup GetGroup", notSent: []string{"Precedence", "RoleArn"}, notice: "Precedence is still 50"},
		"a domain that is already deleted": {typ: "Cognito::UserPoolDomain", id: "p|d", old: `{}`,
			responses: responses{"DeleteUserPoolDomain": {"!InvalidParameterException: No such domain or user pool exists."}}, calls: "DeleteUserPoolDomain"},
		"a domain's delete is awaited": {typ: "Cognito::UserPoolDomain", id: "p|d", old: `{}`,
			responses: responses{"DescribeUserPoolDomain": {`{"DomainDescription": {"UserPoolId": "p", "Status": "DELETING"}}`, ""}}, calls: "DeleteUserPoolDomain DescribeUserPoolDomain"},
	})
}

// Changes that are invalid or have no effect are not sent, and a failed status is reported as an
// error.
func TestDynamoDBTableChangesSendTheExpectedAPICalls(t *testing.T) {
	const (
		ttl         = `{"TimeToLiveSpecification": {"Enabled": true, "AttributeName": %q}, "TableClass": %q}`
		capacity    = `"ProvisionedThroughput": {"ReadCapacityUnits": 1, "WriteCapacityUnits": 1}`
		limits      = `{"BillingMode": "PAY_PER_REQUEST", "OnDemandThroughput": {"MaxReadRequestUnits": 5%s}}`
		streaming   = `{"KinesisStreamSpecification": {"StreamArn": %q}}`
		destination = `{"KinesisDataStreamDestinations": [{"StreamArn": %q, "DestinationStatus": %q}]}`
	)
	active := func() responses { return responses{"DescribeTable": {activeTable}, "UpdateTable": {activeTable}} }
	having := func(members string) responses {
		return responses{"DescribeTable": {`{"Table": {"TableStatus": "ACTIVE", ` + members + `}}`}, "UpdateTable": {activeTable}}
	}
	const (
		limited = `"BillingModeSummary": {"BillingMode": "PAY_PER_REQUEST"}, "OnDemandThroughput": {"MaxReadRequestUnits": 5, "MaxWriteRequestUnits": 5}`
		keyed   = `"SSEDescription": {"Status": "ENABLED", "KMSMasterKeyArn": "arn:aws:kms:eu-west-1:123456789012:key/1"}`
		warming = `"WarmThroughput": {"ReadUnitsPerSecond": 12000, "Status": "UPDATING"}`
		warm    = `{"WarmThroughput": {"ReadUnitsPerSecond": %d}}`
		index   = `{"IndexName": "i", "KeySchema": [{"AttributeName": "a", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}, "IndexStatus": "ACTIVE"}`
		indexed = `"AttributeDefinitions": [{"AttributeName": "a", "AttributeType": %q}], "GlobalSecondaryIndexes": [` + index + `]`
	)
	runAPICases(t, map[string]apiCase{
		"the managed key replaces one that was set by hand": {typ: "DynamoDB::Table", old: `{}`, new: `{"SSESpecification": {"SSEEnabled": true}}`, responses: having(keyed),
			calls: "DescribeTable UpdateTable DescribeTable"},
		"the current key, by its ID": {typ: "DynamoDB::Table", old: `{}`, new: `{"SSESpecification": {"SSEEnabled": true, "KMSMasterKeyId": "1"}}`, responses: having(keyed),
			calls: "DescribeTable"},
		"warm throughput that is changing is unknown": {typ: "DynamoDB::Table", old: `{}`, new: fmt.Sprintf(warm, 12000), responses: having(warming),
			calls: "DescribeTable UpdateTable DescribeTable"},
		"an existing index on another type of key": {typ: "DynamoDB::Table", old: `{}`, new: `{` + fmt.Sprintf(indexed, "S") + `}`, responses: having(fmt.Sprintf(indexed, "N")),
			calls: "DescribeTable", err: "already has an index i"},
		"a renamed TTL attribute fails before any call": {typ: "DynamoDB::Table", old: fmt.Sprintf(ttl, "a", "STANDARD"), new: fmt.Sprintf(ttl, "b", "STANDARD_INFREQUENT_ACCESS"), err: "two deploys"},
		"explicit defaults": {typ: "DynamoDB::Table", old: `{` + capacity + `}`, responses: active(), calls: "DescribeTable",
			new: `{"SSESpecification": {"SSEEnabled": false}, "BillingMode": "PROVISIONED", "TableClass": "STANDARD", "DeletionProtectionEnabled": false, ` + capacity + `}`},
		"one limit removed": {typ: "DynamoDB::Table", old: fmt.Sprintf(limits, `, "MaxWriteRequestUnits": 5`), new: fmt.Sprintf(limits, ""), responses: having(limited),
			calls: "DescribeTable UpdateTable DescribeTable", sent: []string{`{"MaxReadRequestUnits":5,"MaxWriteRequestUnits":-1}`}},
		"no limits with provisioned billing": {typ: "DynamoDB::Table", old: fmt.Sprintf(limits, ""), new: `{` + capacity + `}`, responses: having(limited),
			calls: "DescribeTable UpdateTable DescribeTable", notSent: []string{"OnDemandThroughput"}},
		"an inaccessible key": {typ: "DynamoDB::Table", new: `{` + tableKeys + `}`, calls: "CreateTable DescribeTable", err: "INACCESSIBLE",
			responses: responses{"CreateTable": {activeTable}, "DescribeTable": {`{"Table": {"TableStatus": "INACCESSIBLE_ENCRYPTION_CREDENTIALS"}}`, activeTable}}},
		"another Kinesis destination": {typ: "DynamoDB::Table", old: fmt.Sprintf(streaming, "a"), new: fmt.Sprintf(streaming, "b"),
			responses: responses{
				"DisableKinesisStreamingDestination":  {`{"DestinationStatus": "DISABLING"}`},
				"EnableKinesisStreamingDestination":   {`{"DestinationStatus": "ENABLING"}`},
				"DescribeKinesisStreamingDestination": {fmt.Sprintf(destination, "a", "DISABLING"), fmt.Sprintf(destination, "b", "ENABLE_FAILED")},
			},
			calls: "DisableKinesisStreamingDestination DescribeKinesisStreamingDestination EnableKinesisStreamingDestination DescribeKinesisStreamingDestination", err: "ENABLE_FAILED"},
		"a denied wait leaves no table without a Kinesis destination": {typ: "DynamoDB::Table", old: fmt.Sprintf(streaming, "a"), new: fmt.Sprintf(streaming, "b"),
			responses: responses{
				"DisableKinesisStreamingDestination":  {`{"DestinationStatus": "DISABLING"}`},
				"EnableKinesisStreamingDestination":   {`{"DestinationStatus": "ENABLING"}`},
				"DescribeKinesisStreamingDestination": {"!AccessDeniedException", "!AccessDeniedException"},
			},
			calls: "DisableKinesisStreamingDestination DescribeKinesisStreamingDestination EnableKinesisStreamingDestination DescribeKinesisStreamingDestination"},
	})
}

func TestStateMachineSubstitutionsAreAppliedBeforeParsing(t *testing.T) {
	file := func(content, want string) apiCase {
		return apiCase{typ: "StepFunctions::StateMachine", old: `{}`, new: `{"DefinitionS3Location": {"Bucket": "b", "Key": "k"}, "DefinitionSubstitutions": {"S": 5}}`,
			responses: responses{"GetObject": {content}}, calls: "GetObject UpdateStateMachine", sent: []string{fmt.Sprintf("%q", want)}}
	}
	runAPICases(t, map[string]apiCase{
		"JSON":                  file(`{"Seconds": ${S}}`, `{"Seconds": 5}`),
		"YAML":                  file("Seconds: ${S}\nVersion: 2012-10-17\n", `{"Seconds":5,"Version":"2012-10-17"}`),
		"YAML saved on Windows": file("\ufeffSeconds: ${S}\r\n", `{"Seconds":5}`),
	})
}

func TestLambdaChangesSendTheExpectedAPICalls(t *testing.T) {
	runAPICases(t, map[string]apiCase{
		"self-managed Kafka": {typ: "Lambda::EventSourceMapping", new: `{"FunctionName": "f", "SelfManagedEventSource": {"Endpoints": {"KafkaBootstrapServers": ["k:9092"]}}}`,
			responses: responses{"CreateEventSourceMapping": {`{"UUID": "u"}`}}, calls: "CreateEventSourceMapping", sent: []string{`{"KAFKA_BOOTSTRAP_SERVERS":["k:9092"]}`}},
		"a mapping's delete is awaited": {typ: "Lambda::EventSourceMapping", old: `{}`,
			responses: responses{"GetEventSourceMapping": {`{"State": "Deleting"}`, "!ResourceNotFoundException"}}, calls: "DeleteEventSourceMapping GetEventSourceMapping"},
		"emptied objects are reset": {typ: "Lambda::Function",
			old:       `{"Environment": {"Variables": {"A": "1"}}, "VpcConfig": {"SubnetIds": ["s"], "Ipv6AllowedForDualStack": true}, "LoggingConfig": {"LogFormat": "JSON"}}`,
			new:       `{"Environment": {}, "VpcConfig": {}, "LoggingConfig": {"LogGroup": "g"}}`,
			responses: responses{"GetFunction": {updatedFunction}}, calls: "UpdateFunctionConfiguration GetFunction",
			sent: []string{`"Variables":{}`, `"SubnetIds":[]`, `"Ipv6AllowedForDualStack":false`, `"LogFormat":"Text"`}},
	})
}

// Some services need additions before removals, and others need the reverse.
func TestAddAndRemoveCallsAreSentInTheOrderThatAWSRequires(t *testing.T) {
	const targets = `{"Targets": [{"Id": %q, "Arn": "a"}]}`
	runAPICases(t, map[string]apiCase{
		"an authorizer's only pool": {typ: "ApiGateway::Authorizer", old: `{"RestApiId": "a", "ProviderARNs": ["old"]}`, new: `{"RestApiId": "a", "ProviderARNs": ["new"]}`,
			calls: "UpdateAuthorizer", sent: []string{`"value":"new"},{"op":"remove"`}},
		"a rule's targets":  {typ: "Events::Rule", old: fmt.Sprintf(targets, "old"), new: fmt.Sprintf(targets, "new"), calls: "RemoveTargets PutTargets"},
		"a role's policies": {typ: "IAM::Role", old: `{"ManagedPolicyArns": ["old"]}`, new: `{"ManagedPolicyArns": ["new"]}`, calls: "AttachRolePolicy DetachRolePolicy"},
		"a role at its quota": {typ: "IAM::Role", old: `{"ManagedPolicyArns": ["old"]}`, new: `{"ManagedPolicyArns": ["new"]}`,
			responses: responses{"AttachRolePolicy": failing(1, "LimitExceeded: Cannot exceed quota for PoliciesPerRole: 10", "")}, calls: "AttachRolePolicy DetachRolePolicy AttachRolePolicy"},
	})
}

func TestLogGroupPolicyChangeSendsCurrentRevisionID(t *testing.T) {
	change := func(new, call string) apiCase {
		return apiCase{typ: "Logs::LogGroup", old: `{"ResourcePolicyDocument": {"Id": "a"}}`, new: new,
			responses: responses{"DescribeResourcePolicies": {`{"resourcePolicies": [{"revisionId": "7"}]}`}},
			calls:     "DescribeResourcePolicies " + call, sent: []string{`"expectedRevisionId":"7"`}}
	}
	runAPICases(t, map[string]apiCase{
		"changed": change(`{"ResourcePolicyDocument": {"Id": "b"}}`, "PutResourcePolicy"),
		"removed": change(`{}`, "DeleteResourcePolicy"),
	})
}

func TestEventBridgeUpdatesSendTheExpectedAPICalls(t *testing.T) {
	runAPICases(t, map[string]apiCase{
		"a failed entry is retried": {typ: "Events::Rule", old: `{}`, new: `{"Targets": [{"Id": "t", "Arn": "a"}]}`,
			responses: responses{"PutTargets": {`{"FailedEntries": [{"ErrorCode": "ConcurrentModificationException"}]}`, ""}}, calls: "PutTargets"},
		"removed logging is turned off": {typ: "Events::EventBus", old: `{"LogConfig": {"Level": "TRACE"}}`, new: `{}`, calls: "UpdateEventBus", sent: []string{`"Level":"OFF"`}},
	})
}

// Declaring a stream's default values changes nothing. A Firehose update fails if encryption cannot
// be enabled.
func TestKinesisUpdatesSendTheExpectedAPICalls(t *testing.T) {
	const deletingFailed = `{"DeliveryStreamDescription": {"DeliveryStreamStatus": "DELETING_FAILED"}}`
	runAPICases(t, map[string]apiCase{
		"explicit defaults": {typ: "Kinesis::Stream", old: `{}`, new: `{"ShardCount": 1, "StreamModeDetails": {"StreamMode": "PROVISIONED"}}`,
			responses: responses{"DescribeStreamSummary": {`{"StreamDescriptionSummary": {"StreamStatus": "ACTIVE", "OpenShardCount": 1}}`}}, calls: "DescribeStreamSummary"},
		"encryption that fails later": {typ: "KinesisFirehose::DeliveryStream", old: `{}`, new: `{"DeliveryStreamEncryptionConfigurationInput": {"KeyType": "AWS_OWNED_CMK"}}`,
			responses: responses{"DescribeDeliveryStream": {`{"DeliveryStreamDescription": {"DeliveryStreamEncryptionConfiguration": {"Status": "ENABLING_FAILED"}}}`}},
			calls:     "StartDeliveryStreamEncryption DescribeDeliveryStream", err: "ENABLING_FAILED"},
		"the failure of an earlier delete": {typ: "KinesisFirehose::DeliveryStream", old: `{}`,
			responses: responses{"DescribeDeliveryStream": {deletingFailed, deletingFailed, "!ResourceNotFoundException"}},
			calls:     "DeleteDeliveryStream DescribeDeliveryStream"},
		"a delete that fails": {typ: "KinesisFirehose::DeliveryStream", old: `{}`, responses: responses{"DescribeDeliveryStream": {deletingFailed}},
			calls: "DeleteDeliveryStream DescribeDeliveryStream", err: "DELETING_FAILED"},
	})
}

// KMS can still report a key as disabled just after it was enabled, and rejects the deletion of a
// key that is already pending deletion.
func TestKMSOperationsTolerateHarmlessKeyStateErrors(t *testing.T) {
	runAPICases(t, map[string]apiCase{
		"rotation of a key that was just enabled": {typ: "KMS::Key", old: `{"Enabled": false}`, new: `{"EnableKeyRotation": true}`,
			responses: responses{"EnableKeyRotation": failing(2, "DisabledException", "")}, calls: "EnableKey EnableKeyRotation"},
		"a primary key that is already scheduled for deletion": {typ: "KMS::Key", old: `{}`, calls: "ScheduleKeyDeletion DescribeKey",
			responses: responses{"ScheduleKeyDeletion": {"!KMSInvalidStateException"}, "DescribeKey": {`{"KeyMetadata": {"KeyState": "PendingReplicaDeletion"}}`}}},
	})
}

func TestUpdateSendsWhatAWSRequiresWithAChangedSetting(t *testing.T) {
	const plain = `{"DefinitionString": "{}"}`
	const encrypted = `{"DefinitionString": "{}", "EncryptionConfiguration": {"Type": "CUSTOMER_MANAGED_KMS_KEY", "KmsKeyId": "k"}}`
	runAPICases(t, map[string]apiCase{
		"a key is added":   {typ: "StepFunctions::StateMachine", old: plain, new: encrypted, calls: "UpdateStateMachine", sent: []string{`"definition":"{}"`, `"kmsKeyId":"k"`}},
		"a key is removed": {typ: "StepFunctions::StateMachine", old: encrypted, new: plain, calls: "UpdateStateMachine", sent: []string{`"definition":"{}"`, "AWS_OWNED_KEY"}},
		"only a log level": {typ: "Events::EventBus", old: `{}`, new: `{"LogConfig": {"Level": "INFO"}}`, calls: "UpdateEventBus", sent: []string{`"Level":"INFO"`, `"IncludeDetail":"NONE"`}},
		"only log detail":  {typ: "Events::EventBus", old: `{}`, new: `{"LogConfig": {"IncludeDetail": "FULL"}}`, calls: "UpdateEventBus", sent: []string{`"Level":"OFF"`, `"IncludeDetail":"FULL"`}},
	})
}
