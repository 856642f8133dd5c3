package sandbox

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/org/cdkd-action/internal/sandbox/s3"
	"github.com/org/cdkd-action/internal/sandbox/strict"
)

// A Request is one entry in the sandbox's log.
type Request struct {
	ID      int
	Service string // the signing name: s3, sqs, cloudcontrolapi, monitoring, …
	Action  string // the API operation, or method and path if that is unknown
	Region  string
	// Resource is the call's target, if known: bucket/key for S3, the type for Cloud Control, and
	// otherwise a name or ARN.
	Resource string

	Start, End time.Time // End is zero until the response is sent
	State      State
	Status     int // 0 when the connection was dropped
	In, Out    int // sizes of the request and response bodies, in bytes
	Fault      string
	// Rejection is set if the request was rejected by a rule of package strict or by an IAM policy.
	Rejection *strict.Rejection `json:",omitempty"`
}

// A State is the progress of a request.
type State string

// The states of a request.
const (
	Open State = "open"
	Held State = "held" // blocked by a [Fault] with Hold set
	Done State = "done"
)

// A call is a request that is being served.
type call struct {
	Request
	http *http.Request // http.Body is a reader over the bytes in body
	body []byte
	form url.Values // parameters of a query protocol request
}

// Identify returns the service, action and resource of a request.
func Identify(r *http.Request, body []byte) Request { return identify(r, body).Request }

// identify parses a request's service from the credential scope, and its action according to the
// service's protocol.
func identify(r *http.Request, body []byte) *call {
	c := &call{http: r, body: body}
	c.In = len(body)
	scope := r.URL.Query().Get("X-Amz-Credential")
	if scope == "" {
		_, rest, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		scope, _, _ = strings.Cut(rest, ",")
	}
	if parts := strings.Split(scope, "/"); len(parts) >= 5 {
		c.Region, c.Service = parts[2], parts[3]
	}
	if strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
		if form, err := url.ParseQuery(string(body)); err == nil {
			c.form = form
		}
	}
	switch target := r.Header.Get("X-Amz-Target"); {
	case c.Service == "s3":
		a := s3.ParseAddress(r)
		c.Action, c.Resource = a.Operation, a.Bucket
		if a.Key != "" {
			c.Resource += "/" + a.Key
		}
	case target != "":
		c.Action = target[strings.LastIndexByte(target, '.')+1:]
	case r.Header.Get("smithy-protocol") == "rpc-v2-cbor":
		c.Action = r.URL.Path[strings.LastIndexByte(r.URL.Path, '/')+1:]
	case c.form.Get("Action") != "":
		c.Action = c.form.Get("Action")
	case r.URL.Query().Get("Action") != "":
		c.form = r.URL.Query()
		c.Action = c.form.Get("Action")
	default:
		c.Action, c.Resource = restAction(c.Service, r)
	}
	if c.Resource == "" {
		c.Resource = c.resourceName()
	}
	return c
}

// resourceNameFields lists the request fields that identify a call's target, in order of preference.
var resourceNameFields = []string{
	"TypeName", "QueueName", "QueueUrl", "TopicArn", "TableName", "FunctionName", "RoleName", "InstanceProfileName",
	"PolicyName", "PolicyArn", "AlarmName", "StackName", "SecretId", "logGroupName", "stateMachineArn", "Rule",
	"ResourceArn", "ResourceARN", "resourceArn", "RequestToken", "Name", "name",
}

// resourceName returns the target named in a call's body, or "".
func (c *call) resourceName() string {
	var members map[string]any
	if c.form == nil && (len(c.body) == 0 || json.Unmarshal(c.body, &members) != nil) {
		return ""
	}
	for _, member := range resourceNameFields {
		if text, ok := members[member].(string); ok {
			return text
		}
		if text := c.form.Get(member); text != "" {
			return text
		}
	}
	return ""
}

// mentions reports whether the request's URL or body contains text.
func (c *call) mentions(text string) bool {
	return strings.Contains(c.Resource, text) || strings.Contains(c.http.URL.String(), text) ||
		strings.Contains(c.http.URL.Path, text) || bytes.Contains(c.body, []byte(text))
}
