package observed

// A service refuses a role or profile that is seconds old, in words that no retry rule lists.
var (
	ProjectCannotUseConnection = row(Refusal{
		Service: "CodeBuild", Operation: "CreateProject", Status: 400, Code: "OAuthProviderException",
		Message:   "User is not authorized to access connection {}",
		Treatment: RetriedBesideNewRole, Source: "cdkd issue 5627",
	})
	RepositoryPolicyPrincipalUnknown = row(Refusal{
		Service: "ECR", Operation: "SetRepositoryPolicy", Status: 400, Code: "InvalidParameterException",
		Message:   "Invalid parameter at 'PolicyText' failed to satisfy constraint: 'Principal not found'",
		Treatment: RetriedBesideNewRole, Source: "cdkd issue 7428",
	})
	BusPolicyPrincipalUnknown = row(Refusal{
		Service: "EventBridge", Operation: "PutPermission", Status: 400, Code: unknownCode,
		Message:   "Policy contains an invalid principal",
		Treatment: RetriedBesideNewRole, Source: "cdkd issue 7428",
	})
	LaunchConfigurationProfileUnknown = row(Refusal{
		Service: "Auto Scaling", Operation: "CreateLaunchConfiguration", Status: 400, Code: "ValidationError",
		Message:   "Invalid IamInstanceProfile: {}",
		Treatment: RetriedBesideNewRole, Source: "cdkd issue 6740",
	})
)

// These creates are accepted, and fail later. The failed resource keeps its name until it is deleted.
var (
	PipeCannotReadQueue = row(Refusal{
		Service: "CloudControl", Operation: "CreateResource", Handler: "AWS::Pipes::Pipe", Code: "NotStabilized",
		Message: "Resource of type 'AWS::Pipes::Pipe' with identifier '{}' did not stabilize. Status Reason is " +
			"The provided customer role does not have permissions to call ReceiveMessage on SQS",
		Treatment: RetriedBesideNewRole, Source: "cdkd issue 7652; aws-samples/serverless-patterns issue 1543",
	})
	PipeCannotReadStream = row(Refusal{
		Service: "CloudControl", Operation: "CreateResource", Handler: "AWS::Pipes::Pipe", Code: "NotStabilized",
		Message: "Resource of type 'AWS::Pipes::Pipe' with identifier '{}' did not stabilize. Status Reason is " +
			"Please ensure the customer role can perform actions on source stream",
		Treatment: RetriedBesideNewRole, Source: "cdkd issue 7652; aws-samples/serverless-patterns issue 1543",
	})
	SourceAPINotMerged = row(Refusal{
		Service: "CloudControl", Operation: "CreateResource", Handler: "AWS::AppSync::SourceApiAssociation", Code: "NotStabilized",
		Message:   "Resource of type 'AWS::AppSync::SourceApiAssociation' with identifier '{}' did not stabilize.",
		Treatment: RetriedBesideNewRole, Source: "cdkd issue 9946",
	})
)

// CapacityProviderGroupUnknown lasted about four seconds. The cause is a new security group or a new role.
var CapacityProviderGroupUnknown = row(Refusal{
	Service: "CloudControl", Operation: "CreateResource", Handler: "AWS::Lambda::CapacityProvider", Code: "InvalidRequest",
	Message:   "One or more security group IDs are invalid. Check that the IDs are correct and try again.",
	Treatment: Retried, Source: "cdkd issue 3227", Date: "2026-09-16",
})

// InvokeDestinationLacksGrant also answers a revert that names a destination whose grant is not restored yet.
var InvokeDestinationLacksGrant = row(Refusal{
	Service: "Lambda", Operation: "PutFunctionEventInvokeConfig", Status: 400, Code: "InvalidParameterValueException",
	Message:   "The function execution role does not have permissions to call SendMessage on {}",
	Treatment: Retried, Source: "cdkd issues 7377 and 7535",
})
