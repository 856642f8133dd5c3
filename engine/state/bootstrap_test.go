package state

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/google/go-cmp/cmp"
)

func TestBootstrapCreatesTheBucket(t *testing.T) {
	for region, partition := range map[string]string{"us-east-1": "aws", "eu-west-1": "aws", "cn-north-1": "aws-cn"} {
		t.Run(region, func(t *testing.T) {
			c := &cloud{Server: newEmptyS3(t)}
			cfg := c.overHTTP(t)
			cfg.Region = region
			b, err := Bootstrap(t.Context(), cfg, BootstrapOptions{AccountID: account})
			if err != nil {
				t.Fatal(err)
			}
			if want := (Bootstrapped{Bucket: bucket, Region: region, Created: true, Configured: true}); b != want {
				t.Errorf("got %+v, want %+v", b, want)
			}
			client := newClient(cfg, region, account)
			v, err := client.GetBucketVersioning(t.Context(), &s3.GetBucketVersioningInput{Bucket: &b.Bucket})
			if err != nil || v.Status != types.BucketVersioningStatusEnabled {
				t.Errorf("versioning %+v, %v; want enabled", v, err)
			}
			e, err := client.GetBucketEncryption(t.Context(), &s3.GetBucketEncryptionInput{Bucket: &b.Bucket})
			if err != nil {
				t.Fatal(err)
			}
			rule := e.ServerSideEncryptionConfiguration.Rules[0]
			if rule.ApplyServerSideEncryptionByDefault.SSEAlgorithm != types.ServerSideEncryptionAes256 {
				t.Errorf("encryption %+v; want AES256 with a bucket key", rule)
			}
			p, err := client.GetBucketPolicy(t.Context(), &s3.GetBucketPolicyInput{Bucket: &b.Bucket})
			if err != nil {
				t.Fatal(err)
			}
			var got, want any
			json.Unmarshal([]byte(*p.Policy), &got)
			json.Unmarshal([]byte(`{"Version":"2012-10-17","Statement":[{"Sid":"DenyExternalAccess","Effect":"Deny","Principal":"*","Action":"s3:*",
"Resource":["arn:`+partition+`:s3:::`+bucket+`","arn:`+partition+`:s3:::`+bucket+`/*"],"Condition":{"StringNotEquals":{"aws:PrincipalAccount":"123456789012"}}}]}`), &want)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("policy (-want +got):\n%s", diff)
			}
			if _, err := open(t, cfg, func(o *Options) { o.Region = "" }).Stack("Shop", region).Presence(t.Context()); err != nil {
				t.Errorf("the bucket cannot be used: %v", err)
			}
		})
	}
}

func TestBootstrapRetriesUntilTheBucketIsVisible(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cloud{Server: newEmptyS3(t)}
		c.on("PutBucketVersioning", "", 0, 2, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			http.Error(w, "<Error><Code>NoSuchBucket</Code></Error>", http.StatusNotFound)
		})
		if b, err := Bootstrap(t.Context(), c.inProcess(), BootstrapOptions{AccountID: account}); err != nil || !b.Configured {
			t.Errorf("got %+v, %v; want a configured bucket", b, err)
		}
	})
}

// A bucket that belongs to another account is rejected even with Force.
func TestBootstrapChangesAnExistingBucketOnlyIfForced(t *testing.T) {
	setup := func(t *testing.T, owner string) (*cloud, func(force bool) (Bootstrapped, error)) {
		c := &cloud{Server: newEmptyS3(t)}
		c.AddBucket(bucket, "eu-west-1", owner)
		cfg := c.overHTTP(t)
		return c, func(force bool) (Bootstrapped, error) { // cfg is for a different region than the bucket's
			return Bootstrap(t.Context(), cfg, BootstrapOptions{AccountID: account, Force: force})
		}
	}
	settings := func(c *cloud) (n int) {
		for _, r := range c.requests() {
			if strings.HasPrefix(r, "Put") || strings.HasPrefix(r, "Create") {
				n++
			}
		}
		return n
	}
	t.Run("is found in its region and left unchanged", func(t *testing.T) {
		c, bootstrap := setup(t, "")
		b, err := bootstrap(false)
		if err != nil || b.Created || b.Configured || b.Region != "eu-west-1" || !strings.Contains(b.Notice, "versioning is disabled") {
			t.Errorf("got %+v, %v; want an unchanged bucket in eu-west-1 with a versioning notice", b, err)
		}
		if n := settings(c); n != 0 {
			t.Errorf("got %d writes of bucket settings; want 0", n)
		}
	})
	t.Run("gets the settings when forced", func(t *testing.T) {
		c, bootstrap := setup(t, "")
		b, err := bootstrap(true)
		if err != nil || b.Created || !b.Configured {
			t.Errorf("got %+v, %v; want configured but not created", b, err)
		}
		if n := settings(c); n != 2 {
			t.Errorf("got %d writes of bucket settings; want 2", n)
		}
		if b, err = bootstrap(false); err != nil || b.Notice != "" {
			t.Errorf("next bootstrap: got %+v, %v; want no notice", b, err)
		}
	})
	t.Run("another account's bucket is rejected", func(t *testing.T) {
		c, bootstrap := setup(t, "999999999999")
		_, err := bootstrap(true)
		if e := as[*ForeignBucketError](t, err); e.Bucket != bucket || !strings.Contains(e.Remedy(), "state-bucket") {
			t.Errorf("got %+v; want the bucket's name and advice on state-bucket", e)
		}
		if n := settings(c); n != 0 {
			t.Errorf("got %d writes of bucket settings; want 0", n)
		}
	})
	t.Run("another account's bucket is rejected even if HeadBucket misses it", func(t *testing.T) {
		c, bootstrap := setup(t, "999999999999")
		c.on("HeadBucket", "", 0, 0, failWith(http.StatusNotFound, ""))
		_, err := bootstrap(false)
		as[*ForeignBucketError](t, err)
	})
	t.Run("reading versioning is denied", func(t *testing.T) {
		c, bootstrap := setup(t, "")
		c.on("GetBucketVersioning", "", 0, 0, failWith(http.StatusForbidden, "AccessDenied"))
		if b, err := bootstrap(false); err != nil || !strings.Contains(b.Notice, "s3:GetBucketVersioning") {
			t.Errorf("got %+v, %v; want a notice that names the permission", b, err)
		}
	})
	t.Run("a setting that fails is an error", func(t *testing.T) {
		for op, text := range map[string]string{
			"PutBucketVersioning": "versioning", "PutBucketPolicy": "other accounts",
		} {
			c, bootstrap := setup(t, "")
			c.on(op, "", 0, 0, failWith(http.StatusForbidden, "AccessDenied"))
			if b, err := bootstrap(true); err == nil || b.Configured || !strings.Contains(err.Error(), text) || !strings.Contains(err.Error(), bucket) {
				t.Errorf("%s: %+v, %v; want an error that names the setting and bucket", op, b, err)
			}
		}
	})
	t.Run("an account ID is required", func(t *testing.T) {
		c, _ := setup(t, "")
		if _, err := Bootstrap(t.Context(), c.overHTTP(t), BootstrapOptions{Bucket: bucket}); err == nil {
			t.Error("Bootstrap succeeded without an account ID")
		}
		c.wantRequests(t)
	})
}

// A bootstrap that fails after creating the bucket advises the user to run it with --force. Until
// then, each bootstrap reports the missing settings.
func TestForcedBootstrapFinishesConfiguringBucketOfFailedBootstrap(t *testing.T) {
	for op, missing := range map[string]string{"PutBucketVersioning": "versioning is disabled", "PutBucketPolicy": "no policy that denies other accounts"} {
		t.Run(op, func(t *testing.T) {
			c := &cloud{Server: newEmptyS3(t)}
			cfg := c.overHTTP(t)
			bootstrap := func(force bool) (Bootstrapped, error) {
				return Bootstrap(t.Context(), cfg, BootstrapOptions{AccountID: account, Force: force})
			}
			c.on(op, "", 0, 1, failWith(http.StatusForbidden, "AccessDenied"))
			_, err := bootstrap(false)
			half, ok := errors.AsType[*UnconfiguredError](err)
			if !ok || !strings.Contains(half.Remedy(), "force") {
				t.Fatalf("failed with %v; want advice to use force", err)
			}
			if b, err := bootstrap(false); err != nil || b.Configured || !strings.Contains(b.Notice, missing) {
				t.Errorf("next bootstrap: got %+v, %v; want a notice of the missing setting", b, err)
			}
			if b, err := bootstrap(true); err != nil || !b.Configured {
				t.Errorf("forced: %+v, %v; want configured", b, err)
			}
			if b, err := bootstrap(false); err != nil || b.Notice != "" {
				t.Errorf("bootstrap after the forced one: got %+v, %v; want no notice", b, err)
			}
		})
	}
}

func TestBootstrapRejectsAnAssetBucketInAnotherRegion(t *testing.T) {
	c := &cloud{Server: newEmptyS3(t)}
	c.AddBucket("team-assets", "us-west-2", "")
	cfg := c.overHTTP(t)
	cfg.Region = "eu-west-1"
	_, err := Bootstrap(t.Context(), cfg, BootstrapOptions{Bucket: "team-assets", AccountID: account, Assets: true, Force: true})
	if err == nil || !strings.Contains(err.Error(), "in eu-west-1: the bucket is in us-west-2") {
		t.Errorf("got %v, want both regions", err)
	}
}
