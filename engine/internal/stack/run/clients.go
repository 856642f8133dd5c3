package run

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	cfn "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"golang.org/x/time/rate"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/aws/cloudformation"
	"github.com/org/cdkd-action/internal/aws/reference"
	"github.com/org/cdkd-action/internal/dynamicref"
	"github.com/org/cdkd-action/internal/provider"
)

// baselinesPerSecond limits how fast drift baselines are read in one account and region. Most of
// these reads use Cloud Control, whose rate limit was measured in
// https://github.com/ekristen/aws-nuke/issues/508. The limit can determine how long a large first
// deploy takes.
const baselinesPerSecond = 30

type regionClients struct {
	session   *provider.Session
	resolver  *reference.Resolver
	baselines *rate.Limiter
}

func (e *Env) clients(region string) *regionClients {
	return e.regions.get(region, func() *regionClients {
		config := e.Config.AWS.Copy()
		config.Region = region
		provider.ObserveEffects(&config)
		c := &regionClients{
			session:   provider.NewSession(config, &e.caller),
			resolver:  reference.New(config),
			baselines: rate.NewLimiter(baselinesPerSecond, baselinesPerSecond),
		}
		c.resolver.Warn = func(text string) { e.Observe(Event{Kind: Warning, Region: region, Text: text}) }
		c.resolver.Decrypt, c.resolver.Writes = e.decrypt, &e.Root().secretWrites
		return c
	})
}

func (e *Env) decrypt(ctx context.Context, argument string) (string, error) {
	reference := dynamicref.New(dynamicref.Response, argument).Text
	if plaintext := e.Config.Secrets.Decrypted(reference); plaintext != reference {
		return plaintext, nil
	}
	store, err := e.Store(ctx)
	if err != nil {
		return "", err
	}
	return store.Decrypt(ctx, argument)
}

// Session returns the SDK clients of a region.
func (e *Env) Session(region string) *provider.Session { return e.clients(region).session }

// Resolver returns the resolver of dynamic references in a region.
func (e *Env) Resolver(region string) *reference.Resolver { return e.clients(region).resolver }

// BaselineLimiter returns the rate limit for reading drift baselines in a region.
func (e *Env) BaselineLimiter(region string) *rate.Limiter { return e.clients(region).baselines }

// ConfigOf returns the SDK configuration for a region.
func (e *Env) ConfigOf(region string) aws.Config { return e.Session(region).Config }

// ConfigIn returns the SDK configuration for an account and region. See [Env.In] for accounts
// without credentials.
func (e *Env) ConfigIn(account, region string) aws.Config { return e.In(account).ConfigOf(region) }

// Lender returns a function that stores a template in the state bucket for
// CloudFormation to read. That function returns the URL and a clean-up function.
func (e *Env) Lender(store *state.Store, warn func(string)) func(ctx context.Context, stack string, body []byte) (string, func(), error) {
	return func(ctx context.Context, stack string, body []byte) (string, func(), error) {
		url, remove, err := store.Lend(ctx, stack, body)
		return url, func() {
			ctx, cancel := e.Config.Window.Cleanup(10 * time.Second)
			defer cancel()
			if err := remove(ctx); err != nil {
				warn(err.Error())
			}
		}, err
	}
}

// CloudFormation returns a client for the region of the reporter's stack.
func (r *Run) CloudFormation(report *Reporter) *cloudformation.Client {
	return &cloudformation.Client{
		API:     provider.Client(r.Env.Session(report.stack.Region), cfn.NewFromConfig),
		Lend:    r.Env.Lender(r.Store, func(text string) { report.Warn("%s", text) }),
		Wait:    func(ctx context.Context, d time.Duration) error { return provider.Sleep(ctx, nil, d) },
		Observe: func(text string) { report.Notice("%s", text) },
	}
}
