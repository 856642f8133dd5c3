package engine_test

import (
	"strings"
	"testing"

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

// What one stack of a family put on a resource of another comes back, or is named (P-22, P-23, P-35).
func TestAttachmentsAcrossNestedStacks(t *testing.T) {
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
				s := startSlow(t, `{"Resources": {`+tt.top+`}}`)
				s.write("owner.json", `{"Resources": {`+sharedRole+`}, `+roleOutput+`}`)
				s.write("between.json", `{`+roleInput+`, "Resources": {`+givenRole("User", "user.json", `{"Ref": "Role"}`)+`}}`)
				s.write("user.json", `{`+roleInput+`, "Resources": {`+policyOn(`{"Ref": "Role"}`)+`}}`)
				s.want(s.run().deploy(), result.Success)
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
