package retry

import "testing"

// The Terraform AWS provider retries this error in internal/service/rds/cluster.go.
func TestDeletionProtectionErrorIsRetriedOnlyIfProtectionWasJustDisabled(t *testing.T) {
	err := awsError("InvalidParameterCombination", "Cannot delete protected Cluster, please disable deletion protection and try again.", 400)
	for _, removed := range []bool{false, true} {
		if class := (Classifier{Deleting: true, Unprotected: removed}).Of(err); (class != Final) != removed {
			t.Errorf("protection removed = %t: %s", removed, class)
		}
	}
}
