package plancheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/requestlog"
)

// A Recorder records the deploys of one engine. It implements testhook.Watcher.
type Recorder struct {
	finished func(*Deploy)

	mu      sync.Mutex // guards calls, their fields, and deploys
	calls   []*Call
	deploys int // in progress
}

// NewRecorder returns a Recorder that passes each deploy to finished, except for dry runs.
func NewRecorder(finished func(*Deploy)) *Recorder { return &Recorder{finished: finished} }

// Deploying starts the recording of a deploy.
func (r *Recorder) Deploying(assembly string) (finished func(*result.Run)) {
	templates := readTemplates(assembly)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deploys++
	first := len(r.calls)
	return func(run *result.Run) {
		d := &Deploy{Calls: r.stop(first)}
		if run == nil || run.DryRun {
			return
		}
		for _, s := range run.Stacks {
			command := run.Command == "rollback"
			if command || s.RolledBack || s.RollbackIncomplete {
				d.RollsBack = run.Outcome != result.Cancelled
			}
			if !command {
				d.addStack(s, templates)
			}
		}
		r.finished(d)
	}
}

// stop ends a deploy. It returns copies of the calls, because reads may continue in the background.
func (r *Recorder) stop(first int) (calls []*Call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.calls[first:] {
		calls = append(calls, new(*c))
	}
	r.deploys--
	if r.deploys == 0 {
		r.calls = nil
	}
	return calls
}

func (d *Deploy) addStack(s *result.Stack, templates map[string]*value.Object) {
	var add func(p *plan.Plan) *Stack
	add = func(p *plan.Plan) *Stack {
		stack := &Stack{
			Account: s.Account, Region: s.Region, Name: p.Stack, Succeeded: s.Outcome.ExitCode() == 0,
			Template: templates[s.DisplayName+strings.TrimPrefix(p.Stack, s.Name)],
		}
		for _, c := range p.AllChanges() {
			change := Change{LogicalID: c.LogicalID, Action: c.Action}
			for _, property := range c.Properties {
				change.Properties = append(change.Properties, property.Path)
			}
			stack.Changes = append(stack.Changes, change)
		}
		d.Stacks = append(d.Stacks, stack)
		for _, child := range p.Children {
			add(child)
		}
		return stack
	}
	p := s.Plan
	if p == nil {
		p = &plan.Plan{Stack: s.Name}
	}
	top := add(p)
	top.Outputs, top.Warnings = s.Outputs, s.Warnings
}

// Watch records the calls that are made with a configuration.
func (r *Recorder) Watch(account string, config *aws.Config) {
	record := func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
		c := r.begin(ctx, account, in.Parameters)
		out, metadata, err := next.HandleInitialize(ctx, in)
		if c != nil {
			r.end(c, out.Result, err)
		}
		return out, metadata, err
	}
	// The outermost middleware also sees the results that a test's own middleware supplies.
	outermost := middleware.InitializeMiddlewareFunc(fmt.Sprintf("PlanCheck %p", r), record)
	config.APIOptions = append(slices.Clip(config.APIOptions), func(stack *middleware.Stack) error {
		return stack.Initialize.Add(outermost, middleware.Before)
	})
}

// begin records a call's input. It returns nil if no deploy is in progress.
func (r *Recorder) begin(ctx context.Context, account string, input any) *Call {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.deploys == 0 {
		return nil
	}
	typ := reflect.TypeOf(input).Elem()
	c := &Call{
		Account: account, Service: path.Base(typ.PkgPath()), Operation: strings.TrimSuffix(typ.Name(), "Input"),
		Input: membersOf(input),
	}
	c.Stack, c.LogicalID = requestlog.Resource(ctx)
	if put, ok := input.(*s3.PutObjectInput); ok && c.isJSONObject() {
		if body, ok := put.Body.(io.ReaderAt); ok {
			text, _ := io.ReadAll(io.NewSectionReader(body, 0, math.MaxInt64)) // the SDK reports a failed read
			c.Body = string(text)
		}
	}
	r.calls = append(r.calls, c)
	return c
}

func (r *Recorder) end(c *Call, output any, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.Output, c.Failed, c.Rejected = membersOf(output), err != nil, isRejection(err)
	if got, ok := output.(*s3.GetObjectOutput); ok && err == nil && c.isJSONObject() {
		got.Body = &recordedBody{ReadCloser: got.Body, recorder: r, call: c}
	}
}

func isRejection(err error) bool {
	if err != nil && strings.Contains(err.Error(), "TimeToLive is already ") {
		return false // DynamoDB confirms that the table has what was sent
	}
	if response, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && response.HTTPStatusCode()/100 != 4 {
		return false
	}
	_, answered := errors.AsType[smithy.APIError](err)
	return answered
}

func (c *Call) isJSONObject() bool { return strings.HasSuffix(c.Input.String("Key"), ".json") }

// A recordedBody copies a response to its call as the engine reads it.
type recordedBody struct {
	io.ReadCloser
	recorder *Recorder
	call     *Call
	text     strings.Builder
}

func (b *recordedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.text.Write(p[:n])
	b.recorder.mu.Lock()
	defer b.recorder.mu.Unlock()
	b.call.Body = b.text.String()
	return n, err
}
