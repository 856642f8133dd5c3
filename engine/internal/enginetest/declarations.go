package enginetest

import (
	"fmt"
	"strings"
)

// Template fragments that the tests of several packages use.
const (
	ChildStack = `"Child": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "child.json"},
		"Properties": {"TemplateURL": "https://example.com/child.json", "Parameters": {"It": {"Ref": "It"}}}}`
	Role        = `"Role": {"Type": "AWS::IAM::Role", "Properties": {%s"AssumeRolePolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}]}}}`
	NamedPolicy = `"PolicyName": "p", "PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]}`
	AllowPolicy = `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]}`
	TrustPolicy = `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}]}`
	VPC         = `"Vpc": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.7.0.0/16"}}`
	Subnet      = `"Subnet": {"Type": "AWS::EC2::Subnet", "Properties": {"VpcId": {"Ref": "Vpc"}, "CidrBlock": "10.7.1.0/24"}}`
	HostedZone  = `"Zone": {"Type": "AWS::Route53::HostedZone", "Properties": {"Name": "example.com"}}`
	DBInstance  = `"DB": {"Type": "AWS::RDS::DBInstance", "DeletionPolicy": "Snapshot", "Properties": {"Engine": "postgres", "DBInstanceClass": "db.t3.micro",
	"AllocatedStorage": "20", "MasterUsername": "u", "MasterUserPassword": "password1"}}`
	OldTopic          = `"It": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "old"}}`
	Topic             = `"Made": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "made", "DisplayName": "one"}}`
	LaterQueue        = `"Later": {"Type": "AWS::SQS::Queue", "DependsOn": "Made", "Properties": {"QueueName": "later"}}`
	FailingParameter  = `"Fails": {"Type": "AWS::SSM::Parameter", "DependsOn": ["Later", "Made"], "Properties": {"Type": "String", "Name": "/fails", "Value": "x"}}`
	BreakingParameter = `"Breaks": {"Type": "AWS::SSM::Parameter", "DependsOn": ["A", "B"], "Properties": {"Type": "String", "Name": "/breaks", "Value": "x"}}`
	NoResource        = `"Y": {"Type": "AWS::CloudFormation::WaitConditionHandle"}`
	CustomThing       = `"X": {"Type": "Custom::Thing", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler"}}`
	NoEchoParameter   = `"Parameters": {"Hidden": {"Type": "String", "NoEcho": true, "Default": "opensesame1"}}`
	WorkGroupType     = "AWS::Athena::WorkGroup"
	UpsertResources   = `"Q": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "van-q"}},
	"T": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "van-t"}},
	"L": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": "/van/l"}},
	"B": {"Type": "AWS::S3::Bucket", "DeletionPolicy": "Delete", "Properties": {"BucketName": "van-b"}},
	"E": {"Type": "AWS::Events::Rule", "Properties": {"Name": "van-e", "ScheduleExpression": "rate(1 hour)"}},
	"A": {"Type": "AWS::CloudWatch::Alarm", "Properties": {"AlarmName": "van-a", "ComparisonOperator": "GreaterThanThreshold", "EvaluationPeriods": 1, "MetricName": "m", "Namespace": "n", "Period": 60, "Statistic": "Sum", "Threshold": 1}}`
	Gateway = `"X": {"Type": "AWS::EC2::CustomerGateway", "Properties": {"Type": "ipsec.1", "BgpAsn": 65000, "IpAddress": "192.0.2.1", "Tags": [{"Key": "of", "Value": "STACK"}]}}`
	QueueA  = `"A": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "a", "VisibilityTimeout": 30}}`
	QueueA2 = `"A": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "a", "VisibilityTimeout": 60}}`
	QueueB  = `"B": {"Type": "AWS::SQS::Queue", "DependsOn": "A", "Properties": {"QueueName": "b"}}`
	QueueB0 = `"B": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "b"}}`
	Routing = `"Gateway": {"Type": "AWS::EC2::InternetGateway"},
		"Attachment": {"Type": "AWS::EC2::VPCGatewayAttachment", "Properties": {"VpcId": {"Ref": "Vpc"}, "InternetGatewayId": {"Ref": "Gateway"}}},
		"Routes": {"Type": "AWS::EC2::RouteTable", "Properties": {"VpcId": {"Ref": "Vpc"}}},
		"Route": {"Type": "AWS::EC2::Route", "DependsOn": "Attachment",
			"Properties": {"RouteTableId": {"Ref": "Routes"}, "DestinationCidrBlock": "0.0.0.0/0", "GatewayId": {"Ref": "Gateway"}}},
		"Association": {"Type": "AWS::EC2::SubnetRouteTableAssociation", "Properties": {"SubnetId": {"Ref": "Subnet"}, "RouteTableId": {"Ref": "Routes"}}}`
	LastQueue = `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "Inner"}`
)

// FailingResource declares an SSM parameter that depends on the given logical ID. The parameter's
// value is BOOM, which the sandbox of a [MultiStack] rejects.
func FailingResource(after string) string {
	return fmt.Sprintf(`, "Bad": {"Type": "AWS::SSM::Parameter", "DependsOn": [%q], "Properties": {"Type": "String", "Name": "/van/bad", "Value": "BOOM"}}`, after)
}

// ThenQueue adds a queue that depends on all the resources.
func ThenQueue(resources ...string) []string {
	var ids []string
	for _, r := range resources {
		id, _, _ := strings.Cut(r, ":")
		ids = append(ids, id)
	}
	return append(resources, `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": [`+strings.Join(ids, ",")+`]}`)
}

// NestedStack declares a nested stack.
func NestedStack(id, file string) string {
	return `"` + id + `": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "` + file + `"}, "Properties": {"TemplateURL": "https://example.com/1"}}`
}

// UserOf declares an SSM parameter with the logical ID User and the value v, such as a Ref to
// another resource.
func UserOf(v string) string {
	return `"User": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": ` + v + `}}`
}
