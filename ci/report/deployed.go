package report

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/guide"
)

// NewResultSection renders the outcome of a deploy and any errors, for posting on the pull requests
// whose changes it deployed. It omits the plan and the outputs, which are in the job summary. The
// headline names the environment, unless that is "".
func NewResultSection(run *result.Run, environment string) Section {
	o := outlineOf(run, markdownStyle)
	p := &page{run: o.run}
	heading := inEnvironment(environment, o.headline)
	if laterCommitDeployed(run) {
		heading = inEnvironment(environment, "Included in the deploy of a later commit")
		p.line("### " + heading)
		p.line("That deploy started first and reports its own result. This run changed nothing.")
	} else {
		p.line("### " + heading)
		if run.HeldBack() {
			p.line("The deploy was refused.")
		}
		p.stackRenames(run)
		p.verdict(o)
		p.problems(o)
		if !planned(run) {
			p.warnings(o)
		}
	}
	p.see(pagesOf(run))
	p.nextSteps(o)
	return Section{Title: heading, Outcome: run.Outcome, Changed: run.Changed(), Stacks: len(run.Stacks), Body: p.b.String()}
}

// inEnvironment puts the name of an environment or Stage before a headline that lacks it.
func inEnvironment(name, headline string) string {
	startsStackName := strings.Contains(headline, "`"+name+"-") || strings.Contains(headline, "`"+name+"/")
	if name == "" || startsStackName || strings.Contains(headline, code(name)) {
		return headline
	}
	return code(name) + ": " + headline
}

// laterCommitDeployed reports whether a run was refused only because a later commit was deployed first.
func laterCommitDeployed(run *result.Run) bool {
	refused := run.Kind == guide.OlderCommit
	for _, s := range run.Stacks {
		if s.Kind == guide.OlderCommit {
			refused = true
		} else if !s.NotStarted && s.Outcome != result.NoChange {
			return false
		}
	}
	return refused && !run.Moved()
}

// DeployedText says in one line which commit is deployed to a stack. It returns "" if no deploy has
// been recorded.
func DeployedText(d state.Deployments) string { return deployed(d, "deployed: ", OriginText) }

// OriginText names the commit, pull request and workflow run of a deploy.
func OriginText(s state.Origin) string {
	return oneLine(fmt.Sprintf("commit %.7s%s %s", s.Commit, pullRequestOf(s), s.RunURL))
}

var plainURL = regexp.MustCompile(`^https?://[\w.:/-]+$`)

func originMarkdown(s state.Origin) string {
	text := "commit " + code(fmt.Sprintf("%.7s", s.Commit)) + pullRequestOf(s)
	if plainURL.MatchString(s.RunURL) {
		text += " in [a workflow run](" + s.RunURL + ")"
	}
	return text
}

// pullRequestOf returns " (pull request N)", or "". It avoids #N, which would add a cross-reference
// to that pull request.
func pullRequestOf(s state.Origin) string {
	if s.PullRequest == 0 {
		return ""
	}
	return fmt.Sprintf(" (pull request %d)", s.PullRequest)
}

var unsuccessful = map[state.DeploymentOutcome]string{
	state.DeploymentStarted:    " has not finished",
	state.DeploymentPartial:    " completed partially",
	state.DeploymentFailed:     " failed",
	state.DeploymentRolledBack: " was rolled back",
}

func deployed(d state.Deployments, lead string, render func(state.Origin) string) string {
	var parts []string
	success, latest := d.LatestSuccess(), d.Latest()
	if success != nil {
		parts = append(parts, lead+render(success.Origin))
	}
	switch {
	case latest == success:
	case latest.Commit == "":
		parts = append(parts, "the latest deploy ran outside a workflow")
	default:
		parts = append(parts, "the deploy of "+render(latest.Origin)+unsuccessful[latest.Outcome])
	}
	return strings.Join(parts, " · ")
}

// deployedCommits says which commits are deployed to the stacks that would change.
func (o *outline) deployedCommits() (parts []string) {
	changed := o.stacks(func(s *result.Stack) bool { return s.Changed })
	stacks := map[string][]*result.Stack{}
	for _, s := range changed {
		text := deployed(s.Deployments, "the last successful deploy was of ", originMarkdown)
		parts, stacks[text] = append(parts, text), append(stacks[text], s)
	}
	parts = distinct(parts)
	for i, text := range parts {
		if len(stacks[text]) < len(o.run.Stacks) { // the linked run may have failed in another stack
			parts[i] = "in " + o.stackNames(stacks[text]) + ", " + text
		}
	}
	return parts
}

func (p *page) deployed(d state.Deployments) {
	if text := deployed(d, "deployed: ", originMarkdown); text != "" {
		p.line(sentence(text))
	}
}
