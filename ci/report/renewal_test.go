package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
)

func TestRenewedCaptureNamesItsCause(t *testing.T) {
	parameter := plan.CapturedValue{LogicalID: "Api", Property: "Policy"}
	function := plan.CapturedValue{LogicalID: "Get", Property: "Integration", Source: plan.Reference{LogicalID: "Fn", Attribute: "Arn"}, Unknown: true}
	for want, renewal := range map[string]plan.Renewal{
		"renewed because a value changes in the Policy of Shop/Api":            {Values: []plan.CapturedValue{function, parameter}},
		"renewed if the ARN of Shop/Fn changes in the Integration of Shop/Get": {Values: []plan.CapturedValue{function}},
		"renewed because an earlier run changed what it captured":              {Overdue: true},
	} {
		run := accessRun(&plan.Change{LogicalID: "Deployment", Type: "AWS::ApiGateway::Deployment", PhysicalID: "d1", Action: renewal.Action(), Renewal: renewal})
		for _, got := range []string{Text(run), terminal.Text(run), Markdown(run)} {
			plain := strings.Join(strings.Fields(strings.ReplaceAll(got, "`", "")), " ")
			if !strings.Contains(plain, want) || !strings.Contains(plain, "new revision") {
				t.Errorf("want a new revision and %q:\n%s", want, got)
			}
		}
	}
}
