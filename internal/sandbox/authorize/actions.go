package authorize

import "regexp"

// Actions returns the IAM actions that an API operation requires. Most operations require one
// action made of the service's signing name and the operation's name, such as sqs:CreateQueue. See
// https://docs.aws.amazon.com/service-authorization/latest/reference/
func Actions(service, name, method string) []string {
	if to, ok := prefixes[service]; ok {
		service = to
	}
	switch {
	case service == "apigateway":
		return []string{"apigateway:" + method}
	case service == "s3":
		if m := configuration.FindStringSubmatch(name); m != nil {
			name = map[string]string{"List": "Get", "Delete": "Put"}[m[1]]
			if name == "" {
				name = m[1]
			}
			name += m[2] + "Configuration"
		}
	}
	if others, ok := renamed[service+":"+name]; ok {
		return others
	}
	return []string{service + ":" + name}
}

// prefixes maps signing names and SDK package names to IAM action prefixes, where they differ.
var prefixes = map[string]string{
	"monitoring": "cloudwatch", "cloudcontrolapi": "cloudformation", "tagging": "tag", "cloudwatchlogs": "logs", "eventbridge": "events",
	"sfn": "states", "elasticloadbalancingv2": "elasticloadbalancing", "cognitoidentityprovider": "cognito-idp", "apigatewayv2": "apigateway",
	"efs": "elasticfilesystem", "s3control": "s3", "applicationautoscaling": "application-autoscaling",
}

var configuration = regexp.MustCompile(`^(Put|Get|List|Delete)Bucket(Lifecycle|Replication|Accelerate|Analytics|Inventory|Metrics|IntelligentTiering|Encryption)(?:Configurations?)?$`)

var renamed = map[string][]string{
	"s3:CreateMultipartUpload": {"s3:PutObject"}, "s3:UploadPart": {"s3:PutObject"}, "s3:CompleteMultipartUpload": {"s3:PutObject"},
	"s3:CopyObject": {"s3:PutObject"}, "s3:ListParts": {"s3:ListMultipartUploadParts"}, "sts:GetCallerIdentity": nil,
	"s3:HeadBucket": {"s3:ListBucket"}, "s3:ListObjects": {"s3:ListBucket"}, "s3:ListObjectsV2": {"s3:ListBucket"},
	"s3:ListObjectVersions": {"s3:ListBucketVersions"}, "s3:HeadObject": {"s3:GetObject"},
	"s3:DeleteObjects": {"s3:DeleteObject", "s3:DeleteObjectVersion"},
	"s3:GetBucketCors": {"s3:GetBucketCORS"}, "s3:PutBucketCors": {"s3:PutBucketCORS"}, "s3:DeleteBucketCors": {"s3:PutBucketCORS"},
	"s3:GetBucketNotificationConfiguration": {"s3:GetBucketNotification"}, "s3:PutBucketNotificationConfiguration": {"s3:PutBucketNotification"},
	"s3:GetObjectLockConfiguration": {"s3:GetBucketObjectLockConfiguration"}, "s3:PutObjectLockConfiguration": {"s3:PutBucketObjectLockConfiguration"},
	"s3:GetPublicAccessBlock": {"s3:GetBucketPublicAccessBlock"}, "s3:PutPublicAccessBlock": {"s3:PutBucketPublicAccessBlock"}, "s3:DeletePublicAccessBlock": {"s3:PutBucketPublicAccessBlock"},
	"s3:DeleteBucketOwnershipControls": {"s3:PutBucketOwnershipControls"}, "s3:DeleteBucketTagging": {"s3:PutBucketTagging"},
	"s3:CreateBucketMetadataConfiguration":  {"s3:CreateBucketMetadataTableConfiguration"},
	"s3:GetBucketMetadataConfiguration":     {"s3:GetBucketMetadataTableConfiguration"},
	"s3:DeleteBucketMetadataConfiguration":  {"s3:DeleteBucketMetadataTableConfiguration"},
	"cloudfront:CreateDistributionWithTags": {"cloudfront:CreateDistribution", "cloudfront:TagResource"},
	"lambda:Invoke":                         {"lambda:InvokeFunction"}, "lambda:GetLayerVersionByArn": {"lambda:GetLayerVersion"},
}
