package compat

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox"
)

const queueARN = "arn:aws:sqs:" + region + ":123456789012:"

// The deploy had saved its new outputs, and was cancelled before it could delete the replaced queue.
func TestRollbackRestoresTheOutputsThatAnEarlierReleaseReplaced(t *testing.T) {
	wantOutput := func(a *account, want string) {
		a.t.Helper()
		var shown struct {
			State struct{ Outputs struct{ QueueArn string } }
		}
		stdout, _ := a.run("state show App --json")
		check(a.t, json.Unmarshal(stdout, &shown))
		if got := shown.State.Outputs.QueueArn; got != want {
			a.t.Errorf("got the output %q, want %q", got, want)
		}
	}
	scenario{name: "cancelled-cleanup", marker: `"previousOutputs"`, write: func(a *account) {
		a.wantExit(0, "deploy --app v1")
		a.AddFault(sandbox.Fault{Action: "DeleteQueue", Code: "UnsupportedOperation"})
		a.runInterrupted("deploy --app v2", os.Interrupt, `/App-Queue"`)
	}}.forEachBucket(t, func(a *account) {
		wantOutput(a, queueARN+"renamed")
		rollback.run(a)
		wantOutput(a, queueARN+"App-Queue")
	})
}

// The rollback returned Pointer to the replaced queue, but left the replacement in state for the queue
// Source, whose update had failed halfway.
func TestQueueThatAnEarlierRollbackReusedNeedsConsentAgain(t *testing.T) {
	const deploy = "deploy --app redrive --parameters Name=new --parameters Team="
	scenario{name: "reused", marker: `"reused"`, write: func(a *account) {
		a.wantExit(0, "deploy --app redrive")
		a.wantExit(1, deploy+"REJECT --no-rollback")
		a.run(rollback.command)
	}}.forEachBucket(t, func(a *account) {
		a.consent = false
		a.wantExit(1, deploy+"shop")
		a.wantResources("new", "old", "pointer=old", "source")
		a.consent = true
		a.wantExit(0, deploy+"shop")
		a.wantResources("new", "pointer=new", "source")
	})
}

var replacedVersion = regexp.MustCompile(`"cdkd-action:replaced-version": "([^"]+)`)

// This emulator cannot move a label, so the test checks only the request.
func TestRollbackReturnsToTheSecretVersionThatAnEarlierReleaseReplaced(t *testing.T) {
	scenario{name: "secret-version", marker: `"cdkd-action:replaced-version"`, write: func(a *account) {
		a.wantExit(0, "deploy --app versioned")
		a.wantExit(1, "deploy --app versioned --no-rollback --parameters Host=new.example.com --parameters Value=REJECT")
	}}.forEachBucket(t, func(a *account) {
		stored, _ := a.S3.Object(bucket, "cdkd/App/"+region+"/state.json")
		replaced := replacedVersion.FindSubmatch(stored.Body)[1]
		watch := a.AddFault(sandbox.Fault{Action: "UpdateSecretVersionStage", Mentions: `"MoveToVersionId":"` + string(replaced), Optional: true})
		a.wantExit(0, rollback.command)
		if !slices.ContainsFunc(a.Log(), func(r sandbox.Request) bool { return r.Fault == watch }) {
			a.t.Errorf("no request makes version %s current", replaced)
		}
	})
}
