package cli

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
)

// adviseSteps adds the inputs of a step to each remedy that imports or orphans something, or checks
// permissions, and names the job after a cancel. The reader of a workflow's report may have no credentials for a terminal.
func adviseSteps(run *result.Run) {
	add := func(remedy *string) {
		if *remedy == advice.RerunCommand {
			*remedy = advice.RerunJob
		}
		for _, command := range []ci.Name{ci.StateOrphan, ci.Import, ci.Permissions} {
			*remedy = withSteps(command, *remedy)
		}
	}
	add(&run.Remedy)
	for _, s := range run.Stacks {
		add(&s.Remedy)
		for i := range s.Failures {
			add(&s.Failures[i].Remedy)
		}
		for i := range s.Unaddressed {
			add(&s.Unaddressed[i].Remedy)
		}
		for i := range s.Refusals {
			add(&s.Refusals[i].Remedy)
		}
		for i := range s.Risks {
			add(&s.Risks[i].Remedy)
		}
	}
}

// withSteps adds inputs after each use of a command, unless the remedy already has such a step.
func withSteps(command ci.Name, remedy string) string {
	if strings.Contains(remedy, "`command: "+string(command)) {
		return remedy
	}
	var b strings.Builder
	for _, part := range advice.Split(remedy) {
		b.WriteString(part.String())
		switch inputs := stepInputs(command, part.Text); {
		case inputs == "":
		case command == ci.Permissions: // it checks the caller
			b.WriteString(" (in a workflow, keep the step's role and use " + advice.Code(inputs) + ")")
		case part.Kind == advice.Span:
			b.WriteString(" (in a workflow, " + advice.Code(inputs) + ")")
		case part.Kind == advice.Line:
			b.WriteString("\nor, in a workflow, with " + advice.Code(inputs))
		}
	}
	return b.String()
}

// simpleArgument matches what needs no quotes in YAML, and cannot be mistaken for a list.
var simpleArgument = regexp.MustCompile(`^[\w./][\w./:@+=~-]*$`)

// stepInputs converts a line that runs command to the inputs of a step. It returns "" for any other text,
// and if the inputs might do something else.
func stepInputs(command ci.Name, line string) string {
	arguments, ok := strings.CutPrefix(line, advice.Command(string(command))+" ")
	if !ok {
		return ""
	}
	if command != ci.Permissions {
		arguments += " --yes"
	} else if !slices.Contains(strings.Fields(arguments), "--check") {
		return ""
	}
	var names []string
	values := map[string][]string{}
	for _, option := range strings.Split("stacks "+arguments, " --") {
		name, text, _ := strings.Cut(option, " ")
		if !slices.ContainsFunc(ci.Table(), func(in ci.Input) bool { return in.Name == name && in.Of(command) }) {
			return ""
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		for _, argument := range strings.Fields(text) {
			if !simpleArgument.MatchString(argument) {
				return ""
			}
			values[name] = append(values[name], argument)
		}
	}
	inputs := "command: " + string(command)
	for _, name := range names {
		text := strings.Join(values[name], ",")
		if text == "" {
			text = "true"
		} else if len(values[name]) > 1 {
			text = strconv.Quote(text)
		}
		inputs += ", " + name + ": " + text
	}
	return inputs
}
