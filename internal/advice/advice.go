// Package advice builds the commands that errors and reports tell users to run.
//
// The code that creates an error calls [Command] with the stacks and resources, and delimits the
// result: in backticks, alone on a line that is indented by two spaces, or as the whole text. The
// code that reports the error calls [Inputs.Complete] to add the run's flags, such as --app, and
// wraps and escapes only what [Split] returns as prose.
package advice

import (
	"regexp"
	"strings"
)

const plainWord = `(?:[\w./:@+=,-][\w./:@+=,~-]*)?[\w/=-]`

var plain = regexp.MustCompile(`^` + plainWord + `$`)

// Command returns a command line, such as Command("state orphan", stack, "--resource", id).
func Command(name string, args ...string) string { return "cdkd-action " + name + Words(args...) }

// Words quotes arguments for a shell and joins them, with a space before each argument.
func Words(args ...string) string {
	var b strings.Builder
	for _, arg := range args {
		if !plain.MatchString(arg) {
			arg = "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
		}
		b.WriteString(" " + arg)
	}
	return b.String()
}

// Code delimits a command within a sentence.
func Code(command string) string { return "`" + command + "`" }

// A Kind says how a part of a message is delimited.
type Kind int

// The kinds of part.
const (
	Prose Kind = iota
	Span       // a command or other code in backticks
	Line       // a command on its own line
)

// A Part is a piece of a message, without its backticks.
type Part struct {
	Kind Kind
	Text string
}

// String returns the part as it appears in the message.
func (p Part) String() string {
	if p.Kind == Span {
		return Code(p.Text)
	}
	return p.Text
}

// delimited has a group for a Span, in which a quoted argument may contain backticks, and one for a Line.
var delimited = regexp.MustCompile("(?m)(?:^|[ (])`((?: '[^'\n]*'(?:\\\\''[^'\n]*')*|[^`\n])+)`" + `|(?:\A|^  )((?:cdkd-action|cdkd|aws) [a-z][a-z0-9-]*(?: .*)?)$`)

// Split divides a message into prose and code.
func Split(text string) (parts []Part) {
	if !strings.Contains(text, "`") && !strings.Contains(text, "cdkd") && !strings.Contains(text, "aws ") {
		return []Part{{Prose, text}}
	}
	end := 0
	for _, at := range delimited.FindAllStringSubmatchIndex(text, -1) {
		if at[2] >= 0 {
			parts = append(parts, Part{Prose, text[end : at[2]-1]}, Part{Span, text[at[2]:at[3]]})
		} else {
			parts = append(parts, Part{Prose, text[end:at[4]]}, Part{Line, text[at[4]:at[5]]})
		}
		end = at[1]
	}
	return append(parts, Part{Prose, text[end:]})
}

// CopyLinkTarget is the remedy for an asset's symlink that points outside the assembly. The CDK applies
// neither followSymlinks nor exclude to a bundler's output. It also reuses that output after a local bundler has changed.
const CopyLinkTarget = "if bundling created the link, copy the target in that command (npm install --install-links, cp -RL), " +
	"and synthesize into an empty directory; otherwise set the asset's followSymlinks to ALWAYS, or exclude the link; " +
	"allowExternalSymlinks has no effect"

// The remedies for a cancelled run, on a terminal and in a workflow.
const (
	RerunCommand = "rerun the command to finish" + approveAgain
	RerunJob     = "rerun the job to finish" + approveAgain
	approveAgain = " (if approval is required, approve the new plan)"
)

// AfterLaterRuns is the remedy for a change that a rollback has not reached, because an earlier run made it.
const AfterLaterRuns = "no action needed: the rollback continues with it after the later runs"

// Then continues a remedy with a further step, without extending a command on its last line.
func Then(remedy, step string) string {
	if strings.Contains(remedy, "\n") {
		return remedy + "\nthen " + step
	}
	return remedy + ", then " + step
}

// Without removes a step that [Then] has added to a remedy, and reports whether there was one.
func Without(remedy, step string) (rest string, found bool) {
	for _, joint := range []string{", then ", "\nthen "} {
		if before, after, ok := strings.Cut(remedy, joint+step); ok {
			return before + after, true
		}
	}
	return remedy, false
}

// An Option is a flag of a command, without its dashes, and the words after it.
type Option struct {
	Name   string
	Values []string
}

// Options takes apart the result of [Command] for the given name, and reports false for any other text.
// It splits at every space and leaves quotes in place.
func Options(name, line string) (arguments []string, options []Option, ok bool) {
	rest, ok := strings.CutPrefix(line, Command(name)+" ")
	if !ok {
		return nil, nil, false
	}
	parts := strings.Split(" "+rest, " --")
	for _, part := range parts[1:] {
		flag, values, _ := strings.Cut(part, " ")
		options = append(options, Option{flag, strings.Fields(values)})
	}
	return strings.Fields(parts[0]), options, true
}

// Imported returns the logical IDs of the resources that the commands in a remedy import. It reads only
// the arguments of delimited commands, whose syntax is fixed, so the prose around them may change.
func Imported(remedy string) (logicalIDs []string) {
	for _, part := range Split(remedy) {
		if part.Kind == Prose || !strings.HasPrefix(part.Text, Command("import")+" ") {
			continue
		}
		for _, mapping := range strings.Split(part.Text, " --resource ")[1:] {
			id, _, _ := strings.Cut(strings.TrimPrefix(mapping, "'"), "=")
			logicalIDs = append(logicalIDs, id)
		}
	}
	return logicalIDs
}

// AllowExportChanges is the setting that lets a deploy change exports that other stacks import.
const AllowExportChanges = "--exports-in-use warn (in a workflow, exports-in-use: warn)"
