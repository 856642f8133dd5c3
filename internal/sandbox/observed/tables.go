package observed

// A DynamoDB table's settings, indexes or recent changes forbid a request. {1} and {2} stand for details, such
// as an index's name.
var (
	TableCapacityTooLow = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "Value at 'provisionedThroughput' failed to satisfy constraint: Member must have value greater than or equal to 1",
		Treatment: Returned, Source: "ACK 58",
	})
	TableChangeNotAlone = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "One or more parameter values were invalid: {1} modification must be the only operation in the request",
		Treatment: Returned, Source: "ACK 433",
	})
	TableUpdateEmpty = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled or GlobalSecondaryIndexUpdates is required",
		Treatment: Returned, Source: "ACK 15",
	})
	TableLimitsNotAlone = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "One or more parameter values were invalid: OnDemandThroughput can only be combined with BillingMode in an UpdateTable request",
		Treatment: Returned, Source: "ACK 433",
	})
	TableStreamBesideCapacity = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "You cannot modify stream status while updating table IOPS",
		Treatment: Returned, Source: "ACK 433",
	})
	IndexNotFound = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ResourceNotFoundException",
		Message:   "Requested resource not found: Index {1} for table {}",
		Treatment: Retried, Source: "ACK 380",
	})
	IndexBeingDeleted = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ResourceInUseException",
		Message:   "Attempt to change a resource which is still in use: Index is being deleted. Table: {} Index: {1}",
		Treatment: Awaited, Source: "ACK 163",
	})
	IndexExists = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "Attempting to create an index which already exists",
		Treatment: Returned, Source: "ACK 380",
	})
	IndexBeingAllocated = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ResourceInUseException",
		Message:   "Attempt to change a resource which is still in use: Index creation is in resource allocation phase. Table: {} Index: {1}",
		Treatment: Awaited, Source: "ACK 149 and 163",
	})
	IndexBesideOtherChange = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "You cannot create an index while changing the table's IOPS or stream",
		Treatment: Returned, Source: "ACK 174",
	})
	TableCapacityWhileIndexIsCreated = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ResourceInUseException",
		Message:   "Attempt to change a resource which is still in use: Can't change table IOPS when an index is being created. Table: {}",
		Treatment: Awaited, Source: "ACK 163 and 458",
	})
	TableCapacityWhileIndexIsDeleted = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ResourceInUseException",
		Message:   "Attempt to change a resource which is still in use: Can't change table IOPS when an index is being deleted. Table: {}",
		Treatment: Awaited, Source: "ACK 375 and 376",
	})
	TableStreamWhileIndexIsCreated = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ResourceInUseException",
		Message:   "Attempt to change a resource which is still in use: Can't change stream status when an index is being created. Table: {}",
		Treatment: Awaited, Source: "ACK 163",
	})
	TableOnDemandWithCapacity = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "One or more parameter values were invalid: Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST",
		Treatment: Returned, Source: "ACK 56",
	})
	TableLacksCapacity = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "One or more parameter values were invalid: ProvisionedThroughput must be specified when BillingMode is PROVISIONED",
		Treatment: Returned, Source: "ACK 57",
	})
	IndexLacksCapacity = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "One or more parameter values were invalid: ProvisionedThroughput must be specified for index: {1}",
		Treatment: Returned, Source: "ACK 152",
	})
	TableWarmThroughputLower = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "One or more parameter values were invalid: Requested {1} for WarmThroughput for {2} is lower than current WarmThroughput, decreasing WarmThroughput is not supported",
		Treatment: Returned, Source: "ACK 155",
	})
	TableCapacityUnchanged = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "The provisioned throughput for {1} will not change. The requested value equals the current value.",
		Treatment: Returned, Source: "ACK 164",
	})
	TableCapacityDecreasesUsed = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "LimitExceededException",
		Message:   "Subscriber limit exceeded: Provisioned throughput decreases are limited within a given UTC day. After the first 4 decreases, each subsequent decrease in the same UTC day can be performed at most once every 3600 seconds.",
		Treatment: Returned, Source: "ACK 184",
	})
	TableHasStream = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "Table already has an enabled stream: TableName: {}",
		Treatment: Returned, Source: "ACK 50",
	})
	TableHasNoStream = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "Table has no stream to disable: TableName: {}",
		Treatment: Returned, Source: "ACK 50",
	})
	TableHasDefaultKey = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "One or more parameter values were invalid: Table is already encrypted by default",
		Treatment: Returned, Source: "ACK 82",
	})
	TableHasThatKey = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ValidationException",
		Message:   "One or more parameter values were invalid: Table is already encrypted with given KMSMasterKeyId. Use KMSMasterKeyId parameter if you want to change Master Key",
		Treatment: Returned, Source: "ACK 82",
	})
	TableKeyChangesUsed = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "LimitExceededException",
		Message:   "Subscriber limit exceeded: Encryption mode changes are limited in the 24h window. After the first 4 change, each subsequent change in the same window can be performed at most once every 21600 seconds.",
		Treatment: Returned, Source: "ACK 141",
	})
	TableClassChangesUsed = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "LimitExceededException",
		Message:   "Subscriber limit exceeded: Updates to TableClass are limited to 2 times in 30 day(s).",
		Treatment: Returned, Source: "ACK 283",
	})
	TableProtectionJustChanged = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ThrottlingException",
		Message:   "Deletion protection setting for table {} modified within the previous 15000 milliseconds. Please try again later",
		Treatment: Retried, Source: "ACK 17",
	})
	TableExpiresByOtherAttribute = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTimeToLive", Status: 400, Code: "ValidationException",
		Message:   "TimeToLive is active on a different AttributeName: current AttributeName is {1}",
		Treatment: Returned, Source: "ACK 147",
	})
	TableExpiryAlreadyOn = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTimeToLive", Status: 400, Code: "ValidationException",
		Message:   "TimeToLive is already enabled",
		Treatment: Returned, Source: "ACK 147",
	})
	TableExpiryAlreadyOff = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTimeToLive", Status: 400, Code: "ValidationException",
		Message:   "TimeToLive is already disabled",
		Treatment: Returned, Source: "ACK 146",
	})
	TableExpiryJustChanged = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTimeToLive", Status: 400, Code: "ValidationException",
		Message:   "Time to live has been modified multiple times within a fixed interval",
		Treatment: Returned, Source: "ACK 143",
	})
	TableProtected = row(Refusal{
		Service: "DynamoDB", Operation: "DeleteTable", Status: 400, Code: "ValidationException",
		Message:   "Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first.",
		Treatment: Returned, Source: "ACK 16",
	})
)
