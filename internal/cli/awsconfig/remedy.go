package awsconfig

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/service/sso"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/awserror"
)

// ErrNoMFACode is the cause of a failure to retrieve credentials that need an MFA code.
var ErrNoMFACode = errors.New("the profile needs an MFA code")

// withRemedies returns the credentials of cfg, which fail with an [awserror.SourceError] if the
// user can fix their source.
func (l Loader) withRemedies(cfg aws.Config) aws.CredentialsProvider {
	cache, ok := cfg.Credentials.(*aws.CredentialsCache)
	if !ok {
		return cfg.Credentials
	}
	var profile config.SharedConfig
	for _, source := range cfg.ConfigSources {
		if shared, ok := source.(config.SharedConfig); ok {
			profile = shared
		}
	}
	return &remediedCredentials{cache, l, profile}
}

// remediedCredentials embeds the cache, because the SDK looks for its optional methods. It calls
// InvalidateCredentials, for example, when AWS rejects a key as expired.
type remediedCredentials struct {
	*aws.CredentialsCache
	loader  Loader
	profile config.SharedConfig
}

// Retrieve implements aws.CredentialsProvider.
func (c *remediedCredentials) Retrieve(ctx context.Context) (aws.Credentials, error) {
	credentials, err := c.CredentialsCache.Retrieve(ctx)
	if err == nil || ctx.Err() != nil {
		return credentials, err
	}
	if problem, remedy := c.loader.diagnose(&c.profile, err); remedy != "" {
		err = &awserror.SourceError{Problem: problem, Next: remedy, Err: err}
	}
	return credentials, err
}

// diagnose returns no remedy for a failure that is not the source's, such as a network error.
func (l Loader) diagnose(profile *config.SharedConfig, err error) (problem, remedy string) {
	origin := profile // the first of a chain of role profiles
	for origin.Source != nil {
		origin = origin.Source
	}
	service := awserror.Service(err)
	refusal, refused := errors.AsType[smithy.APIError](err)
	switch {
	case errors.Is(err, ErrNoMFACode):
		return fmt.Sprintf("profile %s needs an MFA code", profile.Profile), "run the command in a terminal and enter the code, or use credentials that need none"
	case service == "ec2imds": // the SDK's last resort
		return "no credentials were found in the environment, a profile or EC2 instance metadata", l.setUpAdvice()
	case errors.As(err, new(*smithyhttp.RequestSendError)):
		return "", ""
	case refused && service == sts.ServiceID:
		if refusal.ErrorCode() != "AccessDenied" {
			return "", ""
		}
		remedy = "check that the role exists and that its trust policy allows these credentials to assume it"
		if profile.MFASerial != "" {
			remedy = "rerun the command with a new MFA code; if that fails, " + remedy
		}
		return "STS denied the role: " + refusal.ErrorMessage(), remedy
	case refused && service == sso.ServiceID && refusal.ErrorCode() == "ForbiddenException":
		return fmt.Sprintf("SSO denied role %s in account %s: %s", origin.SSORoleName, origin.SSOAccountID, refusal.ErrorMessage()),
			"check sso_account_id and sso_role_name of profile " + origin.Profile + ", and that the role is assigned to you"
	case errors.As(err, new(*processcreds.ProviderError)):
		return err.Error(), "fix the credential_process of profile " + origin.Profile
	case origin.SSOAccountID != "":
		return fmt.Sprintf("profile %s has no valid SSO session: %v", origin.Profile, rootCause(err)), "run `aws sso login" + advice.Words("--profile", origin.Profile) + "`"
	case origin.LoginSession != "":
		return fmt.Sprintf("profile %s is not signed in: %v", origin.Profile, rootCause(err)), "run `aws login" + advice.Words("--profile", origin.Profile) + "`"
	}
	return "", ""
}

func (l Loader) setUpAdvice() string {
	if l.InWorkflow {
		return "set role-arn, or configure AWS credentials in an earlier step, for example with aws-actions/configure-aws-credentials; " +
			"OIDC requires the workflow permission id-token: write"
	}
	return "select a profile with --profile or AWS_PROFILE, or create one with `aws configure sso` or `aws configure`"
}

func rootCause(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}
