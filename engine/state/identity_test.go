package state

import (
	"testing"

	"github.com/org/cdkd-action/engine/value"
)

// Two stacks may have inline policies of the same name on different roles, even while one is being
// created.
func TestSameNamedPoliciesOnDifferentRolesAreDistinct(t *testing.T) {
	on := func(role string) *value.Object { return value.NewObject("Roles", []any{role}) }
	begun := &Resource{ResourceType: "AWS::IAM::Policy", PhysicalID: "p", Begun: on("dev")}
	for role, want := range map[string]bool{"dev": true, "prod": false} {
		if got := begun.Is(&Resource{ResourceType: "AWS::IAM::Policy", PhysicalID: "p", Properties: on(role)}); got != want {
			t.Errorf("policy on role %s: Is returned %v; want the opposite", role, got)
		}
	}
}
