package commands_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/signals"
)

// registeredTypes gives the sandbox the facts of AWS's registry of December 2026, whatever the
// embedded schemas say.
func registeredTypes(name string) (*schema.Type, bool) {
	embedded, ok := schema.Lookup(name)
	if !ok {
		return nil, false
	}
	t := *embedded
	switch name {
	case "AWS::SES::ConfigurationSetEventDestination":
		t.PrimaryIdentifier = []string{"Id", "ConfigurationSetName"}
	case "AWS::ServiceDiscovery::Instance":
		t.PrimaryIdentifier, t.ReadOnly = []string{"ServiceId", "InstanceId"}, nil
	case "AWS::EC2::VPCPeeringConnection":
		t.CreateOnly = []string{"PeerOwnerId", "PeerRegion", "PeerVpcId", "VpcId"}
	case "AWS::DMS::Endpoint":
		t.WriteOnly = []string{"Password"}
	}
	return &t, true
}

func deployOnRegisteredTypes(t *testing.T, resources ...string) *enginetest.Stack {
	t.Helper()
	s := enginetest.StartStackOn(t, sandbox.Options{Types: registeredTypes}, `{"Resources": {`+strings.Join(resources, ",")+`}}`)
	s.CloudControl.SetDelay(0)
	s.Want(s.Process().Deploy(), result.Success)
	return s
}

func wantNoChangeOrDrift(s *enginetest.Stack) {
	s.T.Helper()
	s.Want(s.Process().Deploy(), result.NoChange)
	run := s.Process().Engine.Drift(s.T.Context(), engine.DriftOptions{Recorded: engine.RecordSelection{All: true}})
	if run.Outcome.ExitCode() != 0 {
		s.T.Errorf("got drift: %+v", run.Stacks[0])
	}
}

func TestRegistryTypesAreUpdatedInPlaceRolledBackAndDestroyed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ typ, properties, id string }{
		{"AWS::SES::ConfigurationSetEventDestination", `"ConfigurationSetName": "set", "EventDestination": {"MatchingEventTypes": ["before"]}`, "|set"},
		{"AWS::ServiceDiscovery::Instance", `"ServiceId": "srv-1", "InstanceId": "declared", "InstanceAttributes": {"stage": "before"}`, "srv-1|declared"},
		{"AWS::EC2::VPCPeeringConnection", `"VpcId": "vpc-1", "PeerVpcId": "vpc-2", "PeerRoleArn": "before"`, ""},
	} {
		t.Run(c.typ, func(t *testing.T) {
			t.Parallel()
			before := fmt.Sprintf(`"R": {"Type": %q, "Properties": {%s}}`, c.typ, c.properties)
			after := strings.Replace(before, "before", "after", 1)
			s := deployOnRegisteredTypes(t, before)
			id := *s.IDOf("R")
			if !strings.HasSuffix(id, c.id) {
				t.Errorf("the physical ID is %s, want it to end in %s", id, c.id)
			}
			wantValue := func(want string) {
				t.Helper()
				if got := fmt.Sprint(s.CloudControl.Resource("us-east-1", c.typ, id)); !strings.Contains(got, want) {
					t.Fatalf("AWS has %s, want the value %s", got, want)
				}
				wantNoChangeOrDrift(s)
			}

			s.Declare(after, `"Q": {"Type": "AWS::SQS::Queue", "DependsOn": "R"}`)
			s.FailAndRollBack()
			s.Declare(before)
			wantValue("before")

			s.Declare(after)
			s.Want(s.Process().Deploy(), result.Success)
			wantValue("after")

			s.Want(s.Process().Destroy(), result.Success)
			if left := s.CloudControl.Resources(); len(left) != 0 {
				t.Errorf("the destroy left %v", left)
			}
		})
	}
}

// Earlier releases recorded the declared InstanceId, but did not send it.
func TestInstanceWhoseDeclaredIDWasDroppedIsStillUpdatedAndDestroyed(t *testing.T) {
	t.Parallel()
	const service = `"ServiceId": "srv-1"`
	s := deployOnRegisteredTypes(t, `"R": {"Type": "AWS::ServiceDiscovery::Instance", "Properties": {`+service+`, "InstanceAttributes": {"stage": "before"}}}`)
	id, recorded := *s.IDOf("R"), s.Object(enginetest.SlowKey+"state.json")
	withID := strings.Replace(recorded, service, service+`, "InstanceId": "dropped"`, 1)
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"state.json", []byte(withID))
	s.Edit(service, service+`, "InstanceId": "dropped"`)
	s.Want(s.Process().Deploy(), result.NoChange)

	s.Edit("before", "after")
	s.Want(s.Process().Deploy(), result.Success)
	if got := fmt.Sprint(s.CloudControl.Resource("us-east-1", "AWS::ServiceDiscovery::Instance", id)); !strings.Contains(got, "after") {
		t.Errorf("AWS has %s, want the instance updated in place", got)
	}
	s.Want(s.Process().Destroy(), result.Success)
	if left := s.CloudControl.Resources(); len(left) != 0 {
		t.Errorf("the destroy left %v", left)
	}
}

// The sandbox keeps a write-only value only if the last patch sent it.
func TestUnmeasuredWriteOnlyValueIsSentOnlyWhenItChanges(t *testing.T) {
	t.Parallel()
	for typ, properties := range map[string]string{
		"AWS::DMS::Endpoint":             `"EndpointType": "source", "EngineName": "mysql", "Password": "hidden-1"`,
		"AWS::EC2::VPCPeeringConnection": `"VpcId": "vpc-1", "PeerVpcId": "vpc-2", "PeerRoleArn": "hidden-1"`,
	} {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			s := deployOnRegisteredTypes(t, fmt.Sprintf(`"R": {"Type": %q, "Properties": {%s, "Tags": [{"Key": "k", "Value": "before"}]}}`, typ, properties))
			s.Edit("before", "after")
			s.Want(s.Process().Deploy(), result.Success)
			if got := fmt.Sprint(s.CloudControl.Resources()); strings.Contains(got, "hidden") {
				t.Errorf("a new tag resent the value: %s", got)
			}
			s.Edit("hidden-1", "hidden-2")
			s.Want(s.Process().Deploy(), result.Success)
			if got := fmt.Sprint(s.CloudControl.Resources()); !strings.Contains(got, "hidden-2") {
				t.Errorf("the new value was not sent: %s", got)
			}
			wantNoChangeOrDrift(s)
		})
	}
}

func TestNestedCreateOnlyPathOfTheRegistryPlansAReplacement(t *testing.T) {
	t.Parallel()
	s := deployOnRegisteredTypes(t, `"R": {"Type": "AWS::SES::ReceiptRule", "Properties": {"RuleSetName": "set", "Rule": {"Name": "before"}}}`)
	s.Edit("before", "after")
	run := enginetest.Must(s.Process().Engine.Diff(t.Context(), engine.DiffOptions{Selection: engine.Selection{Assembly: s.Dir}}))
	if c := run.Stacks[0].Plan.Change("R"); c.Action != plan.Replace {
		t.Errorf("planned %s, want a replacement", c.Action)
	}
}

func TestReadersGetTheARNsOfLogGroupsAndS3Tables(t *testing.T) {
	t.Parallel()
	const reader = `"Reader": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "w", "Description": %s}}`
	for _, c := range []struct{ name, resource, read, want string }{
		{"LogGroupArn", `"R": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": "g"}}`, `{"Fn::GetAtt": ["R", "LogGroupArn"]}`, ":log-group:g"},
		{"Ref", `"R": {"Type": "AWS::S3Tables::Table", "Properties": {"TableBucketARN": "b", "Namespace": "n", "TableName": "orders", "OpenTableFormat": "ICEBERG"}}`, `{"Ref": "R"}`, "orders"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := deployOnRegisteredTypes(t, c.resource, fmt.Sprintf(reader, c.read))
			got := fmt.Sprint(s.CloudControl.Resource("us-east-1", "AWS::Athena::WorkGroup", "w")["Description"])
			if !strings.HasPrefix(got, "arn:") || !strings.HasSuffix(got, c.want) {
				t.Errorf("the reader got %s, want an ARN that ends in %s", got, c.want)
			}
			s.Want(s.Process().Deploy(), result.NoChange)
		})
	}
}

func TestCloudControlOperationMayTakeNinetyMinutesUnlessShortenedOrCancelled(t *testing.T) {
	const byDefault = 30 * time.Minute
	const workGroup = `"Slow": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "slow"}}`
	const endpoint = `"Slow": {"Type": "AWS::SageMaker::Endpoint", "Properties": {"EndpointConfigName": "c"}}`
	for _, c := range []struct {
		name, resource         string
		takes, timeout, cancel time.Duration
		want                   result.Outcome
		ends                   time.Duration
	}{
		{"within the default", workGroup, 85 * time.Minute, byDefault, 0, result.Success, 85 * time.Minute},
		{"beyond the default", workGroup, 3 * time.Hour, byDefault, 0, result.Failed, 90 * time.Minute},
		{"within the handler's limit", endpoint, 3 * time.Hour, byDefault, 0, result.Success, 3 * time.Hour},
		{"the default is shortened", workGroup, 3 * time.Hour, 10 * time.Minute, 0, result.Failed, 10 * time.Minute},
		{"the handler's limit is shortened", endpoint, 3 * time.Hour, 45 * time.Minute, 0, result.Failed, 45 * time.Minute},
		{"cancelled", endpoint, 3 * time.Hour, byDefault, 40 * time.Minute, result.Cancelled, 40 * time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.None, ProgressDelay: c.takes})
			dir := t.TempDir()
			enginetest.WriteApp(t, dir, map[string]string{"Shop": c.resource})
			synctest.Test(t, func(t *testing.T) {
				config := enginetest.ConfigOn(t, cloud)
				config.AWS.HTTPClient = &http.Client{Transport: enginetest.DirectTransport{AWS: cloud}}
				interrupts := make(chan os.Signal, 1)
				window := signals.Open(signals.Options{Actions: true, Signals: interrupts})
				defer window.Close()
				config.Window = window
				if c.cancel > 0 {
					time.AfterFunc(c.cancel, func() { interrupts <- os.Interrupt })
				}
				opt := enginetest.DeployAll(t, dir)
				opt.ResourceTimeout, opt.NoRollback = c.timeout, true
				start := time.Now()
				run := enginetest.Must(engine.New(config).Deploy(t.Context(), opt))
				got, took := run.Stacks[0].Outcome, time.Since(start)
				if got != c.want || (took-c.ends).Abs() > 15*time.Second {
					t.Errorf("got %v after %s, want %v after %s", got, took, c.want, c.ends)
				}
			})
		})
	}
}
