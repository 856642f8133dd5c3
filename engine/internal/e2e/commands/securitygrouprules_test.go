package commands_test

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// The deploy saves no drift baseline here, so the security group is compared with its declared
// properties.
func TestManuallyRevokedIngressRuleIsReportedAsDrift(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto}, `{"Resources": {"Group": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "d",
		"SecurityGroupIngress": [{"IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "CidrIp": "10.0.0.0/8"}]}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	enginetest.Must(ec2.NewFromConfig(s.Config()).RevokeSecurityGroupIngress(t.Context(), &ec2.RevokeSecurityGroupIngressInput{
		GroupId: &s.SavedState().Row("Group").PhysicalID, IpProtocol: new("tcp"), FromPort: new(int32(22)), ToPort: new(int32(22)), CidrIp: new("10.0.0.0/8"),
	}))
	for _, step := range []struct {
		mode result.DriftMode
		want result.Outcome
	}{{result.DriftDetect, result.Drifted}, {result.DriftRevert, result.Success}, {result.DriftDetect, result.NoChange}} {
		run := s.Process().Engine.Drift(t.Context(), engine.DriftOptions{Recorded: engine.RecordSelection{All: true}, Mode: step.mode})
		if run.Outcome != step.want || run.Stacks[0].Resources[0].Observed {
			t.Fatalf("%+v: got %+v", step, run.Stacks[0])
		}
	}
}

// A port opened by hand is drift; one opened by another stack is not.
func TestOpenPortIsDriftUnlessAnotherStackDeclaresIt(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	e, aws := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	deploy := func(stack, resources string) {
		dir := t.TempDir()
		enginetest.WriteApp(t, dir, map[string]string{stack: resources})
		if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
			t.Fatalf("got %v %+v; want success", err, run.Stacks)
		}
		e.CaptureBaselines(t.Context())
	}
	look := func(mode result.DriftMode, want result.Outcome) result.DriftedResource {
		t.Helper()
		run := e.Drift(t.Context(), engine.DriftOptions{Recorded: engine.RecordSelection{All: true}, Mode: mode})
		if run.Outcome != want {
			t.Fatalf("%s, want %s: %+v", run.Outcome, want, run.Stacks[0])
		}
		return run.Stacks[0].Resources[0]
	}
	deploy("A", `"Group": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "d"}}`)
	group := look(result.DriftDetect, result.NoChange).PhysicalID
	deploy("B", `"Rule": {"Type": "AWS::EC2::SecurityGroupIngress", "Properties": {"GroupId": "`+group+`", "IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "CidrIp": "10.0.0.0/8"}}`)
	look(result.DriftDetect, result.NoChange)

	if _, err := ec2.NewFromConfig(aws.Config()).AuthorizeSecurityGroupIngress(t.Context(), &ec2.AuthorizeSecurityGroupIngressInput{
		GroupId: &group, IpProtocol: new("tcp"), FromPort: new(int32(22)), ToPort: new(int32(22)), CidrIp: new("0.0.0.0/0"),
	}); err != nil {
		t.Fatal(err)
	}
	if got := value.JSON(look(result.DriftDetect, result.Drifted).Differences[0].Actual); got != `[{"IpProtocol":"tcp","FromPort":22,"ToPort":22,"CidrIp":"0.0.0.0/0"}]` {
		t.Errorf("actual rules = %s, want only port 22", got)
	}
	look(result.DriftRevert, result.Success)
	look(result.DriftDetect, result.NoChange)
}
