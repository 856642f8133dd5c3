package s3

import (
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

type prefixRow struct{ Prefix string }

// A page implements pagination and common prefixes for the three list operations.
type page struct {
	prefix, delimiter string
	encode            func(string) string
	room              int
	folded            string // the last common prefix on this page, not URL-encoded
	prefixes          []prefixRow
	truncated         bool
}

func newPage(q url.Values) (*page, int, error) {
	maxKeys := 1000
	if text := q.Get("max-keys"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 {
			return nil, 0, fail(http.StatusBadRequest, "InvalidArgument", "Provided max-keys not an integer or within integer range").with("ArgumentName", "max-keys")
		}
		maxKeys = min(n, 1000)
	}
	encode := func(s string) string { return s }
	switch q.Get("encoding-type") {
	case "":
	case "url":
		// S3's URL encoding turns spaces into "+" and leaves slashes unescaped.
		encode = func(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "%2F", "/") }
	default:
		return nil, 0, fail(http.StatusBadRequest, "InvalidArgument", "Invalid Encoding Method specified in Request").with("ArgumentName", "encoding-type")
	}
	return &page{prefix: q.Get("prefix"), delimiter: q.Get("delimiter"), encode: encode, room: maxKeys}, maxKeys, nil
}

// fold reports whether key should be listed on this page. It returns false if the page is full, or
// if the key is grouped under a common prefix, which fold then adds to the page once. after is the
// previous page's last entry, which is not repeated.
func (p *page) fold(key, after string) (emit bool) {
	if p.delimiter != "" {
		if i := strings.Index(key[len(p.prefix):], p.delimiter); i >= 0 {
			common := key[:len(p.prefix)+i+len(p.delimiter)]
			if common == p.folded || common == after {
				return false
			}
			if p.room == 0 {
				p.truncated = true
				return false
			}
			p.room--
			p.folded = common
			p.prefixes = append(p.prefixes, prefixRow{p.encode(common)})
			return false
		}
	}
	if p.room == 0 {
		p.truncated = true
		return false
	}
	p.room--
	return true
}

// A listedKey is a key in a listing. S3 writes a control character as a reference, which XML 1.0 parsers
// reject (API, ListObjectsV2's encoding-type; aws-sdk-java issue 333).
type listedKey string

func (k listedKey) MarshalXML(e *xml.Encoder, start xml.StartElement) error {
	var text strings.Builder
	for _, r := range k {
		if r < ' ' {
			fmt.Fprintf(&text, "&#x%x;", r)
		} else {
			xml.EscapeText(&text, []byte(string(r)))
		}
	}
	return e.EncodeElement(struct {
		Text string `xml:",innerxml"`
	}{text.String()}, start)
}

type objectRow struct {
	Key          listedKey
	LastModified string
	ETag         string
	Size         int
	StorageClass string
	Owner        *owner `xml:",omitempty"`
}

// keysFrom returns the sorted keys that do not precede first.
func (b *bucket) keysFrom(first string) []string {
	if b.sortedKeys == nil {
		b.sortedKeys = slices.Sorted(maps.Keys(b.objects))
	}
	i, _ := slices.BinarySearch(b.sortedKeys, first)
	return b.sortedKeys[i:]
}

// listObjects serves ListObjects and ListObjectsV2.
func (s *Server) listObjects(c *call, b *bucket) error {
	q := c.r.URL.Query()
	p, maxKeys, err := newPage(q)
	if err != nil {
		return err
	}
	v2 := c.addr.Operation == "ListObjectsV2"
	var out struct {
		XMLName               xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ ListBucketResult"`
		Name                  string
		Prefix                string
		Delimiter             string `xml:",omitempty"`
		EncodingType          string `xml:",omitempty"`
		MaxKeys               int
		IsTruncated           bool
		KeyCount              *int    `xml:",omitempty"`
		StartAfter            string  `xml:",omitempty"`
		ContinuationToken     string  `xml:",omitempty"`
		NextContinuationToken string  `xml:",omitempty"`
		Marker                *string `xml:",omitempty"`
		NextMarker            string  `xml:",omitempty"`
		Contents              []objectRow
		CommonPrefixes        []prefixRow
	}
	after := q.Get("marker")
	if v2 {
		after = q.Get("start-after")
		if token := q.Get("continuation-token"); token != "" {
			raw, err := base64.URLEncoding.DecodeString(token)
			if err != nil {
				return fail(http.StatusBadRequest, "InvalidArgument", "The continuation token provided is incorrect").with("ArgumentName", "continuation-token")
			}
			after = string(raw)
		}
	}
	last := ""
	for _, key := range b.keysFrom(after) {
		v := b.current(key)
		if v == nil || !strings.HasPrefix(key, p.prefix) || key <= after {
			continue
		}
		if p.fold(key, after) {
			last = key
			row := objectRow{Key: listedKey(p.encode(key)), LastModified: stamp(v.modified), ETag: v.etag, Size: len(v.body), StorageClass: storageClass(v)}
			if !v2 || q.Get("fetch-owner") == "true" {
				row.Owner = &owner{canonicalID(s.account)}
			}
			out.Contents = append(out.Contents, row)
		} else if p.truncated {
			break
		} else if p.folded != "" {
			// The key was grouped under a common prefix. The next page starts after all keys under
			// that prefix.
			last = max(last, p.folded)
		}
	}
	out.Name, out.Prefix, out.Delimiter, out.EncodingType = b.name, p.encode(p.prefix), p.encode(p.delimiter), q.Get("encoding-type")
	out.MaxKeys, out.IsTruncated, out.CommonPrefixes = maxKeys, p.truncated && maxKeys > 0, p.prefixes
	if v2 {
		count := len(out.Contents) + len(out.CommonPrefixes)
		out.KeyCount, out.StartAfter, out.ContinuationToken = &count, p.encode(q.Get("start-after")), q.Get("continuation-token")
		if out.IsTruncated {
			out.NextContinuationToken = base64.URLEncoding.EncodeToString([]byte(last))
		}
	} else {
		marker := p.encode(after)
		out.Marker = &marker
		if out.IsTruncated && p.delimiter != "" {
			out.NextMarker = p.encode(last)
		}
	}
	writeXML(c.w, http.StatusOK, out)
	return nil
}

func storageClass(v *version) string {
	if class := v.headers.Get("x-amz-storage-class"); class != "" {
		return class
	}
	return "STANDARD"
}

// A versionRow is a Version or a DeleteMarker. Listings interleave the two.
type versionRow struct {
	XMLName      xml.Name
	Key          listedKey
	VersionId    string
	IsLatest     bool
	LastModified string
	ETag         string `xml:",omitempty"`
	Size         *int   `xml:",omitempty"`
	StorageClass string `xml:",omitempty"`
	Owner        owner
}

func (s *Server) listVersions(c *call, b *bucket) error {
	q := c.r.URL.Query()
	p, maxKeys, err := newPage(q)
	if err != nil {
		return err
	}
	afterKey, afterVersion := q.Get("key-marker"), q.Get("version-id-marker")
	if afterVersion != "" && afterKey == "" {
		return fail(http.StatusBadRequest, "InvalidArgument", "A version-id marker cannot be specified without a key marker.")
	}
	var out struct {
		XMLName             xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ ListVersionsResult"`
		Name                string
		Prefix              string
		Delimiter           string `xml:",omitempty"`
		EncodingType        string `xml:",omitempty"`
		KeyMarker           string
		VersionIdMarker     string
		MaxKeys             int
		IsTruncated         bool
		NextKeyMarker       string `xml:",omitempty"`
		NextVersionIdMarker string `xml:",omitempty"`
		Rows                []versionRow
		CommonPrefixes      []prefixRow
	}
	lastKey, lastVersion := "", ""
keys:
	for _, key := range b.keysFrom(afterKey) {
		if !strings.HasPrefix(key, p.prefix) || key < afterKey || (key == afterKey && afterVersion == "") {
			continue
		}
		versions := b.objects[key].versions
		// A client that deletes each page has deleted the marker's version, and the newer ones with it.
		skipping := key == afterKey && slices.ContainsFunc(versions, func(v *version) bool { return v.id == afterVersion })
		for i, v := range slices.Backward(versions) {
			if skipping {
				skipping = v.id != afterVersion
				continue
			}
			if !p.fold(key, afterKey) {
				if p.truncated {
					break keys
				}
				if p.folded != "" && p.folded > lastKey {
					lastKey, lastVersion = p.folded, ""
				}
				continue
			}
			lastKey, lastVersion = key, v.id
			row := versionRow{
				XMLName: xml.Name{Local: "Version"}, Key: listedKey(p.encode(key)), VersionId: v.id, IsLatest: i == len(versions)-1,
				LastModified: stamp(v.modified), Owner: owner{canonicalID(s.account)},
			}
			if v.marker {
				row.XMLName.Local = "DeleteMarker"
			} else {
				size := len(v.body)
				row.ETag, row.Size, row.StorageClass = v.etag, &size, storageClass(v)
			}
			out.Rows = append(out.Rows, row)
		}
	}
	out.Name, out.Prefix, out.Delimiter, out.EncodingType = b.name, p.encode(p.prefix), p.encode(p.delimiter), q.Get("encoding-type")
	out.KeyMarker, out.VersionIdMarker, out.MaxKeys, out.IsTruncated = p.encode(afterKey), afterVersion, maxKeys, p.truncated && maxKeys > 0
	out.CommonPrefixes = p.prefixes
	if out.IsTruncated {
		out.NextKeyMarker, out.NextVersionIdMarker = p.encode(lastKey), lastVersion
	}
	writeXML(c.w, http.StatusOK, out)
	return nil
}
