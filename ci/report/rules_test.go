package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

func TestPlanShowsPolicyConditionsAndPropertiesButNoSecrets(t *testing.T) {
	create := func(id, resourceType, properties string) *plan.Change {
		desired, err := value.ParseObject([]byte(properties))
		if err != nil {
			t.Fatal(err)
		}
		return &plan.Change{LogicalID: id, Type: resourceType, Path: "Shop/" + id + "/Resource", Action: plan.Create, Desired: desired}
	}
	policy := func(condition string) string {
		return `{"PolicyDocument": {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "sqs:*", "Condition": ` + condition + `}]}}`
	}
	run := &result.Run{Command: "diff", ShowValues: []string{"Handler:Environment.Variables.LEVEL"}}
	run.Add(&result.Stack{Name: "Shop", Outcome: result.Success, Changed: true, Plan: &plan.Plan{Stack: "Shop", Changes: []*plan.Change{
		create("Open", "AWS::SQS::QueuePolicy", policy(`{"IpAddress": {"aws:SourceIp": ["10.0.0.0/8", "0.0.0.0/0"]}}`)),
		create("Closed", "AWS::SQS::QueuePolicy", policy(`{"StringLike": {"token.actions.githubusercontent.com:sub": "repo:other-org/*"}}`)),
		create("Skill", "AWS::Lambda::Permission", `{"Principal": "alexa", "Action": "lambda:InvokeFunction", "EventSourceToken": "hunter2"}`),
		create("Handler", "AWS::Lambda::Function", `{"MemorySize": 512, "Environment": {"Variables": {"LEVEL": "debug", "DB": "hunter2"}}}`),
		create("Web", "AWS::EC2::SecurityGroup", `{}`),
		{LogicalID: "Db", Type: "AWS::EC2::SecurityGroup", Path: "Shop/Db/Resource", PhysicalID: "sg-1", Action: plan.NoChange},
		create("Ingress", "AWS::EC2::SecurityGroupIngress", `{"GroupId": "sg-1", "SourceSecurityGroupId": {"Fn::GetAtt": ["Web", "GroupId"]}, "IpProtocol": "-1"}`),
	}}})
	for name, text := range map[string]string{"comment": Markdown(run), "summary": StepSummary(run), "log": Text(run)} {
		want := []string{"repo:other-org/*", "0.0.0.0/0", "Shop/Web", "Shop/Db"}
		if name != "log" {
			want = append(want, "`Shop/Open` allows **public access**", "+ MemorySize: 512", `"debug"`)
		}
		for _, w := range want {
			if !strings.Contains(text, w) {
				t.Errorf("the %s lacks %q:\n%s", name, w, text)
			}
		}
		if strings.Contains(text, "hunter2") || strings.Count(text, "**public access**") > 1 {
			t.Errorf("the %s shows the secret or mentions public access more than once:\n%s", name, text)
		}
	}
}
