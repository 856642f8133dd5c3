package cloud

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/routine"
)

// An Object is an entry in the listing of a bucket. Its key is users' data, and must not be reported.
type Object struct {
	Key      string
	Size     int64
	Modified time.Time
}

// An ObjectSearch describes the objects that [Client.FindObject] looks for.
type ObjectSearch struct {
	// Matches is called for one object at a time, but not in the order of the keys.
	Matches func(Object) bool
	// Skips, if set, returns a prefix of a key under which no object matches, if it knows one.
	Skips func(key string) (prefix string, found bool)
}

// FindObject returns the first object in the listing of a bucket's directory that matches, or nil.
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

const (
	serialPages           = 10 // a listing is divided only after this many pages
	rangesAtOnce          = 16
	directoryBucketSuffix = "--x-s3" // the listing of such a bucket is not sorted
)

// findObjectIn reads one page of each unread range at a time. Each new range can waste a request, so it adds at
// most one for each page that it has read.
func (c *Client) findObjectIn(ctx context.Context, region string, t restype.HandlerTarget, search ObjectSearch) (found *Object, err error) {
	client := c.env.S3(region)
	unread, pagesRead, rangesAdded := []keyRange{{}}, 0, 0
	for len(unread) > 0 {
		pages, failures := make([]objectPage, len(unread)), make([]error, len(unread))
		routine.Each(rangesAtOnce, unread, func(i int, r keyRange) { pages[i], failures[i] = listPage(ctx, client, t, r) })
		unread = nil
		for i, page := range pages {
			// A match or an error discards the later ranges. One in an earlier range may still replace it.
			if failures[i] != nil {
				found, err = nil, failures[i]
				break
			}
			if match := slices.IndexFunc(page.objects, search.Matches); match >= 0 {
				found, err = &page.objects[match], nil
				break
			}
			if rest, more := search.remainder(t.Name, page); more {
				unread = append(unread, rest)
				pagesRead++
			}
		}
		if pagesRead >= serialPages {
			divided := divide(unread, min(rangesAtOnce-len(unread), pagesRead-rangesAdded))
			rangesAdded += len(divided) - len(unread)
			unread = divided
		}
	}
	return found, err
}

// An objectPage has the first objects of a range.
type objectPage struct {
	of      keyRange
	objects []Object
	next    *string // the token of the next page, or nil if the range has ended
}

func listPage(ctx context.Context, client *s3.Client, t restype.HandlerTarget, r keyRange) (objectPage, error) {
	in := &s3.ListObjectsV2Input{Bucket: &t.Name, Prefix: &t.Directory, EncodingType: types.EncodingTypeUrl, ContinuationToken: r.token}
	if r.token == nil && r.after != "" {
		in.StartAfter = &r.after
	}
	out, err := client.ListObjectsV2(ctx, in)
	if err != nil {
		if unsent, ok := errors.AsType[*url.Error](err); ok {
			unsent.URL, _, _ = strings.Cut(unsent.URL, "?") // the query may have a part of a key
		}
		return objectPage{}, err
	}
	page := objectPage{of: r}
	for _, listed := range out.Contents {
		key := awssdk.ListedKey(listed.Key, out.EncodingType)
		if r.endsBefore(key) {
			return page, nil
		}
		page.objects = append(page.objects, Object{key, aws.ToInt64(listed.Size), aws.ToTime(listed.LastModified)})
	}
	if aws.ToBool(out.IsTruncated) {
		page.next = out.NextContinuationToken
	}
	return page, nil
}

// remainder returns the part of a page's range that the search must still read.
func (s ObjectSearch) remainder(bucket string, page objectPage) (rest keyRange, more bool) {
	if page.next == nil {
		return keyRange{}, false
	}
	rest = keyRange{until: page.of.until, token: page.next}
	var keys []string
	for _, o := range page.objects {
		keys = append(keys, o.Key)
	}
	isSorted := !strings.HasSuffix(bucket, directoryBucketSuffix) && slices.IsSorted(keys)
	if len(keys) == 0 || !isSorted {
		return rest, true
	}
	last := keys[len(keys)-1]
	if end, skips := s.skippedUntil(last); skips {
		return keyRange{after: end, until: rest.until}, rest.extendsBeyond(end)
	}
	rest.sample = keys
	return rest, rest.extendsBeyond(last)
}

// skippedUntil returns the key after which a listing may continue, if it can skip the objects after last.
func (s ObjectSearch) skippedUntil(last string) (end string, skips bool) {
	if s.Skips == nil {
		return "", false
	}
	prefix, found := s.Skips(last)
	end = prefix + string(utf8.MaxRune)
	return end, found && end > last && len(end) <= maxKeyBytes
}
