package smoke

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/engine/provider"
)

const (
	destroyCommand = "state destroy --all --yes"
	// With --force, it does not search the account's other buckets for users of the storage.
	dismantleCommand = "bootstrap --destroy --include-state-bucket --force --yes"
	cleanupTimeout   = 20 * time.Minute
)

func (s *run) bucket() string { return "cdkd-" + s.name }

// assets names both the asset bucket and the image repository.
func (s *run) assets() string { return s.bucket() + "-assets" }

func (s *run) bootstrap(ctx context.Context) error {
	return s.each(ctx, "bootstrap --asset-bucket "+s.assets()+" --container-repo "+s.assets())
}

// cleanUp reports whether it deleted everything. While a resource remains it keeps the storage,
// because a second destroy needs the state.
func (s *run) cleanUp(ctx context.Context, bootstrapped bool) bool {
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	destroyed := s.sequence(ctx, bootstrapped, check{"Destroy", func(ctx context.Context) error { return s.finish(ctx, destroyCommand) }})
	gone := s.sequence(ctx, bootstrapped, check{"No resources are left", s.checkLeftovers})
	return s.sequence(ctx, !bootstrapped || destroyed && gone, check{"Delete the state bucket and asset storage", s.deleteStorage})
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
	_, err := ecr.NewFromConfig(s.AWS).DeleteRepository(ctx, &ecr.DeleteRepositoryInput{RepositoryName: new(s.assets())})
	if provider.HasCode(err, "RepositoryNotFoundException") {
		err = nil
	}
	return errors.Join(bucketErr, err)
}

func (s *run) cleanupAdvice() string {
	return fmt.Sprintf("  %[1]s %[2]s%[4]s\n  %[1]s %[3]s%[4]s\nThen delete any CloudFormation stack or resource whose name contains %[5]q.\n",
		s.Program, destroyCommand, dismantleCommand, s.commonFlags(), s.name)
}
