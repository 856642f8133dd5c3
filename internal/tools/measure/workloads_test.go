package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/sandbox"
)

// This file has the inputs of the commands that work on many stacks, environments or objects.

func mustSucceed(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func manifestOf(artifacts []string) string {
	return `{"version": "48.0.0", "artifacts": {` + strings.Join(artifacts, ",") + `}}`
}

// The ways to read the output of another stack, whose name is the argument.
const (
	strongReference = `{"Fn::ImportValue": %s}`
	weakReference   = `{"Fn::GetStackOutput": {"StackName": %s, "OutputName": "Name"}}`
)

// writeTiers writes an app in which each stack after the first tier reads an output of the tier before it.
func writeTiers(tb testing.TB, dir, reference string, tiers ...int) {
	files := map[string]string{}
	var artifacts []string
	for tier, stacks := range tiers {
		label, producer := `"first"`, ""
		if tier > 0 {
			producer = fmt.Sprintf(`"Tier%dStack0"`, tier-1)
			label = fmt.Sprintf(reference, producer)
		}
		for i := range stacks {
			name := fmt.Sprintf("Tier%dStack%d", tier, i)
			artifacts = append(artifacts, fmt.Sprintf(stackArtifact, name, producer))
			files[name+".template.json"] = fmt.Sprintf(`{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}, "Topic": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": %s}}},
				"Outputs": {"Name": {"Value": {"Fn::GetAtt": ["Queue", "QueueName"]}, "Export": {"Name": %q}}}}`, label, name)
		}
	}
	files["manifest.json"] = manifestOf(artifacts)
	mustSucceed(tb, layOut(dir, files))
}

// putState gives a stack the state that a deploy of a template would write.
func (g *testbed) putState(tb testing.TB, stack, template string) {
	body, err := recordOf(tb.Context(), template)
	mustSucceed(tb, err)
	text := strings.NewReplacer(`"Web"`, `"`+stack+`"`, `"Web `, `"`+stack+` `, `"id-`, `"id-`+stack, `"arn-`, `"arn-`+stack).Replace(string(body))
	g.aws.S3.PutObject(bucket, "cdkd/"+stack+"/us-east-1/state.json", []byte(text))
}

// writePullRequest writes the assemblies head and base of an app whose environments are deployed as in base. The
// pull request changes every function. It returns the selection of each environment's job.
func (g *testbed) writePullRequest(tb testing.TB, environments, stacks, resources int) (jobs []string) {
	var all []assembly.Environment
	app := mesh{resources: resources}
	for e := range environments {
		name, files := fmt.Sprint("env", e), map[string]string{}
		var artifacts []string
		for i := range stacks {
			stack, earlier := fmt.Sprintf("Env%dStack%d", e, i), ""
			if i > 0 {
				earlier = fmt.Sprintf(`"Env%dStack%d"`, e, i-1)
			}
			artifacts = append(artifacts, fmt.Sprintf(stackArtifact, stack, earlier))
			files["base/"+name+"/"+stack+".template.json"], files["head/"+name+"/"+stack+".template.json"] = app.template("old"), app.template("new")
			g.putState(tb, stack, app.template("old"))
		}
		files["base/"+name+"/manifest.json"], files["head/"+name+"/manifest.json"] = manifestOf(artifacts), manifestOf(artifacts)
		mustSucceed(tb, layOut(g.dir, files))
		all, jobs = append(all, assembly.Environment{Name: name, Region: "us-east-1"}), append(jobs, name+"/**")
	}
	for _, dir := range []string{"base", "head"} {
		mustSucceed(tb, assembly.WriteEnvironments(filepath.Join(g.dir, dir), all))
	}
	return jobs
}

// A site is an app whose stack Site has a new BucketDeployment to a prefix with the objects of users.
type site struct {
	objects     int
	randomNames bool   // instead of numbers
	filters     string // the properties Exclude and Include, each with a comma after it
	otherStacks int
}

// write writes the assembly to the folder app.
func (s site) write(tb testing.TB, g *testbed) {
	g.aws.S3.AddBucket("site", "us-east-1", "")
	for i := range s.objects {
		name := fmt.Sprint(i)
		if s.randomNames {
			name = hashOf([]byte(name))[:32]
		}
		g.aws.S3.PutObject("site", "www/uploads/"+name+"/photo.jpg", []byte("photo"))
	}
	handler, err := lambda.NewFromConfig(g.aws.Config()).CreateFunction(tb.Context(), &lambda.CreateFunctionInput{
		FunctionName: new("handler"), Role: new("arn:aws:iam::123456789012:role/handler"), Runtime: "nodejs22.x", Handler: new("index.handler"),
		Code: &lambdatypes.FunctionCode{ZipFile: []byte("code")},
	})
	mustSucceed(tb, err)
	g.aws.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
		return nil, sandbox.Respond(ctx, event, nil)
	})
	dir := filepath.Join(g.dir, "app")
	mustSucceed(tb, fleet{stacks: s.otherStacks}.write(dir))
	artifacts := []string{fmt.Sprintf(stackArtifact, "Site", "")}
	for i := range s.otherStacks {
		artifacts = append(artifacts, fmt.Sprintf(stackArtifact, fmt.Sprint("Stack", i), ""))
	}
	template := fmt.Sprintf(`{"Resources": {"Files": {"Type": "Custom::CDKBucketDeployment", "Properties": {%s
		"ServiceToken": %q, "DestinationBucketName": "site", "DestinationBucketKeyPrefix": "www"}}}}`, s.filters, *handler.FunctionArn)
	mustSucceed(tb, layOut(dir, map[string]string{"manifest.json": manifestOf(artifacts), "Site.template.json": template}))
}

// readBackAs makes Cloud Control answer reads with the properties that an assembly declares.
func (g *testbed) readBackAs(tb testing.TB, dir string) {
	models, err := declaredModels(dir)
	mustSucceed(tb, err)
	g.models.Store(&models)
}
