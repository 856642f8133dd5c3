package commands_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/analysis/permission"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
)

const guardARN = "arn:aws:iam::123456789012:policy/guard"

// guardFor declares the managed policy guardARN, attached to the given roles.
func guardFor(roles string) string {
	return `"Guard": {"Type": "AWS::IAM::ManagedPolicy", "Properties": {"ManagedPolicyName": "guard", "Description": "v1", "Roles": [` + roles + `],
		"PolicyDocument": ` + enginetest.AllowPolicy + `}}`
}

// A guardedStack has the roles "declared" and "outsider" beside it. Its commands retry without delay.
type guardedStack struct {
	*enginetest.Stack
	iam *iam.Client
}

func (s guardedStack) deploy(r engine.Replacements) *result.Stack {
	options := enginetest.DeployAll(s.T, s.Dir)
	options.Replacements, options.ResourceTimeout = r, time.Hour
	return enginetest.Must(s.Process().Engine.Deploy(retry.Faster(s.T.Context(), 100), options)).Stacks[0]
}

func (s guardedStack) deployOnly(resources ...string) *result.Stack {
	s.Declare(resources...)
	return s.deploy(engine.Replacements{})
}

func (s guardedStack) destroy() *result.Stack {
	options := engine.DestroyOptions{ResourceTimeout: time.Hour}
	return enginetest.Must(s.Process().Engine.StateDestroy(retry.Faster(s.T.Context(), 100), engine.RecordSelection{Stacks: []string{"Slow"}}, options)).Stacks[0]
}

func (s guardedStack) attachOutsider() {
	enginetest.Must(s.iam.AttachRolePolicy(s.T.Context(), &iam.AttachRolePolicyInput{RoleName: new("outsider"), PolicyArn: new(guardARN)}))
}

func (s guardedStack) detachOutsider() {
	s.T.Helper()
	if _, err := s.iam.DetachRolePolicy(s.T.Context(), &iam.DetachRolePolicyInput{RoleName: new("outsider"), PolicyArn: new(guardARN)}); err != nil {
		s.T.Fatalf("the outside role lost the policy: %v", err)
	}
}

// secretNaming stores a role's name in a secret of the same name, and returns the quoted reference to it.
func (s guardedStack) secretNaming(role string) string {
	enginetest.Must(secretsmanager.NewFromConfig(s.Config()).CreateSecret(s.T.Context(), &secretsmanager.CreateSecretInput{Name: &role, SecretString: &role}))
	return `"{{resolve:secretsmanager:` + role + `}}"`
}

func (s guardedStack) deleteSecret(name string) {
	in := &secretsmanager.DeleteSecretInput{SecretId: &name, ForceDeleteWithoutRecovery: new(true)}
	enginetest.Must(secretsmanager.NewFromConfig(s.Config()).DeleteSecret(s.T.Context(), in))
}

func (s guardedStack) wantGuarded(role string, want bool) {
	s.T.Helper()
	attached := enginetest.Must(s.iam.ListAttachedRolePolicies(s.T.Context(), &iam.ListAttachedRolePoliciesInput{RoleName: &role})).AttachedPolicies
	if got := len(attached) > 0; got != want {
		s.T.Fatalf("role %s has the policy: %t", role, got)
	}
}

func TestManagedPolicyStaysOnOutsidePrincipals(t *testing.T) {
	t.Parallel()
	guard := guardFor(`"declared"`)
	deployShared := func(s guardedStack) {
		s.Want(s.deployOnly(guard), result.Success)
		s.attachOutsider()
	}
	// recreateWithRole recreates the policy while a role of the stack has it, and then destroys the stack.
	recreateWithRole := func(s guardedStack, resources ...string) *result.Stack {
		s.Want(s.deployOnly(resources...), result.Success)
		s.Edit("v1", "v2")
		s.Want(s.deploy(engine.Replacements{DeleteFirst: true}), result.Success)
		s.wantGuarded("own", true)
		return s.destroy()
	}
	ownRole := func(policy string) string {
		return fmt.Sprintf(enginetest.Role, `"RoleName": "own", "ManagedPolicyArns": [{"Ref": "`+policy+`"}], `)
	}
	for name, run := range map[string]func(guardedStack) *result.Stack{
		"removed": func(s guardedStack) *result.Stack {
			deployShared(s)
			s.Declare(enginetest.NoResource)
			wantUnaddressed(s.Stack, s.deploy(engine.Replacements{LoseData: []string{"true"}}), "role outsider", "detach")
			s.wantGuarded("declared", false)
			s.detachOutsider()
			return s.deployOnly(enginetest.NoResource)
		},
		"destroyed": func(s guardedStack) *result.Stack {
			deployShared(s)
			wantUnaddressed(s.Stack, s.destroy(), "role outsider", "detach")
			s.detachOutsider()
			return s.destroy()
		},
		"a replacement under the same name changes nothing, and one under a new name succeeds": func(s guardedStack) *result.Stack {
			deployShared(s)
			s.Edit("v1", "v2")
			st := s.deploy(engine.Replacements{DeleteFirst: true})
			s.Want(st, result.Failed)
			if got := fmt.Sprint(st.Failures); !strings.Contains(got, "role outsider") || !strings.Contains(got, "new name") || s.CountRequests("DetachRolePolicy") > 0 {
				s.T.Errorf("got %s after %d detaches", got, s.CountRequests("DetachRolePolicy"))
			}
			s.Edit(`"guard"`, `"guard2"`)
			wantUnaddressed(s.Stack, s.deploy(engine.Replacements{}), "role outsider")
			s.wantGuarded("declared", true)
			s.detachOutsider()
			return s.deploy(engine.Replacements{})
		},
		"an unfinished update of its replacement does not matter": func(s guardedStack) *result.Stack {
			deployShared(s)
			s.Edit(`"guard"`, `"guard2"`)
			s.Want(s.deploy(engine.Replacements{}), result.Partial)
			s.Edit("GetObject", "PutObject")
			s.KillAfter("CreatePolicyVersion", s.Process().Deploy)
			wantUnaddressed(s.Stack, s.destroy(), "role outsider")
			s.detachOutsider()
			return s.destroy()
		},
		"a role of the stack": func(s guardedStack) *result.Stack { return recreateWithRole(s, guardFor(""), ownRole("Guard")) },
		"a role of a nested stack": func(s guardedStack) *result.Stack {
			s.Write("child.json", `{"Parameters": {"It": {"Type": "String"}}, "Resources": {`+ownRole("It")+`}}`)
			return recreateWithRole(s, guardFor(""), strings.Replace(enginetest.ChildStack, `"Ref": "It"`, `"Ref": "Guard"`, 1))
		},
		"IAM still lists a role that no longer has the policy": func(s guardedStack) *result.Stack {
			s.Want(s.deployOnly(guard), result.Success)
			s.AddFault(sandbox.Fault{Action: "ListEntitiesForPolicy", Count: 1, After: true, Replace: [2]string{">declared<", ">deleted<"}})
			return s.destroy()
		},
		"IAM spells a declared role differently": func(s guardedStack) *result.Stack {
			s.Want(s.deployOnly(guard), result.Success)
			key := enginetest.SlowKey + "state.json"
			s.S3.PutObject(enginetest.Bucket, key, []byte(strings.ReplaceAll(s.Object(key), `"declared"`, `"DECLARED"`)))
			return s.destroy()
		},
		"a secret names a declared role": func(s guardedStack) *result.Stack {
			s.Want(s.deployOnly(guardFor(s.secretNaming("declared"))), result.Success)
			s.attachOutsider()
			wantUnaddressed(s.Stack, s.destroy(), "to role outsider")
			s.wantGuarded("declared", false)
			s.detachOutsider()
			return s.destroy()
		},
		"the printed policy can read that secret once the app no longer names it": func(s guardedStack) *result.Stack {
			s.Want(s.deployOnly(guardFor(s.secretNaming("declared"))), result.Success)
			s.Declare(enginetest.NoResource)
			restricted := restrictedStack{s.Stack}
			st := restricted.deployAs(permission.Deploy)
			restricted.wantAllowed(st)
			return st
		},
		"a secret that is gone prevents neither the delete nor the reading of another": func(s guardedStack) *result.Stack {
			s.Want(s.deployOnly(guardFor(s.secretNaming("outsider")+", "+s.secretNaming("declared"))), result.Success)
			s.deleteSecret("outsider")
			s.detachOutsider()
			return s.destroy()
		},
		"the rollback of its create": func(s guardedStack) *result.Stack {
			s.Declare(enginetest.ThenQueue(guard)...)
			s.FailDeploy()
			s.attachOutsider()
			return s.Rollback()
		},
		"destroyed after a killed create": func(s guardedStack) *result.Stack {
			s.Declare(guard)
			s.KillAfter("AttachRolePolicy", s.Process().Deploy)
			return s.destroy()
		},
		"destroyed after a cancelled create": func(s guardedStack) *result.Stack {
			s.Declare(guard)
			s.CancelAt("AttachRolePolicy", (*enginetest.Process).Deploy)
			return s.destroy()
		},
		"destroyed after a killed update": func(s guardedStack) *result.Stack {
			s.Want(s.deployOnly(guardFor("")), result.Success)
			s.Declare(guard)
			s.KillAfter("AttachRolePolicy", s.Process().Deploy)
			return s.destroy()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := guardedStack{Stack: enginetest.StartStackOn(t, enginetest.WithMoto, "{}")}
			s.iam = iam.NewFromConfig(s.Config())
			for _, role := range []string{"declared", "outsider"} {
				enginetest.Must(s.iam.CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: &role, AssumeRolePolicyDocument: new(enginetest.TrustPolicy)}))
			}
			s.Want(run(s), result.Success)
			if _, err := s.iam.GetPolicy(t.Context(), &iam.GetPolicyInput{PolicyArn: new(guardARN)}); err == nil {
				t.Errorf("the policy still exists\n%s", &s.Output)
			}
		})
	}
}
