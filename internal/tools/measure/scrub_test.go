package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/internal/sandbox"
)

// BenchmarkScrub checks a stack of custom resources that return 30 fields and a secret each, with all the
// versions that its first deploy wrote. It reports their size, because a scrub has to read them all.
func BenchmarkScrub(b *testing.B) {
	for _, n := range []int{25, 250} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			e, deploy, _, aws := largeSandbox(b)
			client := s3.NewFromConfig(aws.Config())
			declareCustomResources(b, aws, deploy.Assembly, n)
			_, err := client.PutBucketVersioning(b.Context(), &s3.PutBucketVersioningInput{
				Bucket: new(bucket), VersioningConfiguration: &s3types.VersioningConfiguration{Status: "Enabled"},
			})
			if err != nil {
				b.Fatal(err)
			}
			check(b)(e.Deploy(b.Context(), deploy))
			for b.Loop() {
				done, err := e.Scrub(b.Context(), engine.ScrubOptions{Selection: deploy.Selection, DryRun: true})
				if err != nil || done[0].Err != nil || !done[0].Clean() {
					b.Fatalf("%v %+v; want nothing found", err, done)
				}
			}
			listed, err := client.ListObjectVersions(b.Context(), &s3.ListObjectVersionsInput{Bucket: new(bucket)})
			if err != nil {
				b.Fatal(err)
			}
			var size int64
			for _, v := range listed.Versions {
				size += *v.Size
			}
			b.ReportMetric(float64(size)/1e6, "MB-stored")
		})
	}
}

func declareCustomResources(b *testing.B, aws *sandbox.Sandbox, dir string, n int) {
	created, err := lambda.NewFromConfig(aws.Config()).CreateFunction(b.Context(), &lambda.CreateFunctionInput{
		FunctionName: new("handler"), Role: new("arn:aws:iam::123456789012:role/handler"), Runtime: "nodejs22.x", Handler: new("index.handler"),
		Code: &lambdatypes.FunctionCode{ZipFile: []byte("code")},
	})
	if err != nil {
		b.Fatal(err)
	}
	aws.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
		data := map[string]string{"ClientSecret": fmt.Sprint("secret-of-", event["LogicalResourceId"], "-1234")}
		for i := range 30 {
			data[fmt.Sprint("Field", i)] = fmt.Sprint("value ", i, " of ", event["LogicalResourceId"])
		}
		return nil, sandbox.Respond(ctx, event, map[string]any{"Data": data})
	})
	var resources []string
	for i := range n {
		resources = append(resources, fmt.Sprintf(`"Client%d": {"Type": "Custom::Client", "Properties": {"ServiceToken": %q}}`, i, *created.FunctionArn))
	}
	for name, text := range map[string]string{
		"manifest.json": `{"version": "48.0.0", "artifacts": {"App": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "App.json"}}}}`,
		"App.json":      `{"Resources": {` + strings.Join(resources, ",") + `}}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			b.Fatal(err)
		}
	}
}
