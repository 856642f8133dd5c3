package cli

import "testing"

func TestCommandThatChangesAStackByNameRefusesAContextFlag(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(twoStages)
	const unused = "--context has no effect"
	for _, command := range []string{"state destroy", "state orphan", "state refresh-observed", "rollback", "force-unlock", "events prune", "drift --revert", "drift --accept"} {
		w.wantRefused(inTerminal(command, "Api context=env=dev"), unused)
	}
	w.wantRefused(inTerminal("state destroy", "all=true context=env=dev"), unused)
	w.wantRefused(inTerminal("rollback", "context=env=dev"), unused)
	w.wantWritten(inTerminal("state destroy", "Dev/Api context=env=dev"), "Dev-Api/us-east-1")
	w.want(true, inTerminal("state show", "Api context=env=dev"))

	// A workflow may give every step the same context.
	inStep, _ := callOf("state destroy", "Api context=env=dev", "push")
	w.wantWritten(inStep, prodsApi)
	w.want(true, inStep, "context has no effect")

	w.declare(sharedRegion)
	w.wantRefused(inTerminal("state destroy", "Api context=stage=dev stack-region=us-east-1"), unused)
}

func TestRepairInAWrongRegionNamesTheRightOne(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	for _, command := range []string{"force-unlock", "state orphan", "state destroy", "rollback"} {
		w.wantRefused(inTerminal(command, "dev/Api stack-region=eu-west-1"), "dev/Api is in us-east-1, not eu-west-1")
	}
}

func TestDriftThatOnlyExcludesAnotherEnvironmentIsRefused(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	for _, command := range []string{"drift", "drift --revert", "drift --accept"} {
		if e := w.want(false, inTerminal(command, "!dev/Api context=env=prod")); e.read != nil || e.written != nil {
			t.Errorf("%s read %q and wrote to %q:\n%s", command, e.read, e.written, e.log)
		}
	}
}

func TestContextThatMatchesNoEnvironmentDestroysNothing(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy("prod:production=Api")
	for _, event := range []string{"", "workflow_dispatch"} {
		other, _ := callOf("state destroy", "Api context=env=dev stack-region=us-east-1", event)
		w.wantRefused(other, "matches no environment")
	}
	w.declare(sharedRegion)
	w.wantRefused(inTerminal("state destroy", "Api context=ENV=dev stack-region=us-east-1"), "--context has no effect")
}
