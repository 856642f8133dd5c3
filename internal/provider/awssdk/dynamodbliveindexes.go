package awssdk

import (
	"cmp"
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/org/cdkd-action/engine/value"
)

// reconcileIndexes reduces the global indexes that the update adds, changes or removes to what the table lacks.
func (c *tableReconciler) reconcileIndexes(t *types.TableDescription, onDemand bool) error {
	was, wanted := previousIndexes(c.Previous), indexes(c.Properties)
	var from, to []any
	for _, name := range was.Keys() {
		switch live := liveIndex(t, name); {
		case wanted.Has(name):
		case live == nil:
			c.Restore.Set(indexList+"."+name, nil)
		case c.r.Rollback && needsRebuild(shapeOf(live), was.Value(name)): // it is not the index that the deploy created
		case isBackfilling(*live): // no other index can be deleted before it
			from = slices.Insert(from, 0, was.Value(name))
		default:
			from = append(from, was.Value(name))
		}
	}
	var added []string
	completed := c.completedIndexes()
	for _, name := range wanted.Keys() {
		old, new, live := was.Object(name), wanted.Object(name), liveIndex(t, name)
		switch {
		case live == nil && old != nil && !c.recreates(old, new):
			continue
		case live == nil:
			to, added = append(to, new), append(added, name)
			continue
		case old != nil:
			if isBackfilling(*live) && c.mayHaveBeenAdded(old, new) {
				added = append(added, name)
			}
			c.reconcileDeclaredIndex(old, new, indexThroughput(live, onDemand))
		case needsRebuild(shapeOf(live), new) || c.changesKeyType(t, live):
			if err := c.conflict("an index " + name + " with other keys or another projection"); err != nil {
				return err
			}
			continue
		case completed.Has(name):
			old, added = completed.Object(name), append(added, name) // it may have been deleted and created again
			c.reconcileAddedIndex(old, new, indexThroughput(live, onDemand))
		default:
			old, added = c.reconcileExistingIndex(new, indexThroughput(live, onDemand)), append(added, name)
		}
		from, to = append(from, old), append(to, new)
	}
	setIndexes(c.Previous, from)
	setIndexes(c.Properties, to)
	if added != nil {
		c.Finish = func(ctx context.Context) (string, error) { return awaitNewIndexes(ctx, c.r, added) }
	}
	return nil
}

// completedIndexes returns the indexes that the app had before an unfinished update, which may have deleted
// them. One that still exists is not newly declared, so its capacity may belong to autoscaling.
func (c *tableReconciler) completedIndexes() *value.Object {
	if c.r.Rollback && c.r.Unsure {
		return indexes(c.Properties.Clone())
	}
	return indexes(c.r.LastCompleted.Clone())
}

// mayHaveBeenAdded reports whether an unfinished update may have added an index, in another version than
// the one that is now wanted.
func (c *tableReconciler) mayHaveBeenAdded(old, new *value.Object) bool {
	return c.r.Unsure && !c.r.Rollback && !value.Equal(old, new)
}

func setIndexes(props *value.Object, list []any) {
	props.Set(indexList, list)
	if list == nil {
		props.Delete(indexList)
	}
}

// recreates reports whether an update creates a declared index that someone deleted.
func (c *tableReconciler) recreates(old, new *value.Object) bool {
	return !c.r.Rollback && !value.Equal(old, new)
}

func (c *tableReconciler) reconcileDeclaredIndex(old, new, live *value.Object) {
	if former := throughputsToRestore(old, new, live); former.Len() > 0 {
		c.restoreIndex(old.Clone(), former)
	}
	reconcileThroughputs(old, new, live)
}

// reconcileAddedIndex handles an index that the update adds, although the table has it. A rollback keeps it.
func (c *tableReconciler) reconcileAddedIndex(old, new, live *value.Object) {
	c.restoreIndex(old.Clone(), throughputsToRestore(old, new, live))
	reconcileThroughputs(old, new, live)
}

// reconcileExistingIndex handles a newly declared index that the table already has, and returns it as the
// update's previous value. A rollback returns it to that value.
func (c *tableReconciler) reconcileExistingIndex(new, live *value.Object) (old *value.Object) {
	old = pickKeys(new, "IndexName", "KeySchema", "Projection")
	for name, v := range live.All() {
		if name == provisionedThroughput || new.Has(name) {
			old.Set(name, v)
		}
	}
	c.reconcileAddedIndex(old, new, live)
	return old
}

// restoreIndex records that a rollback restores index, with the given members changed.
func (c *tableReconciler) restoreIndex(index, members *value.Object) {
	for name, v := range members.All() {
		index.Set(name, v)
		if v == nil {
			index.Delete(name)
		}
	}
	c.Restore.Set(indexList+"."+text(index, "IndexName"), index)
}

// previousIndexes is like indexes. After unfinished updates, the list can have several versions of an
// index. A capacity in which they differ is unknown, and is left out so that it counts as changed.
func previousIndexes(props *value.Object) *value.Object {
	last := indexes(props)
	for _, v := range props.List(indexList) {
		version, _ := v.(*value.Object)
		capacity := last.Object(text(version, "IndexName")).Object(provisionedThroughput)
		for member, n := range capacity.All() {
			if !value.Equal(n, version.Object(provisionedThroughput).Value(member)) {
				capacity.Delete(member)
			}
		}
	}
	return last
}

func liveIndex(t *types.TableDescription, name string) *types.GlobalSecondaryIndexDescription {
	n := slices.IndexFunc(t.GlobalSecondaryIndexes, func(i types.GlobalSecondaryIndexDescription) bool { return aws.ToString(i.IndexName) == name })
	if n < 0 {
		return nil
	}
	return &t.GlobalSecondaryIndexes[n]
}

// shapeOf returns a live index's keys and projection, as a template would declare them.
func shapeOf(index *types.GlobalSecondaryIndexDescription) *value.Object {
	var keys, projected []any
	for _, key := range index.KeySchema {
		keys = append(keys, value.NewObject("AttributeName", aws.ToString(key.AttributeName), "KeyType", string(key.KeyType)))
	}
	projection := cmp.Or(index.Projection, &types.Projection{})
	for _, name := range projection.NonKeyAttributes {
		projected = append(projected, name)
	}
	return value.NewObject("KeySchema", keys, "Projection", value.NewObject("ProjectionType", string(projection.ProjectionType), "NonKeyAttributes", projected))
}

// changesKeyType reports whether the app gives one of a live index's keys another type than the table does.
func (c *tableReconciler) changesKeyType(t *types.TableDescription, index *types.GlobalSecondaryIndexDescription) bool {
	declared := map[string]string{}
	for _, v := range c.Properties.List("AttributeDefinitions") {
		attribute, _ := v.(*value.Object)
		declared[text(attribute, "AttributeName")] = text(attribute, "AttributeType")
	}
	return slices.ContainsFunc(t.AttributeDefinitions, func(a types.AttributeDefinition) bool {
		name := aws.ToString(a.AttributeName)
		isKey := slices.ContainsFunc(index.KeySchema, func(key types.KeySchemaElement) bool { return aws.ToString(key.AttributeName) == name })
		return isKey && declared[name] != "" && declared[name] != string(a.AttributeType)
	})
}
