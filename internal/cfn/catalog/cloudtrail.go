package catalog

func init() {
	register(entries{
		"AWS::CloudTrail::Dashboard": {
			Protection: Protection{Property: "TerminationProtectionEnabled", Off: `false`},
		},
		"AWS::CloudTrail::EventDataStore": {
			Protection: Protection{Property: "TerminationProtectionEnabled", Off: `false`, OnByDefault: true},
			Data:       Durable,
			Retention:  Retention{Property: "RetentionPeriod", Default: 2557},
		},
		"AWS::CloudTrail::Trail": {
			Keys:             []Key{{Property: "TrailName", IsName: true}},
			ARN:              ARN{Service: "cloudtrail", Prefix: "trail/"},
			SearchProperties: []string{"TrailName"},
			Permissions: []Permission{
				{If: "IsOrganizationTrail", Actions: "iam:CreateServiceLinkedRole iam:GetRole organizations:DescribeOrganization organizations:ListAWSServiceAccessForOrganization"},
			},
			Removals: Removals{
				"AdvancedEventSelectors":    cleared(Unverified),
				"AggregationConfigurations": cleared(Unverified),
				"CloudWatchLogsLogGroupArn": clearWith(`""`, Measured).differs(),
				"CloudWatchLogsRoleArn":     clearWith(`""`, Measured).differs(),
				"EnableLogFileValidation":   keptOr(`false`, Measured).inDeploy(Reset),
				"EventSelectors":            cleared(Measured),
				// True is the API's default. CloudFormation sends false, so false stays. So does true,
				// because false would stop the logging of global service events.
				"IncludeGlobalServiceEvents": keptOr(`true`, Documented),
				"InsightSelectors":           cleared(Unverified),
				"IsMultiRegionTrail":         keptOr(`false`, Measured).inDeploy(Reset),
				"IsOrganizationTrail":        keptOr(`false`, Unverified),
				"KMSKeyId":                   clearWith(`""`, Measured),
				"S3KeyPrefix":                clearWith(`""`, Measured),
				"SnsTopicName":               clearWith(`""`, Measured),
			},
		},
	})
}
