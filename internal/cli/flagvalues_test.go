package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/org/cdkd-action/ci"
)

func TestFlagThatNeedsAValueIsRejectedIfFollowedByAnotherFlag(t *testing.T) {
	root := ci.Program{Surface: ci.New(nil, io.Discard, io.Discard)}.Command()
	want := func(rejected bool, line string) {
		if err := checkFlagValues(root, strings.Fields(line)[1:]); (err != nil) != rejected {
			t.Errorf("%s: got %v, want an error: %t", line, err, rejected)
		}
	}
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		c.InitDefaultHelpFlag()
		c.Flags().VisitAll(func(first *pflag.Flag) {
			c.Flags().VisitAll(func(second *pflag.Flag) {
				want(first.NoOptDefVal == "", c.CommandPath()+" --"+first.Name+" --"+second.Name)
				want(false, c.CommandPath()+" --"+first.Name+"=--"+second.Name)
			})
		})
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	visit(root)
	for args, rejected := range map[string]bool{
		"deploy -c --dry-run": true, "deploy -yc --dry-run=true": true, "deploy App --state-prefix -y": true,
		"--state-prefix --dry-run deploy": true, "deploy --force-stateful-recreation --dryrun": true,
		"deploy -ca=b --dry-run": false, "deploy -aout --dry-run": false, "deploy --state-prefix --other": false,
		"deploy --state-prefix - --dry-run": false, "deploy --concurrency -1": false, "deploy -- --app --yes": false, "deploy --app -ä": false,
	} {
		want(rejected, "cdkd-action "+args)
	}
}
