package catalog

import (
	"slices"
	"strings"
)

// vanishing lists, by type, the structures and lists for which AWS has no default. Other cleared
// properties, such as a bucket's encryption, get one, which may equal the value that was removed.
var vanishing = map[string]string{
	"AWS::ApiGateway::RestApi":   "Policy",
	"AWS::ApiGateway::Stage":     "AccessLogSetting CanarySetting Variables",
	"AWS::ApiGateway::UsagePlan": "ApiStages Quota Throttle",
	"AWS::ApiGatewayV2::Api":     "CorsConfiguration",
	"AWS::ApiGatewayV2::Stage":   "AccessLogSettings RouteSettings StageVariables",
	"AWS::CodeBuild::Project":    "Triggers VpcConfig",
	"AWS::DynamoDB::GlobalTable": "GlobalSecondaryIndexes StreamSpecification WriteOnDemandThroughputSettings",
	"AWS::DynamoDB::Table":       "GlobalSecondaryIndexes KinesisStreamSpecification OnDemandThroughput ResourcePolicy StreamSpecification",
	"AWS::ECR::Repository":       "LifecyclePolicy RepositoryPolicyText",
	"AWS::EFS::FileSystem":       "FileSystemPolicy LifecyclePolicies",
	"AWS::Events::EventBus":      "DeadLetterConfig Policy",
	"AWS::Events::Rule":          "EventPattern Targets",
	"AWS::Kinesis::Stream":       "StreamEncryption",
	"AWS::Lambda::Function":      "DeadLetterConfig Environment FileSystemConfigs ImageConfig Layers VpcConfig",
	"AWS::Lambda::Url":           "Cors",
	"AWS::Logs::LogGroup":        "DataProtectionPolicy FieldIndexPolicies ResourcePolicyDocument",
	"AWS::S3::Bucket": "AnalyticsConfigurations CorsConfiguration IntelligentTieringConfigurations InventoryConfigurations LifecycleConfiguration " +
		"LoggingConfiguration MetricsConfigurations NotificationConfiguration ReplicationConfiguration WebsiteConfiguration",
	"AWS::SNS::Subscription": "FilterPolicy RedrivePolicy",
	"AWS::SNS::Topic":        "DataProtectionPolicy DeliveryStatusLogging",
	"AWS::SQS::Queue":        "RedriveAllowPolicy RedrivePolicy",
}

// Vanishes reports whether AWS is known to return nothing for a top-level property once it is cleared.
func Vanishes(typ, property string) bool {
	return slices.Contains(strings.Fields(vanishing[typ]), property)
}
