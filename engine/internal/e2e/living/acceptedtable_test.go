package living_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

// An adoptedTable is an [adopter] whose table refuses what DynamoDB refuses, and moto does not.
type adoptedTable struct {
	*adopter
	client *dynamodb.Client // makes the manual changes

	mu   sync.Mutex
	sent []string // the changes that deploys and rollbacks requested
}

const (
	tableKeys = `"TableName": "orders", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}, {"AttributeName": "at", "KeyType": "RANGE"}],
		"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}, {"AttributeName": "at", "AttributeType": "S"}]`
	onDemand    = `"BillingMode": "PAY_PER_REQUEST"`
	provisioned = `"ProvisionedThroughput": {"ReadCapacityUnits": 5, "WriteCapacityUnits": 5}`
	protected   = `"DeletionProtectionEnabled": true`
)

func newAdoptedTable(t *testing.T, typ, base string, properties ...string) *adoptedTable {
	t.Helper()
	a := &adoptedTable{adopter: newAdopter(t, sandbox.Moto, typ, base)}
	a.client = dynamodb.NewFromConfig(a.Config())
	a.Intercept = a.intercept
	a.release(properties...)
	return a
}

func newOnDemandTable(t *testing.T, properties ...string) *adoptedTable {
	t.Helper()
	return newAdoptedTable(t, "DynamoDB::Table", tableKeys+", "+onDemand, properties...)
}

// A tableRequest is an UpdateTable or UpdateTimeToLive request.
type tableRequest struct {
	dynamodb.UpdateTableInput
	TimeToLiveSpecification *types.TimeToLiveSpecification
}

func (a *adoptedTable) intercept(r *http.Request) *http.Response {
	_, action, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	if action != "UpdateTable" && action != "UpdateTimeToLive" {
		return nil
	}
	body := enginetest.Must(io.ReadAll(r.Body))
	r.Body = io.NopCloser(bytes.NewReader(body))
	var in tableRequest
	if err := json.Unmarshal(body, &in); err != nil {
		a.T.Error(err)
	}
	change, refusal := a.judge(in)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sent = append(a.sent, change)
	if refusal == "" {
		return nil
	}
	answer := fmt.Sprintf(`{"__type": "com.amazon.coral.validate#ValidationException", "message": %q}`, refusal)
	return &http.Response{StatusCode: http.StatusBadRequest, Header: http.Header{}, Request: r, Body: io.NopCloser(strings.NewReader(answer))}
}

// judge names the change that a request makes, and returns DynamoDB's message if it refuses it. The
// messages are from public reports; those without a source here are matched by many open-source clients.
func (a *adoptedTable) judge(in tableRequest) (change, refusal string) {
	refuseIf := func(refused bool, message string) string {
		if refused {
			return message
		}
		return ""
	}
	table := a.describe()
	switch {
	case in.TimeToLiveSpecification != nil && *in.TimeToLiveSpecification.Enabled:
		return "enable TTL", refuseIf(a.timeToLive() != "", "TimeToLive is already enabled")
	case in.TimeToLiveSpecification != nil: // cloudposse/terraform-aws-dynamodb#94
		return "disable TTL", refuseIf(a.timeToLive() == "", "TimeToLive is already disabled")
	case in.StreamSpecification != nil && *in.StreamSpecification.StreamEnabled: // hashicorp/terraform-provider-aws#18402
		return "enable stream", refuseIf(a.stream() != "", "Table already has an enabled stream: TableName: orders")
	case in.StreamSpecification != nil:
		return "disable stream", ""
	case in.BillingMode != "":
		return "bill " + string(in.BillingMode), ""
	case in.ProvisionedThroughput != nil: // dynamoose/dynamoose#1406
		return "set capacity", refuseIf(table.BillingModeSummary.BillingMode == types.BillingModePayPerRequest,
			"Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST")
	case in.DeletionProtectionEnabled != nil:
		return fmt.Sprint("protect ", *in.DeletionProtectionEnabled), ""
	case in.GlobalSecondaryIndexUpdates == nil:
		return "other", ""
	}
	switch update := in.GlobalSecondaryIndexUpdates[0]; {
	case update.Create != nil:
		name := *update.Create.IndexName
		return "create " + name, refuseIf(slices.Contains(a.indexNames(), name), "Attempting to create an index which already exists")
	case update.Delete != nil:
		return "delete " + *update.Delete.IndexName, ""
	default:
		return "update " + *update.Update.IndexName, ""
	}
}

// wantSent checks the changes that were requested since its last call.
func (a *adoptedTable) wantSent(want ...string) {
	a.T.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(a.sent, want) {
		a.T.Fatalf("sent %q, want %q\n%s", a.sent, want, &a.Output)
	}
	a.sent = nil
}

func (a *adoptedTable) describe() *types.TableDescription {
	return enginetest.Must(a.client.DescribeTable(a.T.Context(), &dynamodb.DescribeTableInput{TableName: new("orders")})).Table
}

func (a *adoptedTable) indexNames() (names []string) {
	for _, index := range a.describe().GlobalSecondaryIndexes {
		names = append(names, *index.IndexName)
	}
	return names
}

func (a *adoptedTable) stream() string {
	if s := a.describe().StreamSpecification; s != nil && aws.ToBool(s.StreamEnabled) {
		return string(s.StreamViewType)
	}
	return ""
}

func (a *adoptedTable) timeToLive() string {
	ttl := enginetest.Must(a.client.DescribeTimeToLive(a.T.Context(), &dynamodb.DescribeTimeToLiveInput{TableName: new("orders")})).TimeToLiveDescription
	if ttl.TimeToLiveStatus != types.TimeToLiveStatusEnabled {
		return ""
	}
	return *ttl.AttributeName
}

func (a *adoptedTable) change(in dynamodb.UpdateTableInput) {
	in.TableName = new("orders")
	enginetest.Must(a.client.UpdateTable(a.T.Context(), &in))
}

func (a *adoptedTable) addIndex(name string, capacity *types.ProvisionedThroughput) {
	a.change(dynamodb.UpdateTableInput{GlobalSecondaryIndexUpdates: []types.GlobalSecondaryIndexUpdate{{Create: &types.CreateGlobalSecondaryIndexAction{
		IndexName: &name, KeySchema: []types.KeySchemaElement{{AttributeName: new("at"), KeyType: "HASH"}},
		Projection: &types.Projection{ProjectionType: "ALL"}, ProvisionedThroughput: capacity,
	}}}})
}

func (a *adoptedTable) deleteIndex(name string) {
	a.change(dynamodb.UpdateTableInput{GlobalSecondaryIndexUpdates: []types.GlobalSecondaryIndexUpdate{{Delete: &types.DeleteGlobalSecondaryIndexAction{IndexName: &name}}}})
}

func (a *adoptedTable) addStream(viewType types.StreamViewType) {
	a.change(dynamodb.UpdateTableInput{StreamSpecification: &types.StreamSpecification{StreamEnabled: new(true), StreamViewType: viewType}})
}

func declaredIndexes(names ...string) string {
	var all []string
	for _, name := range names {
		all = append(all, `{"IndexName": "`+name+`", "KeySchema": [{"AttributeName": "at", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}`)
	}
	return `"GlobalSecondaryIndexes": [` + strings.Join(all, ", ") + `]`
}

func TestAcceptedIndexCanBeDeclaredAndSurvivesARollback(t *testing.T) {
	t.Parallel()
	const replica = `"Replicas": [{"Region": "us-east-1", "DeletionProtectionEnabled": %t`
	for _, tt := range []struct{ typ, plain, indexed string }{ // each takes the deletion protection
		{"Table", `"DeletionProtectionEnabled": %t`, `"DeletionProtectionEnabled": %t`},
		{"GlobalTable", replica + `}]`, replica + `, "GlobalSecondaryIndexes": [{"IndexName": "byDate"}]}]`},
	} {
		t.Run(tt.typ, func(t *testing.T) {
			t.Parallel()
			original := fmt.Sprintf(tt.plain, false)
			a := newAdoptedTable(t, "DynamoDB::"+tt.typ, tableKeys+", "+onDemand, original)
			a.addIndex("byDate", nil)
			a.accept()
			a.failAndRollBack(declaredIndexes("byDate"), fmt.Sprintf(tt.indexed, true))
			a.wantSent("protect true", "protect false")
			if reverted := a.try(original); reverted.Outcome.ExitCode() != 0 {
				t.Fatalf("the reverted app fails: %+v", reverted.Failures)
			}
			a.release(declaredIndexes("byDate"), fmt.Sprintf(tt.indexed, false))
			a.wantSent()
			a.wantNoDrift()
			a.release(original)
			a.wantSent("delete byDate")
		})
	}
}

func TestAcceptedIndexesSurviveWhileOthersAreDeclared(t *testing.T) {
	t.Parallel()
	a := newOnDemandTable(t)
	a.addIndex("first", nil)
	a.addIndex("second", nil)
	a.accept()
	a.failAndRollBack(declaredIndexes("own"))
	a.wantSent("create own", "delete own")
	a.release(declaredIndexes("first"))
	a.wantSent()
	a.wantNoDrift()
	a.release(declaredIndexes("first", "own"))
	a.wantSent("create own")
	a.failAndRollBack(declaredIndexes("first", "own", "second"), protected)
	a.wantSent("protect true", "protect false")
	a.release(declaredIndexes("first", "own", "second"))
	a.wantSent()
	a.wantNoDrift()
}

func TestAcceptedIndexThatIsGoneIsCreatedAndRolledBack(t *testing.T) {
	t.Parallel()
	a := newOnDemandTable(t)
	a.addIndex("byDate", nil)
	a.accept()
	a.deleteIndex("byDate")
	a.failAndRollBack(declaredIndexes("byDate"))
	a.wantSent("create byDate", "delete byDate")
}

func TestBaselineAloneDoesNotProveThatAnAcceptedIndexExists(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{"it exists": nil, "it is gone": {"create byDate"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newOnDemandTable(t)
			a.addIndex("byDate", nil)
			a.accept()
			if want != nil {
				a.deleteIndex("byDate")
			}
			a.AddFault(sandbox.Fault{Action: "GetResource", Code: "AccessDeniedException"})
			a.release(declaredIndexes("byDate"))
			a.wantSent(want...)
		})
	}
}

func TestAcceptedIndexSurvivesARollbackAfterAnUnfinishedUpdate(t *testing.T) {
	t.Parallel()
	a := newOnDemandTable(t)
	a.addIndex("byDate", nil)
	a.accept()
	a.options.NoRollback = true
	fault := a.AddFault(sandbox.Fault{Action: "TagResource", Code: "ValidationException"})
	a.Want(a.try(declaredIndexes("own"), `"Tags": [{"Key": "team", "Value": "shop"}]`), result.Failed)
	a.RemoveFault(fault)
	a.failAfter(declaredIndexes("byDate", "own"))
	a.Rollback()
	if names := a.indexNames(); !slices.Contains(names, "byDate") {
		t.Errorf("the table has the indexes %q\n%s", names, &a.Output)
	}
}

func TestRollbackDoesNotRecreateAnAcceptedIndexThatTheReleaseLeftAlone(t *testing.T) {
	t.Parallel()
	a := newOnDemandTable(t)
	a.addIndex("byDate", nil)
	a.accept()
	declared := a.SavedState().Row("It").Properties
	a.failAfter(declaredIndexes("own"))
	a.deleteIndex("byDate")
	a.rollBack(declared)
	a.wantSent("create own", "delete own")
}

func TestAcceptedIndexWithAnotherProjectionIsLeftAlone(t *testing.T) {
	t.Parallel()
	a := newOnDemandTable(t)
	a.addIndex("byDate", nil)
	a.accept()
	failed := a.try(strings.Replace(declaredIndexes("byDate"), "ALL", "KEYS_ONLY", 1), protected)
	if len(failed.Failures) != 1 || !strings.Contains(failed.Failures[0].Message, "already has an index byDate with other keys or another projection") {
		t.Errorf("got %+v, want the projection to be refused", failed.Failures)
	}
	a.wantSent()
}

func TestRollbackRestoresOnlyTheDeclaredMembersOfAnAcceptedIndex(t *testing.T) {
	t.Parallel()
	a := newAdoptedTable(t, "DynamoDB::Table", tableKeys+", "+provisioned)
	a.addIndex("byDate", &types.ProvisionedThroughput{ReadCapacityUnits: new(int64(9)), WriteCapacityUnits: new(int64(9))})
	a.AddFault(sandbox.Fault{Action: "GetResource", Replace: [2]string{`\"IndexName\":`, `\"WarmThroughput\":{\"ReadUnitsPerSecond\":12000},\"IndexName\":`}})
	a.accept()
	if observed := a.SavedState().Row("It").Observed; !strings.Contains(value.JSON(observed.Value("GlobalSecondaryIndexes")), "WarmThroughput") {
		t.Fatalf("the baseline %s lacks the member that AWS adds", value.JSON(observed))
	}
	a.failAndRollBack(strings.Replace(declaredIndexes("byDate"), `"Projection"`, provisioned+`, "Projection"`, 1))
	a.wantSent("update byDate", "update byDate")
}

func TestAcceptedTimeToLiveCanBeDeclaredAndSurvivesARollback(t *testing.T) {
	t.Parallel()
	a := newOnDemandTable(t)
	enginetest.Must(a.client.UpdateTimeToLive(t.Context(), &dynamodb.UpdateTimeToLiveInput{
		TableName: new("orders"), TimeToLiveSpecification: &types.TimeToLiveSpecification{AttributeName: new("expires"), Enabled: new(true)},
	}))
	a.accept()
	const declared = `"TimeToLiveSpecification": {"AttributeName": "expires", "Enabled": %t}`
	a.failAndRollBack(fmt.Sprintf(declared, true))
	a.failAndRollBack(fmt.Sprintf(declared, false))
	a.release(fmt.Sprintf(declared, true))
	a.wantSent()
}

func TestAcceptedStreamIsNeverReplaced(t *testing.T) {
	t.Parallel()
	const declared = `"StreamSpecification": {"StreamViewType": %q}`
	a := newOnDemandTable(t, fmt.Sprintf(declared, "KEYS_ONLY"))
	a.release() // state keeps the ARN of the disabled stream
	a.wantSent("disable stream")
	a.addStream("NEW_IMAGE")
	a.accept()
	arn := *a.describe().LatestStreamArn

	a.Want(a.try(fmt.Sprintf(declared, "OLD_IMAGE")), result.Failed)
	a.wantSent()
	a.failAndRollBack(fmt.Sprintf(declared, "NEW_IMAGE"))
	a.others = []string{enginetest.UserOf(`{"Fn::GetAtt": ["It", "StreamArn"]}`)}
	a.release(fmt.Sprintf(declared, "NEW_IMAGE"))
	a.wantSent()
	a.wantInAWS(a.Parameter("User"), arn)
}

// Only AWS may set a tag whose key starts with aws:, such as those that CloudFormation leaves behind.
func TestRollbackOfAcceptedTagsSendsNoneOfAWS(t *testing.T) {
	t.Parallel()
	a := newOnDemandTable(t)
	enginetest.Must(a.client.TagResource(t.Context(), &dynamodb.TagResourceInput{
		ResourceArn: a.describe().TableArn, Tags: []types.Tag{{Key: new("team"), Value: new("red")}, {Key: new("aws:origin"), Value: new("x")}},
	}))
	a.accept()
	a.Refresh()
	a.AddFault(sandbox.Fault{Action: "TagResource", Mentions: "aws:origin", Code: "ValidationException", Optional: true})
	a.failAndRollBack(`"Tags": [{"Key": "app", "Value": "shop"}]`)
}

func TestAcceptedOnDemandBillingMustBeDeclared(t *testing.T) {
	t.Parallel()
	a := newAdoptedTable(t, "DynamoDB::Table", tableKeys, provisioned)
	a.change(dynamodb.UpdateTableInput{BillingMode: types.BillingModePayPerRequest})
	a.accept()
	failed := a.try(provisioned)
	if len(failed.Failures) != 1 || !strings.Contains(failed.Failures[0].Remedy, "set billingMode to PAY_PER_REQUEST") {
		t.Errorf("got %+v, want the advice to declare on-demand billing", failed.Failures)
	}
	a.wantSent()
	a.failAndRollBack(onDemand)
	a.release(onDemand)
	a.wantSent()
	a.wantNoDrift()
}
