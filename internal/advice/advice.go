// Package advice builds the commands that errors and reports tell users to run.
//
// The code that creates an error calls [Command] with the stacks and resources. The code that
// reports it calls [Inputs.Complete] to add the run's flags, such as --app. Complete finds the
// commands in the message's text, and assumes that each ends at punctuation, a backtick or a line
// break.
package advice

import (
	"regexp"
	"slices"
	"strings"
)

const (
	plainWord  = `(?:[\w./:@+=,-][\w./:@+=,~-]*)?[\w/=-]`
	quotedWord = `(?:'[^'\n]*'|\\')+`
)

var (
	plain   = regexp.MustCompile(`^` + plainWord + `$`)
	printed = regexp.MustCompile(`\bcdkd(-action)? (state [a-z-]+|[a-z-]+)((?: (?:` + plainWord + `|` + quotedWord + `))*)`)
)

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

// Inputs are the settings of a run that a later command needs, as pairs of flag and value.
type Inputs struct {
	App   [][2]string // flags that select the app and how it is read, and --profile
	Role  string
	State [][2]string // flags that select the state bucket and prefix

	Region string // the region of the stack that the text is about, if any, for AWS CLI commands
}

// The commands to which [Inputs.Complete] adds flags. Only the commands in onApp get the flags that
// select the app.
var (
	onApp   = []string{"deploy", "diff", "destroy", "import", "export", "refactor", "orphan", "scrub"}
	onState = []string{"rollback", "drift", "events", "force-unlock", "state list", "state show", "state resources", "state orphan", "state destroy"}
	// These commands read the mapping file.
	withMapping = []string{"deploy", "diff", "refactor"}
	// These commands get no --role-arn, because they are suggested when the run's role lacks
	// permissions.
	withoutRole = []string{"bootstrap"}
	// These commands get only --profile.
	onAccount = []string{"permissions", "gc", "state migrate"}
)

// Complete finds the suggested commands in text, and appends the run's flags to each. It skips
// flags that the command does not accept or already has.
func (in Inputs) Complete(text string) string {
	text = in.completeAWS(text)
	if !strings.Contains(text, "cdkd") {
		return text
	}
	return printed.ReplaceAllStringFunc(text, func(command string) string {
		m := printed.FindStringSubmatch(command)
		ours, name, args := m[1] != "", m[2], strings.Fields(m[3])
		onlyProfile := slices.Contains(onAccount, name)
		if !onlyProfile && !slices.Contains(slices.Concat(onApp, onState, withoutRole), name) {
			return command
		}
		var flags [][2]string
		for _, flag := range in.App {
			// Without the profile, a command would act on a stack of the same name in another account.
			if flag[0] == "--profile" || ours && needs(name, flag[0]) {
				flags = append(flags, flag)
			}
		}
		if in.Role != "" && !onlyProfile && !slices.Contains(withoutRole, name) {
			flags = append(flags, [2]string{"--role-arn", in.Role})
		}
		// If the command already names a state bucket, add no state flags, because this run's
		// prefix may not apply to that bucket.
		if !onlyProfile && !slices.Contains(args, "--state-bucket") {
			flags = append(flags, in.State...)
		}
		return command + missing(flags, args)
	})
}

// missing formats the flags that are not in args.
func missing(flags [][2]string, args []string) (text string) {
	for _, flag := range flags {
		if !slices.Contains(args, flag[0]) {
			text += Words(flag[:]...)
		}
	}
	return text
}

// needs reports whether a command needs one of the flags that select the app.
func needs(command, flag string) bool {
	switch {
	case flag == "--override-file":
		return slices.Contains(withMapping, command)
	case command == "drift": // needs no app, but passes the version on to the deploy that it suggests
		return flag == "--behavior-version"
	}
	return slices.Contains(onApp, command)
}
