package run

import (
	"slices"

	"github.com/org/cdkd-action/engine/guide"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/state"
)

const bugForm = "https://github.com/org/cdkd-action/issues/new?template=bug.yml"

// providerFaultRemedy returns the advice for a create or update that AWS rejected, in case the
// template is valid and the SDK provider is wrong. It returns "" for other failures.
func (r *Reporter) providerFaultRemedy(c *plan.Change, err error) string {
	types := r.env.Types()
	i := slices.IndexFunc(types, func(t provider.Resource) bool { return t.Type == c.Type })
	if i < 0 || c.Gone() || c.Route.ProvisionedBy != state.BySDK || r.env.Page(err) != guide.AWSRefused {
		return ""
	}
	bypass := "deploy with `--via-cc-api " + r.stack.Name + ":" + c.LogicalID + "`"
	if types[i].SDKOnly != "" {
		bypass = provider.ManualChangeAdvice(r.stack.Name, c.LogicalID, "")
	}
	return "check the properties. If `cdk deploy` accepts them, rerun with `--verbose` and report the log (" + bugForm + "). Then " + bypass
}
