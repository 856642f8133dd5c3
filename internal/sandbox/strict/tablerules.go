package strict

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// tableRules lists DynamoDB's rules for each action, in the order in which they are checked.
var tableRules = map[string][]func(*table, tableRequest) *Rejection{
	"UpdateTable":      {checkOneConcern, checkIndexUpdates, checkIndexPhases, checkBilling, checkThroughput, checkStream, checkEncryption, checkClass, checkProtection},
	"UpdateTimeToLive": {checkExpiry},
	"DeleteTable":      {checkTableDeletion},
}

// refusal returns an observed refusal, with details in place of {1}, {2} and so on.
func refusal(r observed.Refusal, details ...string) *Rejection {
	for i, detail := range details {
		r.Message = strings.ReplaceAll(r.Message, "{"+strconv.Itoa(i+1)+"}", detail)
	}
	return new(answer(r))
}

// throughputs returns what a request sets for the table and its indexes.
func (in tableRequest) throughputs() []throughput {
	all := []throughput{in.throughput}
	for _, i := range in.GlobalSecondaryIndexes {
		all = append(all, i.throughput)
	}
	for _, u := range in.GlobalSecondaryIndexUpdates {
		if i := cmp.Or(u.Create, u.Update); i != nil {
			all = append(all, i.throughput)
		}
	}
	return all
}

func checkMinimumCapacity(in tableRequest) *Rejection {
	for _, set := range in.throughputs() {
		if c := set.ProvisionedThroughput; c != nil && min(c.ReadCapacityUnits, c.WriteCapacityUnits) < 1 {
			return refusal(observed.TableCapacityTooLow)
		}
	}
	return nil
}

func checkOneConcern(_ *table, in tableRequest) *Rejection {
	var concerns []string
	for name, has := range map[string]bool{
		"Server-Side Encryption": in.SSESpecification != nil, "TableClass": in.TableClass != "",
		"DeletionProtection": in.DeletionProtectionEnabled != nil, "WarmThroughput": in.WarmThroughput != nil,
		"billing": in.BillingMode != "", "capacity": in.ProvisionedThroughput != nil, "limits": in.OnDemandThroughput != nil,
		"stream": in.StreamSpecification != nil, "indexes": len(in.GlobalSecondaryIndexUpdates) > 0,
	} {
		if has {
			concerns = append(concerns, name)
		}
	}
	has := func(name string) bool { return slices.Contains(concerns, name) }
	for _, alone := range []string{"Server-Side Encryption", "TableClass", "DeletionProtection", "WarmThroughput"} {
		if has(alone) && len(concerns) > 1 {
			return refusal(observed.TableChangeNotAlone, alone)
		}
	}
	switch {
	case concerns == nil:
		return refusal(observed.TableUpdateEmpty)
	// The pair of a table's and an index's limits was not measured, and follows from the message.
	case has("limits") && slices.ContainsFunc([]string{"capacity", "stream", "indexes"}, has):
		return refusal(observed.TableLimitsNotAlone)
	case has("stream") && has("capacity"):
		return refusal(observed.TableStreamBesideCapacity)
	}
	return nil
}

func checkIndexUpdates(t *table, in tableRequest) *Rejection {
	oneAtATime := refusal(observed.TableBuildsAnotherIndex)
	withTableChange := in.ProvisionedThroughput != nil || in.StreamSpecification != nil
	online := 0
	for _, u := range in.GlobalSecondaryIndexUpdates {
		name := cmp.Or(u.Create, u.Update, u.Delete, &indexRequest{}).IndexName
		i := t.index(name)
		otherIsBusy := slices.ContainsFunc(t.indexes, func(other *index) bool { return other != i && t.phase(other) != active })
		if u.Update == nil {
			online++
		}
		switch {
		case i == nil && u.Create == nil:
			return refusal(observed.IndexNotFound, name)
		case i != nil && t.phase(i) == deleting:
			return refusal(observed.IndexBeingDeleted, name)
		case i != nil && u.Create != nil:
			return refusal(observed.IndexExists)
		case i != nil && t.phase(i) == allocating:
			return refusal(observed.IndexBeingAllocated, name)
		case u.Create != nil && withTableChange:
			return refusal(observed.IndexBesideOtherChange)
		case online > 1, u.Update == nil && otherIsBusy:
			return oneAtATime
		}
	}
	return nil
}

// checkIndexPhases rejects what an index blocks before its backfill, and while it is deleted.
func checkIndexPhases(t *table, in tableRequest) *Rejection {
	changesIOPS := in.ProvisionedThroughput != nil || in.OnDemandThroughput != nil || in.BillingMode != ""
	switch {
	case changesIOPS && t.hasIndexIn(allocating):
		return refusal(observed.TableCapacityWhileIndexIsCreated)
	case changesIOPS && t.hasIndexIn(deleting):
		return refusal(observed.TableCapacityWhileIndexIsDeleted)
	case in.StreamSpecification != nil && t.hasIndexIn(allocating):
		return refusal(observed.TableStreamWhileIndexIsCreated)
	}
	return nil
}

func checkBilling(t *table, in tableRequest) *Rejection {
	staysOnDemand := t.onDemand && in.BillingMode == ""
	if staysOnDemand || in.BillingMode == payPerRequest {
		if slices.ContainsFunc(in.throughputs(), func(set throughput) bool { return set.ProvisionedThroughput != nil }) {
			return refusal(observed.TableOnDemandWithCapacity)
		}
		return nil
	}
	if in.BillingMode != "" && in.ProvisionedThroughput == nil {
		return refusal(observed.TableLacksCapacity)
	}
	provisioned := map[string]bool{}
	for _, u := range in.GlobalSecondaryIndexUpdates {
		if u.Update != nil {
			provisioned[u.Update.IndexName] = u.Update.ProvisionedThroughput != nil
		}
	}
	for _, i := range t.indexes {
		if t.onDemand && !provisioned[i.name] {
			return refusal(observed.IndexLacksCapacity, i.name)
		}
	}
	return nil
}

func checkThroughput(t *table, in tableRequest) *Rejection {
	r := t.provision.check(in.throughput, "the table", t.now)
	for _, u := range in.GlobalSecondaryIndexUpdates {
		if u.Update != nil {
			r = cmp.Or(r, t.index(u.Update.IndexName).check(u.Update.throughput, "the index "+u.Update.IndexName, t.now))
		}
	}
	return r
}

func (p *provision) check(in throughput, subject string, now time.Duration) *Rejection {
	for member, n := range in.WarmThroughput {
		if n < p.WarmThroughput[member] {
			return refusal(observed.TableWarmThroughputLower, member, subject)
		}
	}
	has, wants := p.ProvisionedThroughput, in.ProvisionedThroughput
	spent := p.decreases.count(now, day) >= 4 && p.decreases.count(now, time.Hour) > 0
	switch {
	case has == nil || wants == nil:
	case *has == *wants:
		return refusal(observed.TableCapacityUnchanged, subject)
	case spent && p.lowers(wants):
		return refusal(observed.TableCapacityDecreasesUsed)
	}
	return nil
}

func checkStream(t *table, in tableRequest) *Rejection {
	switch s := in.StreamSpecification; {
	case s == nil:
	case s.StreamEnabled && t.stream != "":
		return refusal(observed.TableHasStream)
	case !s.StreamEnabled && t.stream == "":
		return refusal(observed.TableHasNoStream)
	}
	return nil
}

func checkEncryption(t *table, in tableRequest) *Rejection {
	switch sse := in.SSESpecification; {
	case sse == nil:
	case !sse.Enabled && t.key == "":
		return refusal(observed.TableHasDefaultKey)
	case t.key != "" && sse.KMSMasterKeyID == t.key:
		return refusal(observed.TableHasThatKey)
	case t.keyChanges.count(t.now, day) >= 4 && t.keyChanges.count(t.now, 6*time.Hour) > 0:
		return refusal(observed.TableKeyChangesUsed)
	}
	return nil
}

func checkClass(t *table, in tableRequest) *Rejection {
	if in.TableClass != "" && t.classChanges.count(t.now, 30*day) >= 2 {
		return refusal(observed.TableClassChangesUsed)
	}
	return nil
}

func checkProtection(t *table, in tableRequest) *Rejection {
	if in.DeletionProtectionEnabled != nil && t.protectionChanges.count(t.now, protectionCooldown) > 0 {
		return refusal(observed.TableProtectionJustChanged)
	}
	return nil
}

func checkExpiry(t *table, in tableRequest) *Rejection {
	switch ttl := in.TimeToLiveSpecification; {
	case ttl == nil:
	case t.expires != "" && ttl.AttributeName != t.expires:
		return refusal(observed.TableExpiresByOtherAttribute, t.expires)
	case ttl.Enabled && t.expires != "":
		return refusal(observed.TableExpiryAlreadyOn)
	case !ttl.Enabled && t.expires == "":
		return refusal(observed.TableExpiryAlreadyOff)
	case t.expiryChanges.count(t.now, expiryCooldown) > 0:
		return refusal(observed.TableExpiryJustChanged)
	}
	return nil
}

// The order of these two checks was not measured. This one is the harder for a client, which must not
// delete an index of a protected table.
func checkTableDeletion(t *table, _ tableRequest) *Rejection {
	switch {
	case t.hasIndexIn(allocating, backfilling, deleting):
		return refusal(observed.TableHasBusyIndexes)
	case t.protected:
		return refusal(observed.TableProtected)
	}
	return nil
}
