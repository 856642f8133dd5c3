package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

func TestPlanShowsWhetherARemovedPropertyIsKeptOrReset(t *testing.T) {
	for _, c := range []struct{ typ, by, property, old, text, diff string }{
		{"RDS::DBInstance", state.BySDK, "BackupRetentionPeriod", "35", "# BackupRetentionPeriod: stays 35", "# BackupRetentionPeriod: stays 35"},
		{"RDS::DBCluster", state.BySDK, "BackupRetentionPeriod", "35", "BackupRetentionPeriod: 35 → 1 (default)", "+ BackupRetentionPeriod: 1 (default)"},
		{"RDS::DBCluster", state.ByCloudControl, "BackupRetentionPeriod", "35", "- BackupRetentionPeriod: 35\n0 to create", "- BackupRetentionPeriod: 35"},
		{"Logs::LogGroup", state.BySDK, "RetentionInDays", "7", "# RetentionInDays: (cleared)", "- RetentionInDays: 7\n# RetentionInDays: (cleared)"},
		{"ECS::Service", state.BySDK, "DeploymentConfiguration", `{"MaximumPercent": 150}`, ".MaximumPercent: stays 150", ".MaximumPercent: stays 150"},
		{"ElasticLoadBalancingV2::LoadBalancer", state.BySDK, "LoadBalancerAttributes", `[{"Key": "deletion_protection.enabled", "Value": "true"}]`,
			`LoadBalancerAttributes.deletion_protection.enabled: stays "true"`, `# LoadBalancerAttributes.deletion_protection.enabled: stays "true"`},
	} {
		old, _ := value.Parse([]byte(c.old))
		change := &plan.Change{
			Type: "AWS::" + c.typ, Action: plan.Update, Route: plan.Route{ProvisionedBy: c.by},
			Properties: []plan.PropertyChange{{Path: c.property, Old: old, HasOld: true}},
		}
		if got := Text(diffRunOf(change)); !strings.Contains(got, c.text) {
			t.Errorf("%s: want %q in\n%s", c.typ, c.text, got)
		}
		if got := diffOfChange(change); !strings.HasSuffix(got, c.diff+"\n") {
			t.Errorf("%s: want %q at the end of\n%s", c.typ, c.diff, got)
		}
	}
}

func TestPlanShowsWhetherRemovedLoadBalancerAttributesAreKeptOrReset(t *testing.T) {
	const old = `[{"Key": "deletion_protection.enabled", "Value": "true"}, {"Key": "access_logs.s3.bucket", "Value": "logs"},
		{"Key": "load_balancing.cross_zone.enabled", "Value": "true"}, {"Key": "client_keep_alive.seconds", "Value": "90"}]`
	render := func(new string) string {
		p := plan.PropertyChange{Path: "LoadBalancerAttributes", HasOld: true, HasNew: true}
		p.Old, _ = value.Parse([]byte(old))
		p.New, _ = value.Parse([]byte(new))
		return diffOfChange(&plan.Change{
			Type: "AWS::ElasticLoadBalancingV2::LoadBalancer", Action: plan.Update, Route: plan.Route{ProvisionedBy: state.BySDK},
			Desired: value.NewObject("Type", "network"), Properties: []plan.PropertyChange{p},
		})
	}
	const want = `
# LoadBalancerAttributes.deletion_protection.enabled: stays "true"
# LoadBalancerAttributes.access_logs.s3.bucket: stays "logs"
+ LoadBalancerAttributes.load_balancing.cross_zone.enabled: "false" (default)
`
	if got := render(`[{"Key": "client_keep_alive.seconds", "Value": "90"}]`); !strings.HasSuffix(got, want) {
		t.Errorf("want %s at the end of\n%s", want, got)
	}
	if got := render(`[{"Key": {"Ref": "Unknown"}, "Value": "90"}]`); strings.Contains(got, "stays") {
		t.Errorf("want no attribute shown as kept, because the unresolved key may match any old key:\n%s", got)
	}
}
