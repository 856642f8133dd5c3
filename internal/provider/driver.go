package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/iosync"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/routine"
)

// A Driver implements Provider for one type, as defined by its Resource.
type Driver struct {
	res   Resource
	cloud Provider
}

// Drive returns the provider of a type. Types without a Read of their own are
// read through cloud, which is Cloud Control.
func Drive(r Resource, cloud Provider) *Driver {
	if r.LookupProves {
		r.Find = r.findOwned
	}
	return &Driver{res: r, cloud: cloud}
}

// Resource returns the type's definition.
func (d *Driver) Resource() Resource { return d.res }

// A PartialError reports that a resource was created but a later step failed, such as a follow-up
// call ([Satellite]), tagging or stabilization. Made describes the resource, and has also been
// passed to Request.Made.
type PartialError struct {
	Made Created
	Err  error

	inCreate bool // Resource.Create itself failed, so [Driver.Resume] would skip the rest of it
}

func (e *PartialError) Error() string {
	return fmt.Sprintf("created as %s, but: %v", e.Made.PhysicalID, e.Err)
}

func (e *PartialError) Unwrap() error { return e.Err }

// Create creates the resource, concurrently applies its tags and the properties that need separate
// API calls ([Satellite]), and waits for it to stabilize.
func (d *Driver) Create(ctx context.Context, r *Request) (Created, error) {
	ctx, r = inSteps(ctx, r), d.prepare(r)
	made, err := d.res.Create(ctx, d.withOwnerTag(r))
	if err != nil && made.PhysicalID == "" && r.OwnerTag != "" && tagDenied(err) {
		r = r.WithoutOwnerTag(err)
		made, err = d.res.Create(ctx, r)
	}
	if made.PhysicalID == "" {
		if err == nil {
			err = fmt.Errorf("create %s (%s): the service returned no ID", r.LogicalID, r.Type)
		}
		return Created{}, err
	}
	if r.Foreign != nil && r.Foreign.PhysicalID == made.PhysicalID {
		return Created{}, r.Foreign
	}
	d.identify(r, &made)
	if err != nil {
		return made, &PartialError{Made: made, Err: err, inCreate: true}
	}
	return d.complete(ctx, r, made)
}

// WithoutOwnerTag returns a copy of the request without the ownership tag, so that a create can be
// retried when the caller lacks permission to tag. It reports the access-denied error to
// r.Untagged.
func (r *Request) WithoutOwnerTag(denied error) *Request {
	if r.Untagged != nil {
		r.Untagged(denied)
	}
	plain := *r
	plain.OwnerTag = ""
	return &plain
}

// Resume finishes a create whose main call has already succeeded. The remaining steps are
// idempotent.
func (d *Driver) Resume(ctx context.Context, r *Request, made Created) (Created, error) {
	ctx, r = inSteps(ctx, r), d.prepare(r)
	d.identify(r, &made)
	return d.complete(ctx, r, made)
}

// identify stores the new resource's ID and attributes in the request and reports them to r.Made.
func (d *Driver) identify(r *Request, made *Created) {
	r.PhysicalID, made.OwnerTag = made.PhysicalID, d.Marked(r)
	if d.res.Known != nil {
		made.Attributes = merge(d.res.Known(r), made.Attributes)
	}
	r.Attributes = made.Attributes
	if r.Made != nil {
		r.Made(*made)
	}
}

func (d *Driver) complete(ctx context.Context, r *Request, made Created) (Created, error) {
	d = d.afterCreate()
	fail := func(err error) (Created, error) { return made, &PartialError{Made: made, Err: err} }
	var now, settled []Satellite
	for _, s := range append(d.postCreateUpdate(r), d.res.Satellites...) {
		switch {
		case !s.wanted(r):
		case s.Settled:
			settled = append(settled, s)
		default:
			now = append(now, s)
		}
	}
	var beside routine.Group
	var tagErr error
	if !d.res.Tags.AtCreate {
		beside.Go(func() { tagErr = d.tag(ctx, r) })
	}
	attributes := iosync.OnceValues(func() (*value.Object, error) { return d.res.Attributes(ctx, r) })
	if d.res.AttributesEarly {
		beside.Go(func() { attributes() })
	}
	waiting, stop := context.WithCancel(ctx)
	stabilize := iosync.OnceValues(func() (string, error) { return d.res.Wait.stabilize(waiting, r, len(settled) > 0) })
	var waiter routine.Group
	defer waiter.Wait()
	defer stop()
	if d.res.Wait != nil && d.res.Wait.Beside {
		waiter.Go(func() { stabilize() })
	}
	err := applySatellites(ctx, r, now)
	beside.Wait()
	if err = cmp.Or(err, tagErr); err != nil {
		return fail(err)
	}
	unsettled, err := stabilize()
	if errors.Is(err, ErrDraining) || (err != nil && ctx.Err() != nil) {
		err = &SettlingError{Unput: propertiesOf(settled), Err: err}
	}
	if err != nil {
		return fail(err)
	}
	made.Unsettled = cmp.Or(unsettled, made.Unsettled)
	if err := applySatellites(ctx, r, settled); err != nil {
		return fail(err)
	}
	if d.res.Attributes != nil {
		read, err := attributes()
		if err != nil {
			return fail(fmt.Errorf("read attributes of %s (%s): %w", r.LogicalID, r.Type, err))
		}
		made.Attributes = merge(made.Attributes, read)
	}
	return made, nil
}

// postCreateUpdate returns a follow-up step that calls Update to set the properties that the create
// call did not accept. It returns nil if the type has no such properties.
func (d *Driver) postCreateUpdate(r *Request) []Satellite {
	if d.res.Untaken == nil {
		return nil
	}
	names := d.res.Untaken(r)
	return []Satellite{{Properties: names, Settled: true, After: propertiesOf(d.res.Satellites), Put: func(ctx context.Context, r *Request) error {
		rest := *r
		rest.Previous, rest.Properties = value.NewObject(), value.NewObject()
		for _, name := range names {
			rest.Properties.Set(name, r.Properties.Value(name))
		}
		if _, err := d.res.Update(ctx, &rest, Compare(rest.Previous, rest.Properties)); err != nil {
			return err
		}
		_, err := d.res.Wait.stabilize(ctx, r, false)
		return err
	}}}
}

// PutApart returns the names of the given properties that a create sets with separate API calls
// after the main one (see [Satellite]).
func (d *Driver) PutApart(properties *value.Object) (names []string) {
	for _, name := range propertiesOf(d.res.Satellites) {
		if properties.Has(name) {
			names = append(names, name)
		}
	}
	return names
}

// Settle finishes a create that an earlier run left incomplete. It waits for the resource to
// stabilize and returns its attributes.
//
// unput names the properties that need a separate API call and have not been set yet. Settle sets
// each before or after the wait, in the same order as Create. The order matters: a certificate, for
// example, is not issued until its DNS records exist.
func (d *Driver) Settle(ctx context.Context, r *Request, unput []string) (Created, error) {
	ctx, r = inSteps(ctx, r), d.prepare(r)
	// The calls below belong to a create, so there are no previous properties to compare with.
	r.Previous = nil
	made := Created{PhysicalID: r.PhysicalID, Attributes: r.Attributes}
	missing, _ := split(d.res.Satellites, func(s Satellite) bool {
		return s.wanted(r) && slices.ContainsFunc(s.Properties, func(name string) bool { return slices.Contains(unput, name) })
	})
	settled, now := split(missing, func(s Satellite) bool { return s.Settled })
	if err := applySatellites(ctx, r, now); err != nil {
		return made, d.translateNotFound(r, err)
	}
	unsettled, err := d.res.Wait.stabilize(ctx, r, len(settled) > 0)
	if err == nil {
		err = applySatellites(ctx, r, settled)
	}
	if err == nil && d.res.Verify != nil {
		_, err = d.res.Verify(ctx, r)
	}
	if err != nil {
		return made, d.translateNotFound(r, err)
	}
	made.Unsettled = unsettled
	if d.res.Attributes != nil {
		read, err := d.res.Attributes(ctx, r)
		if err != nil {
			return made, d.translateNotFound(r, fmt.Errorf("read attributes of %s (%s): %w", r.LogicalID, r.Type, err))
		}
		made.Attributes = merge(made.Attributes, read)
	}
	return made, nil
}

// AwaitDeleted waits for a delete that AWS has already accepted to finish.
func (d *Driver) AwaitDeleted(ctx context.Context, r *Request) error {
	if d.res.DeleteWait == nil {
		return nil
	}
	r = d.prepare(r)
	if err := d.translateNotFound(r, d.res.DeleteWait.extendedToDeadline(ctx).Wait(ctx, r)); !errors.Is(err, ErrNotFound) {
		return err
	}
	return nil
}

// Deleting reports whether a resource still exists but is being deleted. It returns false for types
// without a DeleteWait.
func (d *Driver) Deleting(ctx context.Context, r *Request) (bool, error) {
	if d.res.DeleteWait == nil {
		return false, nil
	}
	r = d.prepare(r)
	state, _, err := d.res.DeleteWait.Read(ctx, r)
	if err != nil {
		if err = d.translateNotFound(r, err); errors.Is(err, ErrNotFound) {
			return false, nil
		}
		return false, err
	}
	return d.res.DeleteWait.isDeleting(state), nil
}

func propertiesOf(satellites []Satellite) (names []string) {
	for _, s := range satellites {
		names = append(names, s.Properties...)
	}
	return names
}

// Delete deletes the resource. It succeeds if the resource no longer exists.
func (d *Driver) Delete(ctx context.Context, r *Request) (Deleted, error) {
	r = d.prepare(r)
	if r.PhysicalID == "" {
		return Deleted{}, fmt.Errorf("delete %s (%s): no physical ID in state", r.LogicalID, r.Type)
	}
	if err := checkRegion(r); err != nil {
		return Deleted{}, err
	}
	if err := retry.WhileBlocked(inSteps(ctx, r), func(ctx context.Context) error { return d.res.Delete(ctx, r) }); err != nil {
		if err = d.translateNotFound(r, err); errors.Is(err, ErrNotFound) {
			return Deleted{}, nil
		}
		return Deleted{}, err
	}
	if !d.res.DeleteWait.Applies(r.Wait) {
		return Deleted{}, nil
	}
	if err := d.translateNotFound(r, d.res.DeleteWait.extendedToDeadline(ctx).Wait(ctx, r)); err != nil && !errors.Is(err, ErrNotFound) {
		return Deleted{}, err
	}
	return Deleted{}, nil
}

// Read returns the properties as they are in AWS.
func (d *Driver) Read(ctx context.Context, r *Request) (*value.Object, error) {
	asGiven := r.Properties
	r = d.prepare(r)
	read := d.res.Read
	if read == nil {
		if d.cloud == nil {
			return nil, fmt.Errorf("read %s (%s): the type does not support reading", r.LogicalID, r.Type)
		}
		read, r.Properties = d.cloud.Read, asGiven
		if d.res.Identifier != nil {
			r.PhysicalID = d.res.Identifier(r)
		}
	}
	props, err := read(ctx, r)
	if err != nil {
		return nil, d.translateNotFound(r, err)
	}
	return d.withoutOwner(props), nil
}

// Known returns the attributes that can be computed before the create, or nil.
func (d *Driver) Known(r *Request) *value.Object {
	if d.res.Known == nil {
		return nil
	}
	return d.res.Known(d.prepare(r))
}

// Unprotect disables deletion protection, if the type has it. Like [Driver.Update], it waits for a busy resource.
func (d *Driver) Unprotect(ctx context.Context, r *Request) error {
	if d.res.Unprotect == nil {
		return nil
	}
	ctx = inSteps(ctx, r)
	err := d.res.Unprotect(ctx, d.prepare(r))
	if d.res.Wait == nil || !refusedAsBusy(err) {
		return err
	}
	err = d.AwaitIdle(ctx, r)
	if err != nil {
		return err
	}
	return d.res.Unprotect(ctx, d.prepare(r))
}

// prepare returns a copy of the request for the type's functions, with unknown properties removed
// and the physical name added.
func (d *Driver) prepare(r *Request) *Request {
	c := *r
	c.Properties, c.Previous = d.withoutUnknown(c.Properties), d.withoutUnknown(c.Previous)
	// As in the plan, adding or removing the default value of a create-only property is not a
	// change.
	if c.Previous != nil {
		c.Properties, c.Previous = plan.WithoutDefaults(r.Type, c.Properties), plan.WithoutDefaults(r.Type, c.Previous)
	}
	if d.res.Recast != nil {
		c.Properties, c.Previous = d.res.Recast.To(c.Properties), d.res.Recast.To(c.Previous)
		c.LastCompleted = d.res.Recast.To(c.LastCompleted)
	}
	c.Properties, c.Previous = normalized(r.Type, c.Properties), normalized(r.Type, c.Previous)
	c.LastCompleted = normalized(r.Type, c.LastCompleted)
	if d.res.Name == "" || c.Name == "" {
		return &c
	}
	if !c.Properties.Has(d.res.Name) {
		c.Properties = with(c.Properties, []string{d.res.Name}, c.Name)
	}
	if c.Previous != nil && !c.Previous.Has(d.res.Name) {
		c.Previous = with(c.Previous, []string{d.res.Name}, c.Name)
	}
	return &c
}

// stabilize waits for the resource to stabilize, if the request's wait mode asks for that or a later
// call depends on it (needed). If it skips the wait, it returns a command with which the user can
// check the resource's status.
func (w *Waiter) stabilize(ctx context.Context, r *Request, needed bool) (unsettled string, err error) {
	switch {
	case w == nil:
		return "", nil
	case needed || w.Applies(r.Wait):
		err := w.extendedToDeadline(ctx).Wait(ctx, r)
		optional := !needed && w.From == WaitRollouts && r.Unread != nil
		if !optional || !AccessDenied(err) {
			return "", err
		}
		r.Unread(err)
	}
	if w.Command != nil {
		return w.Command(r), nil
	}
	return "", nil
}

// checkRegion rejects a resource whose ARN is in a different region than the client. SNS
// subscriptions are exempt, because their calls use the topic's region.
func checkRegion(r *Request) error {
	if id, _ := arn.Parse(r.PhysicalID); id.Region != "" && id.Region != r.Session.Config.Region && r.Type != "AWS::SNS::Subscription" {
		return &RegionError{LogicalID: r.LogicalID, Client: r.Session.Config.Region, Recorded: id.Region}
	}
	return nil
}

// translateNotFound converts a service's not-found error to ErrNotFound, or to a RegionError if the
// client is not in the stack's region.
func (d *Driver) translateNotFound(r *Request, err error) error {
	if !d.notFound(err) {
		return err
	}
	if in := r.Session.Config.Region; r.Stack.Region != "" && in != r.Stack.Region {
		return &RegionError{LogicalID: r.LogicalID, Client: in, Recorded: r.Stack.Region}
	}
	if errors.Is(err, ErrNotFound) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrNotFound, err)
}

// merge returns a overlaid with b, without modifying either. The result is nil only if both are
// nil.
func merge(a, b *value.Object) *value.Object {
	if a == nil {
		return b
	}
	m := a.Clone()
	for k, v := range b.All() {
		m.Set(k, v)
	}
	return m
}
