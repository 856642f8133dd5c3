package run

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sync/semaphore"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/aws/reference"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/provider"
)

const defaultAssetPublishes = 8

// A Catalog holds the functions that the engine's root package supplies to the lower layers.
type Catalog struct {
	// Only the root knows the error types of all layers.
	Classify func(error) (result.Outcome, result.Reason)
	Page     func(error) guide.Page

	// These come from package awssdk. Importing it here would link every AWS client into the tests
	// of every layer.
	Types    func() []provider.Resource
	S3Client func(*provider.Session) *s3.Client
}

// An Env gives access to one AWS account.
//
// Each account has its own credentials and state bucket. The accounts of an engine share signal
// handling, the event observer, the known secrets, the limit on asset publishes and the list of
// held locks.
type Env struct {
	Config Config

	root    *Env            // the Env of the caller's account; nil in that Env itself
	others  map[string]*Env // by account id
	backlog *backlog        // nil unless this is a view
	*access
}

// access is what an Env shares with its views; see [Env.View].
type access struct {
	catalog      Catalog
	label        string
	locks        *heldLocks
	publishSlots chan struct{}
	muted        atomic.Bool // see [Env.Mute]

	account      func(context.Context) (string, error)
	knownAccount atomic.Pointer[string]
	caller       atomic.Pointer[string] // the caller's ARN, once the account is known
	store        func(context.Context) (*state.Store, error)
	bucket       atomic.Pointer[state.Choice] // set when the state bucket is opened

	regions     memo[string, *regionClients]
	foreign     memo[string, *Foreign]                 // by role ARN
	roles       memo[[2]string, *aws.CredentialsCache] // by role ARN and external ID
	lookupSlots memo[string, *semaphore.Weighted]      // by resource type
	reported    Set[string]                            // messages that are reported only once
	needLock    Set[string]                            // see [Reporter.NeedsLock]

	secretWrites reference.Writes // only the root's is used, because a secret may have readers in any account
	overwritten  OverwrittenSecrets
}

// NewEnv returns the Env of the caller's account. It sends no request.
func NewEnv(config Config, catalog Catalog) *Env {
	config.AWS = withPlainBodies(config.AWS)
	if config.Secrets == nil {
		config.Secrets = &secret.Set{}
	}
	if config.Window == nil {
		config.Window = uninterrupted{}
	}
	e := &Env{Config: config, others: map[string]*Env{}}
	e.access = &access{
		catalog:      catalog,
		locks:        &heldLocks{},
		publishSlots: make(chan struct{}, cmp.Or(config.AssetPublishes, defaultAssetPublishes)),
	}
	e.account, e.store = Once(e.callerAccount), Once(e.openStore)
	for _, a := range config.Others {
		e.others[a.ID] = e.forAccount(a)
	}
	return e
}

// Types returns the resource types that have an SDK provider.
func (e *Env) Types() []provider.Resource { return e.catalog.Types() }

// S3 returns the S3 client that the providers use in a region.
func (e *Env) S3(region string) *s3.Client { return e.catalog.S3Client(e.Session(region)) }

// Region returns the region of stacks and lookups that specify none.
func (e *Env) Region() string {
	if r := e.Config.AWS.Region; r != "" {
		return strings.ToLower(r)
	}
	return "us-east-1"
}

// HasRegion reports whether a region is configured. Without one, [Env.Region] is good enough to find the
// state bucket, but must not decide where a stack is deployed.
func (e *Env) HasRegion() bool { return e.Config.AWS.Region != "" }

// Store opens the account's state bucket on first use.
func (e *Env) Store(ctx context.Context) (*state.Store, error) { return e.store(ctx) }

func (e *Env) openStore(ctx context.Context) (*state.Store, error) {
	if !state.ValidPrefix(e.Config.Prefix) {
		return nil, &InputError{
			What: fmt.Sprintf("invalid state-prefix %q", e.Config.Prefix),
			Next: "use at most 1,024 characters, without control characters or angle brackets",
		}
	}
	choice, err := state.Resolve(ctx, e.Config.AWS, e.Config.Bucket, e.account)
	if err != nil {
		return nil, err
	}
	if choice.Notice != "" {
		e.Observe(Event{Kind: Warning, Text: choice.Notice})
	}
	store, err := state.Open(ctx, e.Config.AWS, state.Options{
		Bucket: choice.Bucket, Prefix: e.Config.Prefix, Account: e.account, Draining: e.Config.Window.Draining(),
		Warn:      func(text string) { e.Observe(Event{Kind: Warning, Text: text}) },
		Unchecked: func(text string) { e.Observe(Event{Kind: Warning, Omission: true, Text: text}) },
		Detail:    func(text string) { e.Observe(Event{Kind: Detail, Text: text}) },
	})
	if err != nil {
		return nil, err
	}
	e.bucket.Store(&choice)
	// state.Open succeeds even if the account ID cannot be determined. All later work needs the ID,
	// so fail here.
	if _, err := e.account(ctx); err != nil {
		return nil, err
	}
	return store, nil
}

// BucketChoice returns the state bucket and how it was chosen. It is zero until the bucket is opened.
func (e *Env) BucketChoice() state.Choice {
	if choice := e.bucket.Load(); choice != nil {
		return *choice
	}
	return state.Choice{}
}

// StateBucket returns the state bucket of an account ("" for the caller's), or "" until it is opened.
func (e *Env) StateBucket(account string) string { return e.In(account).BucketChoice().Bucket }

// Mask replaces the known secrets in text.
func (e *Env) Mask(text string) string { return e.Config.Secrets.Mask(text) }

// MaskName is [Env.Mask] for text that must still identify something; see [secret.Set.MaskName].
func (e *Env) MaskName(text string) string { return e.Config.Secrets.MaskName(text) }

// PublicName returns name, or "" if it contains a secret.
func (e *Env) PublicName(name string) string {
	if staterow.StandsForSecret(name) || e.MaskName(name) != name {
		return ""
	}
	return name
}
