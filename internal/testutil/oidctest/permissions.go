package oidctest

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// A Permission is a statement of a role's inline policies, with its intrinsic functions evaluated.
type Permission struct {
	Effect             string
	Actions, Resources []string
	StringLike         map[string][]string // by condition key
}

// Permissions are the inline policies of a role.
type Permissions []Permission

type permissionTemplate struct {
	Parameters map[string]struct {
		Default string `yaml:"Default"`
	} `yaml:"Parameters"`
	Conditions map[string]yaml.Node `yaml:"Conditions"`
	Resources  map[string]struct {
		Properties struct {
			Policies []struct {
				Document struct {
					Statements []struct {
						Effect    string                          `yaml:"Effect"`
						Action    yaml.Node                       `yaml:"Action"`
						Resource  yaml.Node                       `yaml:"Resource"`
						Condition map[string]map[string]yaml.Node `yaml:"Condition"`
					} `yaml:"Statement"`
				} `yaml:"PolicyDocument"`
			} `yaml:"Policies"`
		} `yaml:"Properties"`
	} `yaml:"Resources"`

	values map[string]string
}

// ReadPermissions returns the inline policies that the template in file gives a role in the account
// 123456789012. The template's parameters have their defaults, unless they are in parameters.
func ReadPermissions(t *testing.T, file, logicalID string, parameters map[string]string) (all Permissions) {
	template := permissionTemplate{values: map[string]string{"AWS::Partition": "aws", "AWS::AccountId": "123456789012"}}
	read(t, file, &template)
	for name, p := range template.Parameters {
		template.values[name] = p.Default
	}
	maps.Copy(template.values, parameters)
	for _, policy := range template.Resources[logicalID].Properties.Policies {
		for _, s := range policy.Document.Statements {
			p := Permission{s.Effect, template.evaluate(&s.Action), template.evaluate(&s.Resource), map[string][]string{}}
			for operator, keys := range s.Condition {
				if operator != "StringLike" {
					t.Fatalf("%s: unsupported condition operator %s", logicalID, operator)
				}
				for key, node := range keys {
					p.StringLike[key] = template.evaluate(&node)
				}
			}
			all = append(all, p)
		}
	}
	return all
}

// evaluate returns a node's values. A condition that holds has one, and any other has none.
func (p permissionTemplate) evaluate(node *yaml.Node) (values []string) {
	if node.Tag == "!If" {
		condition := p.Conditions[node.Content[0].Value]
		if p.evaluate(&condition) != nil {
			return p.evaluate(node.Content[1])
		}
		return p.evaluate(node.Content[2])
	}
	for _, item := range node.Content {
		values = append(values, p.evaluate(item)...)
	}
	switch node.Tag {
	case "!!seq":
		return values
	case "!Equals":
		return truth(values[0] == values[1])
	case "!Not":
		return truth(values == nil)
	case "!Ref":
		return []string{p.values[node.Value]}
	case "!Sub":
		return []string{os.Expand(node.Value, func(name string) string { return p.values[name] })}
	}
	return []string{node.Value}
}

func truth(holds bool) []string {
	if holds {
		return []string{"true"}
	}
	return nil
}

// Decide returns "Deny" or "Allow" if a statement with that effect applies to a request, and otherwise "".
// See https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_evaluation-logic.html.
func (all Permissions) Decide(action, resource string, context map[string]string) (effect string) {
	for _, p := range all {
		applies := isLike(action, p.Actions) && isLike(resource, p.Resources)
		for key, patterns := range p.StringLike {
			applies = applies && isLike(context[key], patterns)
		}
		if applies && effect != "Deny" {
			effect = p.Effect
		}
	}
	return effect
}

func isLike(text string, patterns []string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*") + "$").MatchString(text)
	})
}
