package sandbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
)

// A Handler is a Lambda function written in Go. The payload is encoded as JSON; an error is
// reported as a thrown exception.
type Handler func(ctx context.Context, event map[string]any) (payload any, err error)

type handler struct {
	pattern string
	run     Handler
}

// Handle registers a handler for functions whose names match a path.Match pattern. The latest
// matching handler wins.
//
// A function without a handler runs its own code if Options.RunCode is set. Otherwise it returns
// null, after reporting success for a custom resource request.
func (s *Sandbox) Handle(pattern string, run Handler) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handlers = append([]handler{{pattern, run}}, s.handlers...)
}

func (s *Sandbox) handlerOf(name string) Handler {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.handlers {
		if ok, err := path.Match(h.pattern, name); ok && err == nil {
			return h.run
		}
	}
	return nil
}

// lambda serves Invoke, and forwards other Lambda calls to the upstream emulator. It keeps a copy
// of each function's code, so that Invoke can run it.
func (s *Sandbox) lambda(w http.ResponseWriter, c *call) {
	switch c.Action {
	case "Invoke", "InvokeAsync":
		s.invoke(w, c)
		return
	case "CreateFunction", "UpdateFunctionCode", "PublishLayerVersion":
		if err := s.checkAndMirrorCode(c); err != nil {
			refuse(w, c, http.StatusBadRequest, "InvalidParameterValueException", err.Error())
			return
		}
	}
	out := newAnswer()
	s.forward(out, c)
	if out.status < 300 {
		s.trackFunction(c)
	}
	out.send(w)
}

// functionName reduces a name, partial ARN or ARN to the name.
func functionName(ref string) string {
	if _, rest, ok := strings.Cut(ref, "function:"); ok {
		ref = rest
	}
	name, _, _ := strings.Cut(ref, ":")
	return name
}

func (s *Sandbox) invoke(w http.ResponseWriter, c *call) {
	name := functionName(c.Resource)
	if !s.functionExists(c, name) {
		refuse(w, c, http.StatusNotFound, "ResourceNotFoundException",
			fmt.Sprintf("Function not found: arn:aws:lambda:%s:%s:function:%s", c.Region, s.account, name))
		return
	}
	event := map[string]any{}
	if len(c.body) > 0 {
		if err := json.Unmarshal(c.body, &event); err != nil {
			refuse(w, c, http.StatusBadRequest, "InvalidRequestContentException", "Could not parse request body into json: "+err.Error())
			return
		}
	}
	kind := c.http.Header.Get("X-Amz-Invocation-Type")
	switch {
	case kind == "DryRun":
		w.WriteHeader(http.StatusNoContent)
		return
	case kind == "Event" || c.Action == "InvokeAsync":
		s.spawn(func(ctx context.Context) {
			s.call(ctx, c.Region, name, event) // asynchronous; the result is discarded
		})
		w.WriteHeader(http.StatusAccepted)
		return
	}
	ctx, cancel := context.WithCancel(c.http.Context())
	defer cancel()
	defer context.AfterFunc(s.life, cancel)()
	payload, err := s.call(ctx, c.Region, name, event)
	if err != nil {
		w.Header().Set("X-Amz-Function-Error", "Unhandled")
		payload = functionError(err)
	}
	text, err := json.Marshal(payload)
	if err != nil {
		refuse(w, c, http.StatusInternalServerError, "ServiceException", err.Error())
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Amz-Executed-Version", "$LATEST")
	w.Write(text)
}

// A FunctionError is a function's exception, as Invoke returns it.
type FunctionError struct{ Type, Message string }

func (e *FunctionError) Error() string { return e.Message }

func functionError(err error) map[string]any {
	kind := "Error"
	if e, ok := errors.AsType[*FunctionError](err); ok {
		kind = e.Type
	}
	return map[string]any{"errorType": kind, "errorMessage": err.Error(), "trace": []string{}}
}

// functionExists reports whether Cloud Control or the upstream emulator has a Lambda function. If
// the sandbox has no upstream emulator, every function is assumed to exist.
func (s *Sandbox) functionExists(c *call, name string) bool {
	if s.CloudControl.Resource(c.Region, "AWS::Lambda::Function", name) != nil {
		return true
	}
	if s.upstream == nil {
		return true
	}
	out, err := s.upstream.ask(c.http.Context(), http.MethodGet, "/2015-03-31/functions/"+url.PathEscape(name), "lambda", c.Region, nil)
	return err == nil && out.status == http.StatusOK
}

// call runs a Lambda function in one of the ways that [Sandbox.Handle] describes.
func (s *Sandbox) call(ctx context.Context, region, name string, event map[string]any) (any, error) {
	if run := s.handlerOf(name); run != nil {
		return run(ctx, event)
	}
	if f := s.code(region, name); f != nil && s.runCode {
		return s.runFunction(ctx, region, name, f, event)
	}
	if IsCustomResource(event) {
		return nil, Respond(ctx, event, nil)
	}
	return nil, nil
}

// publish serves sns:Publish. If the message is a custom resource request, it responds as the
// subscriber would.
func (s *Sandbox) publish(w http.ResponseWriter, c *call) {
	out := newAnswer()
	s.forward(out, c)
	event := map[string]any{}
	if out.status == http.StatusOK && json.Unmarshal([]byte(c.form.Get("Message")), &event) == nil && IsCustomResource(event) {
		s.spawn(func(ctx context.Context) {
			Respond(ctx, event, nil) // asynchronous; the result is discarded
		})
	}
	out.send(w)
}
