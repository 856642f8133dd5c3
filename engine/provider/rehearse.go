package provider

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/smithy-go/middleware"
)

// A Rehearsal finds the requests that a Driver rejects by itself. It runs the type's real
// create, update and satellite functions in a session that stops each at its first call,
// so a type needs no separate validation. It is not safe for concurrent use.
type Rehearsal struct {
	session *Session
	called  atomic.Bool
}

var errRehearsed = errors.New("a rehearsal sends no request")

type noNetwork struct{}

func (noNetwork) Do(*http.Request) (*http.Response, error) { return nil, errRehearsed }

// NewRehearsal returns a Rehearsal for resources in a region.
func NewRehearsal(region string) *Rehearsal {
	h := &Rehearsal{}
	stop := middleware.InitializeMiddlewareFunc("Rehearse", func(context.Context, middleware.InitializeInput, middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
		h.called.Store(true)
		return middleware.InitializeOutput{}, middleware.Metadata{}, errRehearsed
	})
	afterValidation := func(stack *middleware.Stack) error { return stack.Initialize.Add(stop, middleware.After) }
	h.session = &Session{rehearsal: h, Config: aws.Config{Region: region, HTTPClient: noNetwork{}, APIOptions: []func(*middleware.Stack) error{afterValidation}}}
	return h
}

// Create returns the error with which d would reject a create, or nil.
func (h *Rehearsal) Create(d *Driver, r *Request) error {
	r = d.prepare(h.offline(r))
	if err := h.try(func() error { _, err := d.res.Create(context.Background(), r); return err }); err != nil {
		return err
	}
	if err := bindAll(d.res.Inputs, r, Compare(nil, r.Properties)); err != nil {
		return err
	}
	r.PhysicalID = "rehearsal"
	wanted, _ := split(d.res.Satellites, func(s Satellite) bool { return s.wanted(r) })
	return h.satellites(wanted, r)
}

// Update returns the error with which d would reject an update, or nil.
func (h *Rehearsal) Update(d *Driver, r *Request) error {
	r = d.prepare(withoutKept(h.offline(r)))
	changed, rest, err := d.admit(r, Compare(r.Previous, r.Properties))
	if err == nil && len(rest.changed) > 0 {
		err = h.try(func() error { _, err := d.res.Update(context.Background(), r, rest); return err })
	}
	if err == nil {
		err = bindAll(d.res.Updates, r, rest)
	}
	if err != nil {
		return err
	}
	return h.satellites(changed, r)
}

func (h *Rehearsal) satellites(all []Satellite, r *Request) error {
	for _, s := range all {
		if err := h.try(func() error { return s.apply(context.Background(), r) }); err != nil {
			return err
		}
	}
	return nil
}

// offline returns a request that cannot call, wait or report.
func (h *Rehearsal) offline(r *Request) *Request {
	draining := make(chan struct{})
	close(draining)
	return &Request{
		Session: h.session, Stack: r.Stack, LogicalID: r.LogicalID, Type: r.Type, PhysicalID: r.PhysicalID,
		Properties: r.Properties, Previous: r.Previous, Attributes: r.Attributes,
		Name: r.Name, NameProperty: r.NameProperty, Declared: r.Declared,
		Token: "rehearsal", Wait: WaitNone, Draining: draining, Notice: func(string) {},
	}
}

// try returns the error of a step, unless a stopped call may have caused it.
func (h *Rehearsal) try(step func() error) error {
	err := step()
	if h.called.Swap(false) || errors.Is(err, ErrDraining) {
		return nil
	}
	return err
}

// bindAll builds the inputs that take a changed property, including those of later calls.
func bindAll(inputs []Input, r *Request, d Diff) error {
	for _, in := range inputs {
		if m := in.untyped(); m.takesAny(d.changed...) {
			if _, err := m.input(r); err != nil {
				return err
			}
		}
	}
	return nil
}
