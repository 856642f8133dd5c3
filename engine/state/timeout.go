package state

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
)

// Timeouts for one attempt of a request, after which it is retried on another connection. State
// objects are small, and S3 normally responds in well under a second.
const (
	attemptTimeout  = 5 * time.Second
	drainingTimeout = 1500 * time.Millisecond // replaces attemptTimeout once the run is cancelled
	timeoutStep     = time.Second             // added to drainingTimeout each time it expires, in case S3 is just slow

	minBytesPerSecond = 256 << 10 // the assumed upload rate, which extends the timeout for a large body
)

// A timeoutClient is an HTTP client with a timeout per attempt, so that a stalled connection
// neither loses a save nor uses up a cancelled run's time.
type timeoutClient struct {
	client   aws.HTTPClient
	draining <-chan struct{} // closed when the run is cancelled; may be nil
	timeouts *atomic.Int64   // the number of timeouts since the run was cancelled
}

// withAttemptTimeouts adds per-attempt timeouts to cfg.
func withAttemptTimeouts(cfg aws.Config, draining <-chan struct{}) aws.Config {
	client := cfg.HTTPClient
	if client == nil {
		client = awshttp.NewBuildableClient()
	}
	cfg.HTTPClient = timeoutClient{client, draining, new(atomic.Int64)}
	return cfg
}

// An unansweredError means that an attempt timed out. It is not a context error, so the SDK retries
// the request.
type unansweredError struct{ after time.Duration }

func (e *unansweredError) Error() string {
	return fmt.Sprintf("no response within %s", e.after.Round(100*time.Millisecond))
}

// Timeout marks the error as a timeout: the request may have taken effect.
func (e *unansweredError) Timeout() bool { return true }

// TimedOut reports whether a request timed out without a response, so that it may still take
// effect.
func TimedOut(err error) bool {
	return is[*unansweredError](err) || errors.Is(err, context.DeadlineExceeded)
}

func (p timeoutClient) Do(r *http.Request) (*http.Response, error) {
	start := time.Now()
	ctx, cancel := context.WithCancelCause(r.Context())
	answered := make(chan struct{})
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		p.watch(ctx, max(r.ContentLength, 0), answered, func() { cancel(&unansweredError{time.Since(start)}) })
	}()
	response, err := p.client.Do(r.WithContext(ctx))
	close(answered)
	<-watched
	if err != nil {
		defer cancel(nil)
		if late, ok := errors.AsType[*unansweredError](context.Cause(ctx)); ok && r.Context().Err() == nil {
			return nil, late
		}
		return nil, err
	}
	response.Body = &cancelOnClose{response.Body, func() { cancel(nil) }}
	return response, nil
}

// watch calls giveUp if the response to an S3 request does not arrive in time.
func (p timeoutClient) watch(ctx context.Context, length int64, answered <-chan struct{}, giveUp func()) {
	sending := time.Duration(length) * time.Second / minBytesPerSecond
	end := time.Now().Add(attemptTimeout + sending)
	limit := time.NewTimer(time.Until(end))
	defer limit.Stop()
	draining, earlierTimeouts := p.draining, int64(-1)
	for {
		select {
		case <-answered:
			return
		case <-ctx.Done():
			return
		case <-draining:
			draining, earlierTimeouts = nil, p.timeouts.Load()
			limit.Reset(min(time.Until(end), drainingTimeout+time.Duration(earlierTimeouts)*timeoutStep+sending))
		case <-limit.C:
			// Requests that time out together lengthen later timeouts by only one step.
			p.timeouts.CompareAndSwap(earlierTimeouts, earlierTimeouts+1)
			giveUp()
			return
		}
	}
}

// cancelOnClose cancels a request's context when the response body is closed.
type cancelOnClose struct {
	io.ReadCloser
	done func()
}

func (b *cancelOnClose) Close() error {
	defer b.done()
	return b.ReadCloser.Close()
}
