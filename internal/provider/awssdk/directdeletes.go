package awssdk

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/codebuild"
	"github.com/aws/aws-sdk-go-v2/service/elasticache"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// DirectDelete returns a function that deletes a resource through its service's API, for a type
// whose Cloud Control delete handler fails or ignores an option. It returns nil for other types.
// The function returns [errors.ErrUnsupported] if it cannot do more than the handler.
func DirectDelete(typ string) func(context.Context, *provider.Request) error {
	switch typ {
	case "AWS::RDS::DBProxyTargetGroup":
		return deregisterProxyTargets
	case "AWS::S3::Bucket":
		return deleteWithContents(bucket())
	case "AWS::ECR::Repository":
		return deleteWithContents(repository())
	case "AWS::CodeBuild::ReportGroup":
		return deleteWithReports
	case serverlessCacheType:
		return deleteCacheWithSnapshot
	}
	return nil
}

const serverlessCacheType = "AWS::ElastiCache::ServerlessCache"

// DeletesWithSnapshot reports whether the type's [DirectDelete] takes a final snapshot.
func DeletesWithSnapshot(typ string) bool { return typ == serverlessCacheType }

func deleteWithReports(ctx context.Context, r *provider.Request) error {
	if !isTrue(r.Properties, "DeleteReports") {
		return errors.ErrUnsupported
	}
	_, err := codeBuildClient(r.Session).DeleteReportGroup(ctx, &codebuild.DeleteReportGroupInput{Arn: &r.PhysicalID, DeleteReports: true})
	return err
}

// deleteCacheWithSnapshot first waits while the cache is busy, which includes an earlier attempt's delete.
func deleteCacheWithSnapshot(ctx context.Context, r *provider.Request) error {
	if r.FinalSnapshot == "" {
		return errors.ErrUnsupported
	}
	gone := []string{"ServerlessCacheNotFoundFault"}
	err := awaitServerlessCache(ctx, r, "an idle cache", "available", "create-failed")
	if err != nil {
		return ignoreNotFound(err, gone)
	}
	_, err = cacheClient(r.Session).DeleteServerlessCache(ctx, &elasticache.DeleteServerlessCacheInput{
		ServerlessCacheName: &r.PhysicalID, FinalSnapshotName: &r.FinalSnapshot,
	})
	if err == nil {
		err = awaitServerlessCache(ctx, r, "the final snapshot and the delete")
	}
	return ignoreNotFound(err, gone)
}

// awaitServerlessCache waits until the cache has one of the statuses, or until a read fails because it is gone.
func awaitServerlessCache(ctx context.Context, r *provider.Request, what string, statuses ...string) error {
	waiter := &provider.Waiter{
		What: what, OK: statuses, Timeout: 24 * time.Hour, // the resource's time limit ends it sooner
		Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
			out, err := cacheClient(r.Session).DescribeServerlessCaches(ctx, &elasticache.DescribeServerlessCachesInput{ServerlessCacheName: &r.PhysicalID})
			if err != nil || len(out.ServerlessCaches) == 0 {
				return provider.Invisible, "", err
			}
			return strings.ToLower(aws.ToString(out.ServerlessCaches[0].Status)), "", nil
		},
	}
	return waiter.Wait(ctx, r)
}

// EmptiedOnDelete reports whether the app asks for a bucket's or repository's contents to be deleted
// with it. Cloud Control's handlers receive only the identifier, and so never do that.
func EmptiedOnDelete(typ string, properties *value.Object) bool {
	tags := provider.TagMap(properties.Value("Tags"))
	switch typ {
	case "AWS::S3::Bucket":
		return tags[autoDelete] == "true"
	case "AWS::ECR::Repository":
		return tags[autoDeleteImages] == "true" || isTrue(properties, "EmptyOnDelete")
	}
	return false
}

func deleteWithContents(res provider.Resource) func(context.Context, *provider.Request) error {
	return func(ctx context.Context, r *provider.Request) error {
		if !EmptiedOnDelete(r.Type, r.Properties) {
			return errors.ErrUnsupported
		}
		return ignoreNotFound(res.Delete(ctx, r), res.Gone)
	}
}
