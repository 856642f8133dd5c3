// Package s3 is a small, strict, in-memory emulator of Amazon S3.
//
// It implements the features that a state backend needs and other emulators omit: conditional puts
// and deletes, versions and delete markers, region redirects, the expected bucket owner, and
// checksums. It returns the same statuses and error codes as S3. Bucket settings, such as policy,
// encryption and lifecycle, are stored but have no effect, except versioning.
//
// Requests must be signed, by header or query. Signatures are not verified, but the credential
// scope determines the region. Unsupported operations return NotImplemented.
package s3

import (
	"net/http"
	"strings"
	"sync"
	"time"
)

// Options configures a Server. The zero value is valid.
type Options struct {
	AccountID string           // owner of new buckets; defaults to 123456789012
	Region    string           // for requests without a region; defaults to us-east-1
	Now       func() time.Time // defaults to time.Now

	// Stored, if set, is called before PutObject stores an object. Calls are serialized, and must
	// not call the server.
	Stored func(Put)
}

// A Put is an object that a request is about to store.
type Put struct {
	Bucket, Key string
	Body        []byte
	Header      http.Header
	// Before returns the current body of a key in the bucket, or nil.
	Before func(key string) []byte
}

// A Server is one account's S3 in all regions. It is an http.Handler and safe
// for concurrent use.
type Server struct {
	account, region string
	now             func() time.Time
	stored          func(Put)

	mu      sync.Mutex // guards the fields below and their contents
	buckets map[string]*bucket
	uploads map[string]*upload
}

// New returns a Server without buckets.
func New(o Options) *Server {
	s := &Server{
		account: o.AccountID,
		region:  o.Region,
		now:     o.Now,
		stored:  o.Stored,
		buckets: map[string]*bucket{},
		uploads: map[string]*upload{},
	}
	if s.account == "" {
		s.account = "123456789012"
	}
	if s.region == "" {
		s.region = "us-east-1"
	}
	if s.now == nil {
		s.now = time.Now
	}
	return s
}

// A call is a request that is being served.
type call struct {
	w        *answer
	r        *http.Request
	addr     Address
	region   string // the region that the request was signed for
	body     []byte
	checksum checksum // the body's checksum, if the client sent one
}

// ServeHTTP answers one S3 request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Server", "AmazonS3")
	h.Set("x-amz-request-id", strings.ToUpper(randomID(16)))
	h.Set("x-amz-id-2", randomID(56))
	out := &answer{header: h}
	c := &call{w: out, r: r, addr: ParseAddress(r)}
	if err := s.serve(c); err != nil {
		writeFailure(out, r, err)
	}
	w.WriteHeader(out.status)
	w.Write(out.body)
}

// An answer buffers a response until the mutex is released, so that a slow client does not block
// others.
type answer struct {
	header http.Header
	status int
	body   []byte
}

func (a *answer) Header() http.Header  { return a.header }
func (a *answer) WriteHeader(code int) { a.status = code }
func (a *answer) Write(text []byte) (int, error) {
	a.body = append(a.body, text...)
	return len(text), nil
}

func (s *Server) serve(c *call) error {
	op, ok := operations[c.addr.Operation]
	if !ok {
		return failf(http.StatusNotImplemented, "NotImplemented",
			"A header or query you provided implies functionality that is not implemented: %s", c.addr.Operation)
	}
	scope, err := s.authenticate(c.r)
	if err != nil {
		return err
	}
	c.region = scope
	if err := c.readBody(); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if c.addr.Bucket == "" || c.addr.Operation == "CreateBucket" {
		return op(s, c, nil)
	}
	b := s.buckets[c.addr.Bucket]
	if b == nil {
		return fail(http.StatusNotFound, "NoSuchBucket", "The specified bucket does not exist").with("BucketName", c.addr.Bucket)
	}
	if owner := c.r.Header.Get("x-amz-expected-bucket-owner"); owner != "" && owner != b.owner {
		return accessDenied
	}
	// Only GetBucketLocation works outside the bucket's region.
	if b.region != c.region && c.addr.Operation != "GetBucketLocation" {
		c.w.Header().Set("x-amz-bucket-region", b.region)
		return fail(http.StatusMovedPermanently, "PermanentRedirect",
			"The bucket you are attempting to access must be addressed using the specified endpoint. "+
				"Please send all future requests to this endpoint.").
			with("Endpoint", b.name+".s3."+b.region+".amazonaws.com").with("Bucket", b.name)
	}
	if b.owner != s.account {
		return accessDenied
	}
	return op(s, c, b)
}

// authenticate returns the region that the request was signed for.
func (s *Server) authenticate(r *http.Request) (region string, err error) {
	q := r.URL.Query()
	credential := q.Get("X-Amz-Credential")
	if credential != "" {
		signedAt, err := time.Parse("20060102T150405Z", q.Get("X-Amz-Date"))
		if err != nil {
			return "", fail(http.StatusBadRequest, "AuthorizationQueryParametersError", "X-Amz-Date must be in the ISO8601 Long Format")
		}
		lifetime, err := time.ParseDuration(q.Get("X-Amz-Expires") + "s")
		if err != nil || lifetime > 7*24*time.Hour {
			return "", fail(http.StatusBadRequest, "AuthorizationQueryParametersError", "X-Amz-Expires must be a number of seconds of at most a week")
		}
		if s.now().After(signedAt.Add(lifetime)) {
			return "", fail(http.StatusForbidden, "AccessDenied", "Request has expired")
		}
	} else {
		_, rest, signed := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		if !signed {
			return "", accessDenied
		}
		credential, _, _ = strings.Cut(rest, ",")
	}
	// The credential looks like AKID/20260102/eu-west-1/s3/aws4_request.
	parts := strings.Split(credential, "/")
	if len(parts) != 5 || parts[3] != "s3" {
		return "", fail(http.StatusBadRequest, "AuthorizationHeaderMalformed", "The authorization header is malformed; the credential is not scoped to s3")
	}
	if parts[2] == "" {
		return s.region, nil
	}
	return parts[2], nil
}
