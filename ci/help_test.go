package ci

import (
	"strings"
	"testing"
)

func TestHelpLinesDoNotExceedTerminalWidth(t *testing.T) {
	for _, c := range commands {
		_, out, err := start(t, []string{"COLUMNS=80"}, strings.Fields(string(c.Name)+" --help")...)
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range splitLines(out) {
			if len(line) > 80 {
				t.Errorf("%s: line is too long: %s", c.Name, line)
			}
		}
	}
}

func TestHelpExamplesParse(t *testing.T) {
	for _, c := range commands {
		for _, example := range c.examples {
			args := strings.Fields(string(c.Name) + " " + strings.ReplaceAll(example, "'", ""))
			if c.Consent != "" {
				args = append(args, "--yes")
			}
			if _, out, err := start(t, nil, args...); err != nil || out != "" {
				t.Errorf("%q: %v\n%s", args, err, out)
			}
		}
	}
}

func TestEveryCommandIsListedInAHelpGroup(t *testing.T) {
	_, out, err := start(t, nil, "--help")
	if err != nil || !strings.Contains(out, "\nRepair:\n  rollback ") || strings.Contains(out, "\nOther:") {
		t.Errorf("want every command in one of helpGroups, got %v:\n%s", err, out)
	}
}
