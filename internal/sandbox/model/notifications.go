package model

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// bucketNotifications reads a bucket's notifications. The schema has an entry for each event.
func bucketNotifications(ctx context.Context, config aws.Config, m object) error {
	out, err := s3.NewFromConfig(config).GetBucketNotificationConfiguration(ctx, &s3.GetBucketNotificationConfigurationInput{Bucket: new(text(m["BucketName"]))})
	if err != nil {
		return err
	}
	all := object{}
	add := func(name, member string, destination *string, events []types.Event, filter *types.NotificationConfigurationFilter) {
		for _, event := range events {
			entry := object{"Event": string(event), member: aws.ToString(destination)}
			if filter != nil && filter.Key != nil {
				entry["Filter"] = object{"S3Key": object{"Rules": parsed(encoded(filter.Key.FilterRules))}}
			}
			all[name] = append(list(all[name]), entry)
		}
	}
	for _, c := range out.LambdaFunctionConfigurations {
		add("LambdaConfigurations", "Function", c.LambdaFunctionArn, c.Events, c.Filter)
	}
	for _, c := range out.QueueConfigurations {
		add("QueueConfigurations", "Queue", c.QueueArn, c.Events, c.Filter)
	}
	for _, c := range out.TopicConfigurations {
		add("TopicConfigurations", "Topic", c.TopicArn, c.Events, c.Filter)
	}
	if out.EventBridgeConfiguration != nil {
		all["EventBridgeConfiguration"] = object{"EventBridgeEnabled": true}
	}
	if len(all) > 0 {
		m["NotificationConfiguration"] = all
	}
	return nil
}
