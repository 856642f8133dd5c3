package graph

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/cfn/catalog"
)

func TestEveryDeleteOrderOfTheCatalogIsFollowedAndCited(t *testing.T) {
	inferred := map[string]int{}
	for later, entry := range catalog.All() {
		for _, rule := range entry.DeletedAfter {
			for _, sooner := range rule.Types {
				if rule.Citation == "" {
					inferred[later]++
				}
				got := Deletion([]string{"Later", "Sooner"}, map[string]Row{"Later": {Type: later}, "Sooner": {Type: sooner}})
				if d := cmp.Diff(Edges{"Later": {"Sooner"}}, got); d != "" {
					t.Errorf("%s after %s: %s", later, sooner, d)
				}
				got = Deletion([]string{"Sooner", "Later"}, map[string]Row{"Later": {Type: later, Dependencies: []string{"Sooner"}}, "Sooner": {Type: sooner}})
				if d := cmp.Diff(Edges{"Sooner": {"Later"}}, got); d != "" {
					t.Errorf("%s that depends on %s: %s", later, sooner, d)
				}
			}
		}
	}
	// These orders have no source on record. A new one needs a citation.
	want := map[string]int{"AWS::EC2::EIP": 1, "AWS::EC2::VPCGatewayAttachment": 11}
	if d := cmp.Diff(want, inferred); d != "" {
		t.Errorf("orders without a citation (-want +got):\n%s", d)
	}
}

func TestRouteWaitsForAServiceUnlessItUsesOnlyFargate(t *testing.T) {
	for properties, want := range map[string]bool{
		`{}`:                        true,
		`{"LaunchType": "EC2"}`:     true,
		`{"LaunchType": "FARGATE"}`: false,
		`{"CapacityProviderStrategy": [{"CapacityProvider": "FARGATE"}, {"CapacityProvider": "FARGATE_SPOT"}]}`: false,
		`{"CapacityProviderStrategy": [{"CapacityProvider": "FARGATE"}, {"CapacityProvider": "group"}]}`:        true,
	} {
		service, route := Row{Type: "AWS::ECS::Service", Properties: object(t, properties)}, Row{Type: "AWS::EC2::Route"}
		waits := Deletion([]string{"S", "R"}, map[string]Row{"S": service, "R": route})
		if waits.Reaches("R", "S") != want || Precedes(service, route) != want {
			t.Errorf("%s: got %v; want a wait: %t", properties, waits, want)
		}
	}
}

func TestGroupThatDependsOnItsRouteIsDeletedBetweenServiceAndRoute(t *testing.T) {
	got := Deletion([]string{"Route", "Group", "Service"}, map[string]Row{
		"Route":   {Type: "AWS::EC2::Route"},
		"Group":   {Type: "AWS::AutoScaling::AutoScalingGroup", Dependencies: []string{"Route"}},
		"Service": {Type: "AWS::ECS::Service", Dependencies: []string{"Group"}},
	})
	if d := cmp.Diff(Edges{"Route": {"Group", "Service"}, "Group": {"Service"}}, got); d != "" {
		t.Error(d)
	}
}
