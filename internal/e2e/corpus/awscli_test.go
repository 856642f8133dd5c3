package corpus

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

// An awsCLI runs AWS CLI commands, one at a time, to inspect a sandbox independently of the engine.
type awsCLI struct {
	endpoint string
	commands *json.Encoder
	results  *json.Decoder
}

func startCLI(t *testing.T, s *sandbox.Sandbox) *awsCLI {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "python3", "testdata/cli_server.py")
	inherited := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "AWS_") })
	cmd.Env, cmd.Stderr = slices.Concat(inherited, s.Env(), []string{"AWS_MAX_ATTEMPTS=1"}), os.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	return &awsCLI{s.URL, json.NewEncoder(stdin), json.NewDecoder(stdout)}
}

// run returns the JSON that a command prints, or nil if it prints nothing.
func (c *awsCLI) run(region string, args []string) (any, error) {
	var result struct {
		Exit           int
		Stdout, Stderr string
	}
	err := c.commands.Encode(append(slices.Clone(args), "--endpoint-url", c.endpoint, "--region", region, "--output", "json"))
	if err == nil {
		err = c.results.Decode(&result)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("run the AWS CLI (pip install awscli): %w", err)
	case result.Exit != 0:
		return nil, fmt.Errorf("aws %s: %s", strings.Join(args, " "), strings.TrimSpace(result.Stderr))
	case strings.TrimSpace(result.Stdout) == "":
		return nil, nil
	}
	return value.Parse([]byte(result.Stdout))
}
