package converge

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/command/drifts"
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// adopt adds to state a resource from a create whose result was never saved, and updates the
// resource to match the template.
func (g *Template) adopt(ctx context.Context, s step.Adopt) error {
	// If an earlier run created the resource, the app may have changed since. Compare the resource
	// with the template before adding it to state, because later runs trust the properties there.
	// If it cannot be read, the update below may still detect a mismatch.
	if s.Earlier {
		live, err := g.loop.cloud.Read(ctx, s.Change.LogicalID, s.Row)
		if err == nil {
			var mismatch bool
			if s.Row, mismatch = g.compareImmutable(ctx, s.Definition, s.Row, live); mismatch {
				return g.replaceRecovered(ctx, s)
			}
			s.Surplus = g.undeclaredProperties(s.Change, s.Row, live)
		} else if run.Cancelled(err) {
			return g.report.Fail(s.Change, "", err)
		}
	}
	out := g.loop.repairer.Apply(ctx, s)
	if errors.Is(out.Err, step.ErrImmutable) {
		return g.replaceRecovered(ctx, s)
	}
	return g.created(ctx, s.Change, out)
}

// undeclaredProperties returns the updatable properties that an adopted resource has in AWS but not
// in the template, so that the update removes them. It applies only to a resource that was found by
// comparing properties, because that search can also match a similar resource with more settings.
func (g *Template) undeclaredProperties(c *plan.Change, row *state.Resource, live *value.Object) *value.Object {
	surplus := &value.Object{}
	driver := g.loop.prover.Finder.ByProperties(c)
	if !driver.ListsCandidates() || driver.Resource().Parent == "" {
		return surplus
	}
	fixed := restype.FixedProperties(g.loop.cloud.Router(), c.Type, live)
	for name, v := range live.All() {
		if !row.Properties.Has(name) && !fixed.Has(name) {
			surplus.Set(name, v)
		}
	}
	return surplus
}

// shouldCreateInstead reports whether to create a new resource instead of adopting physicalID, which an
// earlier run created. All of these must be true of the earlier resource:
//   - No update can make it match the template, as for a capture of other values.
//   - It can coexist with the new resource.
//   - It holds no data.
//   - The deploy's cleanup phase will be able to find and delete it.
func (g *Template) shouldCreateInstead(ctx context.Context, s step.Create, physicalID string) bool {
	c, prover := s.Change, g.loop.prover
	entry := g.inv.EarlierCreate(c.LogicalID)
	in := inventory.Depose(c.LogicalID, staterow.New(c.Type, physicalID, nil), s.UpdateReplacePolicy)
	if entry.Type() != c.Type || step.Decide(g.loop.stack, in, inventory.OnUnplanned).Action() != inventory.Delete {
		return false
	}
	if !g.plan.ChangesCaptured(c.LogicalID) {
		row := g.mismatchedRow(ctx, s.Definition, physicalID)
		if row == nil || prover.Names.Collides(s.Request, row) {
			return false
		}
	}
	found, err := prover.Finder.Find(ctx, ownership.Attempt{Key: c.LogicalID, Entry: entry})
	return err == nil && found.PhysicalID == physicalID
}

// mismatchedRow reads a resource and returns a state entry for it if its immutable properties
// differ from the template. It returns nil if they match or the resource cannot be read.
func (g *Template) mismatchedRow(ctx context.Context, def step.Definition, physicalID string) *state.Resource {
	row := g.loop.executor.IncompleteRow(def, provider.Created{PhysicalID: physicalID})
	if live, err := g.loop.cloud.Read(ctx, def.Change.LogicalID, row); err == nil {
		if actual, mismatch := g.compareImmutable(ctx, def, row, live); mismatch {
			return actual
		}
	}
	return nil
}

// compareImmutable compares live, the properties of a resource that an earlier run created but
// never saved, with the template. It returns the state entry to save, and whether the two differ in
// a property that no update can change.
func (g *Template) compareImmutable(ctx context.Context, def step.Definition, wanted *state.Resource, live *value.Object) (*state.Resource, bool) {
	c, router := def.Change, g.loop.cloud.Router()
	row := wanted.Clone()
	row.Properties = wanted.Properties.Clone()
	// State has no plaintext of a secret, so compare the values that a create would send now.
	plaintext := staterow.New(c.Type, wanted.PhysicalID, &value.Object{})
	for name := range wanted.Properties.All() {
		staterow.SetOrDelete(plaintext.Properties, name, def.Resolved.Clear.(*value.Object).Value(name))
	}
	var different []string
	for _, name := range drifts.AgainstTemplate(g.inv.Rows(), plaintext, live).Properties() {
		want := plaintext.Properties.Value(name)
		if want == nil || !live.Has(name) || mayBeEquivalent(live.Value(name), want) {
			continue
		}
		different = append(different, name)
		if value.Equal(want, wanted.Properties.Value(name)) {
			row.Properties.Set(name, live.Value(name))
		} else {
			// The earlier value is a secret too. A mask would equal that of a NoEcho parameter, so omit it.
			row.Properties.Delete(name)
		}
	}
	for _, name := range g.loop.repairer.WithdrawnImmutable(c) {
		if live.Has(name) && !c.Desired.Has(name) {
			different = run.AppendUnique(different, name)
			// The template no longer has this property, so it is unknown whether its value is a
			// secret.
			row.Properties.Set(name, state.Masked)
		}
	}
	change, err := g.plan.Replan(ctx, c, row, def.Resolved)
	fixed := restype.Unchangeable(router, c.Type, row.Properties)
	isFixed := func(name string) bool { return slices.Contains(fixed, name) }
	if different != nil && err == nil && (change.Action == plan.Replace || slices.ContainsFunc(different, isFixed)) {
		return row, true
	}
	row.Properties = wanted.Properties.Clone()
	for _, name := range different {
		if typ, known := router.Schema(c.Type); known && typ.Replaces(name) == schema.MayReplace {
			// This property may be updatable in place. Leave it out of state, so that the update
			// sees it as new and tries to set it.
			row.Properties.Delete(name)
		}
	}
	return row, false
}

// mayBeEquivalent reports whether live may be AWS's normalized form of declared. AWS may return an
// ARN in place of a name or alias, a name in place of a number, a full version in place of its
// prefix, or different letter case.
func mayBeEquivalent(live, declared any) bool {
	a, isText := live.(string)
	b, _ := value.Text(declared)
	if !isText {
		return false
	}
	nameForNumber := value.IsNumber(a) != value.IsNumber(b)
	fullVersion := value.IsNumber(b) && strings.HasPrefix(a, b+".")
	arnForName := strings.HasPrefix(a, "arn:") != strings.HasPrefix(b, "arn:") || strings.Contains(b, "alias/")
	return nameForNumber || fullVersion || arnForName || strings.EqualFold(a, b)
}
