package enginetest

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testhook"
	"github.com/org/cdkd-action/internal/testutil/plancheck"
)

// reporters maps a sandbox's URL to the function that fails its test.
var reporters sync.Map

// failedOutsideTest is set if a deploy to another endpoint, whose test is unknown, broke a rule.
var failedOutsideTest atomic.Bool

// ReportViolations passes each violation of package plancheck's rules in a sandbox to report. By
// default, a violation fails the test that started the sandbox.
func ReportViolations(t *testing.T, cloud *sandbox.Sandbox, report func(error)) {
	reporters.Store(cloud.URL, report)
	t.Cleanup(func() { reporters.Delete(cloud.URL) })
}

// checkDeploys checks each deploy of an engine against its plan.
func checkDeploys(caller aws.Config) testhook.Watcher {
	return plancheck.NewRecorder(func(d *plancheck.Deploy) {
		err := d.Check()
		if err == nil {
			return
		}
		if report, ok := reporters.Load(aws.ToString(caller.BaseEndpoint)); ok {
			report.(func(error))(err)
			return
		}
		failedOutsideTest.Store(true)
		fmt.Fprintln(os.Stderr, "FAIL:", err)
	})
}
