package githubtest

import (
	"net/http"
	"slices"
	"time"
)

// PullBranch is the head branch of every pull request.
const PullBranch = "topic"

// A labelEvent adds a label to a pull request, or removes it.
type labelEvent struct {
	kind, name string // kind is "labeled" or "unlabeled"
	at         time.Time
}

// A timeline has what happened to a pull request.
type timeline struct {
	opened time.Time
	from   string // the repository of its head
	events []labelEvent
}

// tick advances the clock of pull requests and runs by a second, which is the resolution of GitHub's times.
func (s *Server) tick() time.Time {
	s.elapsed += time.Second
	return time.Date(2025, time.January, 1, 0, 0, 0, 0, time.UTC).Add(s.elapsed)
}

// Wait advances the clock of pull requests and runs.
func (s *Server) Wait(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.elapsed += d
}

// Propose is like [Server.Open], and also starts a workflow run for the head. from is the head's repository.
func (s *Server) Propose(repo string, number int, from, head string) {
	s.Open(repo, number, head)
	s.mu.Lock()
	s.timelineOf(pullKey{repo, number}).from = from
	s.mu.Unlock()
	s.AddRun(Run{ID: 1, Event: "pull_request", From: from, Branch: PullBranch, Commit: head})
}

// Label adds a label to a pull request. Like GitHub, it records nothing if the label is already there.
func (s *Server) Label(repo string, number int, name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.timelineOf(pullKey{repo, number}); !slices.Contains(t.labels(), name) {
		t.events = append(t.events, labelEvent{"labeled", name, s.tick()})
	}
}

// Unlabel removes a label from a pull request.
func (s *Server) Unlabel(repo string, number int, name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.timelineOf(pullKey{repo, number}); slices.Contains(t.labels(), name) {
		t.events = append(t.events, labelEvent{"unlabeled", name, s.tick()})
	}
}

func (s *Server) timelineOf(key pullKey) *timeline {
	if s.timelines[key] == nil {
		s.timelines[key] = &timeline{opened: s.tick(), from: key.repo}
	}
	return s.timelines[key]
}

func (t *timeline) labels() (names []string) {
	for _, e := range t.events {
		names = slices.DeleteFunc(names, func(name string) bool { return name == e.name })
		if e.kind == "labeled" {
			names = append(names, e.name)
		}
	}
	return names
}

// describe sets the creation time, the head's place and the labels of a pull request.
func (t *timeline) describe(pull map[string]any) {
	labels := []map[string]any{}
	for i, name := range t.labels() {
		labels = append(labels, map[string]any{
			"id": i + 1, "node_id": "L", "url": "https://api.github.com/", "name": name, "description": "", "color": "ededed", "default": false,
		})
	}
	head := pull["head"].(map[string]any)
	pull["created_at"], pull["labels"], head["ref"] = t.opened, labels, PullBranch
	if repo, ok := head["repo"].(map[string]any); ok {
		repo["full_name"] = t.from
	} else {
		head["repo"] = map[string]any{"full_name": t.from}
	}
}

// issueEvents lists a pull request's label events, oldest first.
func (s *Server) issueEvents(w http.ResponseWriter, r *http.Request, _ token) {
	var all []map[string]any
	for i, e := range s.timelineOf(pullKey{repoOf(r), atoi(r.PathValue("number"), 0)}).events {
		all = append(all, map[string]any{
			"id": i + 1, "node_id": "E", "url": s.URL, "actor": Actions, "event": e.kind, "commit_id": nil, "commit_url": nil,
			"created_at": e.at, "performed_via_github_app": nil, "label": map[string]string{"name": e.name, "color": "ededed"},
		})
	}
	reply(w, http.StatusOK, paged(s, w, r, all))
}
