package commands_test

import (
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestDeleteOfTheSameNameInAnotherAccountDoesNotHideATakeBack(t *testing.T) {
	t.Parallel()
	_, o := newOrganization(t)
	deploy := func(dryRun bool, network, shop string) *result.Run {
		opt := enginetest.DeployAll(t, appOf(t,
			accountStack{id: "Network", name: "Network", account: theirs, resources: enginetest.NoResource + network},
			accountStack{id: "Shop", name: "Shop", account: ours, after: "Network", resources: enginetest.NoResource + shop}))
		opt.DryRun, opt.LoseData = dryRun, []string{"true"}
		run := enginetest.Must(engine.New(o.config(t)).Deploy(t.Context(), opt))
		wantRun(t, run, result.Success)
		return run
	}
	deleted := `, "P": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "jobs"}}`
	retained := "," + retainedP("SQS::Queue", `"QueueName": "jobs"`)
	deploy(false, deleted, retained)
	deploy(false, deleted, "")
	if change := deploy(true, "", retained).Stacks[1].Plan.Change("P"); !change.TakesBack() {
		t.Errorf("got %+v, want a take-back", change)
	}
}
