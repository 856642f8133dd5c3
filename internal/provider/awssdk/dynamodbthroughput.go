package awssdk

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strconv"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

const (
	provisionedThroughput = "ProvisionedThroughput"
	onDemandThroughput    = "OnDemandThroughput"
	warmThroughput        = "WarmThroughput"
)

// throughputs are the properties of a table or index that have a number for reads and one for writes.
var throughputs = []string{provisionedThroughput, onDemandThroughput, warmThroughput}

func tableThroughput(t *types.TableDescription, onDemand bool) *value.Object {
	index := types.GlobalSecondaryIndexDescription{ProvisionedThroughput: t.ProvisionedThroughput, OnDemandThroughput: t.OnDemandThroughput}
	if warm := t.WarmThroughput; warm != nil {
		index.WarmThroughput = &types.GlobalSecondaryIndexWarmThroughputDescription{
			ReadUnitsPerSecond: warm.ReadUnitsPerSecond, WriteUnitsPerSecond: warm.WriteUnitsPerSecond, Status: types.IndexStatus(warm.Status),
		}
	}
	return indexThroughput(&index, onDemand)
}

// indexThroughput returns the throughputs of a live index, as a template would declare them.
func indexThroughput(index *types.GlobalSecondaryIndexDescription, onDemand bool) *value.Object {
	live := value.NewObject()
	set := func(property, member string, n *int64) {
		if aws.ToInt64(n) > 0 {
			members := cmp.Or(live.Object(property), value.NewObject())
			members.Set(member, json.Number(strconv.FormatInt(*n, 10)))
			live.Set(property, members)
		}
	}
	if capacity := index.ProvisionedThroughput; capacity != nil && !onDemand {
		set(provisionedThroughput, "ReadCapacityUnits", capacity.ReadCapacityUnits)
		set(provisionedThroughput, "WriteCapacityUnits", capacity.WriteCapacityUnits)
	}
	if limits := index.OnDemandThroughput; limits != nil {
		set(onDemandThroughput, "MaxReadRequestUnits", limits.MaxReadRequestUnits)
		set(onDemandThroughput, "MaxWriteRequestUnits", limits.MaxWriteRequestUnits)
	}
	// An increase of warm throughput takes minutes, during which DynamoDB reports the old values.
	if warm := index.WarmThroughput; warm != nil && warm.Status != types.IndexStatusUpdating {
		set(warmThroughput, "ReadUnitsPerSecond", warm.ReadUnitsPerSecond)
		set(warmThroughput, "WriteUnitsPerSecond", warm.WriteUnitsPerSecond)
	}
	return live
}

// changedThroughputs names the throughputs that differ between the old and new properties of a table or index,
// apart from one whose live value is unknown.
func changedThroughputs(old, new, live *value.Object) []string {
	return slices.DeleteFunc(slices.Clone(throughputs), func(name string) bool {
		isUnknown := name == warmThroughput && !live.Has(name)
		return isUnknown || value.Equal(old.Value(name), new.Value(name))
	})
}

// throughputsToRestore returns the throughputs that a rollback must restore to another value than old has.
// It needs the properties as they are before [reconcileThroughputs].
func throughputsToRestore(old, new, live *value.Object) *value.Object {
	restore := value.NewObject()
	for _, name := range changedThroughputs(old, new, live) {
		was := cmp.Or(old.Object(name), value.NewObject())
		former, _ := compareUnits(was, new.Object(name), live.Object(name))
		switch {
		case value.Equal(former, was):
		case former.Len() == 0:
			restore.Set(name, nil)
		default:
			restore.Set(name, former)
		}
	}
	return restore
}

// reconcileThroughputs edits old and new, so that they differ only in the throughputs that live lacks.
func reconcileThroughputs(old, new, live *value.Object) {
	for _, name := range changedThroughputs(old, new, live) {
		was := cmp.Or(old.Object(name), value.NewObject())
		_, lacks := compareUnits(was, new.Object(name), live.Object(name))
		if name == provisionedThroughput {
			keepUnchangedCapacity(was, new.Object(name), live.Object(name))
		}
		if !lacks {
			copyMember(old, new, name)
		}
	}
}

// units returns a member of a throughput, or 0 for none. The limit -1 also means none.
func units(throughput *value.Object, member string) int64 {
	n, _ := value.Integer(throughput.Value(member))
	return max(n, 0)
}

// compareUnits reports whether has lacks a number that changes from was to wanted. former is was, with the
// changes that has includes, and with the numbers of has that were not declared.
func compareUnits(was, wanted, has *value.Object) (former *value.Object, lacks bool) {
	former = was.Clone()
	for _, member := range slices.Concat(was.Keys(), wanted.Keys()) {
		switch n := units(wanted, member); {
		case n == units(was, member):
		case n == units(has, member):
			copyMember(former, wanted, member)
		default:
			lacks = true
			if !was.Has(member) {
				copyMember(former, has, member)
			}
		}
	}
	return former, lacks
}

// keepUnchangedCapacity gives the read or write capacity that does not change its live value, which may
// come from autoscaling. A request must have both.
func keepUnchangedCapacity(was, wanted, has *value.Object) {
	for _, member := range wanted.Keys() {
		if has.Has(member) && units(was, member) == units(wanted, member) {
			copyMember(wanted, has, member)
		}
	}
}

// dropCapacity removes provisioned capacity from an update that leaves the table on demand. State can have a
// capacity of 0, which DynamoDB reports for the indexes of such a table.
func (c *tableReconciler) dropCapacity() error {
	sets := func(old, new *value.Object) bool {
		return new.Has(provisionedThroughput) && !value.Equal(old.Value(provisionedThroughput), new.Value(provisionedThroughput))
	}
	was, wanted := indexes(c.Previous), indexes(c.Properties)
	setsCapacity := sets(c.Previous, c.Properties) || slices.ContainsFunc(wanted.Keys(), func(name string) bool { return sets(was.Object(name), wanted.Object(name)) })
	if setsCapacity && !billsOnDemand(c.Properties) && !c.r.Rollback {
		return &advisedError{
			errors.New("the app sets provisioned capacity, but the table was switched to on-demand billing"),
			"declare that in the app: set billingMode to PAY_PER_REQUEST, and remove the read and write capacity and any autoscaling",
		}
	}
	paths := []string{provisionedThroughput, indexList + "." + provisionedThroughput}
	c.Previous, c.Properties = provider.Without(c.Previous, paths), provider.Without(c.Properties, paths)
	return nil
}
