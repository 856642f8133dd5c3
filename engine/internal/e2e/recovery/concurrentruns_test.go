package recovery_test

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
	"github.com/org/cdkd-action/signals"
)

var (
	interleavings = flag.Int("interleavings", 40, "number of request orders to test for each pair of concurrent deploys")
	oneSeed       = flag.Uint64("seed", 0, "test concurrent deploys only in the request order of this seed")
)

// A deployPair is two concurrent deploys of one stack.
type deployPair struct {
	name    string
	buckets []string // the state bucket of each deploy
	apps    []string // the app version of each deploy
	before  string   // the app that is deployed beforehand, if any
	// takeover disconnects the first deploy until its lock expires. The second starts when the
	// first reconnects.
	takeover bool
}

var deployPairs = []deployPair{
	{"first deploys in one bucket", []string{"state", "state"}, []string{"v1", "v1"}, "", false},
	{"updates in one bucket", []string{"state", "state"}, []string{"v2", "v3"}, "v1", false},
	{"a takeover of a first deploy", []string{"state", "state"}, []string{"v1", "v1"}, "", true},
	{"a takeover of an update", []string{"state", "state"}, []string{"v2", "v2"}, "v1", true},
	{"first deploys in two buckets", []string{"state", "other"}, []string{"v1", "v1"}, "", false},
}

// versions holds the resources of each version of the app. The S3 buckets are identified by names
// that the engine generates, and the identity pools by IDs that AWS assigns.
var versions = map[string]string{
	"v1": `
		"Data": {"Type": "AWS::S3::Bucket", "Properties": {}},
		"Pool": {"Type": "AWS::Cognito::IdentityPool", "Properties": {"AllowUnauthenticatedIdentities": false, "IdentityPoolName": "one"}},
		"Other": {"Type": "AWS::Cognito::IdentityPool", "DependsOn": "Pool", "Properties": {"AllowUnauthenticatedIdentities": false, "IdentityPoolName": "c"}},
		"Old": {"Type": "AWS::Cognito::IdentityPool", "Properties": {"AllowUnauthenticatedIdentities": false, "IdentityPoolName": "old"}}`,
	"v2": `
		"Data": {"Type": "AWS::S3::Bucket", "Properties": {}},
		"Pool": {"Type": "AWS::Cognito::IdentityPool", "Properties": {"AllowUnauthenticatedIdentities": false, "IdentityPoolName": "two"}},
		"Other": {"Type": "AWS::Cognito::IdentityPool", "DependsOn": "Pool", "Properties": {"AllowUnauthenticatedIdentities": false, "IdentityPoolName": "d"}},
		"New": {"Type": "AWS::Cognito::IdentityPool", "Properties": {"AllowUnauthenticatedIdentities": false, "IdentityPoolName": "new"}},
		"Logs": {"Type": "AWS::S3::Bucket", "Properties": {}}`,
	"v3": `
		"Data": {"Type": "AWS::S3::Bucket", "Properties": {}},
		"Pool": {"Type": "AWS::Cognito::IdentityPool", "Properties": {"AllowUnauthenticatedIdentities": false, "IdentityPoolName": "three"}},
		"Newer": {"Type": "AWS::Cognito::IdentityPool", "Properties": {"AllowUnauthenticatedIdentities": false, "IdentityPoolName": "newer"}}`,
}

// Two deploys of one stack run with their requests in many random orders. In every order, one of
// any two conflicting state writes is rejected, and no resource ends up duplicated or missing from
// state.
func TestConcurrentDeploysNeitherDuplicateNorLoseResources(t *testing.T) {
	tier.Require(t, tier.Full)
	t.Parallel()
	apps := writeVersions(t)
	for _, d := range deployPairs {
		t.Run(d.name, func(t *testing.T) {
			seeds := []uint64{*oneSeed}
			if *oneSeed == 0 {
				seeds = nil
				for n := range *interleavings {
					seeds = append(seeds, uint64(n+1))
				}
			}
			ends := map[string]int{}
			for _, seed := range seeds {
				aws, err := enginetest.StartSandbox(t, sandbox.Options{Upstream: sandbox.None})
				if err != nil {
					t.Fatal(err)
				}
				synctest.Test(t, func(t *testing.T) { ends[newInterleaving(t, aws, d, apps, seed).play()]++ })
				aws.Close()
				if t.Failed() {
					t.Fatalf("this was seed %d; -run 'TestConcurrentDeploysNeitherDuplicateNorLoseResources/%s' -seed %d replays it approximately", seed, d.name, seed)
				}
			}
			t.Logf("%d interleavings: %v", len(seeds), ends)
		})
	}
}

// writeVersions writes each version of the app under the returned directory.
func writeVersions(t *testing.T) string {
	t.Helper()
	apps := t.TempDir()
	for name, resources := range versions {
		dir := filepath.Join(apps, name)
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		enginetest.WriteApp(t, dir, map[string]string{"Shop": resources})
	}
	return apps
}

// An interleaving runs two concurrent deploys, with their AWS requests in one particular order.
type interleaving struct {
	t    *testing.T
	aws  *sandbox.Sandbox
	pair deployPair
	apps string
	*schedule
	requestOracle

	mu       sync.Mutex
	eventLog []string
}

func newInterleaving(t *testing.T, aws *sandbox.Sandbox, d deployPair, apps string, seed uint64) *interleaving {
	a := &interleaving{
		t: t, aws: aws, pair: d, apps: apps, schedule: newSchedule(aws, seed),
		requestOracle: requestOracle{map[string]bool{}, map[string][][]byte{}, map[string]int{}, map[string]int{}, map[string]string{}, map[string]int{}},
	}
	a.schedule.before, a.schedule.after, a.schedule.beforeDelivery = a.beforeEffect, a.afterEffect, a.beforeResponse
	for _, b := range d.buckets {
		if !slices.Contains(aws.S3.Buckets(), b) {
			aws.S3.AddBucket(b, "us-east-1", "")
		}
	}
	return a
}

// engine returns an engine that shares nothing with the others, like a separate process.
func (a *interleaving) engine(who, bucket string, client aws.HTTPClient) *engine.Engine {
	window := signals.Open(signals.Options{Signals: make(chan os.Signal)})
	a.t.Cleanup(window.Close)
	config := a.aws.Config()
	config.HTTPClient = client
	return engine.New(engine.Config{
		AWS: config, Bucket: state.Wanted{Environment: bucket}, Prefix: state.DefaultPrefix, Owner: who, Version: "test", Window: window,
		Observe: func(e engine.Event) {
			if e.Kind == engine.ResourceStarted {
				a.note("%s starts on %s %s", who, e.Type, e.PhysicalID)
			}
			if e.Kind == engine.Warning || e.Kind == engine.ResourceFailed {
				a.note("%s: %s %s %s", who, e.Kind, e.LogicalID, e.Text)
			}
		},
	})
}

func (a *interleaving) deploy(e *engine.Engine, app string) *result.Stack {
	options := engine.DeployOptions{
		Selection:       engine.Selection{Assembly: filepath.Join(a.apps, app), Selection: assembly.Selection{All: true}},
		ResourceTimeout: 2 * time.Hour, Concurrency: 10, StackConcurrency: 1,
	}
	options.LoseData = []string{"true"} // the apps remove identity pools, which are data stores
	run, err := e.Deploy(a.t.Context(), options)
	if len(run.Stacks) == 1 {
		return run.Stacks[0]
	}
	return &result.Stack{Outcome: run.Outcome, Reason: run.Reason, Message: fmt.Sprint(err)}
}

// deployAlone deploys without a concurrent run.
func (a *interleaving) deployAlone(bucket, app string) *result.Stack {
	return a.deploy(a.engine("alone", bucket, &http.Client{Transport: enginetest.DirectTransport{AWS: a.aws}}), app)
}

// play runs both deploys and describes their outcomes.
func (a *interleaving) play() string {
	a.t.Cleanup(func() {
		if a.t.Failed() {
			a.t.Logf("what happened:\n%s", strings.Join(a.eventLog, "\n"))
		}
	})
	if a.pair.before != "" {
		a.must(a.deployAlone(a.pair.buckets[0], a.pair.before))
	}
	ends := make([]*result.Stack, 2)
	begun, ended := make(chan struct{}), [2]chan struct{}{make(chan struct{}), make(chan struct{})}
	start := func(i int) {
		who := string(rune('A' + i))
		e := a.engine(who, a.pair.buckets[i], &http.Client{Transport: connection{a.schedule, who}})
		go func() {
			defer close(ended[i])
			ends[i] = a.deploy(e, a.pair.apps[i])
		}()
	}
	start(0)
	a.at(a.random.IntN(60), func() {
		close(begun)
		if a.pair.takeover {
			a.note("A is cut off")
			a.cutOff("A", state.LockTTL+time.Minute)
		}
		start(1)
	})
	done := make(chan struct{})
	go func() {
		defer close(done)
		<-ended[0]
		select {
		case <-begun:
			<-ended[1]
		default: // the first deploy ended before the second could start
		}
	}()
	a.run(done)
	if ends[1] == nil {
		ends[1] = &result.Stack{Outcome: "not started"}
	}
	end := fmt.Sprintf("%s and %s", ends[0].Outcome, ends[1].Outcome)
	for i, s := range ends {
		a.note("%c: %s %s %s", 'A'+i, s.Outcome, s.Reason, s.Message)
	}
	if a.t.Failed() {
		return end
	}
	if a.pair.buckets[0] != a.pair.buckets[1] {
		a.checkStateMatchesAWS(a.pair.buckets...)
	} else {
		a.checkOneBucket(ends)
	}
	return end
}

func (a *interleaving) must(s *result.Stack) {
	a.t.Helper()
	if s.Outcome != result.Success && s.Outcome != result.NoChange {
		a.t.Errorf("deploy: %s %s %s %v %v; want success or no change", s.Outcome, s.Reason, s.Message, s.Failures, s.Warnings)
	}
}

func (a *interleaving) note(format string, args ...any) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.eventLog = append(a.eventLog, fmt.Sprintf(format, args...))
}
