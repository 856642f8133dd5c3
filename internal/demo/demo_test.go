package demo_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/org/cdkd-action/internal/cli"
	"github.com/org/cdkd-action/internal/demo"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// The test binary stands in for cdkd-action.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		cli.Main("test")
	}
	// Set another region, to check that the demo does not pass the user's region on to the
	// emulator.
	os.Setenv("AWS_DEFAULT_REGION", "eu-west-1")
	os.Exit(m.Run())
}

func TestDemoRunsToCompletionAndReportsItsResults(t *testing.T) {
	tier.Require(t, tier.Full)
	for name, verbose := range map[string]bool{"default": false, "verbose": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var out strings.Builder
			err := demo.Run(t.Context(), &out, os.Args[0], demo.Options{Verbose: verbose})
			t.Log(out.String())
			if err != nil {
				t.Fatal(err)
			}
			// The lines after a margin are the program's own, in its layout for a terminal.
			for _, want := range []string{
				"│ update  ShopOrders/Queue (SQS::Queue)", "[via CC API: MaximumMessageSize]", "ShopOrders: rolling back",
				"$ cdkd-action refactor --write --app cdk.out.renamed", `The queue still holds "order 4711"`,
				"│ The lock was released.", "│ exit-code = 2", "retries the deletion", "│ Drift reverted for 1 of 1",
			} {
				if !regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(want), "│ ", "│ +")).MatchString(out.String()) {
					t.Errorf("the output lacks %q", want)
				}
			}
			for _, detail := range []string{`│ \d\d:\d\d:\d\d `, `plan-digest`, `created  ShopOrders/Queue`, `"logicalId":"Invoices"`} {
				if shown := regexp.MustCompile(detail).MatchString(out.String()); shown != verbose {
					t.Errorf("%s shown: got %t, want %t", detail, shown, verbose)
				}
			}
			if !verbose {
				wantCompact(t, out.String())
			}
			if shown := strings.Contains(out.String(), "$ cdkd-action destroy"); shown != verbose {
				t.Errorf("preparing commands shown: got %t, want %t", shown, verbose)
			}
		})
	}
}

func wantCompact(t *testing.T, output string) {
	t.Helper()
	lines := strings.Split(strings.TrimSuffix(output, "\n"), "\n")
	if len(lines) > 150 {
		t.Errorf("got %d lines, want at most 150", len(lines))
	}
	for _, line := range lines {
		tooWide := utf8.RuneCountInString(line) > 120 && !strings.Contains(line, "https://")
		if tooWide || strings.ContainsFunc(line, unicode.IsControl) {
			t.Errorf("want at most 120 columns of plain text, got %q", line)
		}
	}
}
