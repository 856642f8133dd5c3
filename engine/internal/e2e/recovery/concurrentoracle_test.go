package recovery_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

const bucketType = "AWS::S3::Bucket"

// A requestOracle records what two concurrent engines have sent and received, so that the test can
// tell which requests they must not send. Times are counted in turns, which are the steps of a
// [schedule].
type requestOracle struct {
	holding map[string]bool     // engines that believe they hold the lock
	wrote   map[string][][]byte // state files written by each engine
	// lostLockAt holds the time at which each engine first read a lock or state file that showed that
	// it had lost the lock.
	lostLockAt map[string]int
	// bucketCheckedAt holds the time of the latest HeadBucket call by engine and bucket, such as "A
	// shop-data".
	bucketCheckedAt map[string]int
	bucketCreator   map[string]string // the engine that created each bucket
	bucketCreatedAt map[string]int    // the time at which each bucket was created
}

// mutatingCalls lists the calls that start an operation on a resource.
var mutatingCalls = []string{
	"cloudcontrolapi:CreateResource", "cloudcontrolapi:UpdateResource", "cloudcontrolapi:DeleteResource",
	"s3:CreateBucket", "s3:DeleteBucket",
}

const (
	recordKey = enginetest.ShopKey + "state.json"
	lockKey   = enginetest.ShopKey + "lock.json"
	ledgerKey = enginetest.ShopKey + "create-tokens.json"
)

// beforeEffect checks a request before it takes effect.
func (a *interleaving) beforeEffect(t *enginetest.Turn) {
	a.note("%s", t)
	bucket, key, _ := strings.Cut(t.Resource, "/")
	if after, ok := a.lostLockAt[t.Owner]; ok && t.Arrival > after && slices.Contains(mutatingCalls, t.Call) && !a.updateInProgress(t) {
		a.t.Errorf("%s started after its engine learned that it had lost the lock", t)
	}
	switch {
	case t.Call == "s3:PutObject" && (key == recordKey || key == lockKey || key == ledgerKey):
		if t.Request.Header.Get("If-Match")+t.Request.Header.Get("If-None-Match") == "" {
			a.t.Errorf("%s is not a conditional write", t)
		}
		if key == recordKey {
			a.wrote[t.Owner] = append(a.wrote[t.Owner], t.Body)
		}
	case t.Call == "s3:DeleteObject" && key == lockKey:
		if owner, expires := lockIn(a.object(bucket, lockKey)); owner != "" && owner != t.Owner && time.Now().Before(expires) {
			t.Forbidden = "the lock is another's"
		}
	case t.Call == "s3:HeadBucket":
		a.bucketCheckedAt[t.Owner+" "+bucket] = a.granted
	case t.Call == "s3:CreateBucket" && a.pair.buckets[0] != a.pair.buckets[1]:
		if by := a.bucketCreator[bucket]; by != "" && by != t.Owner && a.bucketCheckedAt[t.Owner+" "+bucket] > a.bucketCreatedAt[bucket] {
			t.Forbidden = "the bucket was there when it was looked for"
		}
	}
}

// updateInProgress reports whether a request belongs to an update that its engine started before it
// learned that it had lost the lock. UpdateResource can come well after that start, because the
// engine reads the resource first if a killed run was updating it.
func (a *interleaving) updateInProgress(t *enginetest.Turn) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	before := a.eventLog[:slices.Index(a.eventLog, t.Owner+" knows that the stack is another's")]
	return a.pair.takeover && t.Call == "cloudcontrolapi:UpdateResource" && slices.Contains(before, t.Owner+" starts on "+t.Resource)
}

// afterEffect checks a request's outcome.
func (a *interleaving) afterEffect(t *enginetest.Turn) {
	if t.Response.StatusCode >= 300 {
		return
	}
	if t.Forbidden != "" {
		a.t.Errorf("%s: %s", t, t.Forbidden)
	}
	if bucket, _, _ := strings.Cut(t.Resource, "/"); t.Call == "s3:CreateBucket" && a.bucketCreator[bucket] == "" {
		a.bucketCreator[bucket], a.bucketCreatedAt[bucket] = t.Owner, a.granted
	}
}

// beforeResponse records a response before its engine receives it.
func (a *interleaving) beforeResponse(t *enginetest.Turn) {
	_, key, _ := strings.Cut(t.Resource, "/")
	ok := t.Response.StatusCode < 300
	known := false
	switch {
	case key == lockKey && t.Call == "s3:PutObject" && ok:
		a.holding[t.Owner] = true
	case key == lockKey && t.Call == "s3:DeleteObject":
		a.holding[t.Owner] = false
	case key == lockKey && t.Call == "s3:GetObject" && a.holding[t.Owner]:
		owner, _ := lockIn(peekBody(t.Response))
		known = owner != t.Owner
	case key == recordKey && t.Call == "s3:GetObject" && ok && len(a.wrote[t.Owner]) > 0:
		body := peekBody(t.Response)
		known = !slices.ContainsFunc(a.wrote[t.Owner], func(own []byte) bool { return bytes.Equal(own, body) })
	}
	if _, already := a.lostLockAt[t.Owner]; known && !already {
		a.note("%s knows that the stack is another's", t.Owner)
		a.lostLockAt[t.Owner] = a.granted
	}
}

// peekBody returns a response's body without consuming it.
func peekBody(answer *http.Response) []byte {
	text, _ := io.ReadAll(answer.Body) // reading a recorder cannot fail
	answer.Body = io.NopCloser(bytes.NewReader(text))
	return text
}

func (a *interleaving) object(bucket, key string) []byte {
	o, _ := a.aws.S3.Object(bucket, key)
	return o.Body
}

func lockIn(body []byte) (owner string, expires time.Time) {
	var lock struct {
		Owner     string
		ExpiresAt int64
	}
	if json.Unmarshal(body, &lock) != nil {
		return "", time.Time{}
	}
	return lock.Owner, time.UnixMilli(lock.ExpiresAt)
}

type row struct{ ResourceType, PhysicalID string }

func (a *interleaving) record(bucket string) map[string]row {
	var record struct{ Resources map[string]row }
	if body := a.object(bucket, recordKey); body != nil {
		if err := json.Unmarshal(body, &record); err != nil {
			a.t.Fatal(err)
		}
	}
	return record.Resources
}

// stateCoversLedger reports whether state lists every resource in the create-token ledger.
func (a *interleaving) stateCoversLedger(bucket string) bool {
	var ledger struct{ Sent map[string]any }
	if err := json.Unmarshal(a.object(bucket, ledgerKey), &ledger); err != nil {
		a.t.Fatal(err)
	}
	record := a.record(bucket)
	for id := range ledger.Sent {
		if _, ok := record[id]; !ok {
			return false
		}
	}
	return true
}

// physicalIDs returns the physical IDs in AWS, by type.
func (a *interleaving) physicalIDs() map[string][]string {
	ids := map[string][]string{}
	for _, r := range a.aws.CloudControl.Resources() {
		ids[r.TypeName] = append(ids[r.TypeName], r.Identifier)
	}
	for _, bucket := range a.aws.S3.Buckets() {
		if !slices.Contains(a.pair.buckets, bucket) {
			ids[bucketType] = append(ids[bucketType], bucket)
		}
	}
	return ids
}

// checkOneBucket checks the results of two deploys that shared a state bucket. It then deploys
// again and checks that state matches AWS and that no lock or unfinished work remains.
func (a *interleaving) checkOneBucket(ends []*result.Stack) {
	bucket := a.pair.buckets[0]
	if !a.pair.takeover && !slices.ContainsFunc(ends, done) {
		a.t.Errorf("neither deploy succeeded")
	}
	time.Sleep(state.LockTTL + time.Minute) // let an unreleased lock expire
	a.must(a.deployAlone(bucket, a.pair.apps[1]))
	a.checkStateMatchesAWS(bucket)
	if again := a.deployAlone(bucket, a.pair.apps[1]); again.Outcome != result.NoChange {
		a.t.Errorf("deploying the same app again ended with %s %s; want no change", again.Outcome, again.Message)
	}
	for _, o := range a.aws.S3.Objects(bucket) {
		name, own := strings.CutPrefix(o.Key, enginetest.ShopKey)
		settled := o.Key == recordKey || strings.HasPrefix(name, "deployments/") || o.Key == ledgerKey && a.stateCoversLedger(bucket) ||
			name == "retained.json" && bytes.Contains(o.Body, []byte(`"resources": []`))
		if own && !settled {
			a.t.Errorf("%s is left:\n%s", o.Key, o.Body)
		}
	}
}

func done(s *result.Stack) bool { return s.Outcome == result.Success || s.Outcome == result.NoChange }

// checkStateMatchesAWS checks that state lists each resource in AWS exactly once, and no others.
func (a *interleaving) checkStateMatchesAWS(buckets ...string) {
	named := map[string][]string{}
	for _, bucket := range buckets {
		for _, r := range a.record(bucket) {
			named[r.ResourceType] = append(named[r.ResourceType], r.PhysicalID)
		}
	}
	there := a.physicalIDs()
	for _, all := range []map[string][]string{named, there} {
		for _, ids := range all {
			slices.Sort(ids)
		}
	}
	// Both state files may list the same S3 bucket, because both deploys may have found its name
	// free before either created it.
	if len(buckets) > 1 {
		named[bucketType] = slices.Compact(named[bucketType])
	}
	if diff := cmp.Diff(named, there, cmpopts.EquateEmpty()); diff != "" {
		a.t.Errorf("resources (-state +AWS):\n%s", diff)
	}
}
