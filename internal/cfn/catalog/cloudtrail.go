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
				"AdvancedEventSelectors":    cleared(cdkd(8040)),
				"AggregationConfigurations": cleared(cdkd(8040)),
				"CloudWatchLogsLogGroupArn": clearWith(`""`, Measured).differs(),
				"CloudWatchLogsRoleArn":     clearWith(`""`, Measured).differs(),
				"EnableLogFileValidation":   keptOr(`false`, cdkd(8040)).inDeploy(Reset),
				"EventSelectors":            cleared(cdkd(8040)),
				// True is the API's default. CloudFormation sends false, so false stays. So does true,
				// because false would stop the logging of global service events.
				"IncludeGlobalServiceEvents": keptOr(`true`, cdkd(8040)).differs(),
				"InsightSelectors":           cleared(cdkd(8040)),
				"IsMultiRegionTrail":         keptOr(`false`, cdkd(8040)).inDeploy(Reset),
				"IsOrganizationTrail":        keptOr(`false`, Unverified),
				"KMSKeyId":                   clearWith(`""`, cdkd(8040)),
				"S3KeyPrefix":                clearWith(`""`, cdkd(8040)),
				"SnsTopicName":               clearWith(`""`, cdkd(8040)),
			},
		},
	})
}
