package account

import (
	"github.com/org/cdkd-action/engine/internal/probe"
	"github.com/org/cdkd-action/engine/permission"
	"github.com/org/cdkd-action/engine/template"
)

// addPrechecks covers the reads of a diff or dry run. It reports whether they include
// reading the resource through Cloud Control.
func (b *policyBuilder) addPrechecks(r *template.Resource, provisionedBy string) bool {
	if b.opt.For != permission.Plan && b.opt.For != permission.Deploy {
		return false
	}
	actions, cloudControl := probe.Actions(b.router, r.Type, provisionedBy, r.Properties)
	if key, ok := probe.KeyOf(b.router, r.Type, provisionedBy, r.Properties); ok && key.IsName {
		actions = append(actions, "cloudformation:DescribeStackResources") // whether CloudFormation manages the holder
	}
	b.policy.Allow("", actions, permission.Anything)
	return cloudControl && b.opt.For == permission.Plan // a deploy reads it anyway
}
