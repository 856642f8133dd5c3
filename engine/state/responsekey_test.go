package state

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/internal/dynamicref"
)

const aSecret = "client-secret"

// A keyBucket is a versioned state bucket. Each of its calls is made by a new run.
type keyBucket struct {
	*cloud
	t *testing.T
}

func inKeyBucket(t *testing.T, name string, test func(*testing.T, keyBucket)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			b := keyBucket{newCloud(t), t}
			versioned(t, b.store())
			test(t, b)
		})
	})
}

func (b keyBucket) store() *Store { return open(b.t, b.inProcess()) }

func (b keyBucket) encrypt() string {
	b.t.Helper()
	reference, err := b.store().Encrypt(b.t.Context(), aSecret)
	if err != nil {
		b.t.Fatal(err)
	}
	return reference
}

func (b keyBucket) wantDecrypted(reference string) {
	b.t.Helper()
	got, err := b.store().Decrypt(b.t.Context(), dynamicref.Encrypted(reference)[0].Argument)
	if err != nil || got != aSecret {
		b.t.Errorf("decrypted %q, %v; want %q", got, err, aSecret)
	}
}

// deleteVersion deletes one version of the key. For nil, it adds a delete marker and returns that.
func (b keyBucket) deleteVersion(id *string) *string {
	b.t.Helper()
	out, err := b.store().client.DeleteObject(b.t.Context(), &s3.DeleteObjectInput{Bucket: new(bucket), Key: new(ResponseKey), VersionId: id})
	if err != nil {
		b.t.Fatal(err)
	}
	return out.VersionId
}

func (b keyBucket) onlyVersion() *string {
	b.t.Helper()
	out, err := b.store().client.ListObjectVersions(b.t.Context(), &s3.ListObjectVersionsInput{Bucket: new(bucket), Prefix: new(ResponseKey)})
	if err != nil || len(out.Versions) != 1 {
		b.t.Fatalf("got %+v, %v; want one version of the key", out, err)
	}
	return out.Versions[0].VersionId
}

func (b keyBucket) failFor(d time.Duration, op string, fail func(http.ResponseWriter, *http.Request, http.Handler)) {
	end := at(d)
	b.on(op, "", 0, 0, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if time.Now().Before(end) {
			fail(w, r, next)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

func TestDeletedResponseKeyIsNotReplaced(t *testing.T) {
	refuse := func(t *testing.T, b keyBucket, advice string) (reference string, marker *string) {
		reference, marker = b.encrypt(), b.deleteVersion(nil)
		_, err := b.store().Encrypt(t.Context(), "another stack's secret")
		if remedy := as[*ResponseKeyError](t, err).Remedy(); b.has(ResponseKey) || !strings.Contains(remedy, advice) {
			t.Fatalf("got the advice %q, and a new key: %t; want %q and no key", remedy, b.has(ResponseKey), advice)
		}
		return reference, marker
	}
	inKeyBucket(t, "restored by removing the delete marker", func(t *testing.T, b keyBucket) {
		reference, marker := refuse(t, b, "restore")
		b.deleteVersion(marker)
		b.wantDecrypted(b.encrypt())
		b.wantDecrypted(reference)
	})
	inKeyBucket(t, "restored by copying its version", func(t *testing.T, b keyBucket) {
		reference, _ := refuse(t, b, "restore")
		original, _ := b.Version(bucket, ResponseKey, *b.onlyVersion())
		b.PutObject(bucket, ResponseKey, original.Body)
		b.wantDecrypted(b.encrypt())
		b.wantDecrypted(reference)
	})
	inKeyBucket(t, "given up by deleting its versions, but not the marker", func(t *testing.T, b keyBucket) {
		refuse(t, b, "delete all of its versions")
		b.deleteVersion(b.onlyVersion())
		b.wantDecrypted(b.encrypt())
	})
}

func TestResponseKeyIsCreatedIfNoEarlierVersionIsKnown(t *testing.T) {
	inKeyBucket(t, "the listing is denied", func(_ *testing.T, b keyBucket) {
		b.on("ListObjectVersions", "", 0, 0, failWith(403, "AccessDenied"))
		b.wantDecrypted(b.encrypt())
	})
	inKeyBucket(t, "the endpoint has no versions", func(_ *testing.T, b keyBucket) {
		b.on("ListObjectVersions", "", 0, 0, failWith(501, "NotImplemented"))
		b.wantDecrypted(b.encrypt())
	})
	inKeyBucket(t, "another object's name starts like the key's", func(t *testing.T, b keyBucket) {
		b.PutObject(bucket, ResponseKey+".old", []byte("other"))
		if err := b.store().remove(t.Context(), ResponseKey+".old"); err != nil {
			t.Fatal(err)
		}
		b.wantDecrypted(b.encrypt())
	})
}

func TestRunsThatRaceForTheResponseKeyShareOne(t *testing.T) {
	for _, op := range []string{"ListObjectVersions", "PutObject"} {
		inKeyBucket(t, "another run creates it before "+op, func(t *testing.T, b keyBucket) {
			var theirs string
			b.on(op, "", 0, 1, beforeRequest(func() { theirs, _ = b.store().Encrypt(t.Context(), aSecret) }))
			if ours := b.encrypt(); ours != theirs {
				t.Errorf("got %s and %s, want one reference", ours, theirs)
			}
			b.onlyVersion()
		})
	}
	inKeyBucket(t, "five at once", func(t *testing.T, b keyBucket) {
		var wg sync.WaitGroup
		references := make([]string, 5)
		for i := range references {
			wg.Go(func() { references[i], _ = b.store().Encrypt(t.Context(), aSecret) })
		}
		wg.Wait()
		if len(slices.Compact(references)) != 1 {
			t.Errorf("got %q, want one reference", references)
		}
		b.onlyVersion()
	})
}

func TestResponseKeyOutlastsAnOutage(t *testing.T) {
	for _, op := range []string{"GetObject", "ListObjectVersions", "PutObject"} {
		for name, fail := range map[string]func(http.ResponseWriter, *http.Request, http.Handler){
			"503": failWith(503, "SlowDown"), "500": failWith(500, "InternalError"), "no response": loseResponse,
		} {
			inKeyBucket(t, op+" gets "+name, func(_ *testing.T, b keyBucket) {
				b.failFor(10*time.Second, op, fail)
				reference := b.encrypt()
				time.Sleep(10 * time.Second)
				b.wantDecrypted(reference)
				b.onlyVersion()
			})
		}
	}
	inKeyBucket(t, "decrypting", func(_ *testing.T, b keyBucket) {
		reference := b.encrypt()
		b.failFor(10*time.Second, "GetObject", failWith(503, "SlowDown"))
		b.wantDecrypted(reference)
	})
}

func TestRetriesOfTheResponseKeyEnd(t *testing.T) {
	for name, c := range map[string]struct {
		op          string
		status      int
		cancelAfter time.Duration
		want        time.Duration
	}{
		"after 15 seconds":            {"GetObject", 503, time.Hour, 15 * time.Second},
		"without a listing":           {"ListObjectVersions", 503, time.Hour, 15 * time.Second},
		"with the context":            {"GetObject", 503, 8 * time.Second, 8 * time.Second},
		"at once for a denied read":   {"GetObject", 403, time.Hour, 0},
		"at once for a denied create": {"PutObject", 403, time.Hour, 0},
		"at once for a bad request":   {"ListObjectVersions", 400, time.Hour, 0},
	} {
		inKeyBucket(t, name, func(t *testing.T, b keyBucket) {
			b.on(c.op, "", 0, 0, failWith(c.status, "Injected"))
			ctx, cancel := context.WithTimeout(t.Context(), c.cancelAfter)
			defer cancel()
			start := time.Now()
			_, err := b.store().Encrypt(ctx, aSecret)
			if took := time.Since(start); took != c.want || b.has(ResponseKey) {
				t.Errorf("ended after %s, with a key: %t; want %s and no key", took, b.has(ResponseKey), c.want)
			}
			if denied := is[*AccessError](as[*ResponseKeyError](t, err)); denied != (c.status == 403) {
				t.Errorf("got %v for status %d", err, c.status)
			}
		})
	}
}
