package cli

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine"
)

func TestOnlyAnOutageOfTheSigningKeysIsWaitedFor(t *testing.T) {
	const (
		noKey = "Couldn't retrieve verification key from your identity provider"
		limit = 15500 * time.Millisecond
	)
	for name, tt := range map[string]struct {
		code, message string
		lasts, takes  time.Duration
		remedy        string // "" for success
	}{
		"a short outage":          {"InvalidIdentityToken", noKey, 5 * time.Second, 7500 * time.Millisecond, ""},
		"an unreachable provider": {"IDPCommunicationError", "", limit, limit, ""},
		"a long outage":           {"InvalidIdentityToken", noKey, time.Hour, limit, "rerun the job"},
		"a missing provider":      {"InvalidIdentityToken", "No OpenIDConnect provider found in your account", time.Hour, 0, "needs an IAM identity provider"},
		"a denied role":           {"AccessDenied", "", time.Hour, 0, "trust policy"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			sts := aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
				if time.Since(began) < tt.lasts {
					return aws.Credentials{}, &smithy.GenericAPIError{Code: tt.code, Message: tt.message}
				}
				return aws.Credentials{AccessKeyID: "id", SecretAccessKey: "s", CanExpire: true, Expires: began.Add(time.Hour)}, nil
			})
			session := newSession("deploy", awaitingSigningKeys(sts))
			_, _ = session.Retrieve(t.Context())
			_, err := session.Retrieve(t.Context()) // this must not wait again
			if took := time.Since(began); took != tt.takes || (err == nil) != (tt.remedy == "") {
				t.Errorf("%s: got %v after %s; want an answer after %s", name, err, took, tt.takes)
			}
			if remedy := engine.Remedy(&engine.CredentialsError{Err: err}); !strings.Contains(remedy, tt.remedy) {
				t.Errorf("%s: got the remedy %q; want %q", name, remedy, tt.remedy)
			}
		})
	}
}
