// Package cloudcontrol emulates the AWS Cloud Control API for every resource type that has a
// schema.
//
// Only a resource's properties (its model) are stored, so a queue created here is unknown to the
// emulated SQS. Resources created through other APIs can be read and deleted, but an update changes
// only a copy; see Options.Elsewhere.
//
// The schema is enforced: property names, scalar types, and required,
// create-only, read-only and write-only properties. ARNs, IDs and addresses are generated, and
// only a few measured rules of services are checked.
//
// An operation takes effect after Options.Delay. There is no background work: due operations
// complete on the next request.
package cloudcontrol

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/org/cdkd-action/internal/cfn/schema"
)

// Options configures a Server.
type Options struct {
	AccountID string           // defaults to 123456789012
	Region    string           // for requests without a region; defaults to us-east-1
	Now       func() time.Time // defaults to time.Now
	// Types looks up a resource type's schema. It defaults to schema.Lookup.
	Types func(name string) (*schema.Type, bool)
	// Delay is how long an operation is in progress. Even if it is zero, the response that starts
	// the operation reports IN_PROGRESS.
	Delay time.Duration
	// Elsewhere, if set, returns the properties of a resource that was not created through this
	// server, or nil if the resource does not exist.
	Elsewhere func(region, typeName, id string) map[string]any
	// DeleteElsewhere, if set, deletes such a resource, once this server has updated it.
	DeleteElsewhere func(region, typeName, id string) error
	// Recordings, if set, supplies the values that real AWS adds to a resource, such as defaults.
	// They are added after each create and update.
	Recordings Recordings
	// Registry, if set, has the complete schemas against which a resource is validated after an
	// update's patch is applied.
	Registry *Registry
}

// A Server is one account's Cloud Control in all regions. It is an
// http.Handler and safe for concurrent use.
type Server struct {
	account, region string
	now             func() time.Time
	types           func(string) (*schema.Type, bool)
	elsewhere       func(region, typeName, id string) map[string]any
	deleteElsewhere func(region, typeName, id string) error
	recordings      Recordings
	registry        *Registry

	mu        sync.Mutex
	delay     time.Duration
	resources map[resourceKey]*resource
	requests  []*request // in order of arrival
	failures  []*Failure
	extended  bool // see ExtendModels

	measuredReads bool // see AddMeasuredReads
}

type resourceKey struct{ region, typeName, id string }

type resource struct {
	model  map[string]any // all properties, including write-only ones
	copied bool           // the resource was created through another API
}

// New returns a Server without resources.
func New(o Options) *Server {
	s := &Server{account: o.AccountID, region: o.Region, now: o.Now, types: o.Types, delay: o.Delay, elsewhere: o.Elsewhere, resources: map[resourceKey]*resource{}}
	s.recordings, s.registry, s.deleteElsewhere = o.Recordings, o.Registry, o.DeleteElsewhere
	if s.account == "" {
		s.account = "123456789012"
	}
	if s.region == "" {
		s.region = "us-east-1"
	}
	if s.now == nil {
		s.now = time.Now
	}
	if s.types == nil {
		s.types = schema.Lookup
	}
	return s
}

// SetDelay sets the duration of future operations.
func (s *Server) SetDelay(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.delay = d
}

// Finish makes all operations in progress complete on the next request.
func (s *Server) Finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, q := range s.requests {
		if q.running() {
			q.due = s.now()
		}
	}
}

// An exception is an API-level error. Handler failures are reported in progress events instead.
type exception struct{ name, message string }

func (e *exception) Error() string { return e.name + ": " + e.message }

func exceptionf(name, format string, args ...any) error {
	return &exception{name, fmt.Sprintf(format, args...)}
}

// input is the union of the eight operations' request fields.
type input struct {
	TypeName      string
	Identifier    string
	DesiredState  string
	PatchDocument string
	ClientToken   string
	RequestToken  string
	NextToken     string
	MaxResults    int
	ResourceModel string

	ResourceRequestStatusFilter struct {
		OperationStatuses []string
		Operations        []string
	}

	TypeVersionId string
	RoleArn       string
}

// ServeHTTP answers one request in the JSON protocol.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var in input
	var out any
	dec := json.NewDecoder(r.Body)
	dec.DisallowUnknownFields()
	err := dec.Decode(&in)
	if err != nil {
		err = exceptionf("SerializationException", "%v", err)
	} else {
		out, err = s.serve(regionOf(r, s.region), strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "CloudApiService."), &in)
	}
	status := http.StatusOK
	if err != nil {
		name := "ServiceInternalErrorException"
		status = http.StatusInternalServerError
		if e, ok := err.(*exception); ok {
			name, status = e.name, http.StatusBadRequest
			err = fmt.Errorf("%s", e.message)
		}
		w.Header().Set("x-amzn-ErrorType", name)
		out = map[string]string{"__type": "com.amazon.cloudapiservice#" + name, "Message": err.Error()}
	}
	var text bytes.Buffer
	if err := json.NewEncoder(&text).Encode(out); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.0")
	w.WriteHeader(status)
	w.Write(text.Bytes())
}

func regionOf(r *http.Request, fallback string) string {
	_, scope, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	if parts := strings.Split(scope, "/"); len(parts) >= 5 && parts[2] != "" {
		return parts[2]
	}
	return fallback
}

func (s *Server) serve(region, action string, in *input) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completeDueOperations()
	switch action {
	case "GetResourceRequestStatus":
		q, err := s.request(in.RequestToken)
		if err != nil {
			return nil, err
		}
		return progress(q), nil
	case "ListResourceRequests":
		return s.listRequests(in)
	case "CancelResourceRequest":
		return s.cancel(in)
	}
	t, ok := s.types(in.TypeName)
	if !ok {
		return nil, exceptionf("TypeNotFoundException", "The type %s was not found", in.TypeName)
	}
	if action == "GetResource" && s.elsewhere != nil && s.resources[resourceKey{region, t.Name, in.Identifier}] == nil {
		if model := s.elsewhere(region, t.Name, in.Identifier); model != nil {
			return s.getResourceResponse(t, in.Identifier, model)
		}
	}
	if !t.Provisionable {
		return nil, exceptionf("UnsupportedActionException", "Resource type %s does not support %s action", in.TypeName, strings.ToUpper(strings.TrimSuffix(action, "Resource")))
	}
	switch action {
	case "CreateResource":
		return s.create(region, t, in)
	case "UpdateResource":
		return s.update(region, t, in)
	case "DeleteResource":
		return s.delete(region, t, in)
	case "GetResource":
		return s.get(region, t, in)
	case "ListResources":
		return s.list(region, t, in)
	}
	return nil, exceptionf("UnknownOperationException", "%s", action)
}
