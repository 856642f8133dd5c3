package recovery_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/signals"
)

const (
	journalKey = enginetest.ShopKey + "rollback-journal.json"
)

// The lock is taken first and released last. State is saved before the rollback journal is deleted.
// A failed deploy saves state and the journal both before and after its rollback.
func TestLockStateAndJournalAreWrittenInSafeOrder(t *testing.T) {
	t.Parallel()
	e, cloud := enginetest.NewEngine(t)
	dir := t.TempDir()
	run := func(what string, want result.Outcome, do func() (*result.Run, error)) enginetest.Trace {
		t.Helper()
		cloud.ClearLog()
		run, err := do()
		if err != nil || run.Stacks[0].Outcome != want {
			t.Fatalf("%s: %v, %+v; want %s", what, err, run.Stacks, want)
		}
		return enginetest.Trace{T: t, Requests: cloud.Log()}
	}
	deploy := func(noRollback bool) func() (*result.Run, error) {
		return func() (*result.Run, error) {
			opt := enginetest.DeployAll(t, dir)
			opt.NoRollback = noRollback
			return e.Deploy(t.Context(), opt)
		}
	}
	fail := func() {
		cloud.AddFault(sandbox.Fault{ID: "no", Service: "ssm", Action: "PutParameter", Status: 400, Code: "ValidationException"})
	}

	enginetest.WriteApp(t, dir, map[string]string{"Shop": enginetest.Topic + `}, "Outputs": {"Name": {"Value": {"Ref": "Made"}, "Export": {"Name": "made"}}`})
	run("the first deploy", result.Success, deploy(false))

	cloud.S3.PutObject(enginetest.Bucket, journalKey, []byte(`{"journalVersion": 1, "stackName": "Shop", "region": "us-east-1", "segments": []}`))
	enginetest.WriteApp(t, dir, map[string]string{"Shop": strings.Replace(enginetest.Topic, "one", "two", 1) + `}, "Outputs": {"Name": {"Value": {"Fn::Sub": "${Made} "}, "Export": {"Name": "made"}}`})
	tr := run("an update", result.Success, deploy(false))
	change, record, free := tr.First("SetTopicAttributes", ""), tr.Last("PutObject", enginetest.ShopKey+"state.json"), tr.First("DeleteObject", enginetest.ShopKey+"lock.json")
	tr.InOrder(tr.First("PutObject", enginetest.ShopKey+"lock.json"), tr.Last("GetObject", enginetest.ShopKey+"state.json"), change, record, tr.First("DeleteObject", journalKey), free)
	tr.InOrder(record, tr.First("PutObject", enginetest.ExportsKey), free)

	fail()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": strings.Replace(enginetest.Topic, "one", "three", 1) + "," + enginetest.LaterQueue + "," + enginetest.FailingParameter})
	tr = run("a deploy that fails", result.Failed, deploy(false))
	undone := tr.First("DeleteQueue", "")
	saved := tr.Find("PutObject", enginetest.ShopKey+"state.json")
	tr.InOrder(tr.First("PutParameter", ""), tr.First("PutObject", journalKey), tr.Last("SetTopicAttributes", ""), undone, saved[len(saved)-1], tr.Last("PutObject", journalKey), tr.First("DeleteObject", enginetest.ShopKey+"lock.json"))
	before := 0
	for _, s := range saved {
		if s.End.Before(undone.Start) && s.Start.After(tr.First("CreateQueue", "").End) {
			before++
		}
	}
	if before == 0 {
		t.Error("the rollback started before state was saved")
	}

	run("one that is not rolled back", result.Failed, deploy(true))
	cloud.RemoveFault("no")
	tr = run("the rollback", result.Success, func() (*result.Run, error) {
		return e.Rollback(t.Context(), engine.RollbackOptions{Stack: "Shop", ResourceTimeout: time.Minute})
	})
	undone = tr.First("DeleteQueue", "")
	tr.InOrder(tr.Last("SetTopicAttributes", ""), undone, tr.Last("PutObject", enginetest.ShopKey+"state.json"), tr.First("DeleteObject", journalKey), tr.First("DeleteObject", enginetest.ShopKey+"lock.json"))
}

// If the stack registry says that the stack is deployed under another state prefix, its resources
// may belong to that deployment. The rollback then skips its deletes, reports them, and keeps the
// rollback journal.
func TestRollbackKeepsResourcesThatAnotherDeploymentMayOwn(t *testing.T) {
	t.Parallel()
	e, cloud := enginetest.NewEngine(t)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/p", "Value": "x"}}`})
	if _, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil {
		t.Fatal(err)
	}
	cloud.S3.PutObject(enginetest.Bucket, "_cdkd-registry/us-east-1/Shop.json", []byte(`{"prefix": "other"}`))
	cloud.S3.PutObject(enginetest.Bucket, "other/Shop/us-east-1/state.json", enginetest.ShopRecord("P"))
	cloud.AddFault(sandbox.Fault{Service: "ssm", Action: "PutParameter", Status: 400, Code: "ValidationException"})
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/p", "Value": "x"}},` + enginetest.Topic + "," + enginetest.LaterQueue + "," + enginetest.FailingParameter})
	cloud.ClearLog()
	run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
	if err != nil || run.Stacks[0].Outcome != result.Failed || !run.Stacks[0].RollbackIncomplete {
		t.Fatalf("got %v %+v; want a failure with an incomplete rollback", err, run.Stacks[0])
	}
	for _, r := range cloud.Log() {
		if strings.HasPrefix(r.Action, "Delete") && r.Service != "s3" {
			t.Errorf("unexpected %s %s", r.Action, r.Resource)
		}
	}
	journal, _ := cloud.S3.Object(enginetest.Bucket, journalKey)
	for _, id := range []string{"Made", "Later"} {
		if !strings.Contains(string(journal.Body), fmt.Sprintf(`"logicalId": %q`, id)) {
			t.Errorf("the journal lacks %s: %s", id, journal.Body)
		}
	}
	events, _ := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"deployments/"+run.RunID+".jsonl")
	if n := strings.Count(string(events.Body), `"ROLLBACK_RESOURCE_SKIPPED"`); n != 2 {
		t.Errorf("the deployment history lists %d skipped rollback operations, want 2: %s", n, events.Body)
	}
}

func TestStoredRegionIsLowercase(t *testing.T) {
	t.Parallel()
	for _, app := range []bool{true, false} {
		e, cloud := enginetest.NewEngine(t)
		dir := t.TempDir()
		enginetest.WriteApp(t, dir, map[string]string{"Shop": enginetest.Topic})
		if app {
			manifest := filepath.Join(dir, "manifest.json")
			b, err := os.ReadFile(manifest)
			if err == nil {
				err = os.WriteFile(manifest, bytes.Replace(b, []byte("unknown-region"), []byte("US-East-1"), 1), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
		} else {
			config := cloud.Config()
			config.Region = "US-East-1"
			window := signals.Open(signals.Options{Signals: make(chan os.Signal)})
			defer window.Close()
			e = engine.New(engine.Config{AWS: config, Bucket: state.Wanted{Environment: enginetest.Bucket}, Prefix: state.DefaultPrefix, Owner: "me", Window: window})
		}
		if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
			t.Fatalf("got %v %+v; want success", err, run.Stacks)
		}
		for _, o := range cloud.S3.Objects(enginetest.Bucket) {
			if strings.Contains(o.Key, "US-East-1") || strings.Contains(string(o.Body), "US-East-1") {
				t.Errorf("%s has a region in mixed case: %s", o.Key, o.Body)
			}
		}
	}
}

// When a rollback restores a property that contains {{resolve:secretsmanager:...}}, AWS gets the
// secret's value, while state keeps the reference.
func TestRollbackResolvesDynamicReferences(t *testing.T) {
	t.Parallel()
	e, cloud := enginetest.NewEngine(t)
	if _, err := secretsmanager.NewFromConfig(cloud.Config()).CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{Name: aws.String("db"), SecretString: aws.String("hunter2")}); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	deploy := func(value, more string, want result.Outcome) {
		t.Helper()
		enginetest.WriteApp(t, dir, map[string]string{"Shop": `"S": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": "` + value + `{{resolve:secretsmanager:db}}"}}` + more})
		opt := enginetest.DeployAll(t, dir)
		opt.NoRollback = true
		if run, err := e.Deploy(t.Context(), opt); err != nil || run.Outcome != want {
			t.Fatalf("got %v %+v; want %s", err, run.Stacks, want)
		}
	}
	deploy("one-", "", result.Success)
	cloud.AddFault(sandbox.Fault{Service: "ssm", Action: "PutParameter", Status: 400, Code: "ValidationException"})
	deploy("two-", `, "Fails": {"Type": "AWS::SSM::Parameter", "DependsOn": "S", "Properties": {"Type": "String", "Name": "/fails", "Value": "x"}}`, result.Failed)
	if run, err := e.Rollback(t.Context(), engine.RollbackOptions{Stack: "Shop", ResourceTimeout: time.Minute}); err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run.Stacks)
	}
	topic, err := sns.NewFromConfig(cloud.Config()).GetTopicAttributes(t.Context(), &sns.GetTopicAttributesInput{TopicArn: aws.String("arn:aws:sns:us-east-1:123456789012:Shop-S")})
	if err != nil || topic.Attributes["DisplayName"] != "one-hunter2" {
		t.Errorf("the topic is %v (%v); want display name one-hunter2", topic, err)
	}
	record, _ := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"state.json")
	if !strings.Contains(string(record.Body), "one-{{resolve:secretsmanager:db}}") || strings.Contains(string(record.Body), "hunter2") {
		t.Errorf("recorded: %s; want the reference and no plaintext", record.Body)
	}
}

func TestStateListsPreviouslyImportedExportsUntilADeploySucceeds(t *testing.T) {
	t.Parallel()
	e, cloud := enginetest.NewEngine(t)
	dir := t.TempDir()
	producer := enginetest.Topic + `}, "Outputs": {"A": {"Value": "a", "Export": {"Name": "a"}}, "B": {"Value": "b", "Export": {"Name": "b"}}`
	deploy := func(export, more string, want result.Outcome) []state.Import {
		t.Helper()
		enginetest.WriteApp(t, dir, map[string]string{"Maker": producer, "Shop": `"Q": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "user", "DisplayName": {"Fn::ImportValue": "` + export + `"}}}` + more})
		opt := enginetest.DeployAll(t, dir)
		opt.NoRollback = true
		if run, err := e.Deploy(t.Context(), opt); err != nil || run.Outcome != want {
			t.Fatalf("got %v %+v; want %s", err, run.Stacks, want)
		}
		o, _ := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"state.json")
		r, err := state.ParseRecord(enginetest.ShopKey+"state.json", o.Body)
		if err != nil {
			t.Fatal(err)
		}
		return r.Imports
	}
	of := func(names ...string) (imports []state.Import) {
		for _, n := range names {
			imports = append(imports, state.Import{SourceStack: "Maker", SourceRegion: "us-east-1", ExportName: n})
		}
		return imports
	}
	if diff := cmp.Diff(of("a"), deploy("a", "", result.Success)); diff != "" {
		t.Error(diff)
	}
	no := cloud.AddFault(sandbox.Fault{Service: "ssm", Action: "PutParameter", Status: 400, Code: "ValidationException"})
	if diff := cmp.Diff(of("a", "b"), deploy("b", `, "Fails": {"Type": "AWS::SSM::Parameter", "DependsOn": "Q", "Properties": {"Type": "String", "Name": "/fails", "Value": "x"}}`, result.Failed)); diff != "" {
		t.Error(diff)
	}
	cloud.RemoveFault(no)
	if diff := cmp.Diff(of("b"), deploy("b", "", result.NoChange)); diff != "" {
		t.Error(diff)
	}
}

// Deploy and import record the resources that each resource refers to directly, by Ref, Fn::GetAtt,
// Fn::Sub or DependsOn. Template parameters are not recorded as dependencies.
func TestStateRecordsDirectDependencies(t *testing.T) {
	t.Parallel()
	topic := func(id, more string) string {
		return `"` + id + `": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "` + id + `"` + more + `}`
	}
	resources := strings.Join([]string{
		topic("A", `, "DisplayName": {"Ref": "Given"}}`),
		topic("B", `, "DisplayName": {"Fn::Sub": "${A.TopicName}-${Given}-${AWS::Region}"}}`),
		topic("C", `, "DisplayName": {"Fn::GetAtt": ["B", "TopicName"]}}`),
		topic("D", `, "DisplayName": {"Fn::GetAtt": ["C", "TopicName"]}, "Tags": [{"Key": "of", "Value": {"Ref": "A"}}]}`),
		topic("E", `}, "DependsOn": ["D", "B"]`),
	}, ",") + `}, "Parameters": {"Given": {"Type": "String", "Default": "g"}`
	want := map[string][]string{"A": nil, "B": {"A"}, "C": {"B"}, "D": {"A", "C"}, "E": {"B", "D"}}
	e, cloud := enginetest.NewEngine(t)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": resources})
	recorded := func() map[string][]string {
		t.Helper()
		o, _ := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"state.json")
		r, err := state.ParseRecord(enginetest.ShopKey+"state.json", o.Body)
		if err != nil {
			t.Fatal(err)
		}
		got := map[string][]string{}
		for id, row := range r.Resources {
			got[id] = slices.Sorted(slices.Values(row.Dependencies))
		}
		return got
	}
	if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run.Stacks)
	}
	if diff := cmp.Diff(want, recorded()); diff != "" {
		t.Errorf("after a deploy (-want +got):\n%s", diff)
	}
	cloud.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", enginetest.ShopRecord())
	ids := map[string]string{}
	for id := range want {
		ids[id] = "arn:aws:sns:us-east-1:123456789012:" + id
	}
	if _, err := e.Import(t.Context(), engine.ImportOptions{Selection: enginetest.DeployAll(t, dir).Selection, Resources: ids}); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, recorded()); diff != "" {
		t.Errorf("after an import (-want +got):\n%s", diff)
	}
}

func TestExportingStackIsKeptIfImportingStackIsOnlyPartlyDestroyed(t *testing.T) {
	t.Parallel()
	e, cloud := enginetest.NewEngine(t)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{
		"Maker": enginetest.Topic + `}, "Outputs": {"A": {"Value": "a", "Export": {"Name": "a"}}`,
		"Shop":  `"User": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "user", "DisplayName": {"Fn::ImportValue": "a"}}}`,
	})
	enginetest.Must(e.Deploy(t.Context(), enginetest.DeployAll(t, dir)))
	cloud.AddFault(sandbox.Fault{Action: "DeleteTopic", Mentions: "user", Status: 403, Code: "AccessDenied"})
	for _, stacks := range [][]string{{"Maker", "Shop"}, {"Maker"}} {
		run := enginetest.Must(e.StateDestroy(t.Context(), engine.RecordSelection{Stacks: stacks}, engine.DestroyOptions{ResourceTimeout: time.Hour}))
		for _, st := range run.Stacks {
			if st.Outcome != result.Partial || st.Counts.Deleted > 0 || st.Name == "Maker" && !strings.Contains(st.Unaddressed[0].Reason, "Shop") {
				t.Errorf("%v: %+v; want a partial result without deletes, with Maker kept for Shop", stacks, st)
			}
		}
	}
}
