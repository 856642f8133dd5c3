package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/routine"
	"github.com/org/cdkd-action/internal/sandbox"
)

// succeeding are resources called "old", and how somebody else makes one in their place.
var succeeding = map[string]struct {
	declared, delete string
	timed            bool // the service says when it was made
	plant            func(*slow)
}{
	"table": {`"AWS::DynamoDB::Table", "Properties": {"TableName": "old", "BillingMode": "PAY_PER_REQUEST", "Tags": TAGS,
		"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}`, "DeleteTable", true,
		func(s *slow) {
			c := dynamodb.NewFromConfig(s.Config())
			_, _ = c.DeleteTable(s.t.Context(), &dynamodb.DeleteTableInput{TableName: new("old")})
			time.Sleep(time.Second) // in which its time is told
			answered(c.CreateTable(s.t.Context(), &dynamodb.CreateTableInput{TableName: new("old"), BillingMode: types.BillingModePayPerRequest,
				AttributeDefinitions: []types.AttributeDefinition{{AttributeName: new("id"), AttributeType: "S"}},
				KeySchema:            []types.KeySchemaElement{{AttributeName: new("id"), KeyType: "HASH"}}}))
		}},
	"parameter": {`"AWS::SSM::Parameter", "Properties": {"Name": "old", "Type": "String", "Value": "ours"}`, "DeleteParameter", false,
		func(s *slow) {
			c := ssm.NewFromConfig(s.Config())
			_, _ = c.DeleteParameter(s.t.Context(), &ssm.DeleteParameterInput{Name: new("old")})
			answered(c.PutParameter(s.t.Context(), &ssm.PutParameterInput{Name: new("old"), Type: "String", Value: new("theirs")}))
		}},
	"topic": {`"AWS::SNS::Topic", "Properties": {"TopicName": "old", "Tags": TAGS}`, "DeleteTopic", false,
		func(s *slow) {
			c := sns.NewFromConfig(s.Config())
			in := &sns.CreateTopicInput{Name: new("old")}
			answered(c.DeleteTopic(s.t.Context(), &sns.DeleteTopicInput{TopicArn: answered(c.CreateTopic(s.t.Context(), in)).TopicArn}))
			answered(c.CreateTopic(s.t.Context(), in))
		}},
	"Cloud Control": {`"AWS::Athena::DataCatalog", "Properties": {"Name": "old", "Type": "GLUE", "Tags": TAGS}`, "DeleteResource", false,
		plantIn("AWS::Athena::DataCatalog", map[string]any{"Name": "old", "Type": "GLUE"})},
	"Cloud Control, timed": {`"AWS::Athena::WorkGroup", "Properties": {"Name": "old"}`, "DeleteResource", true,
		plantIn("AWS::Athena::WorkGroup", map[string]any{"Name": "old", "CreationTime": time.Now().Add(time.Hour).Format(time.RFC3339)})},
}

func plantIn(typ string, model map[string]any) func(*slow) {
	return func(s *slow) {
		s.groups() // by which what was asked for is done
		s.CloudControl.Remove("us-east-1", typ, "old")
		answered(s.CloudControl.Put("us-east-1", typ, model))
	}
}

// startSucceeding deploys a resource, and then other tags for it, which must leave it its own.
func startSucceeding(t *testing.T, declared string) *slow {
	app := func(tags string) string {
		return `{"Resources": {"R": {"Type": ` + strings.Replace(declared, "TAGS", tags, 1) + `}}}`
	}
	s := startSlow(t, app(`[{"Key": "a", "Value": "1"}]`))
	if !strings.Contains(declared, "Athena") { // the other emulator loses tags
		if !sandbox.MotoAvailable() {
			t.Skip("moto_server is not installed")
		}
		_, s.Sandbox = newEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	}
	s.finish()
	s.want(s.run().deploy(), result.Success)
	s.write("Slow.template.json", app(`[{"Key": "b", "Value": "2"}]`))
	s.run().deploy()
	return s
}

// What somebody makes under the name of an old copy is neither deleted nor taken back (P-24, P-35).
func TestSuccessorOfAnOldCopy(t *testing.T) {
	opt := engine.DeployOptions{NoRollback: true, Replacements: engine.Replacements{LoseData: []string{"R"}}}
	for name, tt := range succeeding {
		for _, next := range []string{"deploy", "destroy", "rollback", "deploy, and it is the same"} {
			t.Run(name+"/"+next, func(t *testing.T) {
				s := startSucceeding(t, tt.declared)
				s.edit(`"old"`, `"new"`)
				s.edit(`"R": {`, `"Last": {"Type": "AWS::SQS::Queue", "DependsOn": "R"}, "R": {`)
				failing := s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "ValidationException"})
				s.want(s.run().deployWith(opt), result.Failed)
				s.RemoveFault(failing)
				if next == "deploy, and it is the same" {
					s.want(s.run().deployWith(opt), result.Success)
					s.wantOnce(tt.delete)
					return
				}
				tt.plant(s)
				deletes, outcome := s.count(tt.delete), result.Partial
				if tt.timed {
					outcome = result.Success
				}
				switch next {
				case "deploy":
					s.want(s.run().deployWith(opt), outcome)
				case "destroy":
					s.want(s.run().destroy(), outcome)
					deletes++ // the new copy
				case "rollback":
					s.want(s.run().rollback(), result.Failed)
				}
				if s.count(tt.delete) != deletes || tt.timed && next != "rollback" && s.object(slowPending) != "" {
					t.Errorf("%d deletes, want %d\n%s%s", s.count(tt.delete), deletes, s.log.String(), s.object(slowPending))
				}
			})
		}
	}
}

// Nor is what somebody makes in the place of what a killed destroy deleted. Where only a tag
// is missing, a person says whose it is (P-17, P-22, P-35).
func TestSuccessorOfWhatWasDeleted(t *testing.T) {
	for name, tt := range succeeding {
		for whose, forget := range map[string]engine.OrphanOptions{"theirs": {Resources: []string{"R"}}, "ours": {Pending: []string{"R"}}} {
			t.Run(name+"/"+whose, func(t *testing.T) {
				s := startSucceeding(t, tt.declared)
				held := s.AddFault(sandbox.Fault{Action: tt.delete, Count: 1, After: true, Hold: true, Drop: true})
				var killed routine.Group
				killed.Go(func() { s.run().destroy() })
				s.await(tt.delete)
				dead := s.AddFault(sandbox.Fault{Status: 400, Code: "Gone"})
				s.Release(held)
				killed.Wait()
				s.RemoveFault(dead)
				answered(s.run().e.ForceUnlock(t.Context(), []string{"Slow"}, "us-east-1"))
				tt.plant(s)
				s.ClearLog()
				want := 0
				if !tt.timed {
					st := s.run().destroy()
					if s.want(st, result.Partial); len(st.Unaddressed) != 1 || !strings.Contains(st.Unaddressed[0].Remedy, "state orphan Slow --resource R") {
						t.Fatalf("%+v", st.Unaddressed)
					}
					s.edit(`"old"`, `"new"`)
					s.want(s.run().deploy(), result.Failed)
					forget.Stacks = []string{"Slow"}
					answered(s.run().e.StateOrphan(t.Context(), forget))
					want = len(forget.Pending)
				}
				s.want(s.run().destroy(), result.Success)
				if s.count(tt.delete) != want {
					t.Errorf("%d deletes, want %d\n%s", s.count(tt.delete), want, s.log.String())
				}
			})
		}
	}
}
