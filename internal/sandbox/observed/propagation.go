package observed

// A new IAM role, policy or instance profile has not propagated to a service.
var (
	FunctionCannotAssumeRole = row(Refusal{
		Service: "Lambda", Operation: "CreateFunction", Status: 400, Code: "InvalidParameterValueException",
		Message:   "The role defined for the function cannot be assumed by Lambda.",
		Treatment: Retried, Source: cdkdRetries,
	})
	MappingLacksGrant = row(Refusal{
		Service: "Lambda", Operation: "CreateEventSourceMapping", Status: 400, Code: "InvalidParameterValueException",
		Message:   "The function execution role does not have permissions to call ReceiveMessage on SQS",
		Treatment: Retried, Source: cdkdRetries,
	})
	StateMachineCannotAssumeRole = row(Refusal{
		Service: "SFN", Operation: "CreateStateMachine", Status: 400, Code: "AccessDeniedException",
		Message:   "Neither the global service principal states.amazonaws.com, nor the regional one is authorized to assume the provided role.",
		Treatment: Retried, Source: cdkdRetries,
	})
	ScheduleCannotAssumeRole = row(Refusal{
		Service: "Scheduler", Operation: "CreateSchedule", Status: 400, Code: "ValidationException",
		Message:   "The execution role you provide must allow AWS EventBridge Scheduler to assume the role.",
		Treatment: Retried, Source: "Terraform, aws_scheduler_schedule",
	})
	TrustPolicyPrincipalUnknown = row(Refusal{
		Service: "IAM", Operation: "CreateRole", Status: 400, Code: "MalformedPolicyDocument",
		Message:   `Invalid principal in policy: "AWS":"{}"`,
		Treatment: Retried, Source: cdkdRetries,
	})
	BucketPolicyPrincipalUnknown = row(Refusal{
		Service: "S3", Operation: "PutBucketPolicy", Status: 400, Code: "MalformedPolicy",
		Message:   "Invalid principal in policy",
		Treatment: Retried, Source: cdkdRetries,
	})
	KeyPolicyPrincipalUnknown = row(Refusal{
		Service: "KMS", Operation: "CreateKey", Status: 400, Code: "MalformedPolicyDocumentException",
		Message:   "Policy contains a statement with one or more invalid principals.",
		Treatment: Retried, Source: cdkdRetries,
	})
	QueuePolicyPrincipalUnknown = row(Refusal{
		Service: "SQS", Operation: "SetQueueAttributes", Status: 400, Code: "InvalidAttributeValue",
		Message:   "Invalid value for the parameter Policy.",
		Treatment: Retried, Source: cdkdRetries,
	})
	TopicPolicyPrincipalUnknown = row(Refusal{
		Service: "SNS", Operation: "SetTopicAttributes", Status: 400, Code: "InvalidParameter",
		Message:   "Invalid parameter: Policy Error: PrincipalNotFound",
		Treatment: Retried, Source: cdkdRetries,
	})
	SecretPolicyPrincipalUnknown = row(Refusal{
		Service: "Secrets Manager", Operation: "PutResourcePolicy", Status: 400, Code: "MalformedPolicyDocumentException",
		Message:   "This resource policy contains an unsupported principal.",
		Treatment: Retried, Source: "Terraform issue 14449",
	})
	UserPoolLacksGrant = row(Refusal{
		Service: "Cognito Identity Provider", Operation: "CreateUserPool", Status: 400, Code: "InvalidSmsRoleAccessPolicyException",
		Message:   "Role does not have permission to publish with SNS",
		Treatment: Retried, Source: "Terraform, aws_cognito_user_pool",
	})
	DeliveryStreamCannotAssumeRole = row(Refusal{
		Service: "Firehose", Operation: "CreateDeliveryStream", Status: 400, Code: "InvalidArgumentException",
		Message:   "Firehose is unable to assume role {}. Please check the role provided.",
		Treatment: Retried, Source: cdkdRetries,
	})
	SubscriptionFilterCannotDeliver = row(Refusal{
		Service: "CloudWatch Logs", Operation: "PutSubscriptionFilter", Status: 400, Code: "InvalidParameterException",
		Message:   "Could not deliver test message to specified Kinesis stream. Check if the given kinesis stream is in ACTIVE state.",
		Treatment: Retried, Source: "Terraform, aws_cloudwatch_log_subscription_filter",
	})
	APIAccountLacksGrant = row(Refusal{
		Service: "API Gateway", Operation: "UpdateAccount", Status: 400, Code: "BadRequestException",
		Message:   "The role ARN does not have required permissions configured.",
		Treatment: Retried, Source: "Terraform, aws_api_gateway_account",
	})
	TrailCannotAssumeRole = row(Refusal{
		Service: "CloudTrail", Operation: "CreateTrail", Status: 400, Code: "InvalidCloudWatchLogsRoleArnException",
		Message:   "Access denied. Check the trust relationships for your role.",
		Treatment: Retried, Source: "Terraform, aws_cloudtrail",
	})
	ProjectCannotAssumeRole = row(Refusal{
		Service: "CodeBuild", Operation: "CreateProject", Status: 400, Code: "InvalidInputException",
		Message:   "CodeBuild is not authorized to perform: sts:AssumeRole on {}",
		Treatment: Retried, Source: cdkdRetries,
	})
	MonitoringRoleUnknown = row(Refusal{
		Service: "RDS", Operation: "CreateDBInstance", Status: 400, Code: "InvalidParameterValue",
		Message:   "IAM role ARN value is invalid or does not include the required permissions for: ENHANCED_MONITORING",
		Treatment: Retried, Source: cdkdRetries,
	})
	DatabaseRoleUnknown = row(Refusal{
		Service: "RDS", Operation: "AddRoleToDBCluster", Status: 400, Code: "InvalidParameterValue",
		Message:   "IAM role ARN value is invalid or does not include the required permissions for: AWS_ROLE_INTEGRATION",
		Treatment: Retried, Source: "Terraform, aws_neptune_cluster",
	})
	InstanceProfileUnknown = row(Refusal{
		Service: "EC2", Operation: "RunInstances", Status: 400, Code: "InvalidParameterValue",
		Message:   "Value ({}) for parameter iamInstanceProfile.name is invalid. Invalid IAM Instance Profile name",
		Treatment: Retried, Source: cdkdRetries,
	})
)
