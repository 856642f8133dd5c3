package state

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"
)

const maxKeysPerDelete = 1000 // the maximum number of keys per DeleteObjects request

// removeAll deletes keys unconditionally and joins the errors.
func (s *Store) removeAll(ctx context.Context, keys []string) error {
	ids := make([]types.ObjectIdentifier, len(keys))
	for i := range keys {
		ids[i].Key = &keys[i]
	}
	return s.removeVersions(ctx, ids)
}

func (s *Store) removeVersions(ctx context.Context, ids []types.ObjectIdentifier) error {
	var errs []error
	for len(ids) > 0 {
		n := min(maxKeysPerDelete, len(ids))
		out, err := s.client.DeleteObjects(ctx, &s3.DeleteObjectsInput{
			Bucket: &s.bucket,
			Delete: &types.Delete{Objects: ids[:n], Quiet: aws.Bool(true)},
		})
		if err != nil {
			return s.failed("delete", "", deleteAction(ids[0].VersionId), Absent, err)
		}
		for _, e := range out.Errors {
			errs = append(errs, s.deleteError(e))
		}
		ids = ids[n:]
	}
	return errors.Join(errs...)
}

// deleteError converts a per-object error of DeleteObjects, which S3 returns with status 200.
func (s *Store) deleteError(e types.Error) error {
	key, why := aws.ToString(e.Key), &smithy.GenericAPIError{Code: aws.ToString(e.Code), Message: aws.ToString(e.Message)}
	if why.Code == "AccessDenied" {
		return &AccessError{s.bucket, key, deleteAction(e.VersionId), why}
	}
	return &RequestError{s.bucket, key, "delete", why}
}

// deleteAction returns the IAM action for deleting an object or one of its versions.
func deleteAction(version *string) string {
	if aws.ToString(version) != "" {
		return "s3:DeleteObjectVersion"
	}
	return "s3:DeleteObject"
}

// purge removes the earlier versions of one object, which a versioned bucket
// keeps readable after a delete.
func (s *Store) purge(ctx context.Context, key string) error {
	return s.purgeAll(ctx, key, func(found string) bool { return found == key })
}

// purgeAll is like purge for all objects under prefix that match wanted.
func (s *Store) purgeAll(ctx context.Context, prefix string, wanted func(key string) bool) error {
	var old []types.ObjectIdentifier
	in := &s3.ListObjectVersionsInput{Bucket: &s.bucket, Prefix: &prefix}
	for {
		out, err := s.client.ListObjectVersions(ctx, in)
		if err != nil {
			return s.failed("list the versions of", prefix, "s3:ListBucketVersions", Absent, err)
		}
		for _, v := range out.Versions {
			if wanted(aws.ToString(v.Key)) && !aws.ToBool(v.IsLatest) {
				old = append(old, types.ObjectIdentifier{Key: v.Key, VersionId: v.VersionId})
			}
		}
		for _, m := range out.DeleteMarkers {
			if wanted(aws.ToString(m.Key)) && !aws.ToBool(m.IsLatest) {
				old = append(old, types.ObjectIdentifier{Key: m.Key, VersionId: m.VersionId})
			}
		}
		if !aws.ToBool(out.IsTruncated) {
			break
		}
		in.KeyMarker, in.VersionIdMarker = out.NextKeyMarker, out.NextVersionIdMarker
	}
	return s.removeVersions(ctx, old)
}

// Purge deletes an object's noncurrent versions. If it cannot, it warns once per run.
func (s *Store) Purge(ctx context.Context, key string) {
	s.warnIfNotPurged(key, s.purge(ctx, key))
}

// purgeFolder is like [Store.Purge], but deletes the noncurrent versions of every object under
// folder whose key matches wanted.
func (s *Store) purgeFolder(ctx context.Context, folder string, wanted func(key string) bool) {
	s.warnIfNotPurged(folder, s.purgeAll(ctx, folder, wanted))
}

func (s *Store) warnIfNotPurged(key string, err error) {
	if err != nil {
		s.warnOnce("purge", fmt.Sprintf("earlier versions of %s remain in the bucket; removing them requires s3:ListBucketVersions and s3:DeleteObjectVersion: "+
			"%v", key, err))
	}
}

// PurgeLock deletes the lock file's noncurrent S3 versions. Only the run that holds the lock may
// call it, and a failure is harmless.
func (k *Stack) PurgeLock(ctx context.Context) error { return k.store.purge(ctx, k.key(lockName)) }

// objectsWithProperties are the objects that hold the properties of resources.
var objectsWithProperties = [...]string{recordName, journalName, pendingName, ledgerName, retainedName}

// PurgeVersions deletes the noncurrent versions of the state file, rollback journal, create-token
// ledger, pending operations and retained list, and of the exports index, which repeats outputs.
// These versions are the backups, so purge them only to remove sensitive data.
func (k *Stack) PurgeVersions(ctx context.Context) error {
	var errs []error
	for _, name := range objectsWithProperties {
		err := k.store.purge(ctx, k.key(name))
		errs = append(errs, err)
		if is[*AccessError](err) {
			return errors.Join(errs...) // the remaining objects need the same permission
		}
	}
	return errors.Join(append(errs, k.store.purge(ctx, k.store.Exports(k.Region).key()))...)
}
