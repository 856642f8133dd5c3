package state

import (
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

func TestForcedBootstrapKeepsExistingPolicyStatementsAndEncryption(t *testing.T) {
	const own = `{"Sid":"RequireTLS","Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"*"}`
	for name, tt := range map[string]struct {
		statements string
		denied     bool
		want       int // statements that deny other accounts
	}{
		"a list of statements": {statements: "[" + own + "]", want: 1},
		"a single statement":   {statements: own, want: 1},
		"an unreadable policy": {statements: own, denied: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := &cloud{Server: newEmptyS3(t)}
			c.AddBucket(bucket, "eu-west-1", "")
			cfg := c.overHTTP(t)
			client := newClient(cfg, "eu-west-1", account)
			if _, err := client.PutBucketPolicy(t.Context(), &s3.PutBucketPolicyInput{Bucket: aws.String(bucket), Policy: aws.String(`{"Statement":` + tt.statements + `}`)}); err != nil {
				t.Fatal(err)
			}
			if tt.denied {
				c.on("GetBucketPolicy", "", 0, 2, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
					http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
				})
			}
			for range 2 {
				b, err := Bootstrap(t.Context(), cfg, BootstrapOptions{AccountID: account, Force: true})
				if err != nil || strings.Contains(b.Notice, "s3:GetBucketPolicy") != tt.denied {
					t.Fatal(b, err)
				}
			}
			out, err := client.GetBucketPolicy(t.Context(), &s3.GetBucketPolicyInput{Bucket: aws.String(bucket)})
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(*out.Policy, own) || strings.Count(*out.Policy, denyStatementID) != tt.want {
				t.Errorf("the policy is %s", *out.Policy)
			}
			if sent := strings.Join(c.requests(), " "); strings.Contains(sent, "PutBucketEncryption") {
				t.Errorf("the encryption was replaced: %s", sent)
			}
		})
	}
}
