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

func TestQuestionAboutARetainedStoreIsWhetherToStartEmpty(t *testing.T) {
	stack := func(orders plan.Action) *result.Stack {
		return &result.Stack{Name: "S", Plan: &plan.Plan{Stack: "S", Changes: []*plan.Change{
			{LogicalID: "Orders", Action: orders}, {LogicalID: "Files", Action: plan.Delete}, {LogicalID: "Logs", Action: plan.Retain},
		}}}
	}
	orders, files := plan.Location{Stack: "S", LogicalID: "Orders"}, plan.Location{Stack: "S", LogicalID: "Files"}
	for _, tt := range []struct {
		stacks []*result.Stack
		stores []plan.Location
		want   string
	}{
		{[]*result.Stack{stack(plan.Retain)}, []plan.Location{orders}, "Start with an empty store in place of S.Orders, which stays in AWS with its data?"},
		{[]*result.Stack{stack(plan.Retain)}, []plan.Location{files}, "Delete S.Files, including the data?"},
		{[]*result.Stack{stack(plan.Retain)}, []plan.Location{orders, files},
			"Delete S.Files, including the data, and start with an empty store in place of S.Orders, which stays in AWS with its data?"},
		{[]*result.Stack{stack(plan.Retain), stack(plan.Delete)}, []plan.Location{orders}, "Delete S.Orders, including the data?"},
	} {
		if got := deletionQuestion(&result.Run{Stacks: tt.stacks}, tt.stores); got != tt.want {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}
