package cloudcontrol

import (
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

// retryWithoutAdditions resends a rejected patch without the values that the service added to declared
// objects, which CloudFormation would not send. Undeclared security settings, lists and objects stay,
// and so does every declared value, which may have been changed on purpose. It returns the rejection
// if there is nothing to remove, or if the run will retry the update anyway.
func (u *update) retryWithoutAdditions(ctx context.Context, live *value.Object, rejection error) error {
	added := u.additions(live, func(path []string, _ any) bool { return u.inDeclaredObject(path) })
	if added == nil || retry.ClassifierOf(ctx).Of(rejection) != retry.Final {
		return rejection
	}
	var names []string
	for _, path := range added {
		names = append(names, strings.Join(path, "."))
		u.corrections = append(u.corrections, value.NewObject("op", "remove", "path", pointer(path)))
	}
	notice(u.r, fmt.Sprintf("%s (%s): AWS rejected the update; retrying without %s, which the template does not declare", u.r.LogicalID, u.r.Type, strings.Join(names, ", ")))
	err := u.send(ctx)
	if hasHandlerCode(err, types.HandlerErrorCodeNotUpdatable) || provider.HasCode(err, "NotUpdatableException") {
		// This refers to the removal, so it is no reason to replace the resource.
		return fmt.Errorf("%w; the retry failed too: %v", rejection, err)
	}
	return afterRejection(rejection, err)
}

// afterRejection reports the failure of a corrected patch after the rejection that led to it. It wraps
// only the later error, which says whether the update is still running and whether to retry it.
func afterRejection(first, err error) error {
	if err == nil || invalidReason(err) == invalidReason(first) {
		return err
	}
	return fmt.Errorf("%v; the retry failed too: %w", first, err)
}

// inDeclaredObject reports whether a live path is a member of an object that the template declares.
// Every element of a declared list counts as declared.
func (u *update) inDeclaredObject(path []string) bool {
	parents := []any{u.want}
	for _, name := range path[:len(path)-1] {
		parents = childrenOf(parents, name)
	}
	_, shared := catalog.SharedList(u.r.Type, path[0])
	isTags := u.typ != nil && path[0] == u.typ.TagProperty
	return len(path) > 1 && parents != nil && !shared && !isTags
}
