package enginetest

import "github.com/org/cdkd-action/engine"

// Newest adds the options that the CLI sets under the newest behavior version.
func Newest(opt engine.DeployOptions) engine.DeployOptions {
	opt.ProtectData, opt.StopAllOnRefusal, opt.FailOnRefusal = true, true, true
	opt.RefuseExchanges, opt.SchemaOrder = true, true
	opt.Features.RejectTakenNames = true
	opt.Features.ComparePasswords, opt.Features.RejectDuplicates = true, true
	opt.Features.HoldForAllConsumers = true
	opt.Features.MinimalUpdates, opt.Features.RejectUnchangeable = true, true
	opt.Features.ApplyTags, opt.Features.ApplyUpdatePolicies, opt.Features.RejectHelperScripts = true, true, true
	return opt
}
