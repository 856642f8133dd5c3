package containertest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

const (
	releasedCode = `"Jobs": {"Type": "AWS::SQS::Queue"}, "Handler": {"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "nodejs22.x",
		"Handler": "index.handler", "Role": "arn:aws:iam::123456789012:role/handler", "Code": {"ZipFile": "exports.handler = async () => '%s'"}}}`
	addedTable = `"Invoices": {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}}`
)

// testRepairs recovers a deleted queue and function, and undoes a release that added a table, with only
// the generated workflows and their OIDC tokens.
func testRepairs(t *testing.T) {
	w, ctx := newWorkflows(t), t.Context()
	w.write(t, "app/package-lock.json", "{}")
	w.write(t, "app/cdk.json", `{"app": "node app.js"}`)
	repo := newCheckout(t, filepath.Join(w.home, "app"))
	w.initializeForPushes(t, repo, "--stacks", "Dev/*", "--stacks", "Prod/*")
	commit := func(name string, resources ...string) string {
		parent := repo.commit
		w.stagesAssembly(t, name, append(resources, fmt.Sprintf(releasedCode, name)))
		w.write(t, "app/assembly", name)
		repo.commitAll(t, name)
		w.hub.Push("main", repo.commit, parent)
		return repo.commit
	}
	liveCode := func() string {
		out, err := lambda.NewFromConfig(w.Config()).GetFunction(ctx, &lambda.GetFunctionInput{FunctionName: new("Prod-Shop-Handler")})
		if err != nil {
			t.Fatal(err)
		}
		return *out.Configuration.CodeSha256
	}
	manual := func(failure, command string) string {
		t.Helper()
		return w.manual(t, repo, failure, "prod", command)
	}
	deploy := func(flags string) {
		t.Helper()
		w.approve(t, repo, "prod", "deploy Prod/Shop "+flags)
	}

	unmerged, good := strings.Repeat("a", 40), commit("good")
	w.run(t, repo, "cdkd-deploy.yml", "push", "{}")
	goodCode := liveCode()

	queues, jobs := sqs.NewFromConfig(w.Config()), &sqs.GetQueueUrlInput{QueueName: new("Prod-Shop-Jobs")}
	queue, err := queues.GetQueueUrl(ctx, jobs)
	if err == nil {
		_, err = queues.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: queue.QueueUrl})
	}
	if err != nil {
		t.Fatal(err)
	}
	w.manual(t, repo, "Failure - Main", "dev", "state orphan Prod-Shop --resource Jobs --yes")
	manual("", "state orphan Prod-Shop --resource Jobs --yes")
	deploy("")
	if _, err := queues.GetQueueUrl(ctx, jobs); err != nil {
		t.Errorf("the queue was not recovered: %v", err)
	}

	if _, err := lambda.NewFromConfig(w.Config()).DeleteFunction(ctx, &lambda.DeleteFunctionInput{FunctionName: new("Prod-Shop-Handler")}); err != nil {
		t.Fatal(err)
	}
	if deploy("--recreate Prod-Shop:Handler"); liveCode() != goodCode {
		t.Error("the recreated function has other code")
	}
	if log := manual("", "state list"); !strings.Contains(log, "Prod-Shop") || strings.Contains(log, "Dev-Shop") || strings.Contains(log, "CDK manual/run") {
		t.Errorf("want the status of only Prod's stack, without the deploy role:\n%s", log)
	}
	if log := manual("", "events Prod-Shop --resource Handler"); !strings.Contains(log, "replaced") {
		t.Errorf("the history lacks the recreation:\n%s", log)
	}

	commit("bad", addedTable)
	if w.run(t, repo, "cdkd-deploy.yml", "push", "{}"); liveCode() == goodCode {
		t.Fatal("the release did not change the code")
	}
	if log := manual("Failure - Main", "deploy --commit "+unmerged); strings.Contains(log, "CDK synth/") || strings.Contains(log, "CDK manual/run") {
		t.Errorf("a commit that was neither deployed nor merged was checked out:\n%s", log)
	}
	manual("state orphan Prod-Shop .*--resource Invoices", "deploy Prod/Shop --commit "+good)
	manual("", "state orphan Prod-Shop --resource Invoices --yes")
	deploy("--commit " + good)
	if liveCode() != goodCode {
		t.Error("the old code is not live")
	}
	if _, err := dynamodb.NewFromConfig(w.Config()).DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: new("Prod-Shop-Invoices")}); err != nil {
		t.Errorf("the table was not kept: %v", err)
	}
}
