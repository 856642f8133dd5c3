package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
)

// restoreWebACL must be called before a delete. If the resource is a web ACL association that may have displaced
// one which stays, it creates that one again. After the delete, that would leave a gap without a web ACL.
func (r *Repairer) restoreWebACL(ctx context.Context, s step.Delete) error {
	if s.Row.ResourceType != restype.WebACLAssociation || r.destroying() {
		return nil
	}
	keepers, err := r.familyKeepers(ctx, s)
	keepers = slices.DeleteFunc(keepers, func(k keeper) bool { return k.row.Is(s.Row) })
	justCreated := func(k keeper) bool { return !r.rollingBack() && r.stack.Fresh(k.row.PhysicalID) }
	if err != nil || len(keepers) == 0 || slices.ContainsFunc(keepers, justCreated) {
		return err
	}
	k := keepers[len(keepers)-1]
	if err := r.createAgain(ctx, r.nameOf(k), k.row, s.LogicalID+" may have taken its place"); err != nil {
		return fmt.Errorf("the web ACL of %s was not restored: %w", r.nameOf(k), err)
	}
	return nil
}

// restoreAfterFailure is called with the error of a create. The provider deletes what a failed create has left,
// which may have displaced another association by then.
func (r *Repairer) restoreAfterFailure(ctx context.Context, s step.Create, failure error) {
	failed, ok := errors.AsType[*cloudcontrol.FailedError](failure)
	if !ok || failed.Left() == "" {
		return
	}
	id, remnant := s.Change.LogicalID, staterow.New(s.Change.Type, failed.Left(), s.Request.Properties)
	if err := r.restoreWebACL(ctx, step.Delete{LogicalID: id, Row: remnant, Unplanned: true}); err != nil {
		r.report.Warn("%s (%s): check that its resource still has a web ACL: %v", id, s.Change.Type, err)
	}
}
