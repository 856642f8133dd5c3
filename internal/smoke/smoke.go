package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

const cleanupTimeout = 20 * time.Minute

// A smokeTest is one run against one account and region.
type smokeTest struct {
	aws  aws.Config
	env  []string // environment of the cdkd-action processes
	out  io.Writer
	name string // lowercase; part of the name of every stack and resource
	dir  string // holds the cloud assemblies
}

func (s smokeTest) run(ctx context.Context, account string) (err error) {
	if err := s.checkTarget(ctx, account); err != nil {
		return err
	}
	if s.dir, err = os.MkdirTemp("", "cdkd-smoke-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.dir)
	if err := s.writeApp(); err != nil {
		return fmt.Errorf("copy the example app: %w", err)
	}
	fmt.Fprintf(s.out, "Testing in account %s, region %s. Resource names contain %q.\n", account, s.aws.Region, s.name)
	fmt.Fprintf(s.out, "If this run is killed, delete its stacks with:\n  %s\n", s.cleanupCommand())
	if err := s.createBucket(ctx); err != nil {
		return fmt.Errorf("create bucket %s: %w", s.bucket(), err)
	}
	err = errors.Join(s.exercise(ctx), s.migrate(ctx), s.checkAssumptions(ctx))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	return errors.Join(err, s.cleanUp(ctx))
}

func (s smokeTest) checkTarget(ctx context.Context, account string) error {
	if s.aws.Region == "" {
		return errors.New("no region is configured; set AWS_REGION")
	}
	caller, err := sts.NewFromConfig(s.aws).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		return fmt.Errorf("check the credentials: %w", err)
	}
	if actual := aws.ToString(caller.Account); actual != account {
		return fmt.Errorf("the credentials are for account %s, not %s", actual, account)
	}
	return nil
}

func (s smokeTest) exercise(ctx context.Context) error {
	return s.each(ctx,
		"deploy --app shop/cdk.out --yes --use-cdk-bootstrap-assets",
		"diff --app shop/cdk.out --fail --use-cdk-bootstrap-assets",
		"deploy --app shop/cdk.out.changed --yes --use-cdk-bootstrap-assets",
		"diff --app shop/cdk.out.changed --fail --use-cdk-bootstrap-assets",
		"drift",
	)
}

func (s smokeTest) each(ctx context.Context, commands ...string) error {
	for _, command := range commands {
		if err := s.cdkd(ctx, command); err != nil {
			return err
		}
	}
	return nil
}

// cleanUp destroys the stacks, and then deletes the state bucket. If a destroy fails or any
// resource remains, it keeps the bucket, because a second destroy needs the state.
func (s smokeTest) cleanUp(ctx context.Context) error {
	if err := errors.Join(s.cdkd(ctx, "destroy --app shop/cdk.out.changed --yes"), s.cdkd(ctx, "destroy --app migration --yes"),
		s.cdkd(ctx, "destroy --app questions --yes --behavior-version 4"), s.checkLeftovers(ctx)); err != nil {
		return fmt.Errorf("%w\nBucket %s was kept. Delete it after running:\n  %s", err, s.bucket(), s.cleanupCommand())
	}
	if err := s.deleteBucket(ctx); err != nil {
		return fmt.Errorf("delete bucket %s: %w", s.bucket(), err)
	}
	return nil
}

func (s smokeTest) cleanupCommand() string {
	return fmt.Sprintf("cdkd-action state destroy --all --state-bucket %s --region %s", s.bucket(), s.aws.Region)
}

// cdkd runs a cdkd-action command on all stacks. Cancelling ctx does not kill a running command,
// because the command must save its state. The command still gets Ctrl-C directly from the
// terminal.
func (s smokeTest) cdkd(ctx context.Context, command string) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	fmt.Fprintf(s.out, "\n$ cdkd-action %s\n", command)
	args := strings.Fields(command)
	cmd := exec.Command(self, append(args, "--all", "--state-bucket", s.bucket(), "--region", s.aws.Region)...)
	// Remove all CDKD_ variables, because one such as CDKD_ROLE_ARN could send the command to a
	// different account than -account names.
	env := slices.DeleteFunc(slices.Clone(s.env), func(v string) bool { return strings.HasPrefix(v, "CDKD_") })
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = s.dir, append(env, childVariable+"=1"), s.out, s.out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", args[0], err)
	}
	return nil
}
