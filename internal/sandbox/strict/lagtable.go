package strict

import "slices"

var lags = slices.Concat(visibility, propagation, busy, rates)

// sdkAttempts is the number of rejections that exhausts an SDK client's own retries.
const sdkAttempts = 3

var (
	newBucket        = event{"s3: CreateBucket", inPath}
	newCertificate   = event{"acm: RequestCertificate", output("CertificateArn")}
	newGateway       = event{"ec2: CreateInternetGateway", output("internetGateway.internetGatewayId")}
	newKey           = event{"kms: CreateKey", output("KeyMetadata.KeyId")}
	newProfile       = event{"iam: CreateInstanceProfile", input("InstanceProfileName")}
	newQueue         = event{"sqs: CreateQueue", input("QueueName")}
	newRole          = event{"iam: CreateRole", output("CreateRoleResult.Role.Arn")}
	newRolePolicy    = event{"iam: PutRolePolicy", anyResource}
	newRouteTable    = event{"ec2: CreateRouteTable", output("routeTable.routeTableId")}
	newSecurityGroup = event{"ec2: CreateSecurityGroup", output("groupId")}
	newSubnet        = event{"ec2: CreateSubnet", output("subnet.subnetId")}
	newTable         = event{"dynamodb: CreateTable", input("TableName")}
	newVPC           = event{"ec2: CreateVpc", output("vpc.vpcId")}
)

const (
	ec2Consistency = "API, eventual consistency in Amazon EC2"
	iamConsistency = "IAM User Guide, changes are not always immediately visible"
	cdkdRetries    = "cdkd, table of retryable errors"
)

func ec2NotFound(code, noun string) Rejection {
	return Rejection{400, code + ".NotFound", "The " + noun + " '{}' does not exist", ec2Consistency}
}

// visibility lists the calls that fail with a not-found error right after a resource is created.
//
// Calls that configure the resource and calls that create its dependents have separate entries,
// such as ModifyVpcAttribute and CreateSubnet. With a shared entry, the earlier call would use up
// the only rejection, and the later call would never be tested.
var visibility = []lag{
	{after: newBucket, rejects: "s3: PutBucket* PutPublicAccessBlock",
		with: Rejection{404, "NoSuchBucket", "The specified bucket does not exist", "S3 User Guide, consistency of bucket configurations; recorded"}},
	{after: newQueue, rejects: "sqs: GetQueueAttributes SetQueueAttributes TagQueue",
		with: Rejection{400, "QueueDoesNotExist", "The specified queue does not exist.", "API, CreateQueue"}},
	{after: newTable, rejects: "dynamodb: DescribeTable",
		with: Rejection{400, "ResourceNotFoundException", "Requested resource not found: Table: {} not found", "API, DescribeTable; recorded"}},
	{after: newKey, rejects: "kms: DescribeKey EnableKeyRotation DisableKey PutKeyPolicy",
		with: Rejection{400, "NotFoundException", "Key '{}' does not exist", "API, CreateKey; recorded"}},
	{after: newKey, rejects: "kms: CreateAlias",
		with: Rejection{400, "NotFoundException", "Key '{}' does not exist", "API, CreateAlias; recorded"}},
	{after: event{"states: CreateStateMachine", output("stateMachineArn")}, rejects: "states: DescribeStateMachine",
		with: Rejection{400, "StateMachineDoesNotExist", "State Machine Does Not Exist: '{}'", "API, DescribeStateMachine; recorded"}},
	{after: event{"secretsmanager: CreateSecret", output("ARN")}, rejects: "secretsmanager: DescribeSecret PutResourcePolicy",
		with: Rejection{400, "ResourceNotFoundException", "Secrets Manager can't find the specified secret.", "API, ListSecrets: all operations are eventually consistent; recorded"}},
	{after: event{"iam: CreateRole", input("RoleName")}, rejects: "iam: GetRole AttachRolePolicy PutRolePolicy AddRoleToInstanceProfile",
		with: Rejection{404, "NoSuchEntity", "The role with name {} cannot be found.", iamConsistency}},
	{after: event{"iam: CreateUser", input("UserName")}, rejects: "iam: AttachUserPolicy PutUserPolicy AddUserToGroup CreateAccessKey CreateLoginProfile",
		with: Rejection{404, "NoSuchEntity", "The user with name {} cannot be found.", cdkdRetries + "; recorded"}},
	{after: event{"iam: CreatePolicy", output("CreatePolicyResult.Policy.Arn")}, rejects: "iam: Attach*Policy",
		with: Rejection{404, "NoSuchEntity", "Policy {} does not exist or is not attachable.", iamConsistency + "; recorded"}},

	{after: newVPC, rejects: "ec2: DescribeVpcs ModifyVpcAttribute", with: ec2NotFound("InvalidVpcID", "vpc ID")},
	{after: newVPC, rejects: "ec2: Create* Attach* Associate*", with: ec2NotFound("InvalidVpcID", "vpc ID")},
	{after: newSubnet, rejects: "ec2: DescribeSubnets ModifySubnetAttribute", with: ec2NotFound("InvalidSubnetID", "subnet ID")},
	{after: newSubnet, rejects: "ec2: AssociateRouteTable CreateNatGateway RunInstances", with: ec2NotFound("InvalidSubnetID", "subnet ID")},
	{after: newRouteTable, rejects: "ec2: CreateRoute AssociateRouteTable", with: ec2NotFound("InvalidRouteTableID", "routeTable ID")},
	{after: newGateway, rejects: "ec2: AttachInternetGateway", with: ec2NotFound("InvalidInternetGatewayID", "internetGateway ID")},
	{after: newSecurityGroup, rejects: "ec2: Authorize* Revoke* RunInstances", with: ec2NotFound("InvalidGroup", "security group")},
	{after: event{"ec2: RunInstances", output("instancesSet.item.instanceId")}, rejects: "ec2: DescribeInstances ModifyInstanceAttribute",
		with: ec2NotFound("InvalidInstanceID", "instance ID")},
	{after: event{"ec2: CreateNatGateway", output("natGateway.natGatewayId")}, rejects: "ec2: DescribeNatGateways",
		with: Rejection{400, "NatGatewayNotFound", "NAT gateway {} was not found", ec2Consistency}},

	{after: event{"elasticloadbalancing: CreateLoadBalancer", output("*.LoadBalancers.member.LoadBalancerArn")},
		rejects: "elasticloadbalancing: DescribeLoadBalancers ModifyLoadBalancerAttributes", count: 2,
		with: Rejection{400, "LoadBalancerNotFound", "One or more load balancers not found", "Terraform issue 15214"}},
	{after: event{"elasticloadbalancing: CreateTargetGroup", output("*.TargetGroups.member.TargetGroupArn")},
		rejects: "elasticloadbalancing: ModifyTargetGroupAttributes RegisterTargets",
		with:    Rejection{400, "TargetGroupNotFound", "Target groups '{}' not found", "Terraform issues 19920 and 20454"}},
	{after: newCertificate, rejects: "acm: DescribeCertificate",
		with: Rejection{400, "ResourceNotFoundException", "Could not find certificate {}.", "API, RequestCertificate"}},
	{after: newCertificate, rejects: "elasticloadbalancing: CreateListener AddListenerCertificates",
		with: Rejection{400, "CertificateNotFound", "Certificate '{}' not found", "Terraform, aws_lb_listener"}},
	{after: newCertificate, rejects: "cloudfront: CreateDistribution",
		with: Rejection{400, "InvalidViewerCertificate", "The specified SSL certificate doesn't exist, isn't in us-east-1 region, isn't valid, or doesn't include a valid certificate chain.", "Terraform, aws_cloudfront_distribution"}},
	{after: event{"elasticloadbalancing: CreateTargetGroup", output("*.TargetGroups.member.TargetGroupArn")}, rejects: "ecs: CreateService",
		with: Rejection{400, "InvalidParameterException", "The target group with targetGroupArn {} does not have an associated load balancer.", "Terraform, aws_ecs_service"}},
}

// propagation lists the errors that services return when a new IAM role, policy or instance profile
// has not propagated to them yet.
var propagation = []lag{
	{after: newRole, rejects: "lambda: CreateFunction UpdateFunctionConfiguration",
		with: Rejection{400, "InvalidParameterValueException", "The role defined for the function cannot be assumed by Lambda.", cdkdRetries}},
	{after: newRolePolicy, rejects: "lambda: CreateEventSourceMapping",
		with: Rejection{400, "InvalidParameterValueException", "The function execution role does not have permissions to call ReceiveMessage on SQS", cdkdRetries}},
	{after: newRole, rejects: "states: CreateStateMachine UpdateStateMachine",
		with: Rejection{400, "AccessDeniedException", "Neither the global service principal states.amazonaws.com, nor the regional one is authorized to assume the provided role.", cdkdRetries}},
	{after: newRole, rejects: "scheduler: CreateSchedule",
		with: Rejection{400, "ValidationException", "The execution role you provide must allow AWS EventBridge Scheduler to assume the role.", "Terraform, aws_scheduler_schedule"}},
	{after: newRole, rejects: "iam: CreateRole UpdateAssumeRolePolicy",
		with: Rejection{400, "MalformedPolicyDocument", `Invalid principal in policy: "AWS":"{}"`, cdkdRetries}},
	{after: newRole, rejects: "s3: PutBucketPolicy",
		with: Rejection{400, "MalformedPolicy", "Invalid principal in policy", cdkdRetries}},
	{after: newRole, rejects: "kms: CreateKey PutKeyPolicy",
		with: Rejection{400, "MalformedPolicyDocumentException", "Policy contains a statement with one or more invalid principals.", cdkdRetries}},
	{after: newRole, rejects: "sqs: SetQueueAttributes",
		with: Rejection{400, "InvalidAttributeValue", "Invalid value for the parameter Policy.", cdkdRetries}},
	{after: newRole, rejects: "sns: SetTopicAttributes",
		with: Rejection{400, "InvalidParameter", "Invalid parameter: Policy Error: PrincipalNotFound", cdkdRetries}},
	{after: newRole, rejects: "secretsmanager: PutResourcePolicy",
		with: Rejection{400, "MalformedPolicyDocumentException", "This resource policy contains an unsupported principal.", "Terraform issue 14449"}},
	{after: newRole, rejects: "cognito-idp: CreateUserPool UpdateUserPool SetUserPoolMfaConfig",
		with: Rejection{400, "InvalidSmsRoleAccessPolicyException", "Role does not have permission to publish with SNS", "Terraform, aws_cognito_user_pool"}},
	{after: newRole, rejects: "firehose: CreateDeliveryStream",
		with: Rejection{400, "InvalidArgumentException", "Firehose is unable to assume role {}. Please check the role provided.", cdkdRetries}},
	{after: newRole, rejects: "logs: PutSubscriptionFilter",
		with: Rejection{400, "InvalidParameterException", "Could not deliver test message to specified Kinesis stream. Check if the given kinesis stream is in ACTIVE state.", "Terraform, aws_cloudwatch_log_subscription_filter"}},
	{after: newRole, rejects: "apigateway: UpdateAccount",
		with: Rejection{400, "BadRequestException", "The role ARN does not have required permissions configured.", "Terraform, aws_api_gateway_account"}},
	{after: newRole, rejects: "cloudtrail: CreateTrail UpdateTrail",
		with: Rejection{400, "InvalidCloudWatchLogsRoleArnException", "Access denied. Check the trust relationships for your role.", "Terraform, aws_cloudtrail"}},
	{after: newRole, rejects: "codebuild: CreateProject",
		with: Rejection{400, "InvalidInputException", "CodeBuild is not authorized to perform: sts:AssumeRole on {}", cdkdRetries}},
	{after: newRole, rejects: "rds: CreateDBInstance ModifyDBInstance",
		with: Rejection{400, "InvalidParameterValue", "IAM role ARN value is invalid or does not include the required permissions for: ENHANCED_MONITORING", cdkdRetries}},
	{after: newRole, rejects: "rds: AddRoleToDB*",
		with: Rejection{400, "InvalidParameterValue", "IAM role ARN value is invalid or does not include the required permissions for: AWS_ROLE_INTEGRATION", "Terraform, aws_neptune_cluster"}},
	{after: newProfile, rejects: "ec2: RunInstances AssociateIamInstanceProfile",
		with: Rejection{400, "InvalidParameterValue", "Value ({}) for parameter iamInstanceProfile.name is invalid. Invalid IAM Instance Profile name", cdkdRetries}},
}

const functionUpdates = "lambda: UpdateFunctionCode UpdateFunctionConfiguration"

const streamUpdates = "kinesis: *StreamRetentionPeriod *StreamEncryption *EnhancedMonitoring UpdateShardCount UpdateStreamMode"

// busy lists the calls that AWS rejects while an earlier create, update or delete is still taking
// effect.
var busy = []lag{
	{after: event{"lambda: CreateFunction", input("FunctionName")}, rejects: functionUpdates + " PublishVersion Invoke",
		status: status{"lambda: GetFunction GetFunctionConfiguration", "State", "Pending"},
		with:   Rejection{409, "ResourceConflictException", "The operation cannot be performed at this time. The function is currently in the following state: Pending", "API, CreateFunction"}},
	{after: event{functionUpdates, shortName(inPath)}, rejects: functionUpdates,
		status: status{"lambda: GetFunction GetFunctionConfiguration", "LastUpdateStatus", "InProgress"},
		with:   Rejection{409, "ResourceConflictException", "The operation cannot be performed at this time. An update is in progress for resource: {}", "recorded"}},
	{after: event{functionUpdates + " CreateFunction", output("FunctionName")}, rejects: "lambda: PublishVersion",
		with: Rejection{409, "ResourceConflictException", "The operation cannot be performed at this time. An update is in progress for resource: {}", "Terraform, aws_lambda_function, which retries even after waiting"}},
	{after: newTable, rejects: "dynamodb: UpdateTable UpdateTimeToLive DeleteTable",
		status: status{"dynamodb: DescribeTable", "TableStatus", "CREATING"},
		with:   Rejection{400, "ResourceInUseException", "Attempt to change a resource which is still in use: Table is being created: {}", "API, CreateTable"}},
	{after: event{"dynamodb: UpdateTable", input("TableName")}, rejects: "dynamodb: UpdateTable DeleteTable",
		status: status{"dynamodb: DescribeTable", "TableStatus", "UPDATING"},
		with:   Rejection{400, "ResourceInUseException", "Attempt to change a resource which is still in use: Table is being updated: {}", "API, UpdateTable"}},
	{after: newTable, rejects: "dynamodb: UpdateContinuousBackups",
		with: Rejection{400, "ContinuousBackupsUnavailableException", "Backups are being enabled for the table: {}. Please retry later", "API, UpdateContinuousBackups"}},
	{after: event{"dynamodb: TagResource UntagResource", input("ResourceArn")}, rejects: "dynamodb: TagResource UntagResource", count: sdkAttempts,
		with: Rejection{400, "LimitExceededException", "Subscriber limit exceeded: Table tags are being updated: {}", "Terraform issue 39275"}},
	{after: event{streamUpdates + " CreateStream", input("StreamName")}, rejects: streamUpdates + " DeleteStream RegisterStreamConsumer",
		status: status{"kinesis: DescribeStream DescribeStreamSummary", "StreamStatus", "UPDATING"},
		with:   Rejection{400, "ResourceInUseException", "Stream {} not ACTIVE, instead in state UPDATING", "API, CreateStream and ResourceInUseException"}},
	{after: event{"rds: CreateDBInstance ModifyDBInstance", input("DBInstanceIdentifier")}, rejects: "rds: ModifyDBInstance AddRoleToDBInstance RebootDBInstance",
		status: status{"rds: DescribeDBInstances", "DBInstanceStatus", "modifying"},
		with:   Rejection{400, "InvalidDBInstanceState", "Database instance is not in available state.", "API, ModifyDBInstance"}},
	{after: event{"rds: DeleteDBInstance", anyResource}, rejects: "rds: DeleteDBCluster",
		with: Rejection{400, "InvalidDBClusterStateFault", "DB cluster is not currently in the available state", "Terraform, aws_rds_cluster"}},
	{after: event{"ecs: PutClusterCapacityProviders", shortName(input("cluster"))}, rejects: "ecs: DeleteCluster",
		with: Rejection{400, "UpdateInProgressException", "The specified cluster is in a busy state. Cluster attachments must be in UPDATE_COMPLETE or UPDATE_FAILED state before they can be updated. Wait and try again.", "API, DeleteCluster; Terraform, aws_ecs_cluster"}},
	{after: event{"ecs: DeleteService", shortName(input("cluster"))}, rejects: "ecs: DeleteCluster",
		with: Rejection{400, "ClusterContainsTasksException", "The Cluster cannot be deleted while Tasks are active.", "API, DeleteCluster; Terraform, aws_ecs_cluster"}},
	{after: event{"elasticloadbalancing: DeleteListener DeleteRule", anyResource}, rejects: "elasticloadbalancing: DeleteTargetGroup",
		with: Rejection{400, "ResourceInUse", "Target group is currently in use by a listener or a rule", "API, DeleteTargetGroup"}},
	{after: event{"elasticloadbalancing: DeleteListener", anyResource}, rejects: "acm: DeleteCertificate",
		with: Rejection{400, "ResourceInUseException", "Certificate is in use.", "Terraform, aws_acm_certificate"}},
	{after: event{"elasticloadbalancing: DeleteLoadBalancer", anyResource}, rejects: "ec2: DeleteSecurityGroup DeleteSubnet DetachInternetGateway", count: 3,
		with: Rejection{400, "DependencyViolation", "The resource has dependencies and cannot be deleted.", cdkdRetries}},
	{after: event{"sqs: DeleteQueue", shortName(input("QueueUrl"))}, rejects: "sqs: CreateQueue",
		with: Rejection{400, "QueueDeletedRecently", "You must wait 60 seconds after deleting a queue before you can create another with the same name.", "API, CreateQueue"}},
	{after: event{"states: DeleteStateMachine", shortName(input("stateMachineArn"))}, rejects: "states: CreateStateMachine",
		with: Rejection{400, "StateMachineDeleting", "State Machine is being deleted: '{}'", "Terraform issue 27673"}},
}

// rates lists the calls that AWS rejects if they are repeated too soon. It covers only rate limits
// that are not adjustable.
var rates = []lag{
	{after: event{"apigateway: CreateRestApi", anyResource}, rejects: "apigateway: CreateRestApi", count: sdkAttempts, with: apiGatewayRate},
	{after: event{"apigateway: DeleteRestApi", anyResource}, rejects: "apigateway: DeleteRestApi", count: 5 * sdkAttempts, with: apiGatewayRate},
}

var apiGatewayRate = Rejection{429, "TooManyRequestsException", "Too Many Requests", "API Gateway Developer Guide, quotas: one request every 30 seconds"}
