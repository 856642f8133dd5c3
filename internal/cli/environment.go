package cli

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/routine"
)

// An environment reports a deploy as a GitHub deployment. A GitHub error is logged as a notice and
// does not fail the step.
type environment struct {
	step *step
	made routine.Group
	id   int64  // deployment ID, or 0
	url  string // the environment's URL, set after a successful deploy
}

// beginEnvironment creates the GitHub deployment in the background.
func (s *step) beginEnvironment() *environment {
	e := &environment{step: s}
	if s.in.Environment == "" || s.in.DryRun || !s.surface.InStep() || s.in.GitHubToken == "" {
		return e
	}
	ctx, cancel := s.window.Interruptible(context.Background())
	e.made.Go(func() {
		defer cancel()
		id, err := github.CreateDeployment(ctx, s.surface.Getenv, s.commentOptions(), s.in.Environment)
		if id != 0 {
			e.id = id
			s.postWriter.keep(keptDeployment, strconv.FormatInt(id, 10))
		}
		s.notice(err, guide.GitHub)
	})
	return e
}

// end sets the deployment's status from the run's outcome.
func (e *environment) end(run *result.Run, end ci.Ending) {
	e.made.Wait()
	if e.id == 0 {
		return
	}
	status := github.DeploymentStatus{State: github.DeploymentFailure, Description: report.Title(run)}
	switch {
	case end.StepCode == 0:
		status.State = github.DeploymentSuccess
		e.url = e.step.environmentURL(run)
		status.URL = e.url
	case end.Outcome == result.Cancelled:
		status.State = github.DeploymentError
	}
	e.step.endDeployment(e.id, status)
}

// link returns the deployment's URL as a link for a comment, or "".
func (e *environment) link() string {
	if e == nil || !autolink.MatchString(e.url) {
		return ""
	}
	return "<" + e.url + ">"
}

// autolink matches URLs that are safe to publish in a comment. They contain no password or query
// string, and no character that could break out of a Markdown link.
var autolink = regexp.MustCompile(`^https?://[\w.:/~%#$+-]+$`)

// endDeployment sets a deployment's final status within the step's remaining time.
func (s *step) endDeployment(id int64, status github.DeploymentStatus) {
	status.Description = s.surface.Redact(status.Description)
	s.postWriter.deploymentStatus(status)
	opt := s.commentOptions()
	if at, cancelled := s.window.Deadline(); cancelled {
		if opt.Limit = time.Until(at) - 500*time.Millisecond; opt.Limit <= 0 {
			return // no time is left, so the Action's post step sets the status
		}
	}
	err := github.SetDeploymentStatus(context.Background(), s.surface.Getenv, opt, id, status)
	s.notice(err, guide.GitHub)
	if err == nil {
		s.postWriter.keep(keptDeployment, "")
	}
}

// deactivateEnvironments ends the deployments of each environment whose stacks were all destroyed.
func (s *step) deactivateEnvironments(run *result.Run) {
	if !s.stacks.Destroys || s.in.Environment == "" || s.in.DryRun || s.in.GitHubToken == "" || s.window.Interrupted() {
		return
	}
	// Without {pr} in its name, the GitHub environment may be shared with pull requests that are
	// still open.
	if s.in.Command == ci.Sweep && !strings.Contains(s.in.Environment, "{pr}") {
		s.notice(errors.New("environment: sweep needs {pr} in the name, so no deployment was marked inactive"), guide.Inputs)
		return
	}
	remains := map[string]bool{}
	for _, st := range run.Stacks {
		name := s.in.Environment
		if n := pullNumberOf(s.stacks.Entries, st.Name); n != 0 {
			name = strings.ReplaceAll(name, "{pr}", strconv.Itoa(n))
		}
		remains[name] = remains[name] || st.NotStarted || st.Outcome.ExitCode() != 0
	}
	for name, inUse := range remains {
		if !inUse {
			ctx, cancel := s.window.Cleanup(github.Limit)
			s.notice(github.DeactivateEnvironment(ctx, s.surface.Getenv, s.commentOptions(), name), guide.GitHub)
			cancel()
		}
	}
}

func (s *step) notice(err error, page guide.Page) {
	if err != nil {
		s.surface.Notice(ci.Annotation{Title: "Deployment", Message: err.Error(), Page: page.URL(version)})
	}
}

// environmentURL resolves the environment-url input, which is a URL or the name of a stack output.
func (s *step) environmentURL(run *result.Run) string {
	text := s.in.EnvironmentURL
	if text == "" {
		return ""
	}
	if !strings.Contains(text, "://") {
		text = outputNamed(run, text)
	}
	// The generated workflow sets *.Url whether or not the app has such an output.
	if text == "" && strings.Contains(s.in.EnvironmentURL, "*") {
		s.log.Info().Msgf("no output matches %s, so the deployment has no URL", report.Line(s.in.EnvironmentURL))
		return ""
	}
	if at, err := url.Parse(text); err != nil || at.Host == "" || (at.Scheme != "https" && at.Scheme != "http") {
		s.notice(fmt.Errorf("environment-url: %s must be an https:// URL, or a Stack.Output of a deployed stack that contains one", report.Line(s.in.EnvironmentURL)), guide.Inputs)
		return ""
	}
	return text
}

// outputNamed returns the value of an output given as Stack.Output, or "".
func outputNamed(run *result.Run, name string) string {
	// Split at the last dot, because the stack's construct path may also contain dots.
	dot := strings.LastIndex(name, ".")
	stack, output := name[:max(dot, 0)], name[dot+1:]
	for _, st := range run.Stacks {
		names := []string{st.Name, st.DisplayName, strings.TrimPrefix(st.DisplayName, assembly.Prefix(st.Environment))}
		if slices.ContainsFunc(names, func(name string) bool { return doublestar.MatchUnvalidated(stack, name) }) {
			if text, ok := value.Text(st.Outputs.Value(output)); ok {
				return text
			}
		}
	}
	return ""
}
