package converge

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/origins"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/provider"
)

// holdOrigins makes the removal of an origin wait until its distribution has stopped using it. The
// removals that are connected to it and the permissions of its function wait too, because the origin may
// need them to answer. tasks[i] removes instances[i]. It returns the tasks that do the waiting.
func (l *Loop) holdOrigins(instances []inventory.Instance, tasks []graph.Task, after graph.Edges) (waits []graph.Task) {
	removals := map[*origins.Switch][]string{}
	for i, in := range instances {
		if retained := in.Row.DeletionPolicy == "Retain" && in.Row.UpdateReplacePolicy == "Retain"; retained {
			continue
		}
		for _, s := range l.stack.Run.OriginSwitches.From(in.Row) {
			removals[s] = append(removals[s], tasks[i].ID)
		}
	}
	for s, ids := range removals {
		var unfinished error
		wait := graph.Task{ID: "distribution:" + strconv.Itoa(len(waits)), Run: func(ctx context.Context) error {
			unfinished = s.Await(func() error { return l.awaitDistribution(ctx, s) })
			return nil
		}}
		held := connected(after, ids)
		var parts []*state.Resource
		for i, in := range instances {
			if held[tasks[i].ID] && in.Row.ResourceType != restype.LambdaPermission {
				parts = append(parts, in.Row)
			}
		}
		for i, task := range tasks {
			if !held[task.ID] && !permitsFunctionOf(instances[i].Row, parts) {
				continue
			}
			after.Add(task.ID, wait.ID)
			tasks[i].Run = func(ctx context.Context) error {
				if unfinished != nil {
					return unfinished
				}
				return task.Run(ctx)
			}
		}
		waits = append(waits, wait)
	}
	return waits
}

// permitsFunctionOf reports whether row is a Lambda permission of a function that one of an origin's
// parts invokes, such as a function URL or an API's integration.
func permitsFunctionOf(row *state.Resource, parts []*state.Resource) bool {
	if row.ResourceType != restype.LambdaPermission {
		return false
	}
	name := row.Properties.String("FunctionName") // a name or an ARN, with or without an alias
	if _, rest, isARN := strings.Cut(name, ":function:"); isARN {
		name = rest
	}
	name, _, _ = strings.Cut(name, ":")
	function := staterow.New(restype.LambdaFunction, name, nil)
	return slices.ContainsFunc(parts, func(part *state.Resource) bool { return refmatch.NewUser(part.Properties).MayUse(name, function) })
}

// awaitDistribution returns an error that wraps [step.ErrLingering] if the former origins must stay.
func (l *Loop) awaitDistribution(ctx context.Context, s *origins.Switch) error {
	l.report.Notice("waiting for distribution %s to be deployed before deleting its previous origin", s.LogicalID)
	switch err := l.executor.AwaitRollout(ctx, s.LogicalID, s.Distribution, provider.RevertMode{}); {
	case err == nil, errors.Is(err, provider.ErrNotFound):
		l.report.Unawaited(s.LogicalID, restype.Distribution, s.Distribution.PhysicalID, "")
		return nil
	case provider.AccessDenied(err):
		l.report.WarnOfUnreadRollout(s.LogicalID, restype.Distribution, err)
		return nil
	case !run.Cancelled(err):
		l.report.Warn("the previous origin of distribution %s was kept, because it may still receive requests: %v", s.LogicalID, err)
	}
	return &run.RemedyError{
		Next: "wait until distribution " + s.Distribution.PhysicalID + " is deployed",
		Err:  fmt.Errorf("%w: distribution %s may still use it", step.ErrLingering, s.LogicalID),
	}
}

// connected returns the given tasks and those that edges link to them, in either direction.
func connected(edges graph.Edges, ids []string) map[string]bool {
	neighbors, found := graph.Edges{}, map[string]bool{}
	for id, others := range edges {
		for _, other := range others {
			neighbors[id], neighbors[other] = append(neighbors[id], other), append(neighbors[other], id)
		}
	}
	for ; len(ids) > 0; ids = ids[1:] {
		if id := ids[0]; !found[id] {
			found[id], ids = true, append(ids, neighbors[id]...)
		}
	}
	return found
}
