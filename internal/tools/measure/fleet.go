package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/internal/sandbox"
)

// A fleet is an app of independent stacks with two resources each.
type fleet struct {
	stacks   int
	noOutput bool
	// others is the number of unrelated stacks, with 60 resources each, to put in the same state
	// bucket.
	others int
}

var crowdedBucket = []runSpec{
	{name: "4 stacks, first deploy", command: "deploy", app: fleet{stacks: 4}, unlisted: true},
	{name: "4 stacks beside 300 others, remove an output", command: "deploy", app: fleet{stacks: 4, noOutput: true, others: 300}},
	{name: "4 stacks beside 300 others, add an output", command: "deploy", app: fleet{stacks: 4}, unlisted: true},
	{name: "4 stacks beside 300 others, destroy", command: "destroy", app: fleet{stacks: 4}},
}

func (fleet) stack() string { return "*" }

func (fleet) upstream() sandbox.Upstream { return sandbox.Kumo }

func (f fleet) write(dir string) error {
	outputs := `"Url": {"Value": {"Ref": "Queue"}}`
	if f.noOutput {
		outputs = ""
	}
	files := map[string]string{}
	var artifacts []string
	for i := range f.stacks {
		name := fmt.Sprint("Stack", i)
		artifacts = append(artifacts, fmt.Sprintf(stackArtifact, name, ""))
		files[name+".template.json"] = `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}, "Topic": {"Type": "AWS::SNS::Topic"}}, "Outputs": {` + outputs + `}}`
	}
	files["manifest.json"] = `{"version": "48.0.0", "artifacts": {` + strings.Join(artifacts, ",") + `}}`
	return layOut(dir, files)
}

func (f fleet) addOthers(ctx context.Context, aws *sandbox.Sandbox) error {
	body, err := recordOf(ctx, mesh{resources: 60}.template("old"))
	if err != nil {
		return err
	}
	for i := range f.others {
		name := fmt.Sprint("Other", i)
		aws.S3.PutObject(bucket, "cdkd/"+name+"/us-east-1/state.json", []byte(strings.ReplaceAll(string(body), `"Web"`, `"`+name+`"`)))
	}
	return nil
}
