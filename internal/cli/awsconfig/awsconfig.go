// Package awsconfig loads the AWS configuration of a run.
//
// It adds three things to the SDK's defaults: credential sources use the configured endpoint, a
// profile can ask for an MFA code, and a source's failure says how to fix it.
package awsconfig

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/signin"
	"github.com/aws/aws-sdk-go-v2/service/sso"
	"github.com/aws/aws-sdk-go-v2/service/ssooidc"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// A Loader describes where the program runs.
type Loader struct {
	InWorkflow bool
	// AskMFA returns the current code of an MFA device, or "" if the user gives none. It is nil if
	// nobody can be asked.
	AskMFA func(device string) string
}

// Load is like [config.LoadDefaultConfig]. It retrieves no credentials.
func (l Loader) Load(ctx context.Context, options ...func(*config.LoadOptions) error) (aws.Config, error) {
	options = append(slices.Clip(options), config.WithAssumeRoleCredentialOptions(l.enableMFA))
	cfg, err := config.LoadDefaultConfig(ctx, options...)
	if err != nil {
		return cfg, err
	}
	if cfg.BaseEndpoint != nil {
		redirected, err := config.LoadDefaultConfig(ctx, append(options, withEndpointsOf(cfg))...)
		if err != nil {
			return cfg, err
		}
		cfg.Credentials = redirected.Credentials
	}
	cfg.Credentials = l.withRemedies(cfg)
	return cfg, nil
}

// withEndpointsOf sends the requests of credential sources to the endpoints that cfg has. The SDK
// builds their clients before it reads AWS_ENDPOINT_URL or a profile's endpoint_url.
//
//lint:file-ignore SA1019 The deprecated resolver is the only endpoint option that the SDK applies to those clients.
func withEndpointsOf(cfg aws.Config) config.LoadOptionsFunc {
	return config.WithEndpointResolverWithOptions(aws.EndpointResolverWithOptionsFunc(func(service, region string, _ ...any) (aws.Endpoint, error) {
		url := cfg.BaseEndpoint
		switch service { // a service's own endpoint takes precedence
		case sts.ServiceID:
			url = sts.NewFromConfig(cfg).Options().BaseEndpoint
		case sso.ServiceID:
			url = sso.NewFromConfig(cfg).Options().BaseEndpoint
		case ssooidc.ServiceID:
			url = ssooidc.NewFromConfig(cfg).Options().BaseEndpoint
		case signin.ServiceID:
			url = signin.NewFromConfig(cfg).Options().BaseEndpoint
		}
		return aws.Endpoint{URL: *url, SigningRegion: region, Source: aws.EndpointSourceCustom}, nil
	}))
}

func (l Loader) enableMFA(o *stscreds.AssumeRoleOptions) {
	if o.SerialNumber == nil {
		return
	}
	o.Duration = cmp.Or(o.Duration, time.Hour) // with the SDK's 15 minutes, a deploy would stop to ask again
	device := *o.SerialNumber
	o.TokenProvider = func() (string, error) {
		if l.AskMFA != nil {
			if code := l.AskMFA(device); code != "" {
				return code, nil
			}
		}
		return "", ErrNoMFACode
	}
}
