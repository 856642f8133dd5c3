package result

import "github.com/org/cdkd-action/engine/state"

// A Release says what a deploy by hand adds to its environment.
type Release struct {
	PullRequests []PullRequest // newest first
	Incomplete   bool          // there may be earlier ones
}

// A PullRequest is a merged pull request.
type PullRequest struct {
	Number     int
	Title, URL string
}

// DeployedCommit returns the latest commit that a stack has changes of, or nil.
func DeployedCommit(d state.Deployments) *state.Origin {
	for _, e := range d.Entries {
		if e.Commit != "" && e.Outcome != state.DeploymentRolledBack {
			return &e.Origin
		}
	}
	return nil
}
