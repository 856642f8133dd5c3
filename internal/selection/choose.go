package selection

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/guide"
)

// A Project is what a command finds where it runs.
type Project struct {
	// File has the entries of the environments file. It is nil if there is none, or for a preview.
	File []environments.Environment
	// Declared has the environments with their own syntheses, from the file and the assembly.
	Declared []environments.Environment
	// Invalid is the reason why they are unknown.
	Invalid error
	// HasAssembly says that the app is already synthesized.
	HasAssembly bool
	// RegionIsCopy says that stack-region is only a workflow's copy of the environment's region.
	RegionIsCopy bool
	// Dispatched says that a person started the workflow.
	InWorkflow, Dispatched bool
	DefaultBranch          string // "" if unknown
	Getenv                 func(string) string
}

// UsesEnvironments reports whether [Choose] needs the project's environments.
func (s Selection) UsesEnvironments() bool {
	if s.Targets != nil {
		return true
	}
	if s.Command == ci.StateList {
		return strings.Contains(strings.Join(s.Allowed, ""), "/")
	}
	_, isPreview := contextOf(s.Context)["preview"]
	return !isPreview && s.Source != ci.NoSource
}

func contextOf(entries []string) map[string]string {
	values := map[string]string{}
	for _, entry := range entries {
		key, value, _ := strings.Cut(entry, "=")
		values[key] = value
	}
	return values
}

// Choose returns what the inputs select in a project.
func Choose(in *ci.Inputs, p Project) (Selection, error) {
	plain := Of(in)
	isUnlimited := plain.Allowed == nil && plain.Targets == nil && len(plain.Context) == 0
	switch {
	case !plain.UsesEnvironments():
		return plain, nil
	case p.Invalid != nil && plain.addressesState() && isUnlimited:
		return plain, nil // an invalid file must not prevent a repair
	case p.Invalid != nil:
		return plain, p.Invalid
	}
	plain, err := plain.withTargets(p)
	if err != nil {
		return plain, err
	}
	plain.trigger = triggerOf(in, p)
	checksQueue := in.Command == ci.Check && in.EarlierCommit == ""
	plain.beforeMerge = plain.Whole && (in.OnlyNewChanges || checksQueue)
	if environments.AreParts(p.File) && (p.InWorkflow || plain.Targets != nil) {
		plain.Parts = p.File
	}
	if plain.TargetsParts() {
		target, _ := environments.Find(plain.Parts, plain.Targets[0])
		return plain, plain.checkTrigger(target)
	}
	c := chooser{Selection: plain, inWorkflow: p.InWorkflow, in: in, given: environments.Given{Context: contextOf(in.Context), Getenv: p.Getenv}}
	c.Declared, c.Placed = p.Declared, placed(p.Declared, p.Getenv)
	switch {
	case c.Command == ci.StateList:
		err = c.chooseListed()
	case p.Declared != nil:
		err = c.choose(p.HasAssembly)
	}
	if err != nil || c.Chosen == nil {
		return plain, err
	}
	if region := c.Chosen[0].Region; p.RegionIsCopy && region != "" {
		c.Region = region
	}
	return c.Selection, nil
}

// A chooser completes one selection.
type chooser struct {
	Selection
	in         *ci.Inputs
	given      environments.Given
	inWorkflow bool
}

// implied returns the names of the environments that a command covers without being given them.
func (c *chooser) implied() []string {
	if c.inWorkflow {
		return environments.Names(environments.InWorkflows(c.Declared))
	}
	return environments.Names(c.Declared)
}

func placed(declared []environments.Environment, getenv func(string) string) []environments.Environment {
	read := func(value string) string {
		if variable, ok := environments.Reference(value); ok {
			return getenv(variable)
		}
		return value
	}
	all := slices.Clone(declared)
	for i, e := range all {
		all[i].Account, all[i].Region = read(e.Account), read(e.Region)
	}
	return all
}

// namesStoredStacks reports whether the entries are only names to look up in state.
func (s Selection) namesStoredStacks() bool {
	return s.Source == ci.FromState && len(s.Entries) > 0 && !s.HasPaths()
}

// addressesState reports whether the inputs name stacks together with their region. That is how to reach a
// stack of no environment, such as a preview's or a removed environment's.
func (s Selection) addressesState() bool { return s.namesStoredStacks() && s.Region != "" }

func (c *chooser) choose(hasAssembly bool) error {
	home, err := c.namedEnvironment()
	if err != nil {
		return err
	}
	readsState := c.Source == ci.FromState && c.ReadOnly && !c.HasPaths()
	if home == "" && (readsState || c.addressesState()) {
		return nil
	}
	names, err := c.selectedEnvironments(home)
	if err != nil {
		return err
	}
	if err := c.admit(names); err != nil {
		return err
	}
	return c.enter(home, hasAssembly)
}

// chooseListed chooses the environment that allowed-stacks names for state list.
func (c *chooser) chooseListed() error {
	names, others := c.prefixes(c.Allowed)
	if len(names) != 1 || others != nil {
		return Errorf("use patterns of stack names, such as Prod-*, or the prefix of one environment in "+environments.File+", such as prod/**",
			"state list does not read the app, so allowed-stacks cannot be %s", strings.Join(c.Allowed, ", "))
	}
	if err := c.admit(names); err != nil {
		return err
	}
	c.DefaultRegion = c.Chosen[0].Region
	return nil
}

// namedEnvironment returns the one environment that allowed-stacks or the selector names, or "".
func (c *chooser) namedEnvironment() (string, error) {
	allowed, others := c.prefixes(c.Allowed)
	if len(allowed) == 1 && others == nil && c.Command != ci.List {
		return allowed[0], nil
	}
	selector := environments.SelectorOf(c.Declared)
	fitting := slices.DeleteFunc(slices.Clone(c.Declared), func(e environments.Environment) bool { return selector.Contradiction(e, c.given) != "" })
	// No later step compares the context with an environment if the stacks are given by name and region.
	fitsNone := len(fitting) == 0 && c.addressesState()
	if !selector.IsSet(c.given) && !fitsNone {
		return "", nil
	}
	switch len(fitting) {
	case 0:
		return "", Errorf("correct it, add its environment to the file, or leave it out and "+c.choices(), "%s matches no environment in %s", selector.Contradiction(c.Declared[0], c.given), environments.File)
	case 1:
		return fitting[0].Name, nil
	}
	return "", nil
}

func (c *chooser) choices() string {
	var patterns []string
	for _, e := range c.Declared {
		patterns = append(patterns, advice.Code("'"+e.Name+"/**'"))
	}
	return "start each stack with the name of its environment, or select all stacks of one: " + strings.Join(patterns, ", ")
}

// selectedEnvironments returns the environments that the entries are about. home is that of the entries
// without a prefix, or "".
func (c *chooser) selectedEnvironments(home string) ([]string, error) {
	names, others := c.prefixes(c.Entries)
	switch {
	case home != "" && !slices.Contains(names, home):
		names = append(names, home)
	case home != "":
	case !c.ReadOnly && (names == nil || others != nil):
		return nil, c.unnamedEnvironment()
	case names == nil && others == nil:
		return c.implied(), nil
	default:
		for _, entry := range others {
			matched := c.matching(entry)
			if len(matched) == 0 && c.in.BaseApp != "" { // it may select stacks of the base branch
				return c.implied(), nil
			}
			if len(matched) == 0 {
				return nil, c.unnamedEnvironment()
			}
			names = append(names, matched...)
		}
	}
	allowed, _ := c.prefixes(c.Allowed)
	switch {
	case len(names) < 2:
	case home != "" && slices.Equal(allowed, []string{home}):
		return nil, Errorf("select that stack's environment", "%s limits this job to the environment %s, but stacks also selects another", c.limitingInput(), home)
	case home == "" && !c.ReadOnly:
		return nil, Errorf("run it once for each", "%s changes one environment at a time, but the selection covers %s", c.Command, strings.Join(names, " and "))
	}
	return names, nil // admit rejects those that contradict the selector
}

// matching returns the environments whose stacks a pattern such as */Api can match.
func (c *chooser) matching(pattern string) []string {
	first, _, hasSlash := strings.Cut(pattern, "/")
	if !hasSlash && first != "**" {
		return nil
	}
	return slices.DeleteFunc(c.implied(), func(name string) bool { return !doublestar.MatchUnvalidated(first, name) })
}

func (c *chooser) unnamedEnvironment() error {
	next := c.choices()
	if c.Source == ci.FromState {
		next = "start each stack with the name of its environment, as in " + c.Declared[0].Name + "/STACK; for a stack of no environment, such as a preview's, give its name and set stack-region"
	}
	return Errorf(next, "the selection needs the prefix of one of the app's environments: %s", strings.Join(environments.Names(c.Declared), ", "))
}

// admit chooses the named environments, with their accounts and regions. It rejects inputs that contradict one.
func (c *chooser) admit(names []string) error {
	selector := environments.SelectorOf(c.Declared)
	for _, e := range c.Declared {
		if !slices.Contains(names, e.Name) {
			continue
		}
		if setting := selector.Contradiction(e, c.given); setting != "" {
			return Errorf("leave it out, or select the stacks of its environment", "%s contradicts the environment %s in %s", setting, e.Name, environments.File)
		}
		if err := c.checkTrigger(e); err != nil {
			return err
		}
		place, err := Resolve(environments.Environment{Name: e.Name, Account: e.Account, Region: e.Region}, c.given.Getenv)
		if err != nil {
			return err
		}
		e.Account, e.Region = place.Account, place.Region
		if c.in.Region != "" && e.Region != "" && !strings.EqualFold(c.in.Region, e.Region) {
			return &engine.InputError{
				What: fmt.Sprintf("the region input is %s, but the environment %s is in %s", c.in.Region, e.Name, e.Region),
				Next: "leave out the input; " + environments.File + " sets the region", Page: guide.WrongRegion,
			}
		}
		c.Chosen = append(c.Chosen, e)
	}
	return nil
}

// Resolve is [environments.Environment.Resolve], with a remedy in its error.
func Resolve(e environments.Environment, getenv func(string) string) (environments.Environment, error) {
	resolved, err := e.Resolve(getenv)
	if err != nil {
		return e, &engine.InputError{What: err.Error(), Next: "set the variable in your shell, or under env in the job"}
	}
	return resolved, nil
}

// enter gives the entries the prefixes of the chosen environments. home is that of the entries without one.
func (c *chooser) enter(home string, hasAssembly bool) error {
	// The stacks of a base branch without the file are in the configured region too.
	needsConfigured := c.in.BaseApp != "" || slices.ContainsFunc(c.Chosen, func(e environments.Environment) bool { return e.Region == "" })
	if !needsConfigured {
		c.DefaultRegion = c.Chosen[0].Region
	}
	// Each synthesis gets its environment's context, and an advised command gets the prefix instead.
	c.Context = slices.DeleteFunc(slices.Clone(c.Context), c.declaresContext)
	if c.Allowed != nil && c.Command != ci.List {
		allowed, others := c.prefixes(c.Allowed)
		isAllowed := slices.ContainsFunc(environments.Names(c.Chosen), func(name string) bool { return slices.Contains(allowed, name) })
		if allowed != nil && others == nil && !isAllowed {
			return Errorf("select that stack's environment", "allowed-stacks limits this job to the environments %s", strings.Join(allowed, ", "))
		}
		c.Allowed = c.within("", c.Allowed)
	}
	// With only a selector, the app says which stack is meant, because a terminal's deploys record no environment.
	c.ByName = c.namesStoredStacks() && c.Allowed != nil && !hasAssembly
	if !c.ByName {
		c.Entries = c.within(home, c.Entries)
	}
	positive := slices.ContainsFunc(c.Entries, func(entry string) bool { return !isExclusion(entry) })
	// Drift needs a selection, and has none left if it only excluded the stacks of another environment.
	readsAllState := c.Source == ci.FromState && (c.Command != ci.Drift || c.All)
	switch {
	case positive:
	case c.Command == ci.Rollback:
		return Errorf("name it, as in "+home+"/STACK", "rollback needs a stack, because it could otherwise select another environment's")
	case len(c.Entries) > 0, readsAllState, c.Describes:
		// These would otherwise cover every environment of the assembly, or everything in state.
		c.Entries, c.All = slices.Concat([]string{assembly.Prefix(home) + "**"}, c.Entries), false
	case c.All && home == "":
		c.Entries, c.All = []string{"**"}, false
	}
	return nil
}

// declaresContext reports whether every chosen environment sets the key of a key=value entry.
func (c *chooser) declaresContext(entry string) bool {
	key, _, _ := strings.Cut(entry, "=")
	for _, e := range c.Chosen {
		if _, declared := e.Context[key]; !declared {
			return false
		}
	}
	return true
}

// prefixOf returns the environment with whose name an entry starts, or "".
func (s Selection) prefixOf(entry string) string {
	name, _, found := strings.Cut(strings.TrimPrefix(entry, "!"), "/")
	if !found || !s.declares(name) {
		return ""
	}
	return name
}

// prefixes returns the environments that the entries other than exclusions start with, and the entries
// that start with none.
func (c *chooser) prefixes(entries []string) (names, others []string) {
	for _, entry := range entries {
		switch name := c.prefixOf(entry); {
		case isExclusion(entry):
		case name == "":
			others = append(others, entry)
		case !slices.Contains(names, name):
			names = append(names, name)
		}
	}
	return names, others
}

// within gives the entries that lack a prefix that of one environment, unless that is "". It drops the
// entries about environments that were not chosen, which may not be synthesized.
func (c *chooser) within(name string, entries []string) (kept []string) {
	for _, entry := range entries {
		glob, negated := strings.CutPrefix(entry, "!")
		switch own := c.prefixOf(entry); {
		case own == "" && negated:
			kept = append(kept, "!"+assembly.Prefix(name)+glob)
		case own == "":
			kept = append(kept, assembly.Prefix(name)+glob)
		case slices.Contains(environments.Names(c.Chosen), own):
			kept = append(kept, entry)
		}
	}
	return kept
}

// Synthesized returns the environments of an assembly, with the settings that the file gives them. The assembly
// decides their names, accounts and regions, because it may be from another commit or have read another job's
// variables.
func Synthesized(inAssembly []assembly.Environment, inFile []environments.Environment) (all []environments.Environment) {
	names := environments.Names(inFile)
	for _, e := range inAssembly {
		own := environments.Environment{Name: e.Name}
		if i := slices.Index(names, e.Name); i >= 0 {
			own = inFile[i]
		}
		own.Account, own.Region = e.AccountID, e.Region
		all = append(all, own)
	}
	// A terminal may have synthesized only some. The others still have selectors and prefixes.
	present := environments.Names(all)
	for _, e := range inFile {
		if !slices.Contains(present, e.Name) {
			all = append(all, e)
		}
	}
	return all
}
