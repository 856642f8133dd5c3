package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
)

// A measuredUpdate is an edit that AWS refuses, or that has a side effect, if it is sent as a plain patch.
type measuredUpdate struct {
	properties    string // %s stands for the edited value
	before, after string
	unsent        string // text of write-only values that the edit must not send
}

const (
	editedTag = `"Tags": [{"Key": "k", "Value": "%s"}]`
	mqBroker  = `"BrokerName": "b", "EngineType": "ACTIVEMQ", "DeploymentMode": "SINGLE_INSTANCE", "HostInstanceType": "mq.t3.micro", "PubliclyAccessible": false, `
)

var measuredUpdates = map[string]measuredUpdate{
	"AWS::AmazonMQ::Broker": {mqBroker + `"EngineVersion": "hidden", "Configuration": {"Id": "hidden", "Revision": 1},
		"Users": [{"Username": "u", "Password": "hidden"}], ` + editedTag, "before", "after", "hidden"},
	"AWS::Amplify::App":                 {`"Name": "a", "CustomHeaders": "customHeaders: []", "Description": "%s"`, "before", "after", ""},
	"AWS::Athena::WorkGroup":            {`"Name": "w"%s`, "", `, "WorkGroupConfiguration": {"BytesScannedCutoffPerQuery": 20000000}`, ""},
	"AWS::AutoScaling::ScheduledAction": {`"AutoScalingGroupName": "g", "MinSize": 1, "Recurrence": "%s"`, "0 8 * * *", "0 9 * * *", ""},
	"AWS::Batch::ComputeEnvironment": {`"Type": "MANAGED", "UpdatePolicy": {}, "ReplaceComputeEnvironment": false,
		"ComputeResources": {"Type": "FARGATE", "Subnets": ["s"], "MaxvCpus": %s}`, "256", "512", "ReplaceComputeEnvironment"},
	"AWS::Bedrock::Flow":             {`"Name": "f", "ExecutionRoleArn": "r", "DefinitionString": "%s"`, "before", "after", ""},
	"AWS::CloudFront::KeyValueStore": {`"Name": "s", "ImportSource": {"SourceType": "S3", "SourceArn": "hidden"}, "Comment": "%s"`, "before", "after", "hidden"},
	"AWS::CodePipeline::Pipeline":    {`"PipelineType": "V2", "RoleArn": "r", "Stages": [{"Name": "%s", "Actions": []}]`, "before", "after", ""},
	"AWS::DataSync::Task":            {`"SourceLocationArn": "a", "DestinationLocationArn": "b", "Name": "%s"`, "before", "after", ""},
	"AWS::EC2::VPNConnection": {`"Type": "ipsec.1", "CustomerGatewayId": "c", "VpnTunnelOptionsSpecifications": [{"PreSharedKey": "hidden"}], ` + editedTag,
		"before", "after", "hidden"},
	"AWS::EC2::Volume":                    {`"AvailabilityZone": "us-east-1a", "VolumeType": "gp2", "Size": 10, "AutoEnableIO": %s`, "false", "true", ""},
	"AWS::ElastiCache::ReplicationGroup":  {`"NumNodeGroups": 2, "NodeGroupConfiguration": [{"Slots": "hidden"}], "ReplicationGroupDescription": "%s"`, "before", "after", "hidden"},
	"AWS::Events::EventBusPolicy":         {`"EventBusName": "b", "StatementId": "s", "Action": "events:PutEvents", "Principal": "%s"`, "222222222222", "333333333333", ""},
	"AWS::GuardDuty::Detector":            {`"Features": [{"Name": "S3_DATA_EVENTS", "Status": "ENABLED"}], "Enable": true, "FindingPublishingFrequency": "%s"`, "ONE_HOUR", "SIX_HOURS", ""},
	"AWS::KinesisVideo::SignalingChannel": {`"Name": "c", "MessageTtlSeconds": %s`, "60", "90", ""},
	"AWS::KinesisVideo::Stream":           {`"Name": "s", "DataRetentionInHours": %s`, "24", "48", ""},
	"AWS::OpenSearchService::Domain":      {`"DomainName": "d", "ClusterConfig": {"InstanceType": "%s"}`, "before", "after", ""},
	"AWS::StepFunctions::StateMachineAlias": {`"Name": "a", "DeploymentPreference": {"Type": "ALL_AT_ONCE", "StateMachineVersionArn": "%s"}`,
		"before", "after", ""},
	"AWS::WAFv2::IPSet":           {`"Name": "s", "Scope": "REGIONAL", "IPAddressVersion": "IPV4", "Addresses": ["%s"]`, "192.0.2.1/32", "192.0.2.2/32", ""},
	"AWS::WAFv2::RegexPatternSet": {`"Name": "s", "Scope": "REGIONAL", "RegularExpressionList": ["%s"]`, "before", "after", ""},
	"AWS::WAFv2::RuleGroup": {`"Name": "g", "Scope": "REGIONAL", "Capacity": 1,
		"VisibilityConfig": {"CloudWatchMetricsEnabled": true, "SampledRequestsEnabled": true, "MetricName": "%s"}`, "before", "after", ""},
}

func (u measuredUpdate) resource(typ, edited string) string {
	return fmt.Sprintf(`"R": {"Type": %q, "Properties": {%s}}`, typ, fmt.Sprintf(u.properties, edited))
}

func deployAndCaptureBaselines(s *enginetest.Stack) {
	s.T.Helper()
	p := s.Process()
	s.Want(p.Deploy(), result.Success)
	p.Engine.CaptureBaselines(s.T.Context())
}

func deployWithMeasuredReads(t *testing.T, typ string) *enginetest.Stack {
	t.Helper()
	u := measuredUpdates[typ]
	s := enginetest.StartStack(t, `{"Resources": {`+u.resource(typ, u.before)+`}}`)
	s.CloudControl.SetDelay(0)
	s.CloudControl.AddMeasuredReads()
	deployAndCaptureBaselines(s)
	return s
}

func wantEmptyPlanAndDrift(s *enginetest.Stack) {
	s.T.Helper()
	s.Want(s.Process().Deploy(), result.NoChange)
	run := s.Process().Engine.Drift(s.T.Context(), engine.DriftOptions{Recorded: engine.RecordSelection{All: true}})
	if run.Outcome.ExitCode() != 0 {
		s.T.Errorf("got drift: %+v", run.Stacks[0])
	}
}

func TestMeasuredUpdatesAreAppliedAndRolledBack(t *testing.T) {
	t.Parallel()
	for typ, u := range measuredUpdates {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			s := deployWithMeasuredReads(t, typ)
			id := *s.IDOf("R")
			// The sandbox keeps a write-only value only if the last patch sent it.
			live := func() string {
				model := fmt.Sprint(s.CloudControl.Resource("us-east-1", typ, id))
				if u.unsent != "" && strings.Contains(model, u.unsent) {
					t.Errorf("unchanged write-only values were sent: %s", model)
				}
				return model
			}

			s.Declare(u.resource(typ, u.after), `"Q": {"Type": "AWS::SQS::Queue", "DependsOn": "R"}`)
			s.FailAndRollBack()
			rolledBack := live()
			if !strings.Contains(rolledBack, u.before) {
				t.Errorf("after the rollback, AWS has %s, want the value %s", rolledBack, u.before)
			}
			s.Declare(u.resource(typ, u.before))
			wantEmptyPlanAndDrift(s)

			s.Declare(u.resource(typ, u.after))
			deployAndCaptureBaselines(s)
			if updated := live(); updated == rolledBack || *s.IDOf("R") != id {
				t.Errorf("AWS has %s, want an update in place", updated)
			}
			wantEmptyPlanAndDrift(s)
		})
	}
}

func TestScheduledActionGetsANewNextRunWhichIsNoDrift(t *testing.T) {
	t.Parallel()
	const typ = "AWS::AutoScaling::ScheduledAction"
	s := deployWithMeasuredReads(t, typ)
	model := s.CloudControl.Resource("us-east-1", typ, *s.IDOf("R"))
	model["StartTime"] = "2030-01-02T08:00:00Z"
	enginetest.Must(s.CloudControl.Put("us-east-1", typ, model))
	wantEmptyPlanAndDrift(s)

	s.Edit("0 8", "0 9")
	deployAndCaptureBaselines(s)
	s.WantOnce("UpdateResource")
	if got := s.CloudControl.Resource("us-east-1", typ, *s.IDOf("R"))["StartTime"]; got != "2030-01-01T09:00:00Z" {
		t.Errorf("the next run is at %v, want the new schedule's", got)
	}
}

func TestChangeThatAHandlerRefusesLinksToTheLimitsOfCloudControl(t *testing.T) {
	t.Parallel()
	for _, operation := range []string{"UPDATE", "DELETE"} {
		t.Run(operation, func(t *testing.T) {
			t.Parallel()
			s := deployWithMeasuredReads(t, "AWS::CodePipeline::Pipeline")
			s.CloudControl.Fail(cloudcontrol.Failure{Operation: operation, Code: "InvalidRequest", Message: "The request is not valid", Times: 9})
			s.Edit("before", "after")
			run := s.Process().Deploy
			if operation == "DELETE" {
				run = s.Process().Destroy
			}
			if got := fmt.Sprintf("%+v", run().Failures); !strings.Contains(got, "providers.md#changes-that-cloud-control-cannot-make") {
				t.Errorf("got the failures %s, want a link to the section", got)
			}
		})
	}
}
