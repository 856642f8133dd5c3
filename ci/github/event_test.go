package github

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/testutil/externaldata"
)

// examples are GitHub's payloads by event, from @octokit/webhooks-examples.
func examples(t *testing.T, host string) map[string][]json.RawMessage {
	t.Helper()
	f, err := os.Open(filepath.Join(externaldata.Octokit(t), "webhooks-examples", host, "index.json"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var list []struct {
		Name     string
		Examples []json.RawMessage
	}
	if err := json.NewDecoder(f).Decode(&list); err != nil {
		t.Fatal(err)
	}
	all := map[string][]json.RawMessage{}
	for _, e := range list {
		all[e.Name] = e.Examples
	}
	return all
}

// eventEnv returns the environment of a run triggered by the payload.
func eventEnv(t *testing.T, event string, payload []byte) func(string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "event.json")
	if err := os.WriteFile(path, payload, 0o600); err != nil {
		t.Fatal(err)
	}
	return func(name string) string {
		return map[string]string{"GITHUB_EVENT_NAME": event, "GITHUB_EVENT_PATH": path, "GITHUB_REPOSITORY": "acme/shop"}[name]
	}
}

// Every event's payload is accepted, and only pull request events yield a pull request.
func TestOnlyPullRequestEventPayloadsYieldAPullRequest(t *testing.T) {
	for _, host := range []string{"api.github.com", "ghes-35"} {
		pulls, others := 0, 0
		for event, payloads := range examples(t, host) {
			for i, payload := range payloads {
				pr, ok, err := PullRequestFromEnv(eventEnv(t, event, payload))
				if event != "pull_request" {
					others++
					if ok || err != nil {
						t.Errorf("%s: %s %d: got %v, %v; want no pull request", host, event, i, pr, err)
					}
					continue
				}
				pulls++
				want := expectedPullRequest(t, payload)
				if d := cmp.Diff(want, pr); d != "" || !ok || err != nil {
					t.Errorf("%s: %s %d: %t, %v (-want +got):\n%s", host, event, i, ok, err, d)
				}
				// pull_request_target has the same payload.
				if got, ok, err := PullRequestFromEnv(eventEnv(t, "pull_request_target", payload)); !ok || err != nil || got != want {
					t.Errorf("%s: pull_request_target %d is %v, %t, %v; want the same result as for pull_request", host, i, got, ok, err)
				}
			}
		}
		if pulls < 7 || others < 50 {
			t.Errorf("%s has only %d payloads of pull requests and %d others", host, pulls, others)
		}
	}
}

// expectedPullRequest decodes a payload independently of the code under test.
func expectedPullRequest(t *testing.T, payload []byte) PullRequest {
	t.Helper()
	var all map[string]any
	if err := json.Unmarshal(payload, &all); err != nil {
		t.Fatal(err)
	}
	in := func(v any, path ...string) any {
		for _, name := range path {
			v = v.(map[string]any)[name]
		}
		return v
	}
	pull := all["pull_request"]
	return PullRequest{
		Owner: "acme", Repo: "shop", Number: int(in(all, "number").(float64)), Head: in(pull, "head", "sha").(string),
		Fork: in(pull, "head", "repo", "full_name") != in(pull, "base", "repo", "full_name"),
	}
}

func TestPullRequestFromAForkIsDetected(t *testing.T) {
	for _, tt := range []struct {
		name string
		repo string // the head repository
		want bool
	}{
		{"a fork", `{"full_name": "fork/shop"}`, true},
		{"a fork that was deleted since", `null`, true},
		{"the same repository", `{"full_name": "acme/shop"}`, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			payload := []byte(`{"number": 7, "pull_request": {"number": 7,
				"head": {"sha": "c0ffee", "repo": ` + tt.repo + `}, "base": {"repo": {"full_name": "acme/shop"}}}}`)
			want := PullRequest{Owner: "acme", Repo: "shop", Number: 7, Head: "c0ffee", Fork: tt.want}
			for _, event := range []string{"pull_request", "pull_request_target"} {
				if pr, ok, err := PullRequestFromEnv(eventEnv(t, event, payload)); !ok || err != nil || pr != want {
					t.Errorf("%s: got %+v, %t, %v; want %+v", event, pr, ok, err, want)
				}
			}
			if _, ok, err := PullRequestFromEnv(eventEnv(t, "pull_request_review", payload)); ok || err != nil {
				t.Errorf("a review counts as a pull request: %t, %v", ok, err)
			}
		})
	}
}

// A merge_group event has no field for the pull request's number, so the number is parsed from the
// branch name.
func TestPullRequestNumberIsParsedFromMergeQueueBranch(t *testing.T) {
	for i, payload := range examples(t, "api.github.com")["merge_group"] {
		var e struct {
			Group struct {
				HeadRef string `json:"head_ref"`
			} `json:"merge_group"`
		}
		if err := json.Unmarshal(payload, &e); err != nil {
			t.Fatal(err)
		}
		if m := mergeGroup.FindStringSubmatch(e.Group.HeadRef); m == nil || m[1] != "104" {
			t.Errorf("%d: %q names pull request %q; want 104", i, e.Group.HeadRef, m)
		}
	}
}
