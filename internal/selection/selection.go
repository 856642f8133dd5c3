// Package selection decides which stacks a command is about, and whether it may use a stored one.
//
// [Choose] picks the environments from the inputs, before the app runs and before any request. From then on,
// each entry has its environment's prefix. [Selection.InApp] and [Guard.InState] turn entries into names in
// state, for the commands that work on state alone. A [Guard] then judges each stack that the engine opens.
//
// The package reads no file and sends no request. Its functions return new values, and never change the inputs.
package selection

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/guide"
)

// A Selection is the stacks that one command is about.
type Selection struct {
	Command ci.Name
	ci.Traits

	// Entries are construct paths and patterns. After InApp or InState, they are names in state.
	Entries   []string
	All       bool
	Region    string   // of the stacks in state, or "" for any
	Resources []string // the resource input, whose entries may start with a stack
	Context   []string // the context input, without what the chosen environments declare
	Allowed   Allowed
	// AllowedInApp has the stacks that Allowed selects, once a command has read the app.
	AllowedInApp []*assembly.Stack
	// Jobs has the patterns of each deploy job, for the check of a pull request.
	Jobs [][]string
	// Deployed has the stacks that each target deploys, if those are parts. Jobs adds what a check plans with them.
	Deployed [][]string

	// Targets is the input of that name. It sets Allowed, or else Whole.
	Targets []string
	// Whole says that the command is about all stacks of the targets, whose patterns are the Entries.
	Whole bool
	// Parts has the file's entries if they name parts of one synthesis. It is nil in a terminal and for a preview.
	Parts []environments.Environment

	leftOut []environments.Environment // see [leftOut]
	trigger environments.Trigger       // see [triggerOf]
	// beforeMerge says that the command checks what the jobs of whole targets will do once a commit is merged.
	beforeMerge bool

	// [Selection.InParts] sets these.
	app         *assembly.Assembly
	partByStack map[*assembly.Stack]string

	// The remaining fields are zero if no environment has its own synthesis, or if the command ignores them.

	Declared []environments.Environment
	// Placed is Declared with the accounts and regions that variables give, or "" for those that are unset.
	Placed []environments.Environment
	Chosen []environments.Environment // with resolved accounts and regions
	// ByName says that Entries are names in state, which need no app and have no prefix.
	ByName        bool
	DefaultRegion string            // replaces the configured region, unless it is ""
	Known         []*assembly.Stack // the stacks of the chosen environments that are known so far
}

// Of returns what the inputs select in an app without environments.
func Of(in *ci.Inputs) Selection {
	return Selection{
		Command: in.Command, Traits: in.Traits(), Entries: in.Stacks, All: in.All, Region: strings.ToLower(in.StackRegion),
		Resources: in.Resources, Context: in.Context, Allowed: in.AllowedStacks, Jobs: in.StackGroups, Targets: in.Targets,
	}
}

// Wildcards are the characters that make an entry a pattern.
const Wildcards = "*?[{!"

// HasWildcards reports whether a stack is given by pattern.
func (s Selection) HasWildcards() bool {
	return strings.ContainsAny(strings.Join(s.Entries, ""), Wildcards)
}

// HasPaths reports whether a stack is given by construct path or pattern.
func (s Selection) HasPaths() bool {
	return strings.ContainsAny(strings.Join(s.Entries, ""), "/"+Wildcards)
}

// Environment returns the name of the chosen environment, or "" unless there is exactly one.
func (s Selection) Environment() string {
	if len(s.Chosen) != 1 {
		return ""
	}
	return s.Chosen[0].Name
}

// Prefix returns what [Selection.Environment] puts before construct paths.
func (s Selection) Prefix() string { return assembly.Prefix(s.Environment()) }

// DestroysRemoved reports whether a person names a stack that has left the app, for a job to destroy.
func (s Selection) DestroysRemoved() bool { return s.Command == ci.StateDestroy && s.Allowed != nil }

// ForAssembly returns the selection for a command that works on the app. Entries keeps its defaults unstated,
// because the keys of comments are derived from it.
func (s Selection) ForAssembly(exclusively bool) assembly.Selection {
	stacks := assembly.Selection{Patterns: s.Entries, All: s.All, Exclusively: exclusively}
	unnamed := len(s.Entries) == 0 && !s.All
	allByDefault := unnamed && s.DefaultsToAll
	synthesizesAll := s.All && s.Command == ci.Synth
	if allByDefault || synthesizesAll {
		stacks.Patterns, stacks.All = []string{s.Prefix() + "**"}, false
	}
	if len(stacks.Patterns) == 0 || s.Command == ci.OrphanPaths {
		stacks.Environment = s.Environment()
	}
	return stacks
}

// ForState returns the selection for a command that works on state.
func (s Selection) ForState() engine.RecordSelection {
	return engine.RecordSelection{Stacks: s.Entries, All: s.All, Region: s.Region}
}

// Errorf returns an error in a selection. next is its remedy.
func Errorf(next, format string, args ...any) error {
	return &engine.InputError{What: fmt.Sprintf(format, args...), Next: next, Page: guide.StackSelection}
}

func (s Selection) declares(environment string) bool {
	return slices.ContainsFunc(s.Declared, func(e environments.Environment) bool { return e.Name == environment })
}

func isExclusion(entry string) bool { return strings.HasPrefix(entry, "!") }

// AtEarlierCommit advises a revert if err is that a deploy's earlier commit lacks the selected stacks. It returns
// other errors unchanged.
func AtEarlierCommit(in *ci.Inputs, err error) error {
	if err == nil || in.Command != ci.Deploy || in.EarlierCommit == "" || engine.Page(err) != guide.StackSelection {
		return err
	}
	return Errorf("if the environment or stack was added or renamed after that commit, merge a revert of the change instead", "at commit %.7s: %v", in.EarlierCommit, err)
}
