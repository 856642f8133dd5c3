package sim

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

type callClass string

const (
	read   callClass = "read"
	write  callClass = "write"  // a write to the state bucket
	change callClass = "change" // a change to a resource
)

// A call is one attempt of an SDK operation.
type call struct {
	service, operation string
	subject            string // the key, name or ID in the input
	class              callClass
	input              any // the SDK's input struct
	apply              func(*cloud) (any, error)
	reject             func(status int, code string) (any, error)
}

// String leaves out random IDs, so that it is the same in every replay.
func (c call) String() string {
	subject := c.subject
	if strings.Contains(subject, "/deployments/") || strings.HasPrefix(subject, "custom-resource") {
		subject = subject[:strings.LastIndex(subject, "/")+1]
	}
	return strings.TrimSpace(c.operation + " " + subject)
}

// payload returns the event that the call sends to a function, or nil.
func (c call) payload() []byte {
	if in, ok := c.input.(*lambda.InvokeInput); ok {
		return in.Payload
	}
	return nil
}

func (c call) bucket() string {
	if f := reflect.ValueOf(c.input).Elem().FieldByName("Bucket"); f.IsValid() && !f.IsNil() {
		return f.Elem().String()
	}
	return bucketName
}

func newCall(ctx context.Context, input any) call {
	c := call{service: middleware.GetServiceID(ctx), operation: middleware.GetOperationName(ctx), class: change, input: input}
	if slices.ContainsFunc([]string{"Get", "List", "Describe", "Head"}, func(verb string) bool { return strings.HasPrefix(c.operation, verb) }) {
		c.class = read
	} else if c.service == s3.ServiceID {
		c.class = write
	}
	for _, name := range []string{"Key", "Prefix", "Name", "QueueName", "QueueUrl", "StreamName", "ResourceId", "SubnetId", "CidrBlock", "VpcId"} {
		if f := reflect.ValueOf(input).Elem().FieldByName(name); f.Kind() == reflect.Pointer && !f.IsNil() {
			c.subject = f.Elem().String()
			break
		}
	}
	return c
}

// A transport takes the place of the network. It opens no connection.
type transport func(context.Context, call) (any, error)

func (send transport) config() aws.Config {
	return aws.Config{
		Region:       region,
		BaseEndpoint: new("http://aws.invalid"),
		Credentials:  credentials.NewStaticCredentialsProvider("AKIDSIMULATION", "simulation", ""),
		HTTPClient:   send,
		APIOptions:   []func(*middleware.Stack) error{send.intercept},
		Retryer: func() aws.Retryer {
			return retry.NewStandard(func(o *retry.StandardOptions) {
				o.Backoff = retry.BackoffDelayerFunc(func(int, error) (time.Duration, error) { return 300 * time.Millisecond, nil })
			})
		},
	}
}

type callKey struct{}

// growStack enlarges the goroutine's stack in one step. Without it, the runtime would grow and copy
// the stack several times per call as the SDK's middleware nests.
//
//go:noinline
func growStack(i int) byte {
	var frame [32 << 10]byte
	return frame[i]
}

// intercept routes an SDK call to the simulation. It removes signing and endpoint resolution, which
// would take most of the CPU time, and keeps input validation, retries and the engine's own
// middleware. S3 and Cloud Control calls are serialized and go to [transport.Do]. Calls to other
// services go to the fakes as Go values.
func (send transport) intercept(stack *middleware.Stack) error {
	growStack(0)
	return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("Simulation",
		func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
			// A call without retry middleware only presigns a URL and sends nothing.
			if _, sent := stack.Finalize.Get("Retry"); !sent {
				return next.HandleInitialize(ctx, in)
			}
			c := newCall(ctx, in.Parameters)
			stack.Build.Clear()
			for _, id := range stack.Finalize.List() {
				if id != "Retry" && id != "ObserveEffect" && !strings.HasPrefix(id, "AWSChecksum") {
					stack.Finalize.Remove(id)
				}
			}
			if c.service == s3.ServiceID || c.service == cloudcontrol.ServiceID {
				return next.HandleInitialize(context.WithValue(ctx, callKey{}, c), in)
			}
			c.apply = func(account *cloud) (any, error) { return account.serve(in.Parameters) }
			c.reject = func(status int, code string) (any, error) { return nil, apiError(status, code, "injected fault") }
			stack.Serialize.Clear()
			stack.Deserialize.Clear()
			stack.Deserialize.Add(middleware.DeserializeMiddlewareFunc("Fake",
				func(ctx context.Context, _ middleware.DeserializeInput, _ middleware.DeserializeHandler) (out middleware.DeserializeOutput, _ middleware.Metadata, err error) {
					switch out.Result, err = send(ctx, c); {
					case err == errConnectionReset:
						err = &smithyhttp.RequestSendError{Err: err}
					case err != nil && err == ctx.Err():
						err = &aws.RequestCanceledError{Err: err}
					}
					return out, middleware.Metadata{}, err
				}), middleware.After)
			return next.HandleInitialize(ctx, in)
		}), middleware.After)
}

const authorization = "Credential=AKIDSIMULATION/20000101/" + region + "/s3/aws4_request"

// Do sends a request to the sandbox's S3 or Cloud Control handler.
func (send transport) Do(r *http.Request) (*http.Response, error) {
	c := r.Context().Value(callKey{}).(call)
	var body bytes.Buffer
	if r.Body != nil {
		if _, err := body.ReadFrom(r.Body); err != nil {
			return nil, err
		}
	}
	received := r.Clone(context.Background())
	received.Host, received.Body, received.ContentLength = c.bucket()+".localhost", io.NopCloser(&body), int64(body.Len())
	received.Header.Set("Authorization", authorization)
	w := httptest.NewRecorder()
	c.apply = func(account *cloud) (any, error) {
		if c.service == s3.ServiceID {
			account.s3.ServeHTTP(w, received)
		} else {
			account.control.ServeHTTP(w, received)
			account.syncCloudControl()
		}
		return w.Result(), nil
	}
	c.reject = func(status int, code string) (any, error) {
		if w.WriteHeader(status); c.service == s3.ServiceID {
			fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
		} else {
			w.Write(toJSON(object{"__type": code}))
		}
		return w.Result(), nil
	}
	out, err := send(r.Context(), c)
	if err != nil {
		return nil, err
	}
	return out.(*http.Response), nil
}
