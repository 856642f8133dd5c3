package repair

import (
	"context"
	"errors"
	"fmt"
	"path"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// A schema's update deletes the resolvers of the fields that it removes. A resolver can return only after its
// field, so there are two repairs:
//
//   - A resolver that the schema's own template drops leaves state at once. The journal lists it before the
//     schema, so a rollback recreates it after the schema's revert.
//   - A resolver that is replaced, or is in another nested stack, is rolled back before the schema. It stays in
//     state, and is looked for at the end of any run that may have restored its field.

func apiOf(properties *value.Object) string { return properties.String("ApiId") }

// dropDeletedResolvers is called after an update. It ignores a failed read, because a successful deploy deletes
// the resolver anyway.
func (r *Repairer) dropDeletedResolvers(ctx context.Context, update *provider.Request) {
	if update.Type != restype.GraphQLSchema || r.rollingBack() {
		return
	}
	var deleted []string
	rows := map[string]*state.Resource{}
	for id, row := range r.inventory.All() {
		c := r.planned(id)
		dropped := c != nil && c.Gone()
		if !dropped || row.ResourceType != restype.GraphQLResolver || apiOf(row.Properties) != apiOf(update.Properties) {
			continue
		}
		if _, err := r.cloud.Read(ctx, id, row); errors.Is(err, provider.ErrNotFound) {
			deleted, rows[id] = append(deleted, id), row
		}
	}
	r.recordRemoved(deleted, rows, "it was removed by the update of "+update.LogicalID)
}

// noteSchemaChange notes the API of a step that may restore the fields which an unfinished deploy removed.
func (r *Repairer) noteSchemaChange(s step.Step) {
	var row *state.Resource
	switch s := s.(type) {
	case step.Revert:
		row = s.Row
	case step.Update:
		if r.followsUnfinishedRun() {
			row = s.Row
		}
	}
	if row != nil && row.ResourceType == restype.GraphQLSchema {
		r.unverifiedAPIs.Add(apiOf(row.Properties))
	}
}

func (r *Repairer) followsUnfinishedRun() bool {
	found := r.stack.Presence()
	unfinished := found.Journal || found.Pending
	return unfinished || (r.parent != nil && r.parent.followsUnfinishedRun())
}

// RecreatesLast reports whether a missing resource may return to state as it is. If so, [Repairer.RepairFamily]
// creates it again.
func (r *Repairer) RecreatesLast(missing *state.Resource) bool {
	if missing.ResourceType != restype.GraphQLResolver {
		return false
	}
	r.unverifiedAPIs.Add(apiOf(missing.Properties))
	return true
}

// restoreResolvers creates the missing resolvers of the noted APIs again, in the top-level stack and all below it.
func (r *Repairer) restoreResolvers(ctx context.Context, onFailure OnFailure) {
	if len(r.unverifiedAPIs.Keys()) == 0 {
		return
	}
	fail := func(at string, row *state.Resource, err error) {
		err = fmt.Errorf("an update of its schema may have deleted it, and it was not restored: %w", err)
		if !r.rollingBack() {
			err = &run.RemedyError{Next: "fix the cause, and deploy with recreate: " + r.selectorOf(at), Err: err}
		}
		onFailure(at, row, err)
	}
	relatives, err := r.prover.Family(ctx)
	if err != nil {
		r.report.Warn("an update of a GraphQL schema may have deleted resolvers; run drift to check them: %v", err)
	}
	for _, s := range relatives {
		for _, id := range s.Record.LogicalIDs() {
			row := s.Record.Row(id)
			if row.ResourceType != restype.GraphQLResolver || !r.unverifiedAPIs.Has(apiOf(row.Properties)) {
				continue
			}
			if !r.rollingBack() && s.Removes(id) {
				continue
			}
			if err := r.restoreResolver(ctx, s, id); err != nil {
				fail(path.Join(path.Join(s.Path...), id), row, err)
			}
		}
	}
}

func (r *Repairer) restoreResolver(ctx context.Context, s ownership.Relative, logicalID string) error {
	row := s.Record.Row(logicalID)
	switch _, err := r.cloud.Read(ctx, logicalID, row); {
	case err == nil, run.Cancelled(err):
		return err
	case !errors.Is(err, provider.ErrNotFound):
		r.report.Warn("an update of its schema may have deleted a resolver; run drift to check it: %v", err)
		return nil
	}
	var failure error
	err := r.withLocked(ctx, s, func(locked *Repairer) {
		failure = locked.createAgain(ctx, logicalID, row, "it was removed by an update of its schema")
	})
	if provider.HasCode(failure, r.router.Driver(row.ResourceType).Resource().Gone...) {
		r.report.Observe(notice(logicalID, row, "not restored: the schema lacks its field"))
		return err
	}
	r.report.Edit(markChanged)
	return errors.Join(failure, err)
}
