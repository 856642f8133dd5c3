package model

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	logs "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
)

var deletes = map[string]step{
	"AWS::DynamoDB::Table": ask(dynamodb.NewFromConfig, (*dynamodb.Client).DeleteTable, "TableName=Id", ""),
	"AWS::Logs::LogGroup":  ask(logs.NewFromConfig, (*logs.Client).DeleteLogGroup, "LogGroupName=Id", ""),
	"AWS::S3::Bucket":      ask(s3.NewFromConfig, (*s3.Client).DeleteBucket, "Bucket=Id", ""),
	"AWS::SNS::Topic":      ask(sns.NewFromConfig, (*sns.Client).DeleteTopic, "TopicArn=Id", ""),
	"AWS::SSM::Parameter":  ask(ssm.NewFromConfig, (*ssm.Client).DeleteParameter, "Name=Id", ""),
}

// Delete imitates Cloud Control's delete handler. It fails for a type that it does not support.
func Delete(ctx context.Context, config aws.Config, typeName, identifier string) error {
	if deletes[typeName] == nil {
		return fmt.Errorf("the sandbox cannot delete an %s that its service created", typeName)
	}
	return deletes[typeName](ctx, config, object{"Id": identifier})
}
