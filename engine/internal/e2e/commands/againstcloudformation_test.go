package commands_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	cfnNested = `"Data": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "Data.json"},
		"Properties": {"TemplateURL": "https://assets/data.json", "Parameters": {"Name": {"Fn::GetAtt": ["Source", "TopicName"]}, "Word": "hunter2"}}},
		"Reader": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": {"Fn::GetAtt": ["Data", "Outputs.Queue"]}}},`
	cfnParent = `{
		"Parameters": {"Stage": {"Type": "String", "Default": "prod"}, "Image": {"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/ami"},
			"BootstrapVersion": {"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/cdk"}},
		"Mappings": {"Names": {"us-east-1": {"Queue": "east"}, "eu-west-1": {"Queue": "west"}}},
		"Conditions": {"HasImage": {"Fn::Equals": [{"Ref": "Image"}, "ami-1"]},
			"IsProd": {"Fn::Equals": [{"Ref": "Stage"}, "prod"]}, "Audited": {"Fn::Not": [{"Fn::Not": [{"Condition": "IsProd"}]}]}},
		"Resources": {` + cfnNested + `
			"Source": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "source", "DisplayName": "Café 注文 🙂", "Tags": [{"Key": "b", "Value": "Zürich"}]}},
			"Mapped": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": {"Fn::FindInMap": ["Names", {"Ref": "AWS::Region"}, "Queue"]}}},
			"Labels": {"Type": "Custom::Labels", "Condition": "HasImage", "Properties": {"ServiceToken": "arn", "Text": {"注文": "orders", "在庫": "stock"}}},
			"Audit": {"Type": "AWS::S3::Bucket", "Condition": "Audited"},
			"Vendor": {"Type": "AWS::CloudFormation::Stack", "Properties": {"TemplateURL": "https://vendor/1.yaml"}},
			"Orders": {"Type": "AWS::DynamoDB::Table", "DeletionPolicy": "Retain", "Properties": {"TableName": "orders", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}}}}`
	cfnChild = `{"Transform": "AWS::SecretsManager-2020-07-23",
		"Parameters": {"Name": {"Type": "String"}, "Word": {"Type": "String", "NoEcho": true}},
		"Resources": {"Jobs": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": {"Ref": "Name"}, "DelaySeconds": 1}}},
		"Outputs": {"Queue": {"Value": {"Fn::GetAtt": ["Jobs", "QueueName"]}}}}`
	cfnStack = `{"version": "48.0.0", "artifacts": {"Shop": {"type": "aws:cloudformation:stack", "environment": "aws://123456789012/us-east-1",
		"displayName": "Prod/Shop", "properties": {"templateFile": "Shop.json",
		"lookupRole": {"arn": "arn:${AWS::Partition}:iam::${AWS::AccountId}:role/lookup-${AWS::Region}", "assumeRoleExternalId": "external"}}}}}`
)

// cfnApp writes an app with one Stage. edits are pairs of old and new text.
func cfnApp(t *testing.T, edits ...string) string {
	dir := t.TempDir()
	enginetest.Must(0, os.Mkdir(filepath.Join(dir, "prod"), 0o700))
	for name, text := range map[string]string{
		"manifest.json":      `{"version": "48.0.0", "artifacts": {"Prod": {"type": "cdk:cloud-assembly", "properties": {"directoryName": "prod"}}}}`,
		"prod/manifest.json": cfnStack, "prod/Shop.json": cfnParent, "prod/Data.json": cfnChild,
	} {
		enginetest.Must(0, os.WriteFile(filepath.Join(dir, name), []byte(strings.NewReplacer(edits...).Replace(text)), 0o600))
	}
	return dir
}

// cfnAccount returns an account without a state bucket, in which CloudFormation deployed an app.
func cfnAccount(t *testing.T, id, dir string) *sandbox.Sandbox {
	cloud := enginetest.Must(sandbox.StartFor(t, sandbox.Options{AccountID: id}))
	t.Cleanup(func() { cloud.Close() })
	cloud.CloudFormation.Declare(enginetest.Must(assembly.ReadAsWritten(dir)).Stacks...)
	return cloud
}

func diffCloudFormation(t *testing.T, config engine.Config, dir string) *result.Run {
	t.Helper()
	selection := engine.Selection{Assembly: dir, Selection: assembly.Selection{Patterns: []string{"**"}}}
	run, err := engine.New(config).DiffCloudFormation(t.Context(), engine.CloudFormationDiffOptions{Selection: selection})
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func cfnChanges(p *plan.Plan) (all []string) {
	for _, c := range p.Changes {
		if c.Action != plan.NoChange {
			all = append(all, fmt.Sprint(c.Action, " ", c.LogicalID))
		}
	}
	for _, child := range p.Children {
		all = append(all, cfnChanges(child)...)
	}
	return all
}

func TestPlanAgainstCloudFormation(t *testing.T) {
	t.Parallel()
	cloud := cfnAccount(t, "", cfnApp(t))
	for _, c := range []struct {
		name, old, new, changes string
		destructive             int
		says, omits             string
	}{
		{"question marks are no change", "?", "?", "", 0, "the expansion of AWS::SecretsManager-2020-07-23 in Shop/Data", "BootstrapVersion"},
		{"text that moved is recovered", `[{"Key": "b"`, `[{"Key": "a", "Value": "1"}, {"Key": "b"`, "update Source", 0, "SSM parameter behind Image", "Z?rich"},
		{"a mapping feeds a name", `"east"`, `"north"`, "replace Mapped", 1, `"east" → "north"`, ""},
		{"another region's entry", `"west"`, `"north"`, "", 0, "No changes", ""},
		{"a default feeds a condition", `"Default": "prod"`, `"Default": "dev"`, "update Audit", 1, "may be deleted", ""},
		{"a new condition that holds", `"Mapped": {`, `"Mapped": {"Condition": "IsProd", `, "", 0, "No changes", ""},
		{"a new, unknown condition", `"Mapped": {`, `"Mapped": {"Condition": "HasImage", `, "update Mapped", 1, "may be deleted", ""},
		{"a removed, unknown condition", `, "Condition": "HasImage"`, ``, "update Labels", 0, "may create the resource", ""},
		{"an update policy", `"Mapped": {`, `"Mapped": {"UpdatePolicy": {"A": 1}, `, "update Mapped", 0, "UpdatePolicy", ""},
		{"a nested update leaves its readers alone", `"DelaySeconds": 1`, `"DelaySeconds": 2`, "update Data, update Jobs", 0, "1 → 2", ""},
		{"a replacement passes through a nested stack", `"source"`, `"origin"`, "update Data, may-replace Reader, replace Source, may-replace Jobs", 3, "parameter Name", "hunter2"},
		{"a nested NoEcho value", "hunter2", "hunter3", "update Data", 0, "hidden", "hunter"},
		{"a removed nested stack", cfnNested, "", "delete Data, delete Reader, delete Jobs", 3, "may contain data", "hunter2"},
		{"a template outside the assembly", "1.yaml", "2.yaml", "update Vendor", 0, "nested stack Shop/Vendor", "Remote::"},
		{"a renamed table", `"Orders"`, `"Sales"`, "create Sales, retain Orders", 1, "conflicts with Shop.Orders, which stays in AWS", "mapping"},
		{"a named table's key", `"id"`, `"pk"`, "replace Orders", 1, "keeps its custom name", "force-stateful"},
		{"a changed transform", "2020-07-23", "2024-09-16", "update Data", 0, "this plan omits", "No destructive"},
	} {
		t.Run(c.name, func(t *testing.T) {
			run := diffCloudFormation(t, engine.Config{AWS: cloud.Config()}, cfnApp(t, c.old, c.new))
			text := report.Text(run)
			if run.Stacks[0].Plan == nil {
				t.Fatal(text)
			}
			if got := strings.Join(cfnChanges(run.Stacks[0].Plan), ", "); got != c.changes || report.Destructive(run) != c.destructive {
				t.Errorf("got %q with %d destructive, want %q with %d", got, report.Destructive(run), c.changes, c.destructive)
			}
			if !strings.Contains(strings.Join(strings.Fields(text), " "), c.says) {
				t.Errorf("the report lacks %q:\n%s", c.says, text)
			}
			if all := text + report.Markdown(run) + enginetest.Must(report.JSON(run)); c.omits != "" && strings.Contains(all, c.omits) {
				t.Errorf("a report has %q:\n%s", c.omits, all)
			}
		})
	}
}

func TestAbsentCloudFormationStackIsNewAndUnreadableOneFails(t *testing.T) {
	t.Parallel()
	dir := cfnApp(t)
	cloud := cfnAccount(t, "", dir)
	config := engine.Config{AWS: cloud.Config()}
	for _, action := range []string{"DescribeStacks", "GetTemplate", "ListStackResources"} {
		id := cloud.AddFault(sandbox.Fault{Action: action, Status: http.StatusBadRequest, Code: "ValidationError", Message: "no"})
		if run := diffCloudFormation(t, config, dir); run.Outcome != result.Failed || run.Stacks[0].Plan != nil {
			t.Errorf("a failed %s gives:\n%s", action, report.Text(run))
		}
		cloud.RemoveFault(id)
	}
	for _, status := range []string{"REVIEW_IN_PROGRESS", "ROLLBACK_COMPLETE", "DELETE_COMPLETE"} {
		cloud.CloudFormation.SetStatus("us-east-1", "Shop", status)
		run := diffCloudFormation(t, config, dir)
		if all := report.Text(run) + report.Markdown(run); report.PlannedCounts(run)[plan.Create] != 9 || !strings.Contains(all, "start empty") || strings.Contains(all, "hunter2") {
			t.Errorf("a stack in %s gives:\n%s", status, all)
		}
	}
}

func TestPlanAgainstCloudFormationOnlyReads(t *testing.T) {
	t.Parallel()
	const own, other = "123456789012", "222222222222"
	here, there := cfnApp(t), cfnApp(t, own+"/us-east-1", other+"/eu-west-1")
	caller, remote := cfnAccount(t, own, here), cfnAccount(t, other, there)
	printed := enginetest.Must(engine.New(engine.Config{}).Permissions(t.Context(), engine.PermissionsOptions{AgainstCloudFormation: true}))
	onlyAssume := caller.RoleConfig([]*value.Object{enginetest.ParseObject(t, `{"Statement": [{"Effect": "Allow", "Action": ["sts:AssumeRole"], "Resource": ["*"]}]}`)})

	reads := []string{"DescribeStacks", "GetCallerIdentity", "GetTemplate Original", "ListStackResources"}
	through := func(account, region string) []string {
		return append([]string{"AssumeRole arn:aws:iam::" + account + ":role/lookup-" + region + " external"}, reads...)
	}
	for name, c := range map[string]struct {
		config engine.Config
		dir    string
		sent   []string
		remedy string // if set, the lookup role does not trust the caller
	}{
		"the printed policy":           {config: engine.Config{AWS: caller.RoleConfig(printed.Documents)}, dir: here, sent: reads},
		"only the lookup role":         {config: engine.Config{AWS: onlyAssume}, dir: here, sent: through(own, "us-east-1")},
		"another account's role":       {config: engine.Config{AWS: onlyAssume}, dir: there, sent: through(other, "eu-west-1")},
		"credentials for each account": {config: engine.Config{AWS: onlyAssume, Others: []engine.Account{{ID: other, AWS: remote.Config()}}}, dir: there, sent: []string{"GetCallerIdentity"}},
		"no access":                    {config: engine.Config{AWS: onlyAssume}, dir: here, remedy: "permissions --against cloudformation"},
		"no access to another account": {config: engine.Config{AWS: caller.Config()}, dir: there, remedy: "role-arn"},
	} {
		t.Run(name, func(t *testing.T) {
			org := &sandbox.Organization{Caller: caller, Accounts: []*sandbox.Sandbox{caller, remote}, Trusts: func(string) bool { return c.remedy == "" }}
			var mu sync.Mutex
			var sent []string
			front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body := enginetest.Must(io.ReadAll(r.Body))
				form, _ := url.ParseQuery(string(body))
				mu.Lock()
				sent = append(sent, strings.TrimSpace(form.Get("Action")+" "+form.Get("TemplateStage")+form.Get("RoleArn")+" "+form.Get("ExternalId")))
				mu.Unlock()
				r.Body = io.NopCloser(bytes.NewReader(body))
				org.ServeHTTP(w, r)
			}))
			c.config.AWS.BaseEndpoint = aws.String(front.URL)
			run := diffCloudFormation(t, c.config, c.dir)
			front.Close()

			if c.remedy != "" {
				if s := run.Stacks[0]; s.Outcome != result.Failed || !strings.Contains(s.Remedy, c.remedy) || !strings.Contains(s.Message, "lookup role") {
					t.Errorf("want a failure that advises %q:\n%s", c.remedy, report.Text(run))
				}
				if message := run.Stacks[0].Message; !strings.Contains(message, "sts:AssumeRole") {
					t.Errorf("the message lacks the reason from STS: %s", message)
				}
				return
			}
			if run.Outcome != result.NoChange {
				t.Errorf("want no changes:\n%s", report.Text(run))
			}
			slices.Sort(sent)
			if diff := cmp.Diff(c.sent, slices.Compact(sent)); diff != "" {
				t.Errorf("requests (-want +got):\n%s", diff)
			}
		})
	}
}
