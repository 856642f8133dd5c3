package lifecycle_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// Security group rules, role policies and topic subscriptions can be declared inline in their
// parent or as resources of their own. They must survive both a deploy that switches between the
// two forms and its rollback.
func TestRulesAndPoliciesSurviveSwitchBetweenInlineAndStandalone(t *testing.T) {
	t.Parallel()
	const (
		group = `"Group": {"Type": "AWS::EC2::SecurityGroup", "Properties": {%s"GroupDescription": "d"}}`
		rule  = `"IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "CidrIp": "10.1.0.0/16"`
		topic = `"Topic": {"Type": "AWS::SNS::Topic", "Properties": {%s"DisplayName": "d"}}`
		sent  = `"Protocol": "sqs", "Endpoint": "arn:aws:sqs:us-east-1:123456789012:q"`
	)
	listed := []string{fmt.Sprintf(group, `"SecurityGroupIngress": [{`+rule+`}], "SecurityGroupEgress": [{`+rule+`}], `), fmt.Sprintf(enginetest.Role, `"Policies": [{`+enginetest.NamedPolicy+`}], `), fmt.Sprintf(topic, `"Subscription": [{`+sent+`}], `),
		`"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": ["Group", "Role", "Topic"]}`}
	apart := []string{fmt.Sprintf(group, ""), fmt.Sprintf(enginetest.Role, ""), fmt.Sprintf(topic, ""),
		`"Rule": {"Type": "AWS::EC2::SecurityGroupIngress", "Properties": {"GroupId": {"Fn::GetAtt": ["Group", "GroupId"]}, ` + rule + `}}`,
		`"Policy": {"Type": "AWS::IAM::Policy", "Properties": {"Roles": [{"Ref": "Role"}], ` + enginetest.NamedPolicy + `}}`,
		`"Sent": {"Type": "AWS::SNS::Subscription", "Properties": {"TopicArn": {"Ref": "Topic"}, ` + sent + `}}`,
		`"Out": {"Type": "AWS::EC2::SecurityGroupEgress", "Properties": {"GroupId": {"Fn::GetAtt": ["Group", "GroupId"]}, ` + rule + `}}`,
		`"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": ["Rule", "Out", "Policy", "Sent"]}`}
	over := append(slices.Clone(listed[:3]), strings.Replace(apart[4], "GetObject", "*", 1), `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Policy"}`)
	for name, apps := range map[string][2][]string{"standalone to inline": {apart, listed}, "inline to standalone": {listed, apart}, "standalone overwrites inline and is removed": {listed, over}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			there := func(when string) {
				groups := enginetest.Must(ec2.NewFromConfig(s.Config()).DescribeSecurityGroups(t.Context(), &ec2.DescribeSecurityGroupsInput{GroupIds: []string{*s.IDOf("Group")}}))
				policies := enginetest.Must(iam.NewFromConfig(s.Config()).ListRolePolicies(t.Context(), &iam.ListRolePoliciesInput{RoleName: s.IDOf("Role")}))
				sent := enginetest.Must(sns.NewFromConfig(s.Config()).ListSubscriptionsByTopic(t.Context(), &sns.ListSubscriptionsByTopicInput{TopicArn: s.IDOf("Topic")}))
				policy := enginetest.Must(iam.NewFromConfig(s.Config()).GetRolePolicy(t.Context(), &iam.GetRolePolicyInput{RoleName: s.IDOf("Role"), PolicyName: new("p")}))
				if !strings.Contains(*policy.PolicyDocument, "GetObject") {
					t.Errorf("%s: %s; want a policy with GetObject", when, *policy.PolicyDocument)
				}
				if out := groups.SecurityGroups[0].IpPermissionsEgress; len(out) != 1 || *out[0].IpProtocol != "tcp" {
					t.Errorf("%s: %d egress rules, want one for tcp\n%s", when, len(out), &s.Output)
				}
				if have := [3]int{len(groups.SecurityGroups[0].IpPermissions), len(policies.PolicyNames), len(sent.Subscriptions)}; have != [3]int{1, 1, 1} {
					t.Fatalf("%s: rules, policies and subscriptions: %v; want one of each\n%s", when, have, &s.Output)
				}
			}
			s.Declare(apps[0][:len(apps[0])-1]...)
			s.Want(s.Process().Deploy(), result.Success)
			s.Declare(apps[1]...)
			s.FailAndRollBack()
			there("after the rollback")
			s.Want(s.Process().Deploy(), result.Success)
			if slices.Equal(apps[1], over) {
				s.Declare(listed...)
				s.Want(s.Process().Deploy(), result.Success)
			}
			there("after the deploy")
			s.Want(s.Process().Destroy(), result.Success)
		})
	}
}

// An interrupted deploy gave a policy a new logical ID and overwrote its content in AWS. Deploying
// the old app again restores the old content.
func TestRevertingTheAppRestoresAnOverwrittenPolicy(t *testing.T) {
	t.Parallel()
	const onBucket = `"Policy": {"Type": "AWS::S3::BucketPolicy", "Properties": {"Bucket": {"Ref": "Bucket"}, "PolicyDocument": {"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "*"}]}}}`
	for put, tt := range map[string]struct {
		app  string
		read func(*enginetest.Stack) *string
	}{
		"PutBucketPolicy": {`"Bucket": {"Type": "AWS::S3::Bucket"}, ` + onBucket, func(s *enginetest.Stack) *string {
			client := s3.NewFromConfig(s.Config(), func(o *s3.Options) { o.UsePathStyle = true })
			return enginetest.Must(client.GetBucketPolicy(t.Context(), &s3.GetBucketPolicyInput{Bucket: s.IDOf("Bucket")})).Policy
		}},
		"PutRolePolicy": {fmt.Sprintf(enginetest.Role, "") + `, "Policy": {"Type": "AWS::IAM::Policy", "Properties": {"Roles": [{"Ref": "Role"}], ` + enginetest.NamedPolicy + `}}`, func(s *enginetest.Stack) *string {
			return enginetest.Must(iam.NewFromConfig(s.Config()).GetRolePolicy(t.Context(), &iam.GetRolePolicyInput{RoleName: s.IDOf("Role"), PolicyName: s.IDOf("Policy")})).PolicyDocument
		}},
	} {
		for how, stop := range map[string]func(*enginetest.Stack){
			"killed":    func(s *enginetest.Stack) { s.KillAfter(put, s.Process().Deploy, "s3:PutObject") },
			"cancelled": func(s *enginetest.Stack) { s.CancelAt(put, (*enginetest.Process).Deploy) },
		} {
			t.Run(how+" at "+put, func(t *testing.T) {
				t.Parallel()
				s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
				s.Declare(tt.app)
				s.Want(s.Process().Deploy(), result.Success)
				s.Declare(strings.NewReplacer(`"Policy": {`, `"Renamed": {`, "GetObject", "PutObject").Replace(tt.app))
				s.ClearLog()
				stop(s)
				s.Declare(tt.app)
				s.Want(s.Process().Deploy(), result.Success)
				s.WantSettled()
				if policy := *tt.read(s); !strings.Contains(policy, "GetObject") || strings.Contains(s.Output.String(), "manually") {
					t.Errorf("got %s; want the old policy and no manual steps\n%s", policy, &s.Output)
				}
			})
		}
	}
}

// Removing a role's inline policy also deletes the AWS::IAM::Policy of the same name. The first
// attempt to restore that policy fails, so the next deploy or rollback must restore it.
func TestNextRunRestoresPolicyDeletedAsASideEffect(t *testing.T) {
	t.Parallel()
	const policy = `"Policy": {"Type": "AWS::IAM::Policy", "Properties": {"Roles": [{"Ref": "Role"}], ` + enginetest.NamedPolicy + `}}`
	listing, bare := fmt.Sprintf(enginetest.Role, `"Policies": [{`+enginetest.NamedPolicy+`}], `), fmt.Sprintf(enginetest.Role, "")
	for name, prepare := range map[string]func(*enginetest.Stack) (run func(*enginetest.Process) *result.Stack){
		"deploy": func(s *enginetest.Stack) func(*enginetest.Process) *result.Stack {
			s.Declare(listing, policy)
			s.Want(s.Process().Deploy(), result.Success)
			s.Declare(bare, policy)
			return (*enginetest.Process).Deploy
		},
		"rollback": func(s *enginetest.Stack) func(*enginetest.Process) *result.Stack {
			s.Declare(bare, policy)
			s.Want(s.Process().Deploy(), result.Success)
			s.Declare(listing, `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Role"}`)
			s.FailDeploy()
			return (*enginetest.Process).Rollback
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			run := prepare(s)
			refused := s.AddFault(sandbox.Fault{Action: "PutRolePolicy", Status: 400, Code: "InvalidInput"})
			if st := run(s.Process()); st.Outcome == result.Success {
				t.Fatalf("want the first attempt to fail\n%s", &s.Output)
			}
			s.RemoveFault(refused)
			s.Want(run(s.Process()), result.Success)
			if _, err := iam.NewFromConfig(s.Config()).GetRolePolicy(t.Context(), &iam.GetRolePolicyInput{RoleName: s.IDOf("Role"), PolicyName: new("p")}); err != nil {
				t.Errorf("the policy was not restored: %v\n%s", err, &s.Output)
			}
		})
	}
}

// An inline subscription becomes an AWS::SNS::Subscription resource in the same deploy that moves
// its topic into a nested stack.
func TestSubscriptionSurvivesMoveToNestedStack(t *testing.T) {
	t.Parallel()
	const sent = `"Protocol": "sqs", "Endpoint": "arn:aws:sqs:us-east-1:123456789012:q"`
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(strings.Replace(enginetest.OldTopic, `"old"`, `"old", "Subscription": [{`+sent+`}]`, 1))
	s.Want(s.Process().Deploy(), result.Success)
	s.Write("a.json", `{"Resources": {`+enginetest.OldTopic+`, "Sent": {"Type": "AWS::SNS::Subscription", "Properties": {"TopicArn": {"Ref": "It"}, `+sent+`}}}}`)
	s.Declare(enginetest.NestedStack("A", "a.json"))
	if s.Want(s.Process().Deploy(), result.Success); s.CountRequests("Unsubscribe") > 0 {
		t.Errorf("want no Unsubscribe calls\n%s", &s.Output)
	}
}
