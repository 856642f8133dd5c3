package provider_test

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// A Resource defines a type's API calls and the properties whose names differ in the SDK.
func ExampleResource() {
	client := func(s *provider.Session) *sqs.Client { return provider.Client(s, sqs.NewFromConfig) }
	create := provider.Bind[sqs.CreateQueueInput](provider.Bag("Attributes", "DelaySeconds", "RedrivePolicy"))

	queue := provider.Resource{
		Type:   "AWS::SQS::Queue",
		Name:   "QueueName",
		Inputs: []provider.Input{create},
		Tags:   provider.Tags{Property: "Tags", AtCreate: true},
		// CreateQueue returns an existing queue that has the name, so the real definition also has a Lookup.
		Adopts: true,
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, client, (*sqs.Client).CreateQueue, create)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: aws.ToString(out.QueueUrl)}, nil
		},
		Delete: provider.Call(client, (*sqs.Client).DeleteQueue, provider.Bind[sqs.DeleteQueueInput](provider.ID("QueueUrl"), provider.Only())),
		Gone:   []string{"AWS.SimpleQueueService.NonExistentQueue"},
	}

	// Coverage works out from the definition above which properties the provider handles.
	typ, _ := schema.Lookup(queue.Type)
	fmt.Println(queue.Coverage(typ).Handled)
	// Output: [DelaySeconds QueueName RedrivePolicy Tags]
}
