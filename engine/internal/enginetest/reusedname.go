package enginetest

import (
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// ReusedNames holds test cases in which someone else reuses the name of a stack's resource. Each
// declares a resource named "old", and its Recreate function deletes that resource and creates
// another of the same name.
var ReusedNames = map[string]struct {
	Declared, Delete string
	Timed            bool // the service reports a creation time
	Recreate         func(*Stack)
}{
	"table": {`"AWS::DynamoDB::Table", "Properties": {"TableName": "old", "BillingMode": "PAY_PER_REQUEST", "Tags": TAGS,
		"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}`, "DeleteTable", true,
		func(s *Stack) {
			c := dynamodb.NewFromConfig(s.Config())
			_, _ = c.DeleteTable(s.T.Context(), &dynamodb.DeleteTableInput{TableName: new("old")})
			time.Sleep(time.Second) // creation times have a resolution of one second
			Must(c.CreateTable(s.T.Context(), &dynamodb.CreateTableInput{TableName: new("old"), BillingMode: types.BillingModePayPerRequest,
				AttributeDefinitions: []types.AttributeDefinition{{AttributeName: new("id"), AttributeType: "S"}},
				KeySchema:            []types.KeySchemaElement{{AttributeName: new("id"), KeyType: "HASH"}}}))
		}},
	"parameter": {`"AWS::SSM::Parameter", "Properties": {"Name": "old", "Type": "String", "Value": "ours"}`, "DeleteParameter", false,
		func(s *Stack) {
			c := ssm.NewFromConfig(s.Config())
			_, _ = c.DeleteParameter(s.T.Context(), &ssm.DeleteParameterInput{Name: new("old")})
			Must(c.PutParameter(s.T.Context(), &ssm.PutParameterInput{Name: new("old"), Type: "String", Value: new("theirs")}))
		}},
	"topic": {`"AWS::SNS::Topic", "Properties": {"TopicName": "old", "Tags": TAGS}`, "DeleteTopic", false,
		func(s *Stack) {
			c := sns.NewFromConfig(s.Config())
			in := &sns.CreateTopicInput{Name: new("old")}
			Must(c.DeleteTopic(s.T.Context(), &sns.DeleteTopicInput{TopicArn: Must(c.CreateTopic(s.T.Context(), in)).TopicArn}))
			Must(c.CreateTopic(s.T.Context(), in))
		}},
	"Cloud Control": {`"AWS::Athena::DataCatalog", "Properties": {"Name": "old", "Type": "GLUE", "Tags": TAGS}`, "DeleteResource", false,
		recreateInCloudControl("AWS::Athena::DataCatalog", map[string]any{"Name": "old", "Type": "GLUE"})},
	"Cloud Control, timed": {`"AWS::Athena::WorkGroup", "Properties": {"Name": "old"}`, "DeleteResource", true,
		recreateInCloudControl("AWS::Athena::WorkGroup", map[string]any{"Name": "old", "CreationTime": time.Now().Add(time.Hour).Format(time.RFC3339)})},
}

func recreateInCloudControl(typ string, model map[string]any) func(*Stack) {
	return func(s *Stack) {
		// Listing the resources makes the fake Cloud Control complete the requested operation.
		s.WorkGroups()
		s.CloudControl.Remove("us-east-1", typ, "old")
		Must(s.CloudControl.Put("us-east-1", typ, model))
	}
}

// NeedsMoto reports whether a declaration from [ReusedNames] needs the moto emulator to store its
// tags. Because moto starts slowly, behavior that all types share is tested with the types that do
// not need it.
func NeedsMoto(declared string) bool { return !strings.Contains(declared, "Athena") }

// StartReusedName deploys a resource and then changes its tags, which must not affect its ownership.
func StartReusedName(t *testing.T, declared string) *Stack {
	app := func(tags string) string {
		return `{"Resources": {"R": {"Type": ` + strings.Replace(declared, "TAGS", tags, 1) + `}}}`
	}
	s := StartStack(t, app(`[{"Key": "a", "Value": "1"}]`))
	if NeedsMoto(declared) {
		tier.Require(t, tier.Integration)
		_, s.Sandbox = NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	}
	s.Finish()
	s.Want(s.Process().Deploy(), result.Success)
	s.Write("Slow.template.json", app(`[{"Key": "b", "Value": "2"}]`))
	s.Process().Deploy()
	return s
}
