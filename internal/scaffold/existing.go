package scaffold

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/internal/guide"
)

var (
	runsCDK                    = regexp.MustCompile(`(?m)^[^#\n]*\bcdk(@\S+)?[ :-].*\b(deploy|synth|github-actions?)\b|cdkd-action/synth@`)
	deploysWithCDK             = regexp.MustCompile(`(?m)^[^#\n]*\bcdk(@\S+)?[ :-].*\b(deploy|github-actions?)\b`)
	diffsWithCDK               = regexp.MustCompile(`(?m)^[^#\n]*\bcdk(@\S+)?[ :-].*\bdiff\b`)
	comparesWithCloudFormation = regexp.MustCompile(`(?m)^[^#\n]*\bagainst:? +["']?cloudformation`)
	usesOurActions             = regexp.MustCompile(`(?m)^[^#\n]*uses: *["']?org/cdkd-action[/@]`)
	// A workflow with AWS credentials may run the CDK through a script.
	usesAWS     = regexp.MustCompile(`configure-aws-credentials|AWS_ACCESS_KEY_ID`)
	runsOrDiffs = regexp.MustCompile(runsCDK.String() + "|" + diffsWithCDK.String())
	mentionsCDK = regexp.MustCompile(`(?im)^[^#\n]*\b(cdk|synth)\b`)
	sweeps      = regexp.MustCompile(`command: *["']?sweep`)
)

// otherWorkflows returns the repository's workflows that match pattern, except those that this form
// of init writes.
func (p project) otherWorkflows(pattern *regexp.Regexp) []string {
	repo := os.DirFS(p.Root)
	files, _ := fs.Glob(repo, ".github/workflows/*.y*ml") // fails only for a malformed pattern
	return slices.DeleteFunc(files, func(file string) bool {
		text, err := readDecoded(repo, file)
		isOfAnotherBranch := p.opt.deploys() && stampLine.MatchString(p.textOf(file)) && p.callsSynth(file)
		isOwn := isOfAnotherBranch || slices.ContainsFunc(p.templates(), func(name string) bool { return p.file(name) == file })
		return err != nil || isOwn || !pattern.MatchString(p.withScripts(plainText.Replace(string(text))))
	})
}

// cdkWorkflows names the other workflows that may run the CDK, or returns "".
func (p project) cdkWorkflows() string {
	for _, pattern := range []*regexp.Regexp{runsOrDiffs, usesAWS, mentionsCDK} {
		if files := p.otherWorkflows(pattern); len(files) > 0 {
			return printable(strings.Join(files, " and "))
		}
	}
	return ""
}

// diffWorkflows names the other workflows that run cdk diff, or returns "".
func (p project) diffWorkflows() string {
	return printable(strings.Join(slices.DeleteFunc(p.otherWorkflows(diffsWithCDK), p.isGenerated), " and "))
}

// deployingWorkflows names the other workflows that may deploy with the cdk CLI, or returns "".
func (p project) deployingWorkflows() string {
	files := slices.DeleteFunc(p.otherWorkflows(deploysWithCDK), p.isGenerated)
	ours := p.otherWorkflows(usesOurActions)
	for _, pattern := range []*regexp.Regexp{runsCDK, usesAWS} {
		if len(files) == 0 {
			files = slices.DeleteFunc(p.otherWorkflows(pattern), func(file string) bool { return slices.Contains(ours, file) })
		}
	}
	return printable(strings.Join(files, " and "))
}

var jobEnvironment = regexp.MustCompile(`(?m)^ +environment: *(?:\n +name: *)?["']?([\w.-]+)["']? *(?:#.*)?\r?$`)

// earlierEnvironments names the GitHub environments in which other workflows deploy with the cdk CLI, except
// those that stay in use. It returns "" if there are none.
func (p project) earlierEnvironments(kept []string) string {
	var names []string
	for _, file := range p.otherWorkflows(deploysWithCDK) {
		text, _ := readDecoded(os.DirFS(p.Root), file) // otherWorkflows has read it
		for _, m := range jobEnvironment.FindAllStringSubmatch(string(text), -1) {
			if name := strings.ToLower(m[1]); !slices.Contains(kept, name) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return strings.Join(names, " or ")
}

var runsDeploy = regexp.MustCompile(`(?m)^[^#\n]*(\bcommand: *["']?|\bcdkd-action )deploy\b`)

// ownDeploys returns the handwritten workflows that deploy with cdkd-action.
func (p project) ownDeploys() []string {
	return slices.DeleteFunc(p.otherWorkflows(runsDeploy), func(file string) bool {
		return p.isGenerated(file) || !strings.Contains(p.textOf(file), "cdkd-action")
	})
}

// ownDeploysWarning names the handwritten workflows that a manual environment would refuse, or returns "".
func (p project) ownDeploysWarning() string {
	files := p.ownDeploys()
	if len(files) == 0 || !p.facts["releases"] {
		return ""
	}
	return "\nWarning: only the manual workflow can deploy an environment that is released by hand. If " + printable(strings.Join(files, " or ")) +
		"\ndeploys one, remove that step, or set the environment's \"deploy\" to \"push\" and run init --update.\n"
}

var describesStacks = regexp.MustCompile(`(?m)^[^#\n]*\bdescribe-stacks\b`)

// describeStacksWarning names the lines of other workflows that ask CloudFormation for a stack, or returns "".
func (p project) describeStacksWarning() string {
	var places []string
	for _, file := range p.otherWorkflows(describesStacks) {
		for i, line := range strings.Split(p.textOf(file), "\n") {
			if describesStacks.MatchString(p.withScripts(line)) {
				places = append(places, printable(file)+":"+strconv.Itoa(i+1))
			}
		}
	}
	if places == nil {
		return ""
	}
	return "\nWarning: these lines call describe-stacks, which does not find a stack that cdkd-action deploys:\n\n" +
		indent(strings.Join(places, "\n"), 5) + "\n\nUse the outputs of the deploy step instead. For an example, see\n" + guide.AfterADeploy.URL(p.opt.Version) + "\n"
}

// isGenerated reports whether a workflow is from any form of init, for any app in the repository.
func (p project) isGenerated(file string) bool {
	text, _ := readDecoded(os.DirFS(p.Root), file)
	return strings.HasPrefix(file, ".github/workflows/cdkd-") && usesOurActions.Match(text)
}

// handwrittenPlans names the workflows, other than generated ones, that plan against CloudFormation.
func (p project) handwrittenPlans() string {
	return printable(strings.Join(slices.DeleteFunc(p.otherWorkflows(comparesWithCloudFormation), p.isGenerated), " and "))
}

// hasGenerated reports whether the file of a template exists.
func (p project) hasGenerated(name string) bool { return exists(os.DirFS(p.Root), ".", p.file(name)) }

// startingPoint tells the user where to find the app's build steps and variables.
func (p project) startingPoint() string {
	if files := p.cdkWorkflows(); files != "" {
		return "Start from " + files + ", without any AWS credentials."
	}
	return "Found no other workflow that runs the CDK; start from what you run before cdk deploy."
}

// existsWithout reports whether the file of a template exists and lacks text. init never changes it.
func (p project) existsWithout(name, text string) bool {
	existing, err := readDecoded(os.DirFS(p.Root), p.file(name))
	return err == nil && !strings.Contains(string(existing), text)
}

// hasSettings reports whether a file has every setting of the generated text. The owner may have added
// others, changed those marked EDIT, and chosen other versions of the actions.
func hasSettings(root *os.Root, file, generated string) bool {
	text, err := readDecoded(root.FS(), file)
	if err != nil {
		return false
	}
	present := map[string]bool{"": true}
	for line := range strings.Lines(string(text)) {
		present[setting(line)] = true
	}
	for line := range strings.Lines(generated) {
		if !present[setting(line)] && !strings.Contains(line, "# EDIT") {
			return false
		}
	}
	return true
}

// setting returns a line of YAML without its comment, and without the variant and version of an action.
func setting(line string) string {
	line, _, _ = strings.Cut(line, "#")
	if strings.Contains(line, "uses: ") {
		line, _, _ = strings.Cut(strings.Replace(line, "/slim@", "@", 1), "@")
	}
	return strings.TrimSpace(line)
}
