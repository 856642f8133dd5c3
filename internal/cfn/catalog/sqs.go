package catalog

func init() {
	register(entries{
		"AWS::SQS::Queue": {
			Name:           Name{Property: "QueueName", Max: 80, FIFO: "FifoQueue"},
			NameLingers:    true,
			IDAttribute:    "QueueUrl",
			CreateDefaults: map[string]string{"FifoQueue": "false"},
			Removals: Removals{
				"ContentBasedDeduplication":     resetTo(`false`, cdkd(8040)),
				"DeduplicationScope":            resetTo(`"queue"`, cdkd(8040)).differs(),
				"DelaySeconds":                  resetTo(`0`, cdkd(8040)),
				"FifoThroughputLimit":           resetTo(`"perQueue"`, cdkd(8040)).differs(),
				"KmsDataKeyReusePeriodSeconds":  resetTo(`300`, cdkd(8040)),
				"KmsMasterKeyId":                clearWith(`""`, cdkd(8040)),
				"MaximumMessageSize":            resetTo(`1048576`, cdkd(8040)),
				"MessageRetentionPeriod":        resetTo(`345600`, cdkd(8040)),
				"ReceiveMessageWaitTimeSeconds": resetTo(`0`, cdkd(8040)),
				"RedriveAllowPolicy":            clearWith(`""`, cdkd(8040)),
				"RedrivePolicy":                 clearWith(`""`, cdkd(8040)),
				"SqsManagedSseEnabled":          resetTo(`true`, cdkd(8040)).differs(),
				"VisibilityTimeout":             resetTo(`30`, cdkd(8040)),
			},
			Data:        Replaceable,
			Retention:   Retention{Property: "MessageRetentionPeriod", Default: 345600},
			Replacement: Replacement{Always: []string{"QueueName", "FifoQueue"}},
			ID:          QueueURL,
			Harmless:    []string{"DelaySeconds", "MaximumMessageSize", "ReceiveMessageWaitTimeSeconds", "VisibilityTimeout"},

			Alternatives: []string{"KmsDataKeyReusePeriodSeconds", "KmsMasterKeyId", "SqsManagedSseEnabled"},
		},
		"AWS::SQS::QueuePolicy": {
			Slot:     Slot{ID: []string{"Queues"}},
			Resend:   "the request overwrites the queue's only policy",
			Part:     true,
			Spread:   Spread{Targets: []string{"Queues"}},
			Handover: Overwrite,
		},
	})
}
