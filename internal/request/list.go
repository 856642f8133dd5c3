package request

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The commands that have rules of their own.
const (
	Help   = "help"
	Deploy = "deploy"
	Drift  = "drift"
)

// The flags that have rules of their own.
const (
	Yes          = "yes"
	Commit       = "commit"
	ApprovedPlan = "approved-plan"
	Account      = "account"
)

// A Next is what the workflow does after it has checked a request.
type Next string

// The values of the output next.
const (
	Nothing Next = ""      // the check answers the request itself
	Run     Next = "run"   // the command must work even if the app does not synthesize
	Synth   Next = "synth" // the command needs the app
)

type command struct {
	name   string
	next   Next
	stacks arity
	flags  []string
	help   string
}

type arity int

const (
	noStacks arity = iota
	optionalStacks
	// A command that writes needs a stack, because it could otherwise choose one that nobody meant.
	requiredStacks
)

// commands is the closed list.
var commands = []command{
	{Help, Nothing, noStacks, nil, "Show this list."},
	{"state list", Nothing, noStacks, byName(), "Show the stacks and their status."},
	{"events", Nothing, requiredStacks, byName("resource"), "Show a stack's history."},
	{Deploy, Synth, optionalStacks, []string{Yes, Commit, ApprovedPlan, "recreate", "force-stateful-recreation", "replace", "take-over-from"},
		"Show the plan, and the request that approves it. With --yes, which takes only --commit, release a manual environment at once."},
	{"rollback", Run, requiredStacks, byName(Yes, "dry-run", "revert-failed", "orphan"), "Undo a failed or cancelled deploy."},
	{"force-unlock", Run, requiredStacks, byName(), "Remove a stale lock."},
	{"orphan", Synth, requiredStacks, []string{Yes, "dry-run"}, "Remove constructs from state, and keep their resources."},
	{Drift, Synth, requiredStacks, []string{Yes, "dry-run", "revert", "accept", "resource", "declared-only"},
		"Revert or accept drift. A revert needs --declared-only or --resource."},
	{"import", Synth, requiredStacks, []string{Yes, "dry-run", "resource", "migrate-from-cloudformation"}, "Import resources, or a CloudFormation stack."},
	{"state orphan", Synth, requiredStacks, byName(Yes, "resource", "pending"), "Remove a stack, resources or pending operations from state."},
	{"state destroy", Synth, requiredStacks, byName(ApprovedPlan), "Destroy a stack that has left the app. The first run shows the plan."},
}

// byName adds the flags of a command that looks stacks up in state.
func byName(flags ...string) []string { return append(flags, "stack-region", Account) }

// A valueRule describes the value of a flag. A flag without one is a switch.
type valueRule struct {
	placeholder string
	// pattern and want are set for a flag with one value. The others can be repeated.
	pattern *regexp.Regexp
	want    string
}

var values = map[string]valueRule{
	Commit:           {"HASH", regexp.MustCompile(`^[0-9a-f]{40}$`), "the full hash of a commit"},
	ApprovedPlan:     {"DIGEST", regexp.MustCompile(`^[0-9a-f]{32}$`), "the digest of a plan, which has 32 hexadecimal digits"},
	Account:          {"ID", regexp.MustCompile(`^[0-9]{12}$`), "an account ID"},
	"stack-region":   {"REGION", regexp.MustCompile(`^(?i:[a-z]+(-[a-z]+)+-[0-9]+)$`), "a region, such as eu-west-1"},
	"take-over-from": {"ENVIRONMENT", regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]*$`), "the name of an environment"},

	"resource":                  {placeholder: "RESOURCE"},
	"pending":                   {placeholder: "ID"},
	"orphan":                    {placeholder: "ID"},
	"recreate":                  {placeholder: "STACK:ID"},
	"force-stateful-recreation": {placeholder: "STACK:ID"},
}

func isSwitch(flag string) bool { return values[flag].placeholder == "" }

// Commands returns the commands that a request may have.
func Commands() (names []string) {
	for _, c := range commands {
		names = append(names, c.name)
	}
	return names
}

// Takes reports whether a command of the list may have a flag.
func Takes(command, flag string) bool {
	c, _ := commandNamed(command)
	return slices.Contains(c.flags, flag)
}

// Next returns what the workflow does after it has checked the request.
func (r Request) Next() Next {
	c, _ := commandNamed(r.Command)
	return c.next
}

// Usage returns the answer to help.
func Usage() string {
	var b strings.Builder
	for _, c := range commands {
		b.WriteString(c.name + c.arguments())
		for _, flag := range c.flags {
			b.WriteString(" [" + strings.TrimSpace("--"+flag+" "+values[flag].placeholder) + "]")
		}
		b.WriteString("\n    " + c.help + "\n")
	}
	return b.String()
}

func (c command) arguments() string {
	switch {
	case c.name == "orphan":
		return " PATH"
	case c.stacks == requiredStacks:
		return " STACK"
	case c.stacks == optionalStacks:
		return " [STACK]"
	}
	return ""
}

func commandNamed(name string) (command, bool) {
	i := slices.IndexFunc(commands, func(c command) bool { return c.name == name })
	if i < 0 {
		return command{}, false
	}
	return commands[i], true
}

// cutCommand returns the command with which the words start, and the remaining words.
func cutCommand(words []string) (_ command, rest []string, _ error) {
	if len(words) == 0 {
		return command{}, nil, errors.New("is empty; enter a command, or help for the list")
	}
	length := 1
	if words[0] == "state" && len(words) > 1 {
		length = 2
	}
	name := strings.Join(words[:length], " ")
	c, listed := commandNamed(name)
	if !listed {
		return c, nil, unlistedCommand(name)
	}
	return c, words[length:], nil
}

func unlistedCommand(name string) error {
	return fmt.Errorf("the manual workflow has no command %.40q; its commands are %s", name, strings.Join(Commands(), ", "))
}

// unlisted refuses a flag, which is given as it was written. The error omits its value, which may be a secret.
func (c command) unlisted(written string) error {
	if c.flags == nil {
		return fmt.Errorf("%s takes no flags", c.name)
	}
	return fmt.Errorf("the manual workflow does not allow %.40q; %s takes --%s", written, c.name, strings.Join(c.flags, ", --"))
}

func checkFlag(f Flag, isRepeated bool) error {
	switch rule := values[f.Name]; {
	case isSwitch(f.Name) && f.Value != "":
		return fmt.Errorf("--%s takes no value", f.Name)
	case isSwitch(f.Name):
		return nil
	case strings.TrimSpace(f.Value) == "":
		return fmt.Errorf("--%s needs a value", f.Name)
	case rule.pattern == nil:
		return checkPrintable(f.Value)
	case isRepeated:
		return fmt.Errorf("--%s takes one value", f.Name)
	case !rule.pattern.MatchString(f.Value):
		return fmt.Errorf("--%s takes %s", f.Name, rule.want)
	}
	return nil
}

func (c command) checkStacks(stacks []string) error {
	switch {
	case c.stacks == noStacks && len(stacks) > 0:
		return fmt.Errorf("%s takes no stacks", c.name)
	case c.stacks == requiredStacks && len(stacks) == 0:
		return fmt.Errorf("name what it applies to, as in %s%s", c.name, c.arguments())
	}
	for _, stack := range stacks {
		if err := cmp.Or(checkPrintable(stack), checkStack(stack)); err != nil {
			return err
		}
	}
	return nil
}

func checkStack(stack string) error {
	switch {
	case strings.TrimSpace(stack) == "", strings.HasPrefix(stack, "-"):
		return fmt.Errorf("%.40q is not a stack", stack)
	case slices.Contains([]string{"true", "false", "on", "off"}, stack):
		return fmt.Errorf("%q would be read as a stack; a flag such as --yes takes no value", stack)
	}
	return nil
}
