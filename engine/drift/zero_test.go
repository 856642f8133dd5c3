package drift_test

import (
	"testing"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// For example, ReservedConcurrentExecutions of 0 differs from leaving the property unset, but
// DelaySeconds of 0 does not.
func TestZeroValueIsDriftOnlyIfItChangesBehavior(t *testing.T) {
	for _, c := range []struct {
		typ, a, b string
		differ    bool
	}{
		{"Lambda::Function", `{}`, `{"ReservedConcurrentExecutions": 0}`, true},
		{"Lambda::Function", `{}`, `{"Environment": {"Variables": {"DEBUG": ""}}}`, true},
		{"Lambda::EventSourceMapping", `{}`, `{"Enabled": false}`, true},
		{"ApiGatewayV2::Stage", `{}`, `{"DefaultRouteSettings": {"ThrottlingRateLimit": 0}}`, true},
		{"Lambda::Function", `{}`, `{"Description": "", "Layers": [], "Environment": {"Variables": {}}}`, false},
		{"SQS::Queue", `{}`, `{"DelaySeconds": 0}`, false},
	} {
		for _, pair := range [][2]string{{c.a, c.b}, {c.b, c.a}} {
			baseline, _ := value.ParseObject([]byte(pair[0]))
			live, _ := value.ParseObject([]byte(pair[1]))
			got := drift.Compare(&state.Resource{ResourceType: "AWS::" + c.typ, Observed: baseline}, live).Differences
			if (len(got) > 0) != c.differ {
				t.Errorf("%s from %s to %s: %v", c.typ, pair[0], pair[1], got)
			}
		}
	}
}
