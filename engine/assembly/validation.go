package assembly

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// validationFile has the findings of policy plugins, such as cdk-nag, for all stages.
const validationFile = "validation-report.json"

// annotationPlugin names the plugin whose findings duplicate the annotations in the stacks'
// metadata.
const annotationPlugin = "Construct Annotations"

type pluginReport struct {
	PluginName string
	Conclusion string
	Metadata   struct{ Error string }
	Violations []violation
}

type violation struct {
	RuleName, Description, SuggestedFix, Severity string
	ViolatingConstructs                           []violatingConstruct
}

type violatingConstruct struct {
	ConstructPath string
	StackTraces   []string
}

// validationReport adds the violations in the report of one synthesis to the messages of their stacks.
func (r *reader) validationReport(a *Assembly) {
	name := filepath.Join(a.Dir, validationFile)
	if _, err := os.Lstat(name); os.IsNotExist(err) {
		return
	}
	plugins, err := r.readPluginReports(a.Dir)
	if err != nil {
		r.fault(name, err)
		return
	}
	for _, p := range plugins {
		// A failure without violations means that the plugin itself threw an exception.
		if p.Conclusion == "failure" && len(p.Violations) == 0 {
			p.Violations = []violation{{Description: cmp.Or(p.Metadata.Error, "validation failed")}}
		}
		for _, v := range p.Violations {
			a.addViolation(p, v)
		}
	}
}

func (r *reader) readPluginReports(dir string) ([]pluginReport, error) {
	file, err := resolveInside(dir, dir, validationFile)
	if err != nil {
		return nil, err
	}
	body, err := readFile(file)
	if err != nil {
		return nil, err
	}
	r.noteUnknown("PolicyValidationReportJson", body)
	var report struct{ PluginReports []pluginReport }
	err = decode(body, &report)
	return report.PluginReports, err
}

func (a *Assembly) addViolation(p pluginReport, v violation) {
	level := p.level(v)
	text := fmt.Sprintf("%s (%s)", v.Description, strings.TrimSpace(p.PluginName+" "+v.RuleName))
	if v.SuggestedFix != "" {
		text += " Suggested fix: " + v.SuggestedFix
	}
	if len(v.ViolatingConstructs) == 0 {
		v.ViolatingConstructs = []violatingConstruct{{}} // an empty construct path stands for the whole app
	}
	for _, c := range v.ViolatingConstructs {
		path := strings.Trim(c.ConstructPath, "/")
		stacks, inStack := a.stacksAt(path)
		for _, s := range stacks {
			if at, ok := c.source(); ok {
				s.sources[path] = cmp.Or(s.sources[path], at)
			}
			if !inStack || p.PluginName != annotationPlugin {
				s.Messages = append(s.Messages, Message{level, "/" + path, text})
			}
		}
	}
}

// level converts a violation's severity to a message level. As in the cdk CLI, a violation can be
// an error only if the plugin concluded "failure". The errors are then the violations rated
// "error", "fatal" or "custom" (a severity that the plugin defines). If the failed report has no
// "error" or "fatal" violation, all its violations are errors.
func (p pluginReport) level(v violation) Level {
	severe := func(v violation) bool { return v.Severity == "error" || v.Severity == "fatal" }
	switch {
	case p.Conclusion == "failure" && (severe(v) || v.Severity == "custom" || !slices.ContainsFunc(p.Violations, severe)):
		return Error
	case v.Severity == "info":
		return Info
	}
	return Warning
}

func (c violatingConstruct) source() (Source, bool) {
	var calls []any
	for call := range strings.Lines(strings.Join(c.StackTraces, "\n")) {
		calls = append(calls, strings.TrimSpace(call))
	}
	return appFrame(calls)
}

// stacksAt returns the innermost stack that contains a construct. For a construct
// outside all stacks, it returns the stacks of the nearest stage or of the app.
func (a *Assembly) stacksAt(path string) (stacks []*Stack, inStack bool) {
	var scopes []string
	for ; path != ""; path = path[:max(strings.LastIndexByte(path, '/'), 0)] {
		if i := slices.IndexFunc(a.Stacks, func(s *Stack) bool { return s.DisplayName == path }); i >= 0 {
			return a.Stacks[i : i+1], true
		}
		scopes = append(scopes, path+"/")
	}
	for _, scope := range scopes {
		stacks = slices.DeleteFunc(slices.Clone(a.Stacks), func(s *Stack) bool { return !strings.HasPrefix(s.DisplayName, scope) })
		if len(stacks) > 0 {
			return stacks, false
		}
	}
	return a.Stacks, false
}
