package observed

// A request breaks a rule that the API model does not express.
var (
	ServiceLacksDesiredCount = row(Refusal{
		Service: "ECS", Operation: "CreateService", Status: 400, Code: "InvalidParameterException",
		Message:   "DesiredCount is missing",
		Treatment: Returned, Source: "API, CreateService",
	})
	MFAOffButConfigured = row(Refusal{
		Service: "Cognito Identity Provider", Operation: "SetUserPoolMfaConfig", Status: 400, Code: "InvalidParameterException",
		Message:   "Invalid MFA configuration given, can't turn off MFA and configure an MFA together.",
		Treatment: Returned, Source: "cdkd issues 1968 and 1977",
	})
	IOPSWithoutStorage = row(Refusal{
		Service: "RDS", Operation: "ModifyDBInstance", Status: 400, Code: "InvalidParameterCombination",
		Message:   "You must specify both the storage size and iops when modifying the storage size or iops on a DB instance that has iops.",
		Treatment: Returned, Source: "Terraform issue 37257",
	})
	LoadBalancerNameReserved = row(Refusal{
		Service: "Elastic Load Balancing v2", Operation: "CreateLoadBalancer", Status: 400, Code: "ValidationError",
		Message:   "The load balancer name cannot begin with 'internal-'",
		Treatment: Returned, Source: "API, CreateLoadBalancer",
	})
	LoadBalancerNameMalformed = row(Refusal{
		Service: "Elastic Load Balancing v2", Operation: "CreateLoadBalancer", Status: 400, Code: "ValidationError",
		Message:   "The name cannot be longer than '32' characters or end with a hyphen",
		Treatment: Returned, Source: "API, CreateLoadBalancer and CreateTargetGroup",
	})
	AccessLogDestinationMalformed = row(Refusal{
		Service: "API Gateway", Operation: "UpdateStage", Status: 400, Code: "BadRequestException",
		Message:   "Access log destination must only contain characters a-z, A-Z, 0-9, '_', '-', '/', '.', '#', and ':'",
		Treatment: Returned, Source: "suite, apigateway-access-logs-custom-format-positive",
	})
	OnFailureLacksDestination = row(Refusal{
		Service: "Lambda", Operation: "CreateEventSourceMapping", Status: 400, Code: "InvalidParameterValueException",
		Message:   "The Destination field is required for an OnFailure configuration",
		Treatment: Returned, Source: "aws-controllers-k8s/community issue 2865",
	})
	MinTTLBesideCachePolicy = row(Refusal{
		Service: "CloudFront", Operation: "CreateDistribution", Status: 400, Code: "InvalidArgument",
		Message:   "The parameter MinTTL cannot be used when a cache policy is associated to the cache behavior.",
		Treatment: Returned, Source: "suite, distribution-forwarded-values-with-cache-policy-rejected",
	})
	ForwardedValuesBesideCachePolicy = row(Refusal{
		Service: "CloudFront", Operation: "CreateDistribution", Status: 400, Code: "InvalidArgument",
		Message:   "The parameter ForwardedValues cannot be used when a cache policy is associated to the cache behavior.",
		Treatment: Returned, Source: "Terraform issue 17626",
	})
	NotificationsOverlap = row(Refusal{
		Service: "S3", Operation: "PutBucketNotificationConfiguration", Status: 400, Code: "InvalidArgument",
		Message:   "Configuration is ambiguously defined. Cannot have overlapping suffixes in two rules if the prefixes are overlapping for the same event type.",
		Treatment: Returned, Source: "awslabs/cdk-serverless-clamscan issue 612",
	})
	TableNameMalformed = row(Refusal{
		Service: "DynamoDB", Operation: "CreateTable", Status: 400, Code: "ValidationException",
		Message:   "1 validation error detected: Value at 'tableName' failed to satisfy constraint: Member must satisfy regular expression pattern: [a-zA-Z0-9_.-]+",
		Treatment: Returned, Source: "DynamoDB Developer Guide, naming rules",
	})
	LogGroupNameMalformed = row(Refusal{
		Service: "CloudWatch Logs", Operation: "CreateLogGroup", Status: 400, Code: "InvalidParameterException",
		Message:   `1 validation error detected: Value at 'logGroupName' failed to satisfy constraint: Member must satisfy regular expression pattern: [\.\-_/#A-Za-z0-9]+`,
		Treatment: Returned, Source: "API, CreateLogGroup",
	})
	ParameterNameMalformed = row(Refusal{
		Service: "SSM", Operation: "PutParameter", Status: 400, Code: "ValidationException",
		Message:   "Parameter name: each sub-path can be formed as a mix of letters, numbers and the following 3 symbols .-_",
		Treatment: Returned, Source: "API, PutParameter",
	})
	CredentialsForAnyOrigin = row(Refusal{
		Service: "ApiGatewayV2", Operation: "UpdateApi", Status: 400, Code: "BadRequestException",
		Message:   "allow-credentials is not supported if 'allow-origin' is *",
		Treatment: Returned, Source: "aws/aws-cdk issue 9076",
	})
)

// A resource has as many items as it can hold.
var (
	TooManyTargets = row(Refusal{
		Service: "EventBridge", Operation: "PutTargets", Status: 400, Code: "LimitExceededException",
		Message:   "The requested resource exceeds the maximum number allowed.",
		Treatment: Returned, Source: "API, PutTargets; recorded",
	})
	ProfileHasRole = row(Refusal{
		Service: "IAM", Operation: "AddRoleToInstanceProfile", Status: 409, Code: "LimitExceeded",
		Message:   "Cannot exceed quota for InstanceSessionsPerInstanceProfile: 1",
		Treatment: Returned, Source: "API, AddRoleToInstanceProfile",
	})
)

// What a request creates exists already.
var (
	SecurityGroupRuleExists = row(Refusal{
		Service: "EC2", Operation: "AuthorizeSecurityGroupIngress", Status: 400, Code: "InvalidPermission.Duplicate",
		Message:   `the specified rule "{}, ALLOW" already exists`,
		Treatment: Returned, Source: "hashicorp/terraform issue 1874",
	})
	MappingExists = row(Refusal{
		Service: "Lambda", Operation: "CreateEventSourceMapping", Status: 409, Code: "ResourceConflictException",
		Message:   "The event source arn and function provided mapping already exists. Please update or delete the existing mapping with UUID {}",
		Treatment: Returned, Source: "aws/serverless-application-model issue 1320; Terraform issue 15539",
	})
	RouteKeyExists = row(Refusal{
		Service: "ApiGatewayV2", Operation: "CreateRoute", Status: 409, Code: "ConflictException",
		Message:   "Route with key {} already exists for this API",
		Treatment: Returned, Source: "anomalyco/sst issues 513 and 5031",
	})
	MethodExists = row(Refusal{
		Service: "API Gateway", Operation: "PutMethod", Status: 409, Code: "ConflictException",
		Message:   "Method already exists for this resource",
		Treatment: Returned, Source: "aws/aws-cli issue 3992; serverless/serverless issue 7231",
	})
	PathExists = row(Refusal{
		Service: "API Gateway", Operation: "CreateResource", Status: 409, Code: "ConflictException",
		Message:   "Another resource with the same parent already has this name: {}",
		Treatment: Returned, Source: "anomalyco/sst issue 5031; recorded for UpdateResource",
	})
	RecordExists = row(Refusal{
		Service: "Route 53", Operation: "ChangeResourceRecordSets", Status: 400, Code: "InvalidChangeBatch",
		Message:   "[Tried to create resource record set [{}] but it already exists]",
		Treatment: Returned, Source: "barnybug/cli53 issue 317; widdix/node-route53-updater issue 3",
	})
	RecordBesideCNAME = row(Refusal{
		Service: "Route 53", Operation: "ChangeResourceRecordSets", Status: 400, Code: "InvalidChangeBatch",
		Message:   "[RRSet of type {}]",
		Treatment: Returned, Source: "hashicorp/terraform issue 9732; boto/boto3 issue 1475; cookpad/roadworker pull request 89",
	})
)

// Something would be lost with a deleted resource. The codes are those of conditions that pass.
var (
	TopicHasArchive = row(Refusal{
		Service: "SNS", Operation: "DeleteTopic", Status: 400, Code: "InvalidState",
		Message:   "Invalid state: Cannot delete a topic with an ArchivePolicy",
		Treatment: Retried, Source: "pulumi/pulumi-aws issue 4370; aws/aws-cdk pull request 37113",
	})
	PolicyStillAttached = row(Refusal{
		Service: "IAM", Operation: "DeletePolicy", Status: 409, Code: "DeleteConflict",
		Message:   "Cannot delete a policy attached to entities.",
		Treatment: Retried, Source: "gchq/sleeper issue 3956",
	})
)
