package awssdk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/provider"
)

// S3Client returns the session's shared S3 client. It uses path-style addressing only with a custom
// endpoint, which rarely has a host name for each bucket.
func S3Client(s *provider.Session) *s3.Client {
	return provider.Client(s, s3.NewFromConfig, func(o *s3.Options) {
		o.UsePathStyle = o.BaseEndpoint != nil
	})
}

func s3Resources() []provider.Resource { return []provider.Resource{bucket(), bucketPolicy()} }

var bucketGone = []string{"NoSuchBucket", "NotFound"}

var createBucketInput = provider.Bind[s3.CreateBucketInput](
	provider.Rename{"BucketName": "Bucket", "ObjectLockEnabled": "ObjectLockEnabledForBucket"},
	provider.Only("BucketName", "BucketNamespace", "ObjectLockEnabled"),
	provider.Finish(func(r *provider.Request, in *s3.CreateBucketInput) error {
		config := &types.CreateBucketConfiguration{}
		if r.Stack.Region != "us-east-1" { // us-east-1 accepts no location constraint
			config.LocationConstraint = types.BucketLocationConstraint(r.Stack.Region)
		}
		if r.OwnerTag != "" {
			config.Tags = []types.Tag{ownerTag(r.OwnerTag)}
		}
		config.Tags = append(config.Tags, bucketTagSet(provider.TagMap(r.Properties.Value("Tags")))...)
		if config.LocationConstraint != "" || config.Tags != nil {
			in.CreateBucketConfiguration = config
		}
		return nil
	}))

// createBucket sends the template's tags with the create, where a policy may require them. A role
// without s3:TagResource may not, and putBucketTags then sets them.
func createBucket(ctx context.Context, r *provider.Request) error {
	_, err := provider.Invoke(ctx, r, S3Client, (*s3.Client).CreateBucket, createBucketInput)
	if !provider.AccessDenied(err) || r.OwnerTag != "" || len(r.Properties.List("Tags")) == 0 {
		return err
	}
	untagged := *r
	untagged.Properties = provider.Without(r.Properties, []string{"Tags"})
	if _, again := provider.Invoke(ctx, &untagged, S3Client, (*s3.Client).CreateBucket, createBucketInput); !provider.AccessDenied(again) {
		return again
	}
	return err
}

// ownerTag returns the tag that marks a bucket as the result of one particular create. CreateBucket
// sets it together with the template's tags. A bucket that already existed is tagged by
// putBucketTags instead.
func ownerTag(create string) types.Tag {
	return types.Tag{Key: aws.String(provider.OwnerTagKey), Value: &create}
}

func bucketTagSet(tags map[string]string) (set []types.Tag) {
	for _, k := range slices.Sorted(maps.Keys(tags)) {
		set = append(set, types.Tag{Key: aws.String(k), Value: aws.String(tags[k])})
	}
	return set
}

// autoDelete is the CDK's tag for a bucket whose objects are deleted with it.
const autoDelete = "aws-cdk:auto-delete-objects"

// A bucket is identified by its name. Each of its configurations has calls of its own (see
// bucketParts).
func bucket() provider.Resource {
	return provider.Resource{
		Type:    "AWS::S3::Bucket",
		Name:    "BucketName",
		Inputs:  []provider.Input{createBucketInput},
		Updates: []provider.Input{},
		// Update changes only ObjectLockEnabled. The other properties have their own API calls.
		Handled:    []string{"ObjectLockEnabled"},
		Satellites: append(bucketParts(), bucketMetadata()...),
		Tags: provider.Tags{
			Property: "Tags",
			Set:      putBucketTags,
		},
		Adopts: true,
		// Recreating a bucket that the account owns succeeds in us-east-1, and returns
		// BucketAlreadyOwnedByYou elsewhere.
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			name := text(r.Properties, "BucketName")
			err := createBucket(ctx, r)
			if provider.HasCode(err, "BucketAlreadyOwnedByYou") {
				tags, _ := bucketTags(ctx, r, name)
				if !mayReuse(ctx, r, &provider.Holder{PhysicalID: name, Tags: tags}) {
					return provider.Created{}, errCreatedConcurrently(err)
				}
			} else if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: name}, nil
		},
		Update: updateObjectLock,
		CheckUpdate: func(d provider.Diff) (warning string, err error) {
			if d.Removed("PublicAccessBlockConfiguration") {
				warning = "removing PublicAccessBlockConfiguration blocks all public access, as on a new bucket; to keep a bucket public, set its members to false"
			}
			return warning, nil
		},
		Delete: deleteBucket,
		Gone:   bucketGone,
		Lookup: provider.OneByOne(lookupBucket),
		Known: func(r *provider.Request) *value.Object {
			name := r.PhysicalID
			if name == "" {
				name = r.Name
			}
			region, suffix := r.Stack.Region, urlSuffix(r)
			return value.NewObject(
				"Arn", fmt.Sprintf("arn:%s:s3:::%s", r.Stack.Partition, name),
				"DomainName", fmt.Sprintf("%s.s3.%s", name, suffix),
				"DualStackDomainName", fmt.Sprintf("%s.s3.dualstack.%s.%s", name, region, suffix),
				"RegionalDomainName", fmt.Sprintf("%s.s3.%s.%s", name, region, suffix),
				"WebsiteURL", fmt.Sprintf("http://%s.s3-website%s%s.%s", name, websiteSeparator(region), region, suffix))
		},
		KeyLookup: bucketNamed,
	}
}

func bucketNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	const rename = "choose another BucketName, or omit it to generate one" + advice.RenameInCopy
	_, err := S3Client(r.Session).HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &r.Name})
	if response, ok := errors.AsType[*awshttp.ResponseError](err); ok {
		switch response.HTTPStatusCode() {
		case http.StatusNotFound:
			return nil, nil
		case http.StatusMovedPermanently:
			return &provider.Holder{PhysicalID: r.Name, Problem: "bucket " + r.Name + " exists in another region", Remedy: rename}, nil
		case http.StatusForbidden:
			return &provider.Holder{PhysicalID: r.Name, Problem: "bucket " + r.Name + " belongs to another account, or this role may not read it", Remedy: rename}, nil
		}
	}
	return &provider.Holder{PhysicalID: r.Name}, err
}

// websiteSeparator returns the separator between s3-website and the region: a dash in older
// regions, and otherwise a dot.
func websiteSeparator(region string) string {
	switch region {
	case "ap-northeast-1", "ap-southeast-1", "ap-southeast-2", "eu-west-1", "sa-east-1", "us-east-1", "us-gov-west-1", "us-west-1", "us-west-2":
		return "-"
	}
	return "."
}

func lookupBucket(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	c := S3Client(r.Session)
	_, err := c.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &r.Name})
	if answer, ok := errors.AsType[*awshttp.ResponseError](err); ok {
		switch answer.HTTPStatusCode() {
		case http.StatusNotFound:
			return nil, nil
		case http.StatusMovedPermanently: // the bucket exists in another region
			return &provider.Holder{PhysicalID: r.Name}, nil
		}
	}
	if err != nil {
		return nil, err
	}
	tags, err := bucketTags(ctx, r, r.Name)
	return withTags(&provider.Holder{PhysicalID: r.Name}, tags, err)
}

// bucketTags reads a bucket's tags.
func bucketTags(ctx context.Context, r *provider.Request, name string) (map[string]string, error) {
	out, err := S3Client(r.Session).GetBucketTagging(ctx, &s3.GetBucketTaggingInput{Bucket: &name})
	if provider.HasCode(err, "NoSuchTagSet") {
		return map[string]string{}, nil
	}
	if err != nil {
		return nil, err
	}
	return tagMap(out.TagSet, func(t types.Tag) (k, v *string) { return t.Key, t.Value }), nil
}

// deleteBucket deletes a bucket, emptying it first only if it has the autoDelete tag in state and in AWS. The
// CDK's handler reads that tag too, so removing it in AWS is a way to keep the objects.
func deleteBucket(ctx context.Context, r *provider.Request) error {
	c := S3Client(r.Session)
	_, err := c.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: &r.PhysicalID})
	if !provider.HasCode(err, "BucketNotEmpty") || provider.TagMap(r.Properties.Value("Tags"))[autoDelete] != "true" {
		return err
	}
	if live, readErr := bucketTags(ctx, r, r.PhysicalID); live[autoDelete] != "true" {
		return cmp.Or(readErr, err)
	}
	if err := emptyBucket(ctx, c, r.PhysicalID); err != nil {
		return err
	}
	_, err = c.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: &r.PhysicalID})
	return err
}

// emptyBucket does not use the SDK's paginator, which would send the encoded key back as the marker.
func emptyBucket(ctx context.Context, c *s3.Client, bucket string) error {
	next := &s3.ListObjectVersionsInput{Bucket: &bucket, EncodingType: types.EncodingTypeUrl}
	for {
		page, err := c.ListObjectVersions(ctx, next)
		if err != nil {
			return err
		}
		var doomed []types.ObjectIdentifier
		for _, v := range page.Versions {
			doomed = append(doomed, types.ObjectIdentifier{Key: new(ListedKey(v.Key, page.EncodingType)), VersionId: v.VersionId})
		}
		for _, m := range page.DeleteMarkers {
			doomed = append(doomed, types.ObjectIdentifier{Key: new(ListedKey(m.Key, page.EncodingType)), VersionId: m.VersionId})
		}
		if err := deleteVersions(ctx, c, bucket, doomed); err != nil {
			return err
		}
		if !aws.ToBool(page.IsTruncated) || aws.ToString(page.NextKeyMarker) == "" {
			return nil
		}
		next.KeyMarker, next.VersionIdMarker = new(ListedKey(page.NextKeyMarker, page.EncodingType)), page.NextVersionIdMarker
	}
}

func deleteVersions(ctx context.Context, c *s3.Client, bucket string, versions []types.ObjectIdentifier) error {
	var together []types.ObjectIdentifier
	for _, v := range versions {
		if fitsXML(*v.Key) {
			together = append(together, v)
			continue
		}
		if _, err := c.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &bucket, Key: v.Key, VersionId: v.VersionId}); err != nil {
			return err
		}
	}
	for batch := range slices.Chunk(together, 1000) { // the limit of DeleteObjects
		out, err := c.DeleteObjects(ctx, &s3.DeleteObjectsInput{Bucket: &bucket, Delete: &types.Delete{Objects: batch, Quiet: aws.Bool(true)}})
		if err != nil {
			return err
		}
		if n := len(out.Errors); n > 0 {
			e := out.Errors[0]
			return fmt.Errorf("empty bucket %s: %s %s left, %s among them: %s: %s", bucket, amount.Of(n, "object"), amount.Form(n, "is", "are"),
				aws.ToString(e.Key), aws.ToString(e.Code), aws.ToString(e.Message))
		}
	}
	return nil
}

var putBucketPolicyInput = provider.Bind[s3.PutBucketPolicyInput](provider.Rename{"PolicyDocument": "Policy"}, provider.JSON("PolicyDocument"))

// A bucket has at most one policy, which is identified by the bucket name.
func bucketPolicy() provider.Resource {
	return provider.Resource{
		Type:   "AWS::S3::BucketPolicy",
		PutOn:  []string{"Bucket"},
		Inputs: []provider.Input{putBucketPolicyInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			if _, err := provider.Invoke(ctx, r, S3Client, (*s3.Client).PutBucketPolicy, putBucketPolicyInput); err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: text(r.Properties, "Bucket")}, nil
		},
		Adopt:  adoptedBy(func(r *provider.Request) string { return text(r.Properties, "Bucket") }),
		Update: updateBy(S3Client, (*s3.Client).PutBucketPolicy, putBucketPolicyInput),
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := S3Client(r.Session).DeleteBucketPolicy(ctx, &s3.DeleteBucketPolicyInput{Bucket: &r.PhysicalID})
			return err
		},
		Gone: append(slices.Clone(bucketGone), "NoSuchBucketPolicy"),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := S3Client(r.Session).GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: &r.PhysicalID})
			if err != nil {
				return nil, err
			}
			return value.NewObject("Bucket", r.PhysicalID, "PolicyDocument", parsed(aws.ToString(out.Policy))), nil
		},
	}
}
