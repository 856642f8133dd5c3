package strict

import (
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// A tableFixture sends requests for one table, without the delays of eventual consistency.
type tableFixture struct{ *Layer }

func (f tableFixture) send(action, members string) (response string, refusal *Rejection) {
	raw := []byte(`{` + members + `"TableName": "t"}`)
	c := Call{Service: "dynamodb", Action: action, Body: wire.Parse(raw), Raw: raw}
	f.lags = nil
	body, refusal := f.Serve(c, func() ([]byte, bool) { return []byte(`{"Table": {"TableStatus": "ACTIVE"}}`), true })
	return string(body), refusal
}

func capacityOf(read, write string) string {
	return `"ProvisionedThroughput": {"ReadCapacityUnits": ` + read + `, "WriteCapacityUnits": ` + write + `},`
}

func indexUpdate(kind, name, members string) string {
	return `"GlobalSecondaryIndexUpdates": [{"` + kind + `": {` + members + `"IndexName": "` + name + `"}}],`
}

func newTableFixture() tableFixture {
	f := tableFixture{New(nil)}
	f.SetBackfill(3 * time.Hour)
	f.send("CreateTable", capacityOf("9", "9")+`"GlobalSecondaryIndexes": [{`+capacityOf("9", "9")+`"IndexName": "old"}],`)
	return f
}

func TestTableRefusesWhatDynamoDBRefuses(t *testing.T) {
	type exchange struct {
		after                 time.Duration
		action, members, want string // want is part of the refusal
	}
	update := func(members, want string) exchange { return exchange{0, "UpdateTable", members, want} }
	later := func(d time.Duration, e exchange) exchange { e.after = d; return e }
	expire := func(attribute, enabled, want string) exchange {
		return exchange{0, "UpdateTimeToLive", `"TimeToLiveSpecification": {"AttributeName": "` + attribute + `", "Enabled": ` + enabled + `},`, want}
	}
	const (
		stream, noStream   = `"StreamSpecification": {"StreamEnabled": true, "StreamViewType": "KEYS_ONLY"},`, `"StreamSpecification": {"StreamEnabled": false},`
		protect, unprotect = `"DeletionProtectionEnabled": true,`, `"DeletionProtectionEnabled": false,`
		onDemand, limit    = `"BillingMode": "PAY_PER_REQUEST",`, `"OnDemandThroughput": {"MaxReadRequestUnits": 5},`
		key, managed       = `"SSESpecification": {"Enabled": true, "KMSMasterKeyId": "arn"},`, `"SSESpecification": {"Enabled": true},`
		cold, standard     = `"TableClass": "STANDARD_INFREQUENT_ACCESS",`, `"TableClass": "STANDARD",`
	)
	create := update(indexUpdate("Create", "new", capacityOf("1", "1")), "")
	for name, exchanges := range map[string][]exchange{
		"allocation blocks capacity and the index's deletion": {
			create, update(capacityOf("10", "9"), "index is being created"), update(indexUpdate("Delete", "new", ""), "allocation phase"), update(stream, "stream status"),
		},
		"a backfill blocks other indexes and the table's deletion, and nothing else": {
			create, later(time.Hour, update(capacityOf("10", "9"), "")), update(protect, ""), expire("a", "true", ""),
			update(indexUpdate("Delete", "old", ""), "Only 1 online index"), update(indexUpdate("Create", "third", ""), "Only 1 online index"),
			{0, "DeleteTable", "", "while indexes are being created"}, later(2*time.Hour, update(indexUpdate("Delete", "old", ""), "")),
		},
		"a backfilling index can be deleted": {
			create, later(time.Minute, update(indexUpdate("Delete", "new", ""), "")), update(capacityOf("10", "9"), "index is being deleted"), {time.Minute, "DeleteTable", "", ""},
		},
		"an index must be new to be created, and must exist to be changed": {
			update(indexUpdate("Create", "old", ""), "already exists"), update(indexUpdate("Delete", "ghost", ""), "Index ghost for table t"),
		},
		"capacity must change, and is at least 1": {
			update(capacityOf("9", "9"), "will not change"), update(indexUpdate("Update", "old", capacityOf("9", "9")), "will not change"),
			update(indexUpdate("Update", "old", capacityOf("0", "0")), "greater than or equal to 1"), update(capacityOf("9", "10"), ""),
		},
		"the fifth decrease waits an hour": {
			update(capacityOf("8", "9"), ""), update(capacityOf("7", "9"), ""), update(capacityOf("6", "9"), ""), update(capacityOf("5", "9"), ""),
			update(capacityOf("4", "9"), "decreases are limited"), later(time.Hour, update(capacityOf("4", "9"), "")),
		},
		"capacity belongs to provisioned billing": {
			update(onDemand, ""), update(capacityOf("1", "1"), "PAY_PER_REQUEST"), update(`"BillingMode": "PROVISIONED",`+capacityOf("1", "1"), "for index: old"),
		},
		"a request has one concern": {
			update("", "At least one"), update(protect+stream, "only operation"), update(onDemand+limit, ""),
			update(limit+indexUpdate("Update", "old", limit), "only be combined with BillingMode"),
		},
		"warm throughput never decreases": {
			update(`"WarmThroughput": {"ReadUnitsPerSecond": 20},`, ""), update(`"WarmThroughput": {"ReadUnitsPerSecond": 10},`, "not supported"),
		},
		"a stream is switched only once": {update(noStream, "no stream to disable"), update(stream, ""), update(stream, "already has an enabled stream")},
		"a TTL is switched only once, and has a cooldown": {
			expire("a", "false", "already disabled"), expire("a", "true", ""), expire("a", "true", "already enabled"), expire("b", "true", "different AttributeName"),
			expire("a", "false", "multiple times"), later(31*time.Minute, expire("a", "false", "")),
		},
		"deletion protection has a cooldown": {
			update(protect, ""), update(unprotect, "15000 milliseconds"), {0, "DeleteTable", "", "protected"}, later(15*time.Second, update(unprotect, "")),
		},
		"a key's ARN is set only once, and every other request counts": {
			update(key, ""), update(key, "already encrypted"), update(managed, ""), update(managed, ""), update(managed, ""), update(managed, "changes are limited"),
		},
		"the class changes twice in 30 days": {update(cold, ""), update(standard, ""), update(cold, "2 times in 30 day"), later(30*day, update(cold, ""))},
	} {
		f := newTableFixture()
		for n, e := range exchanges {
			f.AgeTables(e.after)
			got := ""
			if _, refusal := f.send(e.action, e.members); refusal != nil {
				got = refusal.Message
			}
			if !strings.Contains(got, e.want) || (got == "") != (e.want == "") {
				t.Errorf("%s: request %d: got %q, want %q", name, n+1, got, e.want)
			}
		}
	}
}

func TestTableIsActiveWhileItsIndexBackfills(t *testing.T) {
	f := newTableFixture()
	f.send("UpdateTable", indexUpdate("Create", "new", capacityOf("1", "1")))
	for _, stage := range []struct {
		after time.Duration
		want  string
	}{{0, "UPDATING CREATING false"}, {time.Hour, "ACTIVE CREATING true"}, {2 * time.Hour, "ACTIVE ACTIVE "}} {
		f.AgeTables(stage.after)
		response, _ := f.send("DescribeTable", "")
		d := wire.Parse([]byte(response))
		got := d.Value("Table.TableStatus") + " " + d.Values("Table.GlobalSecondaryIndexes.*.IndexStatus")[1] + " " + d.Value("Table.GlobalSecondaryIndexes.*.Backfilling")
		if got != stage.want {
			t.Errorf("got %q, want %q", got, stage.want)
		}
	}
}
