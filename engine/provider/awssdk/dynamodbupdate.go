package awssdk

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/value"
)

// updateTable updates a table in steps. Each UpdateTable call accepts one kind of change, creates
// or deletes at most one index, and fails while the previous change is in progress. The driver
// waits for the last step.
func updateTable(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
	steps, err := tableSteps(r, d)
	if err != nil {
		return provider.Updated{}, err
	}
	var out provider.Updated
	active := *tableActive
	for i, in := range steps {
		if i > 0 {
			active.Timeout = timeLeft(ctx)
			if err := active.Wait(ctx, r); err != nil {
				return out, err
			}
		}
		answer, err := sendInTurn(ctx, r, in)
		if err != nil {
			return out, err
		}
		if stream := streamARN(answer.TableDescription); stream != nil {
			out.Attributes = stream
		}
	}
	if !d.Changed("ResourcePolicy") {
		return out, nil
	}
	table := aws.String(arn(r, "dynamodb", "table/"+r.PhysicalID))
	if policy := document(r.Properties.Object("ResourcePolicy"), "PolicyDocument"); policy != "" {
		_, err = dynamoClient(r.Session).PutResourcePolicy(ctx, &dynamodb.PutResourcePolicyInput{ResourceArn: table, Policy: &policy})
	} else {
		_, err = dynamoClient(r.Session).DeleteResourcePolicy(ctx, &dynamodb.DeleteResourcePolicyInput{ResourceArn: table})
		err = provider.Removed(r, err)
	}
	return out, err
}

// keepsWarmThroughput reports whether a rollback would lower the warm throughput of a
// table or index, which DynamoDB rejects.
func keepsWarmThroughput(r *provider.Request, what string, old, new any) bool {
	warm := func(of any, member string) int64 {
		o, _ := of.(*value.Object)
		return units(o.Object(warmThroughput), member)
	}
	lowered := func(member string) bool { return warm(new, member) < warm(old, member) }
	keeps := r.Rollback && (lowered("ReadUnitsPerSecond") || lowered("WriteUnitsPerSecond"))
	if keeps {
		reportIrreversible(r, "%s keeps its new WarmThroughput, which cannot be reduced", what)
	}
	return keeps
}

// tableSteps returns the UpdateTable calls that an update needs, in the order to send them.
func tableSteps(r *provider.Request, d provider.Diff) ([]*dynamodb.UpdateTableInput, error) {
	want, err := updateTableInput.Input(r)
	if err != nil {
		return nil, err
	}
	was, now := indexes(r.Previous), indexes(r.Properties)
	var steps []*dynamodb.UpdateTableInput
	add := func(in dynamodb.UpdateTableInput) {
		in.TableName = &r.PhysicalID
		steps = append(steps, &in)
	}

	// Delete indexes first, so that a switch to provisioned billing needs no capacity for them.
	for name, old := range was.All() {
		if next, ok := now.Get(name); ok && needsRebuild(old, next) {
			return nil, fmt.Errorf("the keys and projection of index %s cannot be changed: add an index with another name, and remove this one once it is unused", name)
		} else if !ok {
			add(dynamodb.UpdateTableInput{GlobalSecondaryIndexUpdates: []types.GlobalSecondaryIndexUpdate{
				{Delete: &types.DeleteGlobalSecondaryIndexAction{IndexName: aws.String(name)}},
			}})
		}
	}

	rebilled := d.ChangedFrom("BillingMode", "PROVISIONED")
	capacity := dynamodb.UpdateTableInput{}
	if rebilled {
		capacity.BillingMode = want.BillingMode
	}
	if (rebilled || d.Changed("ProvisionedThroughput")) && want.BillingMode != types.BillingModePayPerRequest {
		capacity.ProvisionedThroughput = want.ProvisionedThroughput
	}
	var warm []dynamodb.UpdateTableInput // each warm throughput change needs its own call
	if d.Changed("WarmThroughput") && !keepsWarmThroughput(r, "the table", d.Old, d.New) && want.WarmThroughput != nil {
		warm = append(warm, dynamodb.UpdateTableInput{WarmThroughput: want.WarmThroughput})
	}
	for name, next := range now.All() {
		old, ok := was.Get(name)
		if !ok {
			continue
		}
		u, err := indexCapacity(next)
		if err != nil {
			return nil, err
		}
		if !equalFields(old, next, "WarmThroughput") && !keepsWarmThroughput(r, "index "+name, old, next) && u.WarmThroughput != nil {
			warm = append(warm, dynamodb.UpdateTableInput{GlobalSecondaryIndexUpdates: []types.GlobalSecondaryIndexUpdate{
				{Update: &types.UpdateGlobalSecondaryIndexAction{IndexName: u.IndexName, WarmThroughput: u.WarmThroughput}},
			}})
		}
		u.WarmThroughput = nil
		if !rebilled && equalFields(old, next, "ProvisionedThroughput", "OnDemandThroughput") {
			continue
		}
		if had, _ := indexCapacity(old); had.OnDemandThroughput != nil && u.ProvisionedThroughput == nil {
			limit, none := cmp.Or(u.OnDemandThroughput, &types.OnDemandThroughput{}), aws.Int64(-1)
			u.OnDemandThroughput = &types.OnDemandThroughput{
				MaxReadRequestUnits: cmp.Or(limit.MaxReadRequestUnits, none), MaxWriteRequestUnits: cmp.Or(limit.MaxWriteRequestUnits, none),
			}
		}
		if u.ProvisionedThroughput != nil || u.OnDemandThroughput != nil {
			capacity.GlobalSecondaryIndexUpdates = append(capacity.GlobalSecondaryIndexUpdates, types.GlobalSecondaryIndexUpdate{Update: &u})
		}
	}
	if capacity.BillingMode != "" || capacity.ProvisionedThroughput != nil || capacity.GlobalSecondaryIndexUpdates != nil {
		add(capacity)
	}
	// The table's limits cannot share a request with those of an index.
	hasLimits := want.OnDemandThroughput != nil && want.BillingMode != types.BillingModeProvisioned
	if hasLimits && d.Changed("OnDemandThroughput") {
		add(dynamodb.UpdateTableInput{OnDemandThroughput: want.OnDemandThroughput})
	}
	for _, in := range warm {
		add(in)
	}

	if d.Changed("StreamSpecification") {
		// Changing the view type requires a new stream.
		if r.Previous.Has("StreamSpecification") {
			add(dynamodb.UpdateTableInput{StreamSpecification: &types.StreamSpecification{StreamEnabled: aws.Bool(false)}})
		}
		if s := want.StreamSpecification; s != nil {
			s.StreamEnabled = aws.Bool(true)
			add(dynamodb.UpdateTableInput{StreamSpecification: s})
		}
	}
	if encryptionKey(d.Old) != encryptionKey(d.New) {
		add(dynamodb.UpdateTableInput{SSESpecification: want.SSESpecification})
	}
	if d.ChangedFrom("TableClass", "STANDARD") {
		add(dynamodb.UpdateTableInput{TableClass: want.TableClass})
	}
	if d.ChangedFrom("DeletionProtectionEnabled", "false") {
		add(dynamodb.UpdateTableInput{DeletionProtectionEnabled: want.DeletionProtectionEnabled})
	}

	for name, next := range now.All() {
		if was.Has(name) {
			continue
		}
		create, err := newIndex(next)
		if err != nil {
			return nil, err
		}
		add(dynamodb.UpdateTableInput{
			AttributeDefinitions:        want.AttributeDefinitions,
			GlobalSecondaryIndexUpdates: []types.GlobalSecondaryIndexUpdate{{Create: &create}},
		})
	}
	return steps, nil
}

var (
	indexCapacity = provider.Shape[types.UpdateGlobalSecondaryIndexAction](asIs)
	newIndex      = provider.Shape[types.CreateGlobalSecondaryIndexAction](asIs)
)

const managedTableKey = "alias/aws/dynamodb"

// encryptionKey returns the table's effective KMS key, or "" for the AWS owned key. An update
// compares these values, because DynamoDB rejects a request for the key that the table already
// uses.
func encryptionKey(props *value.Object) string {
	sse := props.Object("SSESpecification")
	if !isTrue(sse, "SSEEnabled") {
		return ""
	}
	return cmp.Or(text(sse, "KMSMasterKeyId"), managedTableKey)
}

// indexes returns the global secondary indexes by name.
func indexes(props *value.Object) *value.Object {
	out := &value.Object{}
	for _, v := range props.List("GlobalSecondaryIndexes") {
		if o, ok := v.(*value.Object); ok {
			out.Set(text(o, "IndexName"), o)
		}
	}
	return out
}

// needsRebuild reports whether an index's keys or projection changed, which requires recreating the
// index. Its queries would fail in the meantime, so the caller rejects such a change, as
// CloudFormation does.
func needsRebuild(old, new any) bool {
	holds := func(v any) string {
		index, _ := v.(*value.Object)
		projection := index.Object("Projection")
		return fmt.Sprint(text(projection, "ProjectionType"), slices.Sorted(slices.Values(texts(projection, "NonKeyAttributes"))))
	}
	return holds(old) != holds(new) || !equalFields(old, new, "KeySchema")
}

// equalFields reports whether two indexes have equal values for the given keys.
func equalFields(old, new any, members ...string) bool {
	a, _ := old.(*value.Object)
	b, _ := new.(*value.Object)
	return value.Equal(pickKeys(a, members...), pickKeys(b, members...))
}
