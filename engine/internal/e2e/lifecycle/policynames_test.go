package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// IAM has one inline policy for each name, whatever its case, so deleting the old spelling would delete the new one.
func TestPolicySurvivesAnotherSpellingOfItsName(t *testing.T) {
	t.Parallel()
	policy := func(name, action string) string {
		return fmt.Sprintf(`"PolicyName": %q, "PolicyDocument": %s`, name, strings.Replace(enginetest.AllowPolicy, "GetObject", action, 1))
	}
	inline := func(members string) []string {
		return []string{fmt.Sprintf(enginetest.Role, `"Policies": [{`+members+`}], `)}
	}
	standalone := func(logicalID, members string) []string {
		return []string{fmt.Sprintf(enginetest.Role, ""), `"` + logicalID + `": {"Type": "AWS::IAM::Policy", "Properties": {"Roles": [{"Ref": "Role"}], ` + members + `}}`}
	}
	old, next := policy("S3Access", "GetObject"), policy("s3Access", "PutObject")
	for name, apps := range map[string][2][]string{
		"inline":               {inline(old), inline(next)},
		"standalone":           {standalone("Policy", old), standalone("Policy", next)},
		"a new logical ID":     {standalone("Policy", old), standalone("Renamed", next)},
		"inline to standalone": {inline(old), standalone("Policy", next)},
		"standalone to inline": {standalone("Policy", old), inline(next)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto, Strict: true}, "{}")
			wantAllowed := func(when, action string) {
				t.Helper()
				s.Settle()
				out, err := iam.NewFromConfig(s.LenientConfig()).GetRolePolicy(t.Context(), &iam.GetRolePolicyInput{RoleName: s.IDOf("Role"), PolicyName: new("s3access")})
				if err != nil || !strings.Contains(*out.PolicyDocument, action) {
					t.Fatalf("%s: got %+v, %v; want a policy with %s\n%s", when, out, err, action, &s.Output)
				}
			}
			s.Declare(apps[0]...)
			s.Want(s.Process().Deploy(), result.Success)
			s.Declare(enginetest.ThenQueue(apps[1]...)...)
			s.FailAndRollBack()
			wantAllowed("after the rollback", "GetObject")
			s.Declare(apps[1]...)
			s.Want(s.Process().Deploy(), result.Success)
			wantAllowed("after the deploy", "PutObject")
			s.Want(s.Process().Deploy(), result.NoChange)
			drift := s.Process().Engine.Drift(t.Context(), engine.DriftOptions{Recorded: engine.RecordSelection{Stacks: []string{"Slow"}}})
			if drift.Drifted() {
				t.Errorf("got drift %+v", drift.Stacks[0])
			}
			s.Want(s.Process().Destroy(), result.Success)
		})
	}
}

// These types are replaced when their name changes, and the old policy's delete would take the new one.
func TestReplacementOfAPolicyByAnotherSpellingIsRefused(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"Role", "User", "Group"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
			s.Declare(fmt.Sprintf(`"It": {"Type": "AWS::IAM::%[1]sPolicy", "Properties": {"%[1]sName": "p", "PolicyName": "S3Access", "PolicyDocument": %s}}`, kind, enginetest.AllowPolicy))
			s.Want(s.Process().Deploy(), result.Success)
			s.Edit("S3Access", "s3Access")
			s.ClearLog()
			refusal := enginetest.Failures(&result.Run{Stacks: []*result.Stack{s.Process().Deploy()}})
			writes := s.CountRequests("CreateResource") + s.CountRequests("DeleteResource")
			if writes > 0 || !strings.Contains(refusal, "whose case AWS ignores") {
				t.Errorf("got %q after %d writes, want a refusal", refusal, writes)
			}
			s.Edit("s3Access", "Reads")
			s.Want(s.Process().Deploy(), result.Success)
		})
	}
}
