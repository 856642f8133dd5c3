package scaffold

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/cfn/cdkpipeline"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// This file keeps the stacks of CDK Pipelines out of the workflows. Deploying such a pipeline can start
// it, and it would then deploy the same Stages through CloudFormation.

// supportStack matches the construct IDs of the stacks that CodePipeline adds for other regions and accounts.
var supportStack = regexp.MustCompile(`^cross-(region|account-support)-stack-`)

func hasPipeline(s *assembly.Stack) bool {
	return slices.ContainsFunc(s.Template.Resources, func(r *template.Resource) bool { return cdkpipeline.Is(r.Type, r.Properties) })
}

// pipelineStacks returns the stacks that have a CDK pipeline, and their support stacks.
func pipelineStacks(app *assembly.Assembly) []*assembly.Stack {
	if app == nil {
		return nil
	}
	var pipelines []*assembly.Stack
	needed := map[string]bool{}
	for _, s := range app.Stacks {
		if hasPipeline(s) {
			pipelines = append(pipelines, s)
			for _, id := range s.DependsOn {
				needed[id] = true
			}
		}
	}
	for _, s := range app.Stacks {
		if needed[s.ID] && supportStack.MatchString(path.Base(s.DisplayName)) {
			pipelines = append(pipelines, s)
		}
	}
	return pipelines
}

// besidePipelines returns the patterns of each job, which cover none of the pipelines' stacks. It names the
// other stacks outside Stages, because * would select the pipelines too.
func besidePipelines(app *assembly.Assembly, pipelines []*assembly.Stack) ([][]string, error) {
	var outside []string
	var jobs [][]string
	jobOf := map[string]int{} // by the directory of a Stage's assembly
	for _, s := range app.Stacks {
		if slices.Contains(pipelines, s) || slices.ContainsFunc(slices.Concat(jobs...), s.Matches) {
			continue
		}
		avoid := pipelines
		if isWithin(s, pipelines) { // each Stage of a pipeline gets a job, even inside a common construct
			avoid = slices.Concat(pipelines, slices.DeleteFunc(slices.Clone(app.Stacks), func(other *assembly.Stack) bool { return other.Dir == s.Dir }))
		}
		pattern := widestPattern(s, avoid)
		if !strings.Contains(pattern, "/") {
			outside = append(outside, pattern)
		} else if i, found := jobOf[s.Dir]; found && s.Dir != app.Dir {
			jobs[i] = append(jobs[i], pattern)
		} else {
			jobOf[s.Dir] = len(jobs)
			jobs = append(jobs, []string{pattern})
		}
	}
	if outside != nil {
		jobs = slices.Insert(jobs, 0, outside)
	}
	if jobs == nil {
		return nil, errors.New("the app has only a CDK pipeline, which cdkd-action must not deploy; add the Stages to the app and run cdk synth again")
	}
	for _, r := range app.References() {
		selectsProducer := r.Kind == assembly.Dependency || r.Kind == assembly.Import
		if selectsProducer && hasPipeline(r.Producer) && !slices.Contains(pipelines, r.Consumer) {
			return nil, fmt.Errorf("deploying %s would also deploy the CDK pipeline in %s, on which it depends; select the other stacks with --stacks",
				printable(r.Consumer.DisplayName), printable(r.Producer.DisplayName))
		}
	}
	return jobs, nil
}

var unsafeInPattern = regexp.MustCompile(`[^\w./-]`)

// widestPattern returns a pattern for the outermost scope of s that has none of the stacks to avoid. If
// there is no such scope, the pattern is the path of s.
func widestPattern(s *assembly.Stack, avoid []*assembly.Stack) string {
	own := unsafeInPattern.ReplaceAllString(s.DisplayName, "?")
	parts := strings.Split(own, "/")
	for n := 1; n < len(parts); n++ {
		pattern := strings.Join(parts[:n], "/") + "/**"
		if !slices.ContainsFunc(avoid, func(other *assembly.Stack) bool { return other.Matches(pattern) }) {
			return pattern
		}
	}
	return own
}

// isWithin reports whether one of the stacks is a scope of s.
func isWithin(s *assembly.Stack, stacks []*assembly.Stack) bool {
	return slices.ContainsFunc(stacks, func(scope *assembly.Stack) bool { return strings.HasPrefix(s.DisplayName, scope.DisplayName+"/") })
}

func (p project) pipelineNote() string {
	if p.pipelines == nil {
		return ""
	}
	var names []string
	for _, s := range p.pipelines {
		names = append(names, printable(s.DisplayName))
	}
	return "\nThe workflows leave out " + strings.Join(names, ", ") + ", because a CDK pipeline runs cdk deploy.\n" +
		"Retire the pipeline before you migrate its Stages.\n"
}
