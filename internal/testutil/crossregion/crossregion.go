// Package crossregion imitates the custom resources through which the CDK passes a strong reference to
// another region. It follows cross-region-ssm-writer-handler and cross-region-ssm-reader-handler of
// aws-cdk-lib 2.276, but does not tag the parameters. The acceptance tests run the real handlers.
package crossregion

import (
	"context"
	"encoding/json"
	"errors"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

// ConsumerRegion is the region of the reader's stack.
const ConsumerRegion = "eu-west-1"

// Both resources share a function, because the built-in emulator has Lambda in only one region.
const (
	function = "cross-region"
	token    = "arn:aws:lambda:us-east-1:123456789012:function:" + function
)

// Writer returns the producer's resource. exports maps the names of SSM parameters to expressions.
func Writer(exports *value.Object) *value.Object {
	return resource("Writer", value.NewObject("region", ConsumerRegion, "exports", exports))
}

// Reader returns the consumer's resource, which has an attribute for each of the SSM parameters.
func Reader(stack string, names ...string) *value.Object {
	imports := value.NewObject()
	for _, name := range names {
		imports.Set(name, "{{resolve:ssm:"+name+"}}")
	}
	return resource("Reader", value.NewObject("region", ConsumerRegion, "prefix", stack, "imports", imports))
}

func resource(kind string, properties *value.Object) *value.Object {
	return value.NewObject("Type", "Custom::CrossRegionExport"+kind, "Properties", value.NewObject("ServiceToken", token, kind+"Props", properties))
}

// Install creates the handler of both resources in a sandbox.
func Install(t testing.TB, cloud *sandbox.Sandbox) {
	t.Helper()
	_, err := lambda.NewFromConfig(cloud.Config()).CreateFunction(t.Context(), &lambda.CreateFunctionInput{
		FunctionName: new(function), Role: new("arn:aws:iam::123456789012:role/handler"), Runtime: types.RuntimeNodejs22x,
		Handler: new("index.handler"), Code: &types.FunctionCode{ZipFile: []byte("zip")},
	})
	if err != nil {
		t.Fatal(err)
	}
	parameters := ssm.NewFromConfig(cloud.Config(), func(o *ssm.Options) { o.Region = ConsumerRegion })
	cloud.Handle(function, func(ctx context.Context, event map[string]any) (any, error) {
		var r request
		text, err := json.Marshal(event)
		if err = errors.Join(err, json.Unmarshal(text, &r)); err != nil {
			return nil, err
		}
		if err := r.write(ctx, parameters); err != nil {
			return nil, err
		}
		answer := map[string]any{}
		if imports := r.ResourceProperties.ReaderProps.Imports; imports != nil {
			answer["Data"] = imports
		}
		return nil, sandbox.Respond(ctx, event, answer)
	})
}

type request struct {
	RequestType                               string
	ResourceProperties, OldResourceProperties struct {
		WriterProps struct{ Exports map[string]string }
		ReaderProps struct{ Imports map[string]string }
	}
}

// write deletes the parameters that the writer no longer has, and puts those with new names.
func (r request) write(ctx context.Context, parameters *ssm.Client) (err error) {
	before, after := r.OldResourceProperties.WriterProps.Exports, r.ResourceProperties.WriterProps.Exports
	if r.RequestType == "Delete" {
		before, after = after, nil
	}
	for name := range before {
		if after[name] == "" && err == nil {
			_, err = parameters.DeleteParameters(ctx, &ssm.DeleteParametersInput{Names: []string{name}})
		}
	}
	for name, text := range after {
		if before[name] == "" && err == nil {
			_, err = parameters.PutParameter(ctx, &ssm.PutParameterInput{Name: &name, Value: &text, Type: "String", Overwrite: new(true)})
		}
	}
	return err
}
