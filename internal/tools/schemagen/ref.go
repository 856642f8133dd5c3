package main

// refProperty names the property that Ref returns, for types where @aws-cdk/aws-service-spec omits
// it or is wrong.
//
// For a type that has always been in the CloudFormation registry, Ref returns the whole primary
// identifier, even where the documentation says otherwise. Some older types kept their original Ref
// value when AWS moved them to the registry.
var refProperty = map[string]string{
	// These entries come from physical IDs that CloudFormation reported.
	"AWS::ApplicationAutoScaling::ScalingPolicy":   "Arn",
	"AWS::AutoScaling::LifecycleHook":              "LifecycleHookName",
	"AWS::AutoScaling::ScheduledAction":            "ScheduledActionName",
	"AWS::EC2::ClientVpnTargetNetworkAssociation":  "AssociationId",
	"AWS::EC2::VPCCidrBlock":                       "Id",
	"AWS::ElasticBeanstalk::ConfigurationTemplate": "TemplateName",
	"AWS::Glue::Connection":                        "Name",
	"AWS::GuardDuty::Filter":                       "Name",
	"AWS::Lambda::Permission":                      "Id",
	"AWS::Logs::MetricFilter":                      "FilterName",
	"AWS::SES::ReceiptRule":                        "RuleName",

	// These entries come from the CloudFormation Template Reference.
	"AWS::GuardDuty::IPSet":                       "Id",
	"AWS::GuardDuty::Master":                      "MasterId",
	"AWS::GuardDuty::Member":                      "MemberId",
	"AWS::GuardDuty::ThreatIntelSet":              "Id",
	"AWS::SecretsManager::ResourcePolicy":         "Id", // Id is always the ARN, while SecretId may be a name
	"AWS::SecretsManager::SecretTargetAttachment": "Id",

	// These entries are inferred. Each is the part of the identifier that names the resource itself
	// and not its parent.
	"AWS::EMR::InstanceFleetConfig":             "InstanceFleetId",
	"AWS::EMR::InstanceGroupConfig":             "InstanceGroupId",
	"AWS::ElastiCache::User":                    "UserId", // not UserName, which need not be unique
	"AWS::ElasticBeanstalk::ApplicationVersion": "Id",
}
