package scaffold

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
)

// This file reads what an earlier run of init has written.

var (
	workflowRegion = regexp.MustCompile(`(?m)^  AWS_REGION: "?([\w-]+)`)
	pushedBranch   = regexp.MustCompile(`(?m)^    branches: \["([^"]+)"]`)
	synthAccount   = regexp.MustCompile(`(?m)^  ` + defaultAccountVariable + `: "?(\d{12})`)
	roleAccount    = regexp.MustCompile(`:iam::(\d{12}):role/`)
	jobStacks      = regexp.MustCompile(`(?m)^ +stacks: ["']?([\w./*?, -]+)`)
)

// textOf returns a file of the repository with Unix line ends, or "" if it is missing.
func (r repository) textOf(file string) string {
	text, _ := readDecoded(os.DirFS(r.Root), file)
	return strings.ReplaceAll(string(text), "\r\n", "\n")
}

// unstampedDeploy returns the text of a deploy workflow from before stamps, which deploys every environment on
// each push. It returns "" for any other.
func (p project) unstampedDeploy() string {
	text := p.textOf(p.file("deploy"))
	if _, _, isStamped := cutStamp(text); isStamped || strings.Contains(text, " target: ") {
		return ""
	}
	return text
}

// deploysOnPush reports whether the existing deploy workflow deploys a GitHub environment's stacks.
func (p project) deploysOnPush(id string) bool {
	return p.unstampedDeploy() != "" || slices.Contains(p.deployedEnvironments(), id)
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
		jobs = append(jobs, strings.Split(strings.ReplaceAll(list, " ", ""), ","))
	}
	return jobs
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
