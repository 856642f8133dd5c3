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
		for _, remedy := range s.Remedies() {
			add(remedy)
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
		case checksCaller(command):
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
	stacks, options, ok := advice.Options(string(command), line)
	isCheck := slices.ContainsFunc(options, func(o advice.Option) bool { return o.Name == "check" })
	if !ok || (checksCaller(command) && !isCheck) {
		return ""
	}
	options = slices.Insert(options, 0, advice.Option{Name: "stacks", Values: stacks})
	if !checksCaller(command) {
		options = append(options, advice.Option{Name: "yes"})
	}
	inputs := "command: " + string(command)
	for _, o := range mergeRepeated(options) {
		if !fitsInput(command, o) {
			return ""
		}
		inputs += ", " + o.Name + ": " + inputValue(o.Values)
	}
	return inputs
}

// checksCaller is true for the command that tests the caller's role and changes nothing. The others
// need consent.
func checksCaller(command ci.Name) bool { return command == ci.Permissions }

// mergeRepeated moves all values of an option to its first use.
func mergeRepeated(options []advice.Option) (merged []advice.Option) {
	for _, o := range options {
		if i := slices.IndexFunc(merged, func(first advice.Option) bool { return first.Name == o.Name }); i >= 0 {
			merged[i].Values = append(merged[i].Values, o.Values...)
		} else {
			merged = append(merged, o)
		}
	}
	return merged
}

// fitsInput reports whether an option is an input of the command, and has only simple values.
func fitsInput(command ci.Name, o advice.Option) bool {
	isInput := slices.ContainsFunc(ci.Table(), func(in ci.Input) bool { return in.Name == o.Name && in.Of(command) })
	return isInput && !slices.ContainsFunc(o.Values, func(v string) bool { return !simpleArgument.MatchString(v) })
}

func inputValue(values []string) string {
	switch len(values) {
	case 0:
		return "true"
	case 1:
		return values[0]
	}
	return strconv.Quote(strings.Join(values, ","))
}
