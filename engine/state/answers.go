package state

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// The answer of a custom resource's handler goes when nothing open names it any more. A
// run that is killed just then leaves it, and only its body says whose it is.

const answersFolder = "custom-resource-responses"

// Answers are versions of response objects.
type Answers []types.ObjectIdentifier

// LeftAnswers finds those, current or earlier, that wanted says yes to and that no open
// operation of the stack waits for.
func (k *Stack) LeftAnswers(ctx context.Context, wanted func(body []byte) bool) (left Answers, err error) {
	s, prefix := k.store, answersFolder+"/"
	for pages := s3.NewListObjectVersionsPaginator(s.client, &s3.ListObjectVersionsInput{Bucket: &s.bucket, Prefix: &prefix}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, s.failed("list the versions of", prefix, "s3:ListBucketVersions", Absent, err)
		}
		versions := slices.DeleteFunc(page.Versions, func(v types.ObjectVersion) bool { return aws.ToInt64(v.Size) == 0 })
		found, err := s.holding(ctx, versions, wanted)
		if err != nil {
			return nil, err
		}
		left = append(left, found...)
	}
	if left == nil {
		return nil, nil
	}
	open, err := k.ReadPending(ctx) // after the listing: a request is written down before it is answered
	if open == nil || err != nil {
		return left, err
	}
	return slices.DeleteFunc(left, func(v types.ObjectIdentifier) bool {
		return slices.ContainsFunc(open.Operations, func(op OpenOperation) bool { return op.ResponseKey == *v.Key })
	}), nil
}

// RemoveAnswers deletes them for good.
func (k *Stack) RemoveAnswers(ctx context.Context, left Answers) error {
	return k.store.removeVersions(ctx, left)
}
