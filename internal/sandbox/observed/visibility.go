package observed

const (
	ec2Consistency = "API, eventual consistency in Amazon EC2"
	iamConsistency = "IAM User Guide, changes are not always immediately visible"
	cdkdRetries    = "cdkd, table of retryable errors"
)

// A resource that was created a moment ago is not found.
var (
	NewBucketNotFound = row(Refusal{
		Service: "S3", Operation: "PutBucketTagging", Status: 404, Code: "NoSuchBucket",
		Message:   "The specified bucket does not exist",
		Treatment: Retried, Source: "S3 User Guide, consistency of bucket configurations; recorded",
	})
	NewQueueNotFound = row(Refusal{
		Service: "SQS", Operation: "SetQueueAttributes", Status: 400, Code: "QueueDoesNotExist",
		Message:   "The specified queue does not exist.",
		Treatment: Retried, Source: "API, CreateQueue",
	})
	NewTableNotFound = row(Refusal{
		Service: "DynamoDB", Operation: "DescribeTable", Status: 400, Code: "ResourceNotFoundException",
		Message:   "Requested resource not found: Table: {} not found",
		Treatment: Retried, Source: "API, DescribeTable; recorded",
	})
	NewKeyNotFound = row(Refusal{
		Service: "KMS", Operation: "PutKeyPolicy", Status: 400, Code: "NotFoundException",
		Message:   "Key '{}' does not exist",
		Treatment: Retried, Source: "API, CreateKey; recorded",
	})
	NewKeyNotFoundForAlias = row(Refusal{
		Service: "KMS", Operation: "CreateAlias", Status: 400, Code: "NotFoundException",
		Message:   "Key '{}' does not exist",
		Treatment: Retried, Source: "API, CreateAlias; recorded",
	})
	NewStateMachineNotFound = row(Refusal{
		Service: "SFN", Operation: "DescribeStateMachine", Status: 400, Code: "StateMachineDoesNotExist",
		Message:   "State Machine Does Not Exist: '{}'",
		Treatment: Retried, Source: "API, DescribeStateMachine; recorded",
	})
	NewSecretNotFound = row(Refusal{
		Service: "Secrets Manager", Operation: "PutResourcePolicy", Status: 400, Code: "ResourceNotFoundException",
		Message:   "Secrets Manager can't find the specified secret.",
		Treatment: Retried, Source: "API, ListSecrets: all operations are eventually consistent; recorded",
	})
	NewRoleNotFound = row(Refusal{
		Service: "IAM", Operation: "PutRolePolicy", Status: 404, Code: "NoSuchEntity",
		Message:   "The role with name {} cannot be found.",
		Treatment: Retried, Source: iamConsistency,
	})
	NewUserNotFound = row(Refusal{
		Service: "IAM", Operation: "CreateAccessKey", Status: 404, Code: "NoSuchEntity",
		Message:   "The user with name {} cannot be found.",
		Treatment: Retried, Source: cdkdRetries + "; recorded",
	})
	NewPolicyNotFound = row(Refusal{
		Service: "IAM", Operation: "AttachRolePolicy", Status: 404, Code: "NoSuchEntity",
		Message:   "Policy {} does not exist or is not attachable.",
		Treatment: Retried, Source: iamConsistency + "; recorded",
	})
	NewVPCNotFound = row(Refusal{
		Service: "EC2", Operation: "CreateSubnet", Status: 400, Code: "InvalidVpcID.NotFound",
		Message:   "The vpc ID '{}' does not exist",
		Treatment: Retried, Source: ec2Consistency,
	})
	NewSubnetNotFound = row(Refusal{
		Service: "EC2", Operation: "AssociateRouteTable", Status: 400, Code: "InvalidSubnetID.NotFound",
		Message:   "The subnet ID '{}' does not exist",
		Treatment: Retried, Source: ec2Consistency,
	})
	NewRouteTableNotFound = row(Refusal{
		Service: "EC2", Operation: "CreateRoute", Status: 400, Code: "InvalidRouteTableID.NotFound",
		Message:   "The routeTable ID '{}' does not exist",
		Treatment: Retried, Source: ec2Consistency,
	})
	NewInternetGatewayNotFound = row(Refusal{
		Service: "EC2", Operation: "AttachInternetGateway", Status: 400, Code: "InvalidInternetGatewayID.NotFound",
		Message:   "The internetGateway ID '{}' does not exist",
		Treatment: Retried, Source: ec2Consistency,
	})
	NewSecurityGroupNotFound = row(Refusal{
		Service: "EC2", Operation: "AuthorizeSecurityGroupIngress", Status: 400, Code: "InvalidGroup.NotFound",
		Message:   "The security group '{}' does not exist",
		Treatment: Retried, Source: ec2Consistency,
	})
	NewInstanceNotFound = row(Refusal{
		Service: "EC2", Operation: "ModifyInstanceAttribute", Status: 400, Code: "InvalidInstanceID.NotFound",
		Message:   "The instance ID '{}' does not exist",
		Treatment: Retried, Source: ec2Consistency,
	})
	NewNATGatewayNotFound = row(Refusal{
		Service: "EC2", Operation: "DescribeNatGateways", Status: 400, Code: "NatGatewayNotFound",
		Message:   "NAT gateway {} was not found",
		Treatment: Retried, Source: ec2Consistency,
	})
	NewLoadBalancerNotFound = row(Refusal{
		Service: "Elastic Load Balancing v2", Operation: "ModifyLoadBalancerAttributes", Status: 400, Code: "LoadBalancerNotFound",
		Message:   "One or more load balancers not found",
		Treatment: Retried, Source: "Terraform issue 15214",
	})
	NewTargetGroupNotFound = row(Refusal{
		Service: "Elastic Load Balancing v2", Operation: "ModifyTargetGroupAttributes", Status: 400, Code: "TargetGroupNotFound",
		Message:   "Target groups '{}' not found",
		Treatment: Retried, Source: "Terraform issues 19920 and 20454",
	})
	NewCertificateNotFound = row(Refusal{
		Service: "ACM", Operation: "DescribeCertificate", Status: 400, Code: "ResourceNotFoundException",
		Message:   "Could not find certificate {}.",
		Treatment: Retried, Source: "API, RequestCertificate",
	})
	NewCertificateNotFoundForListener = row(Refusal{
		Service: "Elastic Load Balancing v2", Operation: "CreateListener", Status: 400, Code: "CertificateNotFound",
		Message:   "Certificate '{}' not found",
		Treatment: Retried, Source: "Terraform, aws_lb_listener",
	})
	NewCertificateNotFoundForDistribution = row(Refusal{
		Service: "CloudFront", Operation: "CreateDistribution", Status: 400, Code: "InvalidViewerCertificate",
		Message:   "The specified SSL certificate doesn't exist, isn't in us-east-1 region, isn't valid, or doesn't include a valid certificate chain.",
		Treatment: Retried, Source: "Terraform, aws_cloudfront_distribution",
	})
	TargetGroupWithoutLoadBalancer = row(Refusal{
		Service: "ECS", Operation: "CreateService", Status: 400, Code: "InvalidParameterException",
		Message:   "The target group with targetGroupArn {} does not have an associated load balancer.",
		Treatment: Retried, Source: "Terraform, aws_ecs_service",
	})
)
