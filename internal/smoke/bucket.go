package main

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// bucket names the unversioned bucket for this run's state and assets.
func (s smokeTest) bucket() string { return "cdkd-" + s.name }

func (s smokeTest) createBucket(ctx context.Context) error {
	client, in := s3.NewFromConfig(s.aws), &s3.CreateBucketInput{Bucket: new(s.bucket())}
	if s.aws.Region != "us-east-1" { // S3 rejects us-east-1 as a LocationConstraint
		in.CreateBucketConfiguration = &types.CreateBucketConfiguration{LocationConstraint: types.BucketLocationConstraint(s.aws.Region)}
	}
	if _, err := client.CreateBucket(ctx, in); err != nil {
		return err
	}
	return s3.NewBucketExistsWaiter(client).Wait(ctx, &s3.HeadBucketInput{Bucket: in.Bucket}, time.Minute)
}

func (s smokeTest) deleteBucket(ctx context.Context) error {
	client, bucket := s3.NewFromConfig(s.aws), new(s.bucket())
	for pages := s3.NewListObjectsV2Paginator(client, &s3.ListObjectsV2Input{Bucket: bucket}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return err
		}
		for _, object := range page.Contents {
			if _, err := client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: bucket, Key: object.Key}); err != nil {
				return err
			}
		}
	}
	_, err := client.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: bucket})
	return err
}
