package compat

import "testing"

// The failed deploy changed the function, and stopped before it published a version.
func TestVersionThatAnEarlierReleaseLeftOutdatedIsRenewed(t *testing.T) {
	forBuckets(t, "captured", `"cdkd-action:captured"`, func(a *account) {
		a.wantExit(0, "deploy --app snapshot --via-cc-api AWS::Lambda::Version") // the built-in emulator publishes no versions
		a.wantExit(1, "deploy --app snapshot --no-rollback --parameters Host=new --parameters Value=REJECT")
	}, func(a *account) {
		a.wantOutput(0, "diff --app snapshot --parameters Host=new --parameters Value=added", "renewed because an earlier run changed what it captured")
	})
}
