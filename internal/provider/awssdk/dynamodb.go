package awssdk

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

func dynamoClient(s *provider.Session) *dynamodb.Client {
	return provider.Client(s, dynamodb.NewFromConfig)
}

func dynamoOnce(s *provider.Session) *dynamodb.Client {
	return provider.OnceClient(s, dynamodb.NewFromConfig)
}

func dynamodbResources() []provider.Resource {
	return []provider.Resource{table("AWS::DynamoDB::Table"), globalTable()}
}

var tableGone = []string{"ResourceNotFoundException"}

// tableShape holds the binding options shared by all table inputs.
var tableShape = []provider.Option{
	provider.Rename{"SSESpecification.SSEEnabled": "Enabled"},
	provider.Custom("ResourcePolicy", func(v any) (string, error) {
		o, _ := v.(*value.Object)
		return document(o, "PolicyDocument"), nil
	}),
}

var (
	createTableInput = provider.Bind[dynamodb.CreateTableInput](append(tableShape[:len(tableShape):len(tableShape)],
		provider.Finish(func(r *provider.Request, in *dynamodb.CreateTableInput) error {
			// The API requires StreamEnabled. In a template, the presence of StreamSpecification
			// implies it.
			if in.StreamSpecification != nil {
				in.StreamSpecification.StreamEnabled = aws.Bool(true)
			}
			return nil
		}))...)

	// updateTableInput and indexesAndPolicyInput together cover the properties that updateTable can change.
	updateTableInput = provider.Bind[dynamodb.UpdateTableInput](
		provider.ID("TableName"),
		provider.Rename{"SSESpecification.SSEEnabled": "Enabled"},
		defaults("AWS::DynamoDB::Table"))
	indexesAndPolicyInput = provider.Bind[dynamodb.CreateTableInput](append(tableShape[:len(tableShape):len(tableShape)],
		provider.Only("GlobalSecondaryIndexes", "ResourcePolicy"))...)

	timeToLiveInput  = provider.Bind[dynamodb.UpdateTimeToLiveInput](provider.ID("TableName"), provider.Only("TimeToLiveSpecification"))
	backupsInput     = provider.Bind[dynamodb.UpdateContinuousBackupsInput](provider.ID("TableName"), provider.Only("PointInTimeRecoverySpecification"), defaults("AWS::DynamoDB::Table"))
	kinesisEnable    = provider.Bind[dynamodb.EnableKinesisStreamingDestinationInput](provider.ID("TableName"), kinesisOnly, kinesisSpread, kinesisPrecision)
	kinesisOnly      = provider.Only("KinesisStreamSpecification")
	kinesisSpread    = provider.Rename{"KinesisStreamSpecification": "."}
	kinesisPrecision = provider.Rename{"KinesisStreamSpecification.ApproximateCreationDateTimePrecision": "EnableKinesisStreamingConfiguration.ApproximateCreationDateTimePrecision"}
)

// tableActive waits until a table and its indexes are ACTIVE, apart from an index that is backfilling.
// No wait mode skips it, because a table rejects changes while it is being created.
var tableActive = &provider.Waiter{
	From: provider.WaitNone, What: "the table and its indexes to be ACTIVE",
	OK:     []string{string(types.TableStatusActive)},
	Failed: []string{string(types.TableStatusInaccessibleEncryptionCredentials), string(types.TableStatusArchived)},
	First:  500 * time.Millisecond, Growth: 1.05, Cap: 5 * time.Second, Timeout: 30 * time.Minute,
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		t, err := describeTable(ctx, r, r.PhysicalID)
		if err != nil {
			return "", "", err
		}
		state, detail = tableState(t)
		return state, detail, nil
	},
}

// tableState returns the status of what keeps a table busy, or else of the table.
func tableState(t *types.TableDescription) (state, detail string) {
	for _, i := range t.GlobalSecondaryIndexes {
		if i.IndexStatus != types.IndexStatusActive && !isBackfilling(i) {
			return string(i.IndexStatus), "index " + aws.ToString(i.IndexName)
		}
	}
	// Wait for re-encryption to finish. Until then, the table needs its old KMS key, which the
	// deploy may delete next.
	if sse := t.SSEDescription; sse != nil && sse.Status == types.SSEStatusUpdating && t.TableStatus == types.TableStatusActive {
		return string(sse.Status), "encryption key"
	}
	return string(t.TableStatus), ""
}

func describeTable(ctx context.Context, r *provider.Request, name string) (*types.TableDescription, error) {
	out, err := dynamoClient(r.Session).DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: &name})
	if err != nil {
		return nil, err
	}
	return out.Table, nil
}

// A table is identified by its name.
func table(typ string) provider.Resource {
	tableARN := func(r *provider.Request) string { return arn(r, "dynamodb", "table/"+r.PhysicalID) }
	return provider.Resource{
		Type:    typ,
		Name:    "TableName",
		Inputs:  []provider.Input{createTableInput},
		Updates: []provider.Input{updateTableInput, indexesAndPolicyInput},
		Satellites: []provider.Satellite{
			{Properties: []string{"TimeToLiveSpecification"}, Input: timeToLiveInput, Settled: true, Put: putTimeToLive, Reset: resetTimeToLive},
			{
				Properties: []string{"PointInTimeRecoverySpecification"}, Input: backupsInput, Settled: true,
				Put: provider.Call(dynamoClient, (*dynamodb.Client).UpdateContinuousBackups, backupsInput),
				Reset: func(ctx context.Context, r *provider.Request) error {
					_, err := dynamoClient(r.Session).UpdateContinuousBackups(ctx, &dynamodb.UpdateContinuousBackupsInput{
						TableName: &r.PhysicalID, PointInTimeRecoverySpecification: &types.PointInTimeRecoverySpecification{PointInTimeRecoveryEnabled: aws.Bool(false)},
					})
					return err
				},
			},
			{Properties: []string{"ContributorInsightsSpecification"}, Settled: true, Put: putContributorInsights},
			{Properties: []string{"KinesisStreamSpecification"}, Input: kinesisEnable, Settled: true, Put: putKinesisDestination},
		},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				in := &dynamodb.TagResourceInput{ResourceArn: aws.String(tableARN(r))}
				for k, v := range tags {
					in.Tags = append(in.Tags, types.Tag{Key: aws.String(k), Value: aws.String(v)})
				}
				_, err := dynamoClient(r.Session).TagResource(ctx, in)
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := dynamoClient(r.Session).UntagResource(ctx, &dynamodb.UntagResourceInput{ResourceArn: aws.String(tableARN(r)), TagKeys: keys})
				return err
			},
		},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, dynamoOnce, (*dynamodb.Client).CreateTable, createTableInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *out.TableDescription.TableName, Attributes: createdTableAttributes(typ, out.TableDescription)}, nil
		},
		Update:      updateTable,
		CheckUpdate: checkTimeToLive,
		Inspect:     inspectTable,
		Delete:      deleteTable,
		Gone:        tableGone,
		Wait:        tableActive,
		DeleteWait: &provider.Waiter{
			From: provider.WaitNone, What: "the table to be deleted", First: 500 * time.Millisecond, Cap: 5 * time.Second,
			// Only the table's own status counts, because a delete may first delete an index.
			Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
				t, err := describeTable(ctx, r, r.PhysicalID)
				if err != nil {
					return "", "", err
				}
				return string(t.TableStatus), "", nil
			},
		},
		ReadFirst: []string{"KinesisStreamSpecification"},
		Known: func(r *provider.Request) *value.Object {
			name := r.PhysicalID
			if name == "" {
				name = r.Name
			}
			return value.NewObject("Arn", arn(r, "dynamodb", "table/"+name), "TableName", name)
		},
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			t, err := describeTable(ctx, r, text(r.Properties, "TableName"))
			if provider.HasCode(err, tableGone...) {
				return nil, nil
			} else if err != nil {
				return nil, err
			}
			out, err := dynamoClient(r.Session).ListTagsOfResource(ctx, &dynamodb.ListTagsOfResourceInput{ResourceArn: t.TableArn})
			if err != nil {
				return nil, err
			}
			h := &provider.Holder{PhysicalID: *t.TableName, Created: aws.ToTime(t.CreationDateTime), Tags: map[string]string{}}
			for _, tag := range out.Tags {
				h.Tags[aws.ToString(tag.Key)] = aws.ToString(tag.Value)
			}
			return h, nil
		}),
		LookupProves: true,
		Unprotect: func(ctx context.Context, r *provider.Request) error {
			_, err := dynamoClient(r.Session).UpdateTable(ctx, &dynamodb.UpdateTableInput{TableName: &r.PhysicalID, DeletionProtectionEnabled: aws.Bool(false)})
			return err
		},
	}
}

// createdTableAttributes returns the attributes in a CreateTable response.
func createdTableAttributes(typ string, t *types.TableDescription) *value.Object {
	o := streamARN(t)
	if typ == "AWS::DynamoDB::GlobalTable" && t.TableId != nil {
		if o == nil {
			o = value.NewObject()
		}
		o.Set("TableId", *t.TableId)
	}
	return o
}

func streamARN(t *types.TableDescription) *value.Object {
	if t.LatestStreamArn == nil {
		return nil
	}
	return value.NewObject("StreamArn", *t.LatestStreamArn)
}

func checkTimeToLive(d provider.Diff) (warning string, err error) {
	old, new := d.Old.Object("TimeToLiveSpecification"), d.New.Object("TimeToLiveSpecification")
	known := func(name string) bool {
		return name != "" && name != state.Masked && !strings.Contains(name, "{{resolve:")
	}
	from, to := text(old, "AttributeName"), text(new, "AttributeName")
	if isTrue(old, "Enabled") && isTrue(new, "Enabled") && known(from) && known(to) && from != to {
		err = errors.New("renaming the TTL attribute takes two deploys, because DynamoDB allows one TTL change per hour: " +
			"disable TTL, wait an hour, then enable it with the new attribute")
	}
	return "", err
}

func putTimeToLive(ctx context.Context, r *provider.Request) error {
	if !isTrue(r.Properties.Object("TimeToLiveSpecification"), "Enabled") {
		return resetTimeToLive(ctx, r)
	}
	_, err := provider.Invoke(ctx, r, dynamoClient, (*dynamodb.Client).UpdateTimeToLive, timeToLiveInput)
	return unlessAlready("enabled", err)
}

// unlessAlready ignores DynamoDB's refusal of the TTL status that a table has, as when a call is repeated after a
// lost response. A TTL on another attribute is refused with another message.
func unlessAlready(status string, err error) error {
	if isRefusal(err, "ValidationException", "TimeToLive is already "+status) {
		return nil
	}
	return err
}

func resetTimeToLive(ctx context.Context, r *provider.Request) error {
	before := r.Previous.Object("TimeToLiveSpecification")
	if text(before, "Enabled") != "true" {
		return nil // DynamoDB rejects disabling TTL when it is already disabled
	}
	_, err := dynamoClient(r.Session).UpdateTimeToLive(ctx, &dynamodb.UpdateTimeToLiveInput{
		TableName: &r.PhysicalID,
		TimeToLiveSpecification: &types.TimeToLiveSpecification{
			AttributeName: aws.String(text(before, "AttributeName")), Enabled: aws.Bool(false),
		},
	})
	return unlessAlready("disabled", err)
}

func putContributorInsights(ctx context.Context, r *provider.Request) error {
	spec := r.Properties.Object("ContributorInsightsSpecification")
	in := &dynamodb.UpdateContributorInsightsInput{
		TableName: &r.PhysicalID, ContributorInsightsAction: types.ContributorInsightsActionDisable,
		ContributorInsightsMode: types.ContributorInsightsMode(text(spec, "Mode")),
	}
	if text(spec, "Enabled") == "true" {
		in.ContributorInsightsAction = types.ContributorInsightsActionEnable
	} else if r.Previous == nil {
		return nil // a new table has Contributor Insights disabled
	}
	out, err := dynamoClient(r.Session).UpdateContributorInsights(ctx, in)
	if err != nil || out.ContributorInsightsStatus != types.ContributorInsightsStatusEnabling || r.Wait == provider.WaitNone {
		return err
	}
	return insightsEnabled.Wait(ctx, r)
}

// insightsEnabled waits until Contributor Insights is enabled. Enabling it can fail after the call
// returns, for example if the account has reached its quota of CloudWatch rules.
var insightsEnabled = &provider.Waiter{
	What: "Contributor Insights to be ENABLED", OK: []string{"ENABLED"}, Failed: []string{"FAILED"}, Timeout: 5 * time.Minute, TimeoutWarns: true,
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		out, err := dynamoClient(r.Session).DescribeContributorInsights(ctx, &dynamodb.DescribeContributorInsightsInput{TableName: &r.PhysicalID})
		if err != nil {
			return "", "", err
		}
		if out.FailureException != nil {
			detail = aws.ToString(out.FailureException.ExceptionDescription)
		}
		return string(out.ContributorInsightsStatus), detail, nil
	},
}

// putKinesisDestination switches the table from the previous Kinesis stream to the desired one, or
// updates the precision if the stream is unchanged.
func putKinesisDestination(ctx context.Context, r *provider.Request) error {
	c := dynamoClient(r.Session)
	now, before := r.Properties.Object("KinesisStreamSpecification"), r.Previous.Object("KinesisStreamSpecification")
	to, from := text(now, "StreamArn"), text(before, "StreamArn")
	if from != "" && from == to {
		precision := types.ApproximateCreationDateTimePrecision(text(now, "ApproximateCreationDateTimePrecision"))
		if precision == "" {
			precision = types.ApproximateCreationDateTimePrecisionMillisecond
		}
		out, err := c.UpdateKinesisStreamingDestination(ctx, &dynamodb.UpdateKinesisStreamingDestinationInput{
			TableName: &r.PhysicalID, StreamArn: &to,
			UpdateKinesisStreamingConfiguration: &types.UpdateKinesisStreamingConfiguration{ApproximateCreationDateTimePrecision: precision},
		})
		if err != nil {
			return err
		}
		return awaitKinesisDestination(ctx, r, to, out.DestinationStatus)
	}
	if from != "" {
		out, err := c.DisableKinesisStreamingDestination(ctx, &dynamodb.DisableKinesisStreamingDestinationInput{TableName: &r.PhysicalID, StreamArn: &from})
		if err == nil {
			err = awaitKinesisDestination(ctx, r, from, out.DestinationStatus)
		}
		if err != nil {
			return err
		}
	}
	if to == "" {
		return nil
	}
	out, err := provider.Invoke(ctx, r, dynamoClient, (*dynamodb.Client).EnableKinesisStreamingDestination, kinesisEnable)
	if err != nil {
		return err
	}
	return awaitKinesisDestination(ctx, r, to, out.DestinationStatus)
}

// awaitKinesisDestination waits until a change to a table's Kinesis destination is complete. status
// comes from the call that started the change. The wait is needed because a table has one
// destination at a time, and because enabling a destination can fail asynchronously.
func awaitKinesisDestination(ctx context.Context, r *provider.Request, streamARN string, status types.DestinationStatus) error {
	target := types.DestinationStatusActive
	switch status {
	case types.DestinationStatusActive, types.DestinationStatusDisabled:
		return nil
	case types.DestinationStatusDisabling:
		target = types.DestinationStatusDisabled
	}
	waiter := provider.Waiter{
		What: "the Kinesis destination to be " + string(target), OK: []string{string(target)}, Failed: []string{string(types.DestinationStatusEnableFailed)},
		Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
			out, err := dynamoClient(r.Session).DescribeKinesisStreamingDestination(ctx, &dynamodb.DescribeKinesisStreamingDestinationInput{TableName: &r.PhysicalID})
			if err != nil {
				return "", "", err
			}
			for _, d := range out.KinesisDataStreamDestinations {
				if aws.ToString(d.StreamArn) == streamARN {
					return string(d.DestinationStatus), aws.ToString(d.DestinationStatusDescription), nil
				}
			}
			return string(types.DestinationStatusDisabled), "", nil
		},
	}
	// A denial must not end the update between disabling one destination and enabling the next. A rollback would be
	// denied too, and the table's changes would reach no stream.
	if err := waiter.Wait(ctx, r); !provider.AccessDenied(err) {
		return err
	}
	return nil
}
