package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// With NoOwnerTag, resources are created without the ownership tag. Their creation times still
// prove that the failed deploy created them, so the rollback can delete them.
func TestRollbackWorksWithoutOwnershipTag(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	config := enginetest.ConfigOn(t, cloud)
	config.NoOwnerTag = true
	e := engine.New(config)
	for _, spelling := range []string{"cdkd-action:create", "cdkd-action%3Acreate"} {
		cloud.AddFault(sandbox.Fault{ID: spelling, Mentions: spelling, Status: 400, Code: "ValidationException", Message: "there is the tag", Optional: true})
	}
	cloud.AddFault(sandbox.Fault{Service: "ssm", Mentions: "FAIL", Status: 400, Code: "ValidationException"})
	dir := t.TempDir()
	const all = `"Q": {"Type": "AWS::SQS::Queue"}, "D": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "declared"}},
		"G": {"Type": "AWS::Logs::LogGroup"}, "T": {"Type": "AWS::DynamoDB::Table", "Properties": {"TableName": "t", "BillingMode": "PAY_PER_REQUEST",
			"AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}]}}`
	enginetest.WriteApp(t, dir, map[string]string{"Shop": all + `, "Fails": {"Type": "AWS::SSM::Parameter", "DependsOn": ["Q", "D", "G", "T"],
		"Properties": {"Type": "String", "Name": "/fails", "Value": "FAIL"}}`})
	run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
	if err != nil || run.Outcome != result.Failed || !strings.Contains(fmt.Sprint(run.Stacks[0].Failures), "Fails") || run.Stacks[0].Unaddressed != nil {
		t.Fatalf("got %v %s %+v; want a failure of Fails and a complete rollback", err, run.Outcome, run.Stacks[0])
	}
	if left, err := sqs.NewFromConfig(cloud.Config()).ListQueues(t.Context(), &sqs.ListQueuesInput{}); err != nil || len(left.QueueUrls) != 0 {
		t.Errorf("%v: queues %v; want none", err, left)
	}
	enginetest.WriteApp(t, dir, map[string]string{"Shop": all})
	if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success || run.Stacks[0].Warnings != nil {
		t.Errorf("got %v %s %+v; want success without warnings", err, run.Outcome, run.Stacks[0])
	}
}

// A create is sent without the ownership tag, and its response is lost. Only that tag could
// identify the resulting resource, so sending the create again might duplicate it. Deploys fail
// until the user discards the pending operation.
func TestCreateWithoutOwnershipTagIsNotResentAfterLostResponse(t *testing.T) {
	t.Parallel()
	tagging, cloud := enginetest.NewEngine(t)
	config := enginetest.ConfigOn(t, cloud)
	config.NoOwnerTag = true
	config.Owner += " without"
	e := engine.New(config)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"T": {"Type": "AWS::DynamoDB::Table", "Properties": {"TableName": "t", "BillingMode": "PAY_PER_REQUEST",
		"AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}]}}`})
	lost := cloud.AddFault(sandbox.Fault{Service: "dynamodb", Action: "CreateTable", After: true, Drop: true})
	run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
	if err != nil || run.Outcome != result.Failed {
		t.Fatalf("got %v %s %+v; want a failure", err, run.Outcome, run.Stacks[0])
	}
	cloud.RemoveFault(lost)
	// Delete the table, so that a lookup by name finds nothing.
	if _, err := dynamodb.NewFromConfig(cloud.Config()).DeleteTable(t.Context(), &dynamodb.DeleteTableInput{TableName: aws.String("t")}); err != nil {
		t.Fatal(err)
	}
	for _, e := range []*engine.Engine{e, tagging} {
		cloud.ClearLog()
		run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
		if err != nil || run.Outcome != result.Failed {
			t.Fatalf("got %v %s %+v; want a failure", err, run.Outcome, run.Stacks[0])
		}
		f := run.Stacks[0].Failures[0]
		if !strings.Contains(f.Message, "without the tag") || !strings.Contains(f.Remedy, "--pending T") {
			t.Errorf("got %+v; want the missing tag as the cause, and advice about --pending", f)
		}
		for _, r := range cloud.Log() {
			if r.Action == "CreateTable" {
				t.Error("CreateTable was sent again")
			}
		}
	}
	if _, err := tagging.StateOrphan(t.Context(), engine.OrphanOptions{Stacks: []string{"Shop"}, Pending: []string{engine.AllPending}}); err != nil {
		t.Fatal(err)
	}
	if run, err := tagging.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
		t.Errorf("got %v %s %+v; want success", err, run.Outcome, run.Stacks[0])
	}
}
