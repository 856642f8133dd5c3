package awssdk

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// These are the reads of the optional drift checks. They work whichever provider deployed the resource.

func audited(r *provider.Request, text string) {
	if r.Audited != nil {
		r.Audited(text)
	}
}

// ReadCodeHash returns the hash of a Lambda function's code, or "" during an update.
func ReadCodeHash(ctx context.Context, r *provider.Request) (string, error) {
	out, err := lambdaClient(r.Session).GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &r.PhysicalID})
	if err != nil || out.LastUpdateStatus == types.LastUpdateStatusInProgress {
		return "", err
	}
	return aws.ToString(out.CodeSha256), nil
}

// ReadInlinePolicies returns the inline policies of a role, user or group by name. It reads only those
// that wanted selects.
func ReadInlinePolicies(ctx context.Context, r *provider.Request, wanted func(name string) bool) (*value.Object, error) {
	p, ok := map[string]principal{"AWS::IAM::Role": roles, "AWS::IAM::User": users, "AWS::IAM::Group": groups}[r.Type]
	if !ok {
		return nil, fmt.Errorf("%s has no inline policies", r.Type)
	}
	c, policies := iamClient(r.Session), &value.Object{}
	names, err := p.inline(ctx, c, r.PhysicalID)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if !wanted(name) {
			continue
		}
		document, err := p.read(ctx, c, r.PhysicalID, name)
		if err == nil {
			policies.Set(name, decodePolicyDocument(document))
		} else if !provider.HasCode(err, iamGone...) {
			return nil, err
		}
	}
	return policies, nil
}

// ReadResourcePolicy returns the policy of a bucket, queue or topic, or "" if it has none or the default one.
func ReadResourcePolicy(ctx context.Context, r *provider.Request) (string, error) {
	switch r.Type {
	case "AWS::S3::Bucket":
		out, err := S3Client(r.Session).GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: &r.PhysicalID})
		if provider.HasCode(err, "NoSuchBucketPolicy") {
			return "", nil
		} else if err != nil {
			return "", err
		}
		return aws.ToString(out.Policy), nil
	case "AWS::SNS::Topic":
		out, err := snsClient(r.Session).GetTopicAttributes(ctx, &sns.GetTopicAttributesInput{TopicArn: &r.PhysicalID})
		if err != nil || allowsOnlyTopicOwner(out.Attributes["Policy"], r.PhysicalID) {
			return "", err
		}
		return out.Attributes["Policy"], nil
	case "AWS::SQS::Queue":
		attributes, err := queueAttributesOf(ctx, r, r.PhysicalID)
		return attributes["Policy"], err
	}
	return "", fmt.Errorf("cannot read the policy of %s", r.Type)
}

// allowsOnlyTopicOwner reports whether a topic has the default policy with its condition intact. The
// console keeps the policy's ID when someone edits it, and SNS has changed its actions and condition key.
func allowsOnlyTopicOwner(policy, topic string) bool {
	document, _ := parsed(policy).(*value.Object)
	hasDefaultShape := strings.Contains(policy, defaultPolicyID) && strings.Count(policy, `"Effect"`) <= 1
	if !hasDefaultShape || catalog.At(document, "Statement.Effect") != "Allow" {
		return false
	}
	return slices.ContainsFunc([]string{"AWS:SourceOwner", "AWS:SourceAccount"}, func(key string) bool {
		account, _ := catalog.At(document, "Statement.Condition.StringEquals."+key).(string)
		return strings.Contains(topic, ":"+account+":")
	})
}
