package observed

// An earlier create, update or delete is still taking effect.
var (
	FunctionBeingCreated = row(Refusal{
		Service: "Lambda", Operation: "UpdateFunctionCode", Status: 409, Code: "ResourceConflictException",
		Message:   "The operation cannot be performed at this time. The function is currently in the following state: Pending",
		Treatment: Awaited, Source: "API, CreateFunction",
	})
	FunctionBeingUpdated = row(Refusal{
		Service: "Lambda", Operation: "UpdateFunctionCode", Status: 409, Code: "ResourceConflictException",
		Message:   "The operation cannot be performed at this time. An update is in progress for resource: {}",
		Treatment: Awaited, Source: "recorded",
	})
	FunctionNotReadyToPublish = row(Refusal{
		Service: "Lambda", Operation: "PublishVersion", Status: 409, Code: "ResourceConflictException",
		Message:   "The operation cannot be performed at this time. An update is in progress for resource: {}",
		Treatment: Awaited, Source: "Terraform, aws_lambda_function, which retries even after waiting",
	})
	TableBeingCreated = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ResourceInUseException",
		Message:   "Attempt to change a resource which is still in use: Table is being created: {}",
		Treatment: Awaited, Source: "API, CreateTable",
	})
	TableBeingUpdated = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "ResourceInUseException",
		Message:   "Attempt to change a resource which is still in use: Table is being updated: {}",
		Treatment: Awaited, Source: "API, UpdateTable",
	})
	TableBackupsBeingEnabled = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateContinuousBackups", Status: 400, Code: "ContinuousBackupsUnavailableException",
		Message:   "Backups are being enabled for the table: {}. Please retry later",
		Treatment: Awaited, Source: "API, UpdateContinuousBackups",
	})
	TableTagsBeingUpdated = row(Refusal{
		Service: "DynamoDB", Operation: "TagResource", Status: 400, Code: "LimitExceededException",
		Message:   "Subscriber limit exceeded: Table tags are being updated: {}",
		Treatment: Retried, Source: "Terraform issue 39275",
	})
	StreamBeingUpdated = row(Refusal{
		Service: "Kinesis", Operation: "UpdateShardCount", Status: 400, Code: "ResourceInUseException",
		Message:   "Stream {} not ACTIVE, instead in state UPDATING",
		Treatment: Awaited, Source: "API, CreateStream and ResourceInUseException",
	})
	// An update reads the status, and waits only if that will pass.
	DBInstanceNotModifiable = row(Refusal{
		Service: "RDS", Operation: "ModifyDBInstance", Status: 400, Code: "InvalidDBInstanceState",
		Message:   "Database instance is not in available state.",
		Treatment: Returned, Source: "API, ModifyDBInstance",
	})
	DBClusterLosingInstance = row(Refusal{
		Service: "RDS", Operation: "DeleteDBCluster", Status: 400, Code: "InvalidDBClusterStateFault",
		Message:   "DB cluster is not currently in the available state",
		Treatment: Awaited, Source: "Terraform, aws_rds_cluster",
	})
	ClusterAttachmentsBeingUpdated = row(Refusal{
		Service: "ECS", Operation: "DeleteCluster", Status: 400, Code: "UpdateInProgressException",
		Message:   "The specified cluster is in a busy state. Cluster attachments must be in UPDATE_COMPLETE or UPDATE_FAILED state before they can be updated. Wait and try again.",
		Treatment: Awaited, Source: "API, DeleteCluster; Terraform, aws_ecs_cluster",
	})
	ClusterStillHasTasks = row(Refusal{
		Service: "ECS", Operation: "DeleteCluster", Status: 400, Code: "ClusterContainsTasksException",
		Message:   "The Cluster cannot be deleted while Tasks are active.",
		Treatment: Awaited, Source: "API, DeleteCluster; Terraform, aws_ecs_cluster",
	})
	TargetGroupStillInUse = row(Refusal{
		Service: "Elastic Load Balancing v2", Operation: "DeleteTargetGroup", Status: 400, Code: "ResourceInUse",
		Message:   "Target group is currently in use by a listener or a rule",
		Treatment: Retried, Source: "API, DeleteTargetGroup",
	})
	CertificateStillInUse = row(Refusal{
		Service: "ACM", Operation: "DeleteCertificate", Status: 400, Code: "ResourceInUseException",
		Message:   "Certificate is in use.",
		Treatment: Awaited, Source: "Terraform, aws_acm_certificate",
	})
	NetworkStillInUse = row(Refusal{
		Service: "EC2", Operation: "DeleteSubnet", Status: 400, Code: "DependencyViolation",
		Message:   "The resource has dependencies and cannot be deleted.",
		Treatment: Awaited, Source: cdkdRetries,
	})
	QueueDeletedRecently = row(Refusal{
		Service: "SQS", Operation: "CreateQueue", Status: 400, Code: "QueueDeletedRecently",
		Message:   "You must wait 60 seconds after deleting a queue before you can create another with the same name.",
		Treatment: Retried, Source: "API, CreateQueue",
	})
	StateMachineBeingDeleted = row(Refusal{
		Service: "SFN", Operation: "CreateStateMachine", Status: 400, Code: "StateMachineDeleting",
		Message:   "State Machine is being deleted: '{}'",
		Treatment: Awaited, Source: "Terraform issue 27673",
	})
	RestAPIRate = row(Refusal{
		Service: "API Gateway", Operation: "CreateRestApi", Status: 429, Code: "TooManyRequestsException",
		Message:   "Too Many Requests",
		Treatment: Awaited, Source: "API Gateway Developer Guide, quotas: one request every 30 seconds",
	})
	FunctionNotInvocableYet = row(Refusal{
		Service: "Lambda", Operation: "Invoke", Status: 409, Code: "ResourceConflictException",
		Message:   "The operation cannot be performed at this time. The function is currently in the following state: Pending",
		Treatment: Awaited, Source: "Lambda Developer Guide, function states",
	})
	// The provider handles these two before the retry policy sees them, because a backfill can take hours.
	TableHasBusyIndexes = row(Refusal{
		Service: "DynamoDB", Operation: "DeleteTable", Status: 400, Code: "ResourceInUseException",
		Message:   "Attempt to change a resource which is still in use: Cannot delete table while indexes are being created, updated, or deleted.",
		Treatment: Awaited, Source: "ACK 150",
	})
	TableBuildsAnotherIndex = row(Refusal{
		Service: "DynamoDB", Operation: "UpdateTable", Status: 400, Code: "LimitExceededException",
		Message:   "Subscriber limit exceeded: Only 1 online index can be created or deleted simultaneously per table",
		Treatment: Retried, Source: "ACK 159",
	})
)

// Two writes to one resource overlap.
var (
	BucketWritesOverlap = row(Refusal{
		Service: "S3", Operation: "PutBucketTagging", Status: 409, Code: "OperationAborted",
		Message:   "A conflicting conditional operation is currently in progress against this resource. Please try again.",
		Treatment: Retried, Source: "Terraform issues 7628 and 33552",
	})
	LogGroupWritesOverlap = row(Refusal{
		Service: "CloudWatch Logs", Operation: "PutRetentionPolicy", Status: 400, Code: "OperationAbortedException",
		Message:   "A conflicting operation is currently in progress against this resource. Please try again.",
		Treatment: Retried, Source: "aws/aws-cdk issue 17546",
	})
	RoleWritesOverlap = row(Refusal{
		Service: "IAM", Operation: "PutRolePolicy", Status: 409, Code: "ConcurrentModification",
		Message:   "Multiple requests to change this object were submitted simultaneously.",
		Treatment: Retried, Source: "API, ConcurrentModificationException",
	})
	FunctionWritesOverlap = row(Refusal{
		Service: "Lambda", Operation: "AddPermission", Status: 409, Code: "ResourceConflictException",
		Message:   "The function could not be updated due to a concurrent update operation.",
		Treatment: Retried, Source: "Terraform issue 5154",
	})
	APIWritesOverlap = row(Refusal{
		Service: "API Gateway", Operation: "CreateDeployment", Status: 409, Code: "ConflictException",
		Message:   "Unable to complete operation due to concurrent modification. Please try again later.",
		Treatment: Retried, Source: "recorded",
	})
	ZoneWritesOverlap = row(Refusal{
		Service: "Route 53", Operation: "ChangeResourceRecordSets", Status: 400, Code: "PriorRequestNotComplete",
		Message:   "The request was rejected because Route 53 was still processing a prior request.",
		Treatment: Retried, Source: "API, PriorRequestNotComplete",
	})
	ParameterWritesOverlap = row(Refusal{
		Service: "SSM", Operation: "PutParameter", Status: 400, Code: "TooManyUpdates",
		Treatment: Retried, Source: "API, TooManyUpdates; Terraform issue 1082",
	})
)
