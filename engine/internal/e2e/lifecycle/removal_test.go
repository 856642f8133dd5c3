package lifecycle_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// A nestedApp is an app with three levels of stacks: Shop, Mid and Low.
type nestedApp struct {
	t   *testing.T
	aws *sandbox.Sandbox
	dir string
}

// The second version of the app removes removedBucket and replaces replacedQueue in each nested
// stack, then updates parentParameter in the parent.
const (
	removedBucket   = `"Data": {"Type": "AWS::S3::Bucket", "DeletionPolicy": "Delete", "Properties": {"BucketName": "%s-data"}}`
	replacedQueue   = `"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "%s-%s"}}`
	parentParameter = `"Roof": {"Type": "AWS::SSM::Parameter", "DependsOn": "Mid", "Properties": {"Type": "String", "Name": "/roof", "Value": "%s"}}`
)

func stackIn(file string) string {
	return fmt.Sprintf(`{"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "%s.json"}, "Properties": {"TemplateURL": "x"}}`, file)
}

func newNestedApp(t *testing.T) *nestedApp {
	_, aws := enginetest.NewEngine(t)
	return &nestedApp{t: t, aws: aws, dir: t.TempDir()}
}

func (n *nestedApp) write(file, resources string) {
	n.t.Helper()
	if err := os.WriteFile(filepath.Join(n.dir, file+".json"), []byte(`{"Resources": {`+resources+`}}`), 0o600); err != nil {
		n.t.Fatal(err)
	}
}

func (n *nestedApp) writeFirstVersion() {
	n.t.Helper()
	n.write("Low", fmt.Sprintf(removedBucket+","+replacedQueue, "low", "low", "one"))
	n.write("Mid", fmt.Sprintf(removedBucket+","+replacedQueue+`, "Low": `+stackIn("Low"), "mid", "mid", "one"))
	enginetest.WriteApp(n.t, n.dir, map[string]string{"Shop": `"Mid": ` + stackIn("Mid") + "," + fmt.Sprintf(parentParameter, "old")})
}

func (n *nestedApp) writeSecondVersion() {
	n.t.Helper()
	n.write("Low", fmt.Sprintf(replacedQueue, "low", "two"))
	n.write("Mid", fmt.Sprintf(replacedQueue+`, "Low": `+stackIn("Low"), "mid", "two"))
	enginetest.WriteApp(n.t, n.dir, map[string]string{"Shop": `"Mid": ` + stackIn("Mid") + "," + fmt.Sprintf(parentParameter, "new")})
}

func (n *nestedApp) run(edit ...func(*engine.DeployOptions)) (*result.Run, error) {
	n.aws.ClearLog()
	opt := enginetest.DeployAll(n.t, n.dir)
	for _, e := range edit {
		e(&opt)
	}
	return engine.New(enginetest.ConfigOn(n.t, n.aws)).Deploy(n.t.Context(), opt)
}

func (n *nestedApp) deploy(want result.Outcome, edit ...func(*engine.DeployOptions)) *result.Stack {
	n.t.Helper()
	run, err := n.run(edit...)
	if err != nil {
		n.t.Fatal(err)
	}
	s := run.Stacks[0]
	if s.Outcome != want {
		n.t.Fatalf("%s, want %s: %s\n%+v\n%+v", s.Outcome, want, s.Message, s.Failures, s.Unaddressed)
	}
	return s
}

// mutations returns the last run's creates and deletes of buckets and queues.
func (n *nestedApp) mutations() (calls []string) {
	for _, r := range n.aws.Log() {
		if slices.Contains([]string{"CreateBucket", "DeleteBucket", "CreateQueue", "DeleteQueue"}, r.Action) {
			calls = append(calls, r.Action+" "+r.Resource[strings.LastIndex(strings.TrimSuffix(r.Resource, "/"), "/")+1:])
		}
	}
	slices.Sort(calls)
	return calls
}

// remaining lists the locks, rollback journals and pending.json files in the state bucket, the
// resources in each stack's state, and the app's buckets that exist in AWS.
func (n *nestedApp) remaining() (names []string) {
	n.t.Helper()
	for _, o := range n.aws.S3.Objects(enginetest.Bucket) {
		for _, kind := range []string{"pending.json", "rollback-journal.json", "lock.json"} {
			if strings.HasSuffix(o.Key, kind) {
				names = append(names, o.Key)
			}
		}
		if !strings.HasSuffix(o.Key, "/state.json") {
			continue
		}
		r, err := state.ParseRecord(o.Key, o.Body)
		if err != nil {
			n.t.Fatal(err)
		}
		for _, id := range r.LogicalIDs() {
			names = append(names, r.StackName+" "+id+" "+r.Row(id).PhysicalID[strings.LastIndex(r.Row(id).PhysicalID, "/")+1:])
		}
	}
	for _, name := range n.aws.S3.Buckets() {
		if name != enginetest.Bucket {
			names = append(names, "bucket "+name)
		}
	}
	slices.Sort(names)
	return names
}

var (
	beforeRemoval = []string{
		"Shop Mid Mid", "Shop Roof roof", "Shop~Mid Data mid-data", "Shop~Mid Low Low", "Shop~Mid Queue mid-one",
		"Shop~Mid~Low Data low-data", "Shop~Mid~Low Queue low-one", "bucket low-data", "bucket mid-data",
	}
	afterRemoval = []string{"Shop Mid Mid", "Shop Roof roof", "Shop~Mid Low Low", "Shop~Mid Queue mid-two", "Shop~Mid~Low Queue low-two"}
)

func (n *nestedApp) wantRemaining(what string, want []string) {
	n.t.Helper()
	if diff := cmp.Diff(want, n.remaining()); diff != "" {
		n.t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func (n *nestedApp) failParentUpdate() {
	n.aws.AddFault(sandbox.Fault{ID: "roof", Service: "ssm", Action: "PutParameter", Status: 400, Code: "ValidationException"})
}

// Removed and replaced resources at any depth survive until the top-level stack succeeds, so that a
// rollback restores the same resources.
func TestNestedStacksDeleteOldResourcesOnlyAfterTopLevelStackSucceeds(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	n := newNestedApp(t)
	n.writeFirstVersion()
	n.deploy(result.Success)
	n.wantRemaining("at first", beforeRemoval)

	n.writeSecondVersion()
	n.failParentUpdate()
	s := n.deploy(result.Failed)
	if !s.RolledBack || s.RollbackIncomplete || s.Counts.Deleted != 0 {
		t.Errorf("rolled back %t, incomplete %t, counts %+v, left %+v; want a complete rollback without deletes", s.RolledBack, s.RollbackIncomplete, s.Counts, s.Unaddressed)
	}
	if diff := cmp.Diff([]string{"CreateQueue low-two", "CreateQueue mid-two", "DeleteQueue low-two", "DeleteQueue mid-two"}, n.mutations()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
	n.aws.RemoveFault("roof")
	failed := slices.DeleteFunc(n.remaining(), func(name string) bool { return strings.HasSuffix(name, "Shop/us-east-1/rollback-journal.json") })
	if diff := cmp.Diff(beforeRemoval, failed); diff != "" {
		t.Errorf("after the rollback (-want +got):\n%s", diff)
	}
	n.writeFirstVersion()
	n.deploy(result.NoChange)

	n.writeSecondVersion()
	if s = n.deploy(result.Success); s.Counts.Deleted != 2 {
		t.Errorf("counts %+v; want 2 deleted", s.Counts)
	}
	want := []string{"CreateQueue low-two", "CreateQueue mid-two", "DeleteBucket low-data", "DeleteBucket mid-data", "DeleteQueue low-one", "DeleteQueue mid-one"}
	if diff := cmp.Diff(want, n.mutations()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
	tr := enginetest.Trace{T: t, Requests: n.aws.Log()}
	roof := tr.First("PutParameter", "")
	tr.InOrder(roof, tr.First("DeleteQueue", "low-one"), tr.First("DeleteBucket", "low-data"))
	// The deletes in Mid do not depend on those in Low, so the test checks only that they follow
	// the parent's update.
	tr.InOrder(roof, tr.First("DeleteQueue", "mid-one"))
	tr.InOrder(roof, tr.First("DeleteBucket", "mid-data"))
	n.wantRemaining("in the end", afterRemoval)
	n.deploy(result.NoChange)
}

// If the deploy fails and automatic rollback is off, the nested stacks delete nothing. Both the old
// and the new resources remain until a later rollback or deploy.
func TestFailedDeployWithoutRollbackDeletesNothingInNestedStacks(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	for _, again := range []bool{false, true} {
		n := newNestedApp(t)
		n.writeFirstVersion()
		n.deploy(result.Success)
		n.writeSecondVersion()
		n.failParentUpdate()
		n.deploy(result.Failed, func(opt *engine.DeployOptions) { opt.NoRollback = true })
		if diff := cmp.Diff([]string{"CreateQueue low-two", "CreateQueue mid-two"}, n.mutations()); diff != "" {
			t.Errorf("requests (-want +got):\n%s", diff)
		}
		n.aws.RemoveFault("roof")
		if again {
			n.deploy(result.Success)
			n.wantRemaining("deployed again", afterRemoval)
			continue
		}
		n.aws.ClearLog()
		run, err := engine.New(enginetest.ConfigOn(t, n.aws)).Rollback(t.Context(), engine.RollbackOptions{Stack: "Shop", ResourceTimeout: enginetest.DeployAll(t, "").ResourceTimeout})
		if err != nil || run.Outcome != result.Success {
			t.Fatalf("got %v %+v; want success", err, run.Stacks[0])
		}
		if diff := cmp.Diff([]string{"DeleteQueue low-two", "DeleteQueue mid-two"}, n.mutations()); diff != "" {
			t.Errorf("requests (-want +got):\n%s", diff)
		}
		n.wantRemaining("rolled back", beforeRemoval)
	}
}

func TestRemovedNestedStackIsDeletedLast(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	n := newNestedApp(t)
	n.writeFirstVersion()
	n.deploy(result.Success)
	n.writeSecondVersion()
	n.write("Mid", fmt.Sprintf(removedBucket+","+replacedQueue, "mid", "mid", "one"))
	n.failParentUpdate()
	if s := n.deploy(result.Failed); !s.RolledBack || n.mutations() != nil {
		t.Errorf("rolled back %t, requests %s; want a rollback without creates or deletes", s.RolledBack, n.mutations())
	}
	n.aws.RemoveFault("roof")
	n.deploy(result.Success)
	if diff := cmp.Diff([]string{"DeleteBucket low-data", "DeleteQueue low-one"}, n.mutations()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
	tr := enginetest.Trace{T: t, Requests: n.aws.Log()}
	tr.InOrder(tr.First("PutParameter", ""), tr.First("DeleteBucket", "low-data"))
	n.wantRemaining("in the end", []string{"Shop Mid Mid", "Shop Roof roof", "Shop~Mid Data mid-data", "Shop~Mid Queue mid-one", "bucket mid-data"})
}

// If a nested stack cannot delete a removed or replaced resource, the deploy does not roll back,
// and unrelated deletes proceed. The next deploy retries the delete, even if the app is unchanged.
func TestNextDeployRetriesADeleteThatFailedInANestedStack(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	n := newNestedApp(t)
	n.writeFirstVersion()
	n.deploy(result.Success)
	n.writeSecondVersion()
	for _, f := range []sandbox.Fault{
		{ID: "bucket", Service: "s3", Action: "DeleteBucket", Mentions: "low-data", Status: 409, Code: "BucketNotEmpty"},
		{ID: "queue", Service: "sqs", Action: "DeleteQueue", Mentions: "mid-one", Status: 403, Code: "AccessDenied"},
	} {
		n.aws.AddFault(f)
	}
	s := n.deploy(result.Partial)
	var names []string
	for _, u := range s.Unaddressed {
		names = append(names, u.Stack+" "+u.LogicalID)
	}
	slices.Sort(names)
	if diff := cmp.Diff([]string{"Shop~Mid Queue", "Shop~Mid~Low Data"}, names); diff != "" || s.RolledBack || s.Outcome.ExitCode() != 2 {
		t.Errorf("rolled back %t, exit code %d, left (-want +got):\n%s", s.RolledBack, s.Outcome.ExitCode(), diff)
	}
	n.wantRemaining("after the first", slices.Sorted(slices.Values(append(slices.Clone(afterRemoval),
		"Shop~Mid~Low Data low-data", "bucket low-data", "cdkd/Shop/us-east-1/pending.json", "cdkd/Shop~Mid/us-east-1/pending.json"))))
	n.aws.RemoveFault("")
	n.deploy(result.Success)
	if diff := cmp.Diff([]string{"DeleteBucket low-data", "DeleteQueue mid-one"}, n.mutations()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
	n.wantRemaining("after the second", afterRemoval)
	n.deploy(result.NoChange)
}

// A deploy that fails while deleting removed resources cannot be rolled back, because some of them
// are already gone.
func TestFailureToDeleteARemovedResourceDoesNotRollBackTheDeploy(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	e, cloud := enginetest.NewEngine(t)
	dir := t.TempDir()
	deploy := func(want result.Outcome, resources string) *result.Stack {
		t.Helper()
		enginetest.WriteApp(t, dir, map[string]string{"Shop": resources})
		run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
		if err != nil || run.Stacks[0].Outcome != want {
			t.Fatalf("%v %+v, want %s", err, run.Stacks[0], want)
		}
		return run.Stacks[0]
	}
	deploy(result.Success, fmt.Sprintf(removedBucket, "shop")+","+enginetest.Topic)
	cloud.AddFault(sandbox.Fault{ID: "full", Service: "s3", Action: "DeleteBucket", Status: 409, Code: "BucketNotEmpty"})
	s := deploy(result.Partial, strings.Replace(enginetest.LaterQueue, `"DependsOn": "Made", `, "", 1))
	if s.RolledBack || len(s.Unaddressed) != 1 || s.Unaddressed[0].LogicalID != "Data" || s.Counts != (result.Counts{Created: 1, Deleted: 1, Skipped: 1}) {
		t.Errorf("rolled back %t, counts %+v, left %+v; want no rollback and only Data skipped", s.RolledBack, s.Counts, s.Unaddressed)
	}
	cloud.RemoveFault("full")
	deploy(result.Success, strings.Replace(enginetest.LaterQueue, `"DependsOn": "Made", `, "", 1))
	if names := cloud.S3.Buckets(); !slices.Equal(names, []string{enginetest.Bucket}) {
		t.Errorf("buckets = %s, want only the state bucket", names)
	}
}

func TestUnresolvableOutputFailsDeployBeforeAnyDelete(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	e, cloud := enginetest.NewEngine(t)
	dir := t.TempDir()
	deploy := func(resources string) *result.Stack {
		t.Helper()
		enginetest.WriteApp(t, dir, map[string]string{"Shop": resources})
		opt := enginetest.DeployAll(t, dir)
		opt.StrictGetAtt = true
		run, err := e.Deploy(t.Context(), opt)
		if err != nil {
			t.Fatal(err)
		}
		return run.Stacks[0]
	}
	deploy(fmt.Sprintf(removedBucket, "shop"))
	const output = `}, "Outputs": {"Part": {"Value": {"Fn::Select": [9, {"Fn::Split": ["-", {"Ref": "Made"}]}]}}`
	s := deploy(enginetest.Topic + output)
	if s.Outcome != result.Failed || s.RolledBack || !strings.Contains(s.Message, "outputs are not complete") {
		t.Errorf("got %s, rolled back %t: %s; want an output failure without a rollback", s.Outcome, s.RolledBack, s.Message)
	}
	if !slices.Contains(cloud.S3.Buckets(), "shop-data") {
		t.Error("the bucket is gone")
	}
}

// A removed resource is deleted before the resources that it refers to, even if the reference
// passes through the outputs and parameters of nested stacks.
func TestDependentsAreDeletedFirstAcrossNestedStacks(t *testing.T) {
	t.Parallel()
	e, cloud := enginetest.NewEngine(t)
	dir := t.TempDir()
	write := func(file, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, file+".json"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	deploy := func(resources string) {
		t.Helper()
		cloud.ClearLog()
		enginetest.WriteApp(t, dir, map[string]string{"Shop": resources})
		run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
		if err != nil || run.Stacks[0].Outcome != result.Success {
			t.Fatalf("got %v %+v; want success", err, run.Stacks[0])
		}
	}
	const (
		stays  = `"Stays": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "stays-%s"}}`
		reads  = `"Reads": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/reads", "Value": {"Fn::GetAtt": ["Feeds", "Outputs.Made"]}}}`
		nested = `%q: {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "%s.json"}, "Properties": {"TemplateURL": "x"%s}}`
	)
	write("Feeds", `{"Resources": {`+enginetest.Topic+","+fmt.Sprintf(stays, "f")+`}, "Outputs": {"Made": {"Value": {"Ref": "Made"}}}}`)
	write("Takes", `{"Parameters": {"P": {"Type": "String"}}, "Resources": {"Took": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": {"Fn::Sub": "/took${P}"}}},`+fmt.Sprintf(stays, "t")+`}}`)
	deploy(fmt.Sprintf(nested, "Feeds", "Feeds", "") + "," + reads + "," +
		fmt.Sprintf(nested, "Takes", "Takes", `, "Parameters": {"P": {"Ref": "Reads"}}`))
	write("Feeds", `{"Resources": {`+fmt.Sprintf(stays, "f")+`}}`)
	write("Takes", `{"Resources": {`+fmt.Sprintf(stays, "t")+`}}`)
	deploy(fmt.Sprintf(nested, "Feeds", "Feeds", "") + "," + fmt.Sprintf(nested, "Takes", "Takes", ""))
	tr := enginetest.Trace{T: t, Requests: cloud.Log()}
	tr.InOrder(tr.First("DeleteLogGroup", ""), tr.First("DeleteParameter", ""), tr.First("DeleteTopic", ""))
}

// Whichever request the run is killed at, nothing has been deleted before the top-level stack's
// last update, and the next deploy completes the removal.
func TestNextDeployFinishesNestedDeletesAfterAKillAtAnyRequest(t *testing.T) {
	tier.Require(t, tier.Full)
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	first, step := enginetest.RequestsToKill()
	kills := 0
	for _, after := range []bool{false, true} {
		for nth := first; ; nth += step {
			n := newNestedApp(t)
			n.writeFirstVersion()
			n.deploy(result.Success)
			n.writeSecondVersion()
			dying := n.aws.AddFault(sandbox.Fault{Nth: nth, Count: 1, After: after, Status: 400, Code: "Gone", Message: "killed", Optional: true})
			dead := n.aws.AddFault(sandbox.Fault{Nth: nth + 1, Status: 400, Code: "Gone", Message: "killed", Optional: true})
			_, _ = n.run() // a killed run's result is irrelevant
			log := n.aws.Log()
			n.aws.RemoveFault(dying)
			n.aws.RemoveFault(dead)
			if len(log) < nth {
				break
			}
			kills++
			at := fmt.Sprintf("killed at request %d, %s %s, after its effect %t", nth, log[nth-1].Action, log[nth-1].Resource, after)
			whole := slices.ContainsFunc(log[:nth], func(r sandbox.Request) bool { return r.Action == "PutParameter" })
			for _, name := range []string{"mid-data", "low-data"} {
				if there := slices.Contains(n.aws.S3.Buckets(), name); !there && !whole {
					t.Errorf("%s: bucket %s is gone", at, name)
				}
			}
			e := engine.New(enginetest.ConfigOn(t, n.aws))
			if _, err := e.ForceUnlock(t.Context(), []string{"Shop", "Shop~Mid", "Shop~Mid~Low"}, "us-east-1"); err != nil {
				t.Fatal(err)
			}
			if run, err := n.run(); err != nil || run.Outcome.ExitCode() != 0 {
				t.Errorf("%s: %v: %s; want exit code 0\n%+v", at, err, run.Outcome, run.Stacks)
			}
			n.wantRemaining(at, afterRemoval)
		}
	}
	if kills < 8 {
		t.Errorf("killed %d times, want at least 8", kills)
	}
}
