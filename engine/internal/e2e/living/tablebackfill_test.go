package living_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
)

// endless is a backfill that outlasts any test.
const endless = 20 * 24 * time.Hour

// briefLimit is the time limit of the tests that reach it.
const briefLimit = 8 * time.Second

// backfilling returns the name of the index that is backfilling, or "".
func (l *liveTable) backfilling() string {
	for _, index := range l.describe().GlobalSecondaryIndexes {
		if aws.ToBool(index.Backfilling) {
			return *index.IndexName
		}
	}
	return ""
}

func TestReadersWaitForANewIndexInEveryWaitMode(t *testing.T) {
	t.Parallel()
	for _, mode := range []provider.WaitMode{provider.WaitNone, provider.WaitFull} {
		l := newLiveTable(t, false, provisionedTable)
		l.SetBackfill(2 * time.Minute)
		l.options.Wait = mode
		seen := map[string]string{}
		l.Intercept = func(r *http.Request) *http.Response {
			if _, action, _ := strings.Cut(r.Header.Get("X-Amz-Target"), "."); action == "UpdateTimeToLive" || action == "PutParameter" {
				seen[action] = l.backfilling()
			}
			return nil
		}
		done := l.deploy(provisionedTable.with(func(s *tableSettings) { s.indexes, s.ttl = []string{"byDate"}, "expires" }), tableReader)
		l.Want(done, result.Success)
		if seen["UpdateTimeToLive"] != "byDate" || seen["PutParameter"] != "" || len(done.Warnings)+len(done.Unawaited) > 0 {
			t.Errorf("backfilling at each request: %v, with %q and %v; want the wait between the TTL and the reader", seen, done.Warnings, done.Unawaited)
		}
		if !strings.Contains(l.Output.String(), "waiting for index byDate to be ACTIVE (backfilling)") {
			t.Errorf("the progress does not name the index:\n%s", &l.Output)
		}
	}
}

func TestBackfillThatOutlastsTheLimitOnlyWarns(t *testing.T) {
	t.Parallel()
	l := newLiveTable(t, false, provisionedTable)
	l.SetBackfill(endless)
	l.options.ResourceTimeout = briefLimit
	indexed := provisionedTable.withIndexes("byDate")
	done := l.deploy(indexed, tableReader)
	l.Want(done, result.Success)
	if len(done.Warnings) != 1 || !strings.Contains(done.Warnings[0], "index byDate is still backfilling") || len(done.Unawaited) != 1 {
		t.Errorf("got %q and %v, want a warning and a status command", done.Warnings, done.Unawaited)
	}
	if comment := report.NewResultSection(l.lastRun, "").Body; !strings.Contains(comment, "Functions that query it are deployed anyway") {
		t.Errorf("the comment lacks the warning:\n%s", comment)
	}

	l.options.ResourceTimeout = time.Minute
	faster := indexed.with(func(s *tableSettings) { s.write, s.indexRead, s.protected, s.stream = 50, 50, true, "KEYS_ONLY" })
	done = l.deploy(faster, tableReader)
	l.Want(done, result.Success)
	l.wantSettings(faster)
	if done.Warnings != nil {
		t.Errorf("an update that adds no index warned: %q", done.Warnings)
	}
}

func TestFailureElsewhereEndsTheWaitAndDeletesTheBackfillingIndexFirst(t *testing.T) {
	t.Parallel()
	l := newLiveTable(t, false, provisionedTable)
	l.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName", Hold: true})
	l.OnEvent = func(ev engine.Event) {
		if strings.Contains(ev.Text, "the turn of index second") {
			l.SetBackfill(endless)
		}
		if strings.Contains(ev.Text, "index second to be ACTIVE") {
			l.Release("")
		}
	}
	l.SetBackfill(2 * time.Minute)
	failed := l.deploy(provisionedTable.withIndexes("first", "second"), `"Queue": {"Type": "AWS::SQS::Queue"}`)
	stoppedOnly := slices.ContainsFunc(failed.Failures, func(f result.Failure) bool { return f.LogicalID == "It" && f.Stopped })
	if !failed.RolledBack || !stoppedOnly || failed.Warnings != nil {
		t.Errorf("got %+v and %q, want a rollback for the queue alone\n%s", failed.Failures, failed.Warnings, &l.Output)
	}
	l.wantSettings(provisionedTable)
}

func TestFailureInTheParentRollsBackANestedTablesBackfill(t *testing.T) {
	t.Parallel()
	l := startLiveTable(t, sandbox.Kumo, false)
	deploy := func(app tableSettings, others ...string) *result.Stack {
		l.Write("data.json", `{"Resources": {`+app.declare(false)+`}}`)
		l.Declare(append(others, enginetest.NestedStack("Data", "data.json"))...)
		run, _ := l.Process().Engine.Deploy(retry.Faster(t.Context(), 1000), l.options)
		return run.Stacks[0]
	}
	l.Want(deploy(provisionedTable), result.Success)
	byHand := provisionedTable.with(func(s *tableSettings) { s.stream = "KEYS_ONLY" })
	l.setByHand(byHand)
	l.SetBackfill(endless)
	l.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName", Hold: true})
	l.OnEvent = func(ev engine.Event) {
		if strings.Contains(ev.Text, "index byDate to be ACTIVE") {
			l.Release("")
		}
	}
	failed := deploy(byHand.withIndexes("byDate"), `"Queue": {"Type": "AWS::SQS::Queue"}`)
	if !failed.RolledBack || failed.Warnings != nil {
		t.Errorf("got %+v and %q, want a rollback before the time limit\n%s", failed.Unaddressed, failed.Warnings, &l.Output)
	}
	l.wantSettings(byHand)
}

func TestFailureWithoutRollbackLetsTheUpdateFinish(t *testing.T) {
	t.Parallel()
	l := newLiveTable(t, false, provisionedTable)
	l.SetBackfill(5 * time.Minute)
	l.options.NoRollback = true
	l.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName", Hold: true})
	l.OnEvent = func(ev engine.Event) {
		if strings.Contains(ev.Text, "index byDate to be ACTIVE") {
			l.Release("")
		}
	}
	failed := l.deploy(provisionedTable.withIndexes("byDate"), `"Queue": {"Type": "AWS::SQS::Queue"}`)
	if len(failed.Failures) != 1 || l.backfilling() != "" {
		t.Errorf("got %+v, want the table's update to complete", failed.Failures)
	}
}

func TestRerunAfterACancelStillWaitsForTheIndex(t *testing.T) {
	t.Parallel()
	l := newLiveTable(t, false, provisionedTable)
	l.SetBackfill(10 * time.Minute)
	indexed := provisionedTable.withIndexes("byDate")
	l.Declare(indexed.declare(false), tableReader)
	l.CancelWhileWaiting("index byDate to be ACTIVE")
	l.ClearLog()
	l.Want(l.deploy(indexed, tableReader), result.Success)
	l.wantNoWrites()
	if l.backfilling() != "" {
		t.Error("the reader was deployed during the backfill")
	}
}

func TestIndexThatCannotStartInTimeFailsWithAdvice(t *testing.T) {
	t.Parallel()
	l := newLiveTable(t, false, provisionedTable)
	l.SetBackfill(endless)
	l.options.ResourceTimeout = briefLimit
	failed := l.deploy(provisionedTable.withIndexes("first", "second"), tableReader)
	if len(failed.Failures) != 1 || !strings.Contains(failed.Failures[0].Remedy, "one index in each deploy") || !failed.RolledBack {
		t.Errorf("got %+v, want the advice and a rollback\n%s", failed.Failures, &l.Output)
	}
	l.wantSettings(provisionedTable)
}

func TestDestroyEndsABackfillUnlessTheTableIsProtected(t *testing.T) {
	t.Parallel()
	app := provisionedTable.with(func(s *tableSettings) { s.protected = true })
	l := newLiveTable(t, false, app)
	l.SetBackfill(endless)
	l.setByHand(app.withIndexes("byDate"))
	destroy := func(options engine.DestroyOptions) *result.Stack {
		run, _ := l.Process().Engine.StateDestroy(retry.Faster(t.Context(), 1000), engine.RecordSelection{Stacks: []string{"Slow"}}, options)
		return run.Stacks[0]
	}
	if kept := destroy(engine.DestroyOptions{ResourceTimeout: time.Minute}); kept.Outcome == result.Success || l.backfilling() != "byDate" {
		t.Fatalf("the protected table lost its index: %+v", kept)
	}
	l.Want(destroy(engine.DestroyOptions{ResourceTimeout: time.Minute, RemoveProtection: true}), result.Success)
	if tables := enginetest.Must(l.console.ListTables(t.Context(), nil)).TableNames; len(tables) > 0 {
		t.Errorf("the tables %q remain", tables)
	}
}
