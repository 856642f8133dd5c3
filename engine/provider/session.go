package provider

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
)

// A Session is the AWS account and region that a stack's resources are in. Its
// clients are made when first used and shared by everything in the run.
type Session struct {
	Config aws.Config // region and credentials set

	caller       *atomic.Pointer[string]
	rehearsal    *Rehearsal // nil if requests are sent
	clients      sync.Map   // by client type, and whether it is a once client
	writeLocks   sync.Map   // parent → chan struct{}
	policyWrites sync.Map   // role name → time.Time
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

// Client returns the session's client of one service, made by its
// NewFromConfig, with opts applied when it is made:
//
//	client := provider.Client(r.Session, sqs.NewFromConfig)
func Client[C, O any](s *Session, make func(aws.Config, ...func(*O)) *C, opts ...func(*O)) *C {
	type key struct{ _ *C }
	return client(s, key{}, func() *C { return make(s.clientConfig(), opts...) })
}

// OnceClient is Client for creates that are not safe to send twice: it repeats
// only what was throttled. Every other failure reaches the engine, which looks
// for what the failed attempt may have made before it sends another.
func OnceClient[C, O any](s *Session, make func(aws.Config, ...func(*O)) *C, opts ...func(*O)) *C {
	type key struct{ _ *C }
	return client(s, key{}, func() *C {
		cfg := s.clientConfig()
		cfg.Retryer = func() aws.Retryer {
			return retry.NewStandard(func(o *retry.StandardOptions) {
				o.Retryables = []retry.IsErrorRetryable{retry.RetryableErrorCode{Codes: retry.DefaultThrottleErrorCodes}}
				o.RateLimiter = ratelimit.None // its quota runs out under steady throttling, when waiting helps most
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
