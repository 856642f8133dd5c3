package awssdk

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// DynamoDB refuses to set most values twice, so an update compares what it changes with the live table.
// What the update does not change is never compared, because it may belong to autoscaling or to a person.

const (
	indexList   = "GlobalSecondaryIndexes"
	tableStream = "StreamSpecification"
	timeToLive  = "TimeToLiveSpecification"
)

// describedProperties are those that an update compares with the response of DescribeTable.
var describedProperties = slices.Concat(throughputs, []string{"BillingMode", "DeletionProtectionEnabled", "SSESpecification", "TableClass", tableStream, indexList})

// A tableReconciler reduces the old and new properties of an update to what the table lacks.
type tableReconciler struct {
	r *provider.Request
	provider.LiveUpdate
}

// inspectTable implements [provider.Resource.Inspect].
func inspectTable(ctx context.Context, r *provider.Request) (provider.LiveUpdate, error) {
	c := &tableReconciler{r, provider.LiveUpdate{
		Previous: cmp.Or(r.Previous.Clone(), value.NewObject()), Properties: cmp.Or(r.Properties.Clone(), value.NewObject()), Restore: value.NewObject(),
	}}
	if provider.Compare(r.Previous, r.Properties).Changed(describedProperties...) {
		t, err := describeIdleTable(ctx, r)
		if err != nil {
			return provider.LiveUpdate{}, err
		}
		if err := c.reconcileDescription(t); err != nil {
			return provider.LiveUpdate{}, err
		}
	}
	err := c.reconcileTimeToLive(ctx)
	return c.LiveUpdate, err
}

// describeIdleTable waits for a change in progress, during which DynamoDB reports the old values.
func describeIdleTable(ctx context.Context, r *provider.Request) (t *types.TableDescription, _ error) {
	idle := *tableActive
	idle.OK, idle.Failed, idle.Timeout = []string{""}, nil, timeLeft(ctx)
	idle.Read = func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		if t, err = describeTable(ctx, r, r.PhysicalID); err != nil {
			return "", "", err
		}
		// Other statuses do not end by themselves. For example, an update may have to replace an inaccessible key.
		if state, detail = tableState(t); slices.Contains([]string{"CREATING", "UPDATING", "DELETING"}, state) {
			return state, detail, nil
		}
		return "", "", nil
	}
	err := idle.Wait(ctx, r)
	return t, err
}

func (c *tableReconciler) reconcileDescription(t *types.TableDescription) error {
	onDemand := t.BillingModeSummary != nil && t.BillingModeSummary.BillingMode == types.BillingModePayPerRequest
	const infrequent = types.TableClassStandardInfrequentAccess
	c.reconcileSwitch("BillingMode", onDemand, billsOnDemand)
	c.reconcileSwitch("DeletionProtectionEnabled", aws.ToBool(t.DeletionProtectionEnabled), func(p *value.Object) bool { return isTrue(p, "DeletionProtectionEnabled") })
	c.reconcileKeptProtection(aws.ToBool(t.DeletionProtectionEnabled))
	c.reconcileSwitch("TableClass", t.TableClassSummary != nil && t.TableClassSummary.TableClass == infrequent,
		func(p *value.Object) bool { return text(p, "TableClass") == string(infrequent) })
	c.reconcileKey(t)
	live := tableThroughput(t, onDemand)
	for name, v := range throughputsToRestore(c.Previous, c.Properties, live).All() {
		c.Restore.Set(name, v)
	}
	reconcileThroughputs(c.Previous, c.Properties, live)
	if err := cmp.Or(c.reconcileStream(t), c.reconcileIndexes(t, onDemand)); err != nil {
		return err
	}
	switchesBilling := billsOnDemand(c.Previous) != billsOnDemand(c.Properties)
	if onDemand != switchesBilling {
		return c.dropCapacity()
	}
	return nil
}

func billsOnDemand(props *value.Object) bool {
	return text(props, "BillingMode") == string(types.BillingModePayPerRequest)
}

// alreadyHas takes a change out of the update, and out of its rollback.
func (c *tableReconciler) alreadyHas(property string) {
	copyMember(c.Previous, c.Properties, property)
	c.Restore.Set(property, c.Properties.Value(property))
}

func copyMember(to, from *value.Object, name string) {
	if from.Has(name) {
		to.Set(name, from.Value(name))
	} else {
		to.Delete(name)
	}
}

// conflict handles a declaration that the table has in another form, which someone else created. A deploy
// fails. A rollback leaves it, and reverts the rest.
func (c *tableReconciler) conflict(existing string) error {
	if c.r.Rollback {
		reportIrreversible(c.r, "the table keeps %s, which the app did not create", existing)
		return nil
	}
	return &advisedError{
		fmt.Errorf("the table already has %s, which the app did not create", existing),
		"declare it as it is in AWS; or, if nothing uses it, remove it from the table. Then deploy again",
	}
}

// reconcileSwitch handles a property that has two effective values.
func (c *tableReconciler) reconcileSwitch(property string, live bool, isOn func(*value.Object) bool) {
	if wanted := isOn(c.Properties); isOn(c.Previous) != wanted && live == wanted {
		c.alreadyHas(property)
	}
}

// reconcileKeptProtection makes a newly declared false a change, if a global table kept its protection when
// the app dropped the setting.
func (c *tableReconciler) reconcileKeptProtection(protected bool) {
	const property = "DeletionProtectionEnabled"
	turnsOff := c.Properties.Has(property) && !isTrue(c.Properties, property)
	if protected && turnsOff && !c.Previous.Has(property) && c.Properties.Has(replicaRegion) {
		c.Previous.Set(property, true)
	}
}

// reconcileKey handles the KMS key. A description has only the key's ARN, so an alias is always sent, which
// DynamoDB accepts.
func (c *tableReconciler) reconcileKey(t *types.TableDescription) {
	const property = "SSESpecification"
	was, wanted, has := encryptionKey(c.Previous), encryptionKey(c.Properties), ""
	if sse := t.SSEDescription; sse != nil && sse.Status != types.SSEStatusDisabled {
		has = cmp.Or(aws.ToString(sse.KMSMasterKeyArn), managedTableKey)
	}
	switch {
	case was == wanted:
	case has == wanted, strings.HasSuffix(has, ":key/"+wanted):
		c.alreadyHas(property)
	case was == "" && has != "":
		c.Restore.Set(property, value.NewObject("SSEEnabled", true, "SSEType", "KMS", "KMSMasterKeyId", has))
	}
}

func (c *tableReconciler) reconcileStream(t *types.TableDescription) error {
	viewType := func(props *value.Object) string { return text(props.Object(tableStream), "StreamViewType") }
	was, wanted, has := viewType(c.Previous), viewType(c.Properties), ""
	if s := t.StreamSpecification; s != nil && aws.ToBool(s.StreamEnabled) {
		has = string(s.StreamViewType)
	}
	switch {
	case was == wanted:
	case has == wanted:
		c.alreadyHas(tableStream)
		c.Attributes = streamARN(t)
	case has == "":
		c.Previous.Delete(tableStream)
	case has == was:
	case c.r.Rollback && wanted == "": // it is not the stream that the deploy enabled
		c.Previous.Delete(tableStream)
	case c.r.Rollback, was == "" && !c.r.Unsure:
		copyMember(c.Properties, c.Previous, tableStream)
		return c.conflict("a stream of the view type " + has)
	default:
		c.Previous.Set(tableStream, value.NewObject("StreamViewType", has))
	}
	return nil
}

// expiryAttribute returns the attribute on which the properties enable TTL, or "".
func expiryAttribute(props *value.Object) string {
	if spec := props.Object(timeToLive); isTrue(spec, "Enabled") {
		return text(spec, "AttributeName")
	}
	return ""
}

func (c *tableReconciler) reconcileTimeToLive(ctx context.Context) error {
	was, wanted, has := expiryAttribute(c.Previous), expiryAttribute(c.Properties), ""
	if was == wanted {
		return nil
	}
	out, err := dynamoClient(c.r.Session).DescribeTimeToLive(ctx, &dynamodb.DescribeTimeToLiveInput{TableName: &c.r.PhysicalID})
	if err != nil {
		return err
	}
	ttl := cmp.Or(out.TimeToLiveDescription, &types.TimeToLiveDescription{})
	if ttl.TimeToLiveStatus == types.TimeToLiveStatusEnabled || ttl.TimeToLiveStatus == types.TimeToLiveStatusEnabling {
		has = aws.ToString(ttl.AttributeName)
	}
	switch {
	case has == wanted:
		c.alreadyHas(timeToLive)
	case has == "":
		c.Previous.Delete(timeToLive)
	case has == was:
	case wanted == "":
		copyMember(c.Previous, c.Properties, timeToLive)
		warn(c.r, "its items still expire by the attribute "+has+", because the app did not enable that TTL")
	default:
		copyMember(c.Properties, c.Previous, timeToLive)
		return c.conflict("a TTL on the attribute " + has)
	}
	return nil
}
