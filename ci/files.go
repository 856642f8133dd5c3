package ci

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/org/cdkd-action/ci/report"
)

// maxSummaryBytes is GitHub's limit. It drops a larger summary entirely.
const maxSummaryBytes = 1 << 20

// SetOutput sets an output of the step. The last value set counts. On a terminal it does nothing.
// GitHub limits the size of a job's outputs, but not of a step's.
//
// A failure must not interrupt the run, so [Surface.Undelivered] reports it.
func (s *Surface) SetOutput(name, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	value = s.scrub(value)
	delete(s.unset, name)
	if old, set := s.outputs[name]; set && old == value {
		return
	}
	if err := s.record("GITHUB_OUTPUT", name, value); err != nil {
		s.unset[name] = err
		return
	}
	s.outputs[name] = value
}

// SaveState keeps a value for the post step, which finds it in STATE_name.
//
// Only the first error is returned. A run saves dozens of values, and repeated errors would use up
// the ten warnings that GitHub shows.
func (s *Surface) SaveState(name, value string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.record("GITHUB_STATE", name, value)
	if err == nil || s.stateFailed {
		return nil
	}
	s.stateFailed = true
	return fmt.Errorf("save state %s for the post step: %w; further errors writing to GITHUB_STATE are not reported", name, err)
}

// SetSummary replaces the step summary. Text over GitHub's limit is truncated with a note.
func (s *Surface) SetSummary(markdown string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	path := s.Getenv("GITHUB_STEP_SUMMARY")
	if path == "" {
		return nil
	}
	text := report.Fit(s.scrubReport(markdown), maxSummaryBytes, "The rest is in the log.")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		return fmt.Errorf("write the step summary: %w", err)
	}
	return nil
}

// record appends a name and value to the runner's file whose path is in the given environment
// variable, such as GITHUB_OUTPUT. It does nothing if the variable is unset.
func (s *Surface) record(variable, name, value string) error {
	path := s.Getenv(variable)
	if path == "" {
		return nil
	}
	entry, err := encode(name, value, s.token)
	if err != nil {
		return err
	}
	return appendTo(path, entry)
}

func appendTo(path, entry string) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	// The runner fails the step if the file ends in a partial entry. Write the entry in one call,
	// so that killing the process cannot split it. If the write fails, as on a full disk, restore
	// the file's previous size.
	info, err := f.Stat()
	if err == nil {
		if _, err = f.WriteString(entry); err != nil {
			err = errors.Join(err, f.Truncate(info.Size()))
		}
	}
	return errors.Join(err, f.Close())
}

// encode formats an entry for GITHUB_OUTPUT or GITHUB_STATE. The delimiter is random, so an
// untrusted value cannot end the entry and set other names.
func encode(name, value string, token func() string) (string, error) {
	if name == "" || strings.ContainsAny(name, "=<\r\n") {
		return "", fmt.Errorf("invalid name %q", name)
	}
	delimiter := "end_" + token()
	for strings.Contains(value, delimiter) {
		delimiter = "end_" + token()
	}
	return name + "<<" + delimiter + "\n" + value + "\n" + delimiter + "\n", nil
}
