// Package strict rejects requests that an emulator accepts but that AWS may reject.
//
// The rules are in these tables:
//   - lags: a new resource or role is not visible yet, a changed resource is busy, or a fixed
//     request rate is exceeded;
//   - functionPending: a new function in a VPC or from an image cannot be invoked yet;
//   - conflicts: two writes to one resource, such as a bucket, overlap;
//   - quotas: a resource has too many items, such as a rule's targets;
//   - duplicates: the rule, trigger, route, method, path or record already exists;
//   - blockedDeletes: a topic has an archive, or a policy is attached;
//   - checks: the request is invalid, by the API model or by a documented rule;
//   - tableRules: a DynamoDB table's settings, indexes or recent changes forbid the request.
//
// It also merges the members of an HTTP API's CORS configuration, as AWS does, and keeps the capture
// that each stage of a REST API serves.
//
// A lag lasts for a number of requests, so a client that retries succeeds however briefly it
// pauses.
//
// Each rule names its source: "API" is the service's API reference, "Terraform" is
// hashicorp/terraform-provider-aws, "cdkd" is go-to-k/cdkd, and "recorded" is a real AWS response
// in LocalStack's snapshot tests. "ACK 148" is the measurement DDB-TABLE-148 in docs/api-quirks of
// aws-controllers-k8s/dynamodb-controller, and "suite" is a check of aws/aws-emulator-evaluation-suite.
// Error messages that were not recorded only approximate AWS's wording.
package strict

import (
	"net/http"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/org/cdkd-action/internal/sandbox/apimodel"
	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// A Call is one request to AWS.
type Call struct {
	Service, Action, Region string
	Resource                string // the target resource's name, as in a REST request's path
	HTTP                    *http.Request
	Body                    *wire.Node
	Raw                     []byte   // the body as it was sent
	Emulator                Emulator // nil if there is none to read from
}

// A Rejection is the error response to a call.
type Rejection struct {
	Status        int
	Code, Message string // in the rule tables, {} in Message stands for the resource's name
	Source        string
}

func (r Rejection) about(resource string) *Rejection {
	r.Message = strings.ReplaceAll(r.Message, "{}", resource)
	return &r
}

// A Layer applies this package's rules to the calls of one account. It tracks the simulated delays,
// the writes in progress and the quota usage.
type Layer struct {
	models *apimodel.Models

	mu       sync.Mutex
	lags     []*activeLag
	pending  map[functionKey]*pendingFunction
	writing  map[parent]bool
	children map[parent]map[string]bool
	tables   map[tableKey]*table
	backfill time.Duration
	archives map[topicKey]bool
	cors     map[string]corsMembers // by the HTTP API's ID
	restAPIs map[string]restAPI     // by ID
}

// A parent is the key under which one rule tracks concurrent writes to a resource, or the
// resource's quota usage. An example of such a resource is a bucket whose settings are being
// written.
type parent struct {
	row          operations
	region, name string
}

// New returns a Layer. If models is nil, requests are not validated against AWS's API models.
func New(models *apimodel.Models) *Layer {
	return &Layer{
		models: models, pending: map[functionKey]*pendingFunction{}, writing: map[parent]bool{}, children: map[parent]map[string]bool{},
		tables: map[tableKey]*table{}, backfill: defaultBackfill, cors: map[string]corsMembers{}, archives: map[topicKey]bool{},
		restAPIs: map[string]restAPI{},
	}
}

// Serve either rejects a call, or forwards it and returns the response body to send.
func (l *Layer) Serve(c Call, forward func() (body []byte, succeeded bool)) ([]byte, *Rejection) {
	for _, reject := range []func(Call) *Rejection{l.validate, l.checkLags, l.checkPending, l.checkQuotas, l.checkTable, l.checkCORS, checkDuplicates, l.checkDeletes} {
		if r := reject(c); r != nil {
			return nil, r
		}
	}
	endWrite, r := l.beginWrite(c)
	if r != nil {
		return nil, r
	}
	defer endWrite()
	body, succeeded := l.emulate(c, forward)
	if succeeded {
		body = l.trackPending(c, l.reportBusy(c, body))
		l.startLags(c, body)
		l.countChildren(c)
	}
	return body, nil
}

// ServeExempt is like [Layer.Serve], but rejects nothing. The call still changes the model of its table or API.
func (l *Layer) ServeExempt(c Call, forward func() (body []byte, succeeded bool)) ([]byte, *Rejection) {
	body, _ := l.emulate(c, forward)
	return body, nil
}

// emulate forwards a call, and corrects the request and the response where the emulators differ
// from AWS.
func (l *Layer) emulate(c Call, forward func() (body []byte, succeeded bool)) (body []byte, succeeded bool) {
	l.mergeCORS(c)
	respellPolicyName(c)
	body, succeeded = forward()
	if !succeeded {
		return body, false
	}
	l.trackCORS(c, body)
	l.trackArchive(c)
	l.trackStages(c, body)
	return withoutLegacyCacheSettings(c, l.trackTable(c, body)), true
}

// operations selects API calls by a service's signing name and a space-separated list of action
// patterns, as in "iam: GetRole List*".
type operations string

func (o operations) match(c Call) bool {
	service, patterns, _ := strings.Cut(string(o), ":")
	if service != c.Service {
		return false
	}
	for pattern := range strings.FieldsSeq(patterns) {
		if ok, _ := path.Match(pattern, c.Action); ok {
			return true
		}
	}
	return false
}
