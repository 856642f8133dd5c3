package living_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	schedulertypes "github.com/aws/aws-sdk-go-v2/service/scheduler/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A groupKind is a type whose delete takes its members along. Its resource Group has the name "team".
type groupKind struct {
	group, member string
	join, leave   func(*enginetest.Stack)
	exists        func(*enginetest.Stack) bool
}

var groupKinds = map[string]groupKind{
	"IAM group": {
		group: resource("Group", "IAM::Group", `"GroupName": "team", "Policies": [{"PolicyName": "read",
			"PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]}}]`),
		member: resource("Member", "IAM::User", `"Groups": [{"Ref": "Group"}]`) + "," + resource("Added", "IAM::User", `"Path": "/"`) + "," +
			resource("Addition", "IAM::UserToGroupAddition", `"GroupName": {"Ref": "Group"}, "Users": [{"Ref": "Added"}]`),
		join: func(s *enginetest.Stack) {
			c := iam.NewFromConfig(s.Config())
			enginetest.Must(c.CreateUser(s.T.Context(), &iam.CreateUserInput{UserName: new("theirs")}))
			enginetest.Must(c.AddUserToGroup(s.T.Context(), &iam.AddUserToGroupInput{GroupName: new("team"), UserName: new("theirs")}))
		},
		leave: func(s *enginetest.Stack) {
			enginetest.Must(iam.NewFromConfig(s.Config()).RemoveUserFromGroup(s.T.Context(), &iam.RemoveUserFromGroupInput{GroupName: new("team"), UserName: new("theirs")}))
		},
		exists: func(s *enginetest.Stack) bool { return s.IAMGroups() > 0 },
	},
	"schedule group": {
		group: resource("Group", "Scheduler::ScheduleGroup", `"Name": "team"`),
		member: resource("Member", "Scheduler::Schedule", `"GroupName": {"Ref": "Group"}, "ScheduleExpression": "rate(1 day)", "FlexibleTimeWindow": {"Mode": "OFF"},
			"Target": {"Arn": "arn:aws:sqs:us-east-1:123456789012:jobs", "RoleArn": "arn:aws:iam::123456789012:role/jobs"}`),
		join: func(s *enginetest.Stack) {
			enginetest.Must(scheduler.NewFromConfig(s.Config()).CreateSchedule(s.T.Context(), &scheduler.CreateScheduleInput{
				Name: new("theirs"), GroupName: new("team"), ScheduleExpression: new("rate(1 day)"), FlexibleTimeWindow: &schedulertypes.FlexibleTimeWindow{Mode: "OFF"},
				Target: &schedulertypes.Target{Arn: new("arn:aws:sqs:us-east-1:123456789012:jobs"), RoleArn: new("arn:aws:iam::123456789012:role/jobs")},
			}))
		},
		leave: func(s *enginetest.Stack) {
			enginetest.Must(scheduler.NewFromConfig(s.Config()).DeleteSchedule(s.T.Context(), &scheduler.DeleteScheduleInput{Name: new("theirs"), GroupName: new("team")}))
		},
		exists: func(s *enginetest.Stack) bool {
			_, err := scheduler.NewFromConfig(s.Config()).GetScheduleGroup(s.T.Context(), &scheduler.GetScheduleGroupInput{Name: new("team")})
			return err == nil
		},
	},
}

func removeEverything(s *enginetest.Stack) *result.Stack {
	s.Declare(enginetest.NoResource)
	return s.Process().Deploy()
}

func (k groupKind) deploy(t *testing.T) *enginetest.Stack {
	t.Helper()
	s := enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto}, "{}")
	s.Declare(k.group, k.member)
	s.Want(s.Process().Deploy(), result.Success)
	return s
}

func (k groupKind) wantKept(s *enginetest.Stack) {
	s.T.Helper()
	k.join(s)
	st := removeEverything(s)
	if st.Outcome.ExitCode() != 2 || !k.exists(s) || !strings.Contains(s.Output.String(), "theirs") {
		s.T.Fatalf("got %s, want the group to stay because of its member\n%s", st.Outcome, &s.Output)
	}
}

func TestGroupWithOthersMembersIsDeletedOnlyOnRequest(t *testing.T) {
	t.Parallel()
	for kind, k := range groupKinds {
		for name, run := range map[string]func(*enginetest.Stack) *result.Stack{
			"only declared members": removeEverything,
			"a recreation with declared members": func(s *enginetest.Stack) *result.Stack {
				s.Want(s.Process().Recreate("Group"), result.Success)
				return removeEverything(s)
			},
			"consent": func(s *enginetest.Stack) *result.Stack {
				k.wantKept(s)
				return s.Process().DeployWith(engine.DeployOptions{Replacements: engine.Replacements{LoseData: []string{"Slow:Group"}}})
			},
			"the member leaves": func(s *enginetest.Stack) *result.Stack {
				k.wantKept(s)
				k.leave(s)
				return removeEverything(s)
			},
			"a refused recreation, then a destroy": func(s *enginetest.Stack) *result.Stack {
				k.join(s)
				s.Want(s.Process().Recreate("Group"), result.Failed)
				if s.CountRequests("DeleteGroupPolicy") > 0 {
					s.T.Error("the group lost its policy")
				}
				return s.Process().Destroy()
			},
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				s := k.deploy(t)
				s.Want(run(s), result.Success)
				if k.exists(s) {
					t.Errorf("the group still exists\n%s", &s.Output)
				}
			})
		}
	}
}

func TestIAMGroupThatStaysForItsMembersGrantsNothing(t *testing.T) {
	t.Parallel()
	k := groupKinds["IAM group"]
	s := k.deploy(t)
	policies := func() int {
		return len(enginetest.Must(iam.NewFromConfig(s.Config()).ListGroupPolicies(t.Context(), &iam.ListGroupPoliciesInput{GroupName: new("team")})).PolicyNames)
	}
	k.wantKept(s)
	if policies() != 0 {
		t.Error("the removed group still has its policy")
	}
	if !strings.Contains(s.Output.String(), "stays without its policies") {
		t.Errorf("the output does not say that the policies are gone\n%s", &s.Output)
	}
	s.Declare(k.group, k.member)
	s.Want(s.Process().Deploy(), result.Success)
	if policies() != 1 {
		t.Error("the restored group has no policy")
	}
}

func TestScheduleGroupIsDeletedIfItsSchedulesCannotBeListed(t *testing.T) {
	t.Parallel()
	k := groupKinds["schedule group"]
	s := k.deploy(t)
	s.AddFault(sandbox.Fault{Action: "ListSchedules", Status: 403, Code: "AccessDeniedException"})
	st := removeEverything(s)
	s.Want(st, result.Success)
	if k.exists(s) || !strings.Contains(strings.Join(st.Warnings, ""), "could not check") {
		t.Errorf("want the group to be deleted with a warning\n%s", &s.Output)
	}
}
