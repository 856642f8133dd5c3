package run

import "github.com/org/cdkd-action/internal/provider"

// WaitsForRollouts reports whether the run waits until a release has stopped serving.
func (r *Run) WaitsForRollouts() bool {
	return r.Options.Wait.Includes(provider.WaitRollouts)
}

// WarnOfUnreadRollout warns that the run continues without waiting for a resource.
func (r *Reporter) WarnOfUnreadRollout(logicalID, typ string, denied error) {
	r.Warn("%s (%s): did not wait for its rollout, because its status could not be read: %v", logicalID, typ, denied)
}
