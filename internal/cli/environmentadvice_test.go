package cli

import (
	"strings"
	"testing"
)

func TestCheckAdvisesATerminalForTheStacksOfARemovedEnvironment(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	w.propose("dev=Api~Api-dev")
	w.want(true, w.check().and("stacks", "dev/**"))
	w.wantComment("in a terminal.*cdkd-action state destroy Api --stack-region us-east-1")
}

func TestCheckOfAnUndeclaredEnvironmentAdvisesNewWorkflows(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	w.propose("dev=Api~Api-dev live=Api,DevPortal")
	w.wantRefused(w.check(), "init --update")
	w.wantComment("init --update")
}

func TestCheckOfAReturnToARegionAdvisesNoDestroy(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy("dev=Web prod=Api")
	w.deploy("dev@eu-west-1=Web prod=Api")
	w.propose("dev=Web prod=Api")
	w.want(true, w.check())
	w.wantComment("returns to its earlier copy in `us-east-1`")
	if comments := w.hub.Comments(repository, pullNumber); strings.Contains(comments[len(comments)-1].Body, "destroy") {
		t.Errorf("the comment advises a destroy:\n%s", comments[len(comments)-1].Body)
	}
}

func TestRollbackWithoutAJournalDoesNotAdviseARetry(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	w.want(false, w.manual("prod", "rollback", "Api"), "nothing to roll back", "!fix the error above")
}

func TestChangedRegionIsNotCalledARename(t *testing.T) {
	const base = "prod@B/us-east-1:Api=Orders"
	w := newPullWorld(t)
	w.deployed(base, "B")
	w.propose(base, "prod@B/eu-west-1:Api=Orders")
	w.want(false, "start empty", "!To rename a stack")
}
