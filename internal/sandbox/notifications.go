package sandbox

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// ApplyNotifications does what the CDK's handler does for an event that creates or updates a
// Custom::S3BucketNotifications. It ignores other events, and buckets that the sandbox lacks.
func (s *Sandbox) ApplyNotifications(ctx context.Context, event map[string]any) error {
	if event["ResourceType"] != "Custom::S3BucketNotifications" || event["RequestType"] == "Delete" {
		return nil
	}
	properties, _ := event["ResourceProperties"].(map[string]any)
	text, err := json.Marshal(properties["NotificationConfiguration"])
	if err != nil {
		return err
	}
	in := &s3.PutBucketNotificationConfigurationInput{Bucket: new(fmt.Sprint(properties["BucketName"]))}
	if err := json.Unmarshal(text, &in.NotificationConfiguration); err != nil {
		return err
	}
	config := s.upstreamConfig(s.region)
	config.HTTPClient = smithyhttp.ClientDoFunc(s.serveInternal)
	client := s3.NewFromConfig(config)
	had, err := client.GetBucketNotificationConfiguration(ctx, &s3.GetBucketNotificationConfigurationInput{Bucket: in.Bucket})
	if err != nil || in.NotificationConfiguration == nil {
		return ctx.Err()
	}
	if c := in.NotificationConfiguration; properties["Managed"] == "false" { // other stacks' notifications stay
		c.LambdaFunctionConfigurations = append(c.LambdaFunctionConfigurations, had.LambdaFunctionConfigurations...)
		c.QueueConfigurations = append(c.QueueConfigurations, had.QueueConfigurations...)
		c.TopicConfigurations = append(c.TopicConfigurations, had.TopicConfigurations...)
		c.EventBridgeConfiguration = cmp.Or(c.EventBridgeConfiguration, had.EventBridgeConfiguration)
	}
	_, err = client.PutBucketNotificationConfiguration(ctx, in)
	return err
}
