package strict

import (
	"cmp"
	"slices"
	"time"
)

// tableRules lists DynamoDB's rules for each action, in the order in which they are checked.
var tableRules = map[string][]func(*table, tableRequest) *Rejection{
	"UpdateTable":      {checkOneConcern, checkIndexUpdates, checkIndexPhases, checkBilling, checkThroughput, checkStream, checkEncryption, checkClass, checkProtection},
	"UpdateTimeToLive": {checkExpiry},
	"DeleteTable":      {checkTableDeletion},
}

func invalid(message, source string) *Rejection {
	return &Rejection{400, "ValidationException", message, source}
}

func invalidParameter(message, source string) *Rejection {
	return invalid("One or more parameter values were invalid: "+message, source)
}

func inUse(message, source string) *Rejection {
	return &Rejection{400, "ResourceInUseException", "Attempt to change a resource which is still in use: " + message, source}
}

func overLimit(message, source string) *Rejection {
	return &Rejection{400, "LimitExceededException", "Subscriber limit exceeded: " + message, source}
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
			return invalid("Value at 'provisionedThroughput' failed to satisfy constraint: Member must have value greater than or equal to 1", "ACK 58")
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
			return invalidParameter(alone+" modification must be the only operation in the request", "ACK 433")
		}
	}
	switch {
	case concerns == nil:
		return invalid("At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled or GlobalSecondaryIndexUpdates is required", "ACK 15")
	// The pair of a table's and an index's limits was not measured, and follows from the message.
	case has("limits") && slices.ContainsFunc([]string{"capacity", "stream", "indexes"}, has):
		return invalidParameter("OnDemandThroughput can only be combined with BillingMode in an UpdateTable request", "ACK 433")
	case has("stream") && has("capacity"):
		return invalid("You cannot modify stream status while updating table IOPS", "ACK 433")
	}
	return nil
}

func checkIndexUpdates(t *table, in tableRequest) *Rejection {
	oneAtATime := overLimit("Only 1 online index can be created or deleted simultaneously per table", "ACK 159")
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
			return &Rejection{400, "ResourceNotFoundException", "Requested resource not found: Index " + name + " for table {}", "ACK 380"}
		case i != nil && t.phase(i) == deleting:
			return inUse("Index is being deleted. Table: {} Index: "+name, "ACK 163")
		case i != nil && u.Create != nil:
			return invalid("Attempting to create an index which already exists", "ACK 380")
		case i != nil && t.phase(i) == allocating:
			return inUse("Index creation is in resource allocation phase. Table: {} Index: "+name, "ACK 149 and 163")
		case u.Create != nil && withTableChange:
			return invalid("You cannot create an index while changing the table's IOPS or stream", "ACK 174")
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
		return inUse("Can't change table IOPS when an index is being created. Table: {}", "ACK 163 and 458")
	case changesIOPS && t.hasIndexIn(deleting):
		return inUse("Can't change table IOPS when an index is being deleted. Table: {}", "ACK 375 and 376")
	case in.StreamSpecification != nil && t.hasIndexIn(allocating):
		return inUse("Can't change stream status when an index is being created. Table: {}", "ACK 163")
	}
	return nil
}

func checkBilling(t *table, in tableRequest) *Rejection {
	staysOnDemand := t.onDemand && in.BillingMode == ""
	if staysOnDemand || in.BillingMode == payPerRequest {
		if slices.ContainsFunc(in.throughputs(), func(set throughput) bool { return set.ProvisionedThroughput != nil }) {
			return invalidParameter("Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST", "ACK 56")
		}
		return nil
	}
	if in.BillingMode != "" && in.ProvisionedThroughput == nil {
		return invalidParameter("ProvisionedThroughput must be specified when BillingMode is PROVISIONED", "ACK 57")
	}
	provisioned := map[string]bool{}
	for _, u := range in.GlobalSecondaryIndexUpdates {
		if u.Update != nil {
			provisioned[u.Update.IndexName] = u.Update.ProvisionedThroughput != nil
		}
	}
	for _, i := range t.indexes {
		if t.onDemand && !provisioned[i.name] {
			return invalidParameter("ProvisionedThroughput must be specified for index: "+i.name, "ACK 152")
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
			return invalidParameter("Requested "+member+" for WarmThroughput for "+subject+" is lower than current WarmThroughput, decreasing WarmThroughput is not supported", "ACK 155")
		}
	}
	has, wants := p.ProvisionedThroughput, in.ProvisionedThroughput
	spent := p.decreases.count(now, day) >= 4 && p.decreases.count(now, time.Hour) > 0
	switch {
	case has == nil || wants == nil:
	case *has == *wants:
		return invalid("The provisioned throughput for "+subject+" will not change. The requested value equals the current value.", "ACK 164")
	case spent && p.lowers(wants):
		return overLimit("Provisioned throughput decreases are limited within a given UTC day. After the first 4 decreases, "+
			"each subsequent decrease in the same UTC day can be performed at most once every 3600 seconds.", "ACK 184")
	}
	return nil
}

func checkStream(t *table, in tableRequest) *Rejection {
	switch s := in.StreamSpecification; {
	case s == nil:
	case s.StreamEnabled && t.stream != "":
		return invalid("Table already has an enabled stream: TableName: {}", "ACK 50")
	case !s.StreamEnabled && t.stream == "":
		return invalid("Table has no stream to disable: TableName: {}", "ACK 50")
	}
	return nil
}

func checkEncryption(t *table, in tableRequest) *Rejection {
	switch sse := in.SSESpecification; {
	case sse == nil:
	case !sse.Enabled && t.key == "":
		return invalidParameter("Table is already encrypted by default", "ACK 82")
	case t.key != "" && sse.KMSMasterKeyID == t.key:
		return invalidParameter("Table is already encrypted with given KMSMasterKeyId. Use KMSMasterKeyId parameter if you want to change Master Key", "ACK 82")
	case t.keyChanges.count(t.now, day) >= 4 && t.keyChanges.count(t.now, 6*time.Hour) > 0:
		return overLimit("Encryption mode changes are limited in the 24h window. After the first 4 change, "+
			"each subsequent change in the same window can be performed at most once every 21600 seconds.", "ACK 141")
	}
	return nil
}

func checkClass(t *table, in tableRequest) *Rejection {
	if in.TableClass != "" && t.classChanges.count(t.now, 30*day) >= 2 {
		return overLimit("Updates to TableClass are limited to 2 times in 30 day(s).", "ACK 283")
	}
	return nil
}

func checkProtection(t *table, in tableRequest) *Rejection {
	if in.DeletionProtectionEnabled != nil && t.protectionChanges.count(t.now, protectionCooldown) > 0 {
		return &Rejection{400, "ThrottlingException", "Deletion protection setting for table {} modified within the previous 15000 milliseconds. Please try again later", "ACK 17"}
	}
	return nil
}

func checkExpiry(t *table, in tableRequest) *Rejection {
	switch ttl := in.TimeToLiveSpecification; {
	case ttl == nil:
	case t.expires != "" && ttl.AttributeName != t.expires:
		return invalid("TimeToLive is active on a different AttributeName: current AttributeName is "+t.expires, "ACK 147")
	case ttl.Enabled && t.expires != "":
		return invalid("TimeToLive is already enabled", "ACK 147")
	case !ttl.Enabled && t.expires == "":
		return invalid("TimeToLive is already disabled", "ACK 146")
	case t.expiryChanges.count(t.now, expiryCooldown) > 0:
		return invalid("Time to live has been modified multiple times within a fixed interval", "ACK 143")
	}
	return nil
}

// The order of these two checks was not measured. This one is the harder for a client, which must not
// delete an index of a protected table.
func checkTableDeletion(t *table, _ tableRequest) *Rejection {
	switch {
	case t.hasIndexIn(allocating, backfilling, deleting):
		return inUse("Cannot delete table while indexes are being created, updated, or deleted.", "ACK 150")
	case t.protected:
		return invalid("Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first.", "ACK 16")
	}
	return nil
}
