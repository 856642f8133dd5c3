package provider

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
)

// A Session holds the AWS clients for a stack's account and region. Clients are created on first
// use and shared across the run.
type Session struct {
	Config aws.Config // must have a region and credentials

	caller    *atomic.Pointer[string]
	rehearsal *Rehearsal // set in a dry run, which sends no requests
	clients   sync.Map   // keyed by client type, separately for Client and OnceClient
	// writeLocks maps an AWS resource (a [parent]) to the chan struct{} that serializes writes to
	// it.
	writeLocks sync.Map
	// policyWrites maps a role name to the time.Time at which this session last granted the role
	// permissions.
	policyWrites sync.Map
	// trustWrites is like policyWrites, for the creation of a role and changes to its trust policy.
	trustWrites sync.Map
}

// NewSession returns a session. caller holds the ARN of the credentials'
// identity once it is known.
func NewSession(config aws.Config, caller *atomic.Pointer[string]) *Session {
	return &Session{Config: config, caller: caller}
}

// CallerARN returns the ARN of the credentials' identity, "" if unknown.
func (s *Session) CallerARN() string {
	if s == nil || s.caller == nil {
		return ""
	}
	return aws.ToString(s.caller.Load())
}

func (s *Session) clientConfig() aws.Config {
	cfg := s.Config.Copy()
	cfg.APIOptions = append(slices.Clip(cfg.APIOptions), s.coordinateWrites)
	return cfg
}

// Client returns the session's client for a service. The first call creates it with the service's
// NewFromConfig and opts:
//
//	client := provider.Client(r.Session, sqs.NewFromConfig)
func Client[C, O any](s *Session, make func(aws.Config, ...func(*O)) *C, opts ...func(*O)) *C {
	type key struct{ _ *C }
	return client(s, key{}, func() *C { return make(s.clientConfig(), opts...) })
}

// OnceClient is like Client, but retries only throttled requests. Use it for creates that are not
// idempotent: other failures reach the engine, which checks whether the resource exists before it
// retries.
func OnceClient[C, O any](s *Session, make func(aws.Config, ...func(*O)) *C, opts ...func(*O)) *C {
	type key struct{ _ *C }
	return client(s, key{}, func() *C {
		cfg := s.clientConfig()
		cfg.Retryer = func() aws.Retryer {
			return retry.NewStandard(func(o *retry.StandardOptions) {
				o.Retryables = []retry.IsErrorRetryable{retry.RetryableErrorCode{Codes: retry.DefaultThrottleErrorCodes}}
				// Disable the SDK's client-side retry quota, which runs out under sustained
				// throttling.
				o.RateLimiter = ratelimit.None
			})
		}
		return make(cfg, opts...)
	})
}

func client[C any](s *Session, key any, make func() *C) *C {
	if c, ok := s.clients.Load(key); ok {
		return c.(*C)
	}
	c, _ := s.clients.LoadOrStore(key, make())
	return c.(*C)
}
