package sandbox

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

// Main runs a standalone sandbox and returns the process's exit code. It prints the sandbox's URL
// and the shell commands that export [Sandbox.Env], and then serves until SIGINT or SIGTERM.
func Main(args []string) int { return run(args, os.Stdout, os.Stderr) }

func run(args []string, stdout, stderr io.Writer) int {
	var o Options
	flags := flag.NewFlagSet("sandbox", flag.ContinueOnError)
	flags.SetOutput(stderr)
	flags.StringVar(&o.Addr, "addr", "127.0.0.1:0", "address to listen at")
	flags.StringVar(&o.AccountID, "account", "", "account id (default 123456789012)")
	flags.StringVar(&o.Region, "region", "", "default region (default us-east-1)")
	flags.StringVar((*string)(&o.Upstream), "upstream", string(Kumo), "emulator for the other services: kumo, moto or none")
	flags.DurationVar(&o.ProgressDelay, "progress", 0, "how long operations of Cloud Control take")
	flags.BoolVar(&o.RunCode, "run-code", false, "run the code of invoked functions under node or python3")
	flags.Func("node-modules", "node_modules `directory` with the AWS SDK, for -run-code", func(dir string) (err error) {
		o.NodeModules, err = filepath.Abs(dir)
		return err
	})
	flags.BoolVar(&o.Strict, "strict", false, "add AWS's lags, conflicts and quotas; with moto, validate requests too")
	latency := flags.Duration("latency", 0, "time that every call takes at least")
	if err := flags.Parse(args); err != nil {
		return 2
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	starting, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	s, err := Start(starting, o)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	s.SetLatency("", "", *latency)
	fmt.Fprintln(stdout, s.URL)
	for _, each := range s.Env() {
		fmt.Fprintln(stdout, "export "+each)
	}
	<-ctx.Done()
	if err := s.Close(); err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	return 0
}
