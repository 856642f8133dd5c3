package enginetest

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/s3"
)

// A Turn is an AWS request whose timing a test controls. The request waits for the test twice:
// before it takes effect, and before its response is delivered.
type Turn struct {
	Owner     string // the sending engine
	Call      string // service and action, such as "s3:PutObject"
	Resource  string // bucket and key, or type and id
	Request   *http.Request
	Body      []byte
	Response  *http.Response // nil until the request has taken effect
	Forbidden string         // if set, why the request must not succeed

	// Arrival is the number of steps that the test's scheduler had taken when this request began to
	// wait.
	Arrival int
	// Proceed receives true to let the request continue, or false to fail it with a connection
	// error.
	Proceed chan bool
}

// NewTurn reads the body of the HTTP request r and returns a Turn for it. who names the engine that
// sent r.
func NewTurn(who string, r *http.Request) (*Turn, error) {
	t := &Turn{Owner: who}
	if r.Body != nil {
		var err error
		if t.Body, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
		r.Body.Close()
	}
	t.Request = httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.String(), bytes.NewReader(t.Body))
	t.Request.Header = r.Header
	t.describe()
	return t, nil
}

func (t *Turn) String() string {
	text := t.Owner + ": " + t.Call + " " + t.Resource
	if t.Response != nil {
		text += ": " + t.Response.Status
	}
	return text
}

func (t *Turn) describe() {
	service := "?"
	if scope := strings.Split(t.Request.Header.Get("Authorization"), "/"); len(scope) > 3 {
		service = scope[3]
	}
	if service == "s3" {
		a := s3.ParseAddress(t.Request)
		t.Call, t.Resource = "s3:"+a.Operation, a.Bucket+"/"+a.Key
		return
	}
	_, action, _ := strings.Cut(t.Request.Header.Get("X-Amz-Target"), ".")
	var what struct{ TypeName, Identifier string }
	// The error is ignored, because Resource can stay empty if the body is not JSON.
	_ = json.Unmarshal(t.Body, &what)
	t.Call, t.Resource = service+":"+action, strings.TrimSpace(what.TypeName+" "+what.Identifier)
}

// Send lets the request take effect.
func (t *Turn) Send(aws *sandbox.Sandbox) {
	w := httptest.NewRecorder()
	aws.ServeHTTP(w, t.Request)
	t.Response = w.Result()
	t.Response.Request = t.Request
}

// A DirectTransport passes requests to a sandbox in memory, without scheduling.
type DirectTransport struct{ AWS *sandbox.Sandbox }

// RoundTrip implements http.RoundTripper.
func (u DirectTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	t, err := NewTurn("", r)
	if err != nil {
		return nil, err
	}
	t.Send(u.AWS)
	return t.Response, nil
}
