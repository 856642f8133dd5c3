package requestadvice

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/request"
	"github.com/org/cdkd-action/internal/stackname"
)

// This file translates the commands that a remedy delimits. It does not read the prose around them.

// InRemedy adds requests to a remedy that belongs to no stack.
func (a Advisor) InRemedy(remedy string) string { return a.withRequests(remedy, &assembly.Stack{}) }

// withRequests follows each command of a remedy with the request that does the same. subject is the stack
// that the remedy is about, and may be empty.
func (a Advisor) withRequests(remedy string, subject *assembly.Stack) string {
	if hasRequest(remedy) { // the parts of a run share some remedies
		return remedy
	}
	parts := advice.Split(remedy)
	for i, part := range parts {
		c := readCommand(part)
		command := a.translate(c, subject)
		if command == "" {
			continue
		}
		// The engine follows some commands with the inputs of a step, or with the same command for the cdkd CLI.
		next := min(i+2, len(parts)-1) // prose and code alternate
		onNewLine := "\nor, with the manual workflow: " + advice.Code(command)
		switch {
		case startsWith("command: " + c.name + ",")(parts[next]):
			parts[next].Text = command
		case startsWith("cdkd " + c.name + " ")(parts[next]):
			parts[next+1].Text = onNewLine + parts[next+1].Text
		case part.Kind == advice.Line:
			parts[i+1].Text = onNewLine + parts[i+1].Text
		default:
			parts[i+1].Text = " (with the manual workflow, " + advice.Code(command) + ")" + parts[i+1].Text
		}
	}
	var b strings.Builder
	for _, part := range parts {
		b.WriteString(part.String())
	}
	return b.String()
}

func hasRequest(remedy string) bool {
	return slices.ContainsFunc(advice.Split(remedy), startsWith("gh workflow run "))
}

func startsWith(prefix string) func(advice.Part) bool {
	return func(part advice.Part) bool { return part.Kind != advice.Prose && strings.HasPrefix(part.Text, prefix) }
}

// An advised is a command for a terminal.
type advised struct {
	name   string // "" if the manual workflow lacks the command
	stacks []string
	flags  []request.Flag
}

var (
	word   = regexp.MustCompile(`(?:'[^']*'|\\.|\S)+`)
	quoted = regexp.MustCompile(`'([^']*)'|\\(.)`)
)

// readCommand takes apart a result of [advice.Command], which has its stacks before any flag. A command that
// needs a withheld flag lacks the program's name.
func readCommand(part advice.Part) (c advised) {
	line := strings.TrimPrefix(part.Text, advice.Command(""))
	i := slices.IndexFunc(request.Commands(), func(name string) bool { return strings.HasPrefix(line, name+" ") })
	isMasked := strings.Contains(line, secret.Masked) || strings.Contains(line, secret.Hidden)
	if part.Kind == advice.Prose || i < 0 || isMasked {
		return advised{}
	}
	c.name = request.Commands()[i]
	for _, written := range word.FindAllString(strings.TrimPrefix(line, c.name), -1) {
		text := quoted.ReplaceAllString(written, "$1$2")
		flag, isFlag := strings.CutPrefix(text, "--")
		switch last := len(c.flags) - 1; {
		case isFlag:
			name, value, _ := strings.Cut(flag, "=")
			c.flags = append(c.flags, request.Flag{Name: name, Value: value})
		case last < 0:
			c.stacks = append(c.stacks, text)
		case c.flags[last].Value == "":
			c.flags[last].Value = text
		default: // such as a second command
			return advised{}
		}
	}
	return c
}

func (c advised) value(flag string) string { return request.Request{Flags: c.flags}.Value(flag) }

// supplied are the flags that a request gets anew, or that the manual workflow implies.
var supplied = []string{request.Yes, request.ApprovedPlan, "exclusively", "require-approval", "all"}

// translate returns the command that starts the manual workflow to do the same as c, or "".
func (a Advisor) translate(c advised, subject *assembly.Stack) string {
	var flags []request.Flag
	for _, f := range c.flags {
		switch {
		case slices.Contains(supplied, f.Name):
		case request.Takes(c.name, f.Name):
			flags = append(flags, f)
		case !slices.Contains(a.Settings, f.Name):
			return ""
		}
	}
	switch c.name {
	case "", "state destroy": // errors advise it for stacks that are still in the app, which the workflow refuses
		return ""
	case request.Deploy:
		return a.deployAgain(subject, flags)
	}
	first, stacks := a.arguments(c, subject)
	if first == nil {
		return ""
	}
	if request.Takes(c.name, request.Yes) {
		flags = append(flags, request.Flag{Name: request.Yes})
	}
	return a.command(first, c.name, stacks, flags...)
}

// deployAgain returns the job's own deploy, with the flags that lift a refusal. The first run only shows the plan.
func (a Advisor) deployAgain(subject *assembly.Stack, flags []request.Flag) string {
	if a.Deploy == nil || flags == nil {
		return ""
	}
	if !a.Deploy.FollowsBranch {
		flags = append(flags, request.Flag{Name: request.Commit, Value: a.Deploy.Commit})
	}
	return a.command(subject, request.Deploy, a.Deploy.Stacks, flags...)
}

// arguments returns the first of a command's stacks, and how a request names all of them. It returns nil unless
// all are known, and one request can reach them.
func (a Advisor) arguments(c advised, subject *assembly.Stack) (first *assembly.Stack, names []string) {
	byName := request.Takes(c.name, stackRegion)
	for _, argument := range c.stacks {
		s := a.find(argument, subject.AccountID, cmp.Or(c.value(stackRegion), subject.Region))
		if s == nil {
			return nil, nil
		}
		first = cmp.Or(first, s)
		if s != first && !slices.Contains(a.siblings(first), s) {
			return nil, nil
		}
		if byName { // it must work without the app
			argument = s.Name + strings.TrimPrefix(argument, stackname.Top(argument))
		}
		names = append(names, argument)
	}
	return first, names
}
