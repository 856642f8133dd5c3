package living_test

import (
	"net/http"
	"strings"
	"testing"
)

// killAtUpdate deploys a release, and kills it once the table has received its first change.
func (l *liveTable) killAtUpdate(app tableSettings) {
	l.T.Helper()
	revive := l.KillAt(1, true, func(r *http.Request) bool { return strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".UpdateTable") })
	l.deploy(app)
	if !revive() {
		l.T.Fatalf("the release did not update the table\n%s", &l.Output)
	}
	l.Settle()
}

func TestRollbackOfTwoFailedUpdatesLeavesNothingPending(t *testing.T) {
	t.Parallel()
	l := newLiveTable(t, false, provisionedTable)
	l.failAt("byDate", tableSettings{read: 9, write: 9}.withIndexes("byDate"))
	l.failAt("", tableSettings{read: 20, write: 20}.withIndexes("second"))
	l.rollBackAll()
	l.wantSettings(provisionedTable)
	if again := l.deploy(provisionedTable); again.Counts.Updated != 0 {
		t.Errorf("the next deploy updated the table again\n%s", &l.Output)
	}
}

func TestRollbackKeepsAHandMadeIndexThatOnlyAKilledRunDeclared(t *testing.T) {
	t.Parallel()
	byHand, faster := provisionedTable.withIndexes("byDate"), tableSettings{read: 9, write: 9}
	for name, history := range map[string]func(*liveTable){
		"killed before the failure": func(l *liveTable) {
			l.killAtUpdate(faster.withIndexes("byDate"))
			l.failAt("", tableSettings{read: 20, write: 20})
		},
		"killed after the failure": func(l *liveTable) {
			l.failAt("", tableSettings{read: 20, write: 20})
			l.killAtUpdate(faster.withIndexes("byDate"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLiveTable(t, false, provisionedTable)
			l.setByHand(byHand)
			history(l)
			l.rollBackAll()
			l.wantSettings(byHand)
			l.deploy(provisionedTable)
			l.wantSettings(byHand)
		})
	}
}
