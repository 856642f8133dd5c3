package enginetest

import (
	"strings"
	"sync"
	"testing"

	"github.com/org/cdkd-action/engine"
)

type behavior int

const (
	consenting behavior = iota
	version1
)

// behaviors holds the exceptions to the default, by the name of the top-level test.
var behaviors sync.Map

// ConsentToDataLoss sets force-stateful-recreation for a top-level test and its subtests.
// Use it in tests that replace or remove data stores to check something else.
func ConsentToDataLoss(t *testing.T) { behaviors.Store(t.Name(), consenting) }

// UseVersion1 gives a top-level test and its subtests the options of behavior version 1.
func UseVersion1(t *testing.T) { behaviors.Store(t.Name(), version1) }

// withBehavior adds the checks and features of the newest behavior version. Generated
// names stay without the account's hash, so that tests can spell them.
func withBehavior(t testing.TB, opt engine.DeployOptions) engine.DeployOptions {
	top, _, _ := strings.Cut(t.Name(), "/")
	switch b, _ := behaviors.Load(top); b {
	case version1:
		return opt
	case consenting:
		opt.LoseData = []string{"true"}
	}
	opt.ProtectData, opt.StopAllOnRefusal, opt.FailOnRefusal = true, true, true
	opt.RefuseExchanges, opt.SchemaOrder = true, true
	opt.Features.RejectTakenNames = true
	opt.Features.ComparePasswords, opt.Features.RejectDuplicates = true, true
	opt.Features.HoldForAllConsumers = true
	opt.Features.MinimalUpdates, opt.Features.RejectUnchangeable = true, true
	opt.Features.ApplyTags, opt.Features.ApplyUpdatePolicies, opt.Features.RejectHelperScripts = true, true, true
	return opt
}
