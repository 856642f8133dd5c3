package cli

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
)

func TestSessionIsRenewedOnceWhenAWSCallsItExpired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked := 0
		s := newSession("deploy", aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			asked++
			return aws.Credentials{AccessKeyID: strconv.Itoa(asked), SecretAccessKey: "s", CanExpire: true, Expires: time.Now().Add(time.Hour)}, nil
		}))
		rejected, _ := s.Retrieve(t.Context())
		for range 2 { // the second rejection is of a request that was already in flight
			time.Sleep(time.Minute)
			s.InvalidateCredentials(rejected)
			if got, err := s.Retrieve(t.Context()); err != nil || got.AccessKeyID != "2" {
				t.Errorf("got session %s (%v), want 2", got.AccessKeyID, err)
			}
		}
	})
}

func TestTimeAtAPromptDoesNotCountAgainstAssumingARole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		prompt := sync.OnceFunc(func() { time.Sleep(2 * renewLimit) })
		source := aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
			prompt()
			return aws.Credentials{AccessKeyID: "A", SecretAccessKey: "s"}, ctx.Err()
		})
		s := newSession("deploy", source)
		s.interactive = source
		if _, err := s.Retrieve(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
