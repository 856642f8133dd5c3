package unit

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	fakes3 "github.com/org/cdkd-action/internal/sandbox/s3"
)

const keysPerPage = 30

// A listedBucket serves short pages, and takes one second of a virtual clock for each.
type listedBucket struct {
	server   *fakes3.Server
	keys     []string // sorted
	requests atomic.Int32
	drops    func(startAfter string) bool
}

func newListedBucket(n int, name func(r *rand.Rand, i int) string) *listedBucket {
	b := &listedBucket{server: fakes3.New(fakes3.Options{AccountID: "123456789012", Region: "us-east-1"}), drops: func(string) bool { return false }}
	b.server.AddBucket("site", "us-east-1", "")
	random := rand.New(rand.NewPCG(1, 2))
	for i := range n {
		b.keys = append(b.keys, "www/"+name(random, i))
	}
	slices.Sort(b.keys)
	b.keys = slices.Compact(b.keys)
	for _, key := range append([]string{"a", "www0", "z"}, b.keys...) {
		b.server.PutObject("site", key, nil)
	}
	return b
}

func (b *listedBucket) RoundTrip(r *http.Request) (*http.Response, error) {
	b.requests.Add(1)
	time.Sleep(time.Second)
	if b.drops(r.URL.Query().Get("start-after")) {
		return nil, errors.New("connection lost")
	}
	shortened := httptest.NewRequest(r.Method, r.URL.String()+"&max-keys="+strconv.Itoa(keysPerPage), nil)
	shortened.Header = r.Header
	w := httptest.NewRecorder()
	b.server.ServeHTTP(w, shortened)
	return w.Result(), nil
}

// find returns the key of the object that a search finds, or "".
func (b *listedBucket) find(t *testing.T, search cloud.ObjectSearch) (key string, roundTrips int, err error) {
	synctest.Test(t, func(t *testing.T) {
		client := s3.New(s3.Options{
			Region: "us-east-1", BaseEndpoint: new("http://localhost"), UsePathStyle: true, Retryer: aws.NopRetryer{},
			Credentials: credentials.NewStaticCredentialsProvider("test", "test", ""), HTTPClient: &http.Client{Transport: b},
		})
		env := run.NewEnv(run.Config{}, run.Catalog{Types: awssdk.Resources, S3Client: func(*provider.Session) *s3.Client { return client }})
		c := cloud.New(checkpoint.New(run.New(env, &state.Store{}, "id", run.Options{}), &app.Target{Name: "App", Region: "us-east-1"}, nil))
		start := time.Now()
		var found *cloud.Object
		found, err = c.FindObject(t.Context(), restype.HandlerTarget{Name: "site", Directory: "www/"}, search)
		if found != nil {
			key = found.Key
		}
		roundTrips = int(time.Since(start) / time.Second)
	})
	return key, roundTrips, err
}

func numberedName(_ *rand.Rand, i int) string { return fmt.Sprintf("uploads/%d/photo.jpg", i) }

// namesOf returns random names of up to length characters.
func namesOf(prefix, alphabet string, length int) func(*rand.Rand, int) string {
	letters := []rune(alphabet)
	return func(r *rand.Rand, _ int) string {
		name := prefix
		for range 1 + r.IntN(length) {
			name += string(letters[r.IntN(len(letters))])
		}
		return name
	}
}

func TestSearchSeesEachObjectOnceAndFindsTheFirstMatch(t *testing.T) {
	for name, c := range map[string]struct {
		name       func(*rand.Rand, int) string
		roundTrips int // the budget, for up to 100 pages
	}{
		"numbers":                    {numberedName, 30},
		"hexadecimal":                {namesOf("uploads/", "0123456789abcdef", 32), 30},
		"a padded sequence":          {func(_ *rand.Rand, i int) string { return fmt.Sprintf("IMG_%08d.jpg", i) }, 30},
		"keys that are also bounds":  {namesOf("", "abc", 9), 40},
		"characters that need care":  {namesOf("", "\x01 %&+/<é日\uffff😀\U0010ffff", 6), 40},
		"keys of the greatest size":  {func(_ *rand.Rand, i int) string { return strings.Repeat("日", 338) + fmt.Sprintf("%06d", i) }, 30},
		"each key extends the last":  {func(_ *rand.Rand, i int) string { return strings.Repeat("a", i%1000) }, 34},
		"directories of varied size": {func(r *rand.Rand, _ int) string { return fmt.Sprintf("user%d/%x", 3000/(1+r.IntN(3000)), r.Uint32()) }, 40},
	} {
		t.Run(name, func(t *testing.T) {
			b := newListedBucket(100*keysPerPage, c.name)
			var seen []string
			key, roundTrips, err := b.find(t, cloud.ObjectSearch{Matches: func(o cloud.Object) bool {
				seen = append(seen, o.Key)
				return false
			}})
			slices.Sort(seen)
			if key != "" || err != nil || !slices.Equal(b.keys, seen) {
				t.Fatalf("got %q, %v; objects (-want +got):\n%.2000s", key, err, cmp.Diff(b.keys, seen))
			}
			pages, requests := (len(b.keys)+keysPerPage-1)/keysPerPage, int(b.requests.Load())
			t.Logf("%d pages took %d requests in %d round trips", pages, requests, roundTrips)
			if requests > 2*pages || roundTrips > c.roundTrips {
				t.Errorf("want at most %d requests in %d round trips", 2*pages, c.roundTrips)
			}
			first := b.keys[len(b.keys)/2]
			key, _, err = b.find(t, cloud.ObjectSearch{Matches: func(o cloud.Object) bool { return o.Key >= first }})
			if key != first || err != nil {
				t.Errorf("got %q, %v; want %q", key, err, first)
			}
		})
	}
}

func matchesNothing(cloud.Object) bool { return false }

func TestSmallBucketTakesOneRequestForEachPage(t *testing.T) {
	b := newListedBucket(10*keysPerPage, numberedName)
	_, _, err := b.find(t, cloud.ObjectSearch{Matches: matchesNothing})
	if requests := b.requests.Load(); requests != 10 || err != nil {
		t.Errorf("got %d requests, %v; want 10", requests, err)
	}
}

func TestDividedSearchSkipsOnlyTheExcludedPrefix(t *testing.T) {
	const excluded = "www/uploads/2"
	b := newListedBucket(100*keysPerPage, numberedName)
	_, _, err := b.find(t, cloud.ObjectSearch{
		Skips: func(key string) (string, bool) { return excluded, strings.HasPrefix(key, excluded) },
		Matches: func(o cloud.Object) bool {
			b.keys = slices.DeleteFunc(b.keys, func(key string) bool { return key == o.Key })
			return false
		},
	})
	missed := slices.DeleteFunc(slices.Clone(b.keys), func(key string) bool { return strings.HasPrefix(key, excluded) })
	if err != nil || len(missed) > 0 || len(b.keys) == 0 {
		t.Errorf("got %v after skipping %d objects, of which these are not excluded: %q", err, len(b.keys), missed)
	}
}

func TestFailedRangeMattersOnlyIfItPrecedesTheMatch(t *testing.T) {
	b := newListedBucket(30*keysPerPage, numberedName)
	b.drops = func(startAfter string) bool { return startAfter != "" }
	_, _, err := b.find(t, cloud.ObjectSearch{Matches: matchesNothing})
	if err == nil || strings.Contains(err.Error(), "uploads") {
		t.Errorf("got %v, want an error without a key", err)
	}
	early := b.keys[10*keysPerPage]
	key, _, err := b.find(t, cloud.ObjectSearch{Matches: func(o cloud.Object) bool { return o.Key == early }})
	if key != early || err != nil {
		t.Errorf("got %q, %v; want %q", key, err, early)
	}
}
