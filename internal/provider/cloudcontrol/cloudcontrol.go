// Package cloudcontrol provisions resources through the Cloud Control API, which runs
// CloudFormation's resource handlers behind one set of calls for all types.
//
// Properties are sent as the template declares them, converted to the schema's types as the API
// requires. Operations are asynchronous. Each is polled by its request token until it ends, even
// through API outages, and is never resent while it may still be running. A client token makes a
// request safe to repeat. A retry after a failure uses a new token derived from the first, because
// the API would answer the same token with the same failure.
//
// An update is a JSON Patch from the properties in state (the ones last requested) to the desired
// properties. If AWS rejects the patch, or if the outcome of an earlier update is unknown, the
// provider reads the resource's current properties (the live model) and adjusts the patch.
package cloudcontrol

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// Options configures a Provider.
type Options struct {
	// Recorded, if set, reports whether the stack's state has a resource with this type and
	// identifier. Cleanup after a failed create never deletes such a resource.
	Recorded func(stack provider.Stack, typeName, identifier string) bool
	// Timeout returns how long to wait for a Cloud Control request that an earlier run started, by
	// resource type. The default, and the minimum, is [Limit].
	Timeout func(typeName string) time.Duration
	// Schema, if set, returns an embedded schema extended by the properties that AWS added since.
	Schema func(typeName string) (*schema.Type, bool)
	// DeleteDirectly returns a function that deletes a resource of the type through the service's
	// own API, or nil. It is the fallback when Cloud Control's delete handler fails. The handler's
	// error stands if the function returns [errors.ErrUnsupported]. A delete with a final snapshot
	// calls it instead of the handler, which would take none.
	DeleteDirectly func(typeName string) func(context.Context, *provider.Request) error
	// UpdateDirectly updates a resource through the service's own API. It is the fallback for a
	// change that no Cloud Control patch can make. If it cannot make the change either, it changes
	// nothing and returns [errors.ErrUnsupported].
	UpdateDirectly func(context.Context, *provider.Request) error
}

// A Provider provisions any type that Cloud Control can manage.
type Provider struct {
	Options
	attempts attempts
}

// New returns a provider.
func New(o Options) *Provider { return &Provider{Options: o} }

// schemaOf returns nil for a type without an embedded schema.
func (p *Provider) schemaOf(typeName string) *schema.Type {
	typ, ok := schema.Lookup(typeName)
	if ok && p.Schema != nil {
		typ, _ = p.Schema(typeName)
	}
	return typ
}

func client(r *provider.Request) *cloudcontrol.Client {
	return provider.Client(r.Session, cloudcontrol.NewFromConfig)
}

// Create creates the resource and waits for its handler to finish.
func (p *Provider) Create(ctx context.Context, r *provider.Request) (provider.Created, error) {
	typ := p.schemaOf(r.Type)
	want := desired(r, typ)
	event, err := p.create(ctx, r, want)
	if hasHandlerCode(err, types.HandlerErrorCodeUnauthorizedTaggingOperation) && tagged(want, r, typ) && RemnantOf(err) == "" {
		plain := r.WithoutOwnerTag(err)
		event, err = p.create(ctx, plain, desired(plain, typ))
	}
	if err != nil {
		return provider.Created{}, err
	}
	id := aws.ToString(event.Identifier)
	if id == "" {
		return provider.Created{}, fmt.Errorf("create %s (%s): Cloud Control reported success without an identifier", r.LogicalID, r.Type)
	}
	made := provider.Created{PhysicalID: id, Attributes: attributes(typ, model(event), id, r)}
	if r.Made != nil {
		r.Made(made)
	}
	made.Attributes, made.OwnerTag = p.readAttributes(ctx, r, typ, id, made.Attributes)
	return made, nil
}

func (p *Provider) create(ctx context.Context, r *provider.Request, want *value.Object) (*types.ProgressEvent, error) {
	token := p.attempts.token(r.Token)
	send := func(props *value.Object) (*cloudcontrol.CreateResourceOutput, error) {
		return client(r).CreateResource(ctx, &cloudcontrol.CreateResourceInput{
			TypeName:     &r.Type,
			DesiredState: aws.String(value.JSON(props)),
			ClientToken:  optional(token),
		})
	}
	named, added := withCreateName(want, r, token)
	out, err := send(named)
	if added && provider.HasCode(err, "ClientTokenConflictException") {
		out, err = send(want) // an earlier release sent this token without a name
	}
	if err != nil {
		return nil, unsupported(r, fmt.Errorf("create %s (%s): %w", r.LogicalID, r.Type, err))
	}
	event, err := p.follow(ctx, r, out.ProgressEvent, token, outageAllowance)
	var failed *FailedError
	if errors.As(err, &failed) {
		p.attempts.failed(r.Token)
		p.Sweep(ctx, r, failed)
	}
	return event, err
}

// Sweep deletes the resource left by a failed create, so that a retry can succeed. It keeps a
// resource whose ownership is uncertain.
func (p *Provider) Sweep(ctx context.Context, r *provider.Request, f *FailedError) {
	if f.Left() == "" || (p.Recorded != nil && p.Recorded(r.Stack, r.Type, f.Identifier)) {
		return
	}
	// If this run's create failed because tagging was denied, it is retried without the ownership
	// tag. The resource from the first attempt must then be deleted, even if its deletion policy
	// says to keep it (KeepRemnant).
	startsOver := f.Code == types.HandlerErrorCodeUnauthorizedTaggingOperation && r.OwnerTag != "" && !r.Resent
	if r.KeepRemnant && !startsOver {
		_, err := p.Owner(ctx, r, f.Identifier)
		f.gone = errors.Is(err, provider.ErrNotFound)
		f.retained = !f.gone
		return
	}
	if r.Resent {
		if owner, err := p.Owner(ctx, r, f.Identifier); errors.Is(err, provider.ErrNotFound) {
			f.gone = true
			return
		} else if owner == "" || owner != r.OwnerTag {
			notice(r, fmt.Sprintf("%s (%s): %s was not deleted after the failed create because ownership is unverified: %v",
				r.LogicalID, r.Type, f.Identifier, cmp.Or(err, errors.New("the ownership tag is missing"))))
			return
		}
	}
	remnant := *r
	remnant.PhysicalID, remnant.Token = f.Identifier, ""
	// Never empty it: a bucket or repository with contents did not come from this create.
	remnant.Properties = provider.Without(r.Properties, []string{"Tags", "EmptyOnDelete", "DeleteReports"})
	if _, err := p.Delete(ctx, &remnant); err != nil {
		f.Remnant = f.Identifier
		notice(r, fmt.Sprintf("%s (%s): the failed create left %s behind, which could not be deleted: %v", r.LogicalID, r.Type, f.Identifier, err))
		return
	}
	f.gone = true
}

func (p *Provider) patch(ctx context.Context, r *provider.Request, ops []any, allowance time.Duration) (*types.ProgressEvent, error) {
	token := p.attempts.token(r.Token)
	out, err := client(r).UpdateResource(ctx, &cloudcontrol.UpdateResourceInput{
		TypeName:      &r.Type,
		Identifier:    aws.String(Identifier(r)),
		PatchDocument: aws.String(value.JSON(ops)),
		ClientToken:   optional(token),
	})
	if err != nil {
		err = fmt.Errorf("update %s (%s): %w", r.LogicalID, r.Type, err)
		if provider.HasCode(err, "TypeNotFoundException") {
			err = unsupported(r, err)
		}
		return nil, err
	}
	event, err := p.follow(ctx, r, out.ProgressEvent, token, allowance)
	if _, ok := errors.AsType[*FailedError](err); ok {
		p.attempts.failed(r.Token)
	}
	return event, err
}

// Delete deletes the resource. It succeeds if the resource no longer exists.
func (p *Provider) Delete(ctx context.Context, r *provider.Request) (provider.Deleted, error) {
	if r.PhysicalID == "" {
		return provider.Deleted{}, fmt.Errorf("delete %s (%s): no physical ID in state", r.LogicalID, r.Type)
	}
	if r.FinalSnapshot != "" && p.DeleteDirectly != nil {
		if remove := p.DeleteDirectly(r.Type); remove != nil {
			return provider.Deleted{}, remove(ctx, r)
		}
	}
	token := p.attempts.token(r.Token)
	out, err := client(r).DeleteResource(ctx, &cloudcontrol.DeleteResourceInput{
		TypeName: &r.Type, Identifier: aws.String(Identifier(r)), ClientToken: optional(token),
	})
	if err != nil {
		err = unsupported(r, fmt.Errorf("delete %s (%s): %w", r.LogicalID, r.Type, err))
	} else if _, err = p.follow(ctx, r, out.ProgressEvent, token, outageAllowance); err != nil {
		if _, ok := errors.AsType[*FailedError](err); ok {
			p.attempts.failed(r.Token)
		}
	}
	if err = translateNotFound(r, err); errors.Is(err, provider.ErrNotFound) {
		err = nil
	}
	if _, failed := errors.AsType[*FailedError](err); failed && p.DeleteDirectly != nil {
		if remove := p.DeleteDirectly(r.Type); remove != nil {
			if direct := remove(ctx, r); !errors.Is(direct, errors.ErrUnsupported) {
				err = direct
			}
		}
	}
	return provider.Deleted{}, err
}

// Read returns the resource's current properties, as Cloud Control reports them.
func (p *Provider) Read(ctx context.Context, r *provider.Request) (*value.Object, error) {
	props, err := read(ctx, r, Identifier(r))
	if err != nil {
		return nil, err
	}
	return withoutAttachedPolicies(withoutOwner(props, r), r), nil
}

func read(ctx context.Context, r *provider.Request, identifier string) (*value.Object, error) {
	out, err := client(r).GetResource(ctx, &cloudcontrol.GetResourceInput{TypeName: &r.Type, Identifier: &identifier})
	if err != nil {
		return nil, translateNotFound(r, fmt.Errorf("read %s (%s): %w", r.LogicalID, r.Type, err))
	}
	if out.ResourceDescription == nil {
		return nil, fmt.Errorf("read %s (%s): Cloud Control returned no resource description", r.LogicalID, r.Type)
	}
	props, err := value.ParseObject([]byte(aws.ToString(out.ResourceDescription.Properties)))
	if err != nil {
		return nil, fmt.Errorf("read %s (%s): its model: %w", r.LogicalID, r.Type, err)
	}
	return props, nil
}

// Existing reads a resource that was created elsewhere. It returns its properties and the result
// that Create would have returned.
func (p *Provider) Existing(ctx context.Context, r *provider.Request) (*value.Object, provider.Created, error) {
	id := Identifier(r)
	found, err := p.Read(ctx, r)
	if err != nil {
		return nil, provider.Created{}, err
	}
	typ, _ := schema.Lookup(r.Type)
	return found, provider.Created{PhysicalID: id, Attributes: attributes(typ, found, id, r)}, nil
}

// translateNotFound converts a not-found error to ErrNotFound, or to a RegionError if the client is
// not in the stack's region.
func translateNotFound(r *provider.Request, err error) error {
	if !provider.HasCode(err, "ResourceNotFoundException") && !hasHandlerCode(err, types.HandlerErrorCodeNotFound) {
		return err
	}
	if in := r.Session.Config.Region; r.Stack.Region != "" && in != r.Stack.Region {
		return &provider.RegionError{LogicalID: r.LogicalID, Client: in, Recorded: r.Stack.Region}
	}
	return fmt.Errorf("%w: %w", provider.ErrNotFound, err)
}

// attempts counts each operation's failed attempts, keyed by its original client token. The count
// is appended to the token of a retry, because Cloud Control answers a repeated token with the same
// failure.
type attempts struct {
	mu    sync.Mutex
	count map[string]int
}

// token returns the client token of the current attempt, "" when the
// operation has none.
func (a *attempts) token(base string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := a.count[base]; n > 0 && base != "" {
		return base + "-" + strconv.Itoa(n)
	}
	return base
}

func (a *attempts) failed(base string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.count == nil {
		a.count = map[string]int{}
	}
	a.count[base]++
}

func notice(r *provider.Request, text string) {
	if r.Notice != nil {
		r.Notice(text)
	}
}

func optional(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
