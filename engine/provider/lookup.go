package provider

import (
	"context"
	"errors"
	"time"

	"github.com/org/cdkd-action/engine/retry"
	"github.com/org/cdkd-action/engine/value"
)

// Lookup reads who holds the name; nil, also for types that have no lookup,
// for nobody.
func (d *Driver) Lookup(ctx context.Context, r *Request) (*Holder, error) {
	if d.res.Lookup == nil {
		return nil, nil
	}
	return retry.Read(ctx, retry.Task{Name: r.LogicalID, Draining: r.Draining}, func(ctx context.Context) (*Holder, error) {
		return d.res.Lookup(ctx, d.prepare(r))
	})
}

// Holder reads what has the name of a recorded resource now; nil, also for types that do
// not tell, is nothing.
func (d *Driver) Holder(ctx context.Context, r *Request) (*Holder, error) {
	if d.res.Lookup != nil || d.res.Holder == nil {
		return d.Lookup(ctx, r)
	}
	return retry.Read(ctx, retry.Task{Name: r.LogicalID, Draining: r.Draining}, func(ctx context.Context) (*Holder, error) {
		return d.res.Holder(ctx, d.prepare(r))
	})
}

// Marked is the ownership tag that Holder will find on what a create makes, "" for none.
func (d *Driver) Marked(r *Request) string {
	if r.Held || d.res.Lookup == nil && d.res.Holder == nil {
		return ""
	}
	return r.OwnerTag
}

// Lookups reads who holds the names of several requests, at most as many as the
// type's batch, in their order.
func (d *Driver) Lookups(ctx context.Context, rs []*Request) ([]*Holder, error) {
	if len(rs) == 1 || d.res.Lookups == nil {
		var holders []*Holder
		for _, r := range rs {
			h, err := d.Lookup(ctx, r)
			if err != nil {
				return nil, err
			}
			holders = append(holders, h)
		}
		return holders, nil
	}
	prepared := make([]*Request, len(rs))
	for i, r := range rs {
		prepared[i] = d.prepare(r)
	}
	return retry.Read(ctx, retry.Task{Name: rs[0].LogicalID, Draining: rs[0].Draining}, func(ctx context.Context) ([]*Holder, error) {
		return d.res.Lookups(ctx, prepared)
	})
}

// One makes a look-up of one name from that of several.
func One(lookups func(ctx context.Context, rs []*Request) ([]*Holder, error)) func(context.Context, *Request) (*Holder, error) {
	return func(ctx context.Context, r *Request) (*Holder, error) {
		holders, err := lookups(ctx, []*Request{r})
		if err != nil {
			return nil, err
		}
		return holders[0], nil
	}
}

// Find looks for what an unanswered create may have made, "" for nothing.
func (d *Driver) Find(ctx context.Context, r *Request) (string, error) {
	if d.res.Find == nil {
		return "", nil
	}
	id, err := retry.Read(ctx, retry.Task{Name: r.LogicalID, Draining: r.Draining}, func(ctx context.Context) (string, error) {
		return d.res.Find(ctx, d.prepare(r))
	})
	if err != nil && errors.Is(d.gone(r, err), ErrNotFound) { // what it would be part of
		return "", nil
	}
	return id, err
}

// findOwned is the Find of a type with a Holder, which is ours when it carries the create's own tag.
func (r Resource) findOwned(ctx context.Context, req *Request) (string, error) {
	if req.OwnerTag == "" {
		return "", ErrUntagged
	}
	h, err := r.Holder(ctx, req)
	if h == nil || err != nil || h.Tags[OwnerTagKey] != req.OwnerTag {
		return "", err
	}
	return h.PhysicalID, nil
}

// Candidates lists what an unanswered create may have made, of a type that has them.
func (d *Driver) Candidates(ctx context.Context, r *Request, since time.Time) ([]Candidate, error) {
	all, err := retry.Read(ctx, retry.Task{Name: r.LogicalID, Draining: r.Draining}, func(ctx context.Context) ([]Candidate, error) {
		return d.res.Candidates(ctx, d.prepare(r), since)
	})
	if err != nil && errors.Is(d.gone(r, err), ErrNotFound) {
		return nil, nil
	}
	return all, err
}

// Adopt returns the id under which an existing resource is to be recorded that
// CloudFormation knows by r.PhysicalID, or that is of r's properties.
func (d *Driver) Adopt(ctx context.Context, r *Request) (string, error) {
	if d.res.Adopt == nil {
		return r.PhysicalID, nil
	}
	return retry.Read(ctx, retry.Task{Name: r.LogicalID, Draining: r.Draining}, func(ctx context.Context) (string, error) {
		return d.res.Adopt(ctx, d.prepare(r))
	})
}

// Existing returns the attributes of a resource that something else made. It
// is ErrNotFound when reading them shows that it is gone.
func (d *Driver) Existing(ctx context.Context, r *Request) (*value.Object, error) {
	r = d.prepare(r)
	var known *value.Object
	if d.res.Known != nil {
		known = d.res.Known(r)
	}
	if d.res.Attributes == nil {
		return known, nil
	}
	read, err := retry.Read(ctx, retry.Task{Name: r.LogicalID, Draining: r.Draining}, func(ctx context.Context) (*value.Object, error) {
		return d.res.Attributes(ctx, r)
	})
	if err != nil {
		return nil, d.gone(r, err)
	}
	return merge(known, read), nil
}
