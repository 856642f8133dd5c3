package state

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/advice"
)

const (
	heldURL  = "https://sqs.eu-west-1.amazonaws.com/1/shop-Q"
	heldName = "shop-Q"
)

// An ownershipCase is the bucket's contents, and the expected decision on whether the stack owns an
// existing resource.
type ownershipCase struct {
	name    string
	record  *Record
	objects map[string]string
	setup   func(*testing.T, *cloud, *Stack)
	fault   func(*cloud)
	holder  Holder

	proof    Proof
	own      bool
	unread   string // text expected in the errors from reading the bucket
	warned   string
	requests []string // the expected S3 requests; nil skips the check
}

func TestAdoptingAResourceRequiresProofOfOwnership(t *testing.T) {
	created := time.UnixMilli(1_000_000_000_000)
	// late is just over a minute (Skew) before the queue was created, so a resource that was
	// retained at that time cannot be this queue.
	late := created.Add(-time.Minute - time.Millisecond).UnixMilli()
	queue := Holder{LogicalID: "Q", Type: typeQueue, Name: heldName, PhysicalID: heldURL, Created: created}
	untimed := queue
	untimed.Created = time.Time{}
	tagged := func(tag string) Holder { h := untimed; h.OwnerTag = tag; return h }
	entry := func(rest string) string {
		return fmt.Sprintf(`{"ledgerVersion":1,"nonce":"n","sent":{"Q":{"base":"adopt-by-name:AWS::SQS::Queue","token":"shop-Q","firstSentAt":%d%s}}}`,
			created.UnixMilli(), rest)
	}
	journal := func(list, change, id string) string {
		return fmt.Sprintf(`{"journalVersion":1,"segments":[{%q:[{"logicalId":"Q","resourceType":"AWS::SQS::Queue","changeType":%q,"physicalId":%q}]}]}`, list, change, id)
	}
	retained := func(keptAt int64) string {
		return fmt.Sprintf(`{"retainedVersion":1,"resources":[{"logicalId":"Q","resourceType":"AWS::SQS::Queue","physicalId":%q,"keptAt":%d}]}`, heldURL, keptAt)
	}
	record := func(policy string) []byte {
		return fmt.Appendf(nil, `{"version":11,"resources":{"Q":{"physicalId":%q,"resourceType":"AWS::SQS::Queue","properties":{},"deletionPolicy":%q}}}`, heldURL, policy)
	}
	// past returns a setup that writes a state file in which the queue has the given
	// DeletionPolicy, overwrites the file n times without the queue, and deletes it.
	past := func(policy string, n int) func(*testing.T, *cloud, *Stack) {
		return func(t *testing.T, c *cloud, k *Stack) {
			versioned(t, k.store)
			c.PutObject(bucket, recordKey, record(policy))
			c.PutObject(bucket, recordKey+"x", record("Retain")) // versions of a key that merely begins with the state file's key must not count
			for range n {
				c.PutObject(bucket, recordKey, []byte(`{"version":11,"resources":{}}`))
			}
			k.store.remove(t.Context(), recordKey)
		}
	}
	events := func(run string, lines ...string) map[string]string {
		return map[string]string{shopKey + eventsFolder + run + eventsSuffix: strings.Join(lines, "\n") + "\n"}
	}
	event := func(kind, op, stack, id string, at time.Time) string {
		return fmt.Sprintf(`{"timestamp":%q,"eventType":%q,"operation":%q,"stackName":%q,"logicalId":"Q","resourceType":"AWS::SQS::Queue","physicalId":%q}`,
			at.UTC().Format(isoTime), kind, op, stack, id)
	}
	orphaned := recordOf()
	orphaned.Orphans = []Orphan{{LogicalID: "Q", State: &Resource{ResourceType: typeQueue, PhysicalID: heldURL}}}
	taggedOrphan := recordOf()
	taggedOrphan.Orphans = []Orphan{{LogicalID: "Q", OrphanedAt: late, State: &Resource{ResourceType: typeQueue, PhysicalID: heldURL, OwnerTag: "ours"}}}
	taggedList := map[string]string{retainedKey: strings.Replace(retained(late), `"keptAt"`, `"ownerTag":"ours","keptAt"`, 1)}
	strict := untimed
	strict.CompareTag = true
	tag := Entry{Base: adoptBase + typeQueue, Token: heldName, FirstSentAt: created.UnixMilli()}.OwnerTag("n", "Q")
	history := []string{"GetObject " + journalKey, "GetObject " + retainedKey, "ListObjectVersions", "ListObjectsV2"}

	for _, tt := range []ownershipCase{
		{name: "state: an entry names it", record: recordOf("Other", typeQueue, heldURL), holder: queue, proof: ProvedByRecord, requests: []string{}},
		{name: "state: an entry with the queue's other host", record: recordOf("Q", typeQueue, "https://eu-west-1.queue.amazonaws.com/1/shop-Q"), holder: queue, proof: ProvedByRecord},
		{name: "state: an entry of another type does not", record: recordOf("Q", typeTopic, heldURL), holder: queue, requests: history},
		{name: "a rollback orphan", record: orphaned, holder: queue, proof: ProvedByOrphan, requests: []string{}},
		{name: "a rollback orphan: with its ownership tag", record: taggedOrphan, holder: tagged("ours"), proof: ProvedByOrphan},
		{name: "a rollback orphan: without its ownership tag", record: taggedOrphan, holder: strict, proof: ProvedByOrphan},
		{name: "a rollback orphan: another ownership tag overrides the history", record: taggedOrphan, holder: tagged("theirs"), setup: past("Retain", 0), requests: []string{}},
		{name: "a rollback orphan: created after the rollback: another", record: taggedOrphan, holder: queue},
		{name: "retained list: with its ownership tag", objects: taggedList, holder: tagged("ours"), proof: ProvedByRetained},
		{name: "retained list: with another ownership tag", objects: taggedList, holder: tagged("theirs")},
		{name: "retained list: without its ownership tag", objects: taggedList, holder: untimed, proof: ProvedByRetained},
		{name: "retained list: without its ownership tag, if tags are compared", objects: taggedList, holder: strict},
		{name: "the journal made it", objects: map[string]string{journalKey: journal("operations", OpCreate, heldURL)}, holder: queue, proof: ProvedByJournal,
			requests: []string{"GetObject " + journalKey}},
		{name: "the journal failed on it and knows its id", objects: map[string]string{journalKey: journal("failedOperations", OpCreate, heldURL)}, holder: queue, proof: ProvedByJournal},
		{name: "the journal failed to delete it", objects: map[string]string{journalKey: journal("failedOperations", OpDelete, heldURL)}, holder: queue, proof: ProvedByJournal},
		{name: "the journal deleted it: this is another", objects: map[string]string{journalKey: journal("operations", OpDelete, heldURL)}, holder: queue},
		{name: "a journal that cannot be understood proves nothing", objects: map[string]string{journalKey: "{"}, holder: queue, unread: journalKey},
		{name: "ledger: a create of a crashed run", objects: map[string]string{ledgerKey: entry("")}, holder: queue, proof: ProvedByIntent, requests: []string{}},
		{name: "ledger: a create of a crashed run, no creation time", objects: map[string]string{ledgerKey: entry("")}, holder: untimed, proof: ProvedByIntent},
		{name: "ledger: a failed create without a creation time: rejected as likely its own", objects: map[string]string{ledgerKey: entry(`,"failedAt":1000000000001`)}, holder: untimed, own: true},
		{name: "ledger: a create for another name", objects: map[string]string{ledgerKey: strings.Replace(entry(""), heldName, "other", 1)}, holder: queue},
		{name: "ledger: a ledger that cannot be read proves nothing", objects: map[string]string{ledgerKey: "{"}, holder: queue, unread: ledgerKey},
		{name: "retained list: kept after it was created", objects: map[string]string{retainedKey: retained(created.UnixMilli())}, holder: queue, proof: ProvedByRetained,
			requests: []string{"GetObject " + journalKey, "GetObject " + retainedKey}},
		{name: "retained list: created within a minute after it was kept", objects: map[string]string{retainedKey: retained(late + 1)}, holder: queue, proof: ProvedByRetained},
		{name: "retained list: created after it was kept: another", objects: map[string]string{retainedKey: retained(late)}, holder: queue},
		{name: "retained list: no creation time: by name", objects: map[string]string{retainedKey: retained(late)}, holder: untimed, proof: ProvedByRetained},
		{name: "retained list: matched by name without a retention time", objects: map[string]string{retainedKey: strings.Replace(retained(0), `,"keptAt":0`, "", 1)}, holder: queue, proof: ProvedByRetained},
		{name: "retained list: a list that cannot be understood ends the search", objects: map[string]string{retainedKey: "{"}, setup: past("Retain", 0), holder: queue, unread: retainedKey},
		{name: "retained list: a denied list is not a missing one", setup: past("Retain", 0), holder: queue, unread: retainedKey,
			fault: func(c *cloud) { c.on("GetObject", retainedName, 0, 0, failWith(http.StatusForbidden, "AccessDenied")) }},
		{name: "history: an earlier version of the record kept it", setup: past("Retain", 9), holder: untimed, proof: ProvedByHistory},
		{name: "history: RetainExceptOnCreate keeps too", setup: past("RetainExceptOnCreate", 0), holder: untimed, proof: ProvedByHistory},
		{name: "history: without the policy", setup: past("Delete", 0), holder: untimed},
		{name: "history: only the 10 newest", setup: past("Retain", 10), holder: untimed},
		{name: "history: an empty retained list disables the history", objects: map[string]string{retainedKey: `{"retainedVersion":1,"resources":[]}`}, setup: past("Retain", 0), holder: untimed,
			requests: []string{"GetObject " + journalKey, "GetObject " + retainedKey}},
		{name: "history: created after that version", setup: past("Retain", 0), holder: func() Holder { h := queue; h.Created = time.Now().Add(2 * time.Minute); return h }()},
		{name: "history: versions may not be listed", setup: past("Retain", 0), holder: untimed, unread: "ListObjectVersions", warned: "s3:ListBucketVersions",
			fault: func(c *cloud) { c.on("ListObjectVersions", "", 0, 0, failWith(http.StatusForbidden, "AccessDenied")) }},
		{name: "history: the events say that it was kept", objects: events("a", event(ResourceRetained, OpDelete, "Shop", heldURL, created)), holder: queue, proof: ProvedByHistory},
		{name: "history: the events say so after they made it", objects: events("a", event(ResourceSucceeded, OpCreate, "Shop", heldURL, created), event(ResourceRetained, OpDelete, "Shop", "", created)), holder: queue, proof: ProvedByHistory},
		{name: "history: made, and not kept", objects: events("a", event(ResourceSucceeded, OpCreate, "Shop", heldURL, created)), holder: queue},
		{name: "history: kept before it was created", objects: events("a", event(ResourceRetained, OpDelete, "Shop", heldURL, time.UnixMilli(late))), holder: queue},
		{name: "history: another stack of the run kept it", objects: events("a", event(ResourceRetained, OpDelete, "Shop~Child", heldURL, created)), holder: queue},
		{name: "ownership tag: the tag of its open create", objects: map[string]string{ledgerKey: entry(`,"failedAt":1000000000001`)}, holder: tagged(tag), proof: ProvedByTag, requests: []string{}},
		{name: "ownership tag: another value", objects: map[string]string{ledgerKey: entry(`,"failedAt":1000000000001`)}, holder: tagged(tag[:31] + "!"), own: true},
		{name: "ownership tag: another tag overrides a matching name and time", objects: map[string]string{ledgerKey: entry("")}, holder: tagged(tag[:31] + "!"), own: true},
		{name: "ownership tag: without an entry", holder: tagged(tag)},
		{name: "ownership tag: of a create that is recorded as done", objects: map[string]string{ledgerKey: entry("")},
			record: recordOf("Q", typeQueue, strings.Replace(heldURL, "/1/", "/2/", 1)), holder: tagged(tag)},
		{name: "no proof: all evidence is read", holder: queue, requests: history},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, warned := newCloud(t), new(warningLog)
			k := open(t, c.overHTTP(t), func(o *Options) { o.Warn = warned.add }).Stack("Shop", "eu-west-1")
			if tt.setup != nil {
				tt.setup(t, c, k)
			}
			for key, body := range tt.objects {
				c.PutObject(bucket, key, []byte(body))
			}
			if tt.fault != nil {
				tt.fault(c)
			}
			e := k.Evidence(tt.record, k.OpenLedger(t.Context(), c.has(ledgerKey), tt.record))
			c.requests()
			for range 2 { // the second call uses cached reads
				v := e.License(t.Context(), tt.holder)
				var unread string
				for _, err := range v.Unread {
					unread += err.Error()
				}
				if v.Proof != tt.proof || v.Own != tt.own || (unread == "") != (tt.unread == "") || !strings.Contains(unread, tt.unread) {
					t.Errorf("got %+v, want proof %q, own %v, unread %q", v, tt.proof, tt.own, tt.unread)
				}
			}
			if log := c.requests(); tt.requests != nil {
				if diff := cmp.Diff(tt.requests, append([]string{}, log...)); diff != "" {
					t.Errorf("requests (-want +got):\n%s", diff)
				}
			}
			if text := strings.Join(warned.all(), "\n"); (text == "") != (tt.warned == "") || !strings.Contains(text, tt.warned) || len(warned.all()) > 1 {
				t.Errorf("warned %q, want %q", warned.all(), tt.warned)
			}
		})
	}
}

// The events count as proof of ownership only if the nested stack has no retained.json.
func TestRetainedNestedResourceIsRecognizedFromParentStackEvents(t *testing.T) {
	c, k := shop(t)
	child := k.store.Stack("Shop~Child", "eu-west-1")
	c.PutObject(bucket, shopKey+eventsFolder+"a.jsonl", []byte(
		`{"timestamp":"2026-01-01T00:00:00.000Z","eventType":"RESOURCE_RETAINED","stackName":"Shop~Child","logicalId":"Q","resourceType":"AWS::SQS::Queue","physicalId":"`+heldURL+`"}`))
	h := Holder{LogicalID: "Q", Type: typeQueue, PhysicalID: heldURL}
	if v := child.Evidence(nil, child.OpenLedger(t.Context(), false, nil)).License(t.Context(), h); v.Proof != ProvedByHistory {
		t.Errorf("got %+v; want ProvedByHistory", v)
	}
	c.PutObject(bucket, "cdkd/Shop~Child/eu-west-1/retained.json", []byte(`{"retainedVersion":1,"resources":[]}`))
	if v := child.Evidence(nil, child.OpenLedger(t.Context(), false, nil)).License(t.Context(), h); v.Proof != "" {
		t.Errorf("got %+v; want no proof", v)
	}
}

func TestResourceCreatedByCurrentRunCountsAsOwnedByTheStack(t *testing.T) {
	_, k := shop(t)
	l := k.OpenLedger(t.Context(), false, nil)
	e := k.Evidence(nil, l)
	h := Holder{LogicalID: "Q", Type: typeQueue, Name: heldName, PhysicalID: heldURL}
	intend(t, l, Intent{LogicalID: "Q", Type: typeQueue, Name: heldName})
	if v := e.License(t.Context(), h); v.Proof != "" {
		t.Errorf("want no proof of ownership from the run's own ledger entry, got %+v", v)
	}
	e.Made(typeQueue, heldURL)
	if v := e.License(t.Context(), h); v.Proof != ProvedByRecord {
		t.Errorf("got %+v; want ProvedByRecord", v)
	}
}

func TestSearchForRetainedResourcesReadsOnlyTheNewestTwentyRuns(t *testing.T) {
	c, k := shop(t)
	const kept = `{"timestamp":"2026-01-01T00:00:00.000Z","eventType":"RESOURCE_RETAINED","stackName":"Shop","logicalId":"Q","resourceType":"AWS::SQS::Queue","physicalId":"` + heldURL + `"}`
	h := Holder{LogicalID: "Q", Type: typeQueue, PhysicalID: heldURL}
	c.PutObject(bucket, shopKey+eventsFolder+"20260101T000000000Z-00000000.jsonl", []byte(kept))
	for newer := 1; newer <= 20; newer++ {
		c.PutObject(bucket, fmt.Sprintf("%s%s20260101T0000%02d000Z-00000000.jsonl", shopKey, eventsFolder, newer), nil)
		want := ProvedByHistory
		if newer == 20 {
			want = ""
		}
		if v := k.Evidence(nil, k.OpenLedger(t.Context(), false, nil)).License(t.Context(), h); v.Proof != want {
			t.Errorf("with %d newer runs: proof %q, want %q", newer, v.Proof, want)
		}
	}
}

func TestNoncurrentVersionsAreListedAcrossPages(t *testing.T) {
	c, k := shop(t)
	k.Name = "Shöp +%"
	versioned(t, k.store)
	key := k.key(recordName)
	for i := range 1500 {
		c.PutObject(bucket, key, fmt.Append(nil, i))
	}
	c.requests()
	versions, err := k.store.noncurrentVersions(t.Context(), key, 2000)
	if err != nil || len(versions) != 1499 {
		t.Errorf("got %d versions, %v; want 1499", len(versions), err)
	}
	c.wantRequests(t, "ListObjectVersions", "ListObjectVersions")
}

func TestAlreadyExistsErrorGivesTheLikelyCauseAndAnImportCommand(t *testing.T) {
	_, k := shop(t)
	e := k.Evidence(nil, k.OpenLedger(t.Context(), false, nil))
	h := Holder{LogicalID: "Q", Type: typeQueue, PhysicalID: heldURL}
	for _, tt := range []struct {
		verdict Verdict
		text    string
	}{
		{Verdict{}, "it may have been orphaned, or the stack may also be deployed under another state bucket or prefix"},
		{Verdict{Own: true}, "probably comes from an earlier, unconfirmed create by this stack"},
		{Verdict{Unread: []error{&VersionError{Key: retainedKey, Found: "2", Understood: "1"}}}, "not checked: " + retainedKey},
	} {
		err := e.Refusal(h, tt.verdict)
		if !strings.Contains(err.Error(), tt.text) || !strings.Contains(err.Error(), heldURL) {
			t.Errorf("got %v, want %q", err, tt.text)
		}
	}
	err := e.Refusal(h, Verdict{})
	want := "use another name for the stack or the resource; or, only if no other deployment uses the existing one, since this stack may then delete it, import it:\n  cdkd-action import Shop --resource Q=" + heldURL + "\n" +
		"or, in a workflow, with `command: import, stacks: Shop, resource: Q=" + heldURL + ", yes: true`" + advice.RenameEffect
	if diff := cmp.Diff(want, err.Remedy()); diff != "" {
		t.Error(diff)
	}
	err.Holder.PhysicalID = "x;rm"
	if strings.Contains(err.Remedy(), "rm") {
		t.Errorf("the remedy contains an unsafe name: %q", err.Remedy())
	}
}
