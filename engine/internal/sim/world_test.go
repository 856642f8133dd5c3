package sim

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"path"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/guide"
)

const (
	resourceTimeout = 30 * time.Minute
	// hangTimeout limits a scenario in real time. It is about a thousand times the normal duration.
	hangTimeout = time.Minute
)

// A world is the environment of one test case: the simulated AWS account, the commands that have
// run in it, and the first violation of an invariant.
type world struct {
	t      *testing.T
	dir    string // the directory of the cloud assembly
	timing int
	// skipDiffs omits the diff before each deploy, and the checks that need it.
	skipDiffs   bool
	changeDelay time.Duration // added to the latency of each change

	// mu guards the fields below. The test's goroutine holds it, except while it sleeps or runs an
	// engine command.
	mu         sync.Mutex
	cloud      *cloud
	bucket     bucketView
	app        app // the app that was last written to dir
	processes  []*process
	lastWriter *process    // the process that last changed a resource
	untracked  []*resource // resources that the state bucket did not track at some point during the current command
	violation  *violation
	alarm      alarm
	life       stackLife
	trace      []string
	team       *team      // nil unless the test runs a [history]
	pipeline   *pipeline  // nil unless the test runs a [series]
	onDenied   func(call) // if set, is told of each call that a fault denies
	// leaves, if set, reports whether the user leaves a resource that a run told them to delete.
	leaves func(*resource) bool
	counts map[string]int // statistics that are logged after all seeds have run
}

func newWorld(dir string) *world {
	return &world{dir: dir, counts: map[string]int{}, bucket: bucketView{}}
}

// simulate runs a scenario until it ends or violates an invariant.
func simulate(t *testing.T, dir string, s scenario) *world {
	w := newWorld(dir)
	watchdog := time.AfterFunc(hangTimeout, func() {
		debug.SetTraceback("all")
		panic("virtual time has stopped; a goroutine in sync.Mutex.Lock below may need package iosync\n" + s.String())
	})
	defer watchdog.Stop()
	synctest.Test(t, func(t *testing.T) {
		w.t, w.cloud = t, newCloud(w.checkEffect)
		w.mu.Lock()
		defer w.mu.Unlock()
		s.play(w)
		// Let background work finish. synctest fails the test if a goroutine is still blocked
		// afterwards.
		w.sleep(time.Hour)
	})
	return w
}

func (s sequence) play(w *world) {
	w.timing = s.timing
	for _, st := range s.steps {
		if w.run(st); w.violation != nil {
			return
		}
	}
	s.finish(w)
	if secondLife := s.final != nil && s.timing%4 == 0; secondLife && w.violation == nil {
		s.finish(w)
	}
}

// finish deploys the final app, if there is one, and destroys the stack.
func (s sequence) finish(w *world) {
	if s.final != nil {
		w.sleep(lateCreate) // let delayed requests arrive, so that they cannot disturb the final deploy
		deploy := step{command: "deploy", app: s.final}
		if !w.complete(deploy, deployStuck) {
			return
		}
		if w.checkDeployed(s.final); w.violation != nil {
			return
		}
		w.loseState()
		if p := w.run(deploy); p.changes > 0 || p.result.Outcome != result.NoChange {
			w.violate(notIdempotent, nil, "a second deploy sent %d changes and ended with %s", p.changes, p.result.Outcome)
		}
	}
	if w.violation == nil && w.complete(step{command: "destroy"}, destroyStuck) {
		w.sleep(lateCreate)
		w.checkDestroyed()
	}
}

// complete runs a command without faults until it succeeds, and fixes the error after each attempt
// as a user would. It records a violation of the given check if an error has no fix or six attempts
// fail.
func (w *world) complete(s step, stuck check) bool {
	for attempt := 1; w.violation == nil; attempt++ {
		p := w.run(s)
		if p.result.Outcome.ExitCode() == 0 {
			break
		}
		if f := p.failure(); attempt == 6 || !w.remedy(&s, f) {
			w.violate(stuck, &resource{typ: f.Type}, "%s %s", f.Type, kindOf(f))
		}
	}
	return w.violation == nil
}

var advisedUntrack = regexp.MustCompile(`stop tracking it: .cdkd-action state orphan '?([\w~]+)'? .*--pending (\w+)`)

// remedy does what a user would do to fix a failure, such as adding --recreate to the next attempt.
// It returns false if it knows no fix.
func (w *world) remedy(retry *step, f result.Failure) bool {
	id := path.Base(f.LogicalID)
	foreign := w.cloud.first(func(r *resource) bool { return r.foreign && r.typ == f.Type })
	switch kind := kindOf(f); {
	case foreign != nil && (kind == guide.NameHeld || kind == guide.AlreadyExists),
		foreign != nil && w.bucket.current(foreign) == nil && strings.Contains(f.Message, foreign.id) && strings.Contains(f.Message, "but ownership is unverified"):
		w.tracef("  its owner deletes %s", foreign.id)
		w.cloud.remove(foreign)
	case kind == guide.ReplacementRefused && f.LogicalID != "" && !slices.Contains(retry.recreate, id):
		retry.recreate = append(retry.recreate, id)
	case foreign != nil && w.bucket.current(foreign) == nil && strings.Contains(f.Message, foreign.id+": the resource with this ID lacks") && advisedUntrack.MatchString(f.Remedy):
		// Someone else's resource has taken the name of a deleted resource that the stack still
		// tracks. Discard the stack's entry, as the error advises.
		advised := advisedUntrack.FindStringSubmatch(f.Remedy)
		var err error
		w.execute(step{command: "orphan"}, func(ctx context.Context, e *engine.Engine) *result.Run {
			_, err = e.StateOrphan(ctx, engine.OrphanOptions{Stacks: advised[1:2], Region: region, Pending: advised[2:]})
			return &result.Run{}
		})
		return err == nil
	case foreign != nil && (kind == guide.LeftOver || kind == guide.OperationUnresolved) && strings.Contains(f.Message+f.Remedy, foreign.id) && w.bucket.tracks(foreign):
		w.violate(foreignTouched, foreign, "%s was adopted", foreign.id)
	case kind == guide.LeftOver:
		w.sleep(5 * time.Minute)
	// A replaced resource that awaits deletion occupies the name until a deploy succeeds, so first
	// deploy the app without that logical ID.
	case retry.app[id] != "" && w.bucket.hasReplacedResource(id):
		cleanUp := step{command: "deploy", app: retry.app.without(w.bucket.hasReplacedResource)}
		retry.recreate = nil
		return cleanUp.app[id] == "" && w.complete(cleanUp, deployStuck)
	default:
		return false
	}
	return true
}

// stack returns the first stack that started and did not succeed, or else the first.
func (p *process) stack() *result.Stack {
	if p.result == nil || len(p.result.Stacks) == 0 {
		return &result.Stack{}
	}
	return p.result.Stacks[max(0, slices.IndexFunc(p.result.Stacks, func(s *result.Stack) bool { return !s.NotStarted && s.Outcome.ExitCode() != 0 }))]
}

// failure returns the first reason why a command did not succeed.
func (p *process) failure() result.Failure {
	switch s := p.stack(); {
	case len(s.Failures) > 0:
		return s.Failures[0]
	case len(s.Unaddressed) > 0:
		u := s.Unaddressed[0]
		return result.Failure{Type: u.Type, Page: s.Page, Message: u.Reason, Remedy: u.Remedy}
	case s.Name != "" || p.result == nil:
		return result.Failure{Page: s.Page, Message: s.Message, Remedy: s.Remedy}
	}
	return result.Failure{Page: p.result.Page, Message: p.result.Message, Remedy: p.result.Remedy}
}

func kindOf(f result.Failure) guide.Page {
	_, file := path.Split(f.Page)
	return guide.Page(strings.TrimSuffix(file, ".md"))
}

// run executes a step and removes any lock that it leaves.
func (w *world) run(s step) *process {
	if s.command == "deploy" && !maps.Equal(w.app, s.app) {
		w.app = s.app
		if err := s.app.write(w.dir); err != nil {
			w.t.Fatal(err)
		}
	}
	var recreate []string
	for _, id := range s.recreate {
		recreate = append(recreate, stackOf(id)+":"+id)
	}
	selection := engine.Selection{Assembly: w.dir}
	if s.command == "deploy" {
		options := engine.DeployOptions{Selection: selection, NoRollback: s.noRollback, StackConcurrency: 1, ResourceTimeout: resourceTimeout,
			Replacements: engine.Replacements{Recreate: recreate, LoseData: []string{"true"}}}
		return w.diffAndDeploy(s, options)
	}
	p := w.execute(s, func(ctx context.Context, e *engine.Engine) (run *result.Run) {
		// The returned errors are ignored because the result.Run reports them too.
		switch s.command {
		case "rollback":
			run, _ = e.Rollback(ctx, engine.RollbackOptions{Stack: stackName, Region: region, ResourceTimeout: resourceTimeout})
		case "destroy":
			run, _ = e.Destroy(ctx, engine.DestroyOptions{Selection: selection, StackConcurrency: 1, ResourceTimeout: resourceTimeout})
		}
		return run
	})
	return w.conclude(p)
}

func (w *world) conclude(p *process) *process {
	if f := p.failure(); p.result != nil {
		w.tracef("  => %s %s %s %s", p.result.Outcome, kindOf(f), f.Message, strings.ReplaceAll(f.Remedy, "\n", " "))
	}
	ended := time.Now()
	w.sleep(betweenRuns)
	w.unlock(p, ended)
	w.checkCommand(p)
	w.checkStateFile(p)
	return p
}

func (w *world) unlock(p *process, ended time.Time) {
	var names []string
	var locked []engine.Locked
	for _, name := range stackNames {
		if w.bucket.get(name, lockFile).Owner == p.owner {
			names, locked = append(names, name), append(locked, engine.Locked{Ref: state.Ref{Stack: name, Region: region}})
		}
	}
	switch {
	case names == nil:
	case p.faultedCall == nil:
		w.violate(leftBehind, nil, "an undisturbed %s left the lock of %q", p.command, names)
	case p.unlock == "expiry":
		w.sleep(state.LockTTL + time.Minute)
	default:
		var err error
		w.execute(step{command: "unlock"}, func(ctx context.Context, e *engine.Engine) *result.Run {
			if p.unlock == "force-unlock" {
				_, err = e.ForceUnlock(ctx, names, region)
			} else {
				_, err = e.CleanUpAfter(ctx, p.owner, ended, locked)
			}
			return nil
		})
		if err != nil {
			w.violate(internalError, nil, "unlock: %v", err)
		}
	}
}

// apply makes an API call take effect in the simulated AWS account.
func (w *world) apply(p *process, c call) *answer {
	w.cloud.syncCloudControl()
	if c.class == change {
		w.lastWriter = p
	}
	line := len(w.trace)
	if c.operation == describeAlarms {
		c.apply = func(*cloud) (any, error) { return w.describeAlarm(p), nil }
	}
	out, err := c.apply(w.cloud)
	if c.class == change || *traceCalls {
		text := "  " + c.String()
		if response, ok := out.(*http.Response); ok && response.StatusCode >= 300 {
			text += ": " + response.Status
		} else if err != nil {
			text += ": " + errorCode(err)
		}
		w.trace = slices.Insert(w.trace, line, text)
	}
	if err == errNoFake {
		w.violate(internalError, nil, "%s %s: %v", c.service, c.operation, err)
	}
	if c.class == write {
		if err := w.bucket.refresh(w.cloud, c.subject); err != nil {
			w.violate(internalError, nil, "%s: %v", c.subject, err)
		}
		w.checkBucket()
	}
	if w.pipeline != nil {
		w.pipeline.observe(p, c)
	}
	return &answer{out, err}
}

// createForeign simulates someone else creating a resource with a name that the app needs. It uses
// the first such name that is free. It never uses an explicit QueueName or the name of a resource
// in state, because the engine adopts such resources by design.
func (w *world) createForeign() {
	for _, id := range logicalIDs {
		if w.app[id] == "" {
			continue
		}
		typ, props := w.app.declaration(id)
		generated := plan.PhysicalName(stackOf(id), id, typ, nil).Value
		r := &resource{typ: typ, id: cmp.Or(props["Name"], generated), props: props, foreign: true}
		if typ == queueType {
			r.id = queueURL(generated)
		}
		named := typ == queueType || typ == streamType || typ == parameterType
		if named && w.cloud.visible(typ, r.id) == nil && w.bucket.current(r) == nil {
			w.cloud.create(r)
			return
		}
	}
}

func (w *world) sleep(d time.Duration) {
	w.mu.Unlock()
	time.Sleep(d)
	w.mu.Lock()
	w.cloud.syncCloudControl()
}

func (w *world) after(d time.Duration, f func()) {
	time.AfterFunc(d, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		f()
	})
}

func (w *world) tracef(format string, args ...any) {
	w.trace = append(w.trace, strings.TrimRight(fmt.Sprintf(format, args...), " "))
}
