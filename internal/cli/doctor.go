package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/child"
	"github.com/org/cdkd-action/internal/cli/format"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/guide"
)

// doctor checks the prerequisites of a deploy and prints one line for each. It does not run the
// app, to avoid side effects.
func (s *step) doctor(ctx context.Context) error {
	ctx, cancel := s.window.Interruptible(ctx)
	defer cancel()
	found, dir := s.examineApp(ctx)
	found = append(found, s.examineEnvironments()...)
	found = append(found, s.engine.Doctor(ctx, dir)...)
	found = append(found, s.examineGitHub(ctx)...)
	if err := ctx.Err(); err != nil {
		return s.refuse(fmt.Errorf("doctor: %w", err))
	}
	for i, f := range found {
		found[i].Text, found[i].Remedy = s.secrets.Mask(f.Text), s.secrets.Mask(f.Remedy)
	}
	if err := s.show(format.FindingsJSON(found), format.FindingsText(found)); err != nil {
		return err
	}
	failed, reason := 0, result.Reason("")
	for _, f := range found {
		if f.Verdict == result.Fail {
			failed, reason = failed+1, cmp.Or(reason, f.Reason)
		}
	}
	if failed > 0 {
		return s.failed(reason, guide.ChecksFailed, fmt.Sprintf("%d of %s failed", failed, amount.Of(len(found), "check")))
	}
	s.done(false)
	return nil
}

// examineApp checks the app, and returns its assembly directory if there is one.
func (s *step) examineApp(ctx context.Context) (found []result.Finding, dir string) {
	const subject = "app"
	app, err := s.resolveApp()
	switch {
	case errors.As(err, new(*synth.NoAppError)):
		return []result.Finding{{Subject: subject, Verdict: result.OK, Text: "not specified, so not checked"}}, ""
	case err != nil:
		return []result.Finding{{Subject: subject, Verdict: result.Fail, Text: err.Error(), Remedy: engine.Remedy(err), Reason: result.ReasonInput}}, ""
	case app.Assembly != "":
		return nil, app.Assembly
	case looksLikeFolder(app.Command):
		return []result.Finding{{Subject: subject, Verdict: result.Fail, Text: noFolder(app.Command, s.in.WorkingDirectory),
			Remedy: "synthesize the app in an earlier step, or set app to the command that runs it", Reason: result.ReasonInput}}, ""
	}
	found = append(found, result.Finding{Subject: subject, Verdict: result.OK, Text: "synthesized by the command " + app.Command + ", which was not run"})
	return append(found, s.examineNode(ctx, app.Command)...), ""
}

// examineEnvironments checks the file that declares the app's environments, if there is one.
func (s *step) examineEnvironments() []result.Finding {
	const subject = "environments"
	all, err := readEnvironments(s.path(environments.File))
	switch {
	case err != nil:
		return []result.Finding{{Subject: subject, Verdict: result.Fail, Text: err.Error(), Remedy: engine.Remedy(err), Reason: result.ReasonInput}}
	case all == nil:
		return nil
	}
	return []result.Finding{{Subject: subject, Verdict: result.OK, Text: strings.Join(environments.Names(all), ", ")}}
}

// examineNode checks for Node.js if the app appears to need it.
func (s *step) examineNode(ctx context.Context, command string) []result.Finding {
	_, err := os.Stat(filepath.Join(s.in.WorkingDirectory, "package.json"))
	first, _, _ := strings.Cut(strings.TrimSpace(command), " ")
	if err != nil && first != "node" && first != "npx" && !strings.HasSuffix(first, ".js") {
		return nil
	}
	var version bytes.Buffer
	err = (&child.Command{Args: []string{"node", "--version"}, Dir: s.in.WorkingDirectory, Env: os.Environ(), Stdout: &version}).Run(ctx)
	f := result.Finding{Subject: "node", Verdict: result.OK, Text: strings.TrimSpace(version.String())}
	if err != nil {
		f.Verdict, f.Text, f.Reason = result.Fail, err.Error(), result.ReasonSynth
		f.Remedy = "use the full image instead of -slim, or synthesize the app in an earlier step"
		if errors.Is(err, exec.ErrNotFound) {
			f.Text = "node was not found in PATH"
		}
	}
	return []result.Finding{f}
}

// examineGitHub checks the permissions of the workflow's tokens, using only reads.
func (s *step) examineGitHub(ctx context.Context) []result.Finding {
	if !s.surface.InStep() {
		return nil
	}
	oidc := result.Finding{Subject: "OIDC", Verdict: result.OK, Text: "the job can request a token"}
	if s.surface.Getenv("ACTIONS_ID_TOKEN_REQUEST_URL") == "" {
		oidc.Text = "the job cannot request a token; id-token: write is needed only to assume roles with OIDC"
	}
	return []result.Finding{s.examineToken(ctx), oidc}
}

func (s *step) examineToken(ctx context.Context) result.Finding {
	f := result.Finding{Subject: "GitHub token", Verdict: result.Warn}
	var denied *github.DeniedError
	pr, ofPull, err := github.PullRequestFromEnv(s.surface.Getenv)
	if err == nil {
		err = github.CheckReadAccess(ctx, s.surface.Getenv, s.commentOptions())
	}
	switch {
	case errors.Is(err, github.ErrNoToken):
		f.Text, f.Remedy = "not set, so pull request comments are disabled", "set github-token, or set comment to off"
	case errors.As(err, new(*github.NoPullRequestError)), err == nil && !ofPull:
		f.Verdict, f.Text = result.OK, "can read pull requests; this run has no pull request"
	case errors.As(err, &denied):
		f.Text, f.Remedy = fmt.Sprintf("GitHub refused (%d %s)", denied.Status, denied.Message), denied.Remedy()
	case err != nil:
		f.Text, f.Remedy = err.Error(), "try again later; only the pull request comment is affected"
	case pr.Fork:
		f.Text, f.Remedy = "the pull request is from a fork, so the token is read-only", "read the report in the step summary"
	default:
		f.Verdict, f.Text = result.OK, "can read comments on "+pr.String()+"; writing requires pull-requests: write, which was not checked"
	}
	return f
}
