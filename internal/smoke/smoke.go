// Package smoke tests cdkd-action against a real AWS account.
//
// It runs the program's commands as a user would, and checks their results with its own requests.
// Every stack, declared name and bucket contains a random name, so nothing that existed is changed.
// The only shared setting, API Gateway's logging role, is set only if it is empty, and then cleared.
// Whoever lends an account may run it only once, so a check is skipped only if it needs one that failed.
package smoke

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// Options configure [Run].
type Options struct {
	Account string // the account that the credentials must belong to
	AWS     aws.Config
	Program string   // path of cdkd-action
	Version string   // its release
	Environ []string // its environment
	Verbose bool     // run it with --verbose
	Out     io.Writer
	// Confirm is called once the resources are listed, before any is created.
	Confirm func() bool
}

// A run is one smoke test in one account and region.
type run struct {
	Options
	name    string // lowercase; part of the name of every stack and resource
	dir     string // holds the cloud assemblies
	caller  string // ARN of the credentials' identity
	results []result
	// unmigrated has the CloudFormation stacks that were started and did not end up in state.
	unmigrated []string
	// ownLoggingRole is the ARN of the role that this run may have set as API Gateway's logging role.
	ownLoggingRole string
}

// Run runs the checks, deletes their resources and prints a report. Cancelling ctx skips the
// remaining checks, but not the cleanup.
func Run(ctx context.Context, opt Options) (err error) {
	s := &run{Options: opt, name: "smoke" + strings.ToLower(rand.Text()[:8])}
	if s.caller, err = s.checkTarget(ctx); err != nil {
		return err
	}
	if s.dir, err = os.MkdirTemp("", "cdkd-smoke-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.dir)
	types, err := s.writeApps()
	if err != nil {
		return fmt.Errorf("copy the test apps: %w", err)
	}
	s.announce(types)
	if !s.Confirm() {
		return errors.New("declined: nothing was created")
	}
	fmt.Fprintf(s.Out, "If this run is killed, clean up with:\n%s", s.cleanupAdvice())

	hasState := s.sequence(ctx, true, s.commands("Create the state bucket", "bootstrap --no-assets"))
	hasAssets := s.sequence(ctx, hasState, s.commands("Create asset storage", "bootstrap --asset-bucket "+s.assets()+" --container-repo "+s.assets()))
	s.checkWorker(ctx, hasState)
	created := map[string]bool{}
	for _, group := range serviceGroups {
		created[group] = s.checkServices(ctx, hasState, group)
	}
	s.checkServices(ctx, hasAssets, assetStack)
	s.checkEngine(ctx, hasState)
	s.independent(ctx, hasState, s.assumptions()...)
	s.independent(ctx, hasState, s.translations()...)
	s.checkMigration(ctx, hasState, "Flat", "flat.json")
	s.checkMigration(ctx, hasState, "Nested", "parent.json")
	s.checkServices(ctx, hasState, natStack)
	// These come last, so that other APIs have little time to start using this run's logging role.
	s.independent(ctx, created[apiStack], s.restTranslations()...)
	s.cleanUp(context.WithoutCancel(ctx), hasState)
	return s.report()
}

// checkTarget returns the ARN of the caller, if its credentials are for the account to test in.
func (s *run) checkTarget(ctx context.Context) (string, error) {
	if s.AWS.Region == "" {
		return "", errors.New("no region is configured; pass --region")
	}
	caller, err := sts.NewFromConfig(s.AWS).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		return "", fmt.Errorf("check the credentials: %w", err)
	}
	if actual := aws.ToString(caller.Account); actual != s.Account {
		return "", fmt.Errorf("the credentials are for account %s, not %s", actual, s.Account)
	}
	return aws.ToString(caller.Arn), nil
}

func (s *run) announce(types map[string]int) {
	fmt.Fprintf(s.Out, "In account %s, region %s, this test creates and then deletes\n"+
		"a state bucket, an asset bucket, an image repository, CloudFormation stacks and:\n\n", s.Account, s.AWS.Region)
	for _, name := range slices.Sorted(maps.Keys(types)) {
		fmt.Fprintf(s.Out, "%4d %s\n", types[name], name)
	}
	fmt.Fprintf(s.Out, "\nTheir names contain %q. Some are billable. Existing resources are not changed.\n", s.name)
	fmt.Fprintln(s.Out, "The NAT gateway is billed by the hour until it is deleted. The KMS key stays for 7 days, free of charge,\n"+
		"because AWS deletes no key sooner.")
	fmt.Fprintln(s.Out, "If the region has no API Gateway logging role, the test sets one and clears it afterwards.\n"+
		"API Gateway then creates the log group /aws/apigateway/welcome, which stays.")
}
