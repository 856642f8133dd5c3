package githubtest

import (
	"net/http"
	"slices"
	"strings"
	"time"
)

// history is the Git history of all repositories.
type history struct {
	parents  map[string]string // each commit's parent
	branches map[string]string
	heads    map[pullKey]string
	merged   map[pullKey]time.Time
	rebased  map[pullKey]string // the last commit, which is the merge_commit_sha
}

func newHistory() history {
	return history{map[string]string{}, map[string]string{}, map[pullKey]string{}, map[pullKey]time.Time{}, map[pullKey]string{}}
}

// Push adds a commit and points a branch at it. A root commit has the parent "".
func (s *Server) Push(branch, commit, parent string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.history.parents[commit], s.history.branches[branch] = parent, commit
}

// Open opens a pull request with the given head, or moves its head.
func (s *Server) Open(repo string, number int, head string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := pullKey{repo, number}
	s.states[key], s.history.heads[key] = "open", head
	delete(s.history.merged, key)
}

// describe sets the head and the merge time of a pull request.
func (h history) describe(key pullKey, pull map[string]any) {
	pull["merged_at"] = nil
	if at, ok := h.merged[key]; ok {
		pull["merged_at"] = at
	}
	if last := h.rebased[key]; last != "" {
		pull["merge_commit_sha"] = last
	}
	if head := h.heads[key]; head != "" {
		pull["head"].(map[string]any)["sha"] = head
	}
}

// ancestry returns the commits from the root to ref, inclusive, or none for an unknown ref.
func (h history) ancestry(ref string) (commits []string) {
	if commit, ok := h.branches[ref]; ok {
		ref = commit
	}
	for parent, ok := h.parents[ref]; ok; parent, ok = h.parents[ref] {
		commits, ref = slices.Insert(commits, 0, ref), parent
	}
	return commits
}

func (s *Server) compare(w http.ResponseWriter, r *http.Request, _ token) {
	from, to, _ := strings.Cut(r.PathValue("basehead"), "...")
	base, head := s.history.ancestry(from), s.history.ancestry(to)
	common := 0
	for common < min(len(base), len(head)) && base[common] == head[common] {
		common++
	}
	if common == 0 {
		refuse(w, http.StatusNotFound, "Not Found")
		return
	}
	ahead, behind, status := len(head)-common, len(base)-common, "identical"
	switch {
	case ahead > 0 && behind > 0:
		status = "diverged"
	case ahead > 0:
		status = "ahead"
	case behind > 0:
		status = "behind"
	}
	commits := []map[string]any{}
	for _, sha := range head[common:] {
		commits = append(commits, s.commit(sha))
	}
	reply(w, http.StatusOK, map[string]any{
		"url": s.URL, "html_url": s.URL, "permalink_url": s.URL, "diff_url": s.URL, "patch_url": s.URL,
		"base_commit": s.commit(base[len(base)-1]), "merge_base_commit": s.commit(base[common-1]),
		"status": status, "ahead_by": ahead, "behind_by": behind, "total_commits": ahead, "commits": commits,
	})
}

func (s *Server) commit(sha string) map[string]any {
	parents := []map[string]string{}
	if parent := s.history.parents[sha]; parent != "" {
		parents = append(parents, map[string]string{"sha": parent, "url": s.URL})
	}
	return map[string]any{
		"sha": sha, "node_id": "C_" + sha, "url": s.URL, "html_url": s.URL, "comments_url": s.URL, "author": nil, "committer": nil, "parents": parents,
		"commit": map[string]any{"url": s.URL, "author": nil, "committer": nil, "message": "", "comment_count": 0, "tree": map[string]string{"sha": sha, "url": s.URL}},
	}
}

func (s *Server) matchingRefs(w http.ResponseWriter, r *http.Request, _ token) {
	refs := []map[string]any{}
	for branch, sha := range s.history.branches {
		if strings.HasPrefix("heads/"+branch, r.PathValue("ref")) {
			refs = append(refs, map[string]any{"ref": "refs/heads/" + branch, "node_id": "R", "url": s.URL, "object": map[string]string{"type": "commit", "sha": sha, "url": s.URL}})
		}
	}
	reply(w, http.StatusOK, refs)
}
