package awsconfig

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

func TestKeyThatAWSCallsExpiredIsRenewed(t *testing.T) {
	for _, env := range []string{"AWS_PROFILE=role", "AWS_PROFILE=chain", "AWS_PROFILE=web", "AWS_PROFILE=sso"} {
		t.Run(env, func(t *testing.T) {
			source := &memoryAWS{}
			credentials := load(t, Loader{}, source, env)
			client := sts.New(sts.Options{Region: "eu-west-1", Credentials: credentials, RetryMaxAttempts: 1, HTTPClient: smithyhttp.ClientDoFunc(expiredToken)})
			if _, err := client.GetCallerIdentity(t.Context(), nil); err == nil {
				t.Fatal("the call succeeded")
			}
			before := len(source.hosts)
			if _, err := credentials.Retrieve(t.Context()); err != nil || len(source.hosts) == before {
				t.Errorf("got %v after %d requests for a new key, want one", err, len(source.hosts)-before)
			}
		})
	}
}

func TestContainerKeyThatAWSCallsExpiredIsRenewed(t *testing.T) {
	keys := 0
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		keys++
		fmt.Fprintf(w, `{"AccessKeyId": "K%d", "SecretAccessKey": "s", "Token": "t", "Expiration": "2100-01-01T00:00:00Z"}`, keys)
	}))
	defer endpoint.Close()
	load(t, Loader{}, &memoryAWS{}, "AWS_CONTAINER_CREDENTIALS_FULL_URI="+endpoint.URL) // sets the environment
	cfg, err := Loader{}.Load(t.Context(), config.WithRetryMaxAttempts(1))
	if err != nil {
		t.Fatal(err)
	}
	client := sts.NewFromConfig(cfg, func(o *sts.Options) { o.HTTPClient = smithyhttp.ClientDoFunc(expiredToken) })
	if _, err := client.GetCallerIdentity(t.Context(), nil); err == nil {
		t.Fatal("the call succeeded")
	}
	if got, err := cfg.Credentials.Retrieve(t.Context()); err != nil || got.AccessKeyID != "K2" {
		t.Errorf("got key %s (%v), want K2", got.AccessKeyID, err)
	}
	if !aws.IsCredentialsProvider(cfg.Credentials, (*endpointcreds.Provider)(nil)) {
		t.Error("the SDK cannot identify the source")
	}
}

func expiredToken(r *http.Request) (*http.Response, error) {
	const body = "<ErrorResponse><Error><Code>ExpiredToken</Code><Message>expired</Message></Error></ErrorResponse>"
	return &http.Response{StatusCode: http.StatusForbidden, Header: http.Header{}, Request: r, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestDeniedSSORoleIsNotCalledAnExpiredSession(t *testing.T) {
	profile := &config.SharedConfig{Profile: "sso", SSOAccountID: "111122223333", SSORoleName: "admin"}
	for code, want := range map[string]string{"ForbiddenException": "sso_role_name", "UnauthorizedException": "aws sso login"} {
		err := &smithy.OperationError{ServiceID: "SSO", OperationName: "GetRoleCredentials", Err: &smithy.GenericAPIError{Code: code, Message: "No access"}}
		if problem, remedy := (Loader{}).diagnose(profile, err); !strings.Contains(remedy, want) {
			t.Errorf("%s: got %q with the remedy %q, want %q", code, problem, remedy, want)
		}
	}
}
