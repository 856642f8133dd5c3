package engine

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/schema"
	"github.com/org/cdkd-action/engine/value"
)

// What a function makes of a secret is stored as a mask, with all that was around the
// secret: a whole start-up script, say. So a row also keeps the sources of such
// properties. By those a plan sees that the script changed, and gc which assets it names.

// behindMasks names the recorded properties with a mask that are made of the same as
// before, and those that are not. Where the row does not say, what is made of a reference
// is sent once more if it can be.
func (p *planned) behindMasks(ctx context.Context, logicalID string) (same, changed []string) {
	row := p.world.row(logicalID)
	if row == nil || len(row.NoEchoLeaves) == 0 {
		return nil, nil
	}
	typ, known := schema.Lookup(row.ResourceType)
	for name, now := range p.scope.Sources(ctx, logicalID, row.Properties).All() {
		written := p.scope.Resource(logicalID).Properties.Value(name)
		ofReference := strings.Contains(value.JSON(written), "{{resolve:") && p.scope.Parameters(written) == nil
		unsaid, _, _ := strings.Cut(now.(string), " ") // older rows do not say whose attributes they read
		switch was, kept := row.Sources.Get(name); {
		case kept && (was == now || was == unsaid):
			same = append(same, name)
		case kept, ofReference && known && typ.Replaces(name) != schema.Replaces:
			changed = append(changed, name)
		}
	}
	return same, changed
}

// keepMasks takes for unchanged what only a secret's value would tell and is made of the
// same as before, as a reference by itself is.
func (p *planned) keepMasks(ctx context.Context, r *plan.Resource) {
	same, _ := p.behindMasks(ctx, r.LogicalID)
	for _, name := range same {
		if i := slices.Index(r.Unresolved, name); i >= 0 && !p.scope.Untold(r.Written.Value(name)) {
			r.Properties.Set(name, p.world.row(r.LogicalID).Properties.Value(name))
			r.Unresolved = slices.Delete(r.Unresolved, i, i+1)
		}
	}
}
