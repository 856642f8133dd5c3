package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/internal/advice"
)

// continuations lists, for each command, the advised commands that repeat or continue its run.
var continuations = map[ci.Name][]ci.Name{
	ci.Deploy:   {ci.Deploy, ci.Refactor, ci.Rollback, ci.Permissions},
	ci.Diff:     {ci.Deploy, ci.Refactor},
	ci.Check:    {ci.Deploy, ci.Refactor},
	ci.Refactor: {ci.Deploy, ci.Refactor},
	ci.Rollback: {ci.Rollback},
	ci.Destroy:  {ci.Permissions},
	ci.Drift:    {ci.Drift, ci.Deploy},
	ci.Export:   {ci.Export},
}

// Advice repeats every input that these lists do not name.
var (
	// locatingInputs come from [step.adviceInputs], which adds them to all advice that needs them.
	locatingInputs = []string{"app", "working-directory", "context", "parameters", "override-file", "region", "role-arn", "state-bucket", "state-prefix"}
	// choiceInputs say what to do and to what, which the advice itself states.
	choiceInputs = []string{"dry-run", "all", "resource", "accept", "revert", "declared-only", "drop-failed", "write", "force"}
	// reportInputs affect only how the run is reported.
	reportInputs = []string{"json", "verbose", "show-values", "plan-file", "progress", "comment", "comment-key", "pr-number", "drift-issues"}
)

// repeatedFlags returns the flags of this run that each of its continuations keeps.
func (s *step) repeatedFlags() map[string][][2]string {
	all := map[string][][2]string{}
	for _, next := range continuations[s.in.Command] {
		name := string(next)
		if next == ci.Permissions {
			name = advice.PermissionsCheck
		}
		for _, in := range ci.Table() {
			if s.repeats(in, next) {
				all[name] = append(all[name], s.flagsOf(in)...)
			}
		}
	}
	// A terminal has no target, and would also deploy the dependencies that are another environment's.
	deploy, exclusively := string(ci.Deploy), [2]string{"--exclusively"}
	hasNeighbors := s.stacks.TargetsParts() && len(s.stacks.Parts) > 1
	if hasNeighbors && !slices.Contains(all[deploy], exclusively) {
		all[deploy] = append(all[deploy], exclusively)
	}
	return all
}

func (s *step) repeats(in ci.Input, next ci.Name) bool {
	if in.Name == "yes" { // it confirms only what the user asked for
		return next == s.in.Command && s.runs(ci.Deploy, ci.Rollback, ci.Export) && !s.surface.InStep()
	}
	if in.Name == "allowed-stacks" && next == ci.Rollback { // its patterns match names, and other commands' match paths
		return s.runs(ci.Rollback)
	}
	accepted := !in.ActionOnly && in.Of(s.in.Command) && in.Of(next)
	return accepted && !slices.Contains(slices.Concat(locatingInputs, choiceInputs, reportInputs), in.Name)
}

// flagsOf returns the flags that set an input as the command line or the step did. A value that may be
// secret is masked.
func (s *step) flagsOf(in ci.Input) (flags [][2]string) {
	if text, isDecided := s.in.Manual.Decided[in.Name]; isDecided {
		return stepFlags(in, text)
	}
	if s.flags == nil || s.flags.Lookup(in.Name) == nil {
		return stepFlags(in, strings.TrimSpace(s.surface.Getenv("INPUT_"+strings.ToUpper(in.Name))))
	}
	if !s.hasFlag(in.Name) {
		return nil
	}
	given, ok := s.flags.Lookup(in.Name).Value.(interface{ Arguments() []string })
	if !ok || given.Arguments() == nil {
		return [][2]string{{"--" + in.Name, secret.Masked}}
	}
	for _, argument := range given.Arguments() {
		switch last := len(flags) - 1; {
		case strings.HasPrefix(argument, "--"):
			flags = append(flags, [2]string{argument})
		case argument == "":
			flags[last][0] += "="
		default:
			flags[last][1] = argument
		}
	}
	return flags
}

// stepFlags converts the text of a step's input. The runner also passes the defaults of action.yml.
func stepFlags(in ci.Input, text string) (flags [][2]string) {
	isDefault := in.DefaultNote == "" && text == cmp.Or(in.ActionDefault, in.Default)
	if text == "" || isDefault {
		return nil
	}
	name := "--" + in.Name
	switch in.Field(&ci.Inputs{}).(type) {
	case *bool:
		return [][2]string{{strings.TrimSuffix(name+"="+strings.ToLower(text), "=true")}}
	case *map[string]string:
		text = secret.Masked
	}
	if in.Secret || strings.Contains(text, "=") {
		text = secret.Masked
	}
	if strings.HasPrefix(text, "[") { // a JSON array, which may span lines
		return [][2]string{{name, strings.ReplaceAll(text, "\n", " ")}}
	}
	for line := range strings.Lines(text) {
		if line = strings.TrimPrefix(strings.TrimSpace(line), "- "); line != "" && line[0] != '#' {
			flags = append(flags, [2]string{name, line})
		}
	}
	return flags
}
