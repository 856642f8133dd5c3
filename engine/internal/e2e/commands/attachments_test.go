package commands_test

import (
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// Group memberships, managed policies and ingress rules are resources of their own here. Adding or
// removing them must not show up as drift of the user, group or security group that they attach to.
func TestSeparatelyDeclaredPoliciesMembershipsAndIngressRulesAreNotDrift(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	_, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	const bare = `"User": {"Type": "AWS::IAM::User"}, "Team": {"Type": "AWS::IAM::Group"},
		"Web": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "d"}}`
	const given = bare + `, "Member": {"Type": "AWS::IAM::UserToGroupAddition", "Properties": {"GroupName": {"Ref": "Team"}, "Users": [{"Ref": "User"}]}},
		"In": {"Type": "AWS::EC2::SecurityGroupIngress", "Properties": {"GroupId": {"Fn::GetAtt": ["Web", "GroupId"]}, "IpProtocol": "-1", "CidrIp": "10.0.0.0/8"}},
		"May": {"Type": "AWS::IAM::ManagedPolicy", "Properties": {"Users": [{"Ref": "User"}],
			"PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]}}}`
	inSync := func() {
		t.Helper()
		run := engine.New(enginetest.ConfigOn(t, cloud)).Drift(t.Context(), engine.DriftOptions{Recorded: engine.RecordSelection{Stacks: []string{"Shop"}}, Concurrency: 8})
		for _, r := range run.Stacks[0].Resources {
			if r.Drift != result.InSync {
				t.Errorf("got %+v; want it in sync", r)
			}
		}
	}
	dir := t.TempDir()
	for _, resources := range []string{given, bare, given} {
		enginetest.WriteApp(t, dir, map[string]string{"Shop": resources})
		e := engine.New(enginetest.ConfigOn(t, cloud))
		if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Stacks[0].Outcome != result.Success {
			t.Fatalf("%+v: %v; want success", run, err)
		}
		e.CaptureBaselines(t.Context())
		inSync()
	}
	// Shop's own state accounts for every attachment, so drift detection must succeed even if
	// another stack's state cannot be read.
	enginetest.WriteApp(t, dir, map[string]string{"Other": `"Jobs": {"Type": "AWS::SQS::Queue"}`})
	if _, err := engine.New(enginetest.ConfigOn(t, cloud)).Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil {
		t.Fatal(err)
	}
	cloud.AddFault(sandbox.Fault{Service: "s3", Action: "GetObject", Mentions: "Other/us-east-1/state.json", Status: 403, Code: "AccessDenied"})
	inSync()
}
