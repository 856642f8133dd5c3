package scaffold

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/environments"
)

// This file reads what an earlier run of init has written.

var (
	workflowRegion = regexp.MustCompile(`(?m)^  AWS_REGION: "?([\w-]+)`)
	pushedBranch   = regexp.MustCompile(`(?m)^    branches: \["([^"]+)"]`)
	synthAccount   = regexp.MustCompile(`(?m)^  ` + defaultAccountVariable + `: "?(\d{12})`)
	roleAccount    = regexp.MustCompile(`:iam::(\d{12}):role/`)
	// The value of an input of a step, with any further lines.
	jobStacks     = regexp.MustCompile(`(?m)^ +stacks: *(?:[|>]-?)?(.*(?:\n +[^-\s][^:\n]*$)*)`)
	yamlComment   = regexp.MustCompile(`#.*`)
	listedPattern = regexp.MustCompile(`[^\s,"']+`)
)

// textOf returns a file of the repository with Unix line ends, or "" if it is missing.
func (r repository) textOf(file string) string {
	text, _ := readDecoded(os.DirFS(r.Root), file)
	return strings.ReplaceAll(string(text), "\r\n", "\n")
}

// unstampedDeploy returns the text of a deploy workflow from before stamps, or "" for any other.
func (p project) unstampedDeploy() string {
	text := p.textOf(p.file("deploy"))
	if _, _, isStamped := cutStamp(text); isStamped || strings.Contains(text, " target: ") {
		return ""
	}
	return text
}

// deploysOnPush reports whether the existing deploy workflow deploys all of an entry's stacks. One that init has
// just written has deployed nothing.
func (p project) deploysOnPush(e environments.Environment) bool {
	if p.unstampedDeploy() == "" {
		return p.isCommitted && slices.Contains(p.deployedEnvironments(), p.environmentID(e.Name))
	}
	patterns, earlier := e.Stacks, slices.Concat(p.earlierJobs()...)
	if patterns == nil {
		patterns = []string{e.Name + "/**"}
		leavesOut := func(pattern string) bool {
			return strings.HasPrefix(pattern, "!"+e.Name+"/") && !slices.Contains(earlier, pattern[1:])
		}
		if slices.ContainsFunc(earlier, leavesOut) { // such an entry cannot exclude a stack
			return false
		}
	}
	isNew := func(pattern string) bool {
		return !slices.ContainsFunc(earlier, func(wider string) bool { return covers(wider, pattern) })
	}
	return earlier == nil || !slices.ContainsFunc(patterns, isNew)
}

// covers reports whether a stack pattern is known to select all that another selects.
func covers(wider, pattern string) bool {
	scope, isScope := strings.CutSuffix(wider, "**")
	matches, _ := path.Match(wider, pattern) // a malformed pattern covers nothing
	return (isScope && strings.HasPrefix(pattern, scope)) || matches
}

// partialJobsWarning names the environments of which the existing deploy workflow selects only a part, or returns "".
func (p project) partialJobsWarning() (text string) {
	for _, e := range p.environments {
		if p.unstampedDeploy() != "" && !p.deploysOnPush(e) && slices.Contains(p.deployedEnvironments(), p.environmentID(e.Name)) {
			text += "\nWarning: " + p.file("deploy") + " deploys only some stacks of " + e.Name + ". The new workflows deploy all of them.\n"
		}
	}
	return text
}

func (p project) deployedEnvironments() []string {
	return submatches(jobEnvironment, p.textOf(p.file("deploy")))
}

// mayDeployStage reports whether an existing workflow of ours selects from a Stage, which must then not be skipped.
func (p project) mayDeployStage(name string) bool {
	selects := regexp.MustCompile(`(?m)^[^#\n]*[\s"',\[]` + regexp.QuoteMeta(name) + `/`)
	files := append(p.otherWorkflows(usesOurActions), p.file("deploy"))
	return slices.ContainsFunc(files, func(file string) bool { return selects.MatchString(p.textOf(file)) })
}

// earlierJobs returns the patterns of each job in a deploy workflow from before stamps.
func (p project) earlierJobs() (jobs [][]string) {
	for _, list := range submatches(jobStacks, p.unstampedDeploy()) {
		if patterns := listedPattern.FindAllString(yamlComment.ReplaceAllString(list, ""), -1); patterns != nil {
			jobs = append(jobs, patterns)
		}
	}
	return slices.CompactFunc(jobs, slices.Equal) // a job may have several steps
}

// newEnvironments returns the GitHub environments that the existing workflows do not name.
func (p project) newEnvironments() (ids []string) {
	manual := p.textOf(p.file("manual"))
	for _, s := range p.stages {
		if !slices.Contains(p.deployedEnvironments(), s.id) && !strings.Contains(manual, `"`+s.id+`"`) {
			ids = append(ids, s.id)
		}
	}
	return ids
}

// bootstrapNewAccounts returns the commands that prepare the accounts in which no existing workflow has a role, or "".
func (p project) bootstrapNewAccounts() string {
	var known []string
	for _, file := range p.earlierFiles() {
		known = append(known, submatches(roleAccount, p.textOf(file))...)
	}
	isKnown := func(id string) bool { return !accountID.MatchString(id) || slices.Contains(known, id) }
	p.stages = slices.Clone(p.stages)
	for i, s := range p.stages {
		p.stages[i].accounts, p.stages[i].region = slices.DeleteFunc(slices.Clone(s.accounts), isKnown), cmp.Or(s.region, p.opt.Region)
	}
	return p.bootstrapEnvironments()
}

// hadWorkflows reports whether earlier workflows may have deployed the app from a GitHub environment. The owner
// may have deleted ours in order to generate them again.
func (p project) hadWorkflows() bool {
	hasOthers := p.earlierEnvironments(targetsOf(p.stages)) != "" || len(p.otherWorkflows(runsDeploy)) > 0
	skipsOurs := p.hasGenerated("deploy") && !p.opt.Update
	return p.isCommitted || skipsOurs || hasOthers
}

// hasHistory reports whether a commit of the checkout has changed a file.
func (r repository) hasHistory(ctx context.Context, file string) bool {
	commit, _ := exec.CommandContext(ctx, "git", "-C", r.Root, "rev-list", "-1", "HEAD", "--", file).Output() // fails without commits
	return len(commit) > 0
}

// earlierFiles returns the existing workflows that call the app's synth workflow, and its role template.
func (p project) earlierFiles() []string {
	files, _ := fs.Glob(os.DirFS(p.Root), ".github/workflows/cdkd-*.yml") // fails only for a malformed pattern
	files = slices.DeleteFunc(files, func(file string) bool { return !p.callsSynth(file) })
	if p.hasGenerated("roles") {
		files = append(files, p.file("roles"))
	}
	return files
}

func (p project) callsSynth(file string) bool {
	return strings.Contains(p.textOf(file), "uses: ./"+p.file("synth"))
}

// withEarlierFlags adds the flags of the earlier run, unless opt has others.
func (opt Options) withEarlierFlags(ctx context.Context) (Options, error) {
	if opt.Previews || opt.Comments {
		return opt, errors.New("--update cannot be combined with --comments or --previews, whose workflows have your build steps")
	}
	r, err := findRepository(ctx, opt.Dir, "HEAD", opt.Version) // the files may name the branch
	if err != nil {
		return opt, err
	}
	earlier, found := project{repository: r}.earlierFlags()
	if !found {
		return opt, errors.New("found no generated workflows for this app; run init without --update")
	}
	opt.Region, opt.DefaultBranch = cmp.Or(opt.Region, earlier.region), cmp.Or(opt.DefaultBranch, earlier.defaultBranch)
	if len(opt.Accounts) == 0 {
		opt.Accounts = earlier.accounts
	}
	return opt, nil
}

// earlierFlags prefers the stamp of an unedited file, because an update leaves the others' as they were.
func (p project) earlierFlags() (s stamp, found bool) {
	files := p.earlierFiles()
	for _, file := range files {
		text := p.textOf(file)
		own, _, isStamped := cutStamp(text)
		if isUnedited(text) {
			return own, true
		}
		if isStamped && !found {
			s, found = own, true
		}
	}
	if found {
		return s, true
	}
	return p.unstampedFlags(), len(files) > 0
}

// unstampedFlags returns the flags that workflows from before stamps show.
func (p project) unstampedFlags() stamp {
	deploy, declared := p.textOf(p.file("deploy")), p.textOf(p.environmentsFile())
	accounts := submatches(synthAccount, p.textOf(p.file("synth")))
	for _, id := range submatches(roleAccount, deploy) {
		// As a flag, the account of one environment would be given to those that name none.
		if !slices.Contains(accounts, id) && !strings.Contains(declared, id) {
			accounts = append(accounts, id)
		}
	}
	return stamp{region: cmp.Or(submatches(workflowRegion, deploy)...), defaultBranch: cmp.Or(submatches(pushedBranch, deploy)...), accounts: accounts}
}

// submatches returns the first group of each match, in order.
func submatches(pattern *regexp.Regexp, text string) (all []string) {
	for _, m := range pattern.FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}
	return all
}
