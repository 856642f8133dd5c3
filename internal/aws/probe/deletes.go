package probe

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
)

// Protection returns the setting that prevents a resource's deletion, or "".
func Protection(typ string, properties *value.Object) string {
	entry := catalog.Of(typ)
	switch typ {
	case "AWS::ElasticLoadBalancingV2::LoadBalancer":
		const attribute = "deletion_protection.enabled"
		if provider.TagMap(properties.Value("LoadBalancerAttributes"))[attribute] == "true" {
			return attribute
		}
	case "AWS::DynamoDB::GlobalTable":
		for _, v := range properties.List("Replicas") {
			if replica, _ := v.(*value.Object); isTrue(replica.Value("DeletionProtectionEnabled")) {
				return "DeletionProtectionEnabled"
			}
		}
	}
	v, off := properties.Value(entry.Protection.Property), entry.Protection.Off
	if v == nil || entry.InCluster(properties) || hasSecret(v) {
		return ""
	}
	turnedOff := (off == "false" && !isTrue(v)) || plan.Equal(nil, v, off.Value())
	if turnedOff {
		return ""
	}
	return entry.Protection.Property
}

func isTrue(v any) bool {
	text, _ := value.Text(v)
	return strings.EqualFold(text, "true")
}

// A Container is a type that AWS deletes only if it is empty.
type Container struct {
	Content string // the contents' name in messages, such as "objects"
	Setting string // the CDK option that empties it on deletion, such as autoDeleteObjects

	tag, action string
	count       func(context.Context, *provider.Request) (int, error)
}

var containers = map[string]Container{
	"AWS::S3::Bucket": {"objects", "autoDeleteObjects", "aws-cdk:auto-delete-objects", "s3:ListBucketVersions", func(ctx context.Context, r *provider.Request) (int, error) {
		in := &s3.ListObjectVersionsInput{Bucket: &r.PhysicalID, MaxKeys: aws.Int32(1), EncodingType: s3types.EncodingTypeUrl}
		out, err := awssdk.S3Client(r.Session).ListObjectVersions(ctx, in)
		if err != nil {
			return 0, err
		}
		return len(out.Versions) + len(out.DeleteMarkers), nil
	}},
	"AWS::ECR::Repository": {"images", "emptyOnDelete", "aws-cdk:auto-delete-images", "ecr:ListImages", func(ctx context.Context, r *provider.Request) (int, error) {
		out, err := provider.Client(r.Session, ecr.NewFromConfig).ListImages(ctx, &ecr.ListImagesInput{RepositoryName: &r.PhysicalID, MaxResults: aws.Int32(1)})
		if err != nil {
			return 0, err
		}
		return len(out.ImageIds), nil
	}},
}

// ContainerOf reports whether a resource is a bucket or ECR repository that is not set to be
// emptied automatically, so that deleting it fails if it has contents.
func ContainerOf(typ string, properties *value.Object) (Container, bool) {
	c, ok := containers[typ]
	return c, ok && !isTrue(properties.Value("EmptyOnDelete")) && provider.TagMap(properties.Value("Tags"))[c.tag] != "true"
}

// HasContent reports whether r's resource exists and is not empty.
func (c Container) HasContent(ctx context.Context, d *provider.Driver, r *provider.Request) (bool, error) {
	n, err := c.count(ctx, r)
	if isGone(d, err) {
		return false, nil
	}
	return n > 0, err
}
