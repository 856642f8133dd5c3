package scaffold

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file reads when the repository's own workflows deploy with the cdk CLI.

// A cdkWorkflow runs cdk deploy, or calls a workflow that does.
type cdkWorkflow struct {
	file         string
	branches     []string // those of its push trigger that have no wildcards
	tags         []string // the patterns of its push trigger
	releaseTypes []string
	// runsOnMerge is true unless its triggers show that no merge into the default branch starts it.
	runsOnMerge bool
	// title has the names of the file and the workflow, and details has the lines that deploy or name a GitHub environment.
	title, details string
}

// A yamlList is a YAML sequence of strings, or a single string.
type yamlList []string

func (l *yamlList) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind == yaml.ScalarNode {
		*l = yamlList{node.Value}
		return nil
	}
	return node.Decode((*[]string)(l))
}

// cdkTriggers returns the workflows that deploy with the cdk CLI, and their callers.
func (p project) cdkTriggers() []cdkWorkflow {
	return p.withCallers(slices.DeleteFunc(p.otherWorkflows(deploysWithCDK), p.isGenerated))
}

// withCallers reads the triggers of workflows, and of all that call them.
func (p project) withCallers(files []string) (all []cdkWorkflow) {
	for i := 0; i < len(files); i++ {
		callers := p.otherWorkflows(regexp.MustCompile(`(?m)^[^#\n]*uses: *\S*/` + regexp.QuoteMeta(printable(files[i]))))
		files = append(files, slices.DeleteFunc(callers, func(file string) bool { return slices.Contains(files, file) })...)
	}
	slices.Sort(files)
	for _, file := range files {
		w, err := readTriggers(file, p.textOf(file), p.Branch)
		if err != nil {
			w = cdkWorkflow{file: file, runsOnMerge: true}
		}
		all = append(all, w)
	}
	return all
}

func readTriggers(file, text, defaultBranch string) (cdkWorkflow, error) {
	var workflow struct {
		Name string
		On   yaml.Node
	}
	if err := yaml.Unmarshal([]byte(text), &workflow); err != nil {
		return cdkWorkflow{}, err
	}
	events, err := eventsOf(workflow.On)
	if err != nil {
		return cdkWorkflow{}, err
	}
	w := cdkWorkflow{
		file: file, title: path.Base(file) + " " + workflow.Name, runsOnMerge: len(events) == 0,
		details: strings.Join(slices.Concat(deploysWithCDKLine.FindAllString(text, -1), submatches(jobEnvironment, text)), " "),
	}
	for _, event := range slices.Sorted(maps.Keys(events)) {
		var filter struct{ Branches, Tags, Types yamlList }
		settings := events[event]
		if settings.Kind == yaml.MappingNode {
			if err := settings.Decode(&filter); err != nil {
				return cdkWorkflow{}, err
			}
		}
		switch event {
		case "push":
			w.tags, w.branches = filter.Tags, slices.DeleteFunc(slices.Clone(filter.Branches), isBranchPattern)
			// A template for workflows lists both names, of which a repository has one.
			if twin := twinBranches[defaultBranch]; slices.Contains(w.branches, defaultBranch) {
				w.branches = slices.DeleteFunc(w.branches, func(name string) bool { return name == twin })
			}
			isUnfiltered := filter.Branches == nil && filter.Tags == nil
			listsDefault := slices.ContainsFunc(filter.Branches, func(pattern string) bool { return mayMatchBranch(pattern, defaultBranch) })
			w.runsOnMerge = w.runsOnMerge || isUnfiltered || listsDefault
		case "release":
			w.releaseTypes = filter.Types
			if len(filter.Types) == 0 { // every type would include the deletion of a release
				w.releaseTypes = []string{"published"}
			}
		case "workflow_dispatch", "workflow_call": // a caller has its own triggers
		default:
			w.runsOnMerge = true
		}
	}
	return w, nil
}

var deploysWithCDKLine = regexp.MustCompile(deploysWithCDK.String() + ".*")

var twinBranches = map[string]string{"main": "master", "master": "main"}

func isBranchPattern(name string) bool { return !plainName.MatchString(name) }

// mayMatchBranch compares a branch with a pattern, up to its first special character.
func mayMatchBranch(pattern, branch string) bool {
	if i := strings.IndexAny(pattern, "*?+["); i >= 0 {
		return strings.HasPrefix(branch, pattern[:i])
	}
	return pattern == branch
}

// eventsOf returns the settings of each event in any of the three forms of the key "on".
func eventsOf(on yaml.Node) (map[string]yaml.Node, error) {
	events := map[string]yaml.Node{}
	if on.Kind == yaml.MappingNode {
		err := on.Decode(&events)
		return events, err
	}
	var names yamlList
	err := on.Decode(&names)
	for _, name := range names {
		events[name] = yaml.Node{}
	}
	return events, err
}

// avoidsMerges reports whether workflows deploy with the cdk CLI, but none on a merge into the default branch,
// and neither does a handwritten one with cdkd-action.
func (p project) avoidsMerges() bool {
	withCDK, own := p.cdkTriggers(), p.withCallers(p.ownDeploys())
	return withCDK != nil && !slices.ContainsFunc(slices.Concat(withCDK, own), func(w cdkWorkflow) bool { return w.runsOnMerge })
}

func (w cdkWorkflow) releases() bool { return len(w.tags) > 0 || len(w.releaseTypes) > 0 }
