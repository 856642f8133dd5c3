package commands_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// numbered formats an item for each number below n, and joins the items with commas.
func numbered(n int, format string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(items, ", ")
}

// readsOfData counts the requests that can serve to find a value of stack Data.
func readsOfData(log []sandbox.Request) int {
	return len(slices.DeleteFunc(log, func(r sandbox.Request) bool {
		return r.Service != "cloudformation" && r.Action != "ListObjectsV2" && !strings.Contains(r.Resource, "/Data/")
	}))
}

func TestRequestsDoNotGrowWithReferencesToAnotherStack(t *testing.T) {
	t.Parallel()
	data := declare("S") + `}, "Outputs": {` + numbered(12, `"O%d": {"Value": "v%[1]d", "Export": {"Name": "e%[1]d"}}`)
	for kind, reference := range map[string]string{
		"output": `{"Fn::GetStackOutput": {"StackName": "Data", "OutputName": "O%d"}}`,
		"export": `{"Fn::ImportValue": "e%d"}`,
	} {
		for _, producer := range []string{"in state", "in CloudFormation", "unreadable"} {
			t.Run(kind+" "+producer, func(t *testing.T) {
				t.Parallel()
				reads := func(references int) (plan, deploy int) {
					r := &refactoring{MultiStack: enginetest.NewMultiStack(t)}
					user := enginetest.UserOf(`{"Fn::Join": ["", [` + numbered(references, reference) + `]]}`)
					web := revision{"Web": user + ", " + enginetest.NestedStack("N", "Web~N.json"), "Web~N": user}
					exitCode := 0
					switch producer {
					case "in state":
						r.deploy(revision{"Data": data}, nil, 0)
					case "in CloudFormation":
						enginetest.Must(cloudformation.NewFromConfig(r.AWS.Config()).CreateStack(t.Context(), &cloudformation.CreateStackInput{
							StackName: new("Data"), TemplateBody: new(`{"Resources": {` + data + `}}`),
						}))
					default:
						r.AWS.AddFault(sandbox.Fault{Service: "cloudformation", Status: 403, Code: "AccessDenied"})
						exitCode = 1
					}
					r.AWS.ClearLog()
					wantRun(t, r.diff(web, nil), result.Success)
					plan = readsOfData(r.AWS.Log())
					r.deploy(web, nil, exitCode)
					return plan, readsOfData(r.AWS.Log()) - plan
				}
				wantPlan, wantDeploy := reads(1)
				if plan, deploy := reads(12); plan != wantPlan || deploy != wantDeploy {
					t.Errorf("12 references take %d reads to plan and %d to deploy, want %d and %d as for one", plan, deploy, wantPlan, wantDeploy)
				}
			})
		}
	}
}

func TestPlanKnowsTheValueOfANewReferenceToAnExistingResource(t *testing.T) {
	t.Parallel()
	const queue = `"Q": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "old"}}`
	weak := revision{"Data": sharedQueue("Q", "old"), "Web<Data": enginetest.UserOf(readURL)}
	strong := revision{
		"Data":     queue + `}, "Outputs": {"Exported": {"Value": {"Ref": "Q"}, "Export": {"Name": "Data:Url"}}`,
		"Web<Data": enginetest.UserOf(`{"Fn::ImportValue": "Data:Url"}`),
	}
	for name, apps := range map[string][2]revision{"export": {weak, strong}, "output": {strong, weak}} {
		t.Run(name, func(t *testing.T) {
			run := newRefactoring(t, apps[0]).diff(apps[1], nil)
			web := run.Stacks[slices.IndexFunc(run.Stacks, func(s *result.Stack) bool { return s.Name == "Web" })]
			if web.Outcome != result.NoChange {
				t.Errorf("the plan of %s ends with %s, want no change: %s", web.Name, web.Outcome, messagesOf(run))
			}
		})
	}
}
