package state

import (
	"testing"
	"testing/synctest"
	"time"
)

// Both the last commit that was attempted and the last commit that succeeded are kept.
func TestTrimmingDeployHistoryKeepsLastDeployedCommits(t *testing.T) {
	d := Deployments{}.With(Deployment{Origin: Origin{Commit: "good"}, Outcome: DeploymentSucceeded})
	key := d.ReviewKey
	d = d.With(Deployment{Origin: Origin{Commit: "bad"}, Outcome: DeploymentFailed})
	for range 2 * runsKept {
		d = d.With(Deployment{Outcome: DeploymentSucceeded})
	}
	if len(d.Entries) != runsKept+2 || d.LatestCommit().Commit != "bad" || d.LatestSuccess().Commit != "good" || d.ReviewKey != key {
		t.Errorf("got %+v", d)
	}
}

func TestNoChangeDeploysDoNotEvictDeploysWithChangesFromHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, k := inProcessShop(t)
		var record Deployments
		var changed string
		for i := range 2 * runsKept {
			time.Sleep(time.Minute)
			id := NewRunID(time.Now())
			r := k.StartRun(t.Context(), RunOptions{ID: id, Command: "deploy"})
			if i == 0 {
				changed = id
				r.Emit(Event{EventType: ResourceSucceeded, LogicalID: "Queue"})
			}
			r.Finish(t.Context(), Succeeded, nil, nil)
			record = record.With(Deployment{RunID: id, Unchanged: i > 0})
		}
		if ids, err := k.runIDs(t.Context()); err != nil || len(ids) != runsKept || ids[0] != changed {
			t.Errorf("histories %q, %v; want %s first", ids, err, changed)
		}
		if len(record.Entries) != runsKept+1 || record.Entries[runsKept].RunID != changed {
			t.Errorf("record %+v", record)
		}
	})
}
