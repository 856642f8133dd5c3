package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	markerKey = "_cdkd-registry/eu-west-1/Shop.json"
	ownRecord = `{"version":11,"resources":{"Q":{"physicalId":"q","resourceType":"T","properties":{}}}}`
)

func marker(prefix string) []byte { return fmt.Appendf(nil, `{"prefix":%q}`, prefix) }

// A registryCase is the bucket's contents and the expected registry decision for stack Shop.
type registryCase struct {
	name    string
	objects map[string]string // by key
	fault   func(*cloud)
	isNew   bool
	look    bool

	requests []string
	found    string // the conflicting prefix
	working  bool
	failed   string // a part of the error
	warned   string // a part of the warning
	after    string // the prefix in the registry entry afterwards; "" for no entry
}

func TestOnlyOneStatePrefixMayOwnAStack(t *testing.T) {
	const (
		get, put, list = "GetObject " + markerKey, "PutObject " + markerKey, "ListObjectsV2"
		xRecord        = "x/Shop/eu-west-1/state.json"
	)
	denyMarker := func(op string) func(*cloud) {
		return func(c *cloud) { c.on(op, markerKey, 0, 0, failWith(http.StatusForbidden, "AccessDenied")) }
	}
	mine := map[string]string{recordKey: ownRecord}
	with := func(objects ...string) map[string]string {
		m := map[string]string{recordKey: ownRecord}
		for i := 0; i < len(objects); i += 2 {
			m[objects[i]] = objects[i+1]
		}
		return m
	}
	for _, tt := range []registryCase{
		{name: "a first deploy claims with one request", isNew: true, requests: []string{put}, after: "cdkd"},
		{name: "a new stack is already registered to this prefix", isNew: true, objects: map[string]string{markerKey: `{"prefix":"cdkd"}`},
			requests: []string{put, get}, after: "cdkd"},
		{name: "another prefix has it", isNew: true, objects: map[string]string{markerKey: `{"prefix":"x"}`, xRecord: ownRecord},
			found: "x", after: "x"},
		{name: "an existing stack is registered to this prefix", objects: with(markerKey, `{"prefix":"cdkd","future":1}`), requests: []string{get}, after: "cdkd"},
		{name: "no marker: no other prefix has state: claimed", objects: mine, requests: []string{get, list, list, put}, after: "cdkd"},
		{name: "no marker: another prefix has state", objects: with(xRecord, ownRecord), found: "x"},
		{name: "no marker: the registry folder is not a prefix", objects: with("_cdkd-registry/Shop/eu-west-1/state.json", ownRecord), after: "cdkd"},
		{name: "no marker: another with a slash at its end records it", objects: with("x//Shop/eu-west-1/state.json", ownRecord), found: "x/"},
		{name: "no marker: the empty prefix records it", objects: with("/Shop/eu-west-1/state.json", ownRecord), found: ""},
		{name: "no marker: other regions and stacks are ignored", objects: with("x/Shop/us-east-1/state.json", ownRecord, "x/Shop2/eu-west-1/state.json", ownRecord), after: "cdkd"},
		{name: "no marker: another prefix has legacy state", objects: with("x/Shop/state.json", ownRecord), found: "x"},
		{name: "no marker: a dry run does not claim", objects: mine, look: true, requests: []string{get, list, list}},
		{name: "registered to another prefix: it has orphans", objects: with(markerKey, `{"prefix":"x"}`, xRecord,
			`{"resources":{},"orphans":[{"logicalId":"A","orphanedAt":1,"state":{"physicalId":"p","resourceType":"T","properties":{}}}]}`), found: "x", after: "x"},
		{name: "registered to another prefix: its journal completed something", objects: with(markerKey, `{"prefix":"x"}`, "x/Shop/eu-west-1/"+journalName,
			`{"journalVersion":1,"segments":[{"operations":[{"logicalId":"A","resourceType":"T","changeType":"CREATE"}]}]}`), found: "x", after: "x"},
		{name: "registered to another prefix: its journal failed on something that has an id", objects: with(markerKey, `{"prefix":"x"}`, "x/Shop/eu-west-1/"+journalName,
			`{"journalVersion":1,"segments":[{"failedOperations":[{"logicalId":"A","resourceType":"T","changeType":"CREATE","physicalId":"p"}]}]}`), found: "x", after: "x"},
		{name: "registered to another prefix: its record is malformed", objects: with(markerKey, `{"prefix":"x"}`, xRecord, `{}`), found: "x", after: "x"},
		{name: "registered to another prefix: its journal is malformed", objects: with(markerKey, `{"prefix":"x"}`, "x/Shop/eu-west-1/"+journalName, `{}`), found: "x", after: "x"},
		{name: "registered to another prefix: it has open operations", objects: with(markerKey, `{"prefix":"x"}`, "x/Shop/eu-west-1/"+pendingName,
			`{"pendingVersion":1,"operations":[{}]}`), found: "x", after: "x"},
		{name: "registered to another prefix: its open operations are malformed", objects: with(markerKey, `{"prefix":"x"}`, "x/Shop/eu-west-1/"+pendingName, `[]`), found: "x", after: "x"},
		{name: "registered to another prefix: it has nothing yet but a lock", objects: with(markerKey, `{"prefix":"x"}`, "x/Shop/eu-west-1/lock.json", `{}`), found: "x", working: true, after: "x"},
		{name: "registered to another prefix: it has a lock of the oldest form", objects: with(markerKey, `{"prefix":"x"}`, "x/Shop/lock.json", `?`), found: "x", working: true, after: "x"},
		{name: "stale marker: it has nothing, nobody else has: taken over", objects: with(markerKey, `{"prefix":"x"}`), after: "cdkd"},
		{name: "stale marker: it failed on something without an id: taken over", objects: with(markerKey, `{"prefix":"x"}`, "x/Shop/eu-west-1/"+journalName,
			`{"journalVersion":1,"segments":[{"failedOperations":[{"logicalId":"A","resourceType":"T","changeType":"CREATE"}]}]}`), after: "cdkd"},
		{name: "stale marker: it has an empty record: taken over, with a note", objects: with(markerKey, `{"prefix":"x"}`, xRecord, `{"resources":{}}`),
			after: "cdkd", warned: "cdkd-action state orphan Shop --stack-region eu-west-1 --state-prefix x"},
		{name: "stale marker: it has nothing, but a third has", objects: with(markerKey, `{"prefix":"x"}`, "y/Shop/eu-west-1/state.json", ownRecord), found: "y", after: "x"},
		{name: "stale marker: a dry run does not take over", objects: with(markerKey, `{"prefix":"x"}`), look: true, after: "x"},
		{name: "race: lost once: read again", objects: mine, after: "cdkd", fault: func(c *cloud) {
			c.on("PutObject", markerKey, 0, 1, beforeRequest(func() { c.PutObject(bucket, markerKey, marker("cdkd")) }))
		}},
		{name: "race: lost to another prefix", objects: with("x/Shop/eu-west-1/lock.json", "{}"), found: "x", working: true, after: "x", fault: func(c *cloud) {
			c.on("PutObject", markerKey, 0, 1, beforeRequest(func() { c.PutObject(bucket, markerKey, marker("x")) }))
		}},
		{name: "race: lost twice", objects: mine, failed: "claimed by several processes at once", fault: func(c *cloud) {
			c.on("PutObject", markerKey, 0, 0, failWith(http.StatusPreconditionFailed, "PreconditionFailed"))
		}},
		{name: "the claim is denied, nobody else has it", isNew: true, fault: denyMarker("PutObject"), warned: "s3:PutObject on _cdkd-registry/*"},
		{name: "the claim is denied, another has it", isNew: true, fault: denyMarker("PutObject"), objects: map[string]string{xRecord: ownRecord},
			found: "x", warned: "s3:PutObject"},
		{name: "conditional writes are unsupported", isNew: true, warned: "does not support conditional writes", fault: func(c *cloud) {
			c.on("PutObject", markerKey, 0, 0, failWith(http.StatusNotImplemented, "NotImplemented"))
		}},
		{name: "the read is denied, nobody else has it", objects: mine, fault: denyMarker("GetObject"), warned: "s3:GetObject on _cdkd-registry/*"},
		{name: "the read is denied, another has it", objects: with(xRecord, ownRecord), fault: denyMarker("GetObject"), found: "x", warned: "s3:GetObject"},
		{name: "everything is denied", objects: mine, warned: "s3:ListBucket", after: "cdkd", fault: func(c *cloud) {
			c.on("ListObjectsV2", "", 0, 0, failWith(http.StatusForbidden, "AccessDenied"))
		}},
		{name: "the read fails", objects: mine, failed: markerKey, fault: func(c *cloud) {
			c.on("GetObject", markerKey, 0, 0, failWith(http.StatusBadRequest, "Weird"))
		}},
		{name: "the claim fails", isNew: true, failed: markerKey, fault: func(c *cloud) {
			c.on("PutObject", markerKey, 0, 0, failWith(http.StatusBadRequest, "Weird"))
		}},
		{name: "the scan fails", objects: mine, failed: "Weird", fault: func(c *cloud) {
			c.on("ListObjectsV2", "", 1, 0, failWith(http.StatusBadRequest, "Weird"))
		}},
		{name: "the marker is not JSON", objects: with(markerKey, `{`), failed: "not JSON", after: "?"},
		{name: "the marker names no prefix", objects: with(markerKey, `{}`), failed: "prefix is not a valid state prefix", after: "?"},
		{name: "the prefix has control characters", objects: with(markerKey, `{"prefix":"a\u0007"}`), failed: "prefix is not a valid state prefix", after: "?"},
		{name: "the prefix has angle brackets", objects: with(markerKey, `{"prefix":"<a>"}`), failed: "prefix is not a valid state prefix", after: "?"},
		{name: "the prefix is too long", objects: with(markerKey, `{"prefix":"`+strings.Repeat("é", 1025)+`"}`), failed: "prefix is not a valid state prefix", after: "?"},
		{name: "prefixes are compared as they are", objects: with(markerKey, `{"prefix":"cdkd/"}`, "cdkd//Shop/eu-west-1/state.json", ownRecord), found: "cdkd/", after: "cdkd/"},
	} {
		t.Run(tt.name+"", func(t *testing.T) {
			c, warned := newCloud(t), new(warningLog)
			k := open(t, c.overHTTP(t), func(o *Options) { o.Warn = warned.add }).Stack("Shop", "eu-west-1")
			for key, body := range tt.objects {
				c.PutObject(bucket, key, []byte(body))
			}
			if tt.fault != nil {
				tt.fault(c)
			}
			var err error
			switch g := k.Registry(); {
			case tt.isNew:
				err = g.Claim(t.Context())
			case tt.look:
				err = g.Look(t.Context())
			default:
				err = g.CheckOrClaim(t.Context())
			}
			log := c.requests()
			switch {
			case tt.failed != "":
				if e := as[*UnansweredError](t, err); !strings.Contains(e.Error(), tt.failed) || !strings.Contains(e.Error(), markerKey) {
					t.Errorf("got %v, want %q", err, tt.failed)
				}
			case tt.found != "" || strings.Contains(tt.name, "the empty prefix"):
				if e := as[*RegisteredError](t, err); e.Prefix != tt.found || e.Working != tt.working {
					t.Errorf("got %v (%+v), want prefix %q", err, e, tt.found)
				}
			case err != nil:
				t.Error(err)
			}
			if tt.requests != nil {
				if diff := cmp.Diff(tt.requests, log); diff != "" {
					t.Errorf("requests (-want +got):\n%s", diff)
				}
			}
			if text := strings.Join(warned.all(), "\n"); (text == "") != (tt.warned == "") || !strings.Contains(text, tt.warned) {
				t.Errorf("warned %q, want %q", text, tt.warned)
			}
			after := ""
			if o, ok := c.Object(bucket, markerKey); ok {
				after = "?"
				var m struct{ Prefix string }
				if json.Unmarshal(o.Body, &m) == nil && tt.failed == "" {
					after = m.Prefix
				}
			}
			if after != tt.after {
				t.Errorf("the registry entry has prefix %q, want %q", after, tt.after)
			}
		})
	}
}

// The other prefixes are searched even if this run has just registered the stack name for its own
// prefix.
func TestDuplicateStackUnderAnotherStatePrefixIsDetected(t *testing.T) {
	c, k := shop(t)
	c.PutObject(bucket, "x/Shop/eu-west-1/state.json", []byte(ownRecord))
	g := k.Registry()
	if err := g.Claim(t.Context()); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if e := as[*RegisteredError](t, g.CheckOrClaim(t.Context())); e.Prefix != "x" {
			t.Errorf("got %v; want a conflict with prefix x", e)
		}
	}
	k.store.remove(t.Context(), "x/Shop/eu-west-1/state.json")
	for range 2 {
		c.requests()
		if err := g.CheckOrClaim(t.Context()); err != nil {
			t.Error(err)
		}
	}
	c.wantRequests(t, "GetObject "+markerKey)
}

func TestPrefixConflictErrorSuggestsAShellSafeCommand(t *testing.T) {
	e := &RegisteredError{Stack: "Shop", Region: "eu-west-1", Prefix: "x", Ours: "cdkd", Key: "x/Shop/eu-west-1/state.json", bucket: "b"}
	const text = `stack Shop in eu-west-1 already exists under the prefix "x" of state bucket b (x/Shop/eu-west-1/state.json); this run uses the prefix "cdkd"`
	if e.Error() != text {
		t.Errorf("wrong message: %s", e)
	}
	if want := "cdkd-action state orphan Shop --stack-region eu-west-1 --state-bucket b --state-prefix x"; !strings.HasSuffix(e.Remedy(), "\n  "+want) {
		t.Errorf("got %s; want the state orphan command last", e.Remedy())
	}
	e.Working = true
	if want := "cdkd-action force-unlock Shop --stack-region eu-west-1 --state-bucket b --state-prefix x"; !strings.HasSuffix(e.Remedy(), "\n  "+want) {
		t.Errorf("got %s; want the force-unlock command last", e.Remedy())
	}
	e.Prefix = "x;rm -rf"
	if strings.Contains(e.Remedy(), "cdkd") {
		t.Errorf("a command that a shell would misread: %s", e.Remedy())
	}
	_, k := shop(t)
	k.store.client = nil // no request is made for a nested stack
	for _, err := range []error{
		k.store.Stack("Shop~Child", "eu-west-1").Registry().Claim(t.Context()),
		k.store.Stack("Shop~Child", "eu-west-1").Registry().Release(t.Context()),
	} {
		if err != nil {
			t.Error(err)
		}
	}
}

// Each stack searches the other state prefixes for a stack of the same name. The limit applies to
// all stacks together.
func TestConcurrentListingsOfTheStateBucketAreLimited(t *testing.T) {
	c, k := shop(t)
	for i := range 120 {
		c.PutObject(bucket, fmt.Sprintf("p%d/Other/eu-west-1/state.json", i), nil)
	}
	var mu sync.Mutex
	now, most := 0, 0
	enough := make(chan struct{})
	c.on("ListObjectsV2", "", 1, 0, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		mu.Lock()
		if now++; now > most {
			if most = now; most == scansAtOnce {
				close(enough)
			}
		}
		mu.Unlock()
		<-enough
		next.ServeHTTP(w, r)
		mu.Lock()
		now--
		mu.Unlock()
	})
	var wg sync.WaitGroup
	for _, name := range []string{"Shop", "Bank"} {
		wg.Go(func() {
			if err := k.store.Stack(name, "eu-west-1").Registry().CheckOrClaim(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	roots := 0
	for _, r := range c.requests() {
		if r == "ListObjectsV2" {
			roots++
		}
	}
	if most > scansAtOnce || roots != 1+2*240 {
		t.Errorf("%d listings, %d at once; want one of the bucket and two for each prefix and stack, %d at once", roots, most, scansAtOnce)
	}
}

func TestStackNameIsReleasedOnlyByThePrefixThatOwnsIt(t *testing.T) {
	const get, put, del = "GetObject " + markerKey, "PutObject " + markerKey, "DeleteObject " + markerKey
	setup := func(t *testing.T, m string) (*cloud, *Registry) {
		c, k := shop(t)
		if m != "" {
			c.PutObject(bucket, markerKey, marker(m))
		}
		return c, k.Registry()
	}
	check := func(t *testing.T, c *cloud, g *Registry, there bool, want ...string) {
		t.Helper()
		if err := g.Release(t.Context()); err != nil {
			t.Error(err)
		}
		c.wantRequests(t, want...)
		if c.has(markerKey) != there {
			t.Errorf("registry entry exists: %v, want %v", !there, there)
		}
	}
	t.Run("a destroy: one read and one delete", func(t *testing.T) {
		c, g := setup(t, "cdkd")
		if err := g.CheckOrClaim(t.Context()); err != nil {
			t.Fatal(err)
		}
		check(t, c, g, false, get, del)
	})
	t.Run("claimed by this run: read first", func(t *testing.T) {
		c, g := setup(t, "")
		if err := g.Claim(t.Context()); err != nil {
			t.Fatal(err)
		}
		check(t, c, g, false, put, get, del)
	})
	t.Run("not read before: read first", func(t *testing.T) {
		c, g := setup(t, "cdkd")
		check(t, c, g, false, get, del)
	})
	t.Run("not there", func(t *testing.T) {
		c, g := setup(t, "")
		check(t, c, g, false, get)
	})
	t.Run("another prefix's marker is kept", func(t *testing.T) {
		c, g := setup(t, "x")
		check(t, c, g, true, get)
	})
	t.Run("a reclaimed marker is kept", func(t *testing.T) {
		c, g := setup(t, "cdkd")
		if err := g.CheckOrClaim(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.PutObject(bucket, markerKey, marker("x"))
		check(t, c, g, true, get, del, get)
	})
	t.Run("without conditional deletes: read again, then deleted", func(t *testing.T) {
		c, g := setup(t, "cdkd")
		if err := g.CheckOrClaim(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.on("DeleteObject", markerKey, 0, 1, failWith(http.StatusNotImplemented, "NotImplemented"))
		check(t, c, g, false, get, del, get, del)
	})
	t.Run("without conditional deletes another's stays", func(t *testing.T) {
		c, g := setup(t, "cdkd")
		if err := g.CheckOrClaim(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.on("DeleteObject", markerKey, 0, 1, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			c.PutObject(bucket, markerKey, marker("x"))
			failWith(http.StatusNotImplemented, "NotImplemented")(w, r, next)
		})
		check(t, c, g, true, get, del, get)
	})
	t.Run("a failed first deploy gives the name back only when it left nothing", func(t *testing.T) {
		for name, objects := range map[string]map[string]string{
			"":                                   {},
			"a record":                           {recordKey: `{"resources":{}}`},
			"a journal that names a resource":    {journalKey: `{"journalVersion":1,"segments":[{"failedOperations":[{"logicalId":"A","resourceType":"T","changeType":"CREATE","physicalId":"p"}]}]}`},
			"open operations":                    {shopKey + pendingName: `{"pendingVersion":1,"operations":[{}]}`},
			"open operations that are malformed": {shopKey + pendingName: `{`},
			"an unconfirmed create":              {shopKey + ledgerName: `{"ledgerVersion":1,"nonce":"n","sent":{"A":{"base":"create:T","token":"t","firstSentAt":1}}}`},
		} {
			c, g := setup(t, "cdkd")
			for key, body := range objects {
				c.PutObject(bucket, key, []byte(body))
			}
			if err := g.ReleaseUnused(t.Context()); err != nil || c.has(markerKey) != (name != "") {
				t.Errorf("with %q remaining: error %v, registry entry exists: %v; want the entry only if an object remains", name, err, c.has(markerKey))
			}
		}
		c, g := setup(t, "cdkd")
		c.on("GetObject", journalName, 0, 0, failWith(http.StatusForbidden, "AccessDenied"))
		if err := g.ReleaseUnused(t.Context()); err == nil || !c.has(markerKey) {
			t.Errorf("after a failed read: error %v, registry entry exists: %v; want an error and the entry kept", err, c.has(markerKey))
		}
	})
}

func TestDestroyFreesTheStackNameForReuse(t *testing.T) {
	c, k := shop(t)
	c.PutObject(bucket, markerKey, marker("cdkd"))
	c.PutObject(bucket, recordKey, []byte(ownRecord))
	g := k.Registry()
	if err := g.CheckOrClaim(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.requests()
	if err := g.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.wantRequests(t, "DeleteObject "+markerKey)
	if err := k.HandOver(t.Context(), k.Registry()); err != nil {
		t.Error(err)
	}
}

func FuzzMarker(f *testing.F) {
	f.Add([]byte(`{"prefix":"team-a/"}`))
	f.Add([]byte("{\"prefix\":\"\\u0000\"}"))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, err := parseMarker(markerKey, b)
		if err == nil {
			return
		}
		if _, ok := errors.AsType[*MalformedError](err); !ok || !strings.Contains(err.Error(), markerKey) {
			t.Fatalf("got %v (%T); want a MalformedError that names the key", err, err)
		}
	})
}
