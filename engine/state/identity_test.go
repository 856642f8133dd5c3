package state

import (
	"testing"

	"github.com/org/cdkd-action/engine/value"
)

// Two stacks may each have a policy of one name on a role of their own, also while one is being put.
func TestPolicyThatIsBegunIsNotAnothers(t *testing.T) {
	on := func(role string) *value.Object { return value.NewObject("Roles", []any{role}) }
	begun := &Resource{ResourceType: "AWS::IAM::Policy", PhysicalID: "p", Begun: on("dev")}
	for role, want := range map[string]bool{"dev": true, "prod": false} {
		if got := begun.Is(&Resource{ResourceType: "AWS::IAM::Policy", PhysicalID: "p", Properties: on(role)}); got != want {
			t.Errorf("on %s: %v", role, got)
		}
	}
}
