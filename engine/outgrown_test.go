package engine_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ecs"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A run is killed in a create, and the next app has that resource with what no update gives (P-20, P-35).

func TestOutgrownTaskDefinition(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, `{"Resources": {"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"Family": "outgrown",
		"ContainerDefinitions": [{"Name": "web", "Image": "web:1", "Memory": 128}]}}}}`)
	s.dies("RegisterTaskDefinition", s.run().deploy)
	s.edit("web:1", "web:2")
	s.ClearLog()
	s.want(s.run().deploy(), result.Success)
	s.wantOnce("RegisterTaskDefinition", "DeregisterTaskDefinition")
	got := answered(ecs.NewFromConfig(s.Config()).DescribeTaskDefinition(t.Context(), &ecs.DescribeTaskDefinitionInput{TaskDefinition: s.idOf("Task")})).TaskDefinition
	if *got.ContainerDefinitions[0].Image != "web:2" || got.Status != "ACTIVE" {
		t.Error(&s.log)
	}
	s.wantSettled()
}

func TestOutgrownSubnet(t *testing.T) {
	t.Parallel()
	for name, between := range map[string]func(*slow){
		"at once":          func(*slow) {},
		"killed once more": func(s *slow) { s.dies("CreateSubnet", s.run().deploy) },
		"after a rollback": func(s *slow) {
			s.AddFault(sandbox.Fault{Action: "CreateSubnet", Count: 1, Status: 400, Code: "SubnetLimitExceeded"})
			s.want(s.run().deployWith(engine.DeployOptions{}), result.Failed)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startSlowOn(t, withMoto, "{}")
			s.declare(aVPC, aSubnet)
			s.dies("CreateSubnet", s.run().deploy)
			s.edit("/16", "/17")
			s.ClearLog()
			between(s)
			s.ClearLog()
			s.want(s.run().deployWith(engine.DeployOptions{}), result.Success)
			s.wantOnce("DeleteSubnet", "DeleteVpc")
			s.wantVPCs(1)
			s.wantSettled()
		})
	}
}

// No second one can be made beside it.
func TestOutgrownWithItsAddresses(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, "{}")
	s.declare(aVPC, strings.Replace(aSubnet, `"CidrBlock"`, `"AvailabilityZone": "us-east-1a", "CidrBlock"`, 1))
	s.killed("CreateSubnet")
	s.edit("us-east-1a", "us-east-1b")
	st := s.run().deployWith(engine.DeployOptions{})
	if s.want(st, result.Failed); !strings.Contains(st.Failures[0].Message, "made it with another AvailabilityZone") {
		t.Errorf("%+v", st.Failures)
	}
	s.want(s.run().deploy(), result.Success)
}

// All of a network is made in the place of another, and none of it is saved.
func TestOutgrownNetwork(t *testing.T) {
	t.Parallel()
	for _, next := range []string{"/16", "/18"} {
		t.Run(next[1:], func(t *testing.T) {
			t.Parallel()
			s := startSlowOn(t, withMoto, "{}")
			s.declare(aVPC, aSubnet)
			s.want(s.run().deploy(), result.Success)
			s.edit("/16", "/17")
			s.ClearLog()
			unsaved := s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "/state.json", Status: 400, Code: "Gone"})
			s.dies("CreateSubnet", s.run().deploy)
			s.RemoveFault(unsaved)
			s.edit("/17", next)
			s.want(s.run().deploy(), result.Success)
			log := s.log.String()
			if gone := strings.Index(log, "resource-over Subnet@"); gone < 0 || gone > strings.Index(log, "resource-started Vpc@") {
				t.Error(log)
			}
			s.wantVPCs(1)
			s.wantSettled()
		})
	}
}
