package recovery_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestRollbackDeletesReplacementAfterItsDependents(t *testing.T) {
	t.Parallel()
	for _, recreate := range [][]string{nil, {"Place"}} {
		s := enginetest.StartReplacement(t)
		st := s.Process().DeployWith(engine.DeployOptions{Replacements: engine.Replacements{Recreate: recreate}})
		deletes := slices.DeleteFunc(s.Log(), func(r sandbox.Request) bool { return r.Action != "DeleteTopic" && r.Action != "DeleteParameter" })
		if !st.RolledBack || deletes[len(deletes)-1].Action != "DeleteTopic" {
			t.Errorf("want a complete rollback that deletes the topic last\n%s", s.Output.String())
		}
		s.WantSettled()
	}
}

func TestDestroyAfterKilledRollbackDeletesOriginalAndReplacementTopics(t *testing.T) {
	t.Parallel()
	s := enginetest.StartReplacement(t)
	// Delay the delete, so that the rollback has time to save state before it is killed.
	s.AddFault(sandbox.Fault{Action: "DeleteParameter", Delay: 2 * time.Second})
	revive := s.KillAt(1, true, func(r *http.Request) bool { return strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".DeleteParameter") })
	s.Process().DeployWith(engine.DeployOptions{})
	revive()
	// Record in the create-token ledger when the killed run ended, as the Action's post step does.
	ended := fmt.Sprintf(`{"abandonedAt": %d,`, time.Now().UnixMilli())
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"create-tokens.json", []byte(strings.Replace(s.Object(enginetest.SlowKey+"create-tokens.json"), "{", ended, 1)))
	s.AgePending(time.Hour)
	s.Want(s.Process().Destroy(), result.Success)
	if n := s.CountRequests("DeleteTopic"); n != 2 {
		t.Errorf("%d of two topics were deleted\n%s", n, s.Output.String())
	}
}

func TestRetainPolicyAddedAfterFailedDeployKeepsReplacedResource(t *testing.T) {
	t.Parallel()
	s := enginetest.StartReplacement(t)
	s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: true}), result.Failed)
	s.RemoveFault("bad")
	s.Edit(`"new"}`, `"new"}, "UpdateReplacePolicy": "Retain"`)
	s.Want(s.Process().Deploy(), result.Success)
	if s.CountRequests("DeleteTopic") > 0 {
		t.Errorf("want no DeleteTopic calls\n%s", s.Output.String())
	}
}

func TestDestroyDeletesReplacedResourceBeforeItsDependency(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"Outer": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "v"}},
		"Place": {"Type": "AWS::SNS::Topic", "DependsOn": "Outer", "Properties": {"TopicName": "old"}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit(`"old"}}`, `"new"}}, "Bad": {"Type": "AWS::SQS::Queue", "DependsOn": "Place"}`)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Status: 400, Code: "InvalidAttributeValue"})
	s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: true}), result.Failed)
	s.AddFault(sandbox.Fault{Action: "DeleteTopic", Nth: 2, Count: 1, Status: 400, Code: "InvalidParameter"})
	s.Want(s.Process().Destroy(), result.Partial)
	if s.CountRequests("DeleteParameter") > 0 {
		t.Errorf("want no DeleteParameter calls\n%s", s.Output.String())
	}
	s.Want(s.Process().Destroy(), result.Success)
	s.WantOnce("DeleteParameter")
}

func TestSecondRollbackDeletesNewTopicThatFirstRollbackFailedToDelete(t *testing.T) {
	t.Parallel()
	s := enginetest.StartReplacement(t)
	s.AddFault(sandbox.Fault{Action: "DeleteTopic", Status: 400, Code: "InvalidParameter", Count: 1})
	s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed)
	s.Rollback()
	if s.CountRequests("DeleteTopic") != 2 {
		t.Errorf("want 2 DeleteTopic calls\n%s", s.Output.String())
	}
	s.WantSettled()
}

// One failed deploy renames a topic, and a second renames it back, which puts the original topic
// into state again. A rollback must not delete that topic as if the second deploy had created it.
func TestRollbackKeepsOriginalTopicAfterItIsRenamedAndRenamedBack(t *testing.T) {
	t.Parallel()
	s := enginetest.StartReplacement(t)
	s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: true}), result.Failed)
	s.Edit(`"new"`, `"old"`)
	s.AddFault(sandbox.Fault{Action: "PutParameter", Nth: 2, Count: 1, Status: 400, Code: "ValidationException"})
	if st := s.Process().DeployWith(engine.DeployOptions{}); !st.RollbackIncomplete {
		t.Fatalf("want an incomplete rollback\n%s", s.Output.String())
	}
	s.Rollback()
	topics := enginetest.Must(sns.NewFromConfig(s.Config()).ListTopics(t.Context(), nil)).Topics
	if !slices.ContainsFunc(topics, func(topic types.Topic) bool { return strings.HasSuffix(*topic.TopicArn, ":old") }) {
		t.Errorf("want the old topic kept\n%s", s.Output.String())
	}
}

// A replacement needs a name that belongs to a resource that awaits deletion. If that resource is
// one that a rollback failed to delete, it is deleted and created again. If it is the original from
// before a rename, it may still be in use, so it is put back into state instead.
func TestReplacementReusesNameOfResourceAwaitingDeletion(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	for name, tt := range map[string]struct{ typ, delete string }{
		"Cloud Control": {`"AWS::Athena::WorkGroup", "Properties": {"Name": "old"}`, "DeleteResource"},
		"direct calls": {`"AWS::IAM::Role", "Properties": {"RoleName": "old", "AssumeRolePolicyDocument": {"Version": "2012-10-17", "Statement": [
			{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}`, "DeleteRole"},
	} {
		first := `{"Resources": {"R": {"Type": ` + tt.typ + `},
			"User": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/user", "Value": {"Ref": "R"}}}}}`
		start := func(t *testing.T) (s *enginetest.Stack, failing string) {
			s = enginetest.StartStack(t, first)
			s.Finish()
			s.Want(s.Process().Deploy(), result.Success)
			s.Edit(`"old"`, `"new"`)
			s.Edit(`"User": {`, `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "User"}, "User": {`)
			return s, s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "ValidationException", Optional: true})
		}
		t.Run(name+", the same again", func(t *testing.T) {
			s, failing := start(t)
			s.AddFault(sandbox.Fault{Action: tt.delete, Count: 1, Code: "AccessDenied"})
			if st := s.Process().DeployWith(engine.DeployOptions{}); !st.RollbackIncomplete {
				t.Fatalf("want an incomplete rollback\n%s", s.Output.String())
			}
			if st := s.Process().DeployWith(engine.DeployOptions{}); !st.RolledBack || st.Failures[0].LogicalID != "Last" || s.CountRequests(tt.delete) != 3 {
				t.Fatalf("got %+v; want a rollback caused by Last, after three deletes\n%s", st, s.Output.String())
			}
			s.RemoveFault(failing)
			s.Want(s.Process().Deploy(), result.Success)
			s.WantSettled()
		})
		t.Run(name+", reverted", func(t *testing.T) {
			s, _ := start(t)
			s.Want(s.Process().Deploy(), result.Failed)
			s.Write("Slow.template.json", first)
			s.ClearLog()
			if st := s.Process().Deploy(); st.Outcome != result.Success || st.Counts.Replaced != 1 || *s.IDOf("R") != "old" {
				t.Fatalf("got %+v; want the original restored as one replacement\n%s", st, s.Output.String())
			}
			s.WantOnce(tt.delete)
			s.Want(s.Process().Deploy(), result.NoChange)
		})
		t.Run(name+", reverted when only its delete had failed", func(t *testing.T) {
			s, failing := start(t)
			s.RemoveFault(failing)
			s.AddFault(sandbox.Fault{Action: tt.delete, Count: 1, Code: "AccessDenied"})
			s.Want(s.Process().Deploy(), result.Partial)
			s.Write("Slow.template.json", first)
			s.ClearLog()
			if st := s.Process().Deploy(); st.Outcome != result.Success || st.Counts.Replaced != 1 || *s.IDOf("R") != "old" {
				t.Fatalf("got %+v; want the original restored as one replacement\n%s", st, s.Output.String())
			}
			s.WantOnce(tt.delete)
			s.WantSettled()
		})
	}
}

// A log group is renamed and then renamed back before the original has been deleted, so the stack
// gets the original again. The retention period that the template no longer sets must be removed
// from it, and a destroy must delete both log groups.
func TestRevertingALogGroupRenameReusesTheOriginalIfNotYetDeleted(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"R": {"Type": "AWS::Logs::LogGroup", "UpdateReplacePolicy": "Delete", "Properties": {"LogGroupName": "old", "RetentionInDays": 1}},
		"User": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "R"}}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException"})
	opt := engine.DeployOptions{NoRollback: true, Replacements: engine.Replacements{LoseData: []string{"R"}}}
	s.Edit(`"old", "RetentionInDays": 1`, `"new"`)
	s.Want(s.Process().DeployWith(opt), result.Failed)
	s.Edit(`"new"`, `"old"`)
	s.Edit(`{"Ref": "R"}`, `{"Fn::Sub": "${R}!"}`)
	s.Want(s.Process().DeployWith(opt), result.Failed)
	s.WantOnce("DeleteRetentionPolicy")
	s.Want(s.Process().Destroy(), result.Success)
	if n := s.CountRequests("DeleteLogGroup"); n != 2 {
		t.Errorf("%d log groups were deleted, want 2\n%s", n, s.Output.String())
	}
}

func TestRerunFinishesRecreatingAResourceAfterTheDeployWasKilled(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		how    engine.Replacements
		killed string
		layer  string
	}{
		"deleted":             {engine.Replacements{Recreate: []string{"P"}}, "DeleteParameter", "sdk"},
		"deleted to be moved": {engine.Replacements{ViaCloudControl: []string{"P"}}, "DeleteParameter", "cc-api"},
		"moved":               {engine.Replacements{ViaCloudControl: []string{"P"}}, "CreateResource", "cc-api"},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStack(t, `{"Resources": {"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "p", "Type": "String", "Value": "v"}}}}`)
			s.Finish()
			s.Want(s.Process().Deploy(), result.Success)
			s.Edit(`"v"`, `"w"`)
			tt.how.LoseData = []string{"P"}
			deploy := func() *result.Stack { return s.Process().DeployWith(engine.DeployOptions{Replacements: tt.how}) }
			s.KillAfter(tt.killed, deploy)
			s.Want(deploy(), result.Success)
			s.Want(s.Process().Deploy(), result.NoChange)
			if layer := `"provisionedBy": "` + tt.layer + `"`; !strings.Contains(s.Object(enginetest.SlowKey+"state.json"), layer) {
				t.Errorf("want %s in %s", layer, s.Object(enginetest.SlowKey+"state.json"))
			}
		})
	}
}

// Failed deploys change a custom resource's physical ID from a to b and back to a. No rollback may
// send a Delete for a, which is the original.
func TestRollbackKeepsCustomResourceThatReturnedToItsOriginalID(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	enginetest.CreateFunction(t, s.Sandbox, "handler")
	s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		if event["RequestType"] == "Delete" && event["PhysicalResourceId"] == "a" {
			t.Error("the original was deleted")
		}
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": event["ResourceProperties"].(map[string]any)["Id"]}, nil
	})
	called := func(id string) string {
		return strings.Replace(enginetest.CustomThing, `"ServiceToken"`, `"Id": "`+id+`", "ServiceToken"`, 1)
	}
	s.Declare(called("a"))
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(enginetest.ThenQueue(called("b"))...)
	s.FailDeploy()
	s.Declare(enginetest.ThenQueue(called("a"))...)
	if s.FailAndRollBack(); !strings.Contains(s.Object(enginetest.SlowPending), `"physicalId": "a"`) {
		t.Errorf("the original is no longer tracked\n%s", &s.Output)
	}
	s.FailDeploy()
	if s.Want(s.Rollback(), result.Success); *s.IDOf("X") != "a" {
		t.Errorf("want physical ID a restored\n%s", &s.Output)
	}
	s.WantSettled()
}

func TestReplacedNestedResourceIsDeletedAfterDependentInParent(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	inner := `{"Resources": {` + enginetest.OldTopic + `}, "Outputs": {"It": {"Value": {"Ref": "It"}}}}`
	s.Write("inner.json", inner)
	s.Declare(enginetest.NestedStack("Inner", "inner.json"), enginetest.UserOf(`{"Fn::GetAtt": ["Inner", "Outputs.It"]}`))
	s.Want(s.Process().Deploy(), result.Success)
	s.Write("inner.json", strings.Replace(inner, `"old"`, `"new"`, 1))
	s.Declare(enginetest.NestedStack("Inner", "inner.json"))
	s.Want(s.Process().Deploy(), result.Success)
	deletes := slices.DeleteFunc(s.Log(), func(r sandbox.Request) bool { return r.Action != "DeleteTopic" && r.Action != "DeleteParameter" })
	if s.WantSettled(); len(deletes) != 2 || deletes[1].Action != "DeleteTopic" {
		t.Errorf("want two deletes, the topic's last\n%s", &s.Output)
	}
}

// While a resource of a nested stack cannot be deleted, the resources that it uses in the parent
// stack are kept too, however many deploys that takes.
func TestFailedDeleteInNestedStackKeepsItsDependenciesInParent(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Write("child.json", `{"Parameters": {"It": {"Type": "String"}}, "Resources": {`+enginetest.UserOf(`{"Ref": "It"}`)+`}}`)
	s.Declare(enginetest.OldTopic, enginetest.ChildStack)
	s.Want(s.Process().Deploy(), result.Success)
	s.Write("child.json", `{"Resources": {`+enginetest.NoResource+`}}`)
	s.Declare(enginetest.ThenQueue(enginetest.NestedStack("Child", "child.json"))...)
	s.FailDeploy()
	refused := s.AddFault(sandbox.Fault{Action: "DeleteParameter", Code: "ValidationException"})
	for range 2 {
		if s.Want(s.Process().Deploy(), result.Partial); s.CountRequests("DeleteTopic") > 0 {
			t.Fatalf("want no DeleteTopic calls\n%s", &s.Output)
		}
	}
	s.RemoveFault(refused)
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("DeleteTopic")
}

// A failed deploy replaces a topic and the queue that depends on it. The next deploy replaces the
// topic again, and must delete the old queue before both old topics.
func TestReplacedTopicsAreDeletedAfterTheirDependentQueue(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	s := enginetest.StartStack(t, "{}")
	app := func(topic, user string, more ...string) {
		s.Declare(append(more, strings.Replace(enginetest.OldTopic, "old", topic, 1), `"User": {"Type": "AWS::SQS::Queue", "DependsOn": "It", "Properties": {"QueueName": "`+user+`"}}`)...)
	}
	const dropped = `"Dropped": {"Type": "AWS::CloudFormation::WaitConditionHandle", "DependsOn": "User"}`
	app("one", "one", dropped)
	s.Want(s.Process().Deploy(), result.Success)
	app("two", "two", dropped)
	s.FailDeploy()
	app("three", "two")
	s.Want(s.Process().Deploy(), result.Success)
	deletes := slices.DeleteFunc(s.Log(), func(r sandbox.Request) bool { return r.Action != "DeleteTopic" && r.Action != "DeleteQueue" })
	if s.WantSettled(); len(deletes) != 3 || deletes[0].Action != "DeleteQueue" {
		t.Errorf("want three deletes, the queue's first\n%s", &s.Output)
	}
}

// A deploy replaces a topic but fails to update the SSM parameter that refers to it. When the next
// deploy removes the parameter, it must delete the parameter before the old topic.
func TestReplacedResourceIsDeletedAfterDependentThatStillUsesIt(t *testing.T) {
	t.Parallel()
	topic := func(name string) string { return strings.Replace(enginetest.OldTopic, "old", name, 1) }
	for name, tt := range map[string]struct {
		user string
		next []string
	}{
		"both are dropped":           {enginetest.UserOf(`{"Ref": "It"}`), []string{enginetest.NoResource}},
		"the nested user is dropped": {enginetest.ChildStack, []string{topic("third"), enginetest.ChildStack}},
	} {
		s := enginetest.StartStack(t, "{}")
		const child = `{"Parameters": {"It": {"Type": "String"}}, "Resources": {%s}}`
		s.Write("child.json", fmt.Sprintf(child, enginetest.UserOf(`{"Ref": "It"}`)))
		s.Declare(enginetest.OldTopic, tt.user)
		s.Want(s.Process().Deploy(), result.Success)
		s.Declare(topic("second"), tt.user)
		s.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException"})
		s.Want(s.Process().Deploy(), result.Failed)
		s.Write("child.json", fmt.Sprintf(child, enginetest.NoResource))
		s.Declare(tt.next...)
		s.Want(s.Process().Deploy(), result.Success)
		deletes := slices.DeleteFunc(s.Log(), func(r sandbox.Request) bool { return r.Action != "DeleteTopic" && r.Action != "DeleteParameter" })
		if s.WantSettled(); len(deletes) != 3 || deletes[0].Action != "DeleteParameter" {
			t.Errorf("%s: want three deletes, the parameter's first\n%s", name, &s.Output)
		}
	}
}

// A killed run replaces a topic and writes no rollback journal. The rollback of a later deploy
// cannot undo that replacement, and must say so.
func TestRollbackReportsAReplacementThatItCannotUndo(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Declare(enginetest.OldTopic)
	s.Want(s.Process().Deploy(), result.Success)
	topic := strings.Replace(enginetest.OldTopic, "old", "new", 1)
	s.Declare(enginetest.ThenQueue(topic)...)
	s.FailDeploy()
	enginetest.Must(s3.NewFromConfig(s.Config()).DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: aws.String(enginetest.Bucket), Key: aws.String(enginetest.SlowKey + "rollback-journal.json")}))
	s.Declare(enginetest.ThenQueue(topic, enginetest.UserOf(`"x"`))...)
	s.FailDeploy()
	if s.Want(s.Rollback(), result.Success); !strings.Contains(s.Output.String(), "are not rolled back (It)") {
		t.Errorf("want the resource named It reported as not rolled back\n%s", &s.Output)
	}
}

func TestDeployAfterKilledRollbackDoesNotReuseIdempotencyToken(t *testing.T) {
	t.Parallel()
	group := func(name, description string) string {
		return `"Group": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "` + name + `", "Description": "` + description + `"}}`
	}
	for _, before := range []string{enginetest.NoResource, group("old", "")} {
		s := enginetest.StartStack(t, "{}")
		s.Finish()
		s.Declare(before)
		s.Want(s.Process().Deploy(), result.Success)
		s.Declare(enginetest.ThenQueue(group("new", "broken"))...)
		s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
		s.KillAfter("DeleteResource", func() *result.Stack { return s.Process().DeployWith(engine.DeployOptions{}) })
		s.Declare(group("new", "mended"))
		s.Want(s.Process().Deploy(), result.Success)
		s.WantSettled()
	}
}
