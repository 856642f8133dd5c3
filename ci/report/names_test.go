package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// nestedRun returns a diff of Dev/Api and its nested stack Fulfilment. Both have a queue named Jobs.
func nestedRun(changes ...*plan.Change) *result.Run {
	const nested = "FulfilmentNestedStackFulfilmentNestedStackResource100983A4"
	queue := func(stack string) *plan.Change {
		return &plan.Change{LogicalID: "JobsDF1CC2D4", Type: "AWS::SQS::Queue", Path: stack + "/Jobs/Resource", Action: plan.Create}
	}
	run := accessRun(append(changes, queue("Dev/Api"),
		&plan.Change{LogicalID: nested, Type: "AWS::CloudFormation::Stack", Path: "Dev/Api/Fulfilment.NestedStack/Fulfilment.NestedStackResource", Action: plan.NoChange})...)
	run.Stacks[0].Plan.AddChild(nested, &plan.Plan{Stack: "Shop~" + nested, Region: "eu-west-1", Changes: []*plan.Change{queue("Dev/Api/Fulfilment")}})
	return run
}

func TestWarningNamesTheResourceOfItsOwnStack(t *testing.T) {
	const slow, old = "JobsDF1CC2D4 (AWS::SQS::Queue): it is slow", "the state is old"
	run := nestedRun()
	s := run.Stacks[0]
	nested := s.Plan.Children[0].Stack
	s.Warnings = []string{slow, old, "it reads " + nested + ".JobsDF1CC2D4 (AWS::SQS::Queue) twice"}
	s.WarningOrigins = []result.WarningOrigin{{Stack: nested, Text: slow}, {Stack: nested, Text: old}}
	wantParts(t, Text(run), ": Dev/Api/Fulfilment/Jobs (AWS::SQS::Queue): it is slow", ": Dev/Api/Fulfilment: the state is old", "it reads Dev/Api/Fulfilment/Jobs (AWS")
	if got := Text(run) + Concerns(run, 10)[0].Message; strings.Contains(got, "Dev/Api/Jobs (AWS::SQS::Queue): it") || !strings.HasSuffix(got, "Fulfilment/Jobs (AWS::SQS::Queue): it is slow") {
		t.Errorf("want only the nested queue:\n%s", got)
	}
	s.WarningOrigins = append(s.WarningOrigins, result.WarningOrigin{Stack: "Shop", Text: slow})
	wantParts(t, Text(run), "Dev/Api/Jobs (AWS::SQS::Queue): it is slow", "Fulfilment/Jobs (AWS::SQS::Queue): it is slow")
}

func TestGrantNamesTheResourceAndAnyAttributeButTheARN(t *testing.T) {
	const output = `{"Fn::GetAtt": ["FulfilmentNestedStackFulfilmentNestedStackResource100983A4", "Outputs.DevApiFulfilmentJobs892236B9`
	for resource, want := range map[string]string{
		`{"Fn::GetAtt": ["Orders", "Arn"]}`:       "Shop/Orders",
		`{"Fn::GetAtt": ["Orders", "StreamArn"]}`: "${Shop/Orders.StreamArn}",
		`{"Ref": "Orders"}`:                       "Shop/Orders.TableName",
		`"orders"`:                                "Shop/Orders.TableName",
		`{"Ref": "Topic"}`:                        "Shop/Topic",
		output + `Arn"]}`:                         "Dev/Api/Fulfilment/Jobs",
		output + `Ref"]}`:                         "Dev/Api/Fulfilment/Jobs.QueueUrl",
	} {
		run := nestedRun(accessChange("Orders", "AWS::DynamoDB::Table", `{}`, `{}`), created("Topic", "SNS::Topic", `{}`),
			created("Policy", "IAM::Policy", workerPolicy(allowing("x:Use", resource))))
		wantParts(t, Text(run), "+ x:Use on "+want+"\n")
	}
}
