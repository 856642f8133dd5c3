package awssdk

import (
	"context"
	"errors"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// bucketParts defines the API calls that set each bucket configuration, such as versioning or
// logging. A removed configuration is reset to the default of a new bucket.
func bucketParts() []provider.Satellite {
	parts := []provider.Satellite{
		bucketPart("AccelerateConfiguration", (*s3.Client).PutBucketAccelerateConfiguration,
			resetTo((*s3.Client).PutBucketAccelerateConfiguration, func(b *string) *s3.PutBucketAccelerateConfigurationInput {
				return &s3.PutBucketAccelerateConfigurationInput{Bucket: b, AccelerateConfiguration: &types.AccelerateConfiguration{Status: types.BucketAccelerateStatusSuspended}}
			}),
			provider.Rename{"AccelerateConfiguration.AccelerationStatus": "Status"}),
		bucketPart("BucketEncryption", (*s3.Client).PutBucketEncryption,
			resetTo((*s3.Client).DeleteBucketEncryption, func(b *string) *s3.DeleteBucketEncryptionInput { return &s3.DeleteBucketEncryptionInput{Bucket: b} }),
			provider.Rename{"BucketEncryption": "ServerSideEncryptionConfiguration"},
			provider.Rewrite[types.ServerSideEncryptionConfiguration]("BucketEncryption", encryptionConfiguration)),
		bucketPart("CorsConfiguration", (*s3.Client).PutBucketCors,
			resetTo((*s3.Client).DeleteBucketCors, func(b *string) *s3.DeleteBucketCorsInput { return &s3.DeleteBucketCorsInput{Bucket: b} }),
			provider.Rewrite[types.CORSConfiguration]("CorsConfiguration", corsConfiguration)),
		bucketPart("LifecycleConfiguration", (*s3.Client).PutBucketLifecycleConfiguration,
			resetTo((*s3.Client).DeleteBucketLifecycle, func(b *string) *s3.DeleteBucketLifecycleInput { return &s3.DeleteBucketLifecycleInput{Bucket: b} }),
			provider.Rewrite[types.BucketLifecycleConfiguration]("LifecycleConfiguration", lifecycleConfiguration),
			provider.Finish(func(r *provider.Request, in *s3.PutBucketLifecycleConfigurationInput) error {
				size := text(r.Properties.Object("LifecycleConfiguration"), "TransitionDefaultMinimumObjectSize")
				in.TransitionDefaultMinimumObjectSize = types.TransitionDefaultMinimumObjectSize(size)
				return nil
			})),
		bucketPart("LoggingConfiguration", (*s3.Client).PutBucketLogging,
			resetTo((*s3.Client).PutBucketLogging, func(b *string) *s3.PutBucketLoggingInput {
				return &s3.PutBucketLoggingInput{Bucket: b, BucketLoggingStatus: &types.BucketLoggingStatus{}}
			}),
			provider.Rename{"LoggingConfiguration": "BucketLoggingStatus"},
			provider.Rewrite[types.BucketLoggingStatus]("LoggingConfiguration", loggingStatus),
			provider.Finish(func(r *provider.Request, in *s3.PutBucketLoggingInput) error {
				if l := in.BucketLoggingStatus.LoggingEnabled; l != nil && l.TargetBucket == nil {
					l.TargetBucket = &r.PhysicalID // by default, a bucket logs to itself
				}
				return nil
			})),
		bucketPart("NotificationConfiguration", (*s3.Client).PutBucketNotificationConfiguration,
			resetTo((*s3.Client).PutBucketNotificationConfiguration, func(b *string) *s3.PutBucketNotificationConfigurationInput {
				return &s3.PutBucketNotificationConfigurationInput{Bucket: b, NotificationConfiguration: &types.NotificationConfiguration{}}
			}),
			provider.Rewrite[types.NotificationConfiguration]("NotificationConfiguration", notificationConfiguration)),
		bucketPart("ObjectLockConfiguration", (*s3.Client).PutObjectLockConfiguration,
			resetTo((*s3.Client).PutObjectLockConfiguration, func(b *string) *s3.PutObjectLockConfigurationInput {
				return &s3.PutObjectLockConfigurationInput{Bucket: b, ObjectLockConfiguration: &types.ObjectLockConfiguration{ObjectLockEnabled: types.ObjectLockEnabledEnabled}}
			}),
			provider.Finish(func(r *provider.Request, in *s3.PutObjectLockConfigurationInput) error {
				if lock := in.ObjectLockConfiguration; lock != nil && lock.ObjectLockEnabled == "" && isTrue(r.Properties, "ObjectLockEnabled") {
					lock.ObjectLockEnabled = types.ObjectLockEnabledEnabled // optional in a template, required by S3
				}
				return nil
			})),
		bucketPart("OwnershipControls", (*s3.Client).PutBucketOwnershipControls,
			resetTo((*s3.Client).DeleteBucketOwnershipControls, func(b *string) *s3.DeleteBucketOwnershipControlsInput {
				return &s3.DeleteBucketOwnershipControlsInput{Bucket: b}
			})),
		bucketPart("PublicAccessBlockConfiguration", (*s3.Client).PutPublicAccessBlock,
			resetTo((*s3.Client).PutPublicAccessBlock, func(b *string) *s3.PutPublicAccessBlockInput {
				on := aws.Bool(true)
				return &s3.PutPublicAccessBlockInput{Bucket: b, PublicAccessBlockConfiguration: &types.PublicAccessBlockConfiguration{
					BlockPublicAcls: on, BlockPublicPolicy: on, IgnorePublicAcls: on, RestrictPublicBuckets: on,
				}}
			})),
		bucketPart("ReplicationConfiguration", (*s3.Client).PutBucketReplication,
			resetTo((*s3.Client).DeleteBucketReplication, func(b *string) *s3.DeleteBucketReplicationInput { return &s3.DeleteBucketReplicationInput{Bucket: b} }),
			provider.Rewrite[types.ReplicationConfiguration]("ReplicationConfiguration", replicationConfiguration)),
		outlastedByLock(bucketPart("VersioningConfiguration", (*s3.Client).PutBucketVersioning,
			resetTo((*s3.Client).PutBucketVersioning, func(b *string) *s3.PutBucketVersioningInput {
				return &s3.PutBucketVersioningInput{Bucket: b, VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusSuspended}}
			}))),
		bucketPart("WebsiteConfiguration", (*s3.Client).PutBucketWebsite,
			resetTo((*s3.Client).DeleteBucketWebsite, func(b *string) *s3.DeleteBucketWebsiteInput { return &s3.DeleteBucketWebsiteInput{Bucket: b} }),
			provider.Rewrite[types.WebsiteConfiguration]("WebsiteConfiguration", websiteConfiguration)),
		{Properties: []string{"AbacStatus"}, Put: putAbac},
		{Properties: []string{"AccessControl"}, Put: putACL},
		bucketList("AnalyticsConfigurations", provider.Shape[types.AnalyticsConfiguration](analyticsConfiguration, provider.Custom("Filter", analyticsFilter)),
			func(ctx context.Context, c *s3.Client, b, id string, v types.AnalyticsConfiguration) error {
				_, err := c.PutBucketAnalyticsConfiguration(ctx, &s3.PutBucketAnalyticsConfigurationInput{Bucket: &b, Id: &id, AnalyticsConfiguration: &v})
				return err
			},
			func(ctx context.Context, c *s3.Client, b, id string) error {
				_, err := c.DeleteBucketAnalyticsConfiguration(ctx, &s3.DeleteBucketAnalyticsConfigurationInput{Bucket: &b, Id: &id})
				return err
			}),
		bucketList("IntelligentTieringConfigurations", provider.Shape[types.IntelligentTieringConfiguration](intelligentTieringConfiguration),
			func(ctx context.Context, c *s3.Client, b, id string, v types.IntelligentTieringConfiguration) error {
				_, err := c.PutBucketIntelligentTieringConfiguration(ctx, &s3.PutBucketIntelligentTieringConfigurationInput{Bucket: &b, Id: &id, IntelligentTieringConfiguration: &v})
				return err
			},
			func(ctx context.Context, c *s3.Client, b, id string) error {
				_, err := c.DeleteBucketIntelligentTieringConfiguration(ctx, &s3.DeleteBucketIntelligentTieringConfigurationInput{Bucket: &b, Id: &id})
				return err
			}),
		bucketList("InventoryConfigurations", provider.Shape[types.InventoryConfiguration](inventoryConfiguration),
			func(ctx context.Context, c *s3.Client, b, id string, v types.InventoryConfiguration) error {
				_, err := c.PutBucketInventoryConfiguration(ctx, &s3.PutBucketInventoryConfigurationInput{Bucket: &b, Id: &id, InventoryConfiguration: &v})
				return err
			},
			func(ctx context.Context, c *s3.Client, b, id string) error {
				_, err := c.DeleteBucketInventoryConfiguration(ctx, &s3.DeleteBucketInventoryConfigurationInput{Bucket: &b, Id: &id})
				return err
			}),
		bucketList("MetricsConfigurations", provider.Shape[types.MetricsConfiguration](metricsConfiguration, provider.Custom("Filter", metricsFilter)),
			func(ctx context.Context, c *s3.Client, b, id string, v types.MetricsConfiguration) error {
				_, err := c.PutBucketMetricsConfiguration(ctx, &s3.PutBucketMetricsConfigurationInput{Bucket: &b, Id: &id, MetricsConfiguration: &v})
				return err
			},
			func(ctx context.Context, c *s3.Client, b, id string) error {
				_, err := c.DeleteBucketMetricsConfiguration(ctx, &s3.DeleteBucketMetricsConfigurationInput{Bucket: &b, Id: &id})
				return err
			}),
	}
	after := map[string][]string{
		"AccessControl":          {"OwnershipControls", "PublicAccessBlockConfiguration"},
		"LifecycleConfiguration": {"VersioningConfiguration"},
		// A bucket that logs to itself may need its ACL to allow log delivery first.
		"LoggingConfiguration":     {"AccessControl"},
		"ObjectLockConfiguration":  {"VersioningConfiguration"},
		"ReplicationConfiguration": {"VersioningConfiguration"},
	}
	for i := range parts {
		parts[i].After = after[parts[i].Properties[0]]
	}
	return parts
}

// bucketPart defines a bucket configuration that a single Put call replaces.
func bucketPart[In, Out any](property string, put provider.Operation[s3.Client, In, Out, s3.Options],
	reset func(context.Context, *provider.Request) error, opts ...provider.Option) provider.Satellite {
	in := provider.Bind[In](append(opts, provider.ID("Bucket"), provider.Only(property))...)
	return provider.Satellite{Properties: []string{property}, Input: in, Put: provider.Call(S3Client, put, in), Reset: reset}
}

// resetTo returns a Reset function that calls op with the given input.
func resetTo[In, Out any](op provider.Operation[s3.Client, In, Out, s3.Options], input func(bucket *string) *In) func(context.Context, *provider.Request) error {
	return func(ctx context.Context, r *provider.Request) error {
		_, err := op(S3Client(r.Session), ctx, input(&r.PhysicalID))
		return err
	}
}

// bucketList defines a list of bucket configurations that are put and deleted individually by Id.
func bucketList[T any](property string, shape func(any) (T, error),
	put func(ctx context.Context, c *s3.Client, bucket, id string, v T) error,
	remove func(ctx context.Context, c *s3.Client, bucket, id string) error) provider.Satellite {
	return provider.Members(property, provider.Key("Id"),
		func(ctx context.Context, r *provider.Request, element any) error {
			o, _ := element.(*value.Object)
			v, err := shape(element)
			if err != nil {
				return err
			}
			return put(ctx, S3Client(r.Session), r.PhysicalID, text(o, "Id"), v)
		},
		func(ctx context.Context, r *provider.Request, element any) error {
			o, _ := element.(*value.Object)
			return ignoreNotFound(remove(ctx, S3Client(r.Session), r.PhysicalID, text(o, "Id")), []string{"NoSuchConfiguration"})
		})
}

func putAbac(ctx context.Context, r *provider.Request) error {
	status := types.BucketAbacStatus(text(r.Properties, "AbacStatus"))
	if status == "" {
		status = types.BucketAbacStatusDisabled
	}
	_, err := S3Client(r.Session).PutBucketAbac(ctx, &s3.PutBucketAbacInput{Bucket: &r.PhysicalID, AbacStatus: &types.AbacStatus{Status: status}})
	return err
}

// putACL sets a canned ACL. It skips "private" on a new bucket, which is already private and
// usually has ACLs disabled.
func putACL(ctx context.Context, r *provider.Request) error {
	acl := cannedACL(text(r.Properties, "AccessControl"))
	if acl == types.BucketCannedACLPrivate && r.Previous == nil {
		return nil
	}
	_, err := S3Client(r.Session).PutBucketAcl(ctx, &s3.PutBucketAclInput{Bucket: &r.PhysicalID, ACL: acl})
	if acl == types.BucketCannedACLPrivate && provider.HasCode(err, "AccessControlListNotSupported") {
		return nil
	}
	return err
}

// cannedACL spells AccessControl as the API does: LogDeliveryWrite is
// log-delivery-write.
func cannedACL(name string) types.BucketCannedACL {
	if name == "" {
		return types.BucketCannedACLPrivate
	}
	var b strings.Builder
	for i, c := range name {
		if i > 0 && c >= 'A' && c <= 'Z' {
			b.WriteByte('-')
		}
		b.WriteRune(c)
	}
	return types.BucketCannedACL(strings.ToLower(b.String()))
}

var (
	s3Tag           = provider.Shape[types.Tag](asIs)
	analyticsAnd    = provider.Shape[types.AnalyticsAndOperator](asIs)
	metricsAnd      = provider.Shape[types.MetricsAndOperator](asIs)
	errOtherFilters = errors.New("a filter takes Prefix, TagFilters and, for metrics, AccessPointArn")
)

func asIs(v any) any { return v }

// The SDK represents analytics and metrics filters as union types, so they need the custom
// conversions below.

func analyticsFilter(v any) (types.AnalyticsFilter, error) {
	o, _ := v.(*value.Object)
	switch kind, member, _ := o.Sole(); kind {
	case "Prefix":
		return &types.AnalyticsFilterMemberPrefix{Value: text(o, "Prefix")}, nil
	case "Tag":
		tag, err := s3Tag(member)
		return &types.AnalyticsFilterMemberTag{Value: tag}, err
	case "And":
		and, err := analyticsAnd(member)
		return &types.AnalyticsFilterMemberAnd{Value: and}, err
	}
	return nil, errOtherFilters
}

func metricsFilter(v any) (types.MetricsFilter, error) {
	o, _ := v.(*value.Object)
	switch kind, member, _ := o.Sole(); kind {
	case "Prefix":
		return &types.MetricsFilterMemberPrefix{Value: text(o, "Prefix")}, nil
	case "AccessPointArn":
		return &types.MetricsFilterMemberAccessPointArn{Value: text(o, "AccessPointArn")}, nil
	case "Tag":
		tag, err := s3Tag(member)
		return &types.MetricsFilterMemberTag{Value: tag}, err
	case "And":
		and, err := metricsAnd(member)
		return &types.MetricsFilterMemberAnd{Value: and}, err
	}
	return nil, errOtherFilters
}
