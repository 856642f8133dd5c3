package observed

// A terraformRow is an error that the Terraform AWS provider handles. That provider matches a code and
// a part of the message, and shows no status, so each row has the status 400.
type terraformRow struct {
	file                     string // under internal/service in hashicorp/terraform-provider-aws, or a module's issue
	service, operation, code string
	message                  string // "" if the code alone decides
	treatment                Treatment
}

func fromTerraform(table []terraformRow) (refusals []Refusal) {
	for _, r := range table {
		refusals = append(refusals, row(Refusal{
			Service: r.service, Operation: r.operation, Status: 400, Code: r.code, Message: r.message,
			Treatment: r.treatment, Source: "Terraform, " + r.file,
		}))
	}
	return refusals
}

// Terraform lists the errors that the Terraform AWS provider handles. It sometimes retries every error
// with a given code, even if some are permanent. The row then has the message of the temporary case.
//
// Terraform waits two to five minutes for IAM propagation. We wait 48 seconds, as the cdkd CLI
// does, because a permission that is really missing produces the same messages.
var Terraform = fromTerraform([]terraformRow{
	{"acm/certificate.go", "ACM", "DeleteCertificate", "ResourceInUseException", "", Awaited},
	{"apigateway/account.go", "API Gateway", "UpdateAccount", "BadRequestException", "could not successfully write to CloudWatch Logs", Retried},
	{"apigateway/account.go", "API Gateway", "UpdateAccount", "BadRequestException", "does not have required permissions", Retried},
	{"apigateway/method_response.go", "API Gateway", "PutMethodResponse", "ConflictException", "concurrent modification", Retried},
	{"apigateway/service_package.go", "API Gateway", "PutMethod", "ConflictException", "try again later", Retried},
	{"apigatewayv2/authorizer.go", "ApiGatewayV2", "DeleteAuthorizer", "ConflictException", "", Retried},
	{"apigatewayv2/service_package.go", "ApiGatewayV2", "CreateRoute", "ConflictException", "try again later", Retried},
	{"appsync/resolver.go", "AppSync", "CreateResolver", "ConcurrentModificationException", "", Retried},
	{"appsync/service_package.go", "AppSync", "CreateGraphqlApi", "ConcurrentModificationException", "", Retried},
	{"autoscaling/group.go", "Auto Scaling", "CreateAutoScalingGroup", "ValidationError", "Invalid IAM Instance Profile", Retried},
	{"autoscaling/group.go", "Auto Scaling", "DeleteAutoScalingGroup", "ResourceInUse", "", Retried},
	{"autoscaling/group.go", "Auto Scaling", "DeleteAutoScalingGroup", "ScalingActivityInProgress", "", Awaited},
	{"autoscaling/lifecycle_hook.go", "Auto Scaling", "PutLifecycleHook", "ValidationError", "Unable to publish test message to notification target", Retried},
	{"cloudfront/distribution.go", "CloudFront", "CreateDistribution", "InvalidViewerCertificate", "", Retried},
	{"cloudfront/distribution.go", "CloudFront", "DeleteDistribution", "DistributionNotDisabled", "", Retried},
	{"cloudfront/distribution.go", "CloudFront", "UpdateDistribution", "InvalidViewerCertificate", "", Retried},
	{"cloudtrail/cloudtrail.go", "CloudTrail", "CreateTrail", "InvalidCloudWatchLogsRoleArnException", "", Retried},
	{"cloudtrail/cloudtrail.go", "CloudTrail", "UpdateTrail", "InvalidCloudWatchLogsLogGroupArnException", "", Retried},
	{"codebuild/project.go", "CodeBuild", "CreateProject", "InvalidInputException", "Not authorized to perform DescribeSecurityGroups", Retried},
	{"codebuild/project.go", "CodeBuild", "CreateProject", "InvalidInputException", "is not authorized to perform", Retried},
	{"codebuild/project.go", "CodeBuild", "UpdateProject", "InvalidInputException", "Not authorized to perform", Retried},
	{"cognitoidp/user_pool.go", "Cognito Identity Provider", "CreateUserPool", "InvalidSmsRoleAccessPolicyException", "", Retried},
	{"cognitoidp/user_pool.go", "Cognito Identity Provider", "CreateUserPool", "InvalidSmsRoleTrustRelationshipException", "", Retried},
	{"cognitoidp/user_pool_client.go", "Cognito Identity Provider", "UpdateUserPoolClient", "ConcurrentModificationException", "", Retried},
	{"dynamodb/table.go", "DynamoDB", "CreateTable", "LimitExceededException", "indexed tables that can be created simultaneously", Awaited},
	{"dynamodb/table.go", "DynamoDB", "DeleteTable", "LimitExceededException", "simultaneously", Awaited},
	{"dynamodb/table.go", "DynamoDB", "DeleteTable", "ResourceInUseException", "", Awaited},
	{"dynamodb/table.go", "DynamoDB", "UpdateContinuousBackups", "ContinuousBackupsUnavailableException", "", Awaited},
	{"ec2/ec2_eip.go", "EC2", "AssociateAddress", "InvalidAllocationID.NotFound", "", Retried},
	{"ec2/ec2_eip.go", "EC2", "AssociateAddress", "InvalidInstanceID", "pending instance", Awaited},
	{"ec2/ec2_instance.go", "EC2", "ReplaceIamInstanceProfileAssociation", "InvalidParameterValue", "Invalid IAM Instance Profile", Retried},
	{"ec2/ec2_instance.go", "EC2", "RunInstances", "InvalidParameterValue", "Invalid IAM Instance Profile", Retried},
	{"ec2/ec2_instance.go", "EC2", "RunInstances", "InvalidParameterValue", "has no associated IAM Roles", Retried},
	{"ec2/ec2_instance.go", "EC2", "StartInstances", "InvalidParameterValue", "LaunchPlan instance type does not match", Retried},
	{"ec2/service_package.go", "EC2", "AttachVpnGateway", "InvalidParameterValue", "pending VPNs or Virtual Interfaces", Awaited},
	{"ec2/service_package.go", "EC2", "RunInstances", "InsufficientInstanceCapacity", "", Retried},
	{"ec2/vpc_.go", "EC2", "CreateVpc", "UnsupportedOperation", "is not monitored by IPAM", Retried},
	{"ec2/vpc_.go", "EC2", "DeleteVpc", "DependencyViolation", "", Awaited},
	{"ec2/vpc_flow_log.go", "EC2", "CreateFlowLogs", "InvalidParameter", "Unable to assume given IAM role", Retried},
	{"ec2/vpc_internet_gateway.go", "EC2", "AttachInternetGateway", "InvalidInternetGatewayID.NotFound", "", Retried},
	{"ec2/vpc_internet_gateway.go", "EC2", "DeleteInternetGateway", "DependencyViolation", "", Awaited},
	{"ec2/vpc_network_acl.go", "EC2", "DeleteNetworkAcl", "DependencyViolation", "", Awaited},
	{"ec2/vpc_network_acl_association.go", "EC2", "ReplaceNetworkAclAssociation", "InvalidAssociationID.NotFound", "", Retried},
	{"ec2/vpc_route.go", "EC2", "CreateRoute", "InvalidTransitGatewayID.NotFound", "", Retried},
	{"ec2/vpc_route_table_association.go", "EC2", "AssociateRouteTable", "InvalidRouteTableID.NotFound", "", Retried},
	{"ec2/vpc_security_group.go", "EC2", "DeleteSecurityGroup", "DependencyViolation", "", Awaited},
	{"ec2/vpc_security_group.go", "EC2", "DeleteSecurityGroup", "InvalidGroup.InUse", "", Retried},
	{"ec2/vpc_subnet.go", "EC2", "DeleteSubnet", "DependencyViolation", "", Awaited},
	{"ecr/repository_policy.go", "ECR", "SetRepositoryPolicy", "InvalidParameterException", "Invalid parameter at 'PolicyText' failed to satisfy constraint: 'Invalid repository policy provided'", Retried},
	{"ecs/cluster.go", "ECS", "CreateCluster", "InvalidParameterException", "Unable to assume the service linked role", Retried},
	{"ecs/cluster.go", "ECS", "DeleteCluster", "ClusterContainsServicesException", "", Awaited},
	{"ecs/cluster.go", "ECS", "DeleteCluster", "ClusterContainsTasksException", "", Awaited},
	{"ecs/cluster.go", "ECS", "DeleteCluster", "UpdateInProgressException", "", Awaited},
	{"ecs/cluster_capacity_providers.go", "ECS", "PutClusterCapacityProviders", "ClientException", "Cluster was not ACTIVE", Retried},
	{"ecs/cluster_capacity_providers.go", "ECS", "PutClusterCapacityProviders", "ResourceInUseException", "", Retried},
	{"ecs/cluster_capacity_providers.go", "ECS", "PutClusterCapacityProviders", "UpdateInProgressException", "", Awaited},
	{"ecs/service.go", "ECS", "CreateService", "ClusterNotFoundException", "", Retried},
	{"ecs/service.go", "ECS", "CreateService", "InvalidParameterException", "ECS service role being passed", Retried},
	{"ecs/service.go", "ECS", "CreateService", "InvalidParameterException", "Unable to assume the service linked role", Retried},
	{"ecs/service.go", "ECS", "CreateService", "InvalidParameterException", "does not have an associated load balancer", Retried},
	{"ecs/service.go", "ECS", "DeleteService", "DependencyViolation", "", Awaited},
	{"ecs/service.go", "ECS", "DeleteService", "InvalidParameterException", "while deployments are active", Awaited},
	{"efs/file_system_policy.go", "EFS", "PutFileSystemPolicy", "InvalidPolicyException", "Policy contains invalid Principal block", Retried},
	{"elasticache/cluster.go", "ElastiCache", "DeleteCacheCluster", "InvalidCacheClusterState", "", Awaited},
	{"elasticache/subnet_group.go", "ElastiCache", "DeleteCacheSubnetGroup", "DependencyViolation", "", Awaited},
	{"elbv2/listener.go", "Elastic Load Balancing v2", "CreateListener", "CertificateNotFound", "", Retried},
	{"elbv2/listener_certificate.go", "Elastic Load Balancing v2", "AddListenerCertificates", "CertificateNotFound", "", Retried},
	{"elbv2/target_group.go", "Elastic Load Balancing v2", "DeleteTargetGroup", "ResourceInUse", "", Retried},
	{"elbv2/target_group_attachment.go", "Elastic Load Balancing v2", "RegisterTargets", "InvalidTarget", "not in a running state", Retried},
	{"events/rule.go", "EventBridge", "DeleteRule", "ValidationException", "Rule can't be deleted since it has targets", Retried},
	{"events/rule.go", "EventBridge", "PutRule", "ValidationException", "cannot be assumed by principal", Retried},
	{"firehose/delivery_stream.go", "Firehose", "CreateDeliveryStream", "InvalidArgumentException", "Access was denied", Retried},
	{"firehose/delivery_stream.go", "Firehose", "CreateDeliveryStream", "InvalidArgumentException", "Firehose is unable to assume role", Retried},
	{"firehose/delivery_stream.go", "Firehose", "CreateDeliveryStream", "InvalidArgumentException", "Verify that the IAM role has access", Retried},
	{"firehose/delivery_stream.go", "Firehose", "CreateDeliveryStream", "InvalidArgumentException", "is not authorized to", Retried},
	{"firehose/delivery_stream.go", "Firehose", "CreateDeliveryStream", "InvalidArgumentException", "role specified in VpcConfiguration has permissions", Retried},
	{"iam/group_policy_attachment.go", "IAM", "DetachGroupPolicy", "ConcurrentModification", "", Retried},
	{"iam/instance_profile.go", "IAM", "AddRoleToInstanceProfile", "NoSuchEntity", "", Retried},
	{"iam/role.go", "IAM", "CreateRole", "MalformedPolicyDocument", "Invalid principal in policy", Retried},
	{"iam/role.go", "IAM", "DeleteRole", "DeleteConflict", "Cannot delete", Retried},
	{"iam/role_policy_attachment.go", "IAM", "AttachRolePolicy", "ConcurrentModification", "", Retried},
	{"iam/user.go", "IAM", "DeleteLoginProfile", "EntityTemporarilyUnmodifiable", "", Retried},
	{"iam/user_policy_attachment.go", "IAM", "AttachUserPolicy", "ConcurrentModification", "", Retried},
	{"kinesis/service_package.go", "Kinesis", "AddTagsToStream", "LimitExceededException", "Rate exceeded for stream", Retried},
	{"kinesis/service_package.go", "Kinesis", "CreateStream", "LimitExceededException", "simultaneously be in CREATING or DELETING", Awaited},
	{"kms/alias.go", "KMS", "CreateAlias", "NotFoundException", "", Retried},
	{"kms/key.go", "KMS", "CreateKey", "MalformedPolicyDocumentException", "Policy contains a statement with one or more invalid principals", Retried},
	{"kms/key.go", "KMS", "EnableKeyRotation", "DisabledException", "", Retried},
	{"lambda/event_source_mapping.go", "Lambda", "CreateEventSourceMapping", "InvalidParameterValueException", "Please ensure the role can perform", Retried},
	{"lambda/event_source_mapping.go", "Lambda", "DeleteEventSourceMapping", "ResourceInUseException", "", Awaited},
	{"lambda/event_source_mapping.go", "Lambda", "UpdateEventSourceMapping", "ResourceInUseException", "", Awaited},
	{"lambda/function.go", "Lambda", "CreateFunction", "InvalidParameterValueException", "KMS key is invalid for CreateGrant", Retried},
	{"lambda/function.go", "Lambda", "CreateFunction", "InvalidParameterValueException", "cannot be assumed", Retried},
	{"lambda/function.go", "Lambda", "CreateFunction", "InvalidParameterValueException", "execution role does not have permissions", Retried},
	{"lambda/function.go", "Lambda", "CreateFunction", "InvalidParameterValueException", "throttled by EC2", Awaited},
	{"lambda/function.go", "Lambda", "PublishVersion", "ResourceConflictException", "in progress", Awaited},
	{"lambda/function.go", "Lambda", "UpdateFunctionConfiguration", "ResourceConflictException", "in progress", Awaited},
	{"lambda/function_event_invoke_config.go", "Lambda", "PutFunctionEventInvokeConfig", "InvalidParameterValueException", "execution role does not have permissions", Retried},
	{"lambda/permission.go", "Lambda", "AddPermission", "ResourceConflictException", "concurrent update", Retried},
	{"lambda/permission.go", "Lambda", "AddPermission", "ResourceNotFoundException", "", Retried},
	{"logs/group.go", "CloudWatch Logs", "DeleteLogGroup", "OperationAbortedException", "", Retried},
	{"logs/subscription_filter.go", "CloudWatch Logs", "PutSubscriptionFilter", "InvalidParameterException", "Could not deliver test message", Retried},
	{"logs/subscription_filter.go", "CloudWatch Logs", "PutSubscriptionFilter", "InvalidParameterException", "Could not execute the lambda function", Retried},
	{"logs/subscription_filter.go", "CloudWatch Logs", "PutSubscriptionFilter", "OperationAbortedException", "", Retried},
	{"logs/subscription_filter.go", "CloudWatch Logs", "PutSubscriptionFilter", "ValidationException", "given CloudWatch Logs permission to assume the provided role", Retried},
	{"rds/cluster.go", "RDS", "DeleteDBCluster", "InvalidDBClusterStateFault", "", Awaited},
	{"rds/cluster_instance.go", "RDS", "DeleteDBInstance", "InvalidDBClusterStateFault", "", Awaited},
	{"rds/cluster_role_association.go", "RDS", "AddRoleToDBCluster", "InvalidDBClusterStateFault", "", Awaited},
	{"rds/cluster_role_association.go", "RDS", "RemoveRoleFromDBCluster", "InvalidDBClusterStateFault", "", Awaited},
	{"rds/instance.go", "RDS", "CreateDBInstance", "InvalidParameterValue", "required permissions for: ENHANCED_MONITORING", Retried},
	{"rds/instance.go", "RDS", "CreateDBInstance", "ValidationError", "RDS couldn't fetch the role from instance profile", Retried},
	{"rds/instance.go", "RDS", "DeleteDBInstance", "InvalidDBInstanceState", "", Awaited},
	{"rds/instance.go", "RDS", "ModifyDBInstance", "InvalidDBClusterStateFault", "", Awaited},
	{"rds/instance.go", "RDS", "ModifyDBInstance", "InvalidDBInstanceState", "your request later", Awaited},
	{"rds/instance.go", "RDS", "ModifyDBInstance", "InvalidParameterValue", "IAM role ARN value is invalid", Retried},
	{"rds/instance_role_association.go", "RDS", "AddRoleToDBInstance", "InvalidDBInstanceState", "", Awaited},
	{"route53/record.go", "Route 53", "ChangeResourceRecordSets", "NoSuchHostedZone", "", Retried},
	{"s3/bucket.go", "S3", "CreateBucket", "OperationAborted", "conflicting conditional operation", Retried},
	{"s3/bucket.go", "S3", "PutBucketReplication", "InvalidRequest", "Versioning must be 'Enabled'", Retried},
	{"terraform-aws-s3-bucket#172", "S3", "PutBucketReplication", "InvalidRequest", "Destination bucket must have versioning enabled.", Retried},
	{"s3/bucket_ownership_controls.go", "S3", "DeleteBucketOwnershipControls", "OperationAborted", "", Retried},
	{"s3/bucket_policy.go", "S3", "PutBucketPolicy", "MalformedPolicy", "Invalid principal in policy", Retried},
	{"s3/bucket_policy.go", "S3", "PutBucketPolicy", "NoSuchBucket", "", Retried},
	{"s3/service_package.go", "S3", "PutBucketEncryption", "OperationAborted", "", Retried},
	{"scheduler/schedule.go", "Scheduler", "CreateSchedule", "ValidationException", "The execution role you provide must allow", Retried},
	{"secretsmanager/secret.go", "Secrets Manager", "CreateSecret", "InvalidRequestException", "scheduled for deletion", Retried},
	{"secretsmanager/secret.go", "Secrets Manager", "CreateSecret", "InvalidRequestException", "was deleted", Retried},
	{"secretsmanager/secret.go", "Secrets Manager", "PutResourcePolicy", "MalformedPolicyDocumentException", "contains an unsupported principal", Retried},
	{"servicediscovery/http_namespace.go", "ServiceDiscovery", "DeleteNamespace", "ResourceInUse", "", Retried},
	{"sfn/state_machine.go", "SFN", "CreateStateMachine", "AccessDeniedException", "authorized to assume the provided role", Retried},
	{"sfn/state_machine.go", "SFN", "CreateStateMachine", "StateMachineDeleting", "", Awaited},
	{"sqs/attribute_funcs.go", "SQS", "SetQueueAttributes", "InvalidAttributeValue", "Invalid value for the parameter Policy", Retried},
	{"sqs/queue.go", "SQS", "CreateQueue", "AWS.SimpleQueueService.QueueDeletedRecently", "", Retried},
	{"wafv2/service_package.go", "WAFV2", "CreateWebACL", "WAFServiceLinkedRoleErrorException", "Retry", Retried},
	{"wafv2/service_package.go", "WAFV2", "CreateWebACL", "WAFTagOperationException", "Retry your request", Retried},
	{"wafv2/web_acl.go", "WAFV2", "CreateWebACL", "WAFUnavailableEntityException", "", Retried},
	{"wafv2/web_acl.go", "WAFV2", "DeleteWebACL", "WAFAssociatedItemException", "", Awaited},

	// Not retried, because this is an account quota. Only the limit on simultaneous operations
	// is temporary.
	{"dynamodb/table.go", "DynamoDB", "DeleteTable", "LimitExceededException", "Subscriber limit exceeded", Returned},
	// The next two are not retried, because a mistake in the template produces the same errors.
	{"ec2/vpc_route.go", "EC2", "CreateRoute", "InvalidParameterException", "", Returned},
	{"sns/topic.go", "SNS", "SetTopicAttributes", "InvalidParameter", "", Returned},
	// Not retried, because storage optimization takes hours.
	{"rds/instance.go", "RDS", "ModifyDBInstance", "InvalidParameterCombination", "previous storage change is being optimized", Returned},
	// Not retried, because the replicas take hours to disappear. The next deploy tries the
	// delete again.
	{"lambda/function.go", "Lambda", "DeleteFunction", "InvalidParameterValueException", "because it is a replicated function", Returned},
	// Not retried, because the provider detaches the cluster from its global cluster, and
	// waits, before deleting it.
	{"rds/cluster.go", "RDS", "DeleteDBCluster", "InvalidDBClusterStateFault", "cluster is a part of a global cluster", Returned},
	// Not retried, because a retry can succeed only without the Tier that the template
	// declares.
	{"ssm/parameter.go", "SSM", "PutParameter", "ValidationException", "Tier is not supported", Returned},
	// Not retried, because a wrong ARN produces the same message.
	{"lambda/function_event_invoke_config.go", "Lambda", "PutFunctionEventInvokeConfig", "InvalidParameterValueException", "destination ARN", Returned},
	// The next two are not retried, because a mistake in the template produces the same errors.
	{"cloudfront/distribution.go", "CloudFront", "UpdateDistribution", "IllegalUpdate", "", Returned},
	{"ec2/vpc_route.go", "EC2", "DeleteRoute", "InvalidParameterException", "", Returned},
	// The next two are not retried, because waiting does not change the cluster's role in its
	// replication group.
	{"elasticache/cluster.go", "ElastiCache", "DeleteCacheCluster", "InvalidCacheClusterState", "serving as primary", Returned},
	{"elasticache/cluster.go", "ElastiCache", "DeleteCacheCluster", "InvalidCacheClusterState", "only member of a replication group", Returned},
	// The remaining errors report quotas. Terraform does not retry them either.
	{"cognitoidp/service_package.go", "Cognito Identity Provider", "CreateGroup", "LimitExceededException", "", Returned},
	{"events/service_package.go", "EventBridge", "PutRule", "LimitExceededException", "exceeds the maximum number allowed", Returned},
	{"logs/service_package.go", "CloudWatch Logs", "PutResourcePolicy", "LimitExceededException", "Resource limit exceeded", Returned},
})
