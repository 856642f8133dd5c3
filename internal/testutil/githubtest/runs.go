package githubtest

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"
)

// A Run is a finished workflow run.
type Run struct {
	ID                   int
	Path, Event          string // the workflow's file and trigger
	From, Branch, Commit string // the repository, branch and commit of its head
	Artifacts            []string
	Expired              bool // its artifacts have expired

	created time.Time
}

// AddRun adds a workflow run, which becomes the newest.
func (s *Server) AddRun(run Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	run.created = s.tick()
	s.runs = slices.Insert(s.runs, 0, run)
}

func (s *Server) artifacts(w http.ResponseWriter, r *http.Request, _ token) {
	found := []map[string]any{}
	for _, run := range s.runs {
		for _, name := range run.Artifacts {
			if wanted := r.FormValue("name"); wanted == "" || wanted == name {
				artifact := example("artifact")
				artifact["name"], artifact["expired"], artifact["workflow_run"] = name, run.Expired, map[string]int{"id": run.ID}
				found = append(found, artifact)
			}
		}
	}
	reply(w, http.StatusOK, map[string]any{"total_count": len(found), "artifacts": found})
}

func (s *Server) run(w http.ResponseWriter, r *http.Request, _ token) {
	i := slices.IndexFunc(s.runs, func(run Run) bool { return run.ID == atoi(r.PathValue("id"), 0) })
	if i < 0 {
		refuse(w, http.StatusNotFound, "Not Found")
		return
	}
	reply(w, http.StatusOK, s.runs[i].json())
}

// listRuns lists the runs that match the filters, newest first.
func (s *Server) listRuns(w http.ResponseWriter, r *http.Request, _ token) {
	matches := func(filter, value string) bool { return r.FormValue(filter) == "" || r.FormValue(filter) == value }
	var found []map[string]any
	for _, run := range s.runs {
		if matches("head_sha", run.Commit) && matches("branch", run.Branch) && matches("event", run.Event) {
			found = append(found, run.json())
		}
	}
	reply(w, http.StatusOK, map[string]any{"total_count": len(found), "workflow_runs": paged(s, w, r, found)})
}

func (run Run) json() map[string]any {
	body := example("workflow-run")
	head, _ := body["head_repository"].(map[string]any)
	if head == nil {
		head = map[string]any{}
	}
	body["id"], body["path"], body["event"] = run.ID, run.Path, run.Event
	body["head_repository"], head["full_name"], body["head_branch"], body["head_sha"] = head, run.From, run.Branch, run.Commit
	body["created_at"] = run.created
	return body
}

// example returns an example from GitHub's OpenAPI document, or an empty object if responses are not
// validated.
func example(name string) map[string]any {
	text := json.RawMessage(`{"value": {}}`)
	d, err := loadDescription(Versions[0])
	if d != nil {
		text = d.Components["examples"][name]
	}
	var example struct{ Value map[string]any }
	if err := errors.Join(err, json.Unmarshal(text, &example)); err != nil {
		panic(err)
	}
	return example.Value
}
