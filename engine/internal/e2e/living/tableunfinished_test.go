package living_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// cancelAfter deploys a release, and cancels it once the table has received some of its changes.
func (l *liveTable) cancelAfter(changes int, app tableSettings) {
	l.T.Helper()
	l.Intercept = func(r *http.Request) *http.Response {
		if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".UpdateTable") {
			changes--
			l.TableReady.Store(changes > 0)
		}
		return nil
	}
	l.SetBackfill(0)
	l.Declare(app.declare(l.global))
	l.CancelWhileWaiting("(CREATING")
	l.Intercept = nil
	l.TableReady.Store(true)
	l.Settle()
	l.ClearLog()
}

// failAt deploys a release without a rollback. DynamoDB refuses the change that mentions a text.
func (l *liveTable) failAt(mentions string, app tableSettings) {
	l.T.Helper()
	defer l.RemoveFault(l.AddFault(sandbox.Fault{Action: "UpdateTable", Mentions: mentions, Code: "ValidationException"}))
	l.options.NoRollback = true
	l.Want(l.deploy(app), result.Failed)
	l.options.NoRollback = false
	l.Settle()
	l.ClearLog()
}

func (l *liveTable) changeIndex(change types.UpdateGlobalSecondaryIndexAction) {
	enginetest.Must(l.console.UpdateTable(l.T.Context(), &dynamodb.UpdateTableInput{
		TableName: new("orders"), GlobalSecondaryIndexUpdates: []types.GlobalSecondaryIndexUpdate{{Update: &change}},
	}))
}

// scale sets the read capacity of an index, as autoscaling would.
func (l *liveTable) scale(name string, read int64) {
	capacity := &types.ProvisionedThroughput{ReadCapacityUnits: &read, WriteCapacityUnits: l.index(name).ProvisionedThroughput.WriteCapacityUnits}
	l.changeIndex(types.UpdateGlobalSecondaryIndexAction{IndexName: &name, ProvisionedThroughput: capacity})
}

// index returns a live index, or nil.
func (l *liveTable) index(name string) *types.GlobalSecondaryIndexDescription {
	for _, index := range l.describe().GlobalSecondaryIndexes {
		if *index.IndexName == name {
			return &index
		}
	}
	return nil
}

func (l *liveTable) wantIndexReads(name string, want int64) {
	l.T.Helper()
	index := l.index(name)
	if index == nil {
		l.T.Fatalf("index %s does not exist\n%s", name, &l.Output)
	}
	if got := *index.ProvisionedThroughput.ReadCapacityUnits; got != want {
		l.T.Fatalf("index %s has %d read units, want %d\n%s", name, got, want, &l.Output)
	}
}

func TestUnfinishedSwitchToProvisionedBillingCanBeCorrected(t *testing.T) {
	t.Parallel()
	for name, interrupt := range map[string]func(*liveTable){
		"cancelled before the switch": func(l *liveTable) { l.cancelAfter(1, provisionedTable) },
		"cancelled after the switch":  func(l *liveTable) { l.cancelAfter(2, provisionedTable) },
		"the switch is refused":       func(l *liveTable) { l.failAt("PROVISIONED", provisionedTable) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLiveTable(t, false, tableSettings{}.withIndexes("byDate"))
			interrupt(l)
			corrected := tableSettings{read: 9, write: 9}
			l.Want(l.deploy(corrected), result.Success)
			l.wantSettings(corrected)
		})
	}
}

func TestRollbackUndoesTheBillingSwitchOfAnUnfinishedUpdate(t *testing.T) {
	t.Parallel()
	l := newLiveTable(t, false, tableSettings{})
	l.cancelAfter(1, provisionedTable)
	l.failAndRollBack(tableSettings{read: 9, write: 9})
	l.wantSettings(tableSettings{})
}

func TestHandMadeIndexAndStreamSurviveAReleaseAfterAnUnfinishedSwitch(t *testing.T) {
	t.Parallel()
	l := newLiveTable(t, false, tableSettings{}.withIndexes("old"))
	l.cancelAfter(1, provisionedTable)
	byHand := tableSettings{indexes: []string{"byDate"}, stream: "NEW_IMAGE"}
	l.setByHand(byHand)
	declared := byHand.with(func(s *tableSettings) { s.read, s.write = 9, 9 })

	failed := l.deploy(declared.with(func(s *tableSettings) { s.stream = "KEYS_ONLY" }))
	if len(failed.Failures) != 1 || !strings.Contains(failed.Failures[0].Message, "a stream of the view type NEW_IMAGE") {
		t.Fatalf("got %+v, want the other view type to be refused", failed.Failures)
	}
	l.wantNoWrites()

	l.failAndRollBack(declared)
	l.wantSettings(byHand.withIndexes("byDate", "old"))
}

func TestIndexThatAnUnfinishedUpdateDidNotDeleteKeepsItsCapacity(t *testing.T) {
	t.Parallel()
	both := provisionedTable.withIndexes("first", "second")
	start := func(t *testing.T) *liveTable {
		t.Parallel()
		l := newLiveTable(t, false, both)
		l.scale("second", 80)
		return l
	}
	t.Run("the next release keeps it", func(t *testing.T) {
		l := start(t)
		l.cancelAfter(1, provisionedTable)
		l.Want(l.deploy(provisionedTable.withIndexes("second")), result.Success)
		l.wantNoWrites()
		l.wantIndexReads("second", 80)
	})
	t.Run("the deleted one is created again", func(t *testing.T) {
		l := start(t)
		l.cancelAfter(1, provisionedTable)
		l.Want(l.deploy(both), result.Success)
		l.wantIndexReads("first", 5)
		l.wantIndexReads("second", 80)
	})
	t.Run("the next release is rolled back after further scaling", func(t *testing.T) {
		l := start(t)
		l.cancelAfter(1, provisionedTable)
		l.options.NoRollback = true
		l.Want(l.deploy(provisionedTable.withIndexes("second"), failingReader), result.Failed)
		l.scale("second", 200)
		l.rollBackAll()
		l.wantIndexReads("second", 200)
	})
	t.Run("its removal is refused and rolled back", func(t *testing.T) {
		l := start(t)
		l.AddFault(sandbox.Fault{Action: "UpdateTable", Nth: 2, Count: 1, Code: "ValidationException"})
		if failed := l.deploy(provisionedTable); !failed.RolledBack {
			t.Fatalf("got %+v, want a rollback", failed.Unaddressed)
		}
		l.wantIndexReads("first", 5)
		l.wantIndexReads("second", 80)
	})
	t.Run("a newly declared one gets its declared capacity", func(t *testing.T) {
		l := start(t)
		l.cancelAfter(1, provisionedTable)
		l.setByHand(l.settings().withIndexes("second", "third"))
		l.wantIndexReads("third", 80)
		l.Want(l.deploy(provisionedTable.withIndexes("second", "third")), result.Success)
		l.wantIndexReads("second", 80)
		l.wantIndexReads("third", 5)
	})
}

func TestChangedReleaseAfterACancelStillWaitsForTheIndex(t *testing.T) {
	t.Parallel()
	l := newLiveTable(t, false, provisionedTable)
	l.SetBackfill(5 * time.Minute)
	indexed := provisionedTable.withIndexes("byDate")
	l.Declare(indexed.declare(false), tableReader)
	l.CancelWhileWaiting("index byDate to be ACTIVE")
	faster := indexed.with(func(s *tableSettings) { s.indexWrite = 50 })
	l.Want(l.deploy(faster, tableReader), result.Success)
	if l.backfilling() != "" {
		t.Error("the reader was deployed during the backfill")
	}
	l.wantSettings(faster)
}

func TestReleaseAfterAnUnfinishedUpdateDoesNotWaitForAnUnrelatedIndex(t *testing.T) {
	t.Parallel()
	indexed := provisionedTable.withIndexes("byDate")
	l := newLiveTable(t, false, indexed)
	l.setByHand(provisionedTable)
	l.SetBackfill(endless)
	l.setByHand(indexed)

	l.options.NoRollback, l.options.ResourceTimeout = true, briefLimit
	refusal := l.AddFault(sandbox.Fault{Action: "UpdateTable", Mentions: "KEYS_ONLY", Code: "ValidationException"})
	l.Want(l.deploy(indexed.with(func(s *tableSettings) { s.write, s.stream = 9, "KEYS_ONLY" })), result.Failed)
	l.RemoveFault(refusal)
	done := l.deploy(indexed.with(func(s *tableSettings) { s.write = 10 }), tableReader)
	l.Want(done, result.Success)
	if done.Unawaited != nil || l.backfilling() != "byDate" {
		t.Errorf("got %v, want no wait for the backfill", done.Unawaited)
	}
}
