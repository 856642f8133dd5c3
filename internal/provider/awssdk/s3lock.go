package awssdk

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// updateObjectLock applies a change of ObjectLockEnabled. S3 can turn Object Lock on, but never off.
func updateObjectLock(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
	wanted := text(r.Properties, "ObjectLockEnabled") == "true"
	switch {
	case r.Rollback:
		if !wanted && !r.Revert.UpdateFailed {
			reportIrreversible(r, "Object Lock stays enabled: S3 cannot turn it off")
		}
		return provider.Updated{}, nil
	case !wanted:
		return provider.Updated{}, &provider.UnsupportedUpdateError{Type: r.Type, LogicalID: r.LogicalID, Properties: d.Properties()}
	case r.Previous.Has("ObjectLockConfiguration"):
		// The lock is on, and enabling it again would delete the default retention.
		return provider.Updated{}, nil
	}
	return provider.Updated{}, enableObjectLock(ctx, r)
}

func enableObjectLock(ctx context.Context, r *provider.Request) error {
	// Object Lock requires versioning. Enable versioning here, because the driver applies
	// VersioningConfiguration only after Update returns.
	if isVersioned(r.Properties) && !isVersioned(r.Previous) {
		_, err := S3Client(r.Session).PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{
			Bucket: &r.PhysicalID, VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled},
		})
		if err != nil {
			return err
		}
	}
	_, err := S3Client(r.Session).PutObjectLockConfiguration(ctx, &s3.PutObjectLockConfigurationInput{
		Bucket: &r.PhysicalID, ObjectLockConfiguration: &types.ObjectLockConfiguration{ObjectLockEnabled: types.ObjectLockEnabledEnabled},
	})
	return err
}

func isVersioned(bucket *value.Object) bool {
	return text(bucket.Object("VersioningConfiguration"), "Status") == "Enabled"
}

// outlastedByLock lets a rollback continue if Object Lock keeps it from suspending versioning.
func outlastedByLock(versioning provider.Satellite) provider.Satellite {
	tolerant := func(call func(context.Context, *provider.Request) error) func(context.Context, *provider.Request) error {
		return func(ctx context.Context, r *provider.Request) error {
			err := call(ctx, r)
			locked := isTrue(r.Previous, "ObjectLockEnabled") || r.Previous.Has("ObjectLockConfiguration")
			if r.Rollback && locked && provider.HasCode(err, "InvalidBucketState") {
				reportIrreversible(r, "versioning stays enabled: S3 cannot suspend it on a bucket with Object Lock")
				return nil
			}
			return err
		}
	}
	versioning.Put, versioning.Reset = tolerant(versioning.Put), tolerant(versioning.Reset)
	return versioning
}
