package rollback

import (
	"context"
	"errors"
	"slices"

	"github.com/org/cdkd-action/engine/internal/refmatch"
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/internal/undoorder"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
)

// dropOrigins records the origins that distributions stop using in the rollback. It includes the
// reverts of an earlier rollback, which may not have reached every edge location yet.
func (g *goal) dropOrigins() {
	for _, op := range slices.Concat(g.operations, g.failedUpdates) {
		if op.ChangeType == state.OpUpdate && op.Previous != nil && !g.scope.excludes(op.LogicalID) {
			g.stack.Run.DropOrigins(op.LogicalID, op.Previous, op.Properties, op.Previous.Properties)
		}
	}
}

// mayStillServe reports whether a replacement may be in use until all updates are undone, although
// the resources that depend on it are restored.
func (g *goal) mayStillServe(replacement *state.Resource) bool {
	isOrigin := func(row *state.Resource) bool { return row != nil && g.stack.Run.SwitchesFrom(row) != nil }
	if replacement.ResourceType == restype.LambdaPermission || isOrigin(replacement) {
		return true
	}
	partOfOrigin := slices.ContainsFunc(g.inv.WithDependencies(replacement.Dependencies), func(id string) bool { return isOrigin(g.inv.Row(id)) })
	return partOfOrigin || slices.ContainsFunc(g.failedUpdates, func(op *state.Operation) bool {
		return restype.IsCustom(op.ResourceType) && refmatch.Mentions(op.Properties, replacement) // it is reverted last
	})
}

// isIntermediate reports whether the command goes on to revert the updates of older runs. A service may
// be unable to start until then, so its rollout is not waited for.
func (g *goal) isIntermediate() bool {
	if g.parent != nil && g.parent.isIntermediate() {
		return true
	}
	hasUpdates := slices.ContainsFunc(g.older, func(op *state.Operation) bool { return op.ChangeType == state.OpUpdate })
	return g.owner.family.requested && hasUpdates
}

// awaitEarlierRevert waits for the rollout of an ECS service that an earlier rollback reverted. State
// does not say whether that rollout finished, and the failed release's tasks serve until it does.
func (g *goal) awaitEarlierRevert(ctx context.Context, op *state.Operation, row *state.Resource) error {
	reverted := op.ResourceType == restype.ECSService && !g.sameRun() && staterow.AlreadyUndone(op, row)
	if !reverted || !g.stack.Run.WaitsForRollouts() || g.isIntermediate() {
		return nil
	}
	err := g.repairer.Executor().AwaitRollout(ctx, op.LogicalID, row)
	if failure, ok := errors.AsType[*provider.SettleError](err); ok && failure.State == "INACTIVE" || errors.Is(err, provider.ErrNotFound) {
		return nil // a deleted service has no tasks
	}
	if provider.AccessDenied(err) {
		g.report.WarnOfUnreadRollout(op.LogicalID, op.ResourceType, err)
		return nil
	}
	return err
}

// warnOfLateValues warns if a service's tasks started before a parameter or secret was restored. ECS
// reads them only when it starts a container.
func (g *goal) warnOfLateValues(step *undoorder.Step, earlier []*undoorder.Step) {
	row := g.inv.Row(step.Op.LogicalID)
	if row == nil || row.ResourceType != restype.ECSService || g.scope.excludes(step.Op.LogicalID) {
		return
	}
	restart := []string{"--service", row.PhysicalID, "--force-new-deployment"}
	if cluster := row.Properties.String("Cluster"); cluster != "" {
		restart = append(restart, "--cluster", cluster)
	}
	kinds := map[string]string{restype.SSMParameter: "parameter", restype.Secret: "secret"}
	for _, needed := range step.Needs {
		if kind := kinds[needed.Op.ResourceType]; kind != "" && !slices.Contains(earlier, needed) {
			g.report.Warn("%s (%s) was reverted before %s %s, so its tasks may have the failed deploy's value. Once that value is restored, restart them with `%s`",
				step.Op.LogicalID, row.ResourceType, kind, needed.Op.LogicalID, "aws ecs update-service"+advice.Words(restart...))
		}
	}
}
