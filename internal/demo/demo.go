// Package demo runs an offline demonstration of plan, deploy, update, rollback, cancel, resume and
// destroy.
//
// It needs only Go: AWS and GitHub are emulated in this process. Each part of the demo starts the
// real binary as a workflow step, with the inputs, files and signals that a runner provides.
package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/org/cdkd-action/examples"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	bucket = "demo-state"
	assets = "cdk-hnb659fds-assets-123456789012-us-east-1"
)

// A show is one run of the demo.
type show struct {
	out     io.Writer
	program string // path of the binary to run
	dir     string
	aws     *sandbox.Sandbox
	github  *pullRequest
	chapter int
	verbose bool
}

// Run writes the demo to out. program is the path of cdkd-action. With verbose,
// the output includes each command's log and the pull request comment.
func Run(ctx context.Context, out io.Writer, program string, verbose bool) error {
	start := time.Now()
	writer := &errWriter{to: out}
	s := &show{out: writer, program: program, verbose: verbose}
	var err error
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
	for _, chapter := range []func(context.Context) error{
		s.plan, s.first, s.again, s.changed, s.broken, s.destroyOne, s.cancelled, s.resumed, s.destroyAll,
	} {
		if err := chapter(ctx); err != nil {
			return err
		}
	}
	fmt.Fprintf(s.out, "\nFinished in %s.\n", time.Since(start).Round(time.Second))
	if !verbose {
		fmt.Fprintln(s.out, "Run with --verbose to see the full log and the pull request comment.")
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

func (s *show) plan(ctx context.Context) error {
	s.title("Open a pull request")
	if _, err := s.step(ctx, want{exit: 0}, "diff", "cdk.out"); err != nil {
		return err
	}
	body := s.github.comment()
	if body == "" {
		return errors.New("the pull request has no comment")
	}
	_, heading, _ := strings.Cut(body, "### ")
	heading, _, _ = strings.Cut(heading, "\n")
	s.say("Posted the plan as a comment: %q", heading)
	if s.verbose {
		s.indented(visible(body), "   │ ")
	}
	return nil
}

func (s *show) first(ctx context.Context) error {
	s.title("Merge and deploy")
	r, err := s.step(ctx, want{exit: 0, outcome: "success"}, "deploy", "cdk.out")
	if err == nil {
		s.say("Created %s resources with %d AWS requests.", r.outputs["created"], r.requests)
		s.say("Output ShopOrders.ShippingArn: %s", r.outputs["ShopOrders.ShippingArn"])
	}
	return err
}

func (s *show) again(ctx context.Context) error {
	s.title("Deploy again")
	r, err := s.step(ctx, want{exit: 0, outcome: "no-change"}, "deploy", "cdk.out")
	if err == nil {
		s.say("No changes. The check took %d AWS requests.", r.requests)
	}
	return err
}

func (s *show) changed(ctx context.Context) error {
	s.title("Change a queue's timeout and an alarm's threshold")
	if _, err := s.step(ctx, want{exit: 0}, "diff", "cdk.out.changed"); err != nil {
		return err
	}
	r, err := s.step(ctx, want{exit: 0, outcome: "success"}, "deploy", "cdk.out.changed")
	if err == nil {
		s.say("Updated %s resources in place.", r.outputs["updated"])
	}
	return err
}

func (s *show) broken(ctx context.Context) error {
	s.title("Deploy a queue with an invalid setting")
	if _, err := s.step(ctx, want{exit: 1, outcome: "failed"}, "deploy", "cdk.out.broken"); err != nil {
		return err
	}
	s.say("SQS rejected the queue. The deploy rolled back and exited with code 1.")
	_, err := s.step(ctx, want{exit: 0, outcome: "no-change"}, "deploy", "cdk.out.changed")
	if err == nil {
		s.say("No changes: the rollback restored the previous version.")
	}
	return err
}

func (s *show) destroyOne(ctx context.Context) error {
	s.title("Destroy one stack")
	r, err := s.step(ctx, want{exit: 0, outcome: "success"}, "destroy", "cdk.out.changed", "ShopOrders")
	if err == nil {
		s.say("Deleted %s resources.", r.outputs["deleted"])
	}
	return err
}

func (s *show) cancelled(ctx context.Context) error {
	s.title("Redeploy it, and cancel the job halfway")
	hold := s.aws.AddFault(sandbox.Fault{Service: "lambda", Action: "CreateFunction", Hold: true})
	defer s.aws.Release(hold)
	running, err := s.start(ctx, "deploy", "cdk.out.changed")
	if err != nil {
		return err
	}
	waiting, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	// Wait until both CreateFunction calls are blocked. Only the functions and the resources that
	// depend on them are then left to create.
	if _, err := s.aws.Await(waiting, 2, func(r sandbox.Request) bool { return r.State == sandbox.Held }); err != nil {
		running.wait()
		return fmt.Errorf("wait for the deploy to be in the middle: %w", err)
	}
	at := time.Now()
	if err := running.cmd.Process.Signal(syscall.SIGINT); err != nil {
		return fmt.Errorf("cancel the deploy: %w", err)
	}
	// Let the blocked calls complete while the program is shutting down.
	time.AfterFunc(400*time.Millisecond, func() { s.aws.Release(hold) })
	r, err := s.check(running.wait(), want{exit: 130, outcome: "cancelled"})
	if err != nil {
		return err
	}
	if _, held := s.aws.S3.Object(bucket, "cdkd/ShopOrders/us-east-1/lock.json"); held {
		return errors.New("the cancelled deploy left its lock behind")
	}
	s.say("Stopped %s after the signal. Saved %s new resources to state and released the lock.",
		time.Since(at).Round(100*time.Millisecond), r.outputs["created"])
	return nil
}

func (s *show) resumed(ctx context.Context) error {
	s.title("Rerun the job")
	r, err := s.step(ctx, want{exit: 0, outcome: "success"}, "deploy", "cdk.out.changed")
	if err == nil {
		s.say("Created the remaining %s resources; %s were already deployed.", r.outputs["created"], r.outputs["unchanged"])
	}
	return err
}

func (s *show) destroyAll(ctx context.Context) error {
	s.title("Destroy all stacks")
	r, err := s.step(ctx, want{exit: 0, outcome: "success"}, "destroy", "cdk.out.changed")
	if err != nil {
		return err
	}
	for _, o := range s.aws.S3.Objects(bucket) {
		if strings.HasSuffix(o.Key, "/state.json") {
			return fmt.Errorf("%s was not deleted", o.Key)
		}
	}
	s.say("Deleted %s resources. No stacks remain in state.", r.outputs["deleted"])
	return nil
}

func (s *show) title(text string) {
	s.chapter++
	fmt.Fprintf(s.out, "\n%d. %s\n", s.chapter, text)
}

func (s *show) say(format string, args ...any) { fmt.Fprintf(s.out, "   "+format+"\n", args...) }

func (s *show) indented(text, margin string) {
	for line := range strings.Lines(text) {
		fmt.Fprint(s.out, margin+line)
	}
	if !strings.HasSuffix(text, "\n") {
		fmt.Fprintln(s.out)
	}
}

func (s *show) app(name string) string { return filepath.Join(s.dir, "shop", name) }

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
