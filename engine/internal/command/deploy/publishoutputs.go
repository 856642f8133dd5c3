package deploy

import (
	"context"

	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/result"
)

// publishOutputs saves changed outputs ahead of the cleanup, because the stored ones may name what it deletes.
// The hold h is part of the same write. From then on, other stacks may read the new values, so the deploy is
// not rolled back automatically.
func (d *deployer) publishOutputs(ctx context.Context, h hold) error {
	cp := d.stack.checkpoint
	old := cp.Inventory.Header()
	if old.Outputs.Len() == 0 {
		return nil
	}
	if err := cp.StopCause(); err != nil {
		return err
	}
	err := d.resolveOutputs(ctx)
	cp.Report.Edit(func(res *result.Stack) { res.Outputs = nil }) // only a successful deploy delivers them
	resolved := cp.Inventory.Header()
	if err != nil || !outputsDiffer(old, resolved) {
		return err
	}
	if err = cp.Journal.RememberOutputs(ctx, old, d.before.Presence.Journal); err == nil {
		cp.Commit(h.transition())
		err = cp.State.FlushOrFail()
	}
	if err != nil {
		cp.Inventory.Apply(inventory.OutputsOf(old), storedHold(old))
		return err
	}
	d.published = true
	if len(old.Exports())+len(resolved.Exports()) > 0 {
		cp.PublishExports()
	}
	return nil
}

// committed reports whether the deploy is past the point at which it can be rolled back automatically.
func (d *deployer) committed() bool { return d.published || d.goal.Committed() }
