package github

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

// A commitGraph has each commit's parents. Unlike githubtest, it has merge commits, and limits a comparison.
type commitGraph map[string][]string

// ancestors returns a commit and all before it, oldest first.
func (g commitGraph) ancestors(commit string, seen map[string]bool) (all []string) {
	if seen[commit] {
		return nil
	}
	seen[commit] = true
	for _, parent := range g[commit] {
		all = append(all, g.ancestors(parent, seen)...)
	}
	return append(all, commit)
}

// compare follows https://docs.github.com/en/rest/commits/commits#compare-two-commits.
func (g commitGraph) compare(w http.ResponseWriter, r *http.Request) {
	base, head, _ := strings.Cut(r.PathValue("range"), "...")
	inBase := map[string]bool{}
	g.ancestors(base, inBase)
	status := "diverged"
	if inBase[head] {
		status = "behind"
	} else if slices.Contains(g.ancestors(head, map[string]bool{}), base) {
		status = "ahead"
	}
	type commit struct {
		SHA     string   `json:"sha"`
		Parents []commit `json:"parents"`
	}
	var commits []commit
	for _, sha := range g.ancestors(head, inBase) {
		c := commit{SHA: sha}
		for _, parent := range g[sha] {
			c.Parents = append(c.Parents, commit{SHA: parent})
		}
		commits = append(commits, c)
	}
	list, _ := json.Marshal(commits[max(0, len(commits)-250):])
	fmt.Fprintf(w, `{"status": %q, "commits": %s}`, status, list)
}

func TestOnlyAFormerHeadOfTheBranchCountsAsMerged(t *testing.T) {
	graph := commitGraph{
		"pushed": {"root"}, "inside": {"root"}, "merge": {"pushed", "inside"}, "first": {"merge"}, "last": {"first"},
		"stacked": {"last"}, "forwarded": {"stacked"}, "c0": {"forwarded"}, "unmerged": {"merge"}, "later": {"c600"},
	}
	for i := range 600 {
		graph[fmt.Sprint("c", i+1)] = []string{fmt.Sprint("c", i)}
	}
	pull := func(head, base, mergeCommit string) string {
		return fmt.Sprintf(`{"number": 7, "merged_at": "2026-01-01T00:00:00Z", "head": {"ref": %q}, "base": {"ref": %q}, "merge_commit_sha": %q}`, head, base, mergeCommit)
	}
	pulls := map[string]string{
		"pushed": pull("develop", "main", "elsewhere") + `, {"number": 8, "base": {"ref": "develop"}}`,
		"merge":  pull("topic", "develop", "merge") + "," + pull("develop", "main", "elsewhere"),
		"first":  pull("develop", "develop", "last"), "last": pull("develop", "develop", "last"), // from a fork
		"stacked": pull("part", "topic", "stacked") + "," + pull("topic", "develop", "c0"), "forwarded": pull("topic", "other", "c0"),
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/repos/acme/shop/compare/{range}", graph.compare)
	mux.HandleFunc("/repos/acme/shop/commits/{sha}/pulls", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, "["+pulls[r.PathValue("sha")]+"]") })
	server := httptest.NewServer(mux)
	defer server.Close()
	env := map[string]string{"GITHUB_API_URL": server.URL, "GITHUB_REPOSITORY": "acme/shop", "GITHUB_REF": "refs/heads/develop", "GITHUB_SHA": "c600"}
	check := func(commit string) string {
		return fmt.Sprint(NewHistory(func(name string) string { return env[name] }, Options{Commit: commit, Client: ClientOptions{Token: "ghs_read"}}).CheckMerged(t.Context()))
	}
	const merged, unmerged, partial = "<nil>", "not a merged commit of develop", "in the middle of pull request 7"
	for commit, want := range map[string]string{
		"c599": merged, "pushed": merged, "merge": merged, "last": merged,
		"inside": unmerged, "unmerged": unmerged, "later": unmerged,
		"first": partial, "stacked": partial, "forwarded": partial,
	} {
		if got := check(commit); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", commit, got, want)
		}
	}
	env["GITHUB_REF"] = "refs/tags/develop"
	if got := check("merge"); got == merged {
		t.Error("a run of a tag vouches for a commit")
	}
}
