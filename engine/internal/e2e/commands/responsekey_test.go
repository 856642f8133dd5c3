package commands_test

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func (s fetchingStack) deleteKey() (restore func()) {
	key := s.Object(responseKey)
	enginetest.Must(s3.NewFromConfig(s.Config()).DeleteObject(s.T.Context(), &s3.DeleteObjectInput{Bucket: new(enginetest.Bucket), Key: new(responseKey)}))
	return func() { s.S3.PutObject(enginetest.Bucket, responseKey, []byte(key)) }
}

// loseKey permanently deletes the key's versions.
func (s fetchingStack) loseKey() {
	client := s3.NewFromConfig(s.Config())
	listed := enginetest.Must(client.ListObjectVersions(s.T.Context(), &s3.ListObjectVersionsInput{Bucket: new(enginetest.Bucket), Prefix: new(responseKey)}))
	for _, v := range listed.Versions {
		enginetest.Must(client.DeleteObject(s.T.Context(), &s3.DeleteObjectInput{Bucket: new(enginetest.Bucket), Key: v.Key, VersionId: v.VersionId}))
	}
}

func (s fetchingStack) overwriteKey(size int) (restore func()) {
	restore = s.deleteKey()
	s.S3.PutObject(enginetest.Bucket, responseKey, bytes.Repeat([]byte("k"), size))
	return restore
}

func TestUnusableResponseKeyStopsARunBeforeAnyChange(t *testing.T) {
	for name, c := range map[string]struct {
		spoil  func(fetchingStack) (restore func())
		nested bool
		remedy string
	}{
		"missing":                    {spoil: fetchingStack.deleteKey, remedy: "restore"},
		"missing for a nested stack": {spoil: fetchingStack.deleteKey, nested: true, remedy: "restore"},
		"wrong":                      {spoil: func(s fetchingStack) func() { return s.overwriteKey(64) }, remedy: "restore"},
		"damaged":                    {spoil: func(s fetchingStack) func() { return s.overwriteKey(5) }, remedy: "restore"},
		"denied":                     {spoil: func(s fetchingStack) func() { return s.failKeyReads(403, "AccessDenied") }, remedy: "cdkd-action permissions"},
	} {
		t.Run(name, func(t *testing.T) {
			source := fetching("Fetch", 1)
			s := startFetching(t)
			if c.nested {
				s.Write("inner.json", `{"Resources": {`+source+`}}`)
				source = enginetest.NestedStack("Inner", "inner.json")
			}
			s.Declare(source, storing("Other", `"1"`))
			s.deploy(result.Success)
			s.Declare(enginetest.ThenQueue(source, storing("Other", `"2"`))...)
			s.FailDeploy()
			s.Declare(source, storing("Other", `"3"`))

			restore := c.spoil(s)
			key := s.Object(responseKey)
			s.ClearLog()
			for _, st := range []*result.Stack{s.Process().Deploy(), s.Rollback(), s.Process().Destroy()} {
				s.Want(st, result.Failed)
				s.wantMention(st.Message, responseKey)
				s.wantMention(st.Remedy, c.remedy)
				s.wantMention(st.Page, "response-key.md")
			}
			s.wantNoRequest("Invoke", "PutParameter", "DeleteParameter")
			if s.Object(responseKey) != key {
				t.Error("a new key was written")
			}

			restore()
			s.Want(s.Rollback(), result.Success)
			s.deploy(result.Success)
			s.Want(s.Process().Destroy(), result.Success)
		})
	}
}

func TestResponseKeyIsNeededToRevertDriftButNotToDetectIt(t *testing.T) {
	s := startFetchingOn(t, enginetest.WithMoto, fetching("Fetch", 1), storing("Reader", getSecret), storing("Other", `"declared"`))
	s.deploy(result.Success)
	enginetest.Must(ssm.NewFromConfig(s.Config()).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new("/Other"), Value: new("edited"), Type: "String", Overwrite: new(true)}))
	drift := func(opt engine.DriftOptions) *result.DriftedStack {
		opt.Recorded = engine.RecordSelection{Stacks: []string{"Slow"}}
		return s.Process().Engine.Drift(t.Context(), opt).Stacks[0]
	}
	restore := s.deleteKey()
	for _, r := range drift(engine.DriftOptions{}).Resources {
		if (r.Drift == result.DriftFound) != (r.LogicalID == "Other") || r.Drift == result.DriftFailed {
			t.Errorf("got %+v; want drift only in Other", r)
		}
	}
	s.wantMention(drift(engine.DriftOptions{Mode: result.DriftRevert}).Message, responseKey)
	s.wantValue("Other", "edited")
	restore()
	drift(engine.DriftOptions{Mode: result.DriftRevert})
	s.wantValue("Other", "declared")
}

func TestStackWithALostResponseKeyCanBeUnlockedOrphanedAndImported(t *testing.T) {
	s := startFetchingOn(t, enginetest.WithMoto, fetching("Fetch", 1), storing("Reader", getSecret), storing("Other", getSecret))
	s.deploy(result.Success)
	s.deleteKey()
	s.loseKey()
	e := s.Process().Engine
	if done := enginetest.Must(e.Scrub(t.Context(), engine.ScrubOptions{Selection: s.selection()})); done[0].Err == nil || s.Object(responseKey) != "" {
		t.Errorf("scrub returned %+v; want an error, and no new key", done)
	}
	enginetest.Must(e.ForceUnlock(t.Context(), []string{"Slow"}, "us-east-1"))
	enginetest.Must(e.StateOrphan(t.Context(), engine.OrphanOptions{Stacks: []string{"Slow"}, Resources: []string{"Other"}}))
	enginetest.Must(e.StateOrphan(t.Context(), engine.OrphanOptions{Stacks: []string{"Slow"}}))
	enginetest.Must(e.Import(t.Context(), engine.ImportOptions{Selection: s.selection(), Resources: map[string]string{"Reader": "/Reader", "Other": "/Other"}}))
	s.deploy(result.Success)
	s.wantValue("Reader", firstSecret)
}

func TestRoleThatMayNotReadTheResponseKeyStillDeploys(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1), storing("Reader", getSecret))
	st := s.deployInPlainText()
	s.wantMention(fmt.Sprint(st.Warnings), "cdkd-action permissions", "cdkd-action scrub Slow", "Client.ClientSecret", "plain text")
	s.wantValue("Reader", firstSecret)
	if s.Object(responseKey) != "" {
		t.Error("a key was created")
	}
	s.scrub(false)
	s.wantNotStored(firstSecret)
}

func TestShortOutageOfTheResponseKeyIsOutlasted(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1), storing("Reader", getSecret))
	s.AddFault(sandbox.Fault{Action: "GetObject", Mentions: "response-key", Count: 5, Status: 503, Code: "SlowDown"})
	s.deploy(result.Success)
	s.wantValue("Reader", firstSecret)
	s.wantNotStored(firstSecret)
}

func TestResponseThatCannotBeEncryptedIsCollectedByTheNextRun(t *testing.T) {
	for name, spoil := range map[string]func(fetchingStack) (restore func()){
		"an error":      func(s fetchingStack) func() { return s.failKeyReads(400, "InvalidRequest") },
		"an empty key":  func(s fetchingStack) func() { s.overwriteKey(64); return s.overwriteKey(0) },
		"a deleted key": func(s fetchingStack) func() { s.overwriteKey(64); return s.deleteKey() },
	} {
		t.Run(name, func(t *testing.T) {
			s := startFetching(t, fetching("Fetch", 1), storing("Reader", getSecret))
			restore := spoil(s)
			key := s.Object(responseKey)
			st := s.deploy(result.Failed)
			s.wantMention(fmt.Sprint(st.Message, st.Failures), "has responded, but the response cannot be saved", responseKey)
			if s.Object(responseKey) != key {
				t.Error("a new key was written")
			}
			restore()
			s.deploy(result.Success)
			s.wantNoRequest("Invoke")
			s.wantValue("Reader", firstSecret)
			s.wantNotStored(firstSecret)
		})
	}
}

func TestCancelEndsTheWaitForTheResponseKey(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1), storing("Reader", getSecret))
	p := s.ProcessWithoutDeadline()
	interrupt := sync.OnceFunc(p.Interrupt)
	s.Intercept = func(r *http.Request) *http.Response {
		if strings.HasSuffix(r.URL.Path, responseKey) {
			interrupt()
		}
		return nil
	}
	restore := s.failKeyReads(503, "SlowDown")
	s.Want(p.Deploy(), result.Cancelled)
	restore()
	s.deploy(result.Success)
	s.wantNoRequest("Invoke")
	s.wantValue("Reader", firstSecret)
	s.wantNotStored(firstSecret)
}

func TestRunThatLosesTheRaceForTheResponseKeyUsesTheWinnersKey(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1))
	s.overwriteKey(64)
	s.AddFault(sandbox.Fault{Action: "GetObject", Mentions: "response-key", Count: 1, Status: 404, Code: "NoSuchKey"})
	s.deploy(result.Success)
	if s.Object(responseKey) != strings.Repeat("k", 64) {
		t.Error("the key was overwritten")
	}
	s.Declare(fetching("Fetch", 1), storing("Reader", getSecret))
	s.deploy(result.Success)
	s.wantValue("Reader", firstSecret)
	s.wantNotStored(firstSecret)
}

func TestResponsesWithoutSecretsNeedNoKey(t *testing.T) {
	s := startFetching(t, handled("Fetch"))
	s.deploy(result.Success)
	s.Want(s.Process().Destroy(), result.Success)
	for _, r := range s.Log() {
		if strings.Contains(r.Resource, responseKey) {
			t.Errorf("sent %s for the key", r.Action)
		}
	}
}

func TestScrubUpgradesOldStateToEncryptAResponse(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1))
	s.deployInPlainText()
	s.DowngradeState()

	s.scrub(false)
	s.wantNotStored(firstSecret)
	if got := s.SavedState().Version; got != 11 {
		t.Errorf("state has version %d, want 11, which older tools refuse", got)
	}
}
