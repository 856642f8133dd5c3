package observed

// The product has rules for these refusals, but nobody noted where they were seen. Each row has only the text
// that its rule matches, so it shows that the rule applies, and not that AWS answers so. Replace a row
// when you find a source, and add none.
var (
	_ = row(Refusal{Status: 400, Code: "UnsupportedCertificate", Treatment: Retried, Source: unsourced})
	_ = row(Refusal{Status: 400, Code: "NonExistent", Treatment: Retried, Source: unsourced})
	_ = row(Refusal{Status: 400, Code: "Nonexistent", Treatment: Retried, Source: unsourced})
	_ = row(Refusal{
		Status: 400, Code: unknownCode,
		Message:   "CloudWatch Logs role ARN must be set",
		Treatment: Retried, Source: unsourced,
	})
	_ = row(Refusal{
		Status: 400, Code: unknownCode,
		Message:   "not authorized to create managed-rule",
		Treatment: Retried, Source: unsourced,
	})
	_ = row(Refusal{
		Status: 400, Code: unknownCode,
		Message:   "Access Denied for bucket",
		Treatment: Retried, Source: unsourced,
	})
	_ = row(Refusal{
		Status: 400, Code: unknownCode,
		Message:   "Secrets Manager cannot invoke the specified Lambda function",
		Treatment: Retried, Source: unsourced,
	})
	_ = row(Refusal{
		Status: 400, Code: "Conflict",
		Message:   "concurrent",
		Treatment: Retried, Source: unsourced,
	})
	_ = row(Refusal{
		Service: "API Gateway", Operation: "UpdateRestApi", Status: 400, Code: "BadRequestException",
		Message:   "already an update in progress",
		Treatment: Awaited, Source: unsourced,
	})
	_ = row(Refusal{
		Service: "API Gateway", Operation: "UpdateRestApi", Status: 400, Code: "BadRequestException",
		Message:   "endpoint type update is still in progress",
		Treatment: Awaited, Source: unsourced,
	})
	_ = row(Refusal{Service: "ApiGatewayV2", Status: 429, Code: "TooManyRequestsException", Treatment: Awaited, Source: unsourced})
	_ = row(Refusal{Service: "Firehose", Status: 400, Code: "ResourceInUseException", Treatment: Awaited, Source: unsourced})
	_ = row(Refusal{
		Service: "Kinesis", Status: 400, Code: "ResourceInUseException",
		Message:   "already exists",
		Treatment: Returned, Source: unsourced,
	})
	_ = row(Refusal{
		Service: "Kinesis", Status: 400, Code: "LimitExceededException",
		Message:   "concurrent",
		Treatment: Awaited, Source: unsourced,
	})
	_ = row(Refusal{
		Service: "RDS", Operation: "DeleteDBCluster", Status: 400, Code: "InvalidDBClusterStateFault",
		Message:   "stopped",
		Treatment: Returned, Source: unsourced,
	})
	_ = row(Refusal{
		Service: "RDS", Operation: "DeleteDBCluster", Status: 400, Code: "InvalidDBClusterStateFault",
		Message:   "protection",
		Treatment: Returned, Source: unsourced,
	})
	_ = row(Refusal{
		Service: "RDS", Operation: "DeleteDBCluster", Status: 400, Code: "InvalidDBClusterStateFault",
		Message:   "non-deleting state",
		Treatment: Returned, Source: unsourced,
	})
	_ = row(Refusal{
		Service: "S3", Operation: "PutBucketPolicy", Status: 403, Code: "AccessDenied",
		Message:   "BlockPublicPolicy",
		Treatment: Retried, Source: unsourced,
	})
)
