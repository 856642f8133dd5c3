package engine_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	sharedRole = `"R": {"Type": "AWS::IAM::Role", "Properties": {"RoleName": "r", "AssumeRolePolicyDocument": ` + trusted + `}}`
	roleOutput = `"Outputs": {"Role": {"Value": {"Ref": "R"}}}`
	roleInput  = `"Parameters": {"Role": {"Type": "String"}}`
	fromOwner  = `{"Fn::GetAtt": ["Owner", "Outputs.Role"]}`
)

func policyOn(role string) string {
	return `"P": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "put", "Roles": [` + role + `], "PolicyDocument": ` + allowing + `}}`
}

func givenRole(id, file, role string) string {
	return strings.Replace(nestedRow(id, file), `"TemplateURL"`, `"Parameters": {"Role": `+role+`}, "TemplateURL"`, 1)
}

func startFamily(t *testing.T, top string) *slow {
	s := startSlow(t, `{"Resources": {`+top+`}}`)
	s.write("owner.json", `{"Resources": {`+sharedRole+`}, `+roleOutput+`}`)
	s.write("between.json", `{`+roleInput+`, "Resources": {`+givenRole("User", "user.json", `{"Ref": "Role"}`)+`}}`)
	s.write("user.json", `{`+roleInput+`, "Resources": {`+policyOn(`{"Ref": "Role"}`)+`}}`)
	s.want(s.run().deploy(), result.Success)
	return s
}

func (r *slowRun) recreating(ids ...string) *result.Stack {
	return r.deployWith(engine.DeployOptions{Replacements: engine.Replacements{Recreate: ids}})
}

// What one stack of a family put on a resource of another comes back, or is named (P-22, P-23, P-35).
func TestAttachmentsAcrossNestedStacks(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ top, role, policy string }{
		"on the parent's": {sharedRole + `, ` + givenRole("Between", "between.json", `{"Ref": "R"}`), "R", "Between/User/P"},
		"on a child's":    {nestedRow("Owner", "owner.json") + `, ` + policyOn(fromOwner), "Slow~Owner:R", "P"},
		"on a sibling's":  {nestedRow("Owner", "owner.json") + `, ` + givenRole("User", "user.json", fromOwner), "Slow~Owner:R", "User/P"},
		"by its name":     {sharedRole + `, ` + strings.Replace(givenRole("User", "user.json", `"r"`), `{"Type"`, `{"DependsOn": "R", "Type"`, 1), "R", "User/P"},
	} {
		recreating := func(r *slowRun, keep bool) *result.Stack {
			return r.deployWith(engine.DeployOptions{NoRollback: keep, Replacements: engine.Replacements{Recreate: []string{tt.role}}})
		}
		denied := sandbox.Fault{Action: "DeleteRole", Status: 403, Code: "AccessDenied"}
		for how, disturb := range map[string]func(*slow){
			"recreated": func(s *slow) { s.want(recreating(s.run(), false), result.Success) },
			"its delete refused": func(s *slow) {
				s.AddFault(denied)
				if st := recreating(s.run(), false); !st.RolledBack {
					s.t.Error(s.log.String())
				}
			},
			"not made again, and rolled back later": func(s *slow) {
				s.AddFault(sandbox.Fault{Action: "CreateRole", Count: 1, Code: "ValidationError"})
				s.want(recreating(s.run(), true), result.Failed)
				s.want(s.run().rollback(), result.Success)
			},
			"its delete refused, and rolled back later": func(s *slow) {
				s.AddFault(denied)
				s.want(recreating(s.run(), true), result.Failed)
				s.want(s.run().rollback(), result.Success)
			},
			"killed": func(s *slow) {
				s.dies("DeleteRole", func() *result.Stack { return recreating(s.run(), false) })
				s.want(s.run().deploy(), result.Success)
			},
			"named while it cannot be put": func(s *slow) {
				s.AddFault(denied)
				put := s.AddFault(sandbox.Fault{Action: "PutRolePolicy", Code: "ValidationError"})
				if st := recreating(s.run(), false); st.RolledBack || len(st.Unaddressed) != 1 || st.Unaddressed[0].LogicalID != tt.policy {
					s.t.Errorf("%+v", st)
				}
				s.RemoveFault(put)
				s.want(s.run().deploy(), result.Success)
			},
		} {
			t.Run(name+"/"+how, func(t *testing.T) {
				s := startFamily(t, tt.top)
				disturb(s)
				s.wantPolicies(1)
				s.run().deploy() // a refused delete is settled
				s.ClearLog()
				if s.want(s.run().deploy(), result.NoChange); s.count("PutRolePolicy") > 0 {
					t.Error("it is put again and again")
				}
			})
		}
	}
}

// What a stack outside the family had put on a resource is not this run's to put again.
func TestAttachmentOfAnotherStackIsNamed(t *testing.T) {
	t.Parallel()
	s := startSlow(t, `{"Resources": {`+sharedRole+`}}`)
	s.write("Other.json", `{"Resources": {`+policyOn(`"r"`)+`}}`)
	s.write("manifest.json", `{"version": "48.0.0", "artifacts": {
		"Slow": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Slow.template.json"}},
		"Other": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Other.json"}, "dependencies": ["Slow"]}}}`)
	s.want(s.run().deploy(), result.Success)
	st := s.run().deployWith(engine.DeployOptions{Replacements: engine.Replacements{Recreate: []string{"Slow:R"}}})
	if s.want(st, result.Partial); len(st.Unaddressed) != 1 || !strings.HasSuffix(st.Unaddressed[0].Remedy, "recreate: Other:P") {
		t.Fatalf("%+v", st.Unaddressed)
	}
	s.run().deployWith(engine.DeployOptions{Replacements: engine.Replacements{Recreate: []string{"Other:P"}}})
	s.wantPolicies(1)
}

// The same, while the app changes or somebody else takes the name (P-22, P-35).
func TestAttachmentsInAChangingFamily(t *testing.T) {
	t.Parallel()
	user := sharedRole + `, ` + givenRole("User", "user.json", `{"Ref": "R"}`)
	plant := func(s *slow) {
		c := iam.NewFromConfig(s.Config())
		answered(c.CreateRole(s.t.Context(), &iam.CreateRoleInput{RoleName: new("r"), AssumeRolePolicyDocument: new(trusted)}))
	}
	t.Run("a nested stack that was to go keeps its policy in a rollback", func(t *testing.T) {
		s := startFamily(t, user)
		s.write("Slow.template.json", `{"Resources": {`+sharedRole+`}}`)
		s.AddFault(sandbox.Fault{Action: "CreateRole", Count: 1, Code: "ValidationError"})
		s.want(s.run().recreating("R"), result.Failed)
		s.wantPolicies(1)
	})
	t.Run("nothing is taken off another's role", func(t *testing.T) {
		s := startFamily(t, user)
		s.AddFault(sandbox.Fault{Action: "CreateRole", Count: 1, Code: "ValidationError"})
		s.want(s.run().deployWith(engine.DeployOptions{NoRollback: true, Replacements: engine.Replacements{Recreate: []string{"R"}}}), result.Failed)
		plant(s)
		s.write("Slow.template.json", withoutRole)
		s.ClearLog()
		if s.want(s.run().deploy(), result.Success); s.count("DeleteRolePolicy") > 0 {
			t.Error(s.log.String())
		}
	})
	t.Run("nor put on it by a rollback that has not looked", func(t *testing.T) {
		owner := strings.Replace(nestedRow("Owner", "owner.json"), `{"Type"`, `{"DependsOn": "First", "Type"`, 1)
		s := startFamily(t, `"First": {"Type": "AWS::SQS::Queue"}, `+owner+`, `+policyOn(fromOwner))
		s.dies("DeleteRole", func() *result.Stack { return s.run().recreating("Slow~Owner:R") })
		plant(s)
		s.edit(`"AWS::SQS::Queue"`, `"AWS::SQS::Queue", "Properties": {"DelaySeconds": 1}`)
		s.AddFault(sandbox.Fault{Action: "SetQueueAttributes", Code: "ValidationException"})
		s.want(s.run().recreating(), result.Failed)
		s.wantPolicies(0)
	})
	t.Run("what cannot be put again can be made anew", func(t *testing.T) {
		s := startFamily(t, user)
		put := s.AddFault(sandbox.Fault{Action: "PutRolePolicy", Code: "ValidationError"})
		st := s.run().recreating("R")
		if s.want(st, result.Partial); !strings.HasSuffix(st.Unaddressed[0].Remedy, "recreate: Slow~User:P") {
			t.Errorf("%+v", st.Unaddressed)
		}
		s.RemoveFault(put)
		s.ClearLog()
		s.want(s.run().recreating("Slow~User:P"), result.Success)
		s.wantOnce("PutRolePolicy")
		s.want(s.run().deploy(), result.NoChange)
	})
}

// policies says what the policy "put" allows on the roles r and q, "" where it is not there.
func (s *slow) policies() (allowed [2]string) {
	for i, role := range []string{"r", "q"} {
		out, err := iam.NewFromConfig(s.Config()).GetRolePolicy(s.t.Context(), &iam.GetRolePolicyInput{RoleName: &role, PolicyName: new("put")})
		if err == nil {
			allowed[i] = regexp.MustCompile(`(Get|Put)Object`).FindString(*out.PolicyDocument)
		}
	}
	return allowed
}

// A policy that moves to another stack is on what its new owner says, and as it was when that is taken back (P-35).
func TestPolicyMovesInAFamily(t *testing.T) {
	t.Parallel()
	roles := sharedRole + `, ` + strings.NewReplacer(`"R"`, `"Q"`, `"r"`, `"q"`).Replace(sharedRole)
	old := roles + `, ` + policyOn(`{"Ref": "R"}, {"Ref": "Q"}`)
	failing := func(s *slow, keep bool) {
		s.edit(`"User": {`, `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "User"}, "User": {`)
		s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "ValidationException"})
		s.want(s.run().deployWith(engine.DeployOptions{NoRollback: keep}), result.Failed)
	}
	for name, tt := range map[string]struct {
		then func(*slow)
		want [2]string
	}{
		"deployed":    {func(s *slow) { s.want(s.run().deploy(), result.Success) }, [2]string{"PutObject", ""}},
		"rolled back": {func(s *slow) { failing(s, false) }, [2]string{"GetObject", "GetObject"}},
		"reverted": {func(s *slow) {
			failing(s, true)
			s.write("Slow.template.json", `{"Resources": {`+old+`}}`)
			s.want(s.run().deploy(), result.Success)
		}, [2]string{"GetObject", "GetObject"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := startFamily(t, old)
			s.write("user.json", `{`+roleInput+`, "Resources": {`+strings.Replace(policyOn(`{"Ref": "Role"}`), "GetObject", "PutObject", 1)+`}}`)
			s.write("Slow.template.json", `{"Resources": {`+roles+`, `+givenRole("User", "user.json", `{"Ref": "R"}`)+`}}`)
			if tt.then(s); s.policies() != tt.want {
				t.Errorf("the roles have %q, want %q\n%s", s.policies(), tt.want, s.log.String())
			}
		})
	}
}

// A resource of a nested stack is the family's own: what a deploy put on it goes with its rollback (P-35).
func TestRollbackTakesOffWhatIsOnANestedStack(t *testing.T) {
	t.Parallel()
	for _, later := range []bool{false, true} {
		s := startFamily(t, nestedRow("Owner", "owner.json"))
		s.edit(`"Owner": {`, policyOn(fromOwner)+`, "Last": {"Type": "AWS::SQS::Queue", "DependsOn": "P"}, "Owner": {`)
		s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "ValidationException"})
		s.want(s.run().deployWith(engine.DeployOptions{NoRollback: later}), result.Failed)
		if later {
			s.want(s.run().rollback(), result.Success)
		}
		s.wantPolicies(0)
	}
}

// A policy that is renamed after a run that failed halfway is on nothing but what the app says (P-21).
func TestPolicyRenamedAfterAFailure(t *testing.T) {
	t.Parallel()
	app := func(name, on string) string {
		return `{"Resources": {` + sharedRole + `, ` + strings.NewReplacer(`"R"`, `"Q"`, `"r"`, `"q"`).Replace(sharedRole) + `, ` +
			strings.Replace(policyOn(on), `"put"`, `"`+name+`"`, 1) + `}}`
	}
	const r, q, both = `{"Ref": "R"}`, `{"Ref": "Q"}`, `{"Ref": "R"}, {"Ref": "Q"}`
	t.Run("of its create", func(t *testing.T) {
		s := startSlow(t, app("old", both))
		refused := s.AddFault(sandbox.Fault{Action: "PutRolePolicy", Mentions: "RoleName=q", Delay: 200 * time.Millisecond, Status: 403, Code: "AccessDenied"})
		s.want(s.run().deploy(), result.Failed)
		s.RemoveFault(refused)
		s.write("Slow.template.json", app("put", r))
		s.want(s.run().deploy(), result.Success)
		s.wantPolicies(1)
	})
	t.Run("of its renaming", func(t *testing.T) {
		s := startSlow(t, app("old", q))
		s.want(s.run().deploy(), result.Success)
		s.write("Slow.template.json", app("put", r))
		refused := s.AddFault(sandbox.Fault{Action: "DeleteRolePolicy", Status: 403, Code: "AccessDenied"})
		s.want(s.run().deploy(), result.Failed)
		s.RemoveFault(refused)
		s.write("Slow.template.json", app("put", q))
		s.want(s.run().deploy(), result.Success)
		s.wantPolicies(0)
	})
}
