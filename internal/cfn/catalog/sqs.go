package catalog

func init() {
	register(entries{
		"AWS::SQS::Queue": {
			Name:           Name{Property: "QueueName", Max: 80, FIFO: "FifoQueue"},
			NameLingers:    true,
			IDAttribute:    "QueueUrl",
			CreateDefaults: map[string]string{"FifoQueue": "false"},
			Removals: Removals{
				"ContentBasedDeduplication":     resetTo(`false`, Unverified),
				"DeduplicationScope":            resetTo(`"queue"`, cdkd(8040)).differs(),
				"DelaySeconds":                  resetTo(`0`, Measured),
				"FifoThroughputLimit":           resetTo(`"perQueue"`, cdkd(8040)).differs(),
				"KmsDataKeyReusePeriodSeconds":  resetTo(`300`, Unverified),
				"KmsMasterKeyId":                clearWith(`""`, Unverified),
				"MaximumMessageSize":            resetTo(`1048576`, Measured).differs(),
				"MessageRetentionPeriod":        resetTo(`345600`, Measured),
				"ReceiveMessageWaitTimeSeconds": resetTo(`0`, Measured),
				"RedriveAllowPolicy":            clearWith(`""`, Unverified),
				"RedrivePolicy":                 clearWith(`""`, Unverified),
				"SqsManagedSseEnabled":          resetTo(`true`, cdkd(8040)).differs(),
				"VisibilityTimeout":             resetTo(`30`, Measured),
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
