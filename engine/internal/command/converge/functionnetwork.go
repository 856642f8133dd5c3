package converge

import (
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
)

// deletesNetworkOf reports whether a resource is a function, and the run also deletes one of its subnets or
// security groups. It sees those of the function's batch, of its stack and of the stacks that contain it.
func (l *Loop) deletesNetworkOf(function *state.Resource, batch []inventory.Instance) bool {
	ids := refmatch.Strings(function.Properties.Value("VpcConfig"))
	if function.ResourceType != restype.LambdaFunction || len(ids) == 0 {
		return false
	}
	leaving := slices.Clone(batch)
	for p := l.prover; p != nil; p = p.Parent {
		leaving = append(leaving, undeclaredIn(p)...)
	}
	return slices.ContainsFunc(leaving, func(in inventory.Instance) bool {
		policy := in.Row.DeletionPolicy
		if in.Role == inventory.Deposed {
			policy = in.Row.UpdateReplacePolicy
		}
		isNetwork := in.Row.ResourceType == restype.Subnet || in.Row.ResourceType == "AWS::EC2::SecurityGroup"
		return isNetwork && slices.Contains(ids, in.Row.PhysicalID) && !plan.Keeps(policy)
	})
}

// undeclaredIn returns the resources that a destroy or a deploy's plan removes from a stack.
func undeclaredIn(p *ownership.Prover) (removed []inventory.Instance) {
	cause, desired := p.Stack.Cause(), p.Desired()
	planned := func(id string) bool {
		if cause != checkpoint.Deploy || desired == nil {
			return false
		}
		c := desired.Plan.Change(id)
		return c != nil && c.Action == plan.Delete
	}
	for id, row := range p.Stack.Inventory.All() {
		if cause == checkpoint.Destroy || planned(id) {
			removed = append(removed, inventory.CurrentOf(id, row))
		}
	}
	return removed
}
