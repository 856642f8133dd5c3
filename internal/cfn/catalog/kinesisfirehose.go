package catalog

func init() {
	register(entries{
		"AWS::KinesisFirehose::DeliveryStream": {
			Name:           Name{Property: "DeliveryStreamName", Max: 64},
			ARN:            ARN{Service: "firehose", Prefix: "deliverystream/"},
			CreateDefaults: map[string]string{"DeliveryStreamType": "DirectPut"},
			Removals: Removals{
				"*": omitted(Handler),
				"DeliveryStreamEncryptionConfigurationInput":           cleared(Handler),
				"ExtendedS3DestinationConfiguration.ErrorOutputPrefix": clearWith(`""`, Measured).differs(),
				"ExtendedS3DestinationConfiguration.Prefix":            clearWith(`""`, Measured).differs(),
			},
		},
	})
}
