package demo_test

import (
	"os"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/cli"
	"github.com/org/cdkd-action/internal/demo"
	"github.com/org/cdkd-action/internal/tier"
)

// The test binary stands in for cdkd-action.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "action" {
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
			err := demo.Run(t.Context(), &out, os.Args[0], verbose)
			t.Log(out.String())
			if err != nil {
				t.Fatal(err)
			}
			for _, want := range []string{"23 resources in 2 stacks", "Created 23 resources", "Updated 2 resources", "Deleted 23 resources"} {
				if !strings.Contains(out.String(), want) {
					t.Errorf("the output lacks %q", want)
				}
			}
			if logged := strings.Contains(out.String(), "AWS::SQS::Queue"); logged != verbose {
				t.Errorf("log shown: got %t, want %t", logged, verbose)
			}
		})
	}
}
