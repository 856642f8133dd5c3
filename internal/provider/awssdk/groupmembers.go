package awssdk

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/internal/provider"
)

// memberListPauses are the waits between the listings of a group, which can still show a member that just left.
var memberListPauses = []time.Duration{time.Second, 2 * time.Second, 3 * time.Second}

// namedMembers is how many members a refusal names.
const namedMembers = 5

// refuseOthersMembers fails an unforced delete of a group that has members which the stack does not declare.
// kind is their plural, and list returns some of them.
func refuseOthersMembers(ctx context.Context, r *provider.Request, kind string, list func(context.Context, *provider.Request) ([]string, error)) error {
	if r.Force {
		return nil
	}
	others, err := list(ctx, r)
	for _, pause := range memberListPauses {
		if err != nil || len(others) == 0 {
			break
		}
		if err = provider.Sleep(ctx, r.Draining, pause); err == nil {
			others, err = list(ctx, r)
		}
	}
	if err != nil || len(others) == 0 {
		return err
	}
	names := strings.Join(others[:min(len(others), namedMembers)], ", ")
	return &provider.ForceError{Loss: fmt.Sprintf("%s that this stack did not add, such as %s", kind, names), Alternative: "move those " + kind + " to another group, or remove them"}
}

// trackedIn returns the stack's resources of a type whose property names the group r, alone or in a list.
func trackedIn(r *provider.Request, typ, property string) []*provider.Request {
	if r.Tracked == nil {
		return nil
	}
	isGroup := func(name string) bool { return strings.EqualFold(name, r.PhysicalID) }
	return slices.DeleteFunc(r.Tracked(typ), func(t *provider.Request) bool {
		return !isGroup(text(t.Properties, property)) && !slices.ContainsFunc(texts(t.Properties, property), isGroup)
	})
}
