package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
)

func TestProgressTableCountsOnlyTheHeadlinesChanges(t *testing.T) {
	previous, next := "Api"+strings.Repeat("a", 32), "Api"+strings.Repeat("b", 32)
	s, p := &step{}, &plan.Plan{
		Stack: "Shop",
		Changes: []*plan.Change{
			{LogicalID: "Inner", Type: "AWS::CloudFormation::Stack", Action: plan.Update},
			{LogicalID: "Jobs", Type: "AWS::SQS::Queue", Action: plan.Replace},
			{LogicalID: next, Type: "AWS::ApiGateway::Deployment", Action: plan.Create},
			{LogicalID: previous, Type: "AWS::ApiGateway::Deployment", Action: plan.Delete},
		},
		Children: []*plan.Plan{{Stack: "Shop~Inner", Changes: []*plan.Change{{LogicalID: "Topic", Action: plan.Create}}}},
	}
	waiting := s.notePlanned(engine.Event{Stack: "Shop", Plan: p})
	if !slices.Equal(waiting, []string{"Jobs", next}) {
		t.Errorf("waiting for %q", waiting)
	}
	var done []string
	for _, c := range append(p.Changes, &plan.Change{LogicalID: "Jobs", Action: plan.Delete}) {
		_, uncounted := s.uncounted.Load(operationOf(engine.Event{Stack: "Shop", LogicalID: c.LogicalID, Action: c.Action}))
		if !uncounted {
			done = append(done, c.LogicalID)
		}
	}
	if !slices.Equal(done, waiting) {
		t.Errorf("counted %q as done", done)
	}
}
