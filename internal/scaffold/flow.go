package scaffold

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/guide"
)

// This file has the values that say when each environment deploys.

func targetsOf(stages []stage) (names []string) {
	for _, s := range stages {
		names = append(names, s.target)
	}
	return names
}

// pushed returns the jobs of the deploy workflow.
func (p project) pushed() []stage {
	return slices.DeleteFunc(slices.Clone(p.stages), func(s stage) bool { return s.isManual })
}

func (s stage) when() string {
	if s.isManual {
		return "released by hand from " + s.branch
	}
	return "deploys on each push to " + s.branch
}

// previousJob returns the job for which a deploy job waits. The jobs of other branches are skipped.
func (p project) previousJob(own stage) string {
	previous := "synth"
	for _, s := range p.pushed() {
		if s.id == own.id {
			break
		}
		if s.branch == own.branch {
			previous = "deploy-" + s.id
		}
	}
	return previous
}

func (p project) fillFlow(text string) string {
	roles := func(kind string) string {
		return p.byTarget(func(s stage) string { return p.roles(kind, s.accounts...) })
	}
	branches := branchesOf(p.pushed())
	if branches == nil {
		branches = []string{p.Branch}
	}
	return strings.NewReplacer(
		"[[Targets]]", strings.Join(targetsOf(p.stages), ", "), "[[TargetList]]", quotedList(targetsOf(p.stages)),
		"[[PushedEnvironments]]", describe(p.pushed()), "[[PushedBranches]]", quotedList(branches),
		"[[MergesByBranch]]", p.mergesByBranch(), "[[SoleEntryNote]]", p.soleEntryNote,
		"[[PlanRolesByTarget]]", roles("plan"), "[[DeployRolesByTarget]]", roles("deploy"),
		"[[ChosenEnvironment]]", p.chosenEnvironment(), "[[ReleaseCommands]]", p.releaseCommands(),
		"[[TagURL]]", guide.Environments.URL(p.opt.Version)+"#from-a-tag", "[[OfBranch]]", p.ofBranch, "[[ChecksByBranch]]", p.checksByBranch(),
		"[[Checkout]]", checkoutSteps().String(), "[[RestoreOfPlan]]", p.restorePlanSteps(),
	).Replace(text)
}

// describe names environments in a sentence. The default name, aws, would read as the provider's.
func describe(stages []stage) string {
	switch {
	case len(stages) == 0:
		return "nothing"
	case len(stages) > 1:
		return "the environments " + strings.Join(targetsOf(stages), ", ")
	case slices.Equal(stages[0].patterns, []string{"**"}):
		return "the app"
	}
	return "the environment " + stages[0].target
}

// mergesByBranch says what a merge into each branch deploys.
func (p project) mergesByBranch() string {
	var lines []string
	for _, branch := range branchesOf(p.stages) {
		lines = append(lines, "   A merge into "+branch+" deploys "+describe(p.onBranch(branch).pushed())+".")
	}
	return strings.Join(lines, "\n")
}

// byTarget returns a JSON object with a member for each environment. It has no space after a colon, which
// would end a plain YAML value.
func (p project) byTarget(valueOf func(stage) string) string {
	var members []string
	for _, s := range p.stages {
		members = append(members, fmt.Sprintf("%q:%q", s.target, valueOf(s)))
	}
	return "{" + strings.Join(members, ", ") + "}"
}

// chosenEnvironment returns the expression for the GitHub environment of the entry in the manual workflow's form.
func (p project) chosenEnvironment() string {
	if slices.ContainsFunc(p.stages, func(s stage) bool { return s.id != s.target }) {
		return "${{ fromJSON('" + p.byTarget(func(s stage) string { return s.id }) + "')[inputs.environment] }}"
	}
	return "${{ inputs.environment }}"
}

func (p project) releaseCommands() string {
	var commands []string
	for _, s := range p.stages {
		if s.isManual {
			commands = append(commands, "     "+p.manualCommand(s)+" -f command=deploy")
		}
	}
	return strings.Join(commands, "\n")
}

// manualCommand returns the command that starts the manual workflow for an environment, without its request.
func (p project) manualCommand(s stage) string {
	ref := ""
	if s.branch != p.Branch {
		ref = " --ref " + s.branch
	}
	return "gh workflow run " + path.Base(p.file("manual")) + ref + " -f environment=" + s.target
}

// flowNotes says what the workflows leave out, and what stops working with them.
func (p project) flowNotes() string {
	if !p.opt.deploys() {
		return ""
	}
	return cmp.Or(p.soleEntryNote, p.stageNote()) + p.triggerNotes() + p.severalStagesWarning() + p.accountsWarning() + p.skippedNote() +
		p.pipelineNote() + p.driftNote() + p.partialJobsWarning() + p.ownDeploysWarning() + p.describeStacksWarning()
}

// stageNote says how to get a job for each Stage, if init could not see them.
func (p project) stageNote() string {
	if p.hasFile || p.environments != nil {
		return ""
	}
	remedy := "cdk synth, delete " + p.environmentsFile() + " and run init --update"
	isWholeApp := slices.Contains(p.patterns(), "**")
	if len(p.opt.Stacks) == 0 && isWholeApp && !p.facts["stageless"] {
		return "\nFound no Stages. If the app has some, run " + remedy + ".\n"
	}
	if p.facts["unsynthesized"] && !isWholeApp {
		return "\nFound no Stages, because the app is not synthesized. A Stage's name alone selects none of its stacks.\n" +
			"Run " + remedy + " with the same --stacks.\n"
	}
	return ""
}

func (p project) skippedNote() (text string) {
	for _, e := range p.entries {
		if isSkipped(e) {
			text += "\nThe workflows skip " + e.Name + `, because its "deploy" is "never".` + "\n"
		}
	}
	for _, name := range p.leftOut {
		text += "\nNo environment selects the Stage " + name + ". To deploy it, add an entry to " + p.environmentsFile() + ", and run init --update.\n"
	}
	if p.unselected != nil {
		text += "\nNo environment selects these stacks: " + printable(strings.Join(p.unselected, ", ")) + ".\n" +
			`To give one an environment, add it to the "stacks" of an entry in ` + p.environmentsFile() + ", and run init --update.\n"
	}
	return text
}
