package githubtest

import (
	"net/http"
	"time"
)

// A pullKey names a pull request.
type pullKey struct {
	repo   string
	number int
}

// Merge marks a pull request as merged and associates a commit with it.
func (s *Server) Merge(repo, commit string, number int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pulls[repo+"@"+commit] = append(s.pulls[repo+"@"+commit], number)
	s.history.merged[pullKey{repo, number}] = time.Now().UTC()
}

// Rebase is like [Server.Merge] for a pull request that has put several commits on its base, oldest first.
func (s *Server) Rebase(repo string, number int, commits ...string) {
	for _, commit := range commits {
		s.Merge(repo, commit, number)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.history.rebased[pullKey{repo, number}] = commits[len(commits)-1]
}

// Pull makes a pull request that is "open" or "closed".
func (s *Server) Pull(repo string, number int, state string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.states[pullKey{repo, number}] = state
}

func (s *Server) pullsOf(w http.ResponseWriter, r *http.Request, _ token) {
	repo := r.PathValue("owner") + "/" + r.PathValue("repo")
	out := []map[string]any{}
	for _, number := range s.pulls[repo+"@"+r.PathValue("sha")] {
		pull := examplePull()
		pull["number"], pull["merge_commit_sha"], pull["state"] = number, r.PathValue("sha"), "closed"
		s.history.describe(pullKey{repo, number}, pull)
		out = append(out, pull)
	}
	reply(w, http.StatusOK, out)
}

// pull serves the pull requests added with [Server.Pull].
func (s *Server) pull(w http.ResponseWriter, r *http.Request, _ token) {
	number := atoi(r.PathValue("number"), 0)
	key := pullKey{r.PathValue("owner") + "/" + r.PathValue("repo"), number}
	state := s.states[key]
	if state == "" {
		refuse(w, http.StatusNotFound, "Not Found")
		return
	}
	pull := examplePull()
	pull["number"], pull["state"] = number, state
	s.history.describe(key, pull)
	s.timelineOf(key).describe(pull)
	// Add the fields that GitHub returns for a single pull request but not in a list.
	for _, name := range []string{"additions", "changed_files", "comments", "commits", "deletions", "review_comments"} {
		pull[name] = 1
	}
	pull["mergeable"], pull["mergeable_state"], pull["merged"], pull["maintainer_can_modify"], pull["merged_by"] = nil, "unknown", false, false, nil
	reply(w, http.StatusOK, pull)
}
