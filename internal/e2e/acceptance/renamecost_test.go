package acceptance

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// BenchmarkDiffOfRenames reports the processor time of the whole command.
func BenchmarkDiffOfRenames(b *testing.B) {
	for _, resources := range []int{240, 500} { // each Lambda function accounts for four resources
		b.Run(fmt.Sprint(resources), func(b *testing.B) {
			synthesize := func(parent string) string {
				dir := b.TempDir()
				execute(b, ".", append(synthEnv(b), "CDK_OUTDIR="+dir, "PARENT="+parent, fmt.Sprint("FUNCTIONS=", resources/4)), "node", "testdata/functions.js")
				return dir
			}
			c, renamed := Start(b), synthesize("Backend")
			if output, err := c.Command("deploy", "--yes", "--capture-observed-state=false", "--app", synthesize("")).CombinedOutput(); err != nil {
				b.Fatalf("deploy failed: %v\n%s", err, output)
			}
			var spent time.Duration
			for b.Loop() {
				cmd := c.Command("diff", "--app", renamed)
				if output, err := cmd.CombinedOutput(); !strings.Contains(string(output), fmt.Sprintf("Detected %d renamed", resources)) {
					b.Fatalf("got %v; want every rename detected\n%s", err, output)
				}
				spent += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			}
			b.ReportMetric(spent.Seconds()/float64(b.N), "cpu-s/op")
		})
	}
}
