package requestlog

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	elbtypes "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"
	"github.com/aws/aws-sdk-go-v2/service/servicediscovery"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

func TestAttributesAndPropertiesAreNamedWithoutTheirValues(t *testing.T) {
	private := map[string]string{"private": "private"}
	for want, input := range map[string]any{
		"Attributes.Policy, Attributes.VisibilityTimeout, Tags": &sqs.CreateQueueInput{Attributes: map[string]string{"VisibilityTimeout": "61", "Policy": "private"}, Tags: private},
		"AttributeName.DisplayName, AttributeValue":             &sns.SetTopicAttributesInput{AttributeName: new("DisplayName"), AttributeValue: new("private")},
		"Attributes.Key.stickiness.enabled, Attributes.Value": &elb.ModifyTargetGroupAttributesInput{
			Attributes: []elbtypes.TargetGroupAttribute{{Key: new("stickiness.enabled"), Value: new("private")}},
		},
		"Attributes":                           &servicediscovery.RegisterInstanceInput{Attributes: private},
		"DesiredState.Name, DesiredState.Tags": &cloudcontrol.CreateResourceInput{DesiredState: new(`{"Name": "private", "Tags": {"private": "private"}}`)},
		"DesiredState":                         &cloudcontrol.CreateResourceInput{DesiredState: new(`private`)},
		"PatchDocument.Description (remove), PatchDocument.Tags (add)": &cloudcontrol.UpdateResourceInput{
			PatchDocument: new(`[{"op": "add", "path": "/Tags/private", "value": "private"}, {"op": "remove", "path": "/Description"}]`),
		},
		"": (*sqs.ListQueuesInput)(nil),
	} {
		if got := strings.Join(members(input), ", "); got != want {
			t.Errorf("%T: got %q, want %q", input, got, want)
		}
	}
}
