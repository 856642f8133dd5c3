package observed

// The cdkd CLI retries these refusals. Its table quotes the messages but few of the codes.
var (
	_ = row(Refusal{
		Service: "Glue", Operation: "CreateCrawler", Status: 400, Code: unknownCode,
		Message:   "Service is unable to assume provided role. Please verify role's TrustPolicy",
		Treatment: Retried, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Service: "Glue", Operation: "CreateCrawler", Status: 400, Code: unknownCode,
		Message:   "Service is unable to assume the role {} to access null. Please verify the role's TrustPolicy.",
		Treatment: Retried, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Service: "Glue", Operation: "CreateCrawler", Status: 400, Code: unknownCode,
		Message:   "The security token included in the request is invalid. (Service: AmazonDynamoDBv2; Error Code: UnrecognizedClientException)",
		Treatment: Retried, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Service: "Lambda", Operation: "CreateEventSourceMapping", Status: 400, Code: unknownCode,
		Message:   "Received Exception while reading from provided stream. The security token included in the request is invalid.",
		Treatment: Retried, Source: "cdkd issue 3853",
	})
	_ = row(Refusal{
		Service: "Lambda", Operation: "CreateEventSourceMapping", Status: 400, Code: unknownCode,
		Message:   "Cannot access stream",
		Treatment: Retried, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Service: "Lambda", Operation: "DeleteEventSourceMapping", Status: 400, Code: "ResourceInUseException",
		Message:   "Cannot delete the event source mapping because it is in use",
		Treatment: Awaited, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Service: "CloudTrail", Operation: "CreateTrail", Status: 400, Code: unknownCode,
		Message:   "Access denied. Verify in IAM that the role has adequate trust relationships.",
		Treatment: Retried, Source: "cdkd issue 1160",
	})
	_ = row(Refusal{
		Service: "CloudControl", Operation: "CreateResource", Handler: "AWS::ECS::CapacityProvider", Code: "InvalidRequest",
		Message:   "Caught ServiceAccessDeniedException for ECSInfrastructureRole[{}]",
		Treatment: Retried, Source: "cdkd issue 805",
	})
	_ = row(Refusal{
		Service: "CloudControl", Operation: "CreateResource", Handler: "AWS::CodeDeploy::DeploymentGroup", Code: unknownCode,
		Message:   "AWS CodeDeploy does not have the permissions required to assume the role {}",
		Treatment: Retried, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Service: "Cognito Identity Provider", Operation: "CreateUserPool", Status: 400, Code: "InvalidSmsRoleTrustRelationshipException",
		Message:   "Role does not have a trust relationship allowing Cognito to assume the role",
		Treatment: Retried, Source: "cdkd issue 2901",
	})
	_ = row(Refusal{
		Service: "SFN", Operation: "CreateStateMachine", Status: 400, Code: unknownCode,
		Message:   "The state machine IAM Role is not authorized to access the Log Destination",
		Treatment: Retried, Source: "cdkd issue 2783",
	})
	_ = row(Refusal{
		Service: "EMR", Operation: "RunJobFlow", Status: 400, Code: unknownCode,
		Message:   "Invalid InstanceProfile: {}.",
		Treatment: Retried, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Service: "EMR", Operation: "RunJobFlow", Status: 400, Code: unknownCode,
		Message:   "Failed to authorize instance profile {}.",
		Treatment: Retried, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Service: "SNS", Operation: "CreateTopic", Status: 400, Code: unknownCode,
		Message:   "Invalid parameter: LambdaSuccessFeedbackRoleArn: {} is not a valid role to allow SNS to write to Cloudwatch Logs",
		Treatment: Retried, Source: "cdkd issue 1160",
	})
	_ = row(Refusal{
		Service: "CodeBuild", Status: 400, Code: unknownCode,
		Message:   "Trusted Entity",
		Treatment: Retried, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Status: 400, Code: unknownCode,
		Message:   "trust policy",
		Treatment: Retried, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Status: 400, Code: unknownCode,
		Message:   "Role validation failed",
		Treatment: Retried, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Service: "AppSync", Status: 400, Code: unknownCode,
		Message:   "Schema is currently being altered",
		Treatment: Awaited, Source: cdkdRetries,
	})
	_ = row(Refusal{
		Service: "Route 53", Operation: "ChangeResourceRecordSets", Status: 400, Code: unknownCode,
		Message:   "HostedZone {} is marked disabled for mutation",
		Treatment: Awaited, Source: "cdkd issue 1467",
	})
	_ = row(Refusal{
		Service: "Redshift", Operation: "DeleteCluster", Status: 400, Code: unknownCode,
		Message:   "There is an operation running on the Cluster",
		Treatment: Retried, Source: "cdkd issue 1353",
	})
	_ = row(Refusal{
		Service: "Kinesis", Operation: "CreateStream", Status: 400, Code: "ResourceInUseException",
		Message:   "Stream {} under account 123456789012 already exists.",
		Treatment: Returned, Source: "cdkd issue 2226",
	})
	_ = row(Refusal{
		Service: "Firehose", Operation: "CreateDeliveryStream", Status: 400, Code: "ResourceInUseException",
		Message:   "Firehose {} under accountId 123456789012 already exists",
		Treatment: Returned, Source: "cdkd issue 2226",
	})
	_ = row(Refusal{
		Service: "DynamoDB", Operation: "CreateTable", Status: 400, Code: "ResourceInUseException",
		Message:   "Table already exists: {}",
		Treatment: Returned, Source: cdkdRetries,
	})
)
