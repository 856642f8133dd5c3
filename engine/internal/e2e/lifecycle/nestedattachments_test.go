package lifecycle_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	sharedRole = `"R": {"Type": "AWS::IAM::Role", "Properties": {"RoleName": "r", "AssumeRolePolicyDocument": ` + enginetest.TrustPolicy + `}}`
	roleOutput = `"Outputs": {"Role": {"Value": {"Ref": "R"}}}`
	roleInput  = `"Parameters": {"Role": {"Type": "String"}}`
	fromOwner  = `{"Fn::GetAtt": ["Owner", "Outputs.Role"]}`
)

func policyOn(role string) string {
	return `"P": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "put", "Roles": [` + role + `], "PolicyDocument": ` + enginetest.AllowPolicy + `}}`
}

func nestedStackWithRole(id, file, role string) string {
	return strings.Replace(enginetest.NestedStack(id, file), `"TemplateURL"`, `"Parameters": {"Role": `+role+`}, "TemplateURL"`, 1)
}

func startNestedRoleStacks(t *testing.T, top string) *enginetest.Stack {
	s := enginetest.StartStack(t, `{"Resources": {`+top+`}}`)
	s.Write("owner.json", `{"Resources": {`+sharedRole+`}, `+roleOutput+`}`)
	s.Write("between.json", `{`+roleInput+`, "Resources": {`+nestedStackWithRole("User", "user.json", `{"Ref": "Role"}`)+`}}`)
	s.Write("user.json", `{`+roleInput+`, "Resources": {`+policyOn(`{"Ref": "Role"}`)+`}}`)
	s.Want(s.Process().Deploy(), result.Success)
	return s
}

// Recreating a role removes its inline policy, which a parent, child or sibling stack declares.
// However the recreation ends, the policy must be put back, or be reported as missing until it is.
func TestRecreatedRoleGetsBackPolicyDeclaredInAnotherNestedStack(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ top, role, policy string }{
		"role in the parent":   {sharedRole + `, ` + nestedStackWithRole("Between", "between.json", `{"Ref": "R"}`), "R", "Between/User/P"},
		"role in a child":      {enginetest.NestedStack("Owner", "owner.json") + `, ` + policyOn(fromOwner), "Slow~Owner:R", "P"},
		"role in a sibling":    {enginetest.NestedStack("Owner", "owner.json") + `, ` + nestedStackWithRole("User", "user.json", fromOwner), "Slow~Owner:R", "User/P"},
		"role named literally": {sharedRole + `, ` + strings.Replace(nestedStackWithRole("User", "user.json", `"r"`), `{"Type"`, `{"DependsOn": "R", "Type"`, 1), "R", "User/P"},
	} {
		recreating := func(r *enginetest.Process, keep bool) *result.Stack {
			return r.DeployWith(engine.DeployOptions{NoRollback: keep, Replacements: engine.Replacements{Recreate: []string{tt.role}}})
		}
		denied := sandbox.Fault{Action: "DeleteRole", Status: 403, Code: "AccessDenied"}
		for how, disturb := range map[string]func(*enginetest.Stack){
			"recreated": func(s *enginetest.Stack) { s.Want(recreating(s.Process(), false), result.Success) },
			"its delete refused": func(s *enginetest.Stack) {
				s.AddFault(denied)
				if st := recreating(s.Process(), false); !st.RolledBack {
					s.T.Errorf("want a complete rollback\n%s", s.Output.String())
				}
			},
			"its create refused, and rolled back later": func(s *enginetest.Stack) {
				s.AddFault(sandbox.Fault{Action: "CreateRole", Count: 1, Code: "ValidationError"})
				s.Want(recreating(s.Process(), true), result.Failed)
				s.Want(s.Process().Rollback(), result.Success)
			},
			"its delete refused, and rolled back later": func(s *enginetest.Stack) {
				s.AddFault(denied)
				s.Want(recreating(s.Process(), true), result.Failed)
				s.Want(s.Process().Rollback(), result.Success)
			},
			"killed": func(s *enginetest.Stack) {
				s.KillAfter("DeleteRole", func() *result.Stack { return recreating(s.Process(), false) })
				s.Want(s.Process().Deploy(), result.Success)
			},
			"reported until it can be restored": func(s *enginetest.Stack) {
				s.AddFault(denied)
				put := s.AddFault(sandbox.Fault{Action: "PutRolePolicy", Code: "ValidationError"})
				if st := recreating(s.Process(), false); st.RolledBack || len(st.Unaddressed) != 1 || st.Unaddressed[0].LogicalID != tt.policy {
					s.T.Errorf("got %+v; want an incomplete rollback that names %s", st, tt.policy)
				}
				s.RemoveFault(put)
				s.Want(s.Process().Deploy(), result.Success)
			},
		} {
			t.Run(name+"/"+how, func(t *testing.T) {
				s := startNestedRoleStacks(t, tt.top)
				disturb(s)
				s.WantPolicies(1)
				// This deploy clears any pending operation that a failed delete left, so that the
				// next one has nothing to do.
				s.Process().Deploy()
				s.ClearLog()
				if s.Want(s.Process().Deploy(), result.NoChange); s.CountRequests("PutRolePolicy") > 0 {
					t.Error("a deploy without changes sent the policy again")
				}
			})
		}
	}
}

// Recreating a role removes an inline policy that another top-level stack declares. The run does
// not put that policy back, but reports it and advises recreating it.
func TestRecreatingARoleReportsLossOfPolicyFromAnotherStack(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {`+sharedRole+`}}`)
	s.Write("Other.json", `{"Resources": {`+policyOn(`"r"`)+`}}`)
	s.Write("manifest.json", `{"version": "48.0.0", "artifacts": {
		"Slow": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Slow.template.json"}},
		"Other": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Other.json"}, "dependencies": ["Slow"]}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	st := s.Process().DeployWith(engine.DeployOptions{Replacements: engine.Replacements{Recreate: []string{"Slow:R"}}})
	if s.Want(st, result.Partial); len(st.Unaddressed) != 1 || !strings.HasSuffix(st.Unaddressed[0].Remedy, "recreate: Other:P") {
		t.Fatalf("got %+v; want advice to recreate Other:P", st.Unaddressed)
	}
	s.Process().DeployWith(engine.DeployOptions{Replacements: engine.Replacements{Recreate: []string{"Other:P"}}})
	s.WantPolicies(1)
}

// In these cases a role is recreated while a different stack in the same tree of nested stacks
// declares its inline policy. The policy must be restored on the stack's own role, but a role that
// someone else created under the same name must not be touched.
func TestInlinePolicyIsRestoredOnlyOnTheStacksOwnRole(t *testing.T) {
	t.Parallel()
	user := sharedRole + `, ` + nestedStackWithRole("User", "user.json", `{"Ref": "R"}`)
	createForeignRole := func(s *enginetest.Stack) {
		c := iam.NewFromConfig(s.Config())
		enginetest.Must(c.CreateRole(s.T.Context(), &iam.CreateRoleInput{RoleName: new("r"), AssumeRolePolicyDocument: new(enginetest.TrustPolicy)}))
	}
	t.Run("rollback restores a removed nested stack's policy", func(t *testing.T) {
		s := startNestedRoleStacks(t, user)
		s.Write("Slow.template.json", `{"Resources": {`+sharedRole+`}}`)
		s.AddFault(sandbox.Fault{Action: "CreateRole", Count: 1, Code: "ValidationError"})
		s.Want(s.Process().Recreate("R"), result.Failed)
		s.WantPolicies(1)
	})
	t.Run("nothing is detached from a foreign role", func(t *testing.T) {
		s := startNestedRoleStacks(t, user)
		s.AddFault(sandbox.Fault{Action: "CreateRole", Count: 1, Code: "ValidationError"})
		s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: true, Replacements: engine.Replacements{Recreate: []string{"R"}}}), result.Failed)
		createForeignRole(s)
		s.Write("Slow.template.json", enginetest.NoRoleTemplate)
		s.ClearLog()
		if s.Want(s.Process().Deploy(), result.Success); s.CountRequests("DeleteRolePolicy") > 0 {
			t.Errorf("want no DeleteRolePolicy calls\n%s", s.Output.String())
		}
	})
	t.Run("rollback attaches nothing to an unverified role", func(t *testing.T) {
		owner := strings.Replace(enginetest.NestedStack("Owner", "owner.json"), `{"Type"`, `{"DependsOn": "First", "Type"`, 1)
		s := startNestedRoleStacks(t, `"First": {"Type": "AWS::SQS::Queue"}, `+owner+`, `+policyOn(fromOwner))
		s.KillAfter("DeleteRole", func() *result.Stack { return s.Process().Recreate("Slow~Owner:R") })
		createForeignRole(s)
		s.Edit(`"AWS::SQS::Queue"`, `"AWS::SQS::Queue", "Properties": {"DelaySeconds": 1}`)
		s.AddFault(sandbox.Fault{Action: "SetQueueAttributes", Code: "ValidationException"})
		s.Want(s.Process().Recreate(), result.Failed)
		s.WantPolicies(0)
	})
	t.Run("recreate repairs an unrestored attachment", func(t *testing.T) {
		s := startNestedRoleStacks(t, user)
		put := s.AddFault(sandbox.Fault{Action: "PutRolePolicy", Code: "ValidationError"})
		st := s.Process().Recreate("R")
		if s.Want(st, result.Partial); !strings.HasSuffix(st.Unaddressed[0].Remedy, "recreate: Slow~User:P") {
			t.Errorf("got %+v; want advice to recreate Slow~User:P", st.Unaddressed)
		}
		s.RemoveFault(put)
		s.ClearLog()
		s.Want(s.Process().Recreate("Slow~User:P"), result.Success)
		s.WantOnce("PutRolePolicy")
		s.Want(s.Process().Deploy(), result.NoChange)
	})
}

// policies returns the action that policy "put" allows on roles r and q; "" if it is absent.
func policies(s *enginetest.Stack) (allowed [2]string) {
	for i, role := range []string{"r", "q"} {
		out, err := iam.NewFromConfig(s.Config()).GetRolePolicy(s.T.Context(), &iam.GetRolePolicyInput{RoleName: &role, PolicyName: new("put")})
		if err == nil {
			allowed[i] = regexp.MustCompile(`(Get|Put)Object`).FindString(*out.PolicyDocument)
		}
	}
	return allowed
}

// A policy on two roles moves to a nested stack that attaches it to only one. The deploy must
// detach it from the other role, and a rollback or revert must restore it on both.
func TestPolicyMovesBetweenNestedStacks(t *testing.T) {
	t.Parallel()
	roles := sharedRole + `, ` + strings.NewReplacer(`"R"`, `"Q"`, `"r"`, `"q"`).Replace(sharedRole)
	old := roles + `, ` + policyOn(`{"Ref": "R"}, {"Ref": "Q"}`)
	failing := func(s *enginetest.Stack, keep bool) {
		s.Edit(`"User": {`, `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "User"}, "User": {`)
		s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "ValidationException"})
		s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: keep}), result.Failed)
	}
	for name, tt := range map[string]struct {
		then func(*enginetest.Stack)
		want [2]string
	}{
		"deployed":    {func(s *enginetest.Stack) { s.Want(s.Process().Deploy(), result.Success) }, [2]string{"PutObject", ""}},
		"rolled back": {func(s *enginetest.Stack) { failing(s, false) }, [2]string{"GetObject", "GetObject"}},
		"reverted": {func(s *enginetest.Stack) {
			failing(s, true)
			s.Write("Slow.template.json", `{"Resources": {`+old+`}}`)
			s.Want(s.Process().Deploy(), result.Success)
		}, [2]string{"GetObject", "GetObject"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := startNestedRoleStacks(t, old)
			s.Write("user.json", `{`+roleInput+`, "Resources": {`+strings.Replace(policyOn(`{"Ref": "Role"}`), "GetObject", "PutObject", 1)+`}}`)
			s.Write("Slow.template.json", `{"Resources": {`+roles+`, `+nestedStackWithRole("User", "user.json", `{"Ref": "R"}`)+`}}`)
			if tt.then(s); policies(s) != tt.want {
				t.Errorf("the roles have %q, want %q\n%s", policies(s), tt.want, s.Output.String())
			}
		})
	}
}

func TestRollbackDetachesPolicyFromNestedResource(t *testing.T) {
	t.Parallel()
	for _, later := range []bool{false, true} {
		s := startNestedRoleStacks(t, enginetest.NestedStack("Owner", "owner.json"))
		s.Edit(`"Owner": {`, policyOn(fromOwner)+`, "Last": {"Type": "AWS::SQS::Queue", "DependsOn": "P"}, "Owner": {`)
		s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "ValidationException"})
		s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: later}), result.Failed)
		if later {
			s.Want(s.Process().Rollback(), result.Success)
		}
		s.WantPolicies(0)
	}
}

// A deploy fails partway through changing an inline policy that names several roles. After the next
// deploy, the policy must exist only under the name and on the roles that the app now declares.
func TestRenamedPolicyLeavesNoStaleCopyAfterAFailedDeploy(t *testing.T) {
	t.Parallel()
	app := func(name, on string) string {
		return `{"Resources": {` + sharedRole + `, ` + strings.NewReplacer(`"R"`, `"Q"`, `"r"`, `"q"`).Replace(sharedRole) + `, ` +
			strings.Replace(policyOn(on), `"put"`, `"`+name+`"`, 1) + `}}`
	}
	const r, q, both = `{"Ref": "R"}`, `{"Ref": "Q"}`, `{"Ref": "R"}, {"Ref": "Q"}`
	t.Run("failed create", func(t *testing.T) {
		s := enginetest.StartStack(t, app("old", both))
		refused := s.AddFault(sandbox.Fault{Action: "PutRolePolicy", Mentions: "RoleName=q", Delay: 200 * time.Millisecond, Status: 403, Code: "AccessDenied"})
		s.Want(s.Process().Deploy(), result.Failed)
		s.RemoveFault(refused)
		s.Write("Slow.template.json", app("put", r))
		s.Want(s.Process().Deploy(), result.Success)
		s.WantPolicies(1)
	})
	t.Run("failed rename", func(t *testing.T) {
		s := enginetest.StartStack(t, app("old", q))
		s.Want(s.Process().Deploy(), result.Success)
		s.Write("Slow.template.json", app("put", r))
		refused := s.AddFault(sandbox.Fault{Action: "DeleteRolePolicy", Status: 403, Code: "AccessDenied"})
		s.Want(s.Process().Deploy(), result.Failed)
		s.RemoveFault(refused)
		s.Write("Slow.template.json", app("put", q))
		s.Want(s.Process().Deploy(), result.Success)
		s.WantPolicies(0)
	})
}
