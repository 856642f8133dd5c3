package cloudcontrol

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

// How long polling tolerates a Cloud Control outage.
const (
	outageAllowance     = 2 * time.Minute
	protectionAllowance = 10 * time.Second
	// How long a cancelled operation is waited for.
	cancelAllowance = 2 * time.Minute
)

// Delays between status reads. The first are short, because most handlers finish within seconds.
// Later ones grow by 50%, up to ten seconds.
var waits = []time.Duration{
	250 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond,
	1500 * time.Millisecond, 2250 * time.Millisecond, 3375 * time.Millisecond,
	5063 * time.Millisecond, 7595 * time.Millisecond, 10 * time.Second,
}

var outageWaits = retry.Schedule{First: 2 * time.Second, Cap: 10 * time.Second}

const defaultLimit = 15 * time.Minute

// Limit returns how long an operation of a type may take when the caller sets
// no deadline.
func Limit(typeName string, op types.Operation) time.Duration {
	t := catalog.Of(typeName).Timeouts
	switch op {
	case types.OperationCreate:
		return cmp.Or(t.Create, defaultLimit)
	case types.OperationDelete:
		return cmp.Or(t.Delete, defaultLimit)
	}
	return cmp.Or(t.Update, defaultLimit)
}

// Slow reports whether a type is known to take longer than others.
func Slow(typeName string) bool { return catalog.Of(typeName).Timeouts != catalog.Timeouts{} }

// resumeLimit returns the timeout for a Cloud Control operation that an earlier run started.
func (p *Provider) resumeLimit(typeName string, op types.Operation) time.Duration {
	if p.Timeout == nil {
		return Limit(typeName, op)
	}
	return max(p.Timeout(typeName), Limit(typeName, op))
}

// follow polls an operation that Cloud Control has accepted until it ends. If ctx has no deadline,
// follow cancels the operation after the type's [Limit]. If ctx has one, follow polls until then
// and returns an *OpenError without cancelling. The caller must then keep track of the operation,
// because cancelling a request does not stop the underlying service. allowance is how long polls may keep failing.
func (p *Provider) follow(ctx context.Context, r *provider.Request, accepted *types.ProgressEvent, clientToken string, allowance time.Duration) (*types.ProgressEvent, error) {
	if accepted == nil || aws.ToString(accepted.RequestToken) == "" {
		return nil, fmt.Errorf("%s (%s): Cloud Control accepted the operation without a request token", r.LogicalID, r.Type)
	}
	limit := Limit(r.Type, accepted.Operation)
	if _, ok := ctx.Deadline(); ok {
		limit = math.MaxInt64
	}
	event, err := p.poll(ctx, r, accepted, clientToken, limit, allowance, closed(r.Draining))
	if timeout, ok := errors.AsType[*TimeoutError](err); ok {
		p.cancel(ctx, r, timeout)
	}
	return event, err
}

// Settle determines the outcome of an operation that an earlier run started at the time since, by
// polling its request token. It waits for the rest of the type's timeout, but at least two minutes,
// and then cancels the operation. It polls at least once, even if the run is shutting down.
//
// It returns the same result as Create, or a *FailedError. It does not delete the resource of a
// failed create, because the identifier may belong to someone else's resource by now.
func (p *Provider) Settle(ctx context.Context, r *provider.Request, requestToken string, op types.Operation, since time.Time) (provider.Created, error) {
	limit := max(2*time.Minute, p.resumeLimit(r.Type, op)-time.Since(since))
	event, err := p.poll(ctx, r, &types.ProgressEvent{
		RequestToken: &requestToken, Operation: op, OperationStatus: types.OperationStatusInProgress, Identifier: optional(r.PhysicalID),
	}, "", limit, outageAllowance, false)
	if timeout, ok := errors.AsType[*TimeoutError](err); ok {
		p.cancel(ctx, r, timeout)
		event, err = p.awaitCancelled(ctx, r, timeout)
	}
	if err != nil {
		return provider.Created{}, translateNotFound(r, err)
	}
	made := provider.Created{PhysicalID: aws.ToString(event.Identifier)}
	if op == types.OperationUpdate {
		made.PhysicalID = r.PhysicalID // keep the ID format used in state
	}
	if op != types.OperationDelete && made.PhysicalID != "" {
		typ, _ := schema.Lookup(r.Type)
		made.Attributes, made.OwnerTag = p.readAttributes(ctx, r, typ, made.PhysicalID, attributes(typ, model(event), made.PhysicalID, r))
	}
	return made, nil
}

// awaitCancelled returns the outcome of an operation that was cancelled after a timeout. It may
// still have succeeded.
func (p *Provider) awaitCancelled(ctx context.Context, r *provider.Request, timeout *TimeoutError) (*types.ProgressEvent, error) {
	event, err := p.poll(ctx, r, &types.ProgressEvent{
		RequestToken: &timeout.RequestToken, Operation: timeout.Operation, OperationStatus: types.OperationStatusCancelInProgress, Identifier: optional(timeout.Identifier),
	}, "", cancelAllowance, outageAllowance, false)
	if errors.As(err, new(*TimeoutError)) {
		err = timeout
	}
	return event, err
}

// Cancel requests the cancellation of an operation. Use Settle to get the outcome.
func (p *Provider) Cancel(ctx context.Context, r *provider.Request, requestToken string) error {
	_, err := client(r).CancelResourceRequest(ctx, &cloudcontrol.CancelResourceRequestInput{RequestToken: &requestToken})
	if err != nil {
		return fmt.Errorf("cancel the operation on %s (%s): %w", r.LogicalID, r.Type, err)
	}
	return nil
}

func (p *Provider) poll(ctx context.Context, r *provider.Request, event *types.ProgressEvent, clientToken string, limit, allowance time.Duration, ending bool) (*types.ProgressEvent, error) {
	start := time.Now()
	token := event.RequestToken
	out := outage{allowed: allowance}
	warned := false
	beat := provider.Heartbeat{Of: fmt.Sprintf("%s (%s)", r.LogicalID, r.Type), What: "waiting for its " + verb(event)}
	for n := 0; ; {
		switch event.OperationStatus {
		case types.OperationStatusSuccess:
			return event, nil
		case types.OperationStatusFailed:
			return nil, failure(r, event)
		case types.OperationStatusCancelComplete:
			return nil, &CancelledError{LogicalID: r.LogicalID, Type: r.Type, Identifier: aws.ToString(event.Identifier)}
		case types.OperationStatusPending, types.OperationStatusInProgress, types.OperationStatusCancelInProgress:
		default:
			if !warned {
				warned = true
				notice(r, fmt.Sprintf("%s (%s): Cloud Control reports unknown status %q; waiting", r.LogicalID, r.Type, event.OperationStatus))
			}
		}
		wait := time.Duration(0) // the first status is read at once
		if n > 0 {
			wait = waits[min(n-1, len(waits)-1)]
			if at := event.RetryAfter; at != nil {
				wait = max(wait, time.Until(*at))
			}
		}
		n++
		beat.Tell(r, progressOf(event))
		if out.failures > 0 {
			wait = outageWaits.Delay(out.failures - 1)
		}
		if left := limit - time.Since(start); left <= 0 {
			return nil, &TimeoutError{LogicalID: r.LogicalID, Type: r.Type, Operation: event.Operation,
				RequestToken: aws.ToString(token), Identifier: aws.ToString(event.Identifier), After: limit, Status: aws.ToString(event.StatusMessage)}
		} else if wait > 0 {
			if err := provider.Sleep(ctx, r.Draining, min(wait, left)); err != nil {
				return nil, p.openError(r, event, clientToken, err)
			}
		} else if ending || (n > 1 && closed(r.Draining)) {
			return nil, p.openError(r, event, clientToken, provider.ErrDraining)
		}
		next, err := client(r).GetResourceRequestStatus(ctx, &cloudcontrol.GetResourceRequestStatusInput{RequestToken: token})
		switch {
		case err == nil && next.ProgressEvent == nil:
			return nil, p.openError(r, event, clientToken, errors.New("the response has no status"))
		case err == nil:
			out.failures = 0
			event = mergeProgress(event, next.ProgressEvent)
		case ctx.Err() != nil:
			return nil, p.openError(r, event, clientToken, err)
		case provider.HasCode(err, "RequestTokenNotFoundException"):
			return p.byIdentifier(ctx, r, event, err)
		case !out.absorb(err):
			// The operation continues even if polling fails, for example because the credentials
			// expired.
			return nil, p.openError(r, event, clientToken, fmt.Errorf("poll the request: %w", err))
		}
	}
}

func progressOf(event *types.ProgressEvent) string {
	if message := aws.ToString(event.StatusMessage); message != "" {
		return string(event.OperationStatus) + ": " + message
	}
	return string(event.OperationStatus)
}

// mergeProgress returns the newest progress event (next), with omitted fields copied from the
// previous event (last). The identifier is not copied into a FAILED event, because there its
// absence means that nothing was created.
func mergeProgress(last, next *types.ProgressEvent) *types.ProgressEvent {
	if next.Identifier == nil && next.OperationStatus != types.OperationStatusFailed {
		next.Identifier = last.Identifier
	}
	if next.Operation == "" {
		next.Operation = last.Operation
	}
	if next.RequestToken == nil {
		next.RequestToken = last.RequestToken
	}
	return next
}

// byIdentifier determines the outcome of an operation whose request token has expired. A create
// succeeded if the resource has its ownership tag, and a delete if the resource is gone. An
// update's outcome stays unknown.
func (p *Provider) byIdentifier(ctx context.Context, r *provider.Request, event *types.ProgressEvent, pollErr error) (*types.ProgressEvent, error) {
	if aws.ToString(event.Identifier) == "" {
		return nil, retry.Terminal(fmt.Errorf("poll the %s of %s (%s): %w", verb(event), r.LogicalID, r.Type, pollErr))
	}
	switch owner, err := p.Owner(ctx, r, *event.Identifier); {
	case event.Operation == types.OperationCreate && owner != "" && owner == r.OwnerTag,
		event.Operation == types.OperationDelete && errors.Is(err, provider.ErrNotFound):
		return event, nil
	case err != nil && !errors.Is(err, provider.ErrNotFound):
		pollErr = errors.Join(pollErr, err)
	}
	return nil, retry.Terminal(fmt.Errorf("poll the %s of %s (%s): %w", verb(event), r.LogicalID, r.Type, pollErr))
}

// cancel cancels an operation that timed out.
func (p *Provider) cancel(ctx context.Context, r *provider.Request, timeout *TimeoutError) {
	if err := p.Cancel(ctx, r, timeout.RequestToken); err != nil {
		notice(r, err.Error())
	}
}

func (p *Provider) openError(r *provider.Request, event *types.ProgressEvent, clientToken string, err error) error {
	return &OpenError{LogicalID: r.LogicalID, Type: r.Type, Operation: event.Operation,
		RequestToken: aws.ToString(event.RequestToken), ClientToken: clientToken, Identifier: aws.ToString(event.Identifier), Err: err}
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// An outage tracks consecutive failures to read an operation's status.
type outage struct {
	allowed  time.Duration
	since    time.Time
	failures int
}

// absorb records a failed read and reports whether to retry.
func (o *outage) absorb(err error) bool {
	if !provider.Outage(err) && !errors.Is(err, context.DeadlineExceeded) {
		return false
	}
	if o.failures == 0 {
		o.since = time.Now()
	}
	o.failures++
	return time.Since(o.since) < o.allowed
}
