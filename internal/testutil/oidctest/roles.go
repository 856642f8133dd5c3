package oidctest

import (
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// Roles is a parsed CloudFormation template that defines IAM roles. The roles are assumed to exist
// in every account.
type Roles struct {
	repository string // "owner/name", capitalized as on GitHub

	Mappings  map[string]map[string]map[string]yaml.Node `yaml:"Mappings"`
	Resources map[string]struct {
		Properties struct {
			Name  string `yaml:"RoleName"`
			Trust struct {
				Statements []statement `yaml:"Statement"`
			} `yaml:"AssumeRolePolicyDocument"`
		} `yaml:"Properties"`
	} `yaml:"Resources"`
}

type statement struct {
	Condition map[string]map[string]yaml.Node `yaml:"Condition"`
}

// ReadRoles parses the role template in file. The template's parameters take their values from
// repository ("owner/name"), [OwnerID] and [RepositoryID].
func ReadRoles(t *testing.T, file, repository string) (r Roles) {
	r.repository = repository
	read(t, file, &r)
	return r
}

// Trust reports whether a token may assume a role.
func (r Roles) Trust(roleARN string, claims Claims) bool {
	account, name, _ := strings.Cut(strings.TrimPrefix(roleARN, "arn:aws:iam::"), ":role/")
	for _, role := range r.Resources {
		if p := role.Properties; p.Name == name {
			return slices.ContainsFunc(p.Trust.Statements, func(s statement) bool { return r.matches(s, account, claims) })
		}
	}
	return false
}

func (r Roles) matches(s statement, account string, claims Claims) bool {
	for operator, keys := range s.Condition {
		for key, node := range keys {
			claim := claims[strings.TrimPrefix(key, "token.actions.githubusercontent.com:")]
			if !slices.ContainsFunc(r.evaluate(&node, account), func(want string) bool {
				switch operator {
				case "StringEquals":
					return claim == want
				case "StringEqualsIgnoreCase":
					return strings.EqualFold(claim, want)
				case "StringLike":
					return isLike(claim, []string{want})
				}
				return false
			}) {
				return false
			}
		}
	}
	return true
}

func (r Roles) evaluate(node *yaml.Node, account string) (values []string) {
	for _, item := range node.Content {
		values = append(values, r.evaluate(item, account)...)
	}
	owner, name, _ := strings.Cut(r.repository, "/")
	parameters := strings.NewReplacer("${OwnerName}", owner, "${RepositoryName}", name, "${OwnerId}", OwnerID, "${RepositoryId}", RepositoryID, "${AWS::AccountId}", account)
	switch node.Tag {
	case "!!seq", "!!map":
		return values
	case "!FindInMap":
		found := r.Mappings[values[0]][values[1]][values[2]]
		return r.evaluate(&found, account)
	case "!Ref":
		return []string{parameters.Replace("${" + node.Value + "}")}
	case "!Sub":
		text := node.Value
		if node.Kind == yaml.SequenceNode { // the text, and then the name and value of each variable
			text = values[0]
			for variable := range slices.Chunk(values[1:], 2) {
				text = strings.ReplaceAll(text, "${"+variable[0]+"}", variable[1])
			}
		}
		return []string{parameters.Replace(text)}
	}
	return []string{node.Value}
}
