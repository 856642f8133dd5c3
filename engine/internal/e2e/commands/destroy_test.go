package commands_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
)

// A destroy lists retained resources in retained.json, and treats a resource that is already gone
// as deleted. A resource whose final snapshot cannot be taken stays in state. If the state file's
// version is too old to record a DeletionPolicy, the resource is deleted.
func TestDestroyFollowsDeletionPolicy(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		resources string
		member    string // an edit of the state file, as "from => to"
		want      result.Outcome
		left      string // text expected in retained.json
		stays     bool   // the queue still exists
	}{
		"Retain with a generated name":         {`"Q": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain"}`, "", result.Success, `"Q"`, true},
		"Retain with a declared name":          {`"Q": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain", "Properties": {"QueueName": "Shop-Q"}}`, "", result.Success, `"Q"`, true},
		"kept except on create":                {`"Q": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "RetainExceptOnCreate"}`, "", result.Success, `"Q"`, true},
		"no policy":                            {`"Q": {"Type": "AWS::SQS::Queue"}`, "", result.Success, "", false},
		"with a snapshot that cannot be taken": {`"Q": {"Type": "AWS::SQS::Queue"}`, `"physicalId" => "deletionPolicy": "Snapshot", "physicalId"`, result.Partial, "", true},
		"state that predates policies":         {`"Q": {"Type": "AWS::SQS::Queue"}`, `"version": 11 => "version": 4`, result.Success, "", false},
		"gone already":                         {`"Q": {"Type": "AWS::SQS::Queue"}, "P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/p", "Value": "x"}}`, "", result.Success, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			e, cloud := enginetest.NewEngine(t)
			dir := t.TempDir()
			enginetest.WriteApp(t, dir, map[string]string{"Shop": tt.resources})
			if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
				t.Fatalf("got %v %+v; want success", err, run.Stacks)
			}
			if from, to, ok := strings.Cut(tt.member, " => "); ok {
				o, _ := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"state.json")
				cloud.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", []byte(strings.Replace(string(o.Body), from, to, 1)))
			}
			if name == "gone already" {
				cloud.AddFault(sandbox.Fault{Service: "ssm", Action: "DeleteParameter", Status: 400, Code: "ParameterNotFound"})
			}
			run, err := e.StateDestroy(t.Context(), engine.RecordSelection{Stacks: []string{"Shop"}}, engine.DestroyOptions{ResourceTimeout: time.Minute})
			if err != nil || run.Outcome != tt.want || (len(run.Stacks[0].Unaddressed) > 0) != (tt.want == result.Partial) {
				t.Fatalf("%v %+v, want %s", err, run.Stacks[0], tt.want)
			}
			list, err := sqs.NewFromConfig(cloud.Config()).ListQueues(t.Context(), &sqs.ListQueuesInput{})
			if err != nil || len(list.QueueUrls) > 0 != tt.stays {
				t.Errorf("queues %q (%v), want one: %t", list.QueueUrls, err, tt.stays)
			}
			if _, recorded := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"state.json"); recorded != (tt.want == result.Partial) {
				t.Errorf("state exists: %t; want it only after a partial destroy", recorded)
			}
			retained, ok := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"retained.json")
			if ok == (tt.want == result.Partial) || strings.Contains(string(retained.Body), `"Q"`) != (tt.left != "") {
				t.Errorf("retained.json is %s, want %q", retained.Body, tt.left)
			}
			events, _ := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"deployments/"+run.RunID+".jsonl")
			if failed := strings.Contains(string(events.Body), `"result":"FAILED"`); failed != (tt.want == result.Partial) {
				t.Errorf("failure in the history: %t; want it only after a partial destroy", failed)
			}
			if kept := strings.Contains(string(events.Body), `"RESOURCE_RETAINED"`); kept != (tt.stays && tt.want == result.Success) {
				t.Errorf("RESOURCE_RETAINED in the history: %t; want it only for a retained queue", kept)
			}
		})
	}
}

// Deletion protection is disabled before the delete, but only with RemoveProtection.
func TestDestroyCanDisableDeletionProtectionOfCloudControlTypes(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		resource string
		unasked  bool
		property string
		want     any
	}{
		"boolean property": {`{"Type": "AWS::DSQL::Cluster", "Properties": {"DeletionProtectionEnabled": true}}`, false, "DeletionProtectionEnabled", false},
		"not requested":    {`{"Type": "AWS::DSQL::Cluster", "Properties": {"DeletionProtectionEnabled": true}}`, true, "DeletionProtectionEnabled", true},
		"object property":  {`{"Type": "AWS::VerifiedPermissions::PolicyStore", "Properties": {"ValidationSettings": {"Mode": "OFF"}, "DeletionProtection": {"Mode": "ENABLED"}}}`, false, "DeletionProtection", map[string]any{"Mode": "DISABLED"}},
	} {
		t.Run(name, func(t *testing.T) {
			e, cloud := enginetest.NewEngine(t)
			dir := t.TempDir()
			enginetest.WriteApp(t, dir, map[string]string{"Shop": `"R": ` + tt.resource})
			if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
				t.Fatalf("got %v %+v; want success", err, run.Stacks)
			}
			cloud.CloudControl.Fail(cloudcontrol.Failure{Operation: "DELETE", Code: "InvalidRequest", Message: "it stays"})
			run, err := e.StateDestroy(t.Context(), engine.RecordSelection{Stacks: []string{"Shop"}}, engine.DestroyOptions{ResourceTimeout: time.Minute, RemoveProtection: !tt.unasked})
			if err != nil || run.Outcome != result.Partial {
				t.Fatalf("got %v %+v; want a partial result", err, run.Stacks[0])
			}
			all := cloud.CloudControl.Resources()
			if len(all) != 1 {
				t.Fatalf("%d resources, want 1", len(all))
			}
			if got := all[0].Model[tt.property]; fmt.Sprint(got) != fmt.Sprint(tt.want) {
				t.Errorf("%s is %v, want %v", tt.property, got, tt.want)
			}
		})
	}
}

// Each undeleted resource is reported with its cause and a remedy that lets the next destroy
// succeed.
func TestDestroyExplainsUndeletedResources(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		resource      string
		service, call string
		code          string
		unprotect     bool
		want          string
	}{
		"a bucket with objects":             {`{"Type": "AWS::S3::Bucket"}`, "s3", "DeleteBucket", "BucketNotEmpty", false, "empty the bucket"},
		"in use":                            {`{"Type": "AWS::SQS::Queue"}`, "sqs", "DeleteQueue", "DeleteConflict", false, "remove the dependent resource outside this stack"},
		"unknown error":                     {`{"Type": "AWS::SQS::Queue"}`, "sqs", "DeleteQueue", "Whatever", false, "fix the cause of the failure"},
		"it is protected":                   {protectedTable, "dynamodb", "DeleteTable", "ValidationException", false, "disable its deletion protection (destroy does this with remove-protection)"},
		"fails after protection is removed": {protectedTable, "dynamodb", "DeleteTable", "ValidationException", true, "fix the cause of the failure"},
	} {
		t.Run(name, func(t *testing.T) {
			e, cloud := enginetest.NewEngine(t)
			dir := t.TempDir()
			enginetest.WriteApp(t, dir, map[string]string{"Shop": `"R": ` + tt.resource})
			if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
				t.Fatalf("got %v %+v; want success", err, run.Stacks)
			}
			cloud.AddFault(sandbox.Fault{Service: tt.service, Action: tt.call, Status: 400, Code: tt.code, Count: 1})
			destroy := func() *result.Run {
				run, err := e.StateDestroy(t.Context(), engine.RecordSelection{Stacks: []string{"Shop"}}, engine.DestroyOptions{ResourceTimeout: time.Minute, RemoveProtection: tt.unprotect})
				if err != nil {
					t.Fatal(err)
				}
				return run
			}
			run := destroy()
			if run.Outcome != result.Partial || len(run.Stacks[0].Unaddressed) != 1 {
				t.Fatalf("got %+v; want a partial destroy with one unaddressed resource", run.Stacks[0])
			}
			u := run.Stacks[0].Unaddressed[0]
			if !strings.Contains(u.Remedy, tt.want) || !strings.Contains(u.Remedy, "state orphan Shop --stack-region us-east-1 --resource R") {
				t.Errorf("the remedy is %q, want %q and the state orphan command", u.Remedy, tt.want)
			}
			if beside := run.Stacks[0].FailuresBesideLeft(); len(beside) > 0 {
				t.Errorf("the failure is reported twice: %+v", beside)
			}
			if _, err := e.StateOrphan(t.Context(), engine.OrphanOptions{Stacks: []string{"Shop"}, Region: "us-east-1", Resources: []string{"R"}}); err != nil {
				t.Fatal(err)
			}
			if run := destroy(); run.Outcome != result.Success {
				t.Errorf("the next destroy: %+v; want success", run.Stacks[0])
			}
		})
	}
}

const protectedTable = `{"Type": "AWS::DynamoDB::Table", "Properties": {"DeletionProtectionEnabled": true, "BillingMode": "PAY_PER_REQUEST",
	"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}}`
