package github

import (
	"context"
	"regexp"
	"strings"
)

// generatedWorkflow matches the workflows that init writes along with the manual one. Their suffix names the
// app's directory. In the diff workflow of another branch than the default one, that branch comes first.
var generatedWorkflow = regexp.MustCompile(`/\.github/workflows/cdkd-(deploy|diff|drift|manual)([\w-]*)\.yml@`)

// nameSeparators matches what init replaces with a hyphen in a file's name.
var nameSeparators = regexp.MustCompile(`[^a-z0-9]+`)

// manualWorkflowFiles returns the names that the running workflow's manual one may have.
func manualWorkflowFiles(getenv func(string) string) []string {
	m := generatedWorkflow.FindStringSubmatch(getenv("GITHUB_WORKFLOW_REF"))
	if m == nil {
		return []string{"cdkd-manual.yml"}
	}
	kind, suffix := m[1], m[2]
	files := []string{"cdkd-manual" + suffix + ".yml"}
	branch := "-" + strings.Trim(nameSeparators.ReplaceAllString(strings.ToLower(getenv("GITHUB_BASE_REF")), "-"), "-")
	if kind == "diff" && strings.HasPrefix(suffix+"-", branch+"-") {
		files = append(files, "cdkd-manual"+strings.TrimPrefix(suffix, branch)+".yml")
	}
	return files
}

// ManualWorkflowURL returns the page of the manual workflow that init writes, or "" if the default
// branch lacks it or the token may not read contents. It asks GitHub because the job may have no checkout.
func ManualWorkflowURL(ctx context.Context, getenv func(string) string, opt ClientOptions) string {
	server, repository := getenv("GITHUB_SERVER_URL"), getenv("GITHUB_REPOSITORY")
	owner, repo, found := strings.Cut(repository, "/")
	c, err := newClient(getenv, opt)
	if err != nil || !found || server == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, Limit)
	defer cancel()
	for _, file := range manualWorkflowFiles(getenv) {
		_, _, _, err := c.rest.Repositories.GetContents(ctx, owner, repo, ".github/workflows/"+file, nil)
		if err == nil {
			return server + "/" + repository + "/actions/workflows/" + file
		}
	}
	return ""
}
