package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ecs"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/sandbox"
)

// In most of these tests a run is killed during a create, and a create-only property changes before
// the next deploy.

const (
	aTask    = `"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"Family": "web", "ContainerDefinitions": [{"Name": "web", "Image": "web:1", "Memory": 128}]}}`
	aService = `"Cluster": {"Type": "AWS::ECS::Cluster"}, "Service": {"Type": "AWS::ECS::Service",
		"Properties": {"ServiceName": "web", "Cluster": {"Ref": "Cluster"}, "TaskDefinition": {"Ref": "Task"}, "DesiredCount": 0, "LaunchType": "EC2"}}`
)

func TestTaskDefinitionOfAKilledRunIsReplacedIfItsImageChanges(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(aTask)
	s.KillAfter("RegisterTaskDefinition", s.Process().Deploy)
	s.Edit("web:1", "web:2")
	s.ClearLog()
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("RegisterTaskDefinition", "DeregisterTaskDefinition")
	got := enginetest.Must(ecs.NewFromConfig(s.Config()).DescribeTaskDefinition(t.Context(), &ecs.DescribeTaskDefinitionInput{TaskDefinition: s.IDOf("Task")})).TaskDefinition
	if *got.ContainerDefinitions[0].Image != "web:2" || got.Status != "ACTIVE" {
		t.Errorf("want an active definition with image web:2\n%s", &s.Output)
	}
	s.WantSettled()
}

func TestSubnetOfAKilledRunIsReplacedIfItsVPCChanges(t *testing.T) {
	t.Parallel()
	for name, between := range map[string]func(*enginetest.Stack){
		"at once":          func(*enginetest.Stack) {},
		"killed once more": func(s *enginetest.Stack) { s.KillAfter("CreateSubnet", s.Process().Deploy) },
		"after a rollback": func(s *enginetest.Stack) {
			s.AddFault(sandbox.Fault{Action: "CreateSubnet", Count: 1, Status: 400, Code: "SubnetLimitExceeded"})
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(enginetest.VPC, enginetest.Subnet)
			s.KillAfter("CreateSubnet", s.Process().Deploy)
			s.Edit("/16", "/17")
			s.ClearLog()
			between(s)
			s.ClearLog()
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Success)
			s.WantOnce("DeleteSubnet", "DeleteVpc")
			s.WantVPCs(1)
			s.WantSettled()
		})
	}
}

// The killed run pointed the ECS service at a new task definition, but did not save that update in
// state. After the app is reverted, the next deploy must point the service back before it deletes
// the new task definition.
func TestRevertingTheAppUndoesAnInterruptedECSUpdate(t *testing.T) {
	t.Parallel()
	for _, failure := range []bool{false, true} {
		t.Run(fmt.Sprint("a failure in between: ", failure), func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(aTask, aService)
			s.Want(s.Process().Deploy(), result.Success)
			s.Edit("web:1", "web:2")
			unsaved := s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "/state.json", Status: 400, Code: "Gone"})
			s.KillAfter("UpdateService", s.Process().Deploy)
			s.RemoveFault(unsaved)
			if failure {
				s.AddFault(sandbox.Fault{Action: "UpdateService", Count: 1, Code: "InvalidParameterException"})
				st := s.Process().DeployWith(engine.DeployOptions{})
				if s.Want(st, result.Failed); s.CountRequests("DeregisterTaskDefinition") > 0 || len(st.Unaddressed) != 1 || !strings.Contains(st.Unaddressed[0].Reason, "kept because Service may refer to it") {
					t.Fatalf("got %+v; want the task definition kept for Service\n%s", st.Unaddressed, &s.Output)
				}
			}
			s.Edit("web:2", "web:1")
			s.Want(s.Process().Deploy(), result.Success)
			got := enginetest.Must(ecs.NewFromConfig(s.Config()).DescribeServices(t.Context(), &ecs.DescribeServicesInput{Cluster: s.IDOf("Cluster"), Services: []string{"web"}}))
			if *got.Services[0].TaskDefinition != *s.IDOf("Task") || s.CountRequests("RegisterTaskDefinition") != s.CountRequests("DeregisterTaskDefinition")+1 {
				t.Errorf("want the service on the only remaining task definition\n%s", &s.Output)
			}
			s.WantSettled()
		})
	}
}

// The deploy is cancelled while it writes pending.json, before the queue's update is sent.
func TestCancelledDeployDoesNotStartAnotherUpdate(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Declare(`"Jobs": {"Type": "AWS::SQS::Queue"}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(`"Topic": {"Type": "AWS::SNS::Topic"}`, `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Topic", "Properties": {"DelaySeconds": 5}}`)
	s.ClearLog()
	held := s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "/pending.json", Count: 1, Hold: true})
	s.OnEvent = func(ev engine.Event) {
		if ev.Kind == engine.ResourceOver && ev.LogicalID == "Jobs" {
			s.Release(held)
		}
	}
	r := s.ProcessWithoutDeadline()
	var wg routine.Group
	wg.Go(func() {
		s.Await(t.Context(), 1, func(r sandbox.Request) bool { return r.State == sandbox.Held })
		r.Interrupt()
	})
	s.Want(r.Deploy(), result.Cancelled)
	if wg.Wait(); s.CountRequests("SetQueueAttributes") > 0 {
		t.Errorf("want no SetQueueAttributes calls\n%s", &s.Output)
	}
	s.Want(s.Process().Deploy(), result.Success)
	s.WantSettled()
}

// A run creates a replacement VPC and subnet, and is killed before it saves state. The next deploy
// needs neither, so it must delete both, starting with the subnet.
func TestUnneededSubnetAndVPCOfAKilledRunAreDeletedInOrder(t *testing.T) {
	t.Parallel()
	for _, next := range []string{"/16", "/18"} {
		t.Run(next[1:], func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(enginetest.VPC, enginetest.Subnet)
			s.Want(s.Process().Deploy(), result.Success)
			s.Edit("/16", "/17")
			s.ClearLog()
			unsaved := s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "/state.json", Status: 400, Code: "Gone"})
			s.KillAfter("CreateSubnet", s.Process().Deploy)
			s.RemoveFault(unsaved)
			s.Edit("/17", next)
			s.Want(s.Process().Deploy(), result.Success)
			log := s.Output.String()
			if gone := strings.Index(log, "resource-over Subnet@"); gone < 0 || gone > strings.Index(log, "resource-started Vpc@") {
				t.Errorf("got %v; want the subnet deleted before its VPC", log)
			}
			s.WantVPCs(1)
			s.WantSettled()
		})
	}
}
