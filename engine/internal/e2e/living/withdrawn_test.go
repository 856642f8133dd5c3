package living_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A load balancer listed this attribute, and later did not (cdkd issue 4144).
func TestAttributeThatAWSStopsListingIsNotDrift(t *testing.T) {
	t.Parallel()
	const (
		declared = `{"Key": "declared", "Value": "true"}`
		listed   = `{"Key": "ddos_protection.syn_cookie.mode", "Value": "reactive"}`
	)
	for _, typ := range []string{"LoadBalancer", "TargetGroup", "Listener"} {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			a := newAccount(t, sandbox.None)
			list := func(entries ...string) string {
				return `"` + typ + `Attributes": [` + strings.Join(entries, ", ") + `]`
			}
			properties := list(declared)
			if typ == "Listener" {
				properties += `, "LoadBalancerArn": "arn:aws:elasticloadbalancing:us-east-1:123456789012:loadbalancer/app/web/1", "DefaultActions": ` + forward(blue)
			}
			a.deployIt("ElasticLoadBalancingV2::"+typ, properties, list(declared, listed))

			a.change("It", "{"+list(declared)+"}")
			if text := (report.TextOptions{}).DriftReport(a.drift(detect, 0)); !strings.Contains(text, "syn_cookie.mode (no longer in AWS)") {
				t.Errorf("the report does not list the attribute:\n%s", text)
			}
			a.wantQuiet()

			for _, drifted := range []string{list(declared, strings.Replace(listed, "reactive", "proactive", 1)), list(listed)} {
				a.change("It", "{"+drifted+"}")
				a.wantDrift("It." + typ + "Attributes")
			}
		})
	}
}

func TestMissingUndeclaredTagIsStillDrift(t *testing.T) {
	t.Parallel()
	a := newAccount(t, sandbox.None)
	const team = `{"Key": "team", "Value": "a"}`
	a.deployIt("ElasticLoadBalancingV2::LoadBalancer", `"Tags": [`+team+`]`, `"Tags": [`+team+`, {"Key": "cost", "Value": "b"}]`)
	a.change("It", `{"Tags": [`+team+`]}`)
	a.wantDrift("It.Tags")
}

// DescribeTable briefly returns -1 for a limit that was removed (cdkd issue 7690).
func TestRemovedOnDemandLimitIsNotDrift(t *testing.T) {
	t.Parallel()
	for typ, tt := range map[string]struct{ declared, property string }{
		"Table":       {table, "OnDemandThroughput"},
		"GlobalTable": {table + `, "Replicas": [{"Region": "us-east-1"}]`, "WriteOnDemandThroughputSettings"},
	} {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			a := newAccount(t, sandbox.None)
			a.deployIt("DynamoDB::"+typ, tt.declared+", "+onDemand, `"`+tt.property+`": {"MaxWriteRequestUnits": -1}`)
			a.change("It", `{"`+tt.property+`": null}`)
			a.wantDrift()
			a.change("It", `{"`+tt.property+`": {"MaxWriteRequestUnits": 5}}`)
			a.wantDrift("It." + tt.property)
		})
	}
}
