package state

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestRunIDIsAUTCTimestampWithARandomSuffix(t *testing.T) {
	id := NewRunID(time.Date(2026, 1, 2, 4, 4, 5, 67_890_000, time.FixedZone("", 3600)))
	if !regexp.MustCompile(`^20260102T030405067Z-[0-9a-f]{8}$`).MatchString(id) {
		t.Errorf("got %s; want a UTC timestamp and eight hexadecimal digits", id)
	}
}

func runKey(id string) string { return shopKey + "deployments/" + id + ".jsonl" }

const indexKey = shopKey + "deployments/index.json"

func TestRunEventsAreStoredAsJSONLinesAndIndexed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		r := k.StartRun(t.Context(), RunOptions{ID: "20000101T000000000Z-00000001", Command: "deploy", Engine: "cdkd-action/1.0.0"})
		r.Emit(Event{EventType: ResourceStarted, Operation: OpCreate, LogicalID: "Q", ResourceType: "AWS::SQS::Queue", ProvisionedBy: BySDK})
		time.Sleep(1500 * time.Millisecond)
		ms := int64(1500)
		r.Emit(Event{
			EventType: ResourceFailed, StackName: "Shop~Child", Operation: OpCreate, LogicalID: "Q", ResourceType: "AWS::SQS::Queue",
			ProvisionedBy: BySDK, DurationMS: &ms,
			Error: &EventError{Name: "ProvisioningError", Message: "create <Q> & fail", AWSErrorCode: "AccessDenied", RequestID: "r"},
		})
		r.Finish(t.Context(), Failed, &Counts{Failed: 1}, &EventError{Name: "E", Message: "m"})
		r.Finish(t.Context(), Succeeded, nil, nil) // a second Finish is ignored
		r.Emit(Event{EventType: ResourceStarted})  // ignored after Finish
		want := strings.Join([]string{
			`{"timestamp":"2000-01-01T00:00:00.000Z","eventType":"RUN_STARTED","stackName":"Shop","command":"deploy","region":"eu-west-1","cdkdVersion":"cdkd-action/1.0.0"}`,
			`{"timestamp":"2000-01-01T00:00:00.000Z","eventType":"RESOURCE_STARTED","stackName":"Shop","operation":"CREATE","logicalId":"Q","resourceType":"AWS::SQS::Queue","provisionedBy":"sdk"}`,
			`{"timestamp":"2000-01-01T00:00:01.500Z","eventType":"RESOURCE_FAILED","stackName":"Shop~Child","operation":"CREATE","logicalId":"Q","resourceType":"AWS::SQS::Queue","provisionedBy":"sdk","durationMs":1500,"error":{"name":"ProvisioningError","message":"create <Q> & fail","awsErrorCode":"AccessDenied","requestId":"r"}}`,
			`{"timestamp":"2000-01-01T00:00:01.500Z","eventType":"RUN_FINISHED","stackName":"Shop","result":"FAILED","counts":{"created":0,"updated":0,"deleted":0,"failed":1},"durationMs":1500,"error":{"name":"E","message":"m"}}`,
			"",
		}, "\n")
		if diff := cmp.Diff(want, c.body(t, runKey("20000101T000000000Z-00000001"))); diff != "" {
			t.Errorf("history (-want +got):\n%s", diff)
		}
		if o, _ := c.Object(bucket, runKey("20000101T000000000Z-00000001")); o.ContentType != "application/x-ndjson" {
			t.Errorf("content type %s; want application/x-ndjson", o.ContentType)
		}
		golden(t, "run-index.json", []byte(c.body(t, indexKey)))
	})
}

const anID = "20260101T000000000Z-00000000"

func TestRunEventsAreWrittenInBatches(t *testing.T) {
	for _, tt := range []struct {
		name  string
		emit  int // events after RunStarted
		after time.Duration
		want  int // how many times the events have been written after that delay
	}{
		{"not before two seconds", 10, 1999 * time.Millisecond, 0},
		{"two seconds after an event", 10, 2 * time.Second, 1},
		{"at once when fifty wait", 49, 0, 1},
		{"nothing new, nothing written", 10, time.Minute, 1},
	} {
		t.Run(tt.name+"", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				r := k.StartRun(t.Context(), RunOptions{ID: anID, Command: "deploy"})
				for range tt.emit {
					r.Emit(Event{EventType: ResourceStarted})
				}
				time.Sleep(tt.after)
				synctest.Wait()
				if got := len(c.requests()); got != tt.want {
					t.Errorf("%d writes, want %d", got, tt.want)
				}
				r.Finish(t.Context(), Succeeded, nil, nil)
				if got := strings.Count(c.body(t, runKey(anID)), "\n"); got != tt.emit+2 {
					t.Errorf("%d lines, want %d", got, tt.emit+2)
				}
			})
		})
	}
}

func TestFinishSavesTheEventsOfAFailedBackgroundWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		c.on("PutObject", ".jsonl", 0, 1, failWith(http.StatusBadRequest, "InvalidRequest"))
		r := k.StartRun(t.Context(), RunOptions{ID: anID, Command: "deploy"})
		// RunFinished fills the buffer, so the background write includes the last event.
		for range eventsBuffered - 2 {
			r.Emit(Event{EventType: ResourceStarted})
		}
		synctest.Wait()
		r.Finish(t.Context(), Succeeded, nil, nil)
		if got := strings.Count(c.body(t, runKey(anID)), "\n"); got != eventsBuffered {
			t.Errorf("%d events saved, want %d", got, eventsBuffered)
		}
	})
}

func TestFinishingARunHistoryTakesTwoS3RoundTrips(t *testing.T) {
	c, k := shop(t)
	var both sync.WaitGroup
	// The test deadlocks unless the write of the run's events and the read of the run index are in
	// flight together.
	both.Add(2)
	meet := beforeRequest(func() { both.Done(); both.Wait() })
	c.on("PutObject", ".jsonl", 0, 1, meet)
	c.on("GetObject", "index.json", 0, 1, meet)
	k.StartRun(t.Context(), RunOptions{ID: anID, Command: "deploy"}).Finish(t.Context(), Succeeded, nil, nil)
	got := c.requests()
	if len(got) != 3 || got[2] != "PutObject "+indexKey {
		t.Errorf("requests %q; want three, ending with the index write", got)
	}
}

func TestFinishingARunDoesNotRereadThePrefetchedRunIndex(t *testing.T) {
	id := func(i int) string { return fmt.Sprintf("20260101T0000%02d000Z-00000000", i) }
	c, k := shop(t)
	for i := range 20 {
		k.StartRun(t.Context(), RunOptions{ID: id(i), Command: "deploy"}).Finish(t.Context(), Succeeded, nil, nil)
	}
	read := func() RunOptions {
		index, err := k.RunIndex(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		found, err := k.Presence(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return RunOptions{Command: "deploy", Index: index, Histories: found.Histories}
	}
	opt, late := read(), read()
	c.requests()

	var all sync.WaitGroup
	all.Add(3) // deadlocks unless all are sent at once
	meet := beforeRequest(func() { all.Done(); all.Wait() })
	for _, request := range [][2]string{{"PutObject", ".jsonl"}, {"PutObject", "index.json"}, {"DeleteObjects", ""}} {
		c.on(request[0], request[1], 0, 1, meet)
	}
	opt.ID = id(20)
	k.StartRun(t.Context(), opt).Finish(t.Context(), Succeeded, nil, nil)
	if got := c.requests(); len(got) != 3 {
		t.Errorf("requests %q; want three", got)
	}

	// This run's copy of the index is stale, because it was read before run 20 finished.
	late.ID = id(21)
	k.StartRun(t.Context(), late).Finish(t.Context(), Succeeded, nil, nil)
	runs, err := allRuns(t, k)
	if err != nil {
		t.Fatal(err)
	}
	if len(runs) != 20 || runs[0].RunID != id(21) || runs[1].RunID != id(20) || runs[19].RunID != id(2) {
		t.Errorf("the index names %v; want runs 21 down to 2", runs)
	}
}

func TestFinishingARunCancelsAStalledEventWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t)
		n := new(warningLog)
		k := open(t, c.inProcess(), func(o *Options) { o.Warn = n.add }).Stack("Shop", "eu-west-1")
		hang := make(chan struct{})
		defer close(hang)
		c.on("PutObject", ".jsonl", 0, 1, func(http.ResponseWriter, *http.Request, http.Handler) { <-hang })
		r := k.StartRun(t.Context(), RunOptions{ID: anID, Command: "deploy"})
		time.Sleep(eventFlush + time.Second)
		start := time.Now()
		r.Finish(t.Context(), Succeeded, nil, nil)
		if d := time.Since(start); d != eventGrace {
			t.Errorf("ended after %s, want %s", d, eventGrace)
		}
		if got := strings.Count(c.body(t, runKey(anID)), "\n"); got != 2 || len(n.all()) > 0 {
			t.Errorf("got %d lines, warnings %q; want 2 lines and no warnings", got, n.all())
		}
	})
}

func TestFailedEventWritesCauseOnlyOneWarning(t *testing.T) {
	c := newCloud(t)
	n := new(warningLog)
	k := open(t, c.overHTTP(t), func(o *Options) { o.Warn = n.add }).Stack("Shop", "eu-west-1")
	c.on("PutObject", "", 0, 0, failWith(http.StatusForbidden, "AccessDenied"))
	r := k.StartRun(t.Context(), RunOptions{ID: anID, Command: "deploy"})
	for range 200 {
		r.Emit(Event{EventType: ResourceStarted})
	}
	r.Finish(t.Context(), Succeeded, nil, nil)
	if got := n.all(); len(got) != 1 || !strings.Contains(got[0], "Shop") {
		t.Errorf("warned %q; want one warning that names the stack", got)
	}
}

func allRuns(t *testing.T, k *Stack) ([]RunSummary, error) {
	t.Helper()
	found, err := k.store.Histories(t.Context(), k.Name)
	if err != nil {
		t.Fatal(err)
	}
	return k.Runs(t.Context(), found[k.Region])
}

func TestOnlyTwentyRunsAreKept(t *testing.T) {
	c, k := shop(t)
	for i := range 23 {
		k.StartRun(t.Context(), RunOptions{ID: fmt.Sprintf("20260101T0000%02d000Z-00000000", i), Command: "deploy"}).
			Finish(t.Context(), Succeeded, nil, nil)
	}
	runs, err := allRuns(t, k)
	if err != nil {
		t.Fatal(err)
	}
	if len(runs) != 20 || runs[0].RunID != "20260101T000022000Z-00000000" || runs[19].RunID != "20260101T000003000Z-00000000" {
		t.Errorf("got %d runs, from %s to %s; want the newest 20", len(runs), runs[0].RunID, runs[len(runs)-1].RunID)
	}
	var histories []string
	for _, o := range c.Objects(bucket) {
		if strings.HasSuffix(o.Key, ".jsonl") {
			histories = append(histories, o.Key)
		}
	}
	if len(histories) != 20 || histories[0] != runKey("20260101T000003000Z-00000000") {
		t.Errorf("got %d histories, the oldest %s; want the newest 20", len(histories), histories[0])
	}
	versioned(t, k.store)
	if err := k.PurgeEvents(t.Context()); err != nil || len(c.Objects(bucket)) > 0 {
		t.Errorf("purged with %v, %d objects left; want none", err, len(c.Objects(bucket)))
	}
	if p, err := k.Presence(t.Context()); err != nil || p.Events {
		t.Errorf("found %+v, %v; want no events", p, err)
	}
}

// fixtureRun is the latest run in testdata/cdkd.
const fixtureRun = "20231114T221600000Z-00000002"

func TestReadsRunsWrittenByCdkd(t *testing.T) {
	for name, tt := range map[string]struct {
		read   source
		runs   int
		latest RunSummary
	}{
		"fixture":  {fixtures, 2, RunSummary{fixtureRun, "deploy", "0.284.40", "2023-11-14T22:16:00.000Z", "2023-11-14T22:16:01.500Z", Failed, 5}},
		"recorded": {failedDeploy, 9, RunSummary{"20261129T201718856Z-2a2bb9d7", "deploy", "0.284.40", "2026-11-29T20:17:18.856Z", "2026-11-29T20:17:20.364Z", Failed, 8}},
	} {
		t.Run(name, func(t *testing.T) {
			history := tt.read(t, eventsFolder+tt.latest.RunID+".jsonl")
			c, k := shop(t)
			c.PutObject(bucket, indexKey, tt.read(t, eventsFolder+"index.json"))
			c.PutObject(bucket, runKey(tt.latest.RunID), history)
			runs, err := allRuns(t, k)
			if err != nil || len(runs) != tt.runs {
				t.Fatalf("%d runs, %v", len(runs), err)
			}
			if diff := cmp.Diff(tt.latest, runs[0]); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			events, err := k.Events(t.Context(), runs[0].RunID)
			if err != nil || len(events) != tt.latest.Events {
				t.Fatalf("%d events, %v", len(events), err)
			}
			var written strings.Builder
			for _, e := range events {
				enc := json.NewEncoder(&written)
				enc.SetEscapeHTML(false)
				enc.Encode(e)
			}
			if diff := cmp.Diff(string(history), written.String()); diff != "" {
				t.Errorf("re-encoded events (-want +got):\n%s", diff)
			}
		})
	}
}

func TestRunsAreListedFromTheirEventsIfTheIndexIsUnusable(t *testing.T) {
	for name, index := range map[string]string{"missing": "", "torn": `{"indexVersion":1,"runs":[{`, "of another version": `{"indexVersion":2,"runs":[{"runId":"x"}]}`} {
		t.Run(name, func(t *testing.T) {
			c, k := shop(t)
			if index != "" {
				c.PutObject(bucket, indexKey, []byte(index))
			}
			c.PutObject(bucket, runKey(fixtureRun), fixtures(t, fixtureRun+".jsonl"))
			c.PutObject(bucket, runKey("20261129T201719000Z-00000000"),
				[]byte(`{"eventType":"RUN_STARTED","timestamp":"t","command":"destroy"}`+"\nnot json\n[]\n{\"eventType\":\"NEW_KIND\"}\n{\"eventT"))
			got, err := allRuns(t, k)
			if err != nil {
				t.Fatal(err)
			}
			want := []RunSummary{
				{"20261129T201719000Z-00000000", "destroy", "", "t", "", Unknown, 2},
				{fixtureRun, "deploy", "0.284.40", "2023-11-14T22:16:00.010Z", "2023-11-14T22:16:01.400Z", Failed, 5},
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// An unreadable index is not overwritten. The run warns once and still stores its events.
func TestUnreadableRunIndexIsNotOverwritten(t *testing.T) {
	for body, why := range map[string]string{
		`{"indexVersion":99,"runs":[],"later":true}`: indexKey + " has version 99, but this release supports 1",
		`{"indexVersion":1,"runs":[{`:                indexKey + " is malformed",
		`{"indexVersion":1,"runs":7}`:                indexKey + " is malformed",
	} {
		c := newCloud(t)
		var n *warningLog
		k := open(t, c.overHTTP(t), func(o *Options) { o.Warn = func(text string) { n.add(text) } }).Stack("Shop", "eu-west-1")
		c.PutObject(bucket, indexKey, []byte(body))
		index, err := k.RunIndex(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for id, read := range map[string]*RunIndex{"20260102T000000000Z-00000000": index, "20260103T000000000Z-00000000": nil} {
			n = new(warningLog)
			k.StartRun(t.Context(), RunOptions{ID: id, Command: "deploy", Index: read}).Finish(t.Context(), Succeeded, nil, nil)
			if got := n.all(); len(got) != 1 || !strings.Contains(got[0], why) {
				t.Errorf("warned %q, want %q", got, why)
			}
			if c.body(t, indexKey) != body || !c.has(runKey(id)) {
				t.Errorf("index %s, history saved: %v; want the index unchanged and the history saved", c.body(t, indexKey), c.has(runKey(id)))
			}
		}
	}
}

// A killed run is listed even though it is not in the index.
func TestKilledRunIsListedWithAnUnknownResult(t *testing.T) {
	c, k := shop(t)
	k.StartRun(t.Context(), RunOptions{ID: "20260102T000000000Z-00000000", Command: "deploy"}).Finish(t.Context(), Succeeded, nil, nil)
	c.PutObject(bucket, runKey("20260103T000000000Z-00000000"), []byte(`{"eventType":"RUN_STARTED","timestamp":"t","command":"deploy"}`))
	got, err := allRuns(t, k)
	if err != nil || len(got) != 2 || got[0].RunID != "20260103T000000000Z-00000000" || got[0].Result != Unknown {
		t.Errorf("runs %+v, %v; want two, the newest with an unknown result", got, err)
	}
}

func TestRunIDsOfAStackAreListedByRegion(t *testing.T) {
	c, k := shop(t)
	for _, key := range []string{
		"cdkd/Shop/eu-west-1/deployments/a.jsonl", "cdkd/Shop/eu-west-1/deployments/b.jsonl", "cdkd/Shop/eu-west-1/deployments/index.json",
		"cdkd/Shop/us-east-1/deployments/index.json", "cdkd/Shop/us-west-2/state.json", "cdkd/Shop2/eu-west-3/deployments/c.jsonl",
	} {
		c.PutObject(bucket, key, []byte("{}"))
	}
	got, err := k.store.Histories(t.Context(), "Shop")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(map[string][]string{"eu-west-1": {"a", "b"}, "us-east-1": {}}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func FuzzEvents(f *testing.F) {
	f.Add(fixtures(f, fixtureRun+".jsonl"))
	f.Fuzz(func(t *testing.T, b []byte) {
		events := parseEvents(b)
		if len(events) > 1+strings.Count(string(b), "\n") {
			t.Errorf("got %d events; want at most one per line", len(events))
		}
		if slices.ContainsFunc(events, func(e Event) bool { return e.EventType == "" }) {
			t.Error("an event without a kind")
		}
	})
}
