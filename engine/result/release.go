package result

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
