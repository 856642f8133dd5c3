package lifecycle_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// revertMethods are the ways to undo a failed deploy. Each runs a deploy that fails at its last
// resource, and then returns the stack to the resources in before.
var revertMethods = map[string]func(s *enginetest.Stack, before []string){
	"automatic rollback": func(s *enginetest.Stack, _ []string) { s.FailAndRollBack() },
	"the command": func(s *enginetest.Stack, _ []string) {
		s.FailDeploy()
		s.Want(s.Rollback(), result.Success)
	},
	"the old app": func(s *enginetest.Stack, before []string) {
		s.FailDeploy()
		// Drop the pending operations, as if the run had been killed before it could save them.
		s.DeleteObjects("pending.json")
		s.Declare(before...)
		s.Process().Deploy()
	},
}

func TestQueuePoliciesCanMergeSplitAndMove(t *testing.T) {
	t.Parallel()
	// policies has one character per queue: the logical ID of the queue's policy, or '-' for none.
	app := func(policies string) (resources []string) {
		on := map[rune][]string{}
		for i, p := range policies {
			resources = append(resources, fmt.Sprintf(`"Q%d": {"Type": "AWS::SQS::Queue"}`, i))
			on[p] = append(on[p], fmt.Sprintf(`{"Ref": "Q%d"}`, i))
		}
		delete(on, '-')
		for p, queues := range on {
			resources = append(resources, fmt.Sprintf(`"%c": {"Type": "AWS::SQS::QueuePolicy", "Properties": {"Queues": [%s],
				"PolicyDocument": {"Statement": [{"Sid": "Of%[1]c", "Effect": "Allow", "Principal": "*", "Action": "sqs:SendMessage"}]}}}`, p, strings.Join(queues, ",")))
		}
		return resources
	}
	want := func(s *enginetest.Stack, policies string) {
		s.T.Helper()
		got := ""
		for i := range policies {
			out := enginetest.Must(sqs.NewFromConfig(s.Config()).GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{
				QueueUrl: s.IDOf(fmt.Sprint("Q", i)), AttributeNames: []types.QueueAttributeName{"All"}}))
			got += regexp.MustCompile(`Of.`).FindString(out.Attributes["Policy"] + "Of-")[2:]
		}
		if got != policies {
			s.T.Fatalf("the queues have %s, want %s\n%s", got, policies, &s.Output)
		}
	}
	for _, tt := range [][2]string{{"AB", "AA"}, {"AB", "CC"}, {"AB-", "CCC"}, {"AA", "AB"}, {"AA", "BA"}, {"AA", "BC"}, {"AB", "BA"}, {"AAB", "ABB"}} {
		for way, back := range revertMethods {
			t.Run(tt[0]+" to "+tt[1]+"/"+way, func(t *testing.T) {
				t.Parallel()
				s := enginetest.StartStack(t, "{}")
				s.Declare(app(tt[0])...)
				s.Want(s.Process().Deploy(), result.Success)
				s.Declare(enginetest.ThenQueue(app(tt[1])...)...)
				back(s, app(tt[0]))
				want(s, tt[0])
				s.Declare(app(tt[1])...)
				s.Want(s.Process().Deploy(), result.Success)
				want(s, tt[1])
			})
		}
	}
}

func TestRollbackPointsAPIGatewayStageBackAtPreviousDeployment(t *testing.T) {
	t.Parallel()
	app := func(id string) []string {
		return []string{`"Api": {"Type": "AWS::ApiGateway::RestApi", "Properties": {"Name": "api"}}`,
			`"Get": {"Type": "AWS::ApiGateway::Method", "Properties": {"RestApiId": {"Ref": "Api"}, "ResourceId": {"Fn::GetAtt": ["Api", "RootResourceId"]},
				"HttpMethod": "GET", "AuthorizationType": "NONE", "Integration": {"Type": "MOCK"}}}`,
			`"` + id + `": {"Type": "AWS::ApiGateway::Deployment", "DependsOn": "Get", "Properties": {"RestApiId": {"Ref": "Api"}, "StageName": "prod",
				"StageDescription": {"Variables": {"of": "` + id + `"}}}}`}
	}
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(app("Old")...)
	s.Want(s.Process().Deploy(), result.Success)
	for way, back := range revertMethods {
		s.Declare(enginetest.ThenQueue(app("New")...)...)
		back(s, app("Old"))
		stage, err := apigateway.NewFromConfig(s.Config()).GetStage(t.Context(), &apigateway.GetStageInput{RestApiId: s.IDOf("Api"), StageName: new("prod")})
		if err != nil || *stage.DeploymentId != *s.IDOf("Old") || stage.Variables["of"] != "Old" {
			t.Fatalf("%s: %+v, %v; want the stage on deployment Old\n%s", way, stage, err, &s.Output)
		}
	}
	s.Want(s.Process().Destroy(), result.Success)
	s.WantOnce("DeleteStage")
}

// Creating an egress rule removes a security group's default allow-all rule. A rollback must
// restore that default rule, but only if the group had it before the deploy.
func TestRollbackRestoresDefaultEgressRuleOfSecurityGroup(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	const (
		group = `"G": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "g"}}`
		rule  = `"Out": {"Type": "AWS::EC2::SecurityGroupEgress", "Properties": {"GroupId": {"Fn::GetAtt": ["G", "GroupId"]}, "IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "CidrIp": "10.0.0.0/8"}}`
	)
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	want := func(when, protocols string) {
		t.Helper()
		got := ""
		for _, p := range securityGroup(s).IpPermissionsEgress {
			got += *p.IpProtocol
		}
		if got != protocols {
			t.Fatalf("%s: the group allows egress for protocols %q, want %q\n%s", when, got, protocols, &s.Output)
		}
	}
	s.Declare(group)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(enginetest.ThenQueue(group, rule)...)
	for _, way := range []string{"automatic rollback", "the command"} {
		revertMethods[way](s, nil)
		want("after "+way, "-1")
	}
	s.AddFault(sandbox.Fault{Action: "AuthorizeSecurityGroupEgress", Count: 1, Code: "InvalidParameterValue"})
	s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed)
	want("when the rule is refused", "-1")

	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(group)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(enginetest.ThenQueue(group, rule)...)
	s.FailAndRollBack()
	want("having been closed", "")
}

// The first request takes effect but its response is lost, and AWS rejects the retry. That
// rejection does not prove that nothing changed, so the first request must still be undone.
func TestChangeIsUndoneEvenIfItsResponseWasLost(t *testing.T) {
	t.Parallel()
	lose := func(s *enginetest.Stack, action string) {
		s.AddFault(sandbox.Fault{Action: action, Count: 1, After: true, Status: 500, Code: "InternalFailure"})
		s.AddFault(sandbox.Fault{Action: action, Nth: 2, Count: 1, Code: "ValidationException"})
	}
	t.Run("update", func(t *testing.T) {
		s := enginetest.StartStack(t, "{}")
		s.Declare(enginetest.UserOf(`"old"`))
		s.Want(s.Process().Deploy(), result.Success)
		s.Declare(enginetest.UserOf(`"new"`))
		lose(s, "PutParameter")
		if s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed); s.Parameter("User") != "old" {
			t.Errorf("want the old value restored\n%s", &s.Output)
		}
	})
	t.Run("create", func(t *testing.T) {
		s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {"It": {"Type": "AWS::SNS::Topic"}}}`)
		lose(s, "CreateTopic")
		s.Process().DeployWith(engine.DeployOptions{})
		s.Want(s.Process().Destroy(), result.Success)
		s.WantOnce("DeleteTopic")
	})
}

func TestRollbackReportsChangesThatRemainFromEarlierFailedDeploys(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Declare(enginetest.ThenQueue(enginetest.OldTopic)...)
	s.FailDeploy()
	s.Declare(enginetest.ThenQueue(enginetest.OldTopic, enginetest.UserOf(`"v"`))...)
	if s.FailAndRollBack(); !strings.Contains(s.Output.String(), "failed or cancelled runs (It)") {
		t.Errorf("want the earlier run's change to It reported\n%s", &s.Output)
	}
	s.FailDeploy()
	s.AddFault(sandbox.Fault{Action: "DeleteParameter", Code: "ValidationException"})
	if left := s.Rollback().Unaddressed; len(left) != 2 || left[1].LogicalID != "It" {
		t.Errorf("got %+v; want two unaddressed resources, the second being It", left)
	}
}

// A rollback is cancelled before it deletes the replacement work group, whose name then blocks the
// next deploy. That deploy must advise finishing the rollback, which deletes the work group.
func TestDeployAdvisesFinishingCancelledRollback(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
	const group = `"It": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "%s"}}`
	s.Declare(fmt.Sprintf(group, "old"))
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(enginetest.ThenQueue(fmt.Sprintf(group, "new"), enginetest.UserOf(`{"Ref": "It"}`), `"Topic": {"Type": "AWS::SNS::Topic", "DependsOn": "User"}`)...)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Count: 1, Code: "InvalidAttributeName"})
	deploy := func(r *enginetest.Process) *result.Stack { return r.DeployWith(engine.DeployOptions{}) }
	s.CancelAt("DeleteTopic", deploy)
	if st := deploy(s.Process()); !strings.Contains(fmt.Sprint(st.Failures), "finish the rollback") {
		t.Fatalf("got %+v; want advice to finish the rollback\n%s", st.Failures, &s.Output)
	}
	s.Want(s.Rollback(), result.Success)
	s.Want(deploy(s.Process()), result.Success)
	s.WantSettled()
}

// A rollback retains the KMS key but deletes the role that the key's policy names. The next deploy
// creates a new role and adopts the key again, so it must put the policy again although its text is
// unchanged.
func TestKMSKeyRetainedByRollbackGetsItsPolicyAgainOnRedeploy(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(enginetest.ThenQueue(fmt.Sprintf(enginetest.Role, ""), `"Key": {"Type": "AWS::KMS::Key", "DeletionPolicy": "Retain", "Properties": {"KeyPolicy": {"Statement": [
		{"Effect": "Allow", "Principal": {"AWS": {"Fn::GetAtt": ["Role", "Arn"]}}, "Action": "kms:*", "Resource": "*"}]}}}`)...)
	s.FailAndRollBack()
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("CreateKey", "PutKeyPolicy")
}

func TestRenamingDNSRecordToNameInUseFailsWithoutDeletingTheRecord(t *testing.T) {
	t.Parallel()
	record := func(id, name string) string {
		return `"` + id + `": {"Type": "AWS::Route53::RecordSet", "Properties": {"HostedZoneId": {"Ref": "Zone"}, "Name": "` + name + `.example.com.", "Type": "A", "TTL": "60", "ResourceRecords": ["10.0.0.1"]}}`
	}
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(enginetest.HostedZone, record("A", "a"), record("B", "b"))
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(enginetest.HostedZone, record("A", "b"), record("B", "b"))
	s.ClearLog()
	s.Want(s.Process().DeployWith(engine.DeployOptions{Replacements: engine.Replacements{DeleteFirst: true}}), result.Failed)
	s.WantOnce("ChangeResourceRecordSets")
}

// Two stacks remove their policies from a queue concurrently. Neither may skip the removal just
// because the other's state still lists a policy.
func TestTwoStacksCanRemoveAQueuePolicyConcurrently(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Declare(enginetest.QueueA, enginetest.QueueB)
	s.Want(s.Process().Deploy(), result.Success)
	s.AddFault(sandbox.Fault{Action: "SetQueueAttributes", Delay: 300 * time.Millisecond})
	for _, on := range []string{*s.IDOf("A") + `", "` + *s.IDOf("B"), *s.IDOf("A")} {
		s.Write("inner.json", `{"Resources": {"P": {"Type": "AWS::SQS::QueuePolicy", "Properties": {"Queues": ["`+on+`"], "PolicyDocument": `+enginetest.AllowPolicy+`}}}}`)
		s.Declare(enginetest.QueueA, enginetest.QueueB, enginetest.NestedStack("One", "inner.json"), enginetest.NestedStack("Two", "inner.json"))
		s.Want(s.Process().Deploy(), result.Success)
	}
	out := enginetest.Must(sqs.NewFromConfig(s.Config()).GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{QueueUrl: s.IDOf("B"), AttributeNames: []types.QueueAttributeName{"All"}}))
	if out.Attributes["Policy"] != "" {
		t.Errorf("want no policy on the queue\n%s", &s.Output)
	}
}
