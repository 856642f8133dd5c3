package strict

import (
	"encoding/json"
	"slices"
	"time"
)

const tableCalls operations = "dynamodb: CreateTable DescribeTable UpdateTable UpdateTimeToLive DeleteTable"

type tableKey struct{ region, name string }

// SetBackfill sets how long the backfill of each later index takes on its table's clock.
func (l *Layer) SetBackfill(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.backfill = d
}

// AgeTables advances the clock of every table.
func (l *Layer) AgeTables(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range l.tables {
		t.pass(d)
	}
}

func parseTableCall(c Call) (in tableRequest, ok bool) {
	ok = tableCalls.match(c) && json.Unmarshal(c.Raw, &in) == nil
	return in, ok
}

func (l *Layer) checkTable(c Call) *Rejection {
	in, ok := parseTableCall(c)
	if !ok {
		return nil
	}
	if r := checkMinimumCapacity(in); r != nil {
		return r
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.tables[tableKey{c.Region, in.TableName}]
	if t == nil {
		return nil
	}
	for _, rule := range tableRules[c.Action] {
		if r := rule(t, in); r != nil {
			t.pass(tick)
			return r.about(t.name)
		}
	}
	return nil
}

// trackTable applies a successful call to the model of its table, and returns the response to send.
func (l *Layer) trackTable(c Call, response []byte) []byte {
	in, ok := parseTableCall(c)
	if !ok {
		return response
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	key := tableKey{c.Region, in.TableName}
	switch t := l.tables[key]; {
	case c.Action == "CreateTable":
		l.tables[key] = newTableModel(in)
	case t == nil:
	case c.Action == "DeleteTable":
		delete(l.tables, key)
	case c.Action == "DescribeTable":
		t.pass(tick)
		return t.describe(response)
	default:
		t.update(in, l.backfill)
	}
	return response
}

type object = map[string]any

// describe corrects an emulator's response to DescribeTable.
func (t *table) describe(response []byte) []byte {
	var out struct{ Table object }
	err := json.Unmarshal(response, &out)
	if err != nil || out.Table == nil {
		return response
	}
	d := out.Table
	emulated, _ := d["GlobalSecondaryIndexes"].([]any)
	for _, member := range []string{"GlobalSecondaryIndexes", "SSEDescription", "StreamSpecification"} {
		delete(d, member)
	}
	t.provision.describe(d)
	d["DeletionProtectionEnabled"] = t.protected
	d["BillingModeSummary"] = object{"BillingMode": "PROVISIONED"}
	if t.onDemand {
		d["BillingModeSummary"] = object{"BillingMode": payPerRequest}
	}
	if t.class != standardClass || t.classChanges != nil {
		d["TableClassSummary"] = object{"TableClass": t.class}
	}
	if t.key != "" {
		d["SSEDescription"] = object{"Status": "ENABLED", "SSEType": "KMS", "KMSMasterKeyArn": t.key}
	}
	if t.stream != "" {
		d["StreamSpecification"] = streamSpecification{true, t.stream}
	}
	// The table itself is ACTIVE during a backfill (ACK 148).
	if t.hasIndexIn(allocating, deleting) {
		d["TableStatus"] = "UPDATING"
	}
	var indexes []object
	for _, i := range t.indexes {
		indexes = append(indexes, t.describeIndex(i, emulated))
	}
	if indexes != nil {
		d["GlobalSecondaryIndexes"] = indexes
	}
	corrected, err := json.Marshal(out)
	if err != nil {
		return response
	}
	return corrected
}

func (t *table) describeIndex(i *index, emulated []any) object {
	d := object{"IndexName": i.name, "KeySchema": i.keySchema, "Projection": i.projection}
	n := slices.IndexFunc(emulated, func(v any) bool { return v.(object)["IndexName"] == i.name })
	if n >= 0 {
		d = emulated[n].(object)
	}
	i.provision.describe(d)
	switch phase := t.phase(i); phase {
	case active:
		d["IndexStatus"] = "ACTIVE"
	case deleting:
		d["IndexStatus"] = "DELETING"
	default:
		d["IndexStatus"], d["Backfilling"] = "CREATING", phase == backfilling
	}
	return d
}

// describe writes the throughput into a description. On demand, the capacity is 0 (ACK 133).
func (p *provision) describe(d object) {
	d["ProvisionedThroughput"] = capacity{}
	if p.ProvisionedThroughput != nil {
		d["ProvisionedThroughput"] = p.ProvisionedThroughput
	}
	delete(d, "OnDemandThroughput")
	if len(p.OnDemandThroughput) > 0 {
		d["OnDemandThroughput"] = p.OnDemandThroughput
	}
	if len(p.WarmThroughput) > 0 {
		d["WarmThroughput"] = p.WarmThroughput
	}
}
