package synth

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/child"
)

// inlineContext is the maximum size of context passed in an environment variable.
const inlineContext = 32 << 10

// cliVersion is the CDK CLI version reported to the app. It is deliberately high, because only the
// assembly version matters.
const cliVersion = "2.1000.0"

// run runs the app once and returns its missing context lookups.
func (s *synthesis) run(ctx context.Context) ([]assembly.Missing, error) {
	err := assembly.Discard(s.Output)
	if err != nil {
		return nil, fmt.Errorf("remove the previous assembly: %w", err)
	}
	values, err := s.context()
	if err != nil {
		return nil, err
	}
	given, err := value.Marshal(values)
	if err != nil {
		return nil, fmt.Errorf("write the context of the app: %w", err)
	}
	env := s.environment()
	command, err := rewrite(s.Command, func() (string, error) { return child.LookPath("node", s.Dir, env) })
	if err != nil {
		return nil, err
	}
	contextVariable, remove, err := contextFor(given)
	if err != nil {
		return nil, err
	}
	defer remove()
	runApp := func(env []string) error {
		return s.execute(ctx, s.Command, command, s.withCDKVariables(env, contextVariable))
	}
	if s.NoBindMounts {
		err = guardBundling(env, runApp)
	} else {
		err = runApp(env)
	}
	if err != nil {
		return nil, err
	}
	return s.missing(filepath.Join(s.Output, assembly.ManifestFile))
}

// execute runs command with sh. The written argument is the command as the user wrote it, for error
// messages.
func (s *synthesis) execute(ctx context.Context, written, command string, env []string) error {
	if s.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, s.Timeout, &TimeoutError{Command: written, Dir: s.Dir, After: s.Timeout})
		defer cancel()
	}
	hide := credentialMasker(env)
	left := maxOutputBytes
	c := child.Command{
		Args: []string{"sh", "-c", command}, Dir: s.Dir, Env: env, Grace: s.Grace,
		Stdout: &outputWriter{hide, &left, s.Stdout}, Stderr: &outputWriter{hide, &left, s.Stderr},
	}
	err := c.Run(ctx)
	exit, failed := errors.AsType[*child.ExitError](err)
	switch {
	case failed:
		return &AppError{Command: written, Dir: s.Dir, Code: exit.Code, Status: exit.Status, Stderr: hide.Replace(exit.Tail), NoRegion: s.Region == ""}
	case errors.Is(err, exec.ErrNotFound):
		return &NoProgramError{Program: "sh", Command: written}
	case errors.As(err, new(*TimeoutError)):
		return err
	case err != nil:
		return fmt.Errorf("run the app: %w", err)
	}
	return nil
}

// contextFor returns the environment variable that passes context to the app. Call remove after the
// app exits.
func contextFor(given []byte) (variable string, remove func(), err error) {
	if len(given) <= inlineContext {
		return "CDK_CONTEXT_JSON=" + string(given), func() {}, nil
	}
	file, err := os.CreateTemp("", "cdk-context-*.json")
	if err != nil {
		return "", nil, fmt.Errorf("write the context of the app: %w", err)
	}
	remove = func() { _ = os.Remove(file.Name()) }
	_, err = file.Write(given)
	if err = errors.Join(err, file.Close()); err != nil {
		remove()
		return "", nil, fmt.Errorf("write the context of the app: %w", err)
	}
	return "CONTEXT_OVERFLOW_LOCATION_ENV=" + file.Name(), remove, nil
}

// withCDKVariables adds the variables that the CDK reads to env.
func (s *synthesis) withCDKVariables(env []string, contextVariable string) []string {
	// The cdk CLI never passes on an inherited CDK_DEFAULT_REGION either.
	env = without(env, "CDK_CONTEXT_JSON", "CONTEXT_OVERFLOW_LOCATION_ENV", "CDK_DEFAULT_REGION")
	set := []string{
		contextVariable,
		"CDK_OUTDIR=" + s.Output,
		fmt.Sprintf("CDK_CLI_ASM_VERSION=%d.0.0", assembly.SchemaVersion),
		"CDK_CLI_VERSION=" + cliVersion,
	}
	if s.Region != "" {
		set = append(set, "CDK_DEFAULT_REGION="+s.Region)
	}
	if account := cmp.Or(s.DefaultAccount, s.account); account != "" {
		set = append(set, "CDK_DEFAULT_ACCOUNT="+account)
	}
	if !s.Validate {
		set = append(set, "CDK_VALIDATION=false")
	}
	for _, v := range set {
		name, _, _ := strings.Cut(v, "=")
		env = append(without(env, name), v)
	}
	return env
}

// missing reads only the missing context lookups from the manifest.
func (s *synthesis) missing(manifest string) ([]assembly.Missing, error) {
	none := &NoAssemblyError{Command: s.Command, Dir: s.Dir, Output: s.Output}
	body, err := os.ReadFile(manifest)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, none
	}
	if err != nil {
		return nil, fmt.Errorf("read the manifest: %w", err)
	}
	var m struct {
		Missing []struct {
			Key      string        `json:"key"`
			Provider string        `json:"provider"`
			Props    *value.Object `json:"props"`
		} `json:"missing"`
	}
	if err := json.Unmarshal(body, &m); err != nil {
		none.Err = fmt.Errorf("%s: %w", assembly.ManifestFile, err)
		return nil, none
	}
	var all []assembly.Missing
	seen := map[string]bool{}
	for _, q := range m.Missing {
		if !seen[q.Key] {
			all = append(all, assembly.Missing{Key: q.Key, Provider: q.Provider, Props: q.Props})
		}
		seen[q.Key] = true
	}
	return all, nil
}

// credentialMasker returns a replacer that masks the credentials in env. Apps often print their environment,
// and the end of their output appears in reports.
func credentialMasker(env []string) *strings.Replacer {
	var pairs []string
	for _, v := range env {
		name, value, _ := strings.Cut(v, "=")
		switch name {
		case "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN":
			if value != "" {
				pairs = append(pairs, value, "***")
			}
		}
	}
	return strings.NewReplacer(pairs...)
}

// maxOutputBytes limits the output forwarded from one run of the app. More would bury the rest of the log.
const maxOutputBytes = 16 << 20

// outputWriter forwards the app's output with credentials masked. Writers that share a byte counter
// must not be used concurrently.
type outputWriter struct {
	hide *strings.Replacer
	left *int // bytes remaining in the output limit
	to   io.Writer
}

func (p *outputWriter) Write(lines []byte) (int, error) {
	if p.to == nil || *p.left <= 0 {
		return len(lines), nil
	}
	text := p.hide.Replace(string(lines))
	if *p.left -= len(lines); *p.left <= 0 {
		text += fmt.Sprintf("… the app prints more than %d MiB; the rest is not shown\n", maxOutputBytes>>20)
	}
	if _, err := io.WriteString(p.to, text); err != nil {
		return 0, err
	}
	return len(lines), nil
}
