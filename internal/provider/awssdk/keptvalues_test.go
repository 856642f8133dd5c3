package awssdk

import (
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

func TestPlanShowsTheValuesThatAPIGatewayKeeps(t *testing.T) {
	for _, c := range []struct {
		typ, property, before, after string
		kept                         bool
	}{
		{"Stage", "AccessLogSetting", `{"DestinationArn": "g", "Format": "f"}`, `{"DestinationArn": "g"}`, true},
		{"Stage", "AccessLogSetting", `{"DestinationArn": "g", "Format": "f"}`, "null", false},
		{"Stage", "DeploymentId", `"d"`, "null", true},
		{"Authorizer", "AuthorizerUri", `"u"`, "null", true},
	} {
		values := object(t, `{"old": `+c.before+`, "new": `+c.after+`}`)
		change := plan.Change{Action: plan.Update, Type: "AWS::ApiGateway::" + c.typ, Route: plan.Route{ProvisionedBy: state.BySDK}}
		removals := change.Removals(plan.PropertyChange{Path: c.property, HasOld: true, Old: values.Value("old"), New: values.Value("new")})
		if len(removals) != 1 || removals[0].Kept != c.kept {
			t.Errorf("%s becomes %s: got %+v, want one removal with Kept %t", c.property, c.after, removals, c.kept)
		}
	}
}
