package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/routine"
)

// Retrying returns a provider that retries p's creates, updates and deletes according to the
// policies. Reads are passed through. If a create fails after the resource exists, the retry runs
// only the remaining steps. If the outcome of a create is unknown, the provider searches for the
// resource before retrying.
//
// Custom resources and nested stacks are never wrapped, because a failed request may already have
// run user code.
func Retrying(p Provider, policies Policies) Provider { return &retrying{p, policies} }

// Policies configures Retrying.
type Policies struct {
	Create, Update, Delete retry.Policy
	// Stop, if set, replaces Request.Draining as the channel that cancels retry delays. It does not
	// affect other waits.
	Stop <-chan struct{}
	// Throttled, if set, is called with the resource type for each throttled attempt.
	Throttled func(typ string)
	// NewDependency, when set, reports whether a resource depends on another resource that this run
	// created. See [retry.Policy] for the effect.
	NewDependency func(logicalID string) bool
	// NewRole, when set, reports whether this run created or changed a role or policy that a resource depends on.
	NewRole func(logicalID string) bool
	// RoleWritten, when set, is [retry.Policy.RoleWritten] for a resource. hasRole reports whether the resource
	// depends on a role or policy at all.
	RoleWritten func(logicalID string, indirect bool) (at time.Time, hasRole bool)
	// Crowded reports whether many operations are in flight. Retrying and GaveUp receive log lines
	// about the retries. All three are passed to [retry.Task].
	Crowded          func() bool
	Retrying, GaveUp func(line string)
}

type retrying struct {
	p Provider
	Policies
}

// Optional interfaces that the SDK driver implements to recover partly failed creates.
type (
	resumer interface {
		Resume(ctx context.Context, r *Request, made Created) (Created, error)
	}
	finder interface {
		Find(ctx context.Context, r *Request) (physicalID string, err error)
		Resource() Resource
	}
)

// A Wrapper is a provider that passes its operations on to another.
type Wrapper interface{ Unwrap() Provider }

var (
	_ resumer = (*Driver)(nil)
	_ finder  = (*Driver)(nil)
)

func (w *retrying) task(r *Request) retry.Task {
	stop := w.Stop
	if stop == nil {
		stop = r.Draining
	}
	var mu sync.Mutex // guards beat, because an operation's calls may be concurrent
	var beat Heartbeat
	retrying := func(line string) {
		if w.Retrying != nil {
			w.Retrying(line)
		}
		status := strings.TrimPrefix(line, r.LogicalID+": ")
		mu.Lock()
		if !beat.due() {
			line = ""
		}
		mu.Unlock()
		r.waiting(status, line)
	}
	t := retry.Task{Name: r.LogicalID, Draining: stop, Crowded: w.Crowded, Retrying: retrying, GaveUp: w.GaveUp}
	if w.Throttled != nil {
		t.Throttled = func() { w.Throttled(r.Type) }
	}
	return t
}

// inSteps returns a context in which individual API calls are retried, for example when they are
// throttled. [Retrying] normally provides such a context, but a Driver can also be called directly.
func inSteps(ctx context.Context, r *Request) context.Context {
	return retry.WithDefaultTask(r.logged(ctx), retry.Task{Name: r.LogicalID, Draining: r.Draining})
}

func (w *retrying) do(ctx context.Context, p retry.Policy, r *Request, op func(context.Context) error) error {
	p.Caller = cmp.Or(p.Caller, r.Session.CallerARN())
	if w.NewDependency != nil {
		p.NewDependency = func() bool { return w.NewDependency(r.LogicalID) }
	}
	if w.NewRole != nil {
		// r.Resent means that an earlier run already sent this create with the same idempotency
		// token. AWS may then replay the earlier run's failed attempts, and this run must retry
		// past each of them to reach the earlier run's final result. Those attempts may have failed
		// because the resource's IAM role was new at the time, so retry role errors as if the role
		// were still new.
		p.NewRole = func() bool { return r.Resent || w.NewRole(r.LogicalID) }
	}
	t := w.task(r)
	ctx = retry.WithClassifier(ctx, p.Classifier)
	return retry.Do(retry.InSteps(ctx, t), p, t, op)
}

// roleWritten returns [retry.Policy.RoleWritten] for a request. repeatable reports whether the last attempt
// may be repeated on a guess.
func (w *retrying) roleWritten(r *Request, repeatable func() bool) func(indirect bool) time.Time {
	began := time.Now()
	return func(indirect bool) time.Time {
		if w.RoleWritten == nil || !repeatable() {
			return time.Time{}
		}
		at, hasRole := w.RoleWritten(r.LogicalID, indirect)
		if r.Resent && hasRole { // as for NewRole
			return began
		}
		return at
	}
}

func (w *retrying) Create(ctx context.Context, r *Request) (made Created, err error) {
	var partial *PartialError
	var last error
	policy := w.Policies.Create
	policy.RoleWritten = w.roleWritten(r, func() bool { return partial == nil || !partial.inCreate })
	err = w.do(ctx, policy, r, func(ctx context.Context) error {
		if partial == nil && Ambiguous(last) {
			if id, err := w.find(ctx, r); err != nil {
				return fmt.Errorf("%w; not retried because the result of the request could not be checked: %v", last, err)
			} else if id != "" {
				partial = &PartialError{Made: Created{PhysicalID: id}, Err: last}
			}
		}
		made, last = w.create(ctx, r, partial)
		if p := (*PartialError)(nil); errors.As(last, &p) {
			partial = p
		}
		return last
	})
	// The retries are over, but the last attempt has an unknown outcome, so the resource may exist.
	// If it can be found, finish creating it.
	if err != nil && partial == nil && ctx.Err() == nil && Ambiguous(err) {
		if id, _ := w.find(ctx, r); id != "" {
			return w.create(ctx, r, &PartialError{Made: Created{PhysicalID: id}, Err: err})
		}
	}
	return made, err
}

func (w *retrying) create(ctx context.Context, r *Request, partial *PartialError) (Created, error) {
	if resume, ok := w.p.(resumer); ok && partial != nil {
		return resume.Resume(ctx, r, partial.Made)
	}
	return w.p.Create(ctx, r)
}

// find searches for the resource that a create with an unknown outcome may have produced, and
// returns its physical ID or "".
func (w *retrying) find(ctx context.Context, r *Request) (string, error) {
	f, ok := w.p.(finder)
	if !ok || f.Resource().Idempotent {
		return "", nil
	}
	id, err := f.Find(ctx, r)
	if errors.Is(err, ErrUntagged) || errors.Is(err, ErrNotFound) {
		// The search found nothing, or needs an ownership tag that the request lacks. Let the
		// create be retried, and rely on AWS to report a conflict if the resource exists.
		return "", nil
	}
	return id, err
}

func (w *retrying) Update(ctx context.Context, r *Request) (out Updated, err error) {
	effect, observed := ctx.Value(effectKey{}).(*Effect)
	if !observed {
		effect = new(Effect)
		ctx = Observing(ctx, effect)
	}
	var last error
	policy := w.Policies.Update
	policy.Updating = true
	policy.RoleWritten = w.roleWritten(r, func() bool { return !effect.Had() && !errors.As(last, new(*UnsupportedUpdateError)) })
	err = w.do(ctx, policy, r, func(ctx context.Context) error {
		out, last = w.p.Update(ctx, r)
		// A retry repeats the calls with which an SDK provider has already changed the resource.
		partlyApplied := isSDK(w.p) && effect.Had()
		if partlyApplied || Ambiguous(last) {
			again := *r
			again.Unsure = true
			r = &again
		}
		return last
	})
	return out, err
}

func isSDK(p Provider) bool {
	if wrapper, ok := p.(Wrapper); ok {
		return isSDK(wrapper.Unwrap())
	}
	_, ok := p.(finder)
	return ok
}

func (w *retrying) Delete(ctx context.Context, r *Request) (out Deleted, err error) {
	err = w.do(ctx, w.Policies.Delete, r, func(ctx context.Context) error {
		var err error
		out, err = w.p.Delete(ctx, r)
		return err
	})
	return out, err
}

func (w *retrying) Read(ctx context.Context, r *Request) (*value.Object, error) {
	return w.p.Read(ctx, r)
}

// Ambiguous reports whether a failed call may still have taken effect, because the response was
// missing, inconclusive or unreadable.
func Ambiguous(err error) bool {
	if err == nil {
		return false
	}
	if early, ok := errors.AsType[interface {
		error
		NothingSent() bool
	}](err); ok && early.NothingSent() {
		return false
	}
	if _, ok := errors.AsType[*routine.PanicError](err); ok {
		return true
	}
	if status, ok := errors.AsType[interface {
		error
		HTTPStatusCode() int
	}](err); ok {
		// The status is 0 if no response arrived. An error with a 2xx status means that the
		// response body was cut off.
		code := status.HTTPStatusCode()
		return code < 300 || code == 408 || code >= 500
	}
	if _, ok := errors.AsType[net.Error](err); ok {
		return true
	}
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) || errors.Is(err, ErrUnfinished)
}
