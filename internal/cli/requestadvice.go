package cli

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/request"
	"github.com/org/cdkd-action/internal/requestadvice"
	"github.com/org/cdkd-action/internal/scaffold"
)

// A manualWorkflow lets a step's reports refer to the manual workflow. Only that of a job with a target takes
// requests. An earlier one has a field for each input.
type manualWorkflow struct{ *step }

func (m manualWorkflow) takesRequests() bool {
	return m.in.Targets != nil && m.surface.InStep() && m.engine != nil
}

func (m manualWorkflow) file() string {
	own, _, _ := strings.Cut(m.surface.Getenv("GITHUB_WORKFLOW_REF"), "@")
	if m.in.Manual.Step != "" && own != "" {
		return path.Base(own)
	}
	return scaffold.FileName("manual", m.appDirectory())
}

func (m manualWorkflow) targets() []environments.Environment {
	return slices.DeleteFunc(slices.Concat(m.stacks.Parts, m.stacks.Declared), func(e environments.Environment) bool {
		return !slices.Contains(m.in.Targets, e.Name)
	})
}

// releases reports whether the step deploys an environment that is released by hand.
func (m manualWorkflow) releases() bool {
	isManual := func(e environments.Environment) bool { return e.Deploy == environments.Manual }
	return m.runs(ci.Deploy) && m.hasCommit() && slices.ContainsFunc(m.targets(), isManual)
}

// knownStacks returns the stacks of the app or, if a command works without that, those that it names.
func (m manualWorkflow) knownStacks() (named []*assembly.Stack) {
	switch {
	case m.stacks.Known != nil:
		return m.stacks.Known
	case m.stacks.AllowedInApp != nil && len(m.in.Targets) == 1:
		return m.stacks.AllowedInApp
	case m.stacks.Source != ci.FromState || m.stacks.HasPaths():
		return nil
	}
	for _, name := range m.stacks.Entries {
		named = append(named, &assembly.Stack{Name: name, DisplayName: name, Region: m.stacks.Region})
	}
	return named
}

func (m manualWorkflow) advisor() requestadvice.Advisor {
	given := m.in.Manual.Request
	a := requestadvice.Advisor{Workflow: m.file(), Targets: m.targets(), Stacks: m.knownStacks()}
	a.SeveralRoles = len(m.in.Targets) == 1 && (len(m.in.RoleARNs) > 1 || given.Has(request.Account))
	a.Settings = append([]string{"profile", "drift-checks", "drift-ignore"}, locatingInputs...)
	for _, flags := range m.repeatedFlags() {
		for _, flag := range flags {
			name, _, _ := strings.Cut(strings.TrimPrefix(flag[0], "--"), "=")
			a.Settings = append(a.Settings, name)
		}
	}
	onTrustedBranch := m.runs(ci.Deploy) || m.in.Manual.Step != ""
	if onTrustedBranch && m.history().DefaultBranch() != "" { // init may have been given another branch
		a.Branch = manualStep(m).otherBranch()
	}
	if m.runs(ci.Deploy) {
		a.Deploy = &requestadvice.Deploy{Stacks: m.in.Stacks, Commit: manualStep(m).commit()}
		a.Deploy.FollowsBranch = m.in.EarlierCommit == "" && !m.releases()
	}
	return a
}

// advise adds requests to a run's advice.
func (m manualWorkflow) advise(run *result.Run) {
	if m.takesRequests() {
		m.advisor().AddTo(run, m.engine.KnownAccount())
	}
}

// inRemedy adds requests to the advice for an error that belongs to no stack.
func (m manualWorkflow) inRemedy(remedy string) string {
	if !m.takesRequests() {
		return remedy
	}
	return m.advisor().InRemedy(remedy)
}

// adviseOnDrift adds requests to the remedies for drift. app is nil if the run has not read it.
func (m manualWorkflow) adviseOnDrift(run *result.DriftRun, app *engine.Selection) {
	if !m.takesRequests() || run.Outcome == result.NoChange {
		return
	}
	a := m.advisor()
	if a.Stacks == nil && app != nil {
		read, err := assembly.ReadAsWritten(app.Assembly)
		if err == nil { // otherwise the run has reported it
			a.Stacks = read.Stacks
		}
	}
	a.AddToDrift(run, m.engine.KnownAccount())
}

// listingLimit is how long the list of pull requests may delay the report of a release.
const listingLimit = 10 * time.Second

// addPullRequests tells a release's plan or result which pull requests it ships.
func (m manualWorkflow) addPullRequests(ctx context.Context, run *result.Run) {
	if !m.releases() || m.window.Interrupted() {
		return
	}
	ctx, cancel := m.window.Interruptible(ctx)
	defer cancel()
	ctx, stop := context.WithTimeout(ctx, listingLimit)
	defer stop()
	run.Release = m.history().Shipped(ctx, run)
}
