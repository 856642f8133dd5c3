package observed

// UnusableStreamKey answers a create whose KMS key Firehose cannot use. The stream can exist
// afterwards, as CREATING_FAILED. The source has no message.
var UnusableStreamKey = row(Refusal{
	Service: "Firehose", Operation: "CreateDeliveryStream", Status: 400, Code: "InvalidKMSResourceException",
	Message: "The KMS key cannot be used",
	Source:  "cdkd issue 9888",
})
