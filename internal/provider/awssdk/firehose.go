package awssdk

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/firehose"
	"github.com/aws/aws-sdk-go-v2/service/firehose/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

func firehoseClient(s *provider.Session) *firehose.Client {
	return provider.Client(s, firehose.NewFromConfig)
}

func firehoseOnce(s *provider.Session) *firehose.Client {
	return provider.OnceClient(s, firehose.NewFromConfig)
}

func firehoseResources() []provider.Resource { return []provider.Resource{deliveryStream()} }

var (
	createDeliveryInput = provider.Bind[firehose.CreateDeliveryStreamInput]()
	// In UpdateDestination, field names end in Update instead of Configuration, as in
	// S3DestinationUpdate.
	updateDeliveryInput = provider.Bind[firehose.UpdateDestinationInput](
		provider.ID("DeliveryStreamName"), destinationDefaults(),
		provider.Rename{
			"AmazonOpenSearchServerlessDestinationConfiguration":                 "AmazonOpenSearchServerlessDestinationUpdate",
			"AmazonOpenSearchServerlessDestinationConfiguration.S3Configuration": "S3Update",
			"AmazonopensearchserviceDestinationConfiguration":                    "AmazonopensearchserviceDestinationUpdate",
			"AmazonopensearchserviceDestinationConfiguration.S3Configuration":    "S3Update",
			"ElasticsearchDestinationConfiguration":                              "ElasticsearchDestinationUpdate",
			"ElasticsearchDestinationConfiguration.S3Configuration":              "S3Update",
			"ExtendedS3DestinationConfiguration":                                 "ExtendedS3DestinationUpdate",
			"ExtendedS3DestinationConfiguration.S3BackupConfiguration":           "S3BackupUpdate",
			"HttpEndpointDestinationConfiguration":                               "HttpEndpointDestinationUpdate",
			"HttpEndpointDestinationConfiguration.S3Configuration":               "S3Update",
			"IcebergDestinationConfiguration":                                    "IcebergDestinationUpdate",
			"RedshiftDestinationConfiguration":                                   "RedshiftDestinationUpdate",
			"RedshiftDestinationConfiguration.S3Configuration":                   "S3Update",
			"RedshiftDestinationConfiguration.S3BackupConfiguration":             "S3BackupUpdate",
			"S3DestinationConfiguration":                                         "S3DestinationUpdate",
			"SnowflakeDestinationConfiguration":                                  "SnowflakeDestinationUpdate",
			"SnowflakeDestinationConfiguration.S3Configuration":                  "S3Update",
			"SplunkDestinationConfiguration":                                     "SplunkDestinationUpdate",
			"SplunkDestinationConfiguration.S3Configuration":                     "S3Update",
		})
	startDeliveryEncryption = provider.Bind[firehose.StartDeliveryStreamEncryptionInput](provider.ID("DeliveryStreamName"), provider.Only("DeliveryStreamEncryptionConfigurationInput"))
)

// destinationDefaults returns the values that reset removed settings, because Firehose merges an
// update with the existing destination.
func destinationDefaults() provider.Clear {
	off := value.NewObject("Enabled", false)
	all := provider.Clear{"ExtendedS3DestinationConfiguration.DataFormatConversionConfiguration": off, "ExtendedS3DestinationConfiguration.FileExtension": ""}
	for _, kind := range []string{"AmazonOpenSearchServerless", "Amazonopensearchservice", "Elasticsearch", "ExtendedS3", "HttpEndpoint", "Iceberg", "Redshift", "S3", "Snowflake", "Splunk"} {
		at := kind + "DestinationConfiguration."
		all[at+"ProcessingConfiguration"], all[at+"CloudWatchLoggingOptions"] = off, off
		if !strings.HasSuffix(kind, "S3") {
			at += "S3Configuration."
		}
		all[at+"Prefix"], all[at+"ErrorOutputPrefix"], all[at+"CompressionFormat"] = "", "", "UNCOMPRESSED"
		all[at+"BufferingHints"] = value.NewObject("SizeInMBs", "5", "IntervalInSeconds", "300")
		all[at+"EncryptionConfiguration"] = value.NewObject("NoEncryptionConfig", "NoEncryption")
	}
	return all
}

// usesLargeBuffer reports whether a destination without BufferingHints needs a larger default
// buffer than the usual 5 MiB. Format conversion and dynamic partitioning require at least 64 MiB.
func usesLargeBuffer(to *value.Object) bool {
	conversion := to.Object("DataFormatConversionConfiguration")
	return !to.Has("BufferingHints") &&
		((conversion != nil && text(conversion, "Enabled") != "false") || isTrue(to.Object("DynamicPartitioningConfiguration"), "Enabled"))
}

func describeDelivery(ctx context.Context, r *provider.Request, name string) (*types.DeliveryStreamDescription, error) {
	out, err := firehoseClient(r.Session).DescribeDeliveryStream(ctx, &firehose.DescribeDeliveryStreamInput{DeliveryStreamName: &name})
	if err != nil {
		return nil, err
	}
	return out.DeliveryStreamDescription, nil
}

var deliveryActive = &provider.Waiter{
	From: provider.WaitNone, What: "the delivery stream to be ACTIVE",
	OK:     []string{string(types.DeliveryStreamStatusActive)},
	Failed: []string{string(types.DeliveryStreamStatusCreatingFailed)},
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		d, err := describeDelivery(ctx, r, r.PhysicalID)
		if err != nil {
			return "", "", err
		}
		if d.FailureDescription != nil {
			detail = aws.ToString(d.FailureDescription.Details)
		}
		return string(d.DeliveryStreamStatus), detail, nil
	},
}

// readDeletedDelivery reads the state of a stream after a delete call. For a while, Firehose can still
// report the failure of an earlier delete, so a failure counts only if it lasts.
func readDeletedDelivery(ctx context.Context, r *provider.Request) (state, detail string, err error) {
	for pause := time.Second; ; pause *= 2 {
		state, detail, err = deliveryActive.Read(ctx, r)
		if state != string(types.DeliveryStreamStatusDeletingFailed) || pause > 16*time.Second {
			return state, detail, err
		}
		if err := provider.Sleep(ctx, r.Draining, pause); err != nil {
			return "", "", err
		}
	}
}

var deliveryEncrypted = &provider.Waiter{
	What: "the encryption change", OK: []string{"ENABLED", "DISABLED"}, Failed: []string{"ENABLING_FAILED", "DISABLING_FAILED"},
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		d, err := describeDelivery(ctx, r, r.PhysicalID)
		if err != nil || d.DeliveryStreamEncryptionConfiguration == nil {
			return "DISABLED", "", err
		}
		encryption := d.DeliveryStreamEncryptionConfiguration
		if encryption.FailureDescription != nil {
			detail = aws.ToString(encryption.FailureDescription.Details)
		}
		return string(encryption.Status), detail, nil
	},
}

// hasDeclaredKey reports whether a delivery stream is already encrypted with the KMS key in the
// template, which can happen in a resumed update or a rollback. Firehose rejects a request for the
// key that is already in use, so the caller ignores that error.
func hasDeclaredKey(ctx context.Context, r *provider.Request) bool {
	d, err := describeDelivery(ctx, r, r.PhysicalID)
	if err != nil || d.DeliveryStreamEncryptionConfiguration == nil {
		return false
	}
	live, declared := d.DeliveryStreamEncryptionConfiguration, text(r.Properties.Object("DeliveryStreamEncryptionConfigurationInput"), "KeyARN")
	return declared != "" && aws.ToString(live.KeyARN) == declared && live.Status == types.DeliveryStreamEncryptionStatusEnabled
}

func deliveryNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	name := text(r.Properties, "DeliveryStreamName")
	out, err := firehoseClient(r.Session).ListTagsForDeliveryStream(ctx, &firehose.ListTagsForDeliveryStreamInput{DeliveryStreamName: &name})
	if err != nil {
		return nil, ignoreNotFound(err, []string{"ResourceNotFoundException"})
	}
	return &provider.Holder{PhysicalID: name, Tags: tagMap(out.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value })}, nil
}

// createDelivery creates a stream. Firehose can refuse its key and still leave it as CREATING_FAILED
// (cdkd issue 9888). The error then comes with the stream's ID, so that the stack can delete it.
func createDelivery(ctx context.Context, r *provider.Request) (provider.Created, error) {
	made := provider.Created{PhysicalID: text(r.Properties, "DeliveryStreamName")}
	_, refusal := provider.Invoke(ctx, r, firehoseOnce, (*firehose.Client).CreateDeliveryStream, createDeliveryInput)
	if refusal == nil {
		return made, nil
	}
	if !provider.HasCode(refusal, "InvalidKMSResourceException") {
		return provider.Created{}, refusal
	}
	left, err := deliveryNamed(ctx, r)
	switch {
	case err != nil: // not wrapped, because the status of either response would mean that nothing was created
		return provider.Created{}, fmt.Errorf("%w: %v; check whether the stream exists: %v", provider.ErrUnfinished, refusal, err)
	case left != nil && provider.CreatedWith(r.OwnerTag, left.Tags):
		return made, refusal
	}
	return provider.Created{}, refusal
}

// A delivery stream is identified by its name.
func deliveryStream() provider.Resource {
	return provider.Resource{
		Type:    "AWS::KinesisFirehose::DeliveryStream",
		Name:    "DeliveryStreamName",
		Inputs:  []provider.Input{createDeliveryInput},
		Updates: []provider.Input{updateDeliveryInput},
		Satellites: []provider.Satellite{{
			Properties: []string{"DeliveryStreamEncryptionConfigurationInput"}, Input: startDeliveryEncryption,
			Put: func(ctx context.Context, r *provider.Request) error {
				if r.Previous == nil {
					return nil // this is a create, so CreateDeliveryStream has already enabled encryption
				}
				if _, err := provider.Invoke(ctx, r, firehoseClient, (*firehose.Client).StartDeliveryStreamEncryption, startDeliveryEncryption); err != nil && !hasDeclaredKey(ctx, r) {
					return err
				}
				return deliveryEncrypted.Wait(ctx, r)
			},
			Reset: func(ctx context.Context, r *provider.Request) error {
				if _, err := firehoseClient(r.Session).StopDeliveryStreamEncryption(ctx, &firehose.StopDeliveryStreamEncryptionInput{DeliveryStreamName: &r.PhysicalID}); err != nil {
					return err
				}
				return deliveryEncrypted.Wait(ctx, r)
			},
		}},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				_, err := firehoseClient(r.Session).TagDeliveryStream(ctx, &firehose.TagDeliveryStreamInput{
					DeliveryStreamName: &r.PhysicalID, Tags: tagSlice(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} }),
				})
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := firehoseClient(r.Session).UntagDeliveryStream(ctx, &firehose.UntagDeliveryStreamInput{DeliveryStreamName: &r.PhysicalID, TagKeys: keys})
				return err
			},
		},
		Create: createDelivery,
		// An update requires the current version ID and the ID of the single destination.
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			// If the destination type changed, drop the old destination from Previous. If it were
			// left in Previous, its settings would count as removed, and the request would include
			// their defaults.
			kept := *r
			kept.Previous = provider.Without(r.Previous, difference(r.Previous.Keys(), r.Properties.Keys()))
			in, err := updateDeliveryInput.Input(&kept)
			if err != nil {
				return provider.Updated{}, err
			}
			if to := in.ExtendedS3DestinationUpdate; to != nil && to.BufferingHints != nil && usesLargeBuffer(r.Properties.Object("ExtendedS3DestinationConfiguration")) {
				to.BufferingHints.SizeInMBs = aws.Int32(128)
			}
			now, err := describeDelivery(ctx, r, r.PhysicalID)
			if err != nil {
				return provider.Updated{}, err
			}
			in.CurrentDeliveryStreamVersionId = now.VersionId
			if len(now.Destinations) > 0 {
				in.DestinationId = now.Destinations[0].DestinationId
			}
			_, err = firehoseClient(r.Session).UpdateDestination(ctx, in)
			return provider.Updated{}, err
		},
		Delete: provider.Call(firehoseClient, (*firehose.Client).DeleteDeliveryStream, byID[firehose.DeleteDeliveryStreamInput]("DeliveryStreamName")),
		Gone:   []string{"ResourceNotFoundException"},
		Wait:   deliveryActive,
		DeleteWait: &provider.Waiter{
			From: provider.WaitNone, What: "the delivery stream to be deleted", First: 500 * time.Millisecond, Read: readDeletedDelivery,
			Failed: []string{string(types.DeliveryStreamStatusDeletingFailed)},
		},
		Lookup:       provider.OneByOne(deliveryNamed),
		LookupProves: true,
		Known: func(r *provider.Request) *value.Object {
			name := r.PhysicalID
			if name == "" {
				name = r.Name
			}
			if name == "" {
				return nil
			}
			return value.NewObject("Arn", arn(r, "firehose", "deliverystream/"+name))
		},
	}
}
