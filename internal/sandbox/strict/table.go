package strict

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"
)

// The emulators change a table at once, and ignore some of its settings. This package therefore keeps its
// own model of each table, which judges requests and corrects descriptions.
//
// A table has its own clock. Each description and each rejected request advances it by one tick, so a
// client that polls or retries sees time pass however briefly it pauses.

const (
	tick = 5 * time.Second

	// On an empty table, DynamoDB allocates an index for 25 to 55 seconds and backfills it for 7 to 16
	// minutes (ACK 148). Both are shortened to two polls; see [Layer.SetBackfill].
	allocationTime  = 3 * tick
	defaultBackfill = 2 * tick
	deletionTime    = 2 * tick

	protectionCooldown = 15 * time.Second // ACK 17
	expiryCooldown     = 31 * time.Minute // ACK 143

	day = 24 * time.Hour
	// longestWait is the time after which DynamoDB has forgotten every earlier change.
	longestWait = 30 * day

	payPerRequest = "PAY_PER_REQUEST"
	standardClass = "STANDARD"
	managedKey    = "arn:aws:kms:us-east-1:123456789012:key/aws-managed"
)

type capacity struct{ ReadCapacityUnits, WriteCapacityUnits int64 }

// units is an OnDemandThroughput or a WarmThroughput.
type units map[string]int64

// merged applies a request's members to u. The value -1 clears a member (ACK 178).
func (u units) merged(changes units) units {
	next := units{}
	for _, source := range []units{u, changes} {
		for member, n := range source {
			next[member] = n
			if n < 0 {
				delete(next, member)
			}
		}
	}
	return next
}

// A throughput has the settings that a table and an index have in common.
type throughput struct {
	ProvisionedThroughput              *capacity
	OnDemandThroughput, WarmThroughput units
}

type indexRequest struct {
	IndexName             string
	KeySchema, Projection json.RawMessage
	throughput
}

// A tableRequest has the members of CreateTable, UpdateTable and UpdateTimeToLive that the model uses.
type tableRequest struct {
	TableName, BillingMode, TableClass string
	throughput
	GlobalSecondaryIndexes      []indexRequest
	GlobalSecondaryIndexUpdates []struct{ Create, Update, Delete *indexRequest }
	DeletionProtectionEnabled   *bool
	StreamSpecification         *streamSpecification
	SSESpecification            *encryption
	TimeToLiveSpecification     *struct {
		AttributeName string
		Enabled       bool
	}
}

type streamSpecification struct {
	StreamEnabled  bool
	StreamViewType string
}

type encryption struct {
	Enabled        bool
	KMSMasterKeyID string
}

// key returns the KMS key that the request asks for, or "" for the key that AWS owns.
func (e *encryption) key() string {
	if !e.Enabled {
		return ""
	}
	return cmp.Or(e.KMSMasterKeyID, managedKey)
}

// A history has the times at which one setting was changed.
type history []time.Duration

// count returns the number of changes in the period that ends now.
func (h history) count(now, period time.Duration) (n int) {
	for _, at := range h {
		if now-at < period {
			n++
		}
	}
	return n
}

// A provision is the throughput of a table or index.
type provision struct {
	throughput
	decreases history
}

func (p *provision) lowers(next *capacity) bool {
	has := p.ProvisionedThroughput
	if has == nil || next == nil {
		return false
	}
	return next.ReadCapacityUnits < has.ReadCapacityUnits || next.WriteCapacityUnits < has.WriteCapacityUnits
}

func (p *provision) change(in throughput, now time.Duration) {
	if p.lowers(in.ProvisionedThroughput) {
		p.decreases = append(p.decreases, now)
	}
	p.ProvisionedThroughput = cmp.Or(in.ProvisionedThroughput, p.ProvisionedThroughput)
	p.OnDemandThroughput = p.OnDemandThroughput.merged(in.OnDemandThroughput)
	p.WarmThroughput = p.WarmThroughput.merged(in.WarmThroughput)
}

type indexPhase int

const (
	active indexPhase = iota
	allocating
	backfilling
	deleting
)

type index struct {
	name                  string
	keySchema, projection json.RawMessage
	provision
	allocated, filled time.Duration
	gone              time.Duration // zero unless the index is being deleted
}

type table struct {
	name string
	now  time.Duration
	provision
	indexes []*index

	onDemand, protected         bool
	class, key, stream, expires string // stream is the view type, and expires the TTL attribute

	protectionChanges, classChanges, keyChanges, expiryChanges history
}

func (t *table) pass(d time.Duration) {
	t.now += d
	t.indexes = slices.DeleteFunc(t.indexes, func(i *index) bool { return i.gone > 0 && i.gone <= t.now })
}

func (t *table) phase(i *index) indexPhase {
	switch {
	case i.gone > 0:
		return deleting
	case t.now < i.allocated:
		return allocating
	case t.now < i.filled:
		return backfilling
	}
	return active
}

// hasIndexIn reports whether an index is in one of the phases.
func (t *table) hasIndexIn(phases ...indexPhase) bool {
	return slices.ContainsFunc(t.indexes, func(i *index) bool { return slices.Contains(phases, t.phase(i)) })
}

func (t *table) index(name string) *index {
	n := slices.IndexFunc(t.indexes, func(i *index) bool { return i.name == name })
	if n < 0 {
		return nil
	}
	return t.indexes[n]
}

func (t *table) addIndex(in indexRequest) *index {
	t.indexes = slices.DeleteFunc(t.indexes, func(i *index) bool { return i.name == in.IndexName })
	i := &index{name: in.IndexName, keySchema: in.KeySchema, projection: in.Projection}
	i.change(in.throughput, t.now)
	t.indexes = append(t.indexes, i)
	return i
}

func newTableModel(in tableRequest) *table {
	t := &table{name: in.TableName, class: standardClass}
	t.update(in, 0)
	t.protectionChanges, t.classChanges, t.keyChanges = nil, nil, nil
	for _, i := range in.GlobalSecondaryIndexes {
		t.addIndex(i)
	}
	return t
}

// update applies a request that was accepted.
func (t *table) update(in tableRequest, backfill time.Duration) {
	if in.BillingMode != "" && t.onDemand != (in.BillingMode == payPerRequest) {
		// A switch drops the capacity or the limits of the table and its indexes (ACK 153).
		t.onDemand, t.ProvisionedThroughput, t.OnDemandThroughput = !t.onDemand, nil, nil
		for _, i := range t.indexes {
			i.ProvisionedThroughput, i.OnDemandThroughput = nil, nil
		}
	}
	t.change(in.throughput, t.now)
	for _, u := range in.GlobalSecondaryIndexUpdates {
		switch i := t.index(cmp.Or(u.Create, u.Update, u.Delete, &indexRequest{}).IndexName); {
		case u.Create != nil:
			i = t.addIndex(*u.Create)
			i.allocated, i.filled = t.now+allocationTime, t.now+allocationTime+backfill
		case i == nil:
		case u.Update != nil:
			i.change(u.Update.throughput, t.now)
		default:
			i.gone = t.now + deletionTime
		}
	}
	if in.StreamSpecification != nil {
		t.stream = in.StreamSpecification.StreamViewType
	}
	if on := in.DeletionProtectionEnabled; on != nil && *on != t.protected {
		t.protected, t.protectionChanges = *on, append(t.protectionChanges, t.now)
	}
	if in.TableClass != "" && in.TableClass != t.class {
		t.class, t.classChanges = in.TableClass, append(t.classChanges, t.now)
	}
	if in.SSESpecification != nil {
		t.key, t.keyChanges = in.SSESpecification.key(), append(t.keyChanges, t.now)
	}
	if ttl := in.TimeToLiveSpecification; ttl != nil {
		t.expires, t.expiryChanges = "", append(t.expiryChanges, t.now)
		if ttl.Enabled {
			t.expires = ttl.AttributeName
		}
	}
}
