package recovery_test

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A custom resource fails both its Create and its Delete. No command may delete the handler's
// function and role until the user gives up on the resource with rollback --drop-failed, as the
// output advises.
func TestCustomResourceHandlerIsKeptUntilTheFailedResourceIsDeleted(t *testing.T) {
	t.Parallel()
	destroy := func(s *enginetest.Stack) *result.Stack { return s.Process().Destroy() }
	drop := func(s *enginetest.Stack) *result.Stack {
		s.Declare(enginetest.OldTopic)
		return s.Process().Deploy()
	}
	for name, tt := range map[string]struct {
		nested   bool
		deploys  int
		takeDown func(*enginetest.Stack) *result.Stack
	}{
		"a rollback of a new nested stack": {true, 1, (*enginetest.Stack).Rollback},
		"a destroy":                        {false, 1, destroy},
		"a destroy after several deploys":  {false, 3, destroy},
		"a destroy of a nested stack":      {true, 1, destroy},
		"a deploy that drops it":           {false, 1, drop},
		"a deploy that drops its stack":    {true, 1, drop},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, enginetest.Only("Thing"))
			if tt.nested {
				s.Write("inner.json", enginetest.Only("Thing"))
				s.Declare(enginetest.NestedStack("Inner", "inner.json"))
			}
			s.Handle("handler", func(context.Context, map[string]any) (any, error) {
				return map[string]any{"Status": "FAILED", "PhysicalResourceId": "half"}, nil
			})
			for range tt.deploys {
				s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed)
			}
			st := tt.takeDown(s)
			advice := regexp.MustCompile(`rollback (\S+) --stack-region \S+ --drop-failed ([\w/]+)`).FindStringSubmatch(fmt.Sprint(st.Unaddressed))
			if s.Want(st, result.Partial); s.CountRequests("DeleteFunction")+s.CountRequests("DeleteRole") > 0 || advice == nil {
				t.Fatalf("got %v; want the handler kept, and advice about --drop-failed\n%s", st.Unaddressed, &s.Output)
			}
			s.Want(enginetest.Must(s.Process().Engine.Rollback(t.Context(), engine.RollbackOptions{Stack: advice[1], DropFailed: advice[2:]})).Stacks[0], result.NoChange)
			s.Want(tt.takeDown(s), result.Success)
			s.WantOnce("DeleteFunction", "DeleteRole")
		})
	}
}

func TestRollbackKeepsDependenciesOfResourceThatItOrphans(t *testing.T) {
	t.Parallel()
	below := strings.Replace(enginetest.ChildStack, `"Child"`, `"User"`, 1)
	for name, tt := range map[string]struct {
		user   string
		orphan []string
		want   result.Outcome
	}{
		"in its stack":       {enginetest.UserOf(`{"Ref": "It"}`), []string{"User"}, result.Partial},
		"in the stack above": {below, []string{"User/User"}, result.Partial},
		"a nested stack":     {below, []string{"User"}, result.Partial},
		"both are orphaned":  {enginetest.UserOf(`{"Ref": "It"}`), []string{"User", "It"}, result.Success},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, "{}")
			s.Write("child.json", `{"Parameters": {"It": {"Type": "String"}}, "Resources": {`+enginetest.UserOf(`{"Ref": "It"}`)+`}}`)
			s.Declare(enginetest.OldTopic, tt.user, `"Spare": {"Type": "AWS::Logs::LogGroup"}`, strings.Replace(queueAfter, `"It"`, `"Spare"`, 1))
			s.FailDeploy()
			if s.Want(s.RollbackOrphaning(tt.orphan...), tt.want); s.CountRequests("DeleteTopic")+s.CountRequests("DeleteParameter") > 0 || s.CountRequests("DeleteLogGroup") != 1 {
				t.Errorf("want no DeleteTopic or DeleteParameter calls and 1 DeleteLogGroup call\n%s", &s.Output)
			}
		})
	}
}

// Spare has the same type as It, and so the same hosted zone, region or status.
func TestRollbackKeepsResourceWhoseAttributeAnOrphanHolds(t *testing.T) {
	t.Parallel()
	const (
		balancer     = `{"Type": "AWS::ElasticLoadBalancingV2::LoadBalancer", "Properties": {"Subnets": [{"Ref": "Subnet"}]}}`
		address      = `{"Type": "AWS::EC2::EIP", "Properties": {"Domain": "vpc"}}`
		distribution = `{"Type": "AWS::CloudFront::Distribution", "Properties": {"DistributionConfig": {"Enabled": false,
			"Origins": [{"Id": "o", "DomainName": "example.com", "CustomOriginConfig": {"OriginProtocolPolicy": "https-only"}}],
			"DefaultCacheBehavior": {"TargetOriginId": "o", "ViewerProtocolPolicy": "allow-all", "ForwardedValues": {"QueryString": false}}}}}`
	)
	for held, resource := range map[string]string{
		"${It.DNSName} ${It.CanonicalHostedZoneID}": balancer,
		"${It}":                     address,
		"${It.AllocationId}":        address,
		"https://${It.DomainName}/": distribution,
	} {
		v := `{"Fn::Sub": "` + held + `"}`
		nested := strings.NewReplacer(`"Child"`, `"User"`, `{"Ref": "It"}`, v).Replace(enginetest.ChildStack)
		for orphan, user := range map[string]string{"User": enginetest.UserOf(v), "User/User": nested} {
			t.Run(held+" in "+orphan, func(t *testing.T) {
				t.Parallel()
				s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
				s.Write("child.json", `{"Parameters": {"It": {"Type": "String"}}, "Resources": {`+enginetest.UserOf(`{"Ref": "It"}`)+`}}`)
				resources := []string{`"It": ` + resource, `"Spare": ` + resource, user, strings.Replace(queueAfter, `"It"`, `"Spare"`, 1)}
				if resource == balancer {
					resources = append(resources, enginetest.VPC, enginetest.Subnet)
				}
				s.Declare(resources...)
				s.FailDeploy()
				s.Want(s.RollbackOrphaning(orphan), result.Partial)
				if saved := s.SavedState(); saved.Row("It") == nil || saved.Row("Spare") != nil {
					t.Errorf("state has %q; want It kept and Spare deleted\n%s", saved.LogicalIDs(), &s.Output)
				}
			})
		}
	}
}

func TestOrphanKeepsItsRecordedDependenciesButNotItsNamesake(t *testing.T) {
	t.Parallel()
	const source = `"It": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "source", "Type": "String", "Value": "1"}}`
	for name, tt := range map[string]struct {
		user string
		want result.Outcome
	}{
		"a value too short to search for": {enginetest.UserOf(`{"Fn::GetAtt": ["It", "Value"]}`), result.Partial},
		"an encoded value":                {enginetest.UserOf(`{"Fn::Base64": {"Ref": "It"}}`), result.Partial},
		"DependsOn":                       {`"User": {"Type": "AWS::Logs::LogGroup", "DependsOn": "It"}`, result.Partial},
		"only its name":                   {`"User": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": {"Fn::Sub": "/logs/${It}"}}}`, result.Success},
		"its name with a suffix":          {`"User": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": {"Fn::Sub": "${It}-logs"}}}`, result.Success},
		"the same value":                  {enginetest.UserOf(`"1"`), result.Success},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, "{}")
			s.Declare(source, tt.user, queueAfter)
			s.FailDeploy()
			s.Want(s.RollbackOrphaning("User"), tt.want)
			if deleted := s.CountRequests("DeleteParameter") > 0; deleted != (tt.want == result.Success) {
				t.Errorf("deleted It: %t\n%s", deleted, &s.Output)
			}
		})
	}
}

// One failed deploy creates the topic, and a second makes an SSM parameter refer to it. The
// rollback is told to orphan the parameter, which leaves it unchanged in AWS.
func TestRollbackKeepsTopicThatASkippedResourceUses(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Declare(enginetest.UserOf(`"v"`))
	s.Want(s.Process().Deploy(), result.Success)
	for _, v := range []string{`"v"`, `{"Ref": "It"}`} {
		s.Declare(enginetest.OldTopic, enginetest.UserOf(v), queueAfter)
		s.FailDeploy()
	}
	if s.Want(s.RollbackOrphaning("User"), result.Partial); s.CountRequests("DeleteTopic") > 0 {
		t.Errorf("want no DeleteTopic calls\n%s", &s.Output)
	}
}

// The rollback fails to restore a resource that uses a role. If the role is new, the rollback keeps
// the role's policy. If the role existed before, the rollback restores the old policy and warns
// that the resource may not work with it.
func TestRollbackDoesNotDeletePolicyOfRoleThatIsStillInUse(t *testing.T) {
	t.Parallel()
	role := func(action string) string {
		return fmt.Sprintf(enginetest.Role, "") + `, "It": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "p", "Roles": [{"Ref": "Role"}],
			"PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "` + action + `", "Resource": "*"}]}}}`
	}
	for name, tt := range map[string]struct{ before, warnings []string }{
		"new role":      {},
		"existing role": {[]string{role("s3:GetObject")}, []string{"User was not rolled back and may not work with the restored resources: It"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(append(tt.before, enginetest.UserOf(`"v"`))...)
			s.Want(s.Process().Deploy(), result.Success)
			s.Declare(role("sqs:SendMessage"), enginetest.UserOf(`{"Ref": "Role"}`), queueAfter)
			s.FailDeploy()
			s.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException"})
			st := s.Rollback()
			if s.Want(st, result.Partial); s.CountRequests("DeleteRolePolicy") > 0 || !slices.Equal(st.Warnings, tt.warnings) {
				t.Errorf("got %q; want no policy deleted, and a warning only for an existing role\n%s", st.Warnings, &s.Output)
			}
		})
	}
}

func TestNextDeployDeletesFailedCustomResourceInANestedStack(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	enginetest.CreateFunction(t, s.Sandbox, "handler")
	s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		return map[string]any{"Status": map[bool]string{true: "FAILED", false: "SUCCESS"}[event["RequestType"] == "Create"], "PhysicalResourceId": "half"}, nil
	})
	s.Declare(enginetest.NestedStack("Inner", "inner.json"))
	s.Write("inner.json", `{"Resources": {`+enginetest.OldTopic+`,`+enginetest.CustomThing+`}}`)
	s.Want(s.Process().Deploy(), result.Failed)
	s.Write("inner.json", `{"Resources": {`+enginetest.OldTopic+`}}`)
	s.Want(s.Process().Deploy(), result.Success)
	if s.WantSettled(); s.CountRequests("Invoke") != 2 || s.Object("cdkd/Slow~Inner/us-east-1/pending.json") != "" {
		t.Errorf("want two invocations and nothing pending\n%s", &s.Output)
	}
}
