package catalog

func init() {
	register(entries{
		"AWS::SNS::Subscription": {
			Keys:      []Key{{Property: "Endpoint", Scope: []string{"TopicArn", "Protocol"}, Idempotent: true}},
			Resend:    "the same endpoint is not subscribed twice",
			Identical: Identical{Host: Target{"AWS::SNS::Topic", "TopicArn"}, MayDenyListing: true},
			Part:      true,
			Removals: Removals{
				"DeliveryPolicy":      cleared(Handler),
				"FilterPolicy":        cleared(Documented),
				"FilterPolicyScope":   resetTo(`"MessageAttributes"`, Unverified),
				"RawMessageDelivery":  resetTo(`false`, Handler),
				"RedrivePolicy":       cleared(Handler),
				"Region":              omitted(Unverified),
				"ReplayPolicy":        cleared(cdkd(8040)),
				"SubscriptionRoleArn": cleared(Unverified),
			},
		},
		"AWS::SNS::Topic": {
			Name:              Name{Property: "TopicName", Max: 256, FIFO: "FifoTopic"},
			CreateDefaults:    map[string]string{"FifoTopic": "false"},
			LookupConcurrency: 4,
			Archive:           Archive{Property: "ArchivePolicy", Member: "MessageRetentionPeriod"},
			Removals: Removals{
				"ArchivePolicy":             kept(cdkd(8040)).differs(),
				"ContentBasedDeduplication": resetTo(`false`, Handler),
				"DataProtectionPolicy":      cleared(Handler),
				"DeliveryStatusLogging":     cleared(cdkd(8040)),
				"DisplayName":               cleared(Handler),
				"FifoThroughputScope":       resetTo(`"Topic"`, Unverified),
				"KmsMasterKeyId":            cleared(Handler),
				"SignatureVersion":          resetTo(`"1"`, cdkd(8040)),
				"Subscription":              cleared(Handler),
				"TracingConfig":             resetTo(`"PassThrough"`, cdkd(8040)),
			},
			Replacement: Replacement{Always: []string{"TopicName"}},
			ID:          ARNWithColon,
			NamedARN:    ARN{Service: "sns"},
			Harmless:    []string{"DisplayName"},
		},
		"AWS::SNS::TopicPolicy": {
			Slot:     Slot{ID: []string{"Topics"}},
			Resend:   "the request overwrites the topic's only policy",
			Part:     true,
			Spread:   Spread{Targets: []string{"Topics"}},
			Handover: Overwrite,
		},
	})
}
