package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

// checkOutputsFile rejects, before the deploy, a path that cannot be a file.
func (s *step) checkOutputsFile() error {
	if s.in.OutputsFile == "" {
		return nil
	}
	info, err := os.Stat(s.path(s.in.OutputsFile))
	if errors.Is(err, fs.ErrNotExist) || (err == nil && !info.IsDir()) {
		return nil
	}
	return &engine.InputError{What: fmt.Sprintf("outputs-file: cannot create a file at %q", s.in.OutputsFile), Next: "use a file path such as outputs.json"}
}

// withholdOutputs removes, with a warning, the outputs that contain any secret of the finished run.
func (s *step) withholdOutputs(run *result.Run) {
	for _, st := range run.Stacks {
		for _, name := range s.surface.WithholdOutputs(st) {
			text := "output " + name + " is withheld, because it contains the value of a secret or of a NoEcho parameter. " +
				"Change the output or, if the match is a coincidence, the secret"
			warning := engine.Event{Kind: engine.Warning, Stack: st.Name, Region: st.Region, Account: st.Account, Text: text}
			st.Warnings = append(st.Warnings, text)
			s.warn(warning, s.logLine(warning, text))
		}
	}
}

// writeOutputsFile writes the outputs of the deployed stacks in cdk's format, after withholding those
// with secrets from it and from all reports.
func (s *step) writeOutputsFile(run *result.Run) error {
	s.withholdOutputs(run)
	if s.in.OutputsFile == "" || run.DryRun {
		return nil
	}
	outputs := value.NewObject()
	for _, st := range run.Stacks {
		if st.Outputs.Len() > 0 {
			outputs.Set(st.Name+run.Apart(st), st.Outputs)
		}
	}
	if outputs.Len() == 0 && run.Outcome.ExitCode() != 0 {
		return nil
	}
	body, err := value.MarshalIndent(outputs)
	if err == nil {
		err = s.write(s.path(s.in.OutputsFile), append(body, '\n'))
	}
	if err != nil {
		return fmt.Errorf("write outputs-file: %w", err)
	}
	return nil
}
