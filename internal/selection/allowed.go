package selection

import (
	"regexp"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/stackname"
)

// Allowed has the patterns of allowed-stacks. nil allows every stack.
type Allowed []string

var namePrefix = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9-]*-\*$`)

// prefix returns Dev- for Dev-*, and "" for any other kind of value.
func (a Allowed) prefix() string {
	return strings.TrimSuffix(namePrefix.FindString(strings.Join(a, ",")), "*")
}

// In returns the stacks of an app that the patterns select.
func (a Allowed) In(app *assembly.Assembly) ([]*assembly.Stack, error) {
	stacks, err := app.Select(assembly.Selection{Patterns: a, Exclusively: true})
	// A pattern such as Dev-* matched no construct path, so treat it as a prefix of stack names.
	if err != nil && a.prefix() != "" {
		return slices.DeleteFunc(slices.Clone(app.Stacks), func(s *assembly.Stack) bool { return !strings.HasPrefix(s.Name, a.prefix()) }), nil
	}
	return stacks, err
}

// selectsName matches the patterns against a name, with and without the prefix of its environment.
func (a Allowed) selectsName(prefix, name string) bool {
	included, restricted := false, false
	for _, pattern := range a {
		glob, negated := strings.CutPrefix(pattern, "!")
		matches := doublestar.MatchUnvalidated(strings.TrimPrefix(glob, prefix), name)
		if negated && matches {
			return false
		}
		if !negated {
			included, restricted = included || matches, true
		}
	}
	return included || !restricted
}

// selectsFormer applies the patterns to a stack that has left the app. Its DisplayName is "" if unknown.
func (a Allowed) selectsFormer(prefix string, was *assembly.Stack) bool {
	if a == nil {
		return true
	}
	if a.prefix() != "" {
		return strings.HasPrefix(was.Name, a.prefix())
	}
	job := environments.Job{Patterns: a}
	if was.DisplayName != "" {
		return job.Selects(was)
	}
	// Without a record, the stack is taken to have the default name for its path.
	mayBeInStage := func(pattern string) bool {
		stage, ok := strings.CutSuffix(strings.TrimPrefix(pattern, prefix), "/**")
		return ok && strings.HasPrefix(was.Name, strings.ReplaceAll(stage, "/", "-")+"-")
	}
	return job.Selects(&assembly.Stack{DisplayName: prefix + was.Name}) || slices.ContainsFunc(a, mayBeInStage)
}

// CheckListed rejects the stacks that the patterns do not select, unless a deploy of the selected ones
// includes them. A pattern may match nothing, because an app can define a Stage only on a developer's machine.
func (a Allowed) CheckListed(app *assembly.Assembly, list []engine.Listed) error {
	var included, excluded, allowed, others []string
	for _, pattern := range a {
		if glob, negated := strings.CutPrefix(pattern, "!"); negated {
			excluded = append(excluded, glob)
		} else {
			included = append(included, glob)
		}
	}
	prefix := a.prefix()
	for _, l := range list {
		hasPrefix := prefix != "" && strings.HasPrefix(l.Name, prefix)
		isIncluded := included == nil || hasPrefix || slices.ContainsFunc(included, l.Matches)
		if isIncluded && !slices.ContainsFunc(excluded, l.Matches) {
			allowed = append(allowed, l.DisplayName)
		}
	}
	var deployed []*assembly.Stack
	if allowed != nil {
		var err error
		if deployed, err = app.Select(assembly.Selection{Patterns: allowed}); err != nil {
			return err
		}
	}
	for _, l := range list {
		if !slices.ContainsFunc(deployed, func(d *assembly.Stack) bool { return d.ID == l.ID }) {
			others = append(others, l.DisplayName)
		}
	}
	if others == nil {
		return nil
	}
	return Errorf("to deploy a new Stage or stack, run "+updateCommand+" and give it an entry in "+environments.File+"; to leave it out, add its path to allowed-stacks, or STAGE/** for a whole Stage",
		"allowed-stacks does not select %s", strings.Join(others, ", "))
}

// CheckAllowedNames applies allowed-stacks to the entries, for the repairs that must work without the app.
func (s Selection) CheckAllowedNames() error {
	if s.TargetsParts() { // its patterns match paths, so the record decides
		return nil
	}
	for _, name := range s.Entries {
		if err := s.checkAllowedName(name, nil); err != nil {
			return err
		}
	}
	return nil
}

// checkAllowedName does so for one stack. deployed is nil, or the stack as its record has it.
func (s Selection) checkAllowedName(name string, deployed *assembly.Stack) error {
	if s.Allowed.selectsName(s.Prefix(), stackname.Top(name)) && !s.Allowed.excludesStageOf(deployed) {
		return nil
	}
	verb := "change"
	if s.ReadOnly {
		verb = "show"
	}
	return Errorf("select that stack's environment", "stack %s is not among the stacks that this job may %s", name, verb)
}

// excludesStageOf reports whether the patterns have !Prod-* for a stack of the Stage Prod, whatever its name.
func (a Allowed) excludesStageOf(deployed *assembly.Stack) bool {
	if deployed == nil {
		return false
	}
	stage, _, inStage := strings.Cut(deployed.Path(), "/")
	return inStage && slices.Contains(a, "!"+stage+"-*")
}
