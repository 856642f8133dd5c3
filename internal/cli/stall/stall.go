// Package stall cancels an HTTP request when no data has been sent or received for too long.
//
// A stalled request fails like a lost connection: it may still have taken effect on the server. A
// transfer that makes progress has no time limit.
package stall

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// Limit is how long a request may go without sending or receiving data. Only tests change it.
var Limit = time.Minute

const (
	// invokeFactor multiplies Limit for synchronous Lambda invocations, which send nothing for up
	// to 15 minutes.
	invokeFactor = 17

	// Sockets and proxies buffer the end of an upload, so it can look stalled while it is still
	// being sent. The timeout is therefore extended by the time needed to drain those buffers at
	// slowestRate. They are assumed to hold all bytes uploaded so far, up to maxBuffered.
	maxBuffered = 8 << 20
	slowestRate = 32 << 10 // bytes per second
)

// Transport is an http.RoundTripper that cancels a request that transfers no data for [Limit].
type Transport struct{ Base http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := start(r.Context(), Limit)
	r = r.WithContext(w.ctx)
	if r.Body != nil && r.Body != http.NoBody {
		r.Body = requestBody{r.Body, w}
	}
	response, err := t.Base.RoundTrip(r)
	return response, w.finish(response, err)
}

// Middleware cancels an attempt of an AWS SDK operation that transfers no data for [Limit].
// Wrapping the SDK's HTTP client is not an option, because the SDK supports AWS_CA_BUNDLE only with
// its own client type.
func Middleware(stack *middleware.Stack) error {
	return stack.Deserialize.Add(middleware.DeserializeMiddlewareFunc("CancelStalled", send), middleware.After)
}

func send(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (out middleware.DeserializeOutput, metadata middleware.Metadata, err error) {
	limit := Limit
	if middleware.GetOperationName(ctx) == "Invoke" {
		limit *= invokeFactor
	}
	w := start(ctx, limit)
	if r, ok := in.Request.(*smithyhttp.Request); ok && r.GetStream() != nil {
		if in.Request, err = r.SetStream(requestBody{io.NopCloser(r.GetStream()), w}); err != nil {
			return out, metadata, w.finish(nil, err)
		}
	}
	out, metadata, err = next.HandleDeserialize(w.ctx, in)
	var response *http.Response
	if raw, ok := out.RawResponse.(*smithyhttp.Response); ok {
		response = raw.Response
	}
	return out, metadata, w.finish(response, err)
}

// A stalledError reports that a request was cancelled for inactivity. It is a net.Error timeout,
// because the AWS SDK retries those but does not retry a context cancellation.
type stalledError struct{ limit time.Duration }

func (e *stalledError) Error() string {
	return fmt.Sprintf("the connection was silent for %g seconds", e.limit.Seconds())
}
func (e *stalledError) Timeout() bool   { return true }
func (e *stalledError) Temporary() bool { return true }

// A watchdog cancels the context of one HTTP request when its inactivity timer expires.
type watchdog struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	limit  time.Duration
	timer  *time.Timer

	mu       sync.Mutex
	sent     int
	answered bool
}

func start(ctx context.Context, limit time.Duration) *watchdog {
	w := &watchdog{limit: limit}
	w.ctx, w.cancel = context.WithCancelCause(ctx)
	w.timer = time.AfterFunc(limit, func() { w.cancel(&stalledError{limit}) })
	return w
}

// finish stops the timer once the response headers or an error have arrived. On success, it wraps
// the response body so that each read is timed too.
func (w *watchdog) finish(response *http.Response, err error) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answered = true
	w.timer.Stop()
	if err != nil || response == nil {
		w.cancel(nil)
		return w.explain(err)
	}
	response.Body = responseBody{response.Body, w}
	return nil
}

// explain returns a [stalledError] in place of err if the watchdog cancelled the request.
func (w *watchdog) explain(err error) error {
	if stalled, ok := errors.AsType[*stalledError](context.Cause(w.ctx)); ok && err != nil && err != io.EOF {
		return stalled
	}
	return err
}

type requestBody struct {
	io.ReadCloser
	*watchdog
}

func (b requestBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sent = min(b.sent+n, maxBuffered)
	if !b.answered {
		b.timer.Reset(b.limit + time.Duration(b.sent/slowestRate)*time.Second)
	}
	return n, err
}

// A responseBody runs the inactivity timer only during Read, so that a caller's pause between reads
// does not count as a stall.
type responseBody struct {
	io.ReadCloser
	*watchdog
}

func (b responseBody) Read(p []byte) (int, error) {
	b.timer.Reset(b.limit)
	defer b.timer.Stop()
	n, err := b.ReadCloser.Read(p)
	return n, b.explain(err)
}

func (b responseBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}
