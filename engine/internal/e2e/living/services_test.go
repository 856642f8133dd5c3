package living_test

import (
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/internal/sandbox"
)

// shop has the resources that services change, deployed through their own APIs.
var shop = []string{
	resource("Vpc", "EC2::VPC", `"CidrBlock": "10.0.0.0/16"`),
	resource("Subnet", "EC2::Subnet", `"VpcId": {"Ref": "Vpc"}, "CidrBlock": "10.0.0.0/17", "AvailabilityZone": "us-east-1a"`),
	resource("Tasks", "ElasticLoadBalancingV2::TargetGroup", `"VpcId": {"Ref": "Vpc"}, "Port": 80, "Protocol": "HTTP", "TargetType": "ip"`),
	resource("Cluster", "ECS::Cluster", ``),
	resource("Task", "ECS::TaskDefinition", `"ContainerDefinitions": [{"Name": "web", "Image": "web", "Memory": 128}]`),
	resource("Service", "ECS::Service", `"Cluster": {"Ref": "Cluster"}, "TaskDefinition": {"Ref": "Task"}, "DesiredCount": 2,
		"LoadBalancers": [{"TargetGroupArn": {"Ref": "Tasks"}, "ContainerName": "web", "ContainerPort": 8080}]`),
	resource("Scaling", "ApplicationAutoScaling::ScalableTarget", `"ServiceNamespace": "ecs", "ScalableDimension": "ecs:service:DesiredCount",
		"ResourceId": {"Fn::Sub": "service/${Cluster}/${Service.Name}"}, "MinCapacity": 2, "MaxCapacity": 12`),
	resource("Instances", "ElasticLoadBalancingV2::TargetGroup", `"VpcId": {"Ref": "Vpc"}, "Port": 80, "Protocol": "HTTP"`),
	resource("Template", "EC2::LaunchTemplate", `"LaunchTemplateData": {"ImageId": "ami-12c6146b", "InstanceType": "t3.micro"}`),
	resource("Group", "AutoScaling::AutoScalingGroup", `"MinSize": "1", "MaxSize": "4", "VPCZoneIdentifier": [{"Ref": "Subnet"}],
		"TargetGroupARNs": [{"Ref": "Instances"}], "LaunchTemplate": {"LaunchTemplateId": {"Ref": "Template"}, "Version": "1"}`),
	resource("Policy", "AutoScaling::ScalingPolicy", `"AutoScalingGroupName": {"Ref": "Group"}`),
	resource("Database", "RDS::DBInstance", `"Engine": "postgres", "EngineVersion": "16.3", "DBInstanceClass": "db.t3.micro", "AllocatedStorage": "20",
		"AutoMinorVersionUpgrade": true, "MasterUsername": "shop", "ManageMasterUserPassword": true`),
	resource("Alerts", "SNS::Topic", ``),
	resource("Jobs", "SQS::Queue", `"VisibilityTimeout": 31`),
}

func TestLivingAccountHasNoDriftUntilSomeoneChangesIt(t *testing.T) {
	t.Parallel()
	a := newAccount(t, sandbox.Moto)
	a.deploy("Shop", slices.Clone(shop)...)
	subscription := resource("Inbox", "SNS::Subscription", `"TopicArn": {"Ref": "Alerts"}, "Protocol": "sqs", "Endpoint": {"Fn::GetAtt": ["Jobs", "Arn"]}`)
	a.deploy("Shop", append(slices.Clone(shop), subscription)...)
	if events, err := a.Live(t.Context()); err != nil || len(events) != 4 {
		t.Fatalf("got %q, %v; want two scalings, a registration and an upgrade", events, err)
	}
	a.wantQuiet()

	client, topic := sns.NewFromConfig(a.Config()), a.row("Alerts").PhysicalID
	enginetest.Must(client.Subscribe(t.Context(), &sns.SubscribeInput{TopicArn: &topic, Protocol: new("sqs"), Endpoint: new("arn:aws:sqs:us-east-1:123456789012:manual")}))
	a.wantDrift("Alerts.Subscription")
	a.ClearLog()
	a.drift(revert, 0)
	left := enginetest.Must(client.ListSubscriptionsByTopic(t.Context(), &sns.ListSubscriptionsByTopicInput{TopicArn: &topic})).Subscriptions
	if sent := a.writes(); len(sent) != 1 || len(left) != 1 || *left[0].SubscriptionArn != a.row("Inbox").PhysicalID {
		t.Fatalf("the revert sent %q and left %d subscriptions, want only the manual one removed", sent, len(left))
	}

	a.deploy("Shop", slices.Clone(shop)...) // removes the subscription
	a.wantQuiet()
}

func TestReadThatLagsItsWriteDoesNotBecomeTheBaseline(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ next, value string }{
		"changed": {`"VisibilityTimeout": 61`, "61"},
		"removed": {``, "30"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAccount(t, sandbox.Kumo)
			a.modeled = false
			a.deploy("Shop", resource("Jobs", "SQS::Queue", `"VisibilityTimeout": 31`))
			lag := a.AddFault(sandbox.Fault{Action: "GetQueueAttributes", Replace: [2]string{`"VisibilityTimeout":"` + tt.value, `"VisibilityTimeout":"31`}})
			a.deploy("Shop", resource("Jobs", "SQS::Queue", tt.next))
			a.RemoveFault(lag)
			a.wantQuiet()

			// The old value is drift if it really comes back.
			client, url := sqs.NewFromConfig(a.Config()), a.row("Jobs").PhysicalID
			enginetest.Must(client.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &url, Attributes: map[string]string{"VisibilityTimeout": "31"}}))
			if diff := cmp.Diff([]string{"Jobs.VisibilityTimeout"}, reported(a.drift(revert, 0))); diff != "" {
				t.Error(diff)
			}
		})
	}
}
