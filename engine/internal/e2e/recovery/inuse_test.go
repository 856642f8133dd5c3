package recovery_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	queueAfter = `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": ["User", "It"]}`
)

// If a resource cannot be rolled back, the new resources that it uses are not deleted until a later
// rollback restores it.
func TestRollbackKeepsNewResourceUntilItsDependentIsRolledBack(t *testing.T) {
	t.Parallel()
	for name, before := range map[string][]string{
		"a replacement":  {enginetest.OldTopic, enginetest.UserOf(`{"Ref": "It"}`)},
		"a new resource": {enginetest.UserOf(`"old"`)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, "{}")
			s.Declare(before...)
			s.Want(s.Process().Deploy(), result.Success)
			s.Declare(strings.Replace(enginetest.OldTopic, "old", "new", 1), enginetest.UserOf(`{"Ref": "It"}`), queueAfter)
			back := s.AddFault(sandbox.Fault{Action: "PutParameter", Nth: 2, Code: "ValidationException"})
			s.FailAndRollBack()
			if s.CountRequests("DeleteTopic") > 0 || !strings.Contains(s.Output.String(), "it is kept until User") {
				t.Errorf("want the topic kept for User\n%s", &s.Output)
			}
			s.RemoveFault(back)
			if s.Want(s.Process().Rollback(), result.Success); s.CountRequests("DeleteTopic") != 1 {
				t.Errorf("want 1 DeleteTopic call\n%s", &s.Output)
			}
			s.Declare(before...)
			s.Want(s.Process().Deploy(), result.NoChange)
		})
	}
}

// The parent's SSM parameter cannot be restored, so it still refers to the nested stack's new
// topic. The new log group, which nothing uses, is deleted.
func TestRollbackKeepsNestedTopicWhileParentStackUsesIt(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	inner := func(topic, more string) {
		s.Write("Slow~Inner.template.json", `{"Resources": {`+topic+more+`}, "Outputs": {"It": {"Value": {"Ref": "It"}}}}`)
	}
	app := []string{enginetest.NestedStack("Inner", "Slow~Inner.template.json"), enginetest.UserOf(`{"Fn::GetAtt": ["Inner", "Outputs.It"]}`)}
	inner(enginetest.OldTopic, "")
	s.Declare(app...)
	s.Want(s.Process().Deploy(), result.Success)
	inner(strings.Replace(enginetest.OldTopic, "old", "new", 1), `, "Spare": {"Type": "AWS::Logs::LogGroup"}`)
	s.Declare(append(app, `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "User"}`)...)
	s.Edit("example.com/1", "example.com/2")
	back := s.AddFault(sandbox.Fault{Action: "PutParameter", Nth: 2, Code: "ValidationException"})
	if s.FailAndRollBack(); s.CountRequests("DeleteTopic") > 0 || s.CountRequests("DeleteLogGroup") != 1 {
		t.Errorf("want no DeleteTopic calls and 1 DeleteLogGroup call\n%s", &s.Output)
	}
	s.RemoveFault(back)
	if s.Want(s.Process().Rollback(), result.Success); s.CountRequests("DeleteTopic") != 1 {
		t.Errorf("want 1 DeleteTopic call\n%s", &s.Output)
	}
}

// A role was replaced under the same name. The rollback is killed after it deletes the new role and
// before it recreates the old one. The next deploy must create the role and its policies again.
func TestDeployRecreatesRoleThatKilledRollbackDeleted(t *testing.T) {
	t.Parallel()
	s := enginetest.StartRole(t)
	moved := strings.Replace(enginetest.RoleTemplate, "/one/", "/two/", 1)
	s.Write("Slow.template.json", strings.Replace(moved, `"Other"`, `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "P"}, "Other"`, 1))
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: true, Replacements: engine.Replacements{DeleteFirst: true}}), result.Failed)
	s.ClearLog()
	s.KillAfter("DeleteRole", func() *result.Stack { s.Process().TryRollback(); return nil })
	s.Write("Slow.template.json", moved)
	s.Want(s.Process().Deploy(), result.Success)
	s.WantPolicies(2)
}

func TestRollbackWarnsThatRecreatedQueueIsEmpty(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Declare(`"It": {"Type": "AWS::SQS::Queue"}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(`"It": {"Type": "AWS::SQS::Queue"}`, enginetest.UserOf(`{"Ref": "It"}`))
	s.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException"})
	st := s.Process().DeployWith(engine.DeployOptions{Replacements: engine.Replacements{Recreate: []string{"It"}, LoseData: []string{"It"}}})
	if !slices.ContainsFunc(st.Warnings, func(w string) bool { return strings.Contains(w, "without its data") }) {
		t.Errorf("want a warning about the lost data\n%s", &s.Output)
	}
}

// The confirmation prompt of destroy counts replaced resources that still await deletion. If the
// app has since set UpdateReplacePolicy to Retain, they are neither counted nor deleted.
func TestDestroyPromptCountsReplacedResourcesThatAwaitDeletion(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		stack, policy string
		shown, sent   int
	}{
		{"Slow", "Delete", 2, 2},
		{"Slow", "Retain", 1, 1},
		{"Slow~Inner", "Delete", 2, 2},
		{"Slow~Inner", "Retain", 1, 1},
	} {
		t.Run(tt.stack+" "+tt.policy, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, `{"Resources": {`+enginetest.NestedStack("Inner", "Slow~Inner.template.json")+`}}`)
			write := func(resources string) { s.Write(tt.stack+".template.json", `{"Resources": {`+resources+`}}`) }
			write(enginetest.OldTopic)
			s.Want(s.Process().Deploy(), result.Success)
			renamed := strings.Replace(enginetest.OldTopic, "old", "new", 1) + `, "Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "It"}`
			write(renamed)
			s.FailDeploy()
			write(strings.Replace(renamed, `"Type"`, `"UpdateReplacePolicy": "`+tt.policy+`", "Type"`, 1))
			shown := 0
			enginetest.Must(s.Process().Engine.Destroy(t.Context(), engine.DestroyOptions{Selection: enginetest.DeployAll(t, s.Dir).Selection, ResourceTimeout: time.Minute, Consent: func(_ string, p *plan.Plan) bool {
				if len(p.Children) > 0 {
					p = p.Children[0]
				}
				shown = p.Counts()[plan.Delete]
				return true
			}}))
			if shown != tt.shown || s.CountRequests("DeleteTopic") != tt.sent {
				t.Errorf("%d deletes were shown and %d sent; want 2 each, or 1 with Retain\n%s", shown, s.CountRequests("DeleteTopic"), &s.Output)
			}
		})
	}
}

// A failed deploy renames an IAM policy. The first rollback cannot restore an SSM parameter that
// depends on the policy, so it keeps the new policy. The second rollback restores the parameter and
// deletes the new policy.
func TestRetriedRollbackFinishesUndoingAPolicyRename(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	app := func(version string) []string {
		return []string{fmt.Sprintf(enginetest.Role, ""), strings.Replace(enginetest.UserOf(`"`+version+`"`), `"Type"`, `"DependsOn": "It", "Type"`, 1),
			`"It": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "` + version + `", "Roles": [{"Ref": "Role"}],
				"PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]}}}`}
	}
	s.Declare(app("narrow")...)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(append(app("widened"), queueAfter)...)
	s.FailDeploy()
	refused := s.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException"})
	s.Want(s.Process().Rollback(), result.Partial)
	s.RemoveFault(refused)
	s.Want(s.Process().Rollback(), result.Success)
	has := enginetest.Must(iam.NewFromConfig(s.Config()).ListRolePolicies(t.Context(), &iam.ListRolePoliciesInput{RoleName: s.IDOf("Role")})).PolicyNames
	if !slices.Equal(has, []string{"narrow"}) || strings.Contains(s.Object(enginetest.SlowKey+"state.json"), "widened") {
		t.Errorf("got %v; want only policy narrow, in AWS and in state\n%s\n%s", has, s.Object(enginetest.SlowKey+"state.json"), &s.Output)
	}
}

func TestRollbackReportsThatSSMParameterStaysInAdvancedTier(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Declare(enginetest.OldTopic, enginetest.UserOf(`"v"`))
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(enginetest.OldTopic, enginetest.UserOf(`"v", "Tier": "Advanced"`), queueAfter)
	if s.FailAndRollBack(); !strings.Contains(s.Output.String(), "it remains in the paid Advanced tier") {
		t.Errorf("want the Advanced tier reported\n%s", &s.Output)
	}
}

func TestRollbackKeepsDependenciesOfUnrestoredResource(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*enginetest.Stack) *result.Stack{
		"an update that failed half way": func(s *enginetest.Stack) *result.Stack {
			s.AddFault(sandbox.Fault{Action: "AddTagsToResource", Code: "ValidationException"})
			s.Want(s.Process().Deploy(), result.Failed)
			return s.Rollback()
		},
		"an orphaned resource": func(s *enginetest.Stack) *result.Stack {
			s.FailDeploy()
			return s.RollbackOrphaning("User")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, "{}")
			s.Declare(enginetest.UserOf(`"v"`))
			s.Want(s.Process().Deploy(), result.Success)
			s.Declare(enginetest.OldTopic, enginetest.UserOf(`{"Ref": "It"}, "Tags": {"a": "b"}`), queueAfter)
			if s.Want(leave(s), result.Partial); s.CountRequests("DeleteTopic") > 0 {
				t.Errorf("want no DeleteTopic calls\n%s", &s.Output)
			}
		})
	}
}

func TestRollbackKeepsNewVPCIfItsSubnetCannotBeDeleted(t *testing.T) {
	t.Parallel()
	for name, added := range map[string]string{
		"on its own":           queueAfter,
		"after a new resource": `"Note": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "User"}}}, ` + strings.Replace(queueAfter, `"User"`, `"Note"`, 1),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			const network = `"It": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.%[1]d.0.0/16"}},
		"User": {"Type": "AWS::EC2::Subnet", "Properties": {"VpcId": {"Ref": "It"}, "CidrBlock": "10.%[1]d.0.0/24"}}`
			s.Declare(fmt.Sprintf(network, 1))
			s.Want(s.Process().Deploy(), result.Success)
			s.Declare(fmt.Sprintf(network, 2), added)
			s.AddFault(sandbox.Fault{Action: "DeleteSubnet", Status: 403, Code: "UnauthorizedOperation"})
			// If the rollback wrongly calls DeleteVpc, make it fail at once instead of waiting for
			// the subnet to go away.
			s.AddFault(sandbox.Fault{Action: "DeleteVpc", Status: 403, Code: "UnauthorizedOperation", Optional: true})
			s.FailAndRollBack()
			if s.CountRequests("DeleteVpc") > 0 {
				t.Fatalf("the rollback tried to delete a VPC that still has a subnet:\n%s", &s.Output)
			}
			s.RemoveFault("")
			s.Declare(fmt.Sprintf(network, 1))
			if s.Want(s.Process().Deploy(), result.Success); s.CountRequests("DeleteVpc") != 1 {
				t.Errorf("the next deploy did not delete the new VPC:\n%s", &s.Output)
			}
		})
	}
}
