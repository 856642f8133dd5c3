package ci

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/guide"
)

// An Input is one row of [Table]: an input of the Action and a flag of the
// command line.
type Input struct {
	Name string
	// Field returns a pointer to the field that the input sets. The field's type is the input's
	// type: string (or a named string type, with Allowed), bool, int, time.Duration, TimeLimit,
	// []string or map[string]string.
	Field       func(*Inputs) any
	Default     string
	Description string // one short sentence, in the imperative
	// Commands lists the commands that accept the input. Empty means all.
	Commands []Name
	Allowed  []string
	// Required marks an input that a step must set.
	Required bool
	// Secret keeps the value out of messages.
	Secret bool
	// Positive requires a number or duration to be above zero. Without it, zero is also valid.
	Positive bool
	// Restricts marks an input that limits what a command does, such as dry-run. A command that
	// does not support such an input fails instead of ignoring it.
	Restricts bool
	// ActionOnly inputs have no CLI flag. For example, the CLI takes the input "stacks" as
	// positional arguments.
	ActionOnly bool
	// ActionDefault replaces Default in action.yml.
	ActionDefault string
	// DefaultNote documents what applies instead of Default if the input is not set, such as a setting
	// in cdk.json. An input with a DefaultNote has no default in action.yml, because the runner passes
	// those defaults as if the user had set them.
	DefaultNote string
	// Fallback documents the value that a command uses if an input without a Default is not set.
	Fallback string
	// Details follow Description in action.yml and --help-all. The reference has them only for
	// common inputs that link to no page.
	Details string
	// See is the page that explains the input. action.yml and the reference link to it.
	See guide.Link
	// Example is a typical value. Each of the common inputs has one.
	Example string
	// Section groups inputs in the help and the reference.
	Section string

	short          string            // one-letter flag
	descriptionFor map[Name]string   // replaces Description for a command
	synonyms       map[string]string // other spellings of Allowed values
	pairs          bool              // list entries are key=value, so they may contain commas
}

var (
	onApp     = []Name{Deploy, Diff, Check, Destroy}
	selects   = []Name{Deploy, Diff, Check, Drift, Destroy, Synth, List, Publish, Scrub, Permissions, Refactor}
	readApp   = slices.Concat(selects, []Name{OrphanPaths, Import, Export})
	lookAtApp = slices.Concat(readApp, byName, []Name{Doctor})
	// byName lists the commands that look stacks up in state by name. They read the CDK app only to
	// resolve a construct path or a pattern to stack names.
	byName  = []Name{Rollback, StateShow, StateRows, StateOrphan, StateDestroy, StateRefresh, Events, EventsPrune, ForceUnlock}
	onState = []Name{Deploy, Diff, Check, Drift, Destroy, OrphanPaths, Import, Export, Scrub, Rollback, Bootstrap, GC, StateInfo, StateList, StateShow, StateRows, StateOrphan, StateDestroy, Sweep, StateRefresh, Events, EventsPrune, ForceUnlock, Doctor, Publish, Permissions, Refactor}
	// accounts lists the commands that support several AWS accounts in one run. The CDK app
	// determines each stack's account.
	accounts = []Name{Deploy, Diff, Check, Drift, Destroy, OrphanPaths, Import, Export, Scrub, Publish, Synth, List, Refactor}
	changing = []Name{Deploy, Destroy, Rollback, StateDestroy, Sweep}
)

const commandSpecific = "Command-specific"

var table = slices.Concat(
	section("General", generalSection),
	section(commandSpecific, commandSection),
	section("Approval", approvalSection),
	section("AWS and state", awsSection),
	section("Output", outputSection),
	section("GitHub", githubSection),
	section("Synthesis", synthesisSection),
	section("Replacement and deletion", replacementSection),
	section("Asset", assetSection),
	section("Advanced", advancedSection),
)

func section(title string, inputs []Input) []Input {
	for i := range inputs {
		inputs[i].Section = title
	}
	return inputs
}

// Table returns the table of inputs.
func Table() []Input { return slices.Clone(table) }

// commonInputs are all that most workflows need. action.yml, the reference and the help show them first.
var commonInputs = []string{
	"command", "stacks", "app", "working-directory", "role-arn", "region",
	"fail-on", "require-reviewed-plan", "against", "parameters", "comment", "yes",
}

// SplitTable returns the inputs that most workflows need, and the others in the order of [Table].
func SplitTable() (common, others []Input) {
	common = make([]Input, len(commonInputs))
	for _, in := range table {
		if i := slices.Index(commonInputs, in.Name); i >= 0 {
			common[i] = in
		} else {
			others = append(others, in)
		}
	}
	return common, others
}

// Explanation returns the sentences that follow the description in action.yml and --help-all.
func (i Input) Explanation() string {
	fallback := ""
	if i.Fallback != "" {
		fallback = "The default is " + i.Fallback + "."
	}
	return strings.Join(strings.Fields(fallback+" "+i.Details+" "+i.DefaultNote), " ")
}

// Of reports whether the input belongs to the command.
func (i Input) Of(c Name) bool { return len(i.Commands) == 0 || slices.Contains(i.Commands, c) }

// DescriptionFor describes the input as it applies to one command.
func (i Input) DescriptionFor(c Name) string { return cmp.Or(i.descriptionFor[c], i.Description) }
