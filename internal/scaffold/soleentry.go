package scaffold

import (
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/environments"
)

// This file finds the signs that one entry stands for several environments.

var (
	wordStart = regexp.MustCompile(`([a-z0-9])([A-Z])`)
	// A Stage of the CDK, in each of its languages. API Gateway has a class with the same name.
	declaresStage = regexp.MustCompile(`(extends |class \w+ *[(:] *)((aws_cdk|cdk|core)\.)?Stage\b|\b(aws_cdk|cdk|core)\.Stage\(|\bStage(\.Builder\.create)?\(app\b|awscdk\.NewStage\(`)
	// environmentWords maps the words in a name to the environment that they mean.
	environmentWords = map[string]string{
		"dev": "dev", "development": "dev", "test": "test", "stage": "staging", "staging": "staging", "stg": "staging",
		"beta": "beta", "qa": "qa", "uat": "uat", "sandbox": "sandbox", "prod": "prod", "production": "prod", "prd": "prod",
	}
)

func wordsOf(name string) []string {
	return strings.Split(slug(wordStart.ReplaceAllString(name, "$1-$2")), "-")
}

// cutEnvironment returns the environment that a name mentions, or "", and the name's other words.
func cutEnvironment(name string) (environment, rest string) {
	words := wordsOf(name)
	for i, word := range slices.Backward(words) {
		if environment = environmentWords[word]; environment != "" {
			return environment, strings.Join(slices.Delete(words, i, i+1), "-")
		}
	}
	return "", strings.Join(words, "-")
}

// ofTwoEnvironments returns two names that differ only in their environment, or that mention production and
// another one. It returns "" if there are none.
func ofTwoEnvironments(names []string) string {
	for _, name := range names {
		environment, rest := cutEnvironment(name)
		for _, other := range names {
			otherEnvironment, otherRest := cutEnvironment(other)
			isBesideProduction := environment == "prod" && otherEnvironment != ""
			if environment != otherEnvironment && (rest == otherRest || isBesideProduction) {
				return printable(name + " and " + other)
			}
		}
	}
	return ""
}

// doubtAbout says why the sole entry of a new file may deploy production along with other environments, and
// how to separate them. It returns "" if nothing suggests that. app may be nil.
func (p project) doubtAbout(e environments.Environment, app *assembly.Assembly) string {
	if !slices.Equal(allStages(app), []string{"**"}) {
		return ""
	}
	again := "delete " + p.environmentsFile() + ", and run init --update"
	if names := ofTwoEnvironments(stackNames(app)); names != "" && mayDeployProduction(e, app) {
		return "the stacks " + names + " seem to be of different environments.\n" +
			"To separate them, " + again + " with --stacks for each environment:\n\n     " + stacksFlags(app) + "\n"
	}
	coversAll := slices.Contains(e.Stacks, "**")
	if coversAll && p.selectorHint() != "" {
		return "the app seems to choose its environment.\nTo declare them, " + again + " with --environments."
	}
	keys := slices.DeleteFunc(slices.Clone(p.reads.context), func(key string) bool { return key == "preview" || p.opt.Context.Has(key) })
	mayBeForPreviews := slices.Contains(p.reads.context, "preview") && len(keys) == 0
	lacksStages := declaresStage.MatchString(p.reads.code) && !mayBeForPreviews
	mayHideStacks := app == nil && p.hasWorkflowsOfTwoEnvironments()
	seemsIncomplete := lacksStages || ofTwoEnvironments(keys) != "" || mayHideStacks
	if !coversAll || !seemsIncomplete {
		return ""
	}
	synth := "cdk synth"
	for _, key := range keys {
		synth += " -c " + key + "=VALUE"
	}
	return "the app seems to have environments that are not in " + printable(p.opt.output()) + ".\n" +
		"To give each its own entry, synthesize with the values that the workflows will have:\n\n     " + synth + "\n\n" +
		"Then " + again + ". Without Stages, add --stacks for each environment."
}

// hasWorkflowsOfTwoEnvironments reports whether the names of the workflows that run cdk deploy mention two environments.
func (p project) hasWorkflowsOfTwoEnvironments() bool {
	return ofTwoEnvironments(slices.DeleteFunc(p.otherWorkflows(deploysWithCDK), p.isGenerated)) != ""
}

func stackNames(app *assembly.Assembly) (names []string) {
	if app == nil {
		return nil
	}
	for _, s := range app.Stacks {
		names = append(names, s.DisplayName)
	}
	return names
}

// mayDeployProduction reports whether an entry selects a stack whose name mentions no other environment.
func mayDeployProduction(e environments.Environment, app *assembly.Assembly) bool {
	return slices.ContainsFunc(app.Stacks, func(s *assembly.Stack) bool {
		environment, _ := cutEnvironment(s.DisplayName)
		return environments.Job{Patterns: e.Stacks}.Selects(s) && (environment == "" || environment == "prod")
	})
}

// holdBackSoleEntry makes the sole entry of a new file manual if it is in doubt, unless the repository already deploys it.
func (p *project) holdBackSoleEntry(app *assembly.Assembly) {
	if !p.opt.deploys() || len(p.entries) != 1 || p.deploysOnPush(p.entries[0]) {
		return
	}
	if doubt := p.doubtAbout(p.entries[0], app); doubt != "" {
		sole := describe([]stage{p.newStage(p.entries[0], p.entries[0].Stacks)})
		p.entries[0].Deploy = environments.Manual
		p.soleEntryNote = "\nNo merge deploys " + sole + ", because " + doubt + "\n" +
			`If the app has only one environment, keep the file and run init --update. To deploy each merge, first set "deploy": "push".` + "\n"
	}
}

// severalStagesWarning names the entries that deploy several top-level Stages on each push, or returns "".
func (p project) severalStagesWarning() (text string) {
	if p.environments != nil {
		return ""
	}
	for _, s := range p.pushed() {
		var names []string
		for _, stack := range s.stacks {
			name, _, _ := strings.Cut(stack.DisplayName, "/")
			isSelected := environments.Job{Patterns: s.patterns}.Selects(stack)
			if isSelected && stack.Dir != p.assemblyRoot && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		if len(names) > 1 {
			text += "\nWarning: the environment " + s.target + " deploys the Stages " + printable(strings.Join(names, ", ")) + " on each push.\n" +
				"To release one by hand, give each its own entry in " + p.environmentsFile() + ", and run init --update.\n"
		}
	}
	return text
}
