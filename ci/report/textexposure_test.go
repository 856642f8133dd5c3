package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

func TestAccessChangesFit80ColumnsAndLoseNoText(t *testing.T) {
	id := strings.Repeat("ApiPermission", 9)
	source := "arn:aws:execute-api:us-east-1:123456789012:${RestApi0C43BF4B}/${RestApiDeploymentStageprod3855DE66}/GET/orders"
	text := exposureText(&plan.Plan{Changes: []*plan.Change{{LogicalID: id, Type: "AWS::Lambda::Permission", Action: plan.Create,
		Desired: value.NewObject("Principal", "apigateway.amazonaws.com", "Action", "lambda:InvokeFunction", "SourceArn", source)}}})
	for line := range strings.SplitSeq(text, "\n") {
		if len(line) > 80 {
			t.Errorf("%d columns: %s", len(line), line)
		}
	}
	if joined := strings.Join(strings.Fields(text), ""); !strings.Contains(joined, source) || !strings.Contains(joined, id) {
		t.Errorf("want the whole condition and logical ID:\n%s", text)
	}
}
