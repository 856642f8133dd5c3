package state

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/google/go-cmp/cmp"
)

func TestOpenLooksUpRegionAndAccountConcurrently(t *testing.T) {
	c := newCloud(t)
	asked, known := make(chan struct{}), make(chan struct{})
	c.on("GetBucketLocation", "", 0, 1, beforeRequest(func() { close(asked); <-known }))
	s := open(t, c.overHTTP(t), func(o *Options) {
		o.Region = ""
		o.Account = func(context.Context) (string, error) {
			<-asked // deadlocks if the two lookups are sequential
			close(known)
			return account, nil
		}
	})
	if s.Region() != "eu-west-1" || s.Bucket() != bucket || s.Prefix() != "cdkd" {
		t.Errorf("opened %s with prefix %s in %s; want the test bucket with prefix cdkd in eu-west-1", s.Bucket(), s.Prefix(), s.Region())
	}
	c.wantRequests(t, "GetBucketLocation")
	if _, err := s.Stack("Shop", "eu-west-1").Presence(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestOpenFindsTheBucketRegionOrUsesTheConfiguredRegion(t *testing.T) {
	constraint := func(text string) func(http.ResponseWriter, *http.Request, http.Handler) {
		return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			w.Write([]byte(`<LocationConstraint xmlns="http://s3.amazonaws.com/doc/2006-03-01/">` + text + `</LocationConstraint>`))
		}
	}
	for _, tt := range []struct {
		name string
		do   func(http.ResponseWriter, *http.Request, http.Handler)
		want string
	}{
		{"none is us-east-1", constraint(""), "us-east-1"},
		{"EU is eu-west-1", constraint("EU"), "eu-west-1"},
		{"other constraints are region names", constraint("ap-south-1"), "ap-south-1"},
		{"denied: the caller's region", failWith(http.StatusForbidden, "AccessDenied"), "sa-east-1"},
		{"redirected: the redirect's region", func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			w.Header().Set("x-amz-bucket-region", "eu-north-1")
			failWith(http.StatusMovedPermanently, "PermanentRedirect")(w, r, next)
		}, "eu-north-1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newCloud(t)
			c.on("GetBucketLocation", "", 0, 0, tt.do)
			cfg := c.overHTTP(t)
			cfg.Region = "sa-east-1"
			s := open(t, cfg, func(o *Options) { o.Region = "" })
			if s.Region() != tt.want {
				t.Errorf("got %s, want %s", s.Region(), tt.want)
			}
		})
	}
}

func TestOpenSendsNothingWhenTheRegionIsKnown(t *testing.T) {
	c := newCloud(t)
	open(t, c.overHTTP(t))
	c.wantRequests(t)
}

func TestEveryRequestSendsTheExpectedBucketOwner(t *testing.T) {
	c := newCloud(t)
	cfg := c.overHTTP(t)
	use := func(s *Store) {
		k := s.Stack("Shop", "eu-west-1")
		k.Presence(t.Context())
		k.Read(t.Context())
		l, err := k.Lock(t.Context(), LockOptions{Owner: "o", Operation: "deploy"})
		if err != nil {
			t.Fatal(err)
		}
		v := NewSaver(t.Context(), k, Absent, SaverOptions{})
		v.Save(stateWithResources(1))
		v.Flush(t.Context())
		k.Delete(t.Context(), v.ETag())
		l.Release(t.Context())
		k.PurgeLock(t.Context())
	}
	use(open(t, cfg))
	for i, owner := range c.owners {
		if owner != account {
			t.Errorf("%s expects owner %q", c.log[i], owner)
		}
	}
	c.requests()
	use(open(t, cfg, func(o *Options) {
		o.Account = func(context.Context) (string, error) { return "", errors.New("no such credentials") }
	}))
	for i, owner := range c.owners {
		if owner != "" {
			t.Errorf("%s expects owner %q although the account is not known", c.log[i], owner)
		}
	}
	c.AddBucket("foreign", "eu-west-1", "999999999999")
	_, _, err := open(t, cfg, func(o *Options) { o.Bucket = "foreign" }).Stack("Shop", "eu-west-1").Read(t.Context())
	as[*AccessError](t, err)
}

func TestS3ErrorsNameTheBucketAndSuggestAFix(t *testing.T) {
	for _, tt := range []struct {
		name    string
		edit    func(*Options)
		do      func(http.ResponseWriter, *http.Request, http.Handler)
		message []string
		remedy  []string
	}{
		{
			name:    "no such bucket",
			edit:    func(o *Options) { o.Bucket = "nowhere" },
			message: []string{"state bucket nowhere does not exist"},
			remedy:  []string{"bootstrap", "state-bucket", "CDKD_STATE_BUCKET", "cdk.json"},
		},
		{
			name:    "another region",
			edit:    func(o *Options) { o.Region = "us-west-2" },
			message: []string{bucket, "eu-west-1"},
			remedy:  []string{"s3:GetBucketLocation"},
		},
		{
			name:    "denied is not absent",
			do:      failWith(http.StatusForbidden, "AccessDenied"),
			message: []string{bucket, recordKey, "denied"},
			remedy:  []string{"s3:GetObject", "s3:ListBucket"},
		},
		{
			name:    "anything else",
			do:      failWith(http.StatusTeapot, "Strange"),
			message: []string{bucket, recordKey, "Strange"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newCloud(t)
			if tt.do != nil {
				c.on("GetObject", "", 0, 0, tt.do)
			}
			edit := tt.edit
			if edit == nil {
				edit = func(*Options) {}
			}
			r, _, err := open(t, c.overHTTP(t), edit).Stack("Shop", "eu-west-1").Read(t.Context())
			if err == nil || r != nil {
				t.Fatalf("read %v, %v; want an error and no state", r, err)
			}
			for _, want := range append(tt.message, "stack Shop in eu-west-1") {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("message %q does not say %q", err, want)
				}
			}
			var advice interface{ Remedy() string }
			if tt.remedy != nil && !errors.As(err, &advice) {
				t.Fatalf("%T has no remedy", err)
			}
			for _, want := range tt.remedy {
				if !strings.Contains(advice.Remedy(), want) {
					t.Errorf("remedy %q does not say %q", advice.Remedy(), want)
				}
			}
		})
	}
}

func TestStateBucketIsChosenFromSettingsThenDefaultNames(t *testing.T) {
	const current, legacy = "cdkd-state-123456789012", "cdkd-state-123456789012-eu-west-1"
	for _, tt := range []struct {
		name   string
		wanted Wanted
		have   func(*cloud)
		want   Choice // only the presence of a Notice is compared
		err    string
	}{
		{"the input first", Wanted{"a", "b", "c", ""}, nil, Choice{"a", FromInput, ""}, ""},
		{"then the environment", Wanted{"", "b", "c", ""}, nil, Choice{"b", FromEnvironment, ""}, ""},
		{"then cdk.json", Wanted{"", "", "c", ""}, nil, Choice{"c", FromCDKJSON, ""}, ""},
		{
			"the default name", Wanted{},
			func(c *cloud) { c.AddBucket(current, "us-east-1", "") },
			Choice{current, FromDefault, ""}, "",
		},
		{
			"the default name in another region", Wanted{},
			func(c *cloud) { c.AddBucket(current, "eu-west-1", "") },
			Choice{current, FromDefault, ""}, "",
		},
		{
			"the default name, in a region that refuses another's signature", Wanted{},
			func(c *cloud) {
				c.AddBucket(current, "eu-central-1", "")
				c.on("HeadBucket", "", 0, 0, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
					if !strings.HasSuffix(r.URL.Path, "eu-west-1") {
						w.Header().Set("x-amz-bucket-region", "eu-central-1")
						w.WriteHeader(http.StatusBadRequest)
						return
					}
					next.ServeHTTP(w, r)
				})
			},
			Choice{current, FromDefault, ""}, "",
		},
		{
			"the default name, denied", Wanted{},
			func(c *cloud) { c.AddBucket(current, "us-east-1", "999999999999") },
			Choice{current, FromDefault, ""}, "",
		},
		{
			"the legacy name has what is under the run's prefix", Wanted{Prefix: "team"},
			func(c *cloud) {
				c.AddBucket(current, "us-east-1", "")
				c.AddBucket(legacy, "eu-west-1", "")
				c.PutObject(legacy, "team/Shop/eu-west-1/state.json", nil)
			},
			Choice{legacy, FromLegacyDefault, "notice"}, "",
		},
		{
			"only the legacy name", Wanted{},
			func(c *cloud) { c.AddBucket(legacy, "eu-west-1", "") },
			Choice{legacy, FromLegacyDefault, "notice"}, "",
		},
		{
			"both, the new one used", Wanted{},
			func(c *cloud) {
				c.AddBucket(current, "us-east-1", "")
				c.AddBucket(legacy, "eu-west-1", "")
				c.PutObject(current, "cdkd/Shop/eu-west-1/state.json", nil)
				c.PutObject(legacy, "cdkd/Shop/eu-west-1/state.json", nil)
			},
			Choice{current, FromDefault, ""}, "",
		},
		{
			"both, only the legacy one used", Wanted{},
			func(c *cloud) {
				c.AddBucket(current, "us-east-1", "")
				c.AddBucket(legacy, "eu-west-1", "")
				c.PutObject(legacy, "cdkd/Shop/eu-west-1/state.json", nil)
			},
			Choice{legacy, FromLegacyDefault, "notice"}, "",
		},
		{"neither", Wanted{}, nil, Choice{}, "neither " + current + " nor " + legacy + " exists"},
		{
			"anything else fails", Wanted{},
			func(c *cloud) { c.on("HeadBucket", "", 0, 0, failWith(http.StatusTeapot, "Strange")) },
			Choice{}, "look for",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := &cloud{Server: newEmptyS3(t)}
			if tt.have != nil {
				tt.have(c)
			}
			cfg := c.overHTTP(t)
			cfg.Region = "eu-west-1"
			got, err := Resolve(t.Context(), cfg, tt.wanted, fixedAccount)
			if tt.err != "" {
				if err == nil || !strings.Contains(err.Error(), tt.err) {
					t.Fatalf("got %v, want %q", err, tt.err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if (got.Notice != "") != (tt.want.Notice != "") {
				t.Errorf("unexpected or missing notice %q", got.Notice)
			}
			if got.Notice != "" && !strings.Contains(got.Notice, "cdkd-action state migrate --region eu-west-1") {
				t.Errorf("notice %q does not say how to migrate", got.Notice)
			}
			got.Notice, tt.want.Notice = "", ""
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if tt.wanted.CDKJSON != "" && len(c.requests()) > 0 {
				t.Error("want no requests for a configured bucket")
			}
		})
	}
}

func TestDefaultBucketLookupReportsMissingCredentials(t *testing.T) {
	c := newCloud(t)
	_, err := Resolve(t.Context(), c.overHTTP(t), Wanted{}, func(context.Context) (string, error) {
		return "", errors.New("no credentials")
	})
	if err == nil || !strings.Contains(err.Error(), "no credentials") {
		t.Errorf("got %v; want the credentials error", err)
	}
}

// A deploy without changes sends eight S3 requests, from opening the bucket to releasing the lock.
func TestDeployWithoutChangesSendsEightS3Requests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t)
		c.PutObject(bucket, recordKey, fixtures(t, "state.json"))
		s := open(t, c.inProcess(), func(o *Options) { o.Region = "" })
		k := s.Stack("Shop", "eu-west-1")
		l, err := k.Lock(t.Context(), LockOptions{Owner: "o", Operation: "deploy"})
		if err != nil {
			t.Fatal(err)
		}
		p, err := k.Presence(t.Context())
		if err != nil || !p.Record || p.Journal {
			t.Fatalf("found %+v, %v; want state and no journal", p, err)
		}
		if _, _, err := k.Read(t.Context()); err != nil {
			t.Fatal(err)
		}
		run := k.StartRun(t.Context(), RunOptions{ID: "20260102T030405678Z-00000000", Command: "deploy"})
		run.Finish(t.Context(), Succeeded, &Counts{}, nil)
		if err := l.Release(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := len(c.requests()); got != 8 {
			t.Errorf("%d requests, want 8", got)
		}
	})
}

func TestStoreHasItsOwnConnectionPool(t *testing.T) {
	shared := awshttp.NewBuildableClient()
	if ownPool(aws.Config{HTTPClient: shared}).HTTPClient == aws.HTTPClient(shared) {
		t.Error("the store shares its HTTP client with provisioning")
	}
}

func TestDefaultBucketLookupStaysInTheConfiguredAWSPartition(t *testing.T) {
	c := newCloud(t)
	signatures := make(chan string, 2)
	c.on("HeadBucket", "", 0, 2, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		signatures <- r.Header.Get("Authorization")
		next.ServeHTTP(w, r)
	})
	cfg := c.overHTTP(t)
	cfg.Region = "us-gov-west-1"
	if _, err := Resolve(t.Context(), cfg, Wanted{}, func(context.Context) (string, error) { return account, nil }); err != nil || len(signatures) != 2 {
		t.Fatalf("got %v after %d requests", err, len(signatures))
	}
	for range 2 {
		if s := <-signatures; !strings.Contains(s, "/us-gov-west-1/s3/") {
			t.Errorf("request signed as %s, want region us-gov-west-1", s)
		}
	}
}
