package retry

import (
	"slices"
	"strings"
)

// A rejection matches an error with which AWS temporarily rejects a write, and says how to retry
// it. An empty string field matches anything.
type rejection struct {
	service, operation string
	handler            string // the resource type whose Cloud Control handler failed
	code               string // prefix of the error code
	message            string // substring of the error message
	// An entry has a wait or a class. One with neither is an exception, which keeps later entries
	// from matching.
	wait  *wait // how long to repeat the call alone
	class Class // how to retry the whole operation
}

// rejections are matched in order. Add every new rule here, with its service, so that it cannot delay
// another service's permanent error. Each must match a row of package observed, which has its source.
var rejections = []rejection{
	// The handler does not see a new security group for some seconds.
	{service: "CloudControl", handler: "AWS::Lambda::CapacityProvider", message: "One or more security group IDs are invalid", class: Transient},
	// Cloud Control calls are not repeated here: its conflict errors concern request tokens, not a
	// busy resource.
	{service: "CloudControl"},

	// API Gateway allows an account only one CreateRestApi or DeleteRestApi call per 30 seconds.
	{service: "API Gateway", code: "TooManyRequests", wait: quotaWait},
	{service: "ApiGatewayV2", code: "TooManyRequests", wait: quotaWait},

	{service: "API Gateway", code: "Conflict", message: "try again later", wait: conflictWait},
	{service: "ApiGatewayV2", code: "Conflict", message: "try again later", wait: conflictWait},

	// A REST API takes minutes to apply a new endpoint type or security policy.
	{service: "API Gateway", operation: "UpdateRestApi", code: "BadRequest", message: "already an update in progress", wait: busyWait},
	{service: "API Gateway", operation: "UpdateRestApi", code: "BadRequest", message: "endpoint type update is still in progress", wait: busyWait},

	{service: "AppSync", message: "Schema is currently being altered", wait: busyWait},

	{service: "CodeBuild", code: "InvalidInput", message: "Not authorized to perform", wait: visibilityWait},

	{service: "DynamoDB", operation: "CreateTable", code: "ResourceInUse"}, // the table name is taken, so waiting does not help
	// The provider handles these two, because a backfill can take hours.
	{service: "DynamoDB", operation: "DeleteTable", code: "ResourceInUse", message: "while indexes are being"},
	{service: "DynamoDB", operation: "UpdateTable", code: "LimitExceeded", message: "Only 1 online index"},
	{service: "DynamoDB", code: "ResourceInUse", wait: busyWait},
	{service: "DynamoDB", code: "ContinuousBackupsUnavailable", wait: busyWait},
	{service: "DynamoDB", code: "LimitExceeded", message: "tags are being updated", wait: conflictWait},
	{service: "DynamoDB", code: "LimitExceeded", message: "simultaneously", wait: quotaWait},

	{service: "EC2", code: "InvalidParameterValue", message: "pending VPNs or Virtual Interfaces", wait: busyWait},
	{service: "EC2", operation: "AssociateAddress", code: "InvalidInstanceID", message: "pending instance", wait: busyWait},
	{service: "EC2", operation: "StartInstances", code: "InvalidParameterValue", message: "LaunchPlan instance type does not match", wait: visibilityWait},
	{service: "EC2", operation: "CreateVpc", code: "UnsupportedOperation", message: "is not monitored by IPAM", wait: visibilityWait},

	{service: "ECR", code: "InvalidParameter", message: "Invalid repository policy provided", wait: visibilityWait},

	{service: "ECS", code: "ClientException", message: "Cluster was not ACTIVE", wait: visibilityWait},
	{service: "ECS", operation: "DeleteService", code: "InvalidParameter", message: "while deployments are active", wait: busyWait},
	{service: "ECS", operation: "PutClusterCapacityProviders", code: "ResourceInUse", wait: busyWait},
	{service: "ECS", code: "UpdateInProgress", wait: busyWait},

	{service: "EFS", code: "IncorrectFileSystemLifeCycleState", wait: conflictWait},

	{service: "Elastic Load Balancing v2", operation: "RegisterTargets", code: "InvalidTarget", message: "not in a running state", wait: visibilityWait},

	{service: "Firehose", operation: "CreateDeliveryStream", code: "ResourceInUse"},
	{service: "Firehose", code: "ResourceInUse", wait: busyWait},
	{service: "Firehose", code: "InvalidArgument", message: "Access was denied", wait: visibilityWait},
	{service: "Firehose", code: "InvalidArgument", message: "is not authorized to", wait: visibilityWait},

	{service: "IAM", code: "EntityTemporarilyUnmodifiable", wait: conflictWait},

	{service: "Kinesis", operation: "CreateStream", code: "ResourceInUse"},
	{service: "Kinesis", message: "already exists"},
	{service: "Kinesis", code: "ResourceInUse", wait: busyWait},
	{service: "Kinesis", code: "LimitExceeded", message: "simultaneously", wait: quotaWait},
	{service: "Kinesis", code: "LimitExceeded", message: "concurrent", wait: quotaWait},

	// A key that was enabled a moment ago can still be seen as disabled.
	{service: "KMS", operation: "EnableKeyRotation", code: "Disabled", wait: visibilityWait},
	{service: "KMS", operation: "DisableKeyRotation", code: "Disabled", wait: visibilityWait},

	{service: "Lambda", code: "ResourceConflict", message: "in progress", wait: busyWait},
	{service: "Lambda", code: "ResourceConflict", message: "Pending", wait: busyWait},
	{service: "Lambda", code: "ResourceConflict", message: "concurrent update", wait: conflictWait},
	{service: "Lambda", code: "ResourceInUse", wait: busyWait},
	{service: "Lambda", code: "InvalidParameterValue", message: "throttled by EC2", wait: quotaWait},

	{service: "RDS", message: "stopped"},
	{service: "RDS", operation: "ModifyDBInstance", code: "InvalidDBClusterState", wait: busyWait},
	{service: "RDS", operation: "AddRoleToDBCluster", code: "InvalidDBClusterState", wait: busyWait},
	{service: "RDS", operation: "RemoveRoleFromDBCluster", code: "InvalidDBClusterState", wait: busyWait},
	{service: "RDS", operation: "AddRoleToDBInstance", code: "InvalidDBInstanceState", wait: busyWait},
	{service: "RDS", operation: "ModifyDBInstance", code: "InvalidDBInstanceState", message: "your request later", wait: busyWait},
	// These refusals do not name the status, which may last. The caller reads it, and waits if it passes.
	{service: "RDS", operation: "ModifyDBInstance", code: "InvalidDBInstanceState"},
	{service: "RDS", operation: "CreateDBClusterSnapshot", code: "InvalidDBClusterState"},
	// These statuses last.
	{service: "RDS", code: "InvalidDBClusterState", message: "inaccessible-"},
	{service: "RDS", code: "InvalidDBClusterState", message: "failed."},
	// The codes alone do not decide, because RDS also uses them for invalid settings.
	{service: "RDS", code: "InvalidDB", message: "available state", wait: busyWait},
	{service: "RDS", code: "InvalidDBClusterState", message: "available for modification", wait: busyWait},
	{service: "RDS", code: "InvalidDBClusterState", message: "Please try again", wait: busyWait},
	{service: "RDS", code: "InvalidDBInstanceState", message: "in-progress management operation", wait: busyWait},

	// Switching accelerated recovery locks a zone for up to ten minutes.
	{service: "Route 53", message: "is marked disabled for mutation", wait: busyWait},

	// CreateBucket is exempt from the OperationAborted entry below. For this call, that code means
	// that a bucket of the same name was just deleted, which [Do] retries as a Cooldown.
	{service: "S3", operation: "CreateBucket"},
	// A change to Block Public Access takes effect with a delay. A missing permission has another message.
	{service: "S3", operation: "PutBucketPolicy", code: "AccessDenied", message: "BlockPublicPolicy", wait: accessBlockWait},
	{service: "S3", operation: "PutBucketReplication", code: "InvalidRequest", message: "Versioning must be 'Enabled'", wait: visibilityWait},
	{service: "S3", operation: "PutBucketReplication", code: "InvalidRequest", message: "Destination bucket must have versioning enabled", wait: visibilityWait},

	{service: "Secrets Manager", operation: "CreateSecret", code: "InvalidRequest", message: "was deleted", wait: visibilityWait},

	{service: "SFN", operation: "CreateStateMachine", code: "StateMachineDeleting", wait: busyWait},
	{service: "SFN", operation: "UpdateStateMachine", code: "Conflict", wait: conflictWait},

	{service: "SSM", code: "TooManyUpdates", wait: conflictWait},

	{service: "WAFV2", code: "WAFServiceLinkedRoleError", message: "Retry", wait: visibilityWait},
	{service: "WAFV2", code: "WAF", message: "Retry your request", wait: conflictWait},

	{code: "ConcurrentAccess", wait: conflictWait},
	{code: "ConcurrentModification", wait: conflictWait},
	{code: "ConcurrentUpdate", wait: conflictWait},
	{code: "OperationAborted", wait: conflictWait},
	{code: "Conflict", message: "concurrent", wait: conflictWait},
}

func (c Call) waitFor(err error) *wait {
	for _, l := range chain(err) {
		// A call that failed with a server error may have taken effect, so it is not safe to
		// repeat.
		if l.code == "" || l.status >= 500 {
			continue
		}
		l.call = c
		if r := rejectionOf(l); r != nil {
			return r.wait
		}
	}
	return nil
}

// rejectionOf returns the first entry that matches an error, or nil.
func rejectionOf(l link) *rejection {
	is := func(wanted, actual string) bool { return wanted == "" || wanted == actual }
	for i, r := range rejections {
		sameCall := is(r.service, l.call.Service) && is(r.operation, l.call.Operation) && is(r.handler, l.handler)
		if sameCall && strings.HasPrefix(l.code, r.code) && strings.Contains(l.message, r.message) {
			return &rejections[i]
		}
	}
	return nil
}

// blockedCodes are substrings of the error codes that can block a delete for many minutes, such as
// DependencyViolation for a subnet. [WhileBlocked] retries them until the deadline. Other in-use
// errors (inUseCodes) get only the usual retries of a Transient error.
var blockedCodes = []string{
	"ClusterContains",
	"DependencyViolation",
	"FileSystemInUse",
	"InProgress",
	"InvalidCacheClusterState",
	"InvalidDBClusterState",
	"InvalidDBInstanceState",
	"InvalidReplicationGroupState",
	"ResourceInUseException",
	"WAFAssociatedItem",
}

// permanentBlocks are substrings of error messages that show that a delete stays blocked until the
// user acts, as with deletion protection. [WhileBlocked] does not retry such an error, even if its
// code is in blockedCodes.
var permanentBlocks = []string{"protection", "non-deleting state", "stopped", "global cluster", "serving as primary", "only member of a replication group"}

func deleteBlocked(err error) bool {
	return slices.ContainsFunc(chain(err), func(l link) bool {
		return containsAny(l.code, blockedCodes) && !containsAny(l.message, permanentBlocks)
	})
}

func containsAny(text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}
