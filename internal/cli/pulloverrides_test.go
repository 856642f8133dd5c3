package cli

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/internal/sandbox"
)

// deployBase deploys the base branch's assembly to account A, and makes that the check's only job.
func (w *pullWorld) deployBase() {
	w.t.Helper()
	w.inputs["stacks"], w.inputs["role-arn"] = "**", roleIn("A")
	if log, passed := w.step(map[string]string{"command": "deploy", "app": "base/cdk.out", "stacks": "**", "role-arn": roleIn("A"), "comment": "off"}, "push"); !passed {
		w.t.Fatal(log)
	}
}

func TestLabelAdvisesTheInputsThatLiftARefusal(t *testing.T) {
	const (
		bucket = `"Files": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "files", "ObjectLockEnabled": %t}}`
		upload = `, "Upload": {"Type": "Custom::CDKBucketDeployment",
			"Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:111111111111:function:sync", "DestinationBucketName": "files"}}`
		function = `"Handler": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "api", "Runtime": "nodejs22.x", "Handler": "index.handler",
			"Role": "arn:aws:iam::111111111111:role/api", "Code": {"ZipFile": "exports.handler = async () => {}"}}}`
		group = `, "Logs": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": "/aws/lambda/api", "RetentionInDays": 7}}`
	)
	addObject := func(account *sandbox.Sandbox) error {
		client := s3.NewFromConfig(account.Config(), func(o *s3.Options) { o.UsePathStyle = true })
		_, err := client.PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("files"), Key: new("report"), Body: strings.NewReader("text")})
		return err
	}
	addOldLogs := func(account *sandbox.Sandbox) error {
		firstDigit := fmt.Sprint(time.Now().UnixMilli())[:1] // without it, the group is decades old
		account.AddFault(sandbox.Fault{Action: "DescribeLogGroups", Replace: [2]string{`"creationTime":` + firstDigit, `"creationTime":`}})
		_, err := cloudwatchlogs.NewFromConfig(account.Config()).CreateLogGroup(t.Context(), &cloudwatchlogs.CreateLogGroupInput{LogGroupName: new("/aws/lambda/api")})
		return err
	}
	for name, tt := range map[string]struct {
		base, head     string
		use            func(*sandbox.Sandbox) error
		recreate, lose string
	}{
		"an update that AWS rejects": {base: fmt.Sprintf(bucket, true), head: fmt.Sprintf(bucket, false), recreate: "Api:Files", lose: "Api:Files"},
		"pruning":                    {base: fmt.Sprintf(bucket, false), head: fmt.Sprintf(bucket, false) + upload, use: addObject, lose: "Api:Upload"},
		"log retention":              {base: function, head: function + group, use: addOldLogs, lose: "Api:Logs"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPullWorld(t)
			w.propose("Api=Jobs", "Api=Jobs")
			w.write("base/cdk.out/Api.json", `{"Resources": {`+tt.base+`}}`)
			w.write("cdk.out/Api.json", `{"Resources": {`+tt.head+`}}`)
			w.deployBase()
			if tt.use != nil {
				if err := tt.use(w.accounts[0]); err != nil {
					t.Fatal(err)
				}
			}
			advice, lifting := "command `deploy`", map[string]string{"recreate": tt.recreate, "force-stateful-recreation": tt.lose}
			for _, input := range []string{"recreate", "force-stateful-recreation"} {
				if lifting[input] != "" {
					advice += ", " + input + " `" + lifting[input] + "`"
				}
			}
			w.want(false, "Refused", howToAccept, advice+"\n")
			w.label()
			w.want(true, advice+"\n")

			maps.Copy(lifting, map[string]string{"command": "diff", "app": "cdk.out", "stacks": "**", "role-arn": roleIn("A"), "comment": "off"})
			if log, passed := w.step(lifting, "workflow_dispatch"); !passed {
				t.Errorf("the advised inputs do not lift the refusal:\n%s", log)
			}
		})
	}
}

func TestLabelAcceptsNoErrorBehindARefusedRename(t *testing.T) {
	w := newPullWorld(t)
	declare := func(dir, table, export string) {
		w.synthReference(dir, "", `""`)
		retained := strings.Replace(resourceJSON("Net", table), `"Properties"`, `"DeletionPolicy": "Retain", "Properties"`, 1)
		w.write(dir+"/Net.json", `{"Resources": {`+retained+`}, "Outputs": {"Name": {"Value": "name", "Export": {"Name": "`+export+`"}}}}`)
		w.write(dir+"/Api.json", `{"Resources": {"Jobs": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Fn::ImportValue": "used"}}}}}`)
	}
	declare("base/cdk.out", "Orders", "used")
	w.deployBase()
	w.label()
	declare("cdk.out", "Sales", "used")
	w.want(true, "force-stateful-recreation `Net:Orders`")

	declare("cdk.out", "Sales", "other")
	w.inputs["stacks"] = "Net"
	w.want(false, "!manual workflow")
}

// GitHub masks a workflow's secrets in its log, but not in a comment.
func TestCommentOnAFailedAppLacksItsOutput(t *testing.T) {
	for name, with := range map[string]map[string]string{
		"a diff":    {"command": "diff", "role-arn": roleIn("A")},
		"the check": {"command": "diff", "role-arn": roleIn("A"), "only-new-changes": "true", "base-app": "base/cdk.out"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPullWorld(t)
			w.write("cdk.json", `{"app": "sh app.sh"}`)
			w.write("app.sh", "echo cannot connect with hunter2 >&2; exit 1")
			log, passed := w.step(with, "pull_request")
			if passed || !strings.Contains(log, "hunter2") {
				t.Errorf("passed: %t; want a failure, and the app's output:\n%s", passed, log)
			}
			if got := strings.Join(w.comments(), ""); !strings.Contains(got, "app.sh") || strings.Contains(got, "hunter2") {
				t.Errorf("want a comment on the failure, without the app's output, got:\n%s", got)
			}
		})
	}
}

func TestLabelAcceptsARenamedStackThatStartsEmpty(t *testing.T) {
	const base = "prod@B:Api=Orders,Jobs"
	w := newPullWorld(t)
	w.deployed(base, "")
	w.propose(base, "prod@B:Movies=Orders,Jobs")
	w.want(false, "refused")
	w.label()
	w.want(true, "force-stateful-recreation `Movies:Orders`")
	with := map[string]string{"command": "deploy", "app": "cdk.out", "stacks": "prod/**", "role-arn": roleIn("B"), "force-stateful-recreation": "Movies:Orders"}
	if log, passed := w.step(with, "workflow_dispatch"); !passed {
		t.Errorf("the advised run failed:\n%s", log)
	}
}
