package awssdk

import (
	"net/url"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// Users choose the keys in their buckets, and XML cannot hold every character of a key. A listing of such a
// bucket must therefore request [types.EncodingTypeUrl].

// ListedKey decodes a key of a listing whose response names the given encoding. The SDK does not.
func ListedKey(key *string, encoding types.EncodingType) string {
	decoded, err := url.QueryUnescape(aws.ToString(key))
	if encoding != types.EncodingTypeUrl || err != nil {
		return aws.ToString(key)
	}
	return decoded
}

// fitsXML reports whether the body of DeleteObjects can hold a key.
func fitsXML(key string) bool {
	return !strings.ContainsFunc(key, func(r rune) bool { return r < ' ' || r == 0xFFFE || r == 0xFFFF })
}
