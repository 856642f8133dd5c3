package provider

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/retry"
)

// Update changes the resource from r.Previous to r.Properties. If AWS rejects it because the
// resource is busy, for example with a killed run's update or a nightly backup, Update waits and
// retries.
func (d *Driver) Update(ctx context.Context, r *Request) (Updated, error) {
	ctx = inSteps(ctx, r)
	out, err := d.update(ctx, r)
	if r.Unsure || d.res.Wait == nil || !refusedAsBusy(err) {
		return out, err
	}
	again := *r
	// With Unsure set, update first waits until the resource is idle, and tolerates changes that
	// the first attempt already applied.
	again.Unsure = true
	return d.update(ctx, &again)
}

func (d *Driver) update(ctx context.Context, r *Request) (Updated, error) {
	// A resource that cannot stabilize without the revert would never become idle.
	mends := r.Rollback && d.res.Wait != nil && d.res.Wait.Mendable
	if r.Unsure && !mends {
		if err := d.AwaitIdle(ctx, r); err != nil {
			return Updated{}, err
		}
	}
	r = d.prepare(d.withLivePrevious(ctx, withoutIgnoredRemovals(r)))
	if r.PhysicalID == "" {
		return Updated{}, fmt.Errorf("update %s (%s): no physical ID in state", r.LogicalID, r.Type)
	}
	if err := checkRegion(r); err != nil {
		return Updated{}, err
	}
	lacking, live, err := d.fromLive(ctx, r)
	if err != nil {
		return Updated{}, err
	}
	out, err := d.send(ctx, lacking)
	if err == nil && live.Finish != nil {
		out.Unsettled, err = live.Finish(ctx)
	}
	if err != nil {
		return Updated{}, err
	}
	out.Attributes = merge(live.Attributes, out.Attributes)
	r.PhysicalID = cmp.Or(out.PhysicalID, r.PhysicalID)
	return out, d.refresh(ctx, r, &out)
}

// send makes the calls of a prepared update, and waits for the resource to stabilize.
func (d *Driver) send(ctx context.Context, r *Request) (Updated, error) {
	diff := Compare(r.Previous, r.Properties)
	changed, rest, err := d.validateAndSplit(r, diff)
	if err != nil {
		return Updated{}, err
	}
	var out Updated
	if len(rest.changed) > 0 {
		if out, err = d.res.Update(ctx, r, rest); err != nil {
			if HasCode(err, d.res.Replaces...) {
				err = &UnsupportedUpdateError{Type: r.Type, LogicalID: r.LogicalID, Properties: rest.changed, Err: err}
			}
			return Updated{}, err
		}
		if out.Unsettled, err = cmp.Or(out.Wait, d.res.Wait).stabilize(ctx, r, slices.ContainsFunc(changed, func(s Satellite) bool { return s.Settled })); err != nil {
			return Updated{}, err
		}
	}
	if err := applySatellites(ctx, r, changed); err != nil {
		return Updated{}, err
	}
	if d.res.Tags.separate() && diff.Changed(d.res.Tags.Property) {
		if err := retry.Step(ctx, func(ctx context.Context) error { return d.retag(ctx, r) }); err != nil {
			return Updated{}, err
		}
	}
	return out, nil
}

// validateAndSplit returns an error if the type cannot make the update. Otherwise it divides the
// changes into those with their own API calls (changed) and those for Resource.Update (rest).
func (d *Driver) validateAndSplit(r *Request, diff Diff) (changed []Satellite, rest Diff, _ error) {
	if d.res.CheckUpdate != nil {
		if _, err := d.res.CheckUpdate(diff); err != nil {
			return nil, Diff{}, err
		}
	}
	changed, rest = d.split(diff)
	if refused := d.unsupportedChanges(rest.without(removedInPlace(r, rest)...)); len(refused) > 0 {
		return nil, Diff{}, &UnsupportedUpdateError{Type: r.Type, LogicalID: r.LogicalID, Properties: refused}
	}
	return changed, rest, nil
}

// withoutIgnoredRemovals handles the properties that keep their value in AWS when they are removed
// from the template, as listed in package catalog. It drops them from Previous, so that the update
// does not reset them, and tells the user.
func withoutIgnoredRemovals(r *Request) *Request {
	if r.Rollback {
		return withFixedValues(r)
	}
	update := *r
	var kept []string
	advice := ""
	for path, row := range catalog.Of(r.Type).Removals.Between(r.Previous, r.Properties) {
		old := catalog.At(update.Previous, path)
		removal := row.InDeploy(old)
		if r.RevertsDrift {
			removal = row.InDriftRevert()
		}
		if !removal.Stays() || old == nil {
			continue
		}
		update.Previous = Without(update.Previous, []string{path})
		isDefault := plan.WithoutDefaults(r.Type, value.NewObject(path, old)).Len() == 0
		if (row.Fixed && isDefault) || plan.Equal(nil, old, row.Default.Value()) {
			continue
		}
		kept = append(kept, path)
		if !row.Fixed {
			advice = "; declare the intended value"
		}
	}
	if kept != nil && r.Notice != nil {
		r.Notice(r.LogicalID + ": removed from the template but unchanged in AWS: " + strings.Join(kept, ", ") + advice)
	}
	return &update
}

// withFixedValues handles a rollback that declares a property again whose value no update can set. AWS
// kept that value, so it is added to Previous.
func withFixedValues(r *Request) *Request {
	rollback := *r
	for name, row := range catalog.Of(r.Type).Removals.Between(r.Properties, r.Previous) {
		if row.Fixed {
			rollback.Previous = with(rollback.Previous, []string{name}, r.Properties.Value(name))
		}
	}
	return &rollback
}

// removedInPlace lists the changed create-only properties that can be removed without replacing the
// resource, such as the snapshot that a database was restored from. A property is listed only if
// the update removes it, or if the update is a rollback, which may put it back.
func removedInPlace(r *Request, diff Diff) []string {
	return diff.where(func(p string) bool {
		return plan.RemovableInPlace(r.Type, p) && (r.Rollback || plan.Unset(diff.New.Value(p)))
	})
}

// split divides the changes into those with their own API calls (changed) and those that
// Resource.Update must apply (rest).
func (d *Driver) split(diff Diff) (changed []Satellite, rest Diff) {
	rest = diff
	for _, s := range d.res.Satellites {
		if diff.Changed(s.Properties...) {
			changed = append(changed, s)
		}
		rest = rest.without(s.Properties...)
	}
	if d.res.Tags.separate() {
		rest = rest.without(d.res.Tags.Property)
	}
	return changed, rest
}

// Fixed returns the names of those given properties that this provider can set only at creation,
// even if the resource schema allows updating them.
func (d *Driver) Fixed(properties *value.Object) []string {
	_, rest := d.split(Compare(nil, properties))
	return d.unsupportedChanges(rest)
}

// refresh merges the attributes after an update into those from state.
func (d *Driver) refresh(ctx context.Context, r *Request, out *Updated) error {
	fresh := out.Attributes
	if d.res.Known != nil {
		fresh = merge(d.res.Known(r), fresh)
	}
	if d.res.Attributes != nil {
		read, err := d.res.Attributes(ctx, r)
		if err != nil {
			return fmt.Errorf("read attributes of %s (%s): %w", r.LogicalID, r.Type, err)
		}
		fresh = merge(fresh, read)
	}
	if valid := validAttributes(r); fresh != nil || valid.Len() < r.Attributes.Len() {
		out.Attributes = merge(valid, fresh)
	}
	return nil
}

// unsupportedChanges lists the changed properties that the Resource cannot update.
func (d *Driver) unsupportedChanges(rest Diff) []string {
	if d.res.Update == nil {
		return rest.changed
	}
	if d.res.Updates == nil {
		return nil
	}
	return rest.without(d.res.Handled...).where(func(p string) bool {
		return !slices.ContainsFunc(d.res.Updates, func(in Input) bool { return in.untyped().takesAny(p) })
	})
}
