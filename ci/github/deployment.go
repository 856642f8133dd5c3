package github

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/google/go-github/v60/github"
)

// A DeploymentState is the state of a GitHub deployment.
// https://docs.github.com/rest/deployments/statuses
type DeploymentState string

// The states that are used here.
const (
	DeploymentInProgress DeploymentState = "in_progress"
	DeploymentSuccess    DeploymentState = "success"
	DeploymentFailure    DeploymentState = "failure"
	DeploymentError      DeploymentState = "error" // the run did not finish
	DeploymentInactive   DeploymentState = "inactive"
)

// A DeploymentStatus is one status of a deployment.
type DeploymentStatus struct {
	State       DeploymentState
	Description string // truncated to GitHub's limit of 140 characters
	URL         string // the environment's URL, or ""
}

// CreateDeployment creates a GitHub deployment of the run's commit to an environment, and returns
// its ID. It requires deployments: write.
func CreateDeployment(ctx context.Context, getenv func(string) string, opt Options, environment string) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(opt.Limit, Limit))
	defer cancel()
	c, owner, repo, err := newDeployments(getenv, opt)
	if err != nil {
		return 0, err
	}
	// For a pull request, use the head commit: GITHUB_SHA is a temporary merge commit.
	ref := getenv("GITHUB_SHA")
	if pr, ok, err := SelectPullRequest(getenv, opt.PullRequest); err == nil && ok {
		if pr, err = c.withHead(ctx, pr, opt); err != nil {
			return 0, err
		}
		ref = cmp.Or(pr.Head, ref)
	}
	// By default GitHub refuses a deployment until all status checks pass, but this run is itself
	// an unfinished check. Require none, and leave it to the workflow to decide when to deploy.
	made, err := withRetry(ctx, false, func() (*github.Deployment, error) {
		d, _, err := c.rest.Repositories.CreateDeployment(ctx, owner, repo, &github.DeploymentRequest{
			Ref: &ref, Environment: &environment, AutoMerge: github.Bool(false), RequiredContexts: &[]string{},
		})
		return d, err
	})
	if err != nil {
		return 0, fmt.Errorf("create a deployment to environment %q: %w", environment, deploymentRefused(err))
	}
	return made.GetID(), SetDeploymentStatus(ctx, getenv, opt, made.GetID(), DeploymentStatus{State: DeploymentInProgress})
}

// SetDeploymentStatus adds a status to a deployment, with a link to the run.
func SetDeploymentStatus(ctx context.Context, getenv func(string) string, opt Options, id int64, status DeploymentStatus) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(opt.Limit, Limit))
	defer cancel()
	c, owner, repo, err := newDeployments(getenv, opt)
	if err != nil {
		return err
	}
	in := &github.DeploymentStatusRequest{State: github.String(string(status.State))}
	if status.Description != "" {
		in.Description = github.String(firstRunes(status.Description, 140))
	}
	if status.URL != "" {
		in.EnvironmentURL = &status.URL
	}
	if server, run := getenv("GITHUB_SERVER_URL"), getenv("GITHUB_RUN_ID"); server != "" && run != "" {
		in.LogURL = github.String(server + "/" + owner + "/" + repo + "/actions/runs/" + run)
	}
	_, err = withRetry(ctx, true, func() (*github.DeploymentStatus, error) { // safe to retry: a duplicate status is harmless
		s, _, err := c.rest.Repositories.CreateDeploymentStatus(ctx, owner, repo, id, in)
		return s, err
	})
	if err != nil {
		return fmt.Errorf("set the status of deployment %d to %s: %w", id, status.State, deploymentRefused(err))
	}
	return nil
}

// DeploymentEnded reports whether GitHub is known to have a final status for a deployment.
func DeploymentEnded(ctx context.Context, getenv func(string) string, opt Options, id int64) bool {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(opt.Limit, Limit))
	defer cancel()
	c, owner, repo, err := newDeployments(getenv, opt)
	if err != nil {
		return false
	}
	statuses, _, _ := c.rest.Repositories.ListDeploymentStatuses(ctx, owner, repo, id, nil)
	return slices.ContainsFunc(statuses, func(s *github.DeploymentStatus) bool { return s.GetState() != string(DeploymentInProgress) })
}

// DeactivateEnvironment marks an environment's deployments inactive, from the newest back to the
// last successful one. Older deployments were superseded when that one succeeded.
func DeactivateEnvironment(ctx context.Context, getenv func(string) string, opt Options, environment string) error {
	c, owner, repo, err := newDeployments(getenv, opt)
	if err != nil {
		return err
	}
	all, err := withRetry(ctx, true, func() ([]*github.Deployment, error) {
		all, _, err := c.rest.Repositories.ListDeployments(ctx, owner, repo, &github.DeploymentsListOptions{Environment: environment, ListOptions: github.ListOptions{PerPage: 100}})
		return all, err
	})
	if err != nil {
		return fmt.Errorf("list the deployments to environment %q: %w", environment, deploymentRefused(err))
	}
	for _, d := range all {
		// If the statuses cannot be read, treat the deployment as unsuccessful and go on to older
		// ones.
		statuses, _, _ := c.rest.Repositories.ListDeploymentStatuses(ctx, owner, repo, d.GetID(), nil)
		err := SetDeploymentStatus(ctx, getenv, opt, d.GetID(), DeploymentStatus{State: DeploymentInactive, Description: "Destroyed"})
		if err != nil || slices.ContainsFunc(statuses, func(s *github.DeploymentStatus) bool { return s.GetState() == string(DeploymentSuccess) }) {
			return err
		}
	}
	return nil
}

func newDeployments(getenv func(string) string, opt Options) (c *client, owner, repo string, err error) {
	owner, repo, found := strings.Cut(getenv("GITHUB_REPOSITORY"), "/")
	if !found {
		return nil, "", "", fmt.Errorf("GITHUB_REPOSITORY is %q, want owner/repository", getenv("GITHUB_REPOSITORY"))
	}
	c, err = newClient(getenv, opt.Client)
	return c, owner, repo, err
}

func deploymentRefused(err error) error {
	r, ok := errors.AsType[*github.ErrorResponse](err)
	if !ok || r.Response == nil {
		return err
	}
	switch r.Response.StatusCode {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound:
		return fmt.Errorf("GitHub rejected the request (%d %s); give the job the permission deployments: write, or remove the environment input", r.Response.StatusCode, r.Message)
	}
	return err
}

func firstRunes(text string, n int) string {
	if r := []rune(text); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return text
}
