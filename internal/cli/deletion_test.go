package cli

import (
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

func TestDeletionPromptHasNoPathIfStagesShareAStackName(t *testing.T) {
	stage := func(name string, action plan.Action) *result.Stack {
		orders := &plan.Change{LogicalID: "Orders", Action: action, Path: name + "/Data/Orders/Resource"}
		return &result.Stack{Name: "Data", Plan: &plan.Plan{Stack: "Data", Changes: []*plan.Change{orders}}}
	}
	dev, prod := stage("Dev", plan.NoChange), stage("Prod", plan.Delete)
	for want, stacks := range map[string][]*result.Stack{"Prod/Data/Orders": {prod}, "Data.Orders": {dev, prod}} {
		if got := storeName(&result.Run{Stacks: stacks}, plan.Location{Stack: "Data", LogicalID: "Orders"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
