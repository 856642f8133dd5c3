package drift_test

import (
	"fmt"
	"testing"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

func TestReorderedListIsDriftOnlyForOrderSensitiveProperties(t *testing.T) {
	for _, c := range []struct {
		typ, properties string
		matters         bool
	}{
		{"ECS::TaskDefinition", `{"ContainerDefinitions": [{"Name": "n", "Command": %s}]}`, true},
		{"ECS::TaskDefinition", `{"ContainerDefinitions": [{"Name": "n", "EntryPoint": %s}]}`, true},
		{"ECS::TaskDefinition", `{"ContainerDefinitions": [{"Name": "n", "HealthCheck": {"Command": %s}}]}`, true},
		{"ECS::TaskDefinition", `{"ContainerDefinitions": [{"Name": "n", "DnsServers": %s}]}`, true},
		{"Batch::JobDefinition", `{"ContainerProperties": {"Command": %s}}`, true},
		{"Lambda::Function", `{"ImageConfig": {"Command": %s}}`, true},
		{"Lambda::Function", `{"Layers": %s}`, true},
		{"AppSync::Resolver", `{"PipelineConfig": {"Functions": %s}}`, true},
		{"AutoScaling::AutoScalingGroup", `{"TerminationPolicies": %s}`, true},
		{"Lambda::Function", `{"VpcConfig": {"SubnetIds": %s}}`, false},
		{"CloudWatch::Alarm", `{"AlarmActions": %s}`, false},
	} {
		declared, _ := value.ParseObject(fmt.Appendf(nil, c.properties, `["a", "b"]`))
		swapped, _ := value.ParseObject(fmt.Appendf(nil, c.properties, `["b", "a"]`))
		for _, baseline := range []*value.Object{nil, declared} {
			row := &state.Resource{ResourceType: "AWS::" + c.typ, Properties: declared, Observed: baseline}
			if got := drift.Compare(row, swapped).Differences; (got != nil) != c.matters || drift.Compare(row, declared).Differences != nil {
				t.Errorf("%v, baseline %t: %v", c, baseline != nil, got)
			}
		}
	}
}

func TestEscapedSlashInAPIGatewayBinaryMediaTypeIsNotDrift(t *testing.T) {
	row := &state.Resource{ResourceType: "AWS::ApiGateway::RestApi", Properties: value.NewObject("BinaryMediaTypes", []any{"*~1*"})}
	if got := drift.Compare(row, value.NewObject("BinaryMediaTypes", []any{"*/*"})).Differences; got != nil {
		t.Error(got)
	}
}
