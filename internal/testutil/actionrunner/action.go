package actionrunner

import (
	"fmt"
	"os"
	"strings"

	"go.yaml.in/yaml/v3"
)

// An Action is a parsed action.yml.
type Action struct {
	Inputs map[string]ActionInput
	Runs   struct {
		Using          string
		Image          string
		Args           []string
		Entrypoint     string
		PreEntrypoint  string `yaml:"pre-entrypoint"`
		PostEntrypoint string `yaml:"post-entrypoint"`
	}
}

// An ActionInput is an input as action.yml declares it.
type ActionInput struct{ Default string }

// ReadAction reads an action.yml. Like the runner it rejects expressions in fields that do not
// allow them, such as a description. See
// https://github.com/actions/runner/blob/main/src/Runner.Worker/action_yaml.json
func ReadAction(path string) (*Action, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var a Action
	if err := yaml.Unmarshal(text, &a); err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	var all yaml.Node
	if err := yaml.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if at := findDisallowedExpression(&all, ""); at != "" {
		return nil, fmt.Errorf("read %s: %s: an expression is not allowed here", path, at)
	}
	if a.Runs.Using != "docker" {
		return nil, fmt.Errorf("read %s: the action runs by %q, not by docker", path, a.Runs.Using)
	}
	return &a, nil
}

// findDisallowedExpression returns the path of the first disallowed expression, or "". The runner
// allows them in input defaults, runs.args and runs.env.
func findDisallowedExpression(n *yaml.Node, path string) string {
	allowed := (strings.HasPrefix(path, "inputs.") && strings.HasSuffix(path, ".default")) || strings.HasPrefix(path, "runs.args") || strings.HasPrefix(path, "runs.env")
	if n.Kind == yaml.ScalarNode && strings.Contains(n.Value, "${{") && !allowed {
		return path
	}
	for i, child := range n.Content {
		at := path
		if n.Kind == yaml.MappingNode {
			if i%2 == 0 {
				continue
			}
			at = strings.TrimPrefix(path+"."+n.Content[i-1].Value, ".")
		}
		if found := findDisallowedExpression(child, at); found != "" {
			return found
		}
	}
	return ""
}

// inputs returns a step's INPUT_* variables. Every entry of the step's "with" block is included,
// even if action.yml does not declare it, and the other inputs get their defaults. The only
// supported expression in a default is ${{ github.token }}.
func (a *Action) inputs(with map[string]string, token string) map[string]string {
	env := map[string]string{}
	for name, in := range a.Inputs {
		env[inputVariable(name)] = strings.ReplaceAll(in.Default, "${{ github.token }}", token)
	}
	for name, value := range with {
		env[inputVariable(name)] = value
	}
	return env
}

// inputVariable returns the INPUT_* variable of an input. It keeps dashes, as the runner does.
func inputVariable(name string) string {
	return "INPUT_" + strings.ToUpper(strings.ReplaceAll(name, " ", "_"))
}
