package ci

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestHelpLinesDoNotExceedTerminalWidth(t *testing.T) {
	for _, c := range commands {
		_, out, err := start(t, []string{"COLUMNS=80"}, strings.Fields(string(c.Name)+" --help-all")...)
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
	_, out, err := start(t, nil, "--help-all")
	if err != nil || !strings.Contains(out, "\nRepair:\n  rollback ") || strings.Contains(out, "\nOther:") {
		t.Errorf("want every command in one of helpGroups, got %v:\n%s", err, out)
	}
}

func TestShortHelpListsFewFlagsAndSaysWhereTheRestAre(t *testing.T) {
	flagLine := regexp.MustCompile(`(?m)^  (?:-\w,|   ) --(?:\[no-\])?([a-z-]+)`)
	for _, c := range commands {
		if c.ActionOnly {
			continue
		}
		output := func(args string) string {
			_, out, err := start(t, nil, strings.Fields(args)...)
			if err != nil {
				t.Fatalf("%s: %v", args, err)
			}
			return out
		}
		short, full := output(string(c.Name)+" --help"), output(string(c.Name)+" --help-all")
		shown, all := len(flagLine.FindAllString(short, -1)), len(flagLine.FindAllString(full, -1))
		if shown > 22 || c.Name == Deploy && shown > 16 {
			t.Errorf("%s: the short help lists %d flags", c.Name, shown)
		}
		const helpFlags = 2
		if rest := all - helpFlags - shown; rest > 0 && !strings.Contains(short, fmt.Sprintf("%d more flags: cdkd-action %s --help-all\n", rest, c.Name)) {
			t.Errorf("%s: want a pointer to the other %d flags:\n%s", c.Name, rest, short)
		}
		_, completions, _ := start(t, nil, strings.Fields("__complete "+string(c.Name)+" --")...)
		for _, in := range table {
			if in.ActionOnly || !in.Of(c.Name) {
				continue
			}
			listed := slices.ContainsFunc(flagLine.FindAllStringSubmatch(full, -1), func(m []string) bool { return m[1] == in.Name })
			if completes := strings.Contains(completions, "--"+in.Name+"\t"); !listed || !completes {
				t.Errorf("%s --%s: listed is %t, completes is %t", c.Name, in.Name, listed, completes)
			}
		}
	}
}

func TestShortHelpNamesOnlyExistingFlags(t *testing.T) {
	for _, name := range commonFlags {
		if name != "profile" && !slices.Contains(inputNames(), name) {
			t.Errorf("%s is no input", name)
		}
	}
}

func TestShortHelpStartsWithTheCommonInputs(t *testing.T) {
	flagLine := regexp.MustCompile(`(?m)^  (?:-\w,|   ) --([a-z-]+)`)
	for command, want := range map[string]string{
		"deploy": "app working-directory role-arn region require-reviewed-plan parameters comment yes ",
		"diff":   "app working-directory role-arn region fail-on against parameters comment ",
	} {
		_, out, err := start(t, nil, command, "--help")
		got := ""
		for _, m := range flagLine.FindAllStringSubmatch(out, -1) {
			got += m[1] + " "
		}
		if err != nil || !strings.HasPrefix(got, want) {
			t.Errorf("%s: got the flags %s, %v; want them to start with %s", command, got, err, want)
		}
	}
}

// The reference leaves out most details.
func TestOnlyTheFullHelpHasTheDetails(t *testing.T) {
	const detail = "The skipped resources are still reported."
	for flag, want := range map[string]bool{"--help": false, "--help-all": true} {
		_, out, err := start(t, nil, "deploy", flag)
		text := strings.Join(strings.Fields(out), " ")
		if err != nil || strings.Contains(text, detail) != want || strings.Contains(text, "The session is renewed") != want {
			t.Errorf("%s: want details %t, got %v:\n%s", flag, want, err, out)
		}
	}
}

func TestHelpLinksToTheReferenceOfItsRelease(t *testing.T) {
	_, out, err := start(t, nil, "--help")
	if err != nil || !strings.HasSuffix(out, "/blob/v"+testVersion+"/docs/reference/inputs.md\n") {
		t.Errorf("got %v:\n%s", err, out)
	}
}
