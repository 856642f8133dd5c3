package corpus

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/scaffold"
	"github.com/org/cdkd-action/internal/testutil/oidctest"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// planRole runs init, and returns what its plan role allows. The sandbox evaluates neither denials
// nor conditions, so package scaffold tests those.
func planRole(t *testing.T) []*value.Object {
	dir := t.TempDir()
	git := exec.CommandContext(t.Context(), "sh", "-c", "git init --initial-branch main && git remote add origin https://github.com/acme/shop && echo {} > package.json")
	git.Dir = dir
	out, err := git.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	err = scaffold.Write(t.Context(), scaffold.Options{Dir: dir, App: "node app.js", Region: "us-east-1", StateBucket: bucket}, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	var statements []any
	for _, p := range oidctest.ReadPermissions(t, filepath.Join(dir, ".github/cdkd-roles.yml"), "PlanRole", nil) {
		if p.Effect == "Allow" && len(p.StringLike) == 0 {
			statements = append(statements, value.NewObject("Action", value.FromStrings(p.Actions), "Resource", value.FromStrings(p.Resources)))
		}
	}
	return []*value.Object{value.NewObject("Statement", statements)}
}

// withheldLookup matches the denials of the lookups that return secrets.
var withheldLookup = regexp.MustCompile(`cloudfront:ListDistributions|codebuild:BatchGetProjects|elasticloadbalancing:DescribeRules|firehose:DescribeDeliveryStream|scheduler:GetSchedule `)

// comparePlans checks that the plan role is denied no action but those in withheld, and gets the plan that an
// administrator gets.
func (l *lab) comparePlans(t *testing.T, ctx context.Context, when string, role aws.Config, deploy engine.DeployOptions, withheld ...string) {
	t.Helper()
	digests := func(caller aws.Config) map[string]string {
		run, err := engineAs(t, l.s, caller, nil).Diff(ctx, engine.DiffOptions{Selection: deploy.Selection, Parameters: deploy.Parameters})
		if err != nil {
			t.Fatalf("%s: %v", when, err)
		}
		all := map[string]string{}
		for _, s := range run.Stacks {
			all[s.Name+" "+s.Region] = s.Plan.Digest()
		}
		return all
	}
	l.s.ClearLog()
	if diff := cmp.Diff(digests(l.s.Config()), digests(role)); diff != "" {
		t.Errorf("%s: the digests differ (-administrator +plan role):\n%s", when, diff)
	}
	isExpected := func(denial string) bool {
		return withheldLookup.MatchString(denial) || slices.ContainsFunc(withheld, func(action string) bool { return strings.Contains(denial, action) })
	}
	if denials := slices.DeleteFunc(l.s.Denials(), isExpected); len(denials) > 0 {
		t.Errorf("%s:\n%s", when, strings.Join(denials, "\n"))
	}
}

func planWithRole(t *testing.T, apps []entry) {
	tier.Require(t, tier.Full)
	l, documents := startLab(t), planRole(t)
	only := regexp.MustCompile(os.Getenv("CDKD_CORPUS_ONLY"))
	for _, e := range apps {
		if skipReason(e) != "" || !only.MatchString(e.Name) {
			continue
		}
		t.Run(e.Name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(retry.Faster(t.Context(), 100), 6*time.Minute)
			defer cancel()
			_, deploy, _ := l.setUp(t, ctx, e)
			role := l.s.RoleConfig(documents)
			l.comparePlans(t, ctx, "first plan", role, deploy)
			run, err := newEngine(t, l.s, nil).Deploy(ctx, deploy)
			if fault := unexpectedOutcome(run, err, result.Success); fault != "" {
				t.Fatalf("deploy: %s", fault)
			}
			tagAll(t, deploy.Selection.Assembly)
			l.comparePlans(t, ctx, "update", role, deploy)
		})
	}
}

func TestPlanRoleOfInitPlansExampleApps(t *testing.T) { planWithRole(t, bundledApps(t)) }

// Deploying every app again would double the time of the corpus tests.
func TestPlanRoleOfInitPlansCorpusApps(t *testing.T) {
	var sample []entry
	for i, e := range entries(t) {
		if i%8 == 0 || os.Getenv("CDKD_CORPUS_ONLY") != "" {
			sample = append(sample, e)
		}
	}
	planWithRole(t, sample)
}

// A plan reads a retained resource in full when the app declares it again, and reads an attribute
// that state lacks.
func TestPlanRoleOfInitPlansATakeBackAndNewReferences(t *testing.T) {
	tier.Require(t, tier.Full)
	const (
		role = `"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}},
"Vpc": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}}`
		retained = `,
"Bucket": {"Type": "AWS::S3::Bucket", "DeletionPolicy": "Retain", "Properties": {"BucketName": "uploads"}},
"Logs": {"Type": "AWS::Logs::LogGroup", "DeletionPolicy": "Retain", "Properties": {"LogGroupName": "audit"}},
"Queue": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain", "Properties": {"QueueName": "orders"}},
"Table": {"Type": "AWS::DynamoDB::Table", "DeletionPolicy": "Retain", "Properties": {"TableName": "orders", "BillingMode": "PAY_PER_REQUEST",
"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}},
"Setting": {"Type": "AWS::SSM::Parameter", "DeletionPolicy": "Retain", "Properties": {"Name": "setting", "Type": "String", "Value": "v"}}`
		added = `,
"Fn": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "named", "Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Runtime": "nodejs22.x",
"Handler": "index.h", "Code": {"ZipFile": "0"}, "Description": "{{resolve:ssm:setting}}",
"Environment": {"Variables": {"GROUP": {"Fn::GetAtt": ["Vpc", "DefaultSecurityGroup"]}, "ROLE": {"Fn::GetAtt": ["Role", "RoleId"]}}}}}`
	)
	l, ctx := startLab(t), retry.Faster(t.Context(), 100)
	l.clean(t, ctx)
	for _, resources := range []string{role + retained, role} {
		run, err := newEngine(t, l.s, nil).Deploy(ctx, appOf(t, `{"Resources": {`+resources+`}}`))
		if fault := unexpectedOutcome(run, err, result.Success); fault != "" {
			t.Fatalf("deploy: %s", fault)
		}
	}
	l.comparePlans(t, ctx, "take-back", l.s.RoleConfig(planRole(t)), appOf(t, `{"Resources": {`+role+retained+added+`}}`))
}

// State lacks a client's secret, and the role may not read it.
func TestPlanRoleOfInitPlansTheReadersOfAClientSecret(t *testing.T) {
	tier.Require(t, tier.Full)
	const deployed = `{"Resources": {
"Client": {"Type": "AWS::Cognito::UserPoolClient", "Properties": {"UserPoolId": "pool", "GenerateSecret": true}},
"Secret": {"Type": "AWS::SecretsManager::Secret", "Properties": {"Description": "old", "SecretString": {"Fn::GetAtt": ["Client", "ClientSecret"]}}},
"Setting": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::Sub": "key=${Client.ClientSecret}"}}}},
"Outputs": {"Key": {"Value": {"Fn::GetAtt": ["Client", "ClientSecret"]}}}}`
	l, ctx := startLab(t), retry.Faster(t.Context(), 100)
	l.clean(t, ctx)
	deploy := appOf(t, deployed)
	deploy.Router.ViaCloudControl = []string{"Client"} // the sandbox's Cloud Control knows only what it created
	run, err := newEngine(t, l.s, nil).Deploy(ctx, deploy)
	if fault := unexpectedOutcome(run, err, result.Success); fault != "" {
		t.Fatalf("deploy: %s", fault)
	}
	// AWS denies the read because its handler calls DescribeUserPoolClient, which the sandbox's does not.
	withoutRead, err := value.ParseObject([]byte(strings.Replace(value.JSON(planRole(t)[0]), `"cloudformation:GetResource",`, "", 1)))
	if err != nil {
		t.Fatal(err)
	}
	role := l.s.RoleConfig([]*value.Object{withoutRead})
	for name, edit := range map[string][2]string{
		"no change":         {"", ""},
		"another property":  {"old", "new"},
		"other text":        {"key=", "secret="},
		"a new reader":      {`"Setting"`, `"Other"`},
		"a replaced client": {`"pool"`, `"other"`},
	} {
		l.comparePlans(t, ctx, name, role, appOf(t, strings.Replace(deployed, edit[0], edit[1], 1)), "cloudformation:GetResource")
	}
}

// appOf writes the assembly of one stack, and returns the options that deploy it.
func appOf(t *testing.T, template string) engine.DeployOptions {
	const manifest = `{"version": "48.0.0", "artifacts": {"Shop": {"type": "aws:cloudformation:stack",
"environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Shop.json"}}}}`
	dir := t.TempDir()
	for name, text := range map[string]string{"manifest.json": manifest, "Shop.json": template} {
		err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644)
		if err != nil {
			t.Fatal(err)
		}
	}
	return engine.DeployOptions{Selection: engine.Selection{Assembly: dir, Selection: assembly.Selection{All: true}}, ResourceTimeout: time.Minute}
}
