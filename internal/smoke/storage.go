package smoke

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/internal/provider"
)

const (
	destroyCommand = "state destroy --all --yes"
	// With --force, it does not search the account's other buckets for users of the storage.
	dismantleCommand = "bootstrap --destroy --include-state-bucket --force --yes"
	cleanupTimeout   = 40 * time.Minute // a distribution that was just changed can take 20
)

func (s *run) bucket() string { return "cdkd-" + s.name }

// assets names both the asset bucket and the image repository.
func (s *run) assets() string { return s.bucket() + "-assets" }

// cleanUp deletes everything, and says how to finish if it cannot. It keeps the storage only while state
// may have resources, because a second destroy needs it.
func (s *run) cleanUp(ctx context.Context, hasState bool) {
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	s.sequence(ctx, hasState, check{"Clear the API Gateway logging role, if the test set it", s.clearLoggingRole})
	s.sequence(ctx, hasState, check{"Delete what failed migrations left", s.deleteUnmigrated})
	destroyed := s.sequence(ctx, hasState, check{"Destroy", func(ctx context.Context) error { return s.finish(ctx, destroyCommand) }})
	s.sequence(ctx, destroyed, check{"Delete the deregistered task definitions", s.deleteTaskDefinitions})
	gone := s.sequence(ctx, hasState, check{"No resources are left", s.checkLeftovers})
	switch {
	case !s.sequence(ctx, !hasState || destroyed, check{"Delete the state bucket and asset storage", s.deleteStorage}):
		fmt.Fprintf(s.Out, "\nThe cleanup is incomplete. Finish it with:\n%s", s.cleanupAdvice())
	case hasState && !gone:
		fmt.Fprintf(s.Out, "\nThe cleanup may be incomplete. Delete any CloudFormation stack or resource whose name contains %q.\n%s", s.name, s.loggingRoleAdvice())
	}
}

// finish runs a cleanup command, and repeats it if Ctrl-C stopped it.
func (s *run) finish(ctx context.Context, command string) error {
	const cancelled = 130
	err := s.each(ctx, command)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && (exit.ExitCode() == cancelled || !exit.Exited()) {
		return s.each(ctx, command)
	}
	return err
}

func (s *run) deleteStorage(ctx context.Context) error {
	buckets := s3.NewFromConfig(s.AWS)
	if _, err := buckets.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: new(s.bucket())}); provider.HasCode(err, "NotFound", "NoSuchBucket") {
		return nil // bootstrap creates this bucket first
	}
	if err := s.finish(ctx, dismantleCommand); err != nil {
		return err
	}
	// An unfinished bootstrap has not recorded its asset storage.
	_, bucketErr := buckets.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: new(s.assets())})
	if provider.HasCode(bucketErr, "NoSuchBucket") {
		bucketErr = nil
	}
	// A caller who was denied the create may also be denied the delete, so look first.
	registry := ecr.NewFromConfig(s.AWS)
	_, err := registry.DescribeRepositories(ctx, &ecr.DescribeRepositoriesInput{RepositoryNames: []string{s.assets()}})
	if err == nil {
		_, err = registry.DeleteRepository(ctx, &ecr.DeleteRepositoryInput{RepositoryName: new(s.assets())})
	}
	if provider.HasCode(err, "RepositoryNotFoundException") {
		err = nil
	}
	return errors.Join(bucketErr, err)
}

func (s *run) cleanupAdvice() string {
	return fmt.Sprintf("  %[1]s %[2]s%[4]s\n  %[1]s %[3]s%[4]s\nThen delete any CloudFormation stack or resource whose name contains %[5]q.\n",
		s.Program, destroyCommand, dismantleCommand, s.commonFlags(), s.name) + s.loggingRoleAdvice()
}
