package retry

import "regexp"

// The lists in this file apply to every service, so an entry can delay any service's permanent error. They
// are frozen: add a new rule to rejections.

// throttleCodes lists the error codes for throttling.
var throttleCodes = []string{
	"BandwidthLimitExceeded",
	"EC2ThrottledException",
	"LimitExceededException",
	"PriorRequestNotComplete",
	"ProvisionedThroughputExceededException",
	"RequestLimitExceeded",
	"RequestThrottled",
	"RequestThrottledException",
	"SlowDown",
	"ThrottledException",
	"Throttling",
	"ThrottlingException",
	"TooManyRequestsException",
	"TransactionInProgressException",
}

// rateLimitMessage matches a LimitExceededException for a rate limit. Many services use the same
// code for quotas.
var rateLimitMessage = regexp.MustCompile(`(?i)\brate|thrott|too many|concurrent|simultaneous`)

var serverStatuses = []int{500, 502, 503, 504}

// transientPatterns match the messages of temporary conditions.
var transientPatterns = []string{
	"currently in the following state: Pending",
	"has dependencies and cannot be deleted",
	"can't be deleted since it has",
	"DependencyViolation",
	"ConcurrentOperationException",
	"Schema is currently being altered",
	"scheduled for deletion",
	"Could not deliver test message",
	"concurrent update operation",
	"because it is in use",
	"is currently in use by a listener or a rule",
	"Rate exceeded",
	"is marked disabled for mutation",
	"There is an operation running on the Cluster",
	"Unable to complete operation due to concurrent modification",
	"A conflicting operation is currently in progress",
	"An update is in progress",
	"DeleteConflict: Cannot delete", // IAM still sees a policy that was just detached
	"ConcurrentModificationException",
	"WAFOptimisticLockException",
	"InsufficientInstanceCapacity",

	// The following errors mean that the service cannot see a new dependency yet.
	"CertificateNotFound",
	"CloudWatch Logs role ARN must be set",
	"InvalidViewerCertificate",
	"does not have an associated load balancer",
	"UnsupportedCertificate",
	"DistributionNotDisabled",
	"WAFUnavailableEntityException",
}

// notFoundPatterns match "not found" errors. They are retried only if the resource depends on a
// resource that this run created, which may not be visible yet.
var notFoundPatterns = []string{"NotFound", "NoSuch", "NonExistent", "Nonexistent", "DoesNotExist", "not found", "doesn't exist"}

// missingAWSPolicy matches IAM's error for an AWS managed policy that does not exist. Unlike an
// account's own policies, these have no propagation to wait for.
var missingAWSPolicy = regexp.MustCompile(`:iam::aws:policy/\S+ (does not exist|was not found)`)

// inUseCodes matches the error codes with which a service rejects a delete because it still sees a
// dependent resource.
var inUseCodes = regexp.MustCompile(`InUse|^(Resource)?Conflict|^(Invalid|Incorrect)\w*State`)

// malformedPatterns mark a request that violates the API model. These messages
// quote the user's value, which must not be matched against the other tables.
var malformedPatterns = []string{"failed to satisfy constraint", "Model validation failed"}

// propagationPatterns match the errors for an IAM role, policy or principal that has not
// propagated. Some also match permanent errors, which are returned after the retries are exhausted.
var propagationPatterns = []string{
	"given CloudWatch Logs permission to assume",
	"has no associated IAM Roles",
	"Policy contains invalid Principal block",
	"RDS couldn't fetch the role from instance profile",
	"cannot be assumed",
	"Firehose is unable to assume role",
	"is unable to assume provided role",
	"is unable to assume the role",
	"security token included in the request is invalid. (Service:",
	"role defined for the function",
	"not authorized to perform",
	"execution role",
	"trust policy",
	"Role validation failed",
	"does not have required permissions",
	"Trusted Entity",
	"Invalid principal in policy",
	"Verify in IAM that the role has adequate trust relationships",
	"The user with name",
	"Policy Error: PrincipalNotFound",
	"Invalid value for the parameter Policy",
	"required permissions for: ENHANCED_MONITORING",
	"Caught ServiceAccessDeniedException",
	"permissions required to assume the role",
	"authorized to assume the provided role",
	"Cannot access stream",
	// The second sentence alone would also match invalid deploy credentials.
	"reading from provided stream. The security token included in the request is invalid",
	"Please ensure the role can perform",
	"KMS key is invalid for CreateGrant",
	"Policy contains a statement with one or more invalid principals",
	"Invalid IAM Instance Profile",
	"Invalid InstanceProfile",
	"Failed to authorize instance profile",
	"is not a valid role to allow SNS",
	"not authorized to access the Log Destination",
	"does not have a trust relationship allowing",
	"Unable to assume given IAM role",
	"Unable to assume the service linked role",
	"not authorized to create managed-rule",
	"Unable to publish test message to notification target",
	"Invalid repository policy provided",
	"Could not execute the lambda function",
	"The provided principal was invalid",
	"Access Denied for bucket",
	"IAM role ARN value is invalid",
	"InsufficientS3BucketPolicy",
	"InvalidCloudWatchLogsLogGroupArn",
	"InvalidCloudWatchLogsRoleArn",
	"InvalidSmsRoleAccessPolicyException",
	"InvalidSmsRoleTrustRelationshipException",
	"contains an unsupported principal",
	"Unable to validate the following destination configurations",
	"Secrets Manager cannot invoke the specified Lambda function",
	"ECS service role being passed",
	"could not successfully write to CloudWatch Logs",
	"Not authorized to perform DescribeSecurityGroups",
	"role specified in VpcConfiguration has permissions",
	"Verify that the IAM role has access",
}

// mentionsRole matches "role" in any letter case, except after a hyphen, as in the assumed-role ARN
// of the caller.
var mentionsRole = regexp.MustCompile(`(?i)(^|[^-])role`)

// cooldownPatterns match the errors for reusing a recently deleted name.
var cooldownPatterns = []string{
	"QueueDeletedRecently",
	"wait 60 seconds",
	"StateMachineDeleting",
	"conflicting conditional operation",
}

// handlerCodes classifies Cloud Control's handler error codes. Unlisted codes are classified by
// message.
var handlerCodes = map[string]Class{
	"Throttling":           Throttle,
	"ServiceInternalError": Transient,
	"NetworkFailure":       Transient,
	"ServiceTimeout":       Transient,
	// A delete is retried after NotStabilized. For a create or update, package cloudcontrol marks
	// the error as terminal, unless AWS may only be replaying an earlier run's failure.
	"NotStabilized":        Transient,
	"ResourceConflict":     Transient,
	"AlreadyExists":        Collision,
	"NotUpdatable":         Final,
	"ServiceLimitExceeded": Final,
}

// alreadyExists matches "already exists" and captures the word before it, because a message such as
// "must already exist" is not a name collision.
var alreadyExists = regexp.MustCompile(`(?i)(?:(\w+)\s+)?already exists?\b`)

var notACollision = []string{"must", "not", "should", "may", "cannot"}
