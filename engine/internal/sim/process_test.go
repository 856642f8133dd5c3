package sim

import (
	"context"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/signals"
)

const (
	// betweenRuns is the least time from the end of one command to the start of the next.
	betweenRuns = 15 * time.Second
	// lateCreate and lateCall are the delays of a request that takes effect after its process has
	// ended. A create may arrive during the next command. Other calls arrive before that command
	// starts, because no client can defend against an old update that overwrites a newer one.
	lateCreate = 30 * time.Second
	lateCall   = 11 * time.Second
)

var errConnectionReset error = &net.OpError{Op: "read", Net: "tcp", Err: syscall.ECONNRESET}

// A process is one execution of the program. The world's mutex guards its fields.
type process struct {
	step
	world   *world
	owner   string
	signals chan os.Signal
	abort   context.CancelFunc

	sent        map[string]int // the number of attempts of each call
	matching    int            // the number of calls so far of the kind that the fault targets
	faultedCall *call          // the call at which the fault was injected, or nil
	faultedAt   time.Time      // when the fault first struck
	dead        bool
	monitoring  bool // the deploy has made its changes and is monitoring alarms
	changes     int
	deleted     []*resource
	warnings    []string
	retained    []string    // physical IDs that the process reported as retained
	result      *result.Run // nil if the process was killed
}

// execute runs a command in a new engine.
func (w *world) execute(s step, command func(context.Context, *engine.Engine) *result.Run) *process {
	ctx, abort := context.WithCancel(context.Background())
	defer abort()
	p := &process{step: s, world: w, signals: make(chan os.Signal, 2), abort: abort, sent: map[string]int{}}
	p.owner = fmt.Sprintf("run-%d@simulation", len(w.processes))
	if s.command != "unlock" && s.command != "diff" {
		w.processes = append(w.processes, p)
	}
	w.tracef("$ %s", s)

	window := signals.Open(signals.Options{Actions: true, Signals: p.signals})
	defer window.Close()
	w.mu.Unlock()
	run := command(ctx, engine.New(engine.Config{
		AWS: transport(p.send).config(), Bucket: state.Wanted{Input: bucketName}, Prefix: state.DefaultPrefix,
		Owner: p.owner, Version: "cdkd-action/simulation", Window: window, Observe: p.observe,
	}))
	w.mu.Lock()
	if !p.dead {
		p.result = run
	}
	p.dead = true
	return p
}

func (p *process) observe(ev engine.Event) {
	if strings.HasPrefix(ev.Text, "the changes are live") {
		p.world.mu.Lock()
		p.monitoring = true
		p.world.mu.Unlock()
	}
	if ev.Kind != engine.Warning && ev.Kind != engine.ResourceRetained || p.command == "diff" {
		return
	}
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	switch {
	case p.dead:
	case ev.Kind == engine.ResourceRetained:
		p.retained = append(p.retained, ev.PhysicalID)
	default:
		p.warnings = append(p.warnings, ev.Text)
		p.world.tracef("  warning: %s", ev.Text)
	}
}

type answer struct {
	output any
	err    error
}

// send delivers a call after its simulated latency, even if the caller has given up by then. The
// goroutines of a killed process keep running until its command returns, so send rejects their
// calls.
func (p *process) send(ctx context.Context, c call) (any, error) {
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	w := p.world
	w.mu.Lock()
	if p.dead {
		w.mu.Unlock()
		return c.reject(http.StatusForbidden, "AccessDenied")
	}
	if c.class == change {
		p.changes++
		w.checkLock(p, c)
	}
	answers, latency := make(chan answer, 1), p.latency(c)
	w.after(latency, func() {
		if a := p.arrive(c); a != nil {
			time.AfterFunc(latency, func() { answers <- *a })
		}
	})
	w.mu.Unlock()
	select {
	case a := <-answers:
		return a.output, a.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// latency derives a call's delay from a hash of the call, so that the order in which concurrent
// calls arrive does not depend on the Go scheduler. One call in eight is slow enough to be
// overtaken by several others.
func (p *process) latency(c call) time.Duration {
	name := c.String()
	p.sent[name]++
	h := fnv.New64a()
	fmt.Fprint(h, p.owner, name, p.sent[name])
	random := rand.New(rand.NewPCG(h.Sum64(), uint64(p.world.timing)))
	spread := 20 * time.Millisecond
	if random.IntN(8) == 0 {
		spread *= 12
	}
	least := 5 * time.Millisecond
	if c.class == change {
		least += p.world.changeDelay
	}
	return least + time.Duration(random.Int64N(int64(spread)))
}

// arrive applies a call to the simulated AWS account. If the process's fault targets this call,
// arrive injects the fault. It returns nil if the caller gets no response.
func (p *process) arrive(c call) *answer {
	w, f := p.world, p.fault
	if p.killed() && w.timing%2 == 1 {
		// In half of the simulations (those with an odd timing seed), calls that are in flight when
		// the process is killed never reach AWS.
		return nil
	}
	if p.dead || !f.targets(c) {
		return w.apply(p, c)
	}
	if p.matching++; p.matching <= f.nth || (p.faultedCall != nil && !f.kind.lasts(time.Since(p.faultedAt))) {
		return w.apply(p, c)
	}
	if p.faultedCall == nil {
		p.faultedAt = time.Now()
	}
	p.faultedCall = &c
	if w.pipeline != nil && f.kind.denies() && c.deletesResponse() {
		w.pipeline.undeletable[c.subject] = true
	}
	if w.onDenied != nil && f.kind.denies() {
		w.onDenied(c)
	}
	w.tracef("  FAULT %s at %s", f.kind, c)
	if f.kind.kills() {
		p.kill()
	} else if f.kind.cancels() {
		p.signals <- os.Interrupt
		w.after(signals.KillAfter, p.kill)
	}
	a := &answer{}
	switch f.kind {
	case deny, denyAll:
		a.output, a.err = c.reject(http.StatusForbidden, "AccessDenied")
	case serverError, outage, shortOutage:
		a.output, a.err = c.reject(http.StatusInternalServerError, "InternalError")
	case loseAnswer:
		w.apply(p, c)
		a.err = errConnectionReset
	case cancel, alarmGoesOff:
		return w.apply(p, c)
	case foreignResource:
		w.createForeign()
		return w.apply(p, c)
	case killBefore, cancelBefore:
		return nil
	case killAfter, cancelUnanswered:
		w.apply(p, c)
		return nil
	case killLate, cancelLate:
		delay := lateCall
		if strings.HasPrefix(c.operation, "Create") {
			delay = lateCreate
		}
		w.after(delay, func() { w.apply(p, c) })
		return nil
	default:
		panic("unknown fault " + f.kind)
	}
	return a
}

func (p *process) killed() bool { return p.dead && p.result == nil }

func (p *process) kill() {
	if !p.dead {
		p.dead = true
		p.abort()
		// Some waits in the engine ignore the cancelled context and end only on a signal.
		p.signals <- syscall.SIGTERM
	}
}
