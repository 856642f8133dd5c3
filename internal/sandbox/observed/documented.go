package observed

const (
	sdkThrottles    = "AWS SDK for Go v2, DefaultThrottleErrorCodes"
	handlerContract = "CloudFormation CLI User Guide, handler error codes"
)

// Any service may answer with one of these codes when it throttles a call.
var (
	_ = row(Refusal{Status: 400, Code: "BandwidthLimitExceeded", Treatment: Retried, Source: sdkThrottles})
	_ = row(Refusal{Status: 400, Code: "EC2ThrottledException", Treatment: Retried, Source: sdkThrottles})
	_ = row(Refusal{Status: 400, Code: "ProvisionedThroughputExceededException", Treatment: Retried, Source: sdkThrottles})
	_ = row(Refusal{Status: 400, Code: "RequestLimitExceeded", Treatment: Retried, Source: sdkThrottles})
	_ = row(Refusal{Status: 400, Code: "RequestThrottled", Treatment: Retried, Source: sdkThrottles})
	_ = row(Refusal{Status: 400, Code: "RequestThrottledException", Treatment: Retried, Source: sdkThrottles})
	_ = row(Refusal{Status: 400, Code: "SlowDown", Treatment: Retried, Source: sdkThrottles})
	_ = row(Refusal{Status: 400, Code: "ThrottledException", Treatment: Retried, Source: sdkThrottles})
	_ = row(Refusal{Status: 400, Code: "Throttling", Treatment: Retried, Source: sdkThrottles})
	_ = row(Refusal{Status: 400, Code: "ThrottlingException", Treatment: Retried, Source: sdkThrottles})
	_ = row(Refusal{Status: 400, Code: "TransactionInProgressException", Treatment: Retried, Source: sdkThrottles})
)

// Any Cloud Control handler may fail with one of these codes.
var (
	_ = row(Refusal{Service: "CloudControl", Operation: "CreateResource", Handler: anyType, Code: "Throttling", Treatment: Retried, Source: handlerContract})
	_ = row(Refusal{Service: "CloudControl", Operation: "CreateResource", Handler: anyType, Code: "ServiceInternalError", Treatment: Retried, Source: handlerContract})
	_ = row(Refusal{Service: "CloudControl", Operation: "CreateResource", Handler: anyType, Code: "NetworkFailure", Treatment: Retried, Source: handlerContract})
	_ = row(Refusal{Service: "CloudControl", Operation: "CreateResource", Handler: anyType, Code: "ServiceTimeout", Treatment: Retried, Source: handlerContract})
	_ = row(Refusal{Service: "CloudControl", Operation: "CreateResource", Handler: anyType, Code: "ResourceConflict", Treatment: Retried, Source: handlerContract})
	_ = row(Refusal{Service: "CloudControl", Operation: "DeleteResource", Handler: anyType, Code: "NotStabilized", Treatment: Retried, Source: handlerContract})
	_ = row(Refusal{Service: "CloudControl", Operation: "CreateResource", Handler: anyType, Code: "AlreadyExists", Treatment: Returned, Source: handlerContract})
	_ = row(Refusal{Service: "CloudControl", Operation: "CreateResource", Handler: anyType, Code: "ServiceLimitExceeded", Treatment: Returned, Source: handlerContract})
	_ = row(Refusal{Service: "CloudControl", Operation: "UpdateResource", Handler: anyType, Code: "NotUpdatable", Treatment: Returned, Source: handlerContract})
)

// The API references list these codes for the operations.
var (
	_ = row(Refusal{Service: "CloudControl", Operation: "UpdateResource", Status: 409, Code: "ConcurrentOperationException", Treatment: Retried, Source: "API"})
	_ = row(Refusal{Service: "WAFV2", Operation: "UpdateWebACL", Status: 400, Code: "WAFOptimisticLockException", Treatment: Retried, Source: "API"})
	_ = row(Refusal{Service: "EFS", Operation: "UpdateFileSystem", Status: 409, Code: "IncorrectFileSystemLifeCycleState", Treatment: Retried, Source: "API"})
	_ = row(Refusal{Service: "EFS", Operation: "DeleteFileSystem", Status: 409, Code: "FileSystemInUse", Treatment: Awaited, Source: "API"})
	_ = row(Refusal{Service: "ElastiCache", Operation: "DeleteReplicationGroup", Status: 400, Code: "InvalidReplicationGroupState", Treatment: Awaited, Source: "API"})
	_ = row(Refusal{Service: "KMS", Operation: "DisableKeyRotation", Status: 400, Code: "DisabledException", Treatment: Retried, Source: "API"})
	_ = row(Refusal{Service: "SFN", Operation: "UpdateStateMachine", Status: 400, Code: "ConflictException", Treatment: Retried, Source: "API"})
	_ = row(Refusal{Service: "SNS", Operation: "TagResource", Status: 400, Code: "ConcurrentAccess", Treatment: Retried, Source: "API"})
	_ = row(Refusal{Service: "Application Auto Scaling", Operation: "RegisterScalableTarget", Status: 400, Code: "ConcurrentUpdateException", Treatment: Retried, Source: "API"})
	_ = row(Refusal{Service: "CloudTrail", Operation: "CreateTrail", Status: 400, Code: "InsufficientS3BucketPolicyException", Treatment: Retried, Source: "API"})
)

// These responses were recorded.
var (
	_ = row(Refusal{
		Service: "CloudControl", Operation: "CreateResource", Status: 400, Code: "ValidationException",
		Message:   "Model validation failed (#/BucketName: expected type: String, found: Boolean)",
		Treatment: Returned, Source: "recorded",
	})
	_ = row(Refusal{
		Service: "Lambda", Operation: "AddPermission", Status: 400, Code: "InvalidParameterValueException",
		Message:   "The provided principal was invalid. Please check the principal and try again.",
		Treatment: Retried, Source: "recorded",
	})
	_ = row(Refusal{
		Service: "S3", Operation: "PutBucketNotificationConfiguration", Status: 400, Code: "InvalidArgument",
		Message:   "Unable to validate the following destination configurations",
		Treatment: Retried, Source: "recorded",
	})
)
