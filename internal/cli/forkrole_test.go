package cli

import (
	"strings"
	"testing"
)

// GitHub gives forks no repository variables, so a role that reads its account from one has none.
func TestOnlyAForksCheckPassesWithARoleThatLacksItsAccount(t *testing.T) {
	const role = "arn:aws:iam:::role/plan"
	w := newPullWorld(t)
	w.propose(twoAccounts, withJobs(twoAccounts))
	refused := func(with map[string]string) {
		t.Helper()
		with["role-arn"], with["app"], with["base-app"] = role, "cdk.out", "base/cdk.out"
		if log, passed := w.step(with, "pull_request"); passed || !strings.Contains(log, "expected a role ARN") {
			t.Errorf("%v passed: %t, want a refusal of the role:\n%s", with, passed, log)
		}
	}
	refused(map[string]string{"command": "diff", "only-new-changes": "true"})

	w.fork = true
	w.push()
	refused(map[string]string{"command": "diff"})
	refused(map[string]string{"command": "deploy"})
	w.inputs["role-arn"] = role
	w.want(true, "Jobs")
	w.propose(twoAccounts, shorterLog)
	w.want(false, "data-loss")
}
