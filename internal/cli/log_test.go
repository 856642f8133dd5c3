package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
)

func TestLogShowsASlowOperationBeforeItEnds(t *testing.T) {
	var log strings.Builder
	s := &step{in: &ci.Inputs{Command: ci.Deploy}, log: newLog(&log, false)}
	db := &plan.Change{LogicalID: "Db5D02A0A9", Type: "AWS::RDS::DBInstance", Path: "Shop/Db/Resource", Action: plan.Create}
	s.observe(engine.Event{Kind: engine.StackPlanned, Stack: "Shop", Plan: &plan.Plan{Changes: []*plan.Change{db}}})
	log.Reset()
	for _, kind := range []engine.EventKind{engine.ResourceStarted, engine.ResourceWaiting} {
		s.observe(engine.Event{Kind: kind, Stack: "Shop", LogicalID: db.LogicalID, Type: db.Type, Action: db.Action, Elapsed: 30 * time.Second})
	}
	const want = "   Shop/Db (Db5D02A0A9, AWS::RDS::DBInstance) create in progress, 30s elapsed\n"
	if got := log.String()[len(time.TimeOnly):]; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
