package account

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/analysis/permission"
	"github.com/org/cdkd-action/internal/aws/probe"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// addPrechecks allows the read-only calls that a diff or dry run makes to predict whether AWS will
// accept a resource. It reports whether the policy must also allow reading the resource through
// Cloud Control.
func (b *policyBuilder) addPrechecks(r *template.Resource, provisionedBy string) bool {
	if b.opt.For != permission.Plan && b.opt.For != permission.Deploy {
		return false
	}
	actions, cloudControl := probe.Actions(b.router, r.Type, provisionedBy, r.Properties)
	key, hasKey := probe.KeyOf(b.router, r.Type, provisionedBy, r.Properties)
	looksUpPart := catalog.Of(r.Type).KeyHost.Type != "" && (hasKey || b.opt.For == permission.Deploy)
	if (hasKey && key.IsName) || looksUpPart {
		// If the resource's name or key is already taken, this call finds the CloudFormation stack
		// that owns it.
		actions = append(actions, "cloudformation:DescribeStackResources")
	}
	b.optional.Allow("", ReadActions(actions), permission.Anything)
	// The IAM policy for deploys already allows Cloud Control reads, so only the IAM policy for
	// plans needs them added.
	return cloudControl && b.opt.For == permission.Plan
}

// addPrecheckReads adds, as optional permissions, the Cloud Control reads that a plan uses to check
// resources of the given types.
func (b *policyBuilder) addPrecheckReads(ctx context.Context, region string, types map[string]bool) {
	reads := *b
	reads.policy = b.optional
	reads.addCloudControlReads(ctx, region, types)
	b.optional, b.notes = reads.policy, reads.notes
}

// optionalActions lists actions that a run uses only to confirm a setting, explain a failure or improve a
// rollback. They are reported as optional if the caller lacks them.
var optionalActions = strings.Fields(`cloudformation:CancelUpdateStack ec2:DescribeNetworkInterfaces
	ecs:DescribeTaskDefinition lambda:ListVersionsByFunction logs:GetLogEvents`)

// splitMissing separates the denied actions that a run needs from those that it can skip.
func splitMissing(denied []string, required []permission.Statement) (missing, optional []string) {
	for _, d := range denied {
		action, _, _ := strings.Cut(d, " ")
		if !slices.Contains(optionalActions, action) && slices.ContainsFunc(required, func(s permission.Statement) bool { return slices.Contains(s.Actions, action) }) {
			missing = append(missing, d)
		} else {
			optional = append(optional, action)
		}
	}
	return missing, slices.Compact(optional)
}
