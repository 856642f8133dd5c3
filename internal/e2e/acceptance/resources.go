package acceptance

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
)

// Resources lists the account's resources of the app's types, in both regions,
// as sorted "kind name" lines. State and asset buckets are omitted.
func (a Account) Resources() []string {
	t := a.t
	t.Helper()
	var all []string
	add := func(kind, name string) { all = append(all, kind+" "+name) }
	for _, name := range a.S3.Buckets() {
		if !strings.HasPrefix(name, "cdk") {
			add("bucket", name)
		}
	}
	for _, r := range a.CloudControl.Resources() {
		add(r.TypeName, r.Identifier)
	}
	for _, r := range list(t, iam.NewFromConfig(a.Config()).ListRoles).Roles {
		add("role", *r.RoleName)
	}
	for _, region := range []string{Region, EdgeRegion} {
		config := a.In(region)
		for _, name := range list(t, dynamodb.NewFromConfig(config).ListTables).TableNames {
			add("table", name)
		}
		for _, url := range list(t, sqs.NewFromConfig(config).ListQueues).QueueUrls {
			add("queue", url[strings.LastIndex(url, "/")+1:])
		}
		for _, r := range list(t, sns.NewFromConfig(config).ListTopics).Topics {
			add("topic", *r.TopicArn)
		}
		for _, r := range list(t, lambda.NewFromConfig(config).ListFunctions).Functions {
			add("function", *r.FunctionName)
		}
		for _, r := range list(t, lambda.NewFromConfig(config).ListLayers).Layers {
			add("layer", *r.LayerName)
		}
		for _, r := range list(t, ssm.NewFromConfig(config).DescribeParameters).Parameters {
			add("parameter", *r.Name)
		}
		for _, r := range list(t, cloudwatchlogs.NewFromConfig(config).DescribeLogGroups).LogGroups {
			add("log-group", *r.LogGroupName)
		}
		for _, r := range list(t, apigatewayv2.NewFromConfig(config).GetApis).Items {
			add("api", *r.ApiId)
		}
	}
	slices.Sort(all)
	return all
}

func list[In, Out, Option any](t testing.TB, call func(context.Context, *In, ...Option) (Out, error)) Out {
	t.Helper()
	out, err := call(t.Context(), new(In))
	check(t, err)
	return out
}
