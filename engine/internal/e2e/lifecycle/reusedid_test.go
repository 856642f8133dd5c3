package lifecycle_test

import (
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A replaced resource still awaits deletion when someone else deletes it and creates their own
// under the same name. A deploy or destroy must not delete the new owner's resource, and a rollback
// must not switch the stack back to it.
func TestReplacedResourceIsNotDeletedIfSomeoneElseRecreatedIt(t *testing.T) {
	t.Parallel()
	opt := engine.DeployOptions{NoRollback: true, Replacements: engine.Replacements{LoseData: []string{"R"}}}
	for name, tt := range enginetest.ReusedNames {
		for _, next := range []string{"deploy", "destroy", "rollback", "deploy, and it is the same"} {
			if next != "deploy" && enginetest.NeedsMoto(tt.Declared) {
				continue
			}
			t.Run(name+"/"+next, func(t *testing.T) {
				s := enginetest.StartReusedName(t, tt.Declared)
				s.Edit(`"old"`, `"new"`)
				s.Edit(`"R": {`, `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "R"}, "R": {`)
				failing := s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "ValidationException"})
				s.Want(s.Process().DeployWith(opt), result.Failed)
				s.RemoveFault(failing)
				if next == "deploy, and it is the same" {
					s.Want(s.Process().DeployWith(opt), result.Success)
					s.WantOnce(tt.Delete)
					return
				}
				tt.Recreate(s)
				deletes, outcome := s.CountRequests(tt.Delete), result.Partial
				if tt.Timed {
					outcome = result.Success
				}
				switch next {
				case "deploy":
					s.Want(s.Process().DeployWith(opt), outcome)
				case "destroy":
					s.Want(s.Process().Destroy(), outcome)
					// Expect one more delete, because the destroy still deletes the stack's own,
					// newer resource.
					deletes++
				case "rollback":
					s.Want(s.Process().Rollback(), result.Failed)
				}
				if s.CountRequests(tt.Delete) != deletes || tt.Timed && next != "rollback" && s.Object(enginetest.SlowPending) != "" {
					t.Errorf("%d deletes, want %d\n%s%s", s.CountRequests(tt.Delete), deletes, s.Output.String(), s.Object(enginetest.SlowPending))
				}
			})
		}
	}
}

// A killed destroy deletes a resource without saving state, and someone else then creates one with
// the same name. If the creation time shows that it is a different resource, the next destroy skips
// it. If the only evidence is a missing ownership tag, the user must say who owns it with the state
// orphan command.
func TestResourceRecreatedBySomeoneElseAfterKilledDestroyIsKept(t *testing.T) {
	t.Parallel()
	for name, tt := range enginetest.ReusedNames {
		for whose, forget := range map[string]engine.OrphanOptions{"theirs": {Resources: []string{"R"}}, "ours": {Pending: []string{"R"}}} {
			if whose == "ours" && (tt.Timed || enginetest.NeedsMoto(tt.Declared)) {
				continue
			}
			t.Run(name+"/"+whose, func(t *testing.T) {
				s := enginetest.StartReusedName(t, tt.Declared)
				s.KillAfter(tt.Delete, s.Process().Destroy)
				tt.Recreate(s)
				s.ClearLog()
				want := 0
				if !tt.Timed {
					st := s.Process().Destroy()
					if s.Want(st, result.Partial); len(st.Unaddressed) != 1 || !strings.Contains(st.Unaddressed[0].Remedy, "state orphan Slow --resource R") {
						t.Fatalf("got %+v; want advice to orphan R", st.Unaddressed)
					}
					s.Edit(`"old"`, `"new"`)
					s.Want(s.Process().Deploy(), result.Failed)
					forget.Stacks = []string{"Slow"}
					enginetest.Must(s.Process().Engine.StateOrphan(t.Context(), forget))
					want = len(forget.Pending)
				}
				s.Want(s.Process().Destroy(), result.Success)
				if s.CountRequests(tt.Delete) != want {
					t.Errorf("%d deletes, want %d\n%s", s.CountRequests(tt.Delete), want, s.Output.String())
				}
			})
		}
	}
}

func TestBucketRecreatedBySomeoneElseKeepsItsPolicy(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"destroy", "replace"} {
		t.Run(command, func(t *testing.T) {
			s := enginetest.StartReusedName(t, enginetest.ReusedNames["Cloud Control"].Declared)
			s.Edit(`"R": {`, `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "Policy"}, "Bucket": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "first"}},
				"Policy": {"Type": "AWS::S3::BucketPolicy", "Properties": {"Bucket": {"Ref": "Bucket"}, "PolicyDocument": {"Statement": []}}}, "R": {`)
			s.FailDeploy()
			run := map[string]func() *result.Stack{
				"destroy": func() *result.Stack { return s.Process().Destroy() },
				"replace": func() *result.Stack {
					return s.Process().DeployWith(engine.DeployOptions{NoRollback: true, Replacements: engine.Replacements{LoseData: []string{"Bucket"}}})
				},
			}[command]
			c := s3.NewFromConfig(s.Config())
			if command == "replace" {
				s.Edit(`"first"`, `"second"`)
				failing := s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "ValidationException"})
				s.Want(run(), result.Failed)
				s.RemoveFault(failing)
				enginetest.Must(c.DeleteBucket(t.Context(), &s3.DeleteBucketInput{Bucket: new("first")}))
			} else {
				s.AddFault(sandbox.Fault{ID: "unsaved", Action: "PutObject", Mentions: "state.json", Status: 403, Code: "AccessDenied"})
				s.KillAfter("DeleteBucket", run)
				s.RemoveFault("unsaved")
			}
			enginetest.Must(c.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: new("first")}))
			enginetest.Must(c.PutBucketPolicy(t.Context(), &s3.PutBucketPolicyInput{Bucket: new("first"), Policy: new(`{"Statement": []}`)}))
			s.ClearLog()
			for range 2 {
				s.Want(run(), result.Partial)
			}
			if command == "destroy" {
				s.Want(s.Process().Deploy(), result.Failed)
			}
			if s.CountRequests("DeleteBucket")+s.CountRequests("DeleteBucketPolicy")+s.CountRequests("PutBucketPolicy") > 0 {
				t.Errorf("want no DeleteBucket or DeleteBucketPolicy or PutBucketPolicy calls\n%s", s.Output.String())
			}
		})
	}
}

// The first rollback is killed after it deletes the resource. Someone else then creates a resource
// with the same name.
func TestResumedRollbackKeepsAResourceRecreatedBySomeoneElse(t *testing.T) {
	t.Parallel()
	tt := enginetest.ReusedNames["Cloud Control"]
	s := enginetest.StartStack(t, `{"Resources": {"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "R"}, "R": {"Type": `+strings.Replace(tt.Declared, "TAGS", "[]", 1)+`}}}`)
	s.Finish()
	s.FailDeploy()
	s.KillAfter(tt.Delete, s.Process().Rollback)
	tt.Recreate(s)
	s.ClearLog()
	for range 2 {
		s.Want(s.Process().Rollback(), result.Partial)
	}
	if s.CountRequests(tt.Delete) > 0 {
		t.Errorf("want no %s calls\n%s", tt.Delete, s.Output.String())
	}
}

func TestResourceIsNotDeletedUntilVerifiedToBelongToTheStack(t *testing.T) {
	t.Parallel()
	tt := enginetest.ReusedNames["Cloud Control"]
	opt := engine.DeployOptions{NoRollback: true, Replacements: engine.Replacements{LoseData: []string{"R"}}}
	for name, interrupt := range map[string]func(*enginetest.Stack) (again func() *result.Stack){
		"the current resource": func(s *enginetest.Stack) func() *result.Stack {
			s.KillAfter(tt.Delete, s.Process().Destroy)
			return func() *result.Stack { return s.Process().Destroy() }
		},
		"a replaced resource": func(s *enginetest.Stack) func() *result.Stack {
			s.Edit(`"old"`, `"new"`)
			s.Edit(`"R": {`, `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "R"}, "R": {`)
			s.AddFault(sandbox.Fault{Action: "CreateQueue", Count: 1, Code: "ValidationException"})
			s.Want(s.Process().DeployWith(opt), result.Failed)
			return func() *result.Stack { return s.Process().DeployWith(opt) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartReusedName(t, tt.Declared)
			again := interrupt(s)
			tt.Recreate(s)
			s.ClearLog()
			denied := s.AddFault(sandbox.Fault{Action: "GetResource", Mentions: "old", Status: 403, Code: "AccessDeniedException"})
			for _, advice := range []string{"fix the lookup failure", "check the owner of"} {
				st := again()
				if s.Want(st, result.Partial); len(st.Unaddressed) != 1 || !strings.Contains(st.Unaddressed[0].Remedy, advice) || s.CountRequests(tt.Delete) > 0 {
					t.Fatalf("got %+v; want no delete, and advice about the lookup or the owner\n%s", st.Unaddressed, s.Output.String())
				}
				s.RemoveFault(denied)
			}
		})
	}
}

func TestRollbackKeepsTableThatSomeoneElseRecreated(t *testing.T) {
	t.Parallel()
	tt := enginetest.ReusedNames["table"]
	s := enginetest.StartReusedName(t, tt.Declared)
	s.Edit(`"R": {`, `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "Made"}, "Made": {`)
	s.Want(s.Process().Destroy(), result.Success)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "ValidationException"})
	s.Want(s.Process().Deploy(), result.Failed)
	// Creation times have a resolution of one second, and the other owner's table must appear newer
	// than the stack's last save of state.
	time.Sleep(time.Second)
	tt.Recreate(s)
	s.ClearLog()
	if s.Process().Rollback(); s.CountRequests(tt.Delete) > 0 {
		t.Errorf("want no %s calls\n%s", tt.Delete, s.Output.String())
	}
}

// A table that a killed run created may hold data by now. If the deploy requires approval, it
// deletes the table only once an approved plan has shown that delete.
func TestDeletingTableLeftByAKilledDeployNeedsApproval(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	s := enginetest.StartReusedName(t, enginetest.ReusedNames["topic"].Declared)
	s.Edit(`"R": {`, `"T": {"Type": `+strings.Replace(enginetest.ReusedNames["table"].Declared, "TAGS", "[]", 1)+`}, "R": {`)
	s.KillAfter("CreateTable", s.Process().Deploy)
	s.Write("Slow.template.json", enginetest.NoRoleTemplate)
	var shown *result.Run
	opt := engine.DeployOptions{Approve: func(r *result.Run) error { shown = r; return nil }}
	if s.Want(s.Process().DeployWith(opt), result.Partial); s.CountRequests("DeleteTable") > 0 {
		t.Fatalf("want no DeleteTable calls\n%s", s.Output.String())
	}
	s.Want(s.Process().DeployWith(opt), result.Success)
	if s.WantOnce("DeleteTable"); shown.Stacks[0].Plan.Change("T") == nil {
		t.Error("the plan shown for approval lacks the table's delete")
	}
}

// One deploy replaces a topic and fails. A second deploy replaces it again and is killed during the
// create. Rolling back the first deploy must not lose track of the second deploy's topic.
func TestRollbackDoesNotLeakATopicOfAKilledDeploy(t *testing.T) {
	t.Parallel()
	s := enginetest.StartReusedName(t, enginetest.ReusedNames["topic"].Declared)
	s.Edit(`"old"`, `"second"`)
	s.Edit(`"R": {`, `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "R"}, "R": {`)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "ValidationException"})
	s.Want(s.Process().Deploy(), result.Failed)
	s.Edit(`"second"`, `"third"`)
	s.ClearLog()
	s.KillAfter("CreateTopic", s.Process().Deploy)
	s.Want(s.Process().Rollback(), result.Partial)
	s.Write("Slow.template.json", enginetest.NoRoleTemplate)
	s.Want(s.Process().Deploy(), result.Success)
	if left := enginetest.Must(sns.NewFromConfig(s.Config()).ListTopics(t.Context(), &sns.ListTopicsInput{})).Topics; len(left) != 1 {
		t.Errorf("got %d topics, want 1\n%s", len(left), s.Output.String())
	}
}
