package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestOldAppDeploysAfterAFailedReleaseEnabledObjectLock(t *testing.T) {
	t.Parallel()
	const versioned = `"VersioningConfiguration": {"Status": "Enabled"}`
	old, locked := declareAWS("Bucket", "S3::Bucket", versioned), declareAWS("Bucket", "S3::Bucket", `"ObjectLockEnabled": true, `+versioned)
	s := enginetest.StartStack(t, "{}")
	s.Declare(old)
	s.Want(s.Process().Deploy(), result.Success)

	s.Declare(enginetest.ThenQueue(locked)...)
	s.FailDeploy()
	if left := fmt.Sprint(s.Rollback().Unaddressed); !strings.Contains(left, "Object Lock stays enabled") {
		t.Errorf("the rollback reports %s", left)
	}
	s.Declare(old)
	s.Want(s.Process().Deploy(), result.NoChange)

	for _, app := range []string{locked, old} {
		s.Declare(app)
		s.Want(s.Process().Deploy(), result.Success)
	}
}

func TestAnotherClassReplacesALogGroup(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	declare := func(class string) {
		s.Declare(fmt.Sprintf(`"Logs": {"Type": "AWS::Logs::LogGroup", "UpdateReplacePolicy": "Retain", "Properties": {"LogGroupClass": %q}}`, class))
	}
	declare("STANDARD")
	s.Want(s.Process().Deploy(), result.Success)
	original := *s.IDOf("Logs")
	declare("INFREQUENT_ACCESS")
	s.Want(s.Process().Deploy(), result.Success)
	if *s.IDOf("Logs") == original || s.CountRequests("DeleteLogGroup") != 0 {
		t.Errorf("want a new group beside %s", original)
	}
}
