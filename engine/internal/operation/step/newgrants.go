package step

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/model/undoorder"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/testhook"
)

// runsAs maps each type whose update is live within seconds to the property with its role.
var runsAs = map[string]string{restype.LambdaFunction: "Role", "AWS::StepFunctions::StateMachine": "RoleArn"}

// AwaitGrants holds the update of a function or state machine until the access that this stack's deploy
// gave to its role has propagated. It holds an ECS service until the roles that it names have.
func (x *Executor) AwaitGrants(ctx context.Context, c *plan.Change, properties *value.Object) error {
	if c.Type == restype.ECSService {
		return x.awaitServiceRoles(ctx, c, properties)
	}
	role := properties.String(runsAs[c.Type])
	if role == "" || !releasesInPlace(c) || x.stack.Run.Options.Wait == provider.WaitNone {
		return nil
	}
	req := x.cloud.Request(c.LogicalID, c.Type)
	delay := req.Session.PolicyDelay(role)
	// If the role also lost access, the running code may fail until this very update.
	if delay == 0 || !undoorder.OnlyWiden(x.accessChanges(path.Base(role))) {
		return nil
	}
	return x.awaitPropagation(ctx, req, delay, "its role's new permissions to propagate, because the update may need them")
}

// awaitServiceRoles waits whatever the wait mode, because ECS accepts a role that it cannot assume yet, and then
// fails the deployment (cdkd issue 9346). The task's own roles need no wait, because ECS starts tasks again.
func (x *Executor) awaitServiceRoles(ctx context.Context, c *plan.Change, properties *value.Object) error {
	if c.Action != plan.Create && c.Action != plan.Replace && !releasesInPlace(c) {
		return nil
	}
	req, roles := x.cloud.Request(c.LogicalID, c.Type), rolesOfService(properties)
	// A role can get its policy during the wait, since the service need not depend on that policy.
	for awaited := time.Now(); ; {
		propagated := req.Session.RolesPropagated(roles)
		if !propagated.After(awaited) {
			return nil
		}
		err := x.awaitPropagation(ctx, req, time.Until(propagated), "its roles to propagate, because ECS fails a deployment if it cannot assume one")
		if err != nil {
			return err
		}
		awaited = propagated
	}
}

// rolesOfService returns the roles that a service names, for example for its lifecycle hooks and volumes.
func rolesOfService(properties *value.Object) []string {
	texts := refmatch.Strings(provider.Without(properties, []string{"Tags", "Role"}))
	arns := slices.DeleteFunc(texts, func(text string) bool { return !strings.Contains(text, ":role/") })
	return append(arns, refmatch.Strings(properties.Value("Role"))...) // it may be a name
}

// releasesInPlace reports whether a change is an update of more than tags.
func releasesInPlace(c *plan.Change) bool {
	inPlace := c.Action == plan.Update || c.Action == plan.MayReplace
	return inPlace && slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool { return p.Path != "Tags" })
}

func (x *Executor) awaitPropagation(ctx context.Context, req *provider.Request, delay time.Duration, what string) error {
	line := fmt.Sprintf("waiting %s for %s", max(delay.Round(time.Second), time.Second), what)
	req.Waiting(line, line)
	defer req.Waiting("", "")
	err := provider.Sleep(ctx, x.stack.Stop(), delay/time.Duration(testhook.GrantWaitFactor))
	if err != nil {
		return errors.Join(run.ErrNotStarted, err)
	}
	return nil
}

// accessChanges returns the stack's completed operations on a role, and on the policies that it has or had.
func (x *Executor) accessChanges(role string) []*state.Operation {
	var managedPolicies []string
	for _, row := range x.inventory.All() {
		if row.ResourceType == restype.Role && row.PhysicalID == role {
			managedPolicies = refmatch.Strings(row.Properties.Value("ManagedPolicyArns"))
		}
	}
	return slices.DeleteFunc(x.inventory.Completed(), func(op *state.Operation) bool {
		if op.ResourceType != restype.Role && !restype.IsRolePolicy(op.ResourceType) {
			return true
		}
		roles := rolesOf(staterow.New(op.ResourceType, op.PhysicalID, op.Properties))
		if op.Previous != nil {
			roles = append(roles, rolesOf(op.Previous)...)
		}
		return !slices.Contains(roles, role) && !slices.Contains(managedPolicies, op.PhysicalID)
	})
}
