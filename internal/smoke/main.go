// Command smoke tests cdkd-action against a real AWS account:
//
//	go run ./internal/smoke -account 123456789012
//
// It deploys, updates, drift-checks and destroys examples/shop under a unique
// name, and migrates a stack from CloudFormation and back. It then lists the
// resources that are left. State and assets go to a temporary bucket, so the
// account needs no bootstrap. Credentials and region come from the environment;
// nothing is created unless they match -account.
package main

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/org/cdkd-action/internal/cli"
)

// childVariable is the environment variable that makes this program act as cdkd-action. The smoke
// test runs itself that way, so no second binary has to be built.
const childVariable = "CDKD_SMOKE_CHILD"

func main() {
	if os.Getenv(childVariable) != "" {
		cli.Main("smoke")
		return
	}
	account := flag.String("account", "", "`ID` of the AWS account to create billable resources in (required)")
	flag.Parse()
	if *account == "" || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}
	if err := run(*account); err != nil {
		fmt.Fprintln(os.Stderr, "Smoke test failed:", err)
		os.Exit(1)
	}
	fmt.Println("Smoke test passed.")
}

func run(account string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	// After the first signal, restore the default handling, so that a second signal kills the
	// process even during cleanup.
	context.AfterFunc(ctx, stop)
	cfg, err := config.LoadDefaultConfig(ctx)
	if err != nil {
		return fmt.Errorf("load the AWS configuration: %w", err)
	}
	s := smokeTest{aws: cfg, env: os.Environ(), out: os.Stdout, name: "smoke" + strings.ToLower(rand.Text()[:8])}
	return s.run(ctx, account)
}
