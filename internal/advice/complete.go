package advice

import (
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/secret"
)

// Inputs are the settings of a run that a later command may need.
type Inputs struct {
	Flags  [][2]string         // pairs of flag and value
	Region string              // the region of the stack that the text is about, if any, for AWS CLI commands
	Mask   func(string) string // hides the run's secrets; may be nil
	// Repeated has further flags for each command that repeats or continues the run. A flag that
	// takes no separate value has an empty one.
	Repeated map[string][][2]string
	// StackArgument, if set, returns the argument that selects a named stack, such as prod/Api for Api.
	// It gets Account, and the region of the command or else StackRegion. Either may be "".
	StackArgument        func(name, account, region string) string
	Account, StackRegion string
	// ReaderLacksAssembly means that --app names an assembly of which the reader has only an earlier version.
	ReaderLacksAssembly bool
}

// PermissionsCheck is the name of the command `permissions --check` in [Inputs.Repeated]. Unlike a
// mention of `permissions`, it gets the flags of the run.
const PermissionsCheck = "permissions --check"

var (
	planning  = []string{"deploy", "diff", "refactor"}
	resolving = slices.Concat(planning, []string{"import", "export", "scrub"})
	onApp     = slices.Concat(resolving, []string{"destroy", "orphan", "publish-assets", PermissionsCheck})
	onStacks  = slices.Concat(onApp, []string{"drift", "rollback", "events", "force-unlock", "state show", "state resources", "state orphan", "state destroy"})
	onState   = slices.Concat(onStacks, []string{"state list", "bootstrap"})
)

// neededBy lists the commands that get each flag. Other flags describe the app, and go to onApp.
var neededBy = map[string][]string{
	"--override-file":     planning,
	"--parameters":        resolving,
	"--working-directory": slices.Concat(onStacks, []string{"init"}),       // cdk.json may name the state bucket
	"--role-arn":          slices.Concat(onStacks, []string{"state list"}), // bootstrap is suggested when the role lacks permissions
	"--state-bucket":      onState,
	"--state-prefix":      onState,
	"--profile":           slices.Concat(onState, []string{"permissions", "gc", "state migrate", "init"}),
}

// flagsFor chooses the flags that a command needs, given its words. Without them it would read
// another app, or act on a resource of the same name in another account.
func (in Inputs) flagsFor(words []string) (flags [][2]string) {
	program, name := words[0], words[1]
	if name == "state" && len(words) > 2 {
		name += " " + words[2]
	}
	if name == "permissions" && slices.Contains(words, "--check") {
		name = PermissionsCheck
	}
	// The state bucket and the SSO portal may be in another region than the stack.
	if program == "aws" && in.Region != "" && !slices.Contains([]string{"s3api", "sso", "login", "configure"}, name) {
		flags = append(flags, [2]string{"--region", in.Region})
	}
	for _, flag := range in.Flags {
		commands, listed := neededBy[flag[0]]
		if !listed {
			commands = onApp
		}
		needed := slices.Contains(commands, name)
		switch {
		case program == "aws":
			needed = flag[0] == "--profile" && name != "configure"
		case flag[0] == "--state-prefix" && slices.Contains(words, "--state-bucket"):
			needed = false // this run's prefix may not apply to that bucket
		// Only a command that edits the source synthesizes instead. One that changes AWS could deploy the app
		// without the context and variables that the assembly had.
		case flag[0] == "--app" && in.ReaderLacksAssembly && slices.Contains(words, "--write"):
			needed = false
		case program == "cdkd":
			needed = needed && slices.Contains([]string{"--profile", "--role-arn", "--state-bucket", "--state-prefix"}, flag[0])
		}
		if needed {
			flags = append(flags, flag)
		}
	}
	if program == "cdkd-action" {
		flags = append(flags, in.Repeated[name]...)
	}
	return slices.DeleteFunc(flags, func(flag [2]string) bool { return decides(words, flag[0]) })
}

// decides reports whether a command already sets a flag, or one that excludes it.
func decides(words []string, flag string) bool {
	name, _, _ := strings.Cut(flag, "=")
	excluded := slices.Contains(words, "--drop-failed") && (name == "--orphan" || name == "--revert-failed")
	return excluded || slices.ContainsFunc(words, func(w string) bool { return w == name || strings.HasPrefix(w, name+"=") })
}

var word = regexp.MustCompile(`(?:'[^']*'|\\.|\S)+`)

// AddFlags appends the run's flags to a command, or to each of several that are joined by &&. It only
// names the flags whose values may be secret. Pass both results to [Offer].
func (in Inputs) AddFlags(command string) (completed string, withheld []string) {
	words := word.FindAllString(command, -1)
	if i := slices.Index(words, "&&"); i >= 0 {
		completed, withheld = in.AddFlags(strings.Join(words[i+1:], " "))
		completed, words = " && "+completed, words[:i]
	}
	if len(words) < 2 {
		return command, nil
	}
	command = strings.Join(in.withStackArguments(words), " ")
	for _, flag := range in.flagsFor(words) {
		if flag[1] == "" {
			command += Words(flag[0])
		} else if in.printable(flag) {
			command += Words(flag[:]...)
		} else if !slices.Contains(withheld, flag[0]) {
			withheld = append(withheld, flag[0])
		}
	}
	return command + completed, withheld
}

func (in Inputs) printable(flag [2]string) bool {
	if flag[0] == "--context" || flag[0] == "--parameters" || strings.Contains(flag[1], "\n") {
		return false
	}
	return !hasSecret(flag[1]) && in.masked(flag[1]) == flag[1]
}

func (in Inputs) masked(text string) string {
	if in.Mask == nil {
		return text
	}
	return in.Mask(text)
}

// hasSecret reports whether masking has altered text, or will when it is printed.
func hasSecret(text string) bool {
	return strings.Contains(secret.Discreet(text), secret.Hidden) || strings.Contains(text, secret.Masked) || strings.Contains(text, "{{resolve:")
}

var knownProgram = regexp.MustCompile(`^(?:cdkd-action|cdkd|aws) `)

// Complete adds the run's flags to the delimited commands in text. See [Offer].
func (in Inputs) Complete(text string) string {
	var b strings.Builder
	for _, part := range Split(text) {
		if part.Kind == Prose || !knownProgram.MatchString(part.Text) {
			b.WriteString(in.withStackInput(part).String())
			continue
		}
		b.WriteString(in.completePart(part))
	}
	return b.String()
}

func (in Inputs) completePart(part Part) string {
	command, withheld := in.AddFlags(in.masked(part.Text))
	return offer(Part{part.Kind, command}, withheld)
}

// Offer returns a command for a line of its own. If the command lacks withheld flags or has a masked
// argument, pasting it would do something else, so Offer returns a sentence that describes it.
func Offer(command string, withheld ...string) string { return offer(Part{Line, command}, withheld) }

func offer(command Part, withheld []string) string {
	var needs []string
	if flags := strings.Join(withheld, ", "); flags != "" {
		needs = append(needs, "the same "+flags+lastOfChain(command.Text, withheld))
	}
	if hasSecret(command.Text) {
		needs = append(needs, "the hidden value filled in")
	}
	if needs == nil {
		return command.String()
	}
	return Describe(command, needs...)
}

// lastOfChain limits --context to the deploy that follows a repair, because a repair by name refuses it.
func lastOfChain(command string, withheld []string) string {
	if slices.Contains(withheld, "--context") && strings.Contains(command, " && "+Command("deploy")) {
		return " for the deploy"
	}
	return ""
}

// Describe tells the user how to write a command that needs more than can be printed.
func Describe(command Part, needs ...string) string {
	name, arguments, _ := strings.Cut(command.Text, " ")
	arguments = Code(strings.ReplaceAll(arguments, " && "+name+" ", "` and then as `"))
	verb, subject := "repeat ", "your command as "
	if name == "aws" {
		verb, subject = "run ", "the AWS CLI as "
	}
	if command.Kind == Span { // the sentence has its own verb
		verb = ""
	}
	return verb + subject + arguments + " (with " + strings.Join(needs, " and ") + ")"
}
