package state

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Removing the lock of an interrupted destroy records a pending delete for each resource that the
// destroy may have deleted. Removing a deploy's lock records none.
func TestForceUnlockRecordsPossibleDeletesOfInterruptedDestroy(t *testing.T) {
	const record = `{"version":9,"stackName":"Shop","region":"eu-west-1","resources":{
		"Queue":{"physicalId":"q","resourceType":"AWS::SQS::Queue","properties":{},"provisionedBy":"cc-api"},
		"Topic":{"physicalId":"t","resourceType":"AWS::SNS::Topic","properties":{}},
		"Kept":{"physicalId":"k","resourceType":"AWS::SNS::Topic","properties":{},"deletionPolicy":"Retain"},
		"Thing":{"physicalId":"x","resourceType":"Custom::Thing","properties":{}},
		"Inner":{"physicalId":"i","resourceType":"AWS::CloudFormation::Stack","properties":{}}},"outputs":{},"lastModified":7}`
	const ledger = `{"ledgerVersion":1,"nonce":"n","sent":{}}`
	pending := func(nonce string) string {
		return fmt.Sprintf(`{"pendingVersion":1,"stackName":"Shop","region":"eu-west-1","runId":"r","owner":"me","writtenAt":1,"ledgerNonce":%q,"recordLastModified":null,
			"operations":[{"logicalId":"Topic","resourceType":"AWS::SNS::Topic","changeType":"DELETE","provisionedBy":"sdk","stage":"accepted","startedAt":5,"physicalId":"t"}],"leftovers":[]}`, nonce)
	}
	lock := func(operation string) string {
		return fmt.Sprintf(`{"owner":"dead","operation":%q,"timestamp":4,"expiresAt":5}`, operation)
	}
	all := []string{"Inner sent 4 by sdk", "Queue sent 4 by cc-api", "Topic sent 4 by sdk"}
	for name, c := range map[string]struct {
		lock, record, ledger, pending string
		want                          []string
		by                            string
	}{
		"destroy":               {lock("destroy"), record, ledger, "", all, "a run of dead"},
		"destroy, no ledger":    {lock("destroy"), record, "", "", all, "a run of dead"},
		"destroy, sealed":       {lock("destroy"), record, ledger, pending("n"), []string{"Inner sent 4 by sdk", "Queue sent 4 by cc-api", "Topic accepted 5 by sdk"}, "run r"},
		"destroy after another": {lock("destroy"), record, ledger, pending("other"), []string{"Inner sent 4 by sdk", "Queue sent 4 by cc-api", "Topic sent 4 by sdk"}, "run r"},
		"destroy, all gone":     {lock("destroy"), "", ledger, "", nil, ""},
		"deploy":                {lock("deploy"), record, ledger, "", nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			cloud, k := shop(t)
			for key, body := range map[string]string{lockKey: c.lock, recordKey: c.record, ledgerKey: c.ledger, pendingKey: c.pending} {
				if body != "" {
					cloud.PutObject(bucket, key, []byte(body))
				}
			}
			if _, _, err := k.ForceUnlock(t.Context()); err != nil {
				t.Fatal(err)
			}
			found, err := k.ReadPending(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if found == nil {
				found = &Pending{}
			}
			var got []string
			for _, op := range found.Operations {
				line := fmt.Sprintf("%s %s %d by %s", op.LogicalID, op.Stage, op.StartedAt, op.ProvisionedBy)
				if op.Void {
					line += " void"
				}
				got = append(got, line)
				if op.ChangeType != OpDelete || op.PhysicalID != strings.ToLower(op.LogicalID[:1]) {
					t.Errorf("got pending operation %+v; want a delete with the resource's ID", op)
				}
			}
			if slices.Sort(got); !slices.Equal(got, c.want) {
				t.Errorf("got pending operations %q, want %q", got, c.want)
			}
			if got == nil {
				return
			}
			if !found.Live(c.ledger, &Record{LastModified: 7}) || found.Live("", &Record{LastModified: 8}) || found.By() != c.by {
				t.Errorf("got entries by %s for state time %d; want the case's owner and time 7", found.By(), found.RecordModified)
			}
			if c.ledger != "" && !found.Live("n", nil) {
				t.Error("the entries are not tied to the ledger's nonce")
			}
		})
	}
}

// A run that takes over an interrupted destroy's lock records which resources may have been
// deleted, even if it then fails to write its own lock.
func TestInterruptedDestroyIsRecordedEvenIfLockTakeoverFails(t *testing.T) {
	cloud, k := shop(t)
	cloud.PutObject(bucket, lockKey, []byte(`{"owner":"dead","operation":"destroy","timestamp":4,"expiresAt":5}`))
	cloud.PutObject(bucket, recordKey, []byte(`{"version":9,"stackName":"Shop","region":"eu-west-1","resources":{
		"Topic":{"physicalId":"t","resourceType":"AWS::SNS::Topic","properties":{}}},"outputs":{},"lastModified":7}`))
	cloud.on("PutObject", lockName, 1, 0, failWith(403, "AccessDenied"))
	if _, err := k.Lock(t.Context(), LockOptions{Owner: "me", FailFast: true}); err == nil {
		t.Fatal("want Lock to fail")
	}
	if found, err := k.ReadPending(t.Context()); err != nil || found == nil || !found.hasDelete("Topic") {
		t.Errorf("got %+v, %v; want a pending delete of Topic", found, err)
	}
}

// If a dead run's creates all use idempotency tokens, force-unlock stores the run's end time in
// each create's entry in the create-token ledger, instead of once for the whole ledger.
func TestForceUnlockRecordsAnEndTimeForUnfinishedCreates(t *testing.T) {
	cloud, k := shop(t)
	cloud.PutObject(bucket, lockKey, fmt.Appendf(nil, `{"owner":"dead","operation":"deploy","timestamp":4,"expiresAt":%d}`, LockTTL.Milliseconds()+5))
	cloud.PutObject(bucket, ledgerKey, []byte(`{"ledgerVersion":1,"nonce":"n","sent":{"G":{"base":"create:AWS::IAM::Group","token":"0123456789abcdef0123456789abcdef","firstSentAt":4}}}`))
	if _, _, err := k.ForceUnlock(t.Context()); err != nil {
		t.Fatal(err)
	}
	ledger := k.OpenLedger(t.Context(), true, nil)
	defer ledger.End(t.Context())
	if got := ledger.Open()["G"].FailedAt; got != LockInterval.Milliseconds()+5 || !ledger.Abandoned().IsZero() {
		t.Errorf("the entry has end time %d and the ledger %v; want an end time only in the entry", got, ledger.Abandoned())
	}
}
