// Package demo runs an offline demonstration of a plan, a rollback, a rename, a cancel, a partial
// deploy and drift.
//
// It needs only Go: AWS and GitHub are emulated in this process. The demo starts the real binary with
// the command lines that it shows, on a pseudo-terminal. It selects and wraps their output, and never
// rewords it.
package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/examples"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	bucket = "demo-state"
	assets = "cdk-hnb659fds-assets-123456789012-us-east-1"

	outputMargin = "   │ "
	outputWidth  = 115 // 120 columns with the margin
)

// Options configure Run.
type Options struct {
	// Verbose adds the whole progress log, the commands that prepare each part, and the pull request comment.
	Verbose bool
	// Color gives the commands' output the colors that it has on a terminal.
	Color bool
}

// A show is one run of the demo.
type show struct {
	Options
	out     io.Writer
	program string // path of the binary to run
	dir     string
	aws     *sandbox.Sandbox
	github  *pullRequest
	chapter int
}

// Run writes the demo to out. program is the path of cdkd-action.
func Run(ctx context.Context, out io.Writer, program string, opt Options) error {
	start := time.Now()
	writer := &errWriter{to: out}
	program, err := exec.LookPath(program)
	if err == nil {
		program, err = filepath.Abs(program) // the commands run in another directory
	}
	if err != nil {
		return fmt.Errorf("find the program: %w", err)
	}
	s := &show{Options: opt, out: writer, program: program}
	if s.dir, err = os.MkdirTemp("", "cdkd-action-demo-"); err != nil {
		return fmt.Errorf("create a temporary directory: %w", err)
	}
	defer os.RemoveAll(s.dir)
	if err := os.CopyFS(s.dir, examples.Shop); err != nil {
		return fmt.Errorf("copy the example app: %w", err)
	}
	if s.aws, err = sandbox.Start(ctx, sandbox.Options{Strict: true}); err != nil {
		return fmt.Errorf("start the sandbox: %w", err)
	}
	defer s.aws.Close()
	s.aws.S3.AddBucket(bucket, "us-east-1", "")
	s.aws.S3.AddBucket(assets, "us-east-1", "")
	s.github = openPullRequest()
	defer s.github.close()

	fmt.Fprintln(s.out, "This demo deploys examples/shop to a built-in AWS emulator. No AWS account is used.")
	if s.Verbose {
		fmt.Fprintln(s.out, "Each command's own output follows it.")
	} else {
		fmt.Fprintln(s.out, "Each command's own output follows it, without timestamps, digests and most of the progress log.")
	}
	for _, chapter := range []func(context.Context) error{s.plan, s.rollBack, s.rename, s.cancel, s.partial, s.drift, s.cleanUp} {
		if err := chapter(ctx); err != nil {
			return err
		}
	}
	fmt.Fprintf(s.out, "\nFinished in %s.\n", time.Since(start).Round(time.Second))
	if !s.Verbose {
		fmt.Fprintln(s.out, "Run with --verbose to see every command, the whole log and the pull request comment.")
	}
	if writer.err != nil {
		return fmt.Errorf("write the output: %w", writer.err)
	}
	return nil
}

// errWriter is a writer that keeps its first error, so that the demo fails if its output is lost.
type errWriter struct {
	to  io.Writer
	err error
}

func (t *errWriter) Write(p []byte) (int, error) {
	if t.err != nil {
		return 0, t.err
	}
	var n int
	n, t.err = t.to.Write(p)
	return n, t.err
}

func (s *show) title(text string) {
	s.chapter++
	fmt.Fprintf(s.out, "\n%d. %s\n", s.chapter, text)
}

func (s *show) say(format string, args ...any) { fmt.Fprintf(s.out, "   "+format+"\n", args...) }

// quote prints text that the program wrote, behind a margin.
func (s *show) quote(text string) {
	text = wrap(strings.Trim(text, "\n"), outputWidth)
	if s.Color {
		text = report.Colored(text)
	}
	for line := range strings.SplitSeq(text, "\n") {
		fmt.Fprintln(s.out, strings.TrimRight(outputMargin+line, " "))
	}
}

// path returns the path of a file in the example's directory, where all commands run.
func (s *show) path(name ...string) string {
	return filepath.Join(s.dir, "shop", filepath.Join(name...))
}

// visible removes the hidden HTML comment lines from a pull request comment.
func visible(markdown string) string {
	var b strings.Builder
	for line := range strings.Lines(markdown) {
		if !strings.HasPrefix(line, "<!-- ") {
			b.WriteString(line)
		}
	}
	return b.String()
}
