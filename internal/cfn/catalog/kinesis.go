package catalog

func init() {
	register(entries{
		"AWS::Kinesis::Stream": {
			Name: Name{Property: "Name", Max: 128},
			ARN:  ARN{Service: "kinesis", Prefix: "stream/"},
			Removals: Removals{
				"DesiredShardLevelMetrics": cleared(cdkd(8040)).differs(),
				"MaxRecordSizeInKiB":       resetTo(`1024`, cdkd(8040)),
				"RetentionPeriodHours":     keptOr(`24`, cdkd(8040)),
				"ShardCount":               clearWith(`1`, Unverified),
				"StreamEncryption":         cleared(Documented),
				"StreamModeDetails":        resetTo(`{"StreamMode": "PROVISIONED"}`, Unverified),
				"WarmThroughputMiBps":      resetTo(`0`, Unverified),
			},
			Data:        Durable,
			Retention:   Retention{Property: "RetentionPeriodHours", Default: 24},
			Replacement: Replacement{Always: []string{"Name"}},
		},
		"AWS::Kinesis::StreamConsumer": {
			Replacement: Replacement{AllExcept: []string{"Tags"}},
		},
	})
}
