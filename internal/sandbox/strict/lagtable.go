package strict

import (
	"slices"

	"github.com/org/cdkd-action/internal/sandbox/observed"
)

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

// visibility lists the calls that fail with a not-found error right after a resource is created.
//
// Calls that configure the resource and calls that create its dependents have separate entries,
// such as ModifyVpcAttribute and CreateSubnet. With a shared entry, the earlier call would use up
// the only rejection, and the later call would never be tested.
var visibility = []lag{
	{after: newBucket, rejects: "s3: PutBucket* PutPublicAccessBlock",
		with: answer(observed.NewBucketNotFound)},
	{after: newQueue, rejects: "sqs: GetQueueAttributes SetQueueAttributes TagQueue",
		with: answer(observed.NewQueueNotFound)},
	{after: newTable, rejects: "dynamodb: DescribeTable",
		with: answer(observed.NewTableNotFound)},
	{after: newKey, rejects: "kms: DescribeKey EnableKeyRotation DisableKey PutKeyPolicy",
		with: answer(observed.NewKeyNotFound)},
	{after: newKey, rejects: "kms: CreateAlias",
		with: answer(observed.NewKeyNotFoundForAlias)},
	{after: event{"states: CreateStateMachine", output("stateMachineArn")}, rejects: "states: DescribeStateMachine",
		with: answer(observed.NewStateMachineNotFound)},
	{after: event{"secretsmanager: CreateSecret", output("ARN")}, rejects: "secretsmanager: DescribeSecret PutResourcePolicy",
		with: answer(observed.NewSecretNotFound)},
	{after: event{"iam: CreateRole", input("RoleName")}, rejects: "iam: GetRole AttachRolePolicy PutRolePolicy AddRoleToInstanceProfile",
		with: answer(observed.NewRoleNotFound)},
	{after: event{"iam: CreateUser", input("UserName")}, rejects: "iam: AttachUserPolicy PutUserPolicy AddUserToGroup CreateAccessKey CreateLoginProfile",
		with: answer(observed.NewUserNotFound)},
	{after: event{"iam: CreatePolicy", output("CreatePolicyResult.Policy.Arn")}, rejects: "iam: Attach*Policy",
		with: answer(observed.NewPolicyNotFound)},

	{after: newVPC, rejects: "ec2: DescribeVpcs ModifyVpcAttribute", with: answer(observed.NewVPCNotFound)},
	{after: newVPC, rejects: "ec2: Create* Attach* Associate*", with: answer(observed.NewVPCNotFound)},
	{after: newSubnet, rejects: "ec2: DescribeSubnets ModifySubnetAttribute", with: answer(observed.NewSubnetNotFound)},
	{after: newSubnet, rejects: "ec2: AssociateRouteTable CreateNatGateway RunInstances", with: answer(observed.NewSubnetNotFound)},
	{after: newRouteTable, rejects: "ec2: CreateRoute AssociateRouteTable", with: answer(observed.NewRouteTableNotFound)},
	{after: newGateway, rejects: "ec2: AttachInternetGateway", with: answer(observed.NewInternetGatewayNotFound)},
	{after: newSecurityGroup, rejects: "ec2: Authorize* Revoke* RunInstances", with: answer(observed.NewSecurityGroupNotFound)},
	{after: event{"ec2: RunInstances", output("instancesSet.item.instanceId")}, rejects: "ec2: DescribeInstances ModifyInstanceAttribute",
		with: answer(observed.NewInstanceNotFound)},
	{after: event{"ec2: CreateNatGateway", output("natGateway.natGatewayId")}, rejects: "ec2: DescribeNatGateways",
		with: answer(observed.NewNATGatewayNotFound)},

	{after: event{"elasticloadbalancing: CreateLoadBalancer", output("*.LoadBalancers.member.LoadBalancerArn")},
		rejects: "elasticloadbalancing: DescribeLoadBalancers ModifyLoadBalancerAttributes", count: 2,
		with: answer(observed.NewLoadBalancerNotFound)},
	{after: event{"elasticloadbalancing: CreateTargetGroup", output("*.TargetGroups.member.TargetGroupArn")},
		rejects: "elasticloadbalancing: ModifyTargetGroupAttributes RegisterTargets",
		with:    answer(observed.NewTargetGroupNotFound)},
	{after: newCertificate, rejects: "acm: DescribeCertificate",
		with: answer(observed.NewCertificateNotFound)},
	{after: newCertificate, rejects: "elasticloadbalancing: CreateListener AddListenerCertificates",
		with: answer(observed.NewCertificateNotFoundForListener)},
	{after: newCertificate, rejects: "cloudfront: CreateDistribution",
		with: answer(observed.NewCertificateNotFoundForDistribution)},
	{after: event{"elasticloadbalancing: CreateTargetGroup", output("*.TargetGroups.member.TargetGroupArn")}, rejects: "ecs: CreateService",
		with: answer(observed.TargetGroupWithoutLoadBalancer)},
}

// propagation lists the errors that services return when a new IAM role, policy or instance profile
// has not propagated to them yet.
var propagation = []lag{
	{after: newRole, rejects: "lambda: CreateFunction UpdateFunctionConfiguration",
		with: answer(observed.FunctionCannotAssumeRole)},
	{after: newRolePolicy, rejects: "lambda: CreateEventSourceMapping",
		with: answer(observed.MappingLacksGrant)},
	{after: newRole, rejects: "states: CreateStateMachine UpdateStateMachine",
		with: answer(observed.StateMachineCannotAssumeRole)},
	{after: newRole, rejects: "scheduler: CreateSchedule",
		with: answer(observed.ScheduleCannotAssumeRole)},
	{after: newRole, rejects: "iam: CreateRole UpdateAssumeRolePolicy",
		with: answer(observed.TrustPolicyPrincipalUnknown)},
	{after: newRole, rejects: "s3: PutBucketPolicy",
		with: answer(observed.BucketPolicyPrincipalUnknown)},
	{after: newRole, rejects: "kms: CreateKey PutKeyPolicy",
		with: answer(observed.KeyPolicyPrincipalUnknown)},
	{after: newRole, rejects: "sqs: SetQueueAttributes",
		with: answer(observed.QueuePolicyPrincipalUnknown)},
	{after: newRole, rejects: "sns: SetTopicAttributes",
		with: answer(observed.TopicPolicyPrincipalUnknown)},
	{after: newRole, rejects: "secretsmanager: PutResourcePolicy",
		with: answer(observed.SecretPolicyPrincipalUnknown)},
	{after: newRole, rejects: "cognito-idp: CreateUserPool UpdateUserPool SetUserPoolMfaConfig",
		with: answer(observed.UserPoolLacksGrant)},
	{after: newRole, rejects: "firehose: CreateDeliveryStream",
		with: answer(observed.DeliveryStreamCannotAssumeRole)},
	{after: newRole, rejects: "logs: PutSubscriptionFilter",
		with: answer(observed.SubscriptionFilterCannotDeliver)},
	{after: newRole, rejects: "apigateway: UpdateAccount",
		with: answer(observed.APIAccountLacksGrant)},
	{after: newRole, rejects: "cloudtrail: CreateTrail UpdateTrail",
		with: answer(observed.TrailCannotAssumeRole)},
	{after: newRole, rejects: "codebuild: CreateProject",
		with: answer(observed.ProjectCannotAssumeRole)},
	{after: newRole, rejects: "rds: CreateDBInstance ModifyDBInstance",
		with: answer(observed.MonitoringRoleUnknown)},
	{after: newRole, rejects: "rds: AddRoleToDB*",
		with: answer(observed.DatabaseRoleUnknown)},
	{after: newProfile, rejects: "ec2: RunInstances AssociateIamInstanceProfile",
		with: answer(observed.InstanceProfileUnknown)},
}

const functionUpdates = "lambda: UpdateFunctionCode UpdateFunctionConfiguration"

const streamUpdates = "kinesis: *StreamRetentionPeriod *StreamEncryption *EnhancedMonitoring UpdateShardCount UpdateStreamMode"

// busy lists the calls that AWS rejects while an earlier create, update or delete is still taking
// effect.
var busy = []lag{
	{after: event{"lambda: CreateFunction", input("FunctionName")}, rejects: functionUpdates + " PublishVersion Invoke",
		status: status{"lambda: GetFunction GetFunctionConfiguration", "State", "Pending"},
		with:   answer(observed.FunctionBeingCreated)},
	{after: event{"lambda: CreateFunction", input("FunctionName")}, rejects: "elasticloadbalancing: RegisterTargets",
		status: status{functionReads, "State", "Pending"},
		with:   answer(observed.FunctionNotActive)},
	{after: event{functionUpdates, shortName(inPath)}, rejects: functionUpdates,
		status: status{"lambda: GetFunction GetFunctionConfiguration", "LastUpdateStatus", "InProgress"},
		with:   answer(observed.FunctionBeingUpdated)},
	{after: event{functionUpdates + " CreateFunction", output("FunctionName")}, rejects: "lambda: PublishVersion",
		with: answer(observed.FunctionNotReadyToPublish)},
	{after: newTable, rejects: "dynamodb: UpdateTable UpdateTimeToLive DeleteTable",
		status: status{"dynamodb: DescribeTable", "TableStatus", "CREATING"},
		with:   answer(observed.TableBeingCreated)},
	{after: event{"dynamodb: UpdateTable", input("TableName")}, rejects: "dynamodb: UpdateTable DeleteTable",
		status: status{"dynamodb: DescribeTable", "TableStatus", "UPDATING"},
		with:   answer(observed.TableBeingUpdated)},
	{after: newTable, rejects: "dynamodb: UpdateContinuousBackups",
		with: answer(observed.TableBackupsBeingEnabled)},
	{after: event{"dynamodb: TagResource UntagResource", input("ResourceArn")}, rejects: "dynamodb: TagResource UntagResource", count: sdkAttempts,
		with: answer(observed.TableTagsBeingUpdated)},
	{after: event{streamUpdates + " CreateStream", input("StreamName")}, rejects: streamUpdates + " DeleteStream RegisterStreamConsumer",
		status: status{"kinesis: DescribeStream DescribeStreamSummary", "StreamStatus", "UPDATING"},
		with:   answer(observed.StreamBeingUpdated)},
	{after: event{"rds: CreateDBInstance ModifyDBInstance", input("DBInstanceIdentifier")}, rejects: "rds: ModifyDBInstance AddRoleToDBInstance RebootDBInstance",
		status: status{"rds: DescribeDBInstances", "DBInstanceStatus", "modifying"},
		with:   answer(observed.DBInstanceNotModifiable)},
	{after: event{"rds: DeleteDBInstance", anyResource}, rejects: "rds: DeleteDBCluster",
		with: answer(observed.DBClusterLosingInstance)},
	{after: event{"ecs: PutClusterCapacityProviders", shortName(input("cluster"))}, rejects: "ecs: DeleteCluster",
		with: answer(observed.ClusterAttachmentsBeingUpdated)},
	{after: event{"ecs: DeleteService", shortName(input("cluster"))}, rejects: "ecs: DeleteCluster",
		with: answer(observed.ClusterStillHasTasks)},
	{after: event{"elasticloadbalancing: DeleteListener DeleteRule", anyResource}, rejects: "elasticloadbalancing: DeleteTargetGroup",
		with: answer(observed.TargetGroupStillInUse)},
	{after: event{"elasticloadbalancing: DeleteListener", anyResource}, rejects: "acm: DeleteCertificate",
		with: answer(observed.CertificateStillInUse)},
	{after: event{"elasticloadbalancing: DeleteLoadBalancer", anyResource}, rejects: "ec2: DeleteSecurityGroup DeleteSubnet DetachInternetGateway", count: 3,
		with: answer(observed.NetworkStillInUse)},
	{after: event{"sqs: DeleteQueue", shortName(input("QueueUrl"))}, rejects: "sqs: CreateQueue",
		with: answer(observed.QueueDeletedRecently)},
	{after: event{"states: DeleteStateMachine", shortName(input("stateMachineArn"))}, rejects: "states: CreateStateMachine",
		with: answer(observed.StateMachineBeingDeleted)},
}

// rates lists the calls that AWS rejects if they are repeated too soon. It covers only rate limits
// that are not adjustable.
var rates = []lag{
	{after: event{"apigateway: CreateRestApi", anyResource}, rejects: "apigateway: CreateRestApi", count: sdkAttempts, with: answer(observed.RestAPIRate)},
	{after: event{"apigateway: DeleteRestApi", anyResource}, rejects: "apigateway: DeleteRestApi", count: 5 * sdkAttempts, with: answer(observed.RestAPIRate)},
}
