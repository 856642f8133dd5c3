// Package environments reads and writes the file that declares an app's environments.
//
// An environment is one way to run the app: context values and variables, and optionally a default account
// and region. Its name prefixes the paths by which its stacks are selected, as in prod/Api. Only the record of
// a workflow's deploy has the name.
//
// An entry with "stacks" instead only names a part of an app that has one synthesis, such as a Stage. Its stacks
// keep their paths, and only workflows read it. See [AreParts].
//
// The synth action reads the same file, so the two must accept the same texts.
package environments

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/userfile"
)

// File is the name of the file, which is beside cdk.json.
const File = "cdkd-environments.json"

// An Environment is one entry of the file. Until [Environment.Resolve], its account, region, context
// and variables may refer to variables, written ${NAME}.
type Environment struct {
	Name      string            `json:"name"`
	Account   string            `json:"account,omitempty"`
	Region    string            `json:"region,omitempty"`
	Context   map[string]string `json:"context,omitempty"`
	Variables map[string]string `json:"variables,omitempty"`
	Stacks    []string          `json:"stacks,omitempty"` // patterns of construct paths
	Deploy    Trigger           `json:"deploy,omitempty"` // "" means OnPush
	Branch    string            `json:"branch,omitempty"` // "" means the default branch
}

// A Trigger says when a workflow deploys an environment.
type Trigger string

// The values of the member "deploy".
const (
	OnPush Trigger = "push"
	Manual Trigger = "manual"
	Never  Trigger = "never" // for personal copies
)

var (
	validName     = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]*$`)
	validAccount  = regexp.MustCompile(`^\d{12}$`)
	validRegion   = regexp.MustCompile(`^[a-z]+(-[a-z]+)+-\d+$`)
	validVariable = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
	validBranch   = regexp.MustCompile(`^\w[\w-]*([./]\w[\w-]*)*$`)
	validPattern  = regexp.MustCompile(`^!?[^!\x00-\x1f][^\x00-\x1f]*$`)
	reference     = regexp.MustCompile(`^\$\{([A-Za-z_][A-Za-z0-9_]*)\}$`)
)

// memberThatSets lists the variables that only a member may set, so that every way to run the app agrees on them.
var memberThatSets = map[string]string{
	"CDK_DEFAULT_ACCOUNT": "account", "CDK_DEFAULT_REGION": "region", "AWS_REGION": "region", "AWS_DEFAULT_REGION": "region",
}

// Parse returns the environments in the file's order. The text may be in any encoding that
// [userfile.Decode] accepts.
func Parse(body []byte) ([]Environment, error) {
	text, err := userfile.Decode(body)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, new(json.RawMessage)); err != nil {
		return nil, fmt.Errorf("not JSON: %w", err)
	}
	var list []json.RawMessage
	err = value.EachMember(text, func(name string, member json.RawMessage) error {
		if name != "environments" {
			return fmt.Errorf("unknown member %q; the only one is \"environments\"", name)
		}
		if json.Unmarshal(member, &list) != nil {
			return errors.New(`"environments" must be a list`)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	all := make([]Environment, len(list))
	for i, entry := range list {
		if err := value.EachMember(entry, all[i].decodeMember); err != nil {
			return nil, fmt.Errorf("environment %d: %w", i+1, err)
		}
	}
	if err := check(all); err != nil {
		return nil, err
	}
	return all, nil
}

// Marshal returns the text of a file that declares the environments. It rejects what [Parse] would.
func Marshal(all []Environment) ([]byte, error) {
	if err := check(all); err != nil {
		return nil, err
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	err := encoder.Encode(map[string][]Environment{"environments": all})
	return text.Bytes(), err
}

func (e *Environment) decodeMember(name string, member json.RawMessage) (err error) {
	switch name {
	case "name":
		e.Name, err = decodeString(name, member)
	case "account":
		e.Account, err = decodeString(name, member)
	case "region":
		e.Region, err = decodeString(name, member)
	case "context":
		e.Context, err = decodeStrings(name, member)
	case "variables":
		e.Variables, err = decodeStrings(name, member)
	case "stacks":
		if json.Unmarshal(member, &e.Stacks) != nil || e.Stacks == nil {
			err = errors.New(`"stacks" must be a list of patterns, such as ["Prod/**"]`)
		}
	case "deploy":
		var text string
		text, err = decodeString(name, member)
		e.Deploy = Trigger(text)
	case "branch":
		e.Branch, err = decodeString(name, member)
	default:
		err = fmt.Errorf("unknown member %q; the members are name, account, region, context, variables, stacks, deploy and branch", name)
	}
	return err
}

func decodeString(name string, member json.RawMessage) (string, error) {
	var text *string
	if json.Unmarshal(member, &text) != nil || text == nil {
		return "", fmt.Errorf("%q must be a string, in quotes", name)
	}
	return *text, nil
}

func decodeStrings(name string, member json.RawMessage) (map[string]string, error) {
	values := map[string]string{}
	err := value.EachMember(member, func(key string, member json.RawMessage) (err error) {
		values[key], err = decodeString(key, member)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return values, nil
}

func check(all []Environment) error {
	if len(all) == 0 {
		return errors.New(`"environments" must list at least one environment`)
	}
	for i, e := range all {
		if !validName.MatchString(e.Name) {
			return fmt.Errorf("environment %d: the name %q must start with a letter, and have only letters, digits, - and _", i+1, e.Name)
		}
		// Each name is a folder, and some file systems ignore letter case.
		if slices.ContainsFunc(all[:i], func(other Environment) bool { return strings.EqualFold(other.Name, e.Name) }) {
			return fmt.Errorf("two environments are named %s", e.Name)
		}
		if err := cmp.Or(e.checkValues(), e.checkFlow(), e.checkStacks()); err != nil {
			return fmt.Errorf("environment %s: %w", e.Name, err)
		}
		if (e.Stacks != nil) != AreParts(all) {
			return fmt.Errorf(`only one of the environments %s and %s has "stacks"; give it to all or to none`, all[0].Name, e.Name)
		}
	}
	return nil
}

func (e Environment) checkFlow() error {
	if !slices.Contains([]Trigger{"", OnPush, Manual, Never}, e.Deploy) {
		return fmt.Errorf(`"deploy" must be push, manual or never, not %q`, e.Deploy)
	}
	isBranch := validBranch.MatchString(e.Branch) && !strings.HasPrefix(e.Branch, "refs/")
	if e.Branch != "" && !isBranch {
		return fmt.Errorf("the branch %q must be a name such as develop, without wildcards or refs/heads/", e.Branch)
	}
	return nil
}

func (e Environment) checkStacks() error {
	if e.Stacks == nil {
		return nil
	}
	for _, pattern := range e.Stacks {
		if !validPattern.MatchString(pattern) {
			return fmt.Errorf("%q is not a pattern of stacks", pattern)
		}
	}
	if !slices.ContainsFunc(e.Stacks, func(pattern string) bool { return !strings.HasPrefix(pattern, "!") }) {
		return errors.New(`"stacks" needs a pattern that is not an exclusion, such as "Prod/**"`)
	}
	if e.Account != "" || e.Region != "" || len(e.Context) > 0 || len(e.Variables) > 0 {
		return errors.New(`"stacks" names a part of one synthesis, so it cannot be combined with account, region, context or variables`)
	}
	return nil
}

func (e Environment) checkValues() error {
	if !isEmptyOr(validAccount, e.Account) {
		return fmt.Errorf("the account %q must have 12 digits", e.Account)
	}
	if !isEmptyOr(validRegion, e.Region) {
		return fmt.Errorf("the region %q must be a name such as us-east-1", e.Region)
	}
	for _, key := range slices.Sorted(maps.Keys(e.Context)) {
		if key == "" || strings.Contains(key, "=") {
			return fmt.Errorf("%q is not a context key", key)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.Variables)) {
		if !validVariable.MatchString(name) {
			return fmt.Errorf("%q is not the name of a variable", name)
		}
		if member := memberThatSets[name]; member != "" {
			return fmt.Errorf("remove the variable %s, and set %q beside \"name\" instead", name, member)
		}
	}
	return nil
}

func isEmptyOr(valid *regexp.Regexp, text string) bool {
	return text == "" || valid.MatchString(text) || reference.MatchString(text)
}
