package cloud

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/internal/provider/awssdk"
)

// An Object is an entry in the listing of a bucket. Its key is users' data, and must not be reported.
type Object struct {
	Key      string
	Size     int64
	Modified time.Time
}

// An ObjectSearch describes the objects that [Client.FindObject] looks for.
type ObjectSearch struct {
	Matches func(Object) bool
	// Skips, if set, returns a prefix of a key under which no object matches, if it knows one.
	Skips func(key string) (prefix string, found bool)
}

// FindObject lists a bucket's directory up to the first object that matches, and returns that object or nil.
func (c *Client) FindObject(ctx context.Context, t restype.HandlerTarget, search ObjectSearch) (*Object, error) {
	region := cmp.Or(t.Region, c.stack.Target.Region)
	found, err := c.findObjectIn(ctx, region, t, search)
	if answer, ok := errors.AsType[*awshttp.ResponseError](err); ok && answer.Response != nil {
		if actual := answer.Response.Header.Get("x-amz-bucket-region"); actual != "" && actual != region {
			return c.findObjectIn(ctx, actual, t, search)
		}
	}
	return found, err
}

func (c *Client) findObjectIn(ctx context.Context, region string, t restype.HandlerTarget, search ObjectSearch) (*Object, error) {
	next := &s3.ListObjectsV2Input{Bucket: &t.Name, Prefix: &t.Directory, EncodingType: types.EncodingTypeUrl}
	for {
		page, err := c.env.S3(region).ListObjectsV2(ctx, next)
		if err != nil {
			return nil, err
		}
		var last Object
		for _, listed := range page.Contents {
			last = Object{awssdk.ListedKey(listed.Key, page.EncodingType), aws.ToInt64(listed.Size), aws.ToTime(listed.LastModified)}
			if search.Matches(last) {
				return &last, nil
			}
		}
		if !aws.ToBool(page.IsTruncated) || page.NextContinuationToken == nil {
			return nil, nil
		}
		next.StartAfter, next.ContinuationToken = search.resumeAfter(t.Name, last.Key), nil
		if next.StartAfter == nil {
			next.ContinuationToken = page.NextContinuationToken
		}
	}
}

// resumeAfter returns the key after which a listing may continue, or nil if it cannot skip the objects after last.
func (s ObjectSearch) resumeAfter(bucket, last string) *string {
	const maxKeyBytes = 1024
	isSorted := !strings.HasSuffix(bucket, "--x-s3") // a directory bucket's listing is not, and its name ends like this
	if s.Skips == nil || last == "" || !isSorted {
		return nil
	}
	prefix, found := s.Skips(last)
	end := prefix + string(utf8.MaxRune)
	if !found || end <= last || len(end) > maxKeyBytes {
		return nil
	}
	return &end
}
