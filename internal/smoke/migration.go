package smoke

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

const (
	importCommand = "import --all --app migration --migrate-from-cloudformation --yes"
	exportCommand = "export --all --app migration --include-non-importable --yes"
	stackTimeout  = 10 * time.Minute
)

func (s *run) migrationStack() string { return s.name + "Migration" }

// migrate creates a stack with CloudFormation, imports it, and exports it back. It then imports the
// stack again, to test the physical IDs that CloudFormation reports for resources that it imported
// rather than created.
func (s *run) migrate(ctx context.Context) error {
	if err := s.createStack(ctx); err != nil {
		return errors.Join(fmt.Errorf("create CloudFormation stack %s: %w", s.migrationStack(), err), s.deleteStack(ctx))
	}
	const diff = "diff --app migration --fail"
	err := s.each(ctx, importCommand+" --dry-run", importCommand, diff, exportCommand+" --dry-run", exportCommand, importCommand, diff)
	// After a failure, import again: that cancels an unfinished export and lets the final destroy
	// delete the resources.
	if err != nil && s.each(context.WithoutCancel(ctx), importCommand) != nil {
		return errors.Join(err, s.deleteStack(ctx))
	}
	return err
}

func (s *run) createStack(ctx context.Context) error {
	parent, parentErr := os.ReadFile(filepath.Join(s.dir, "migration", "parent.json"))
	nested, err := ownApps.ReadFile("migration/nested.json")
	if err := errors.Join(parentErr, err); err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "Creating CloudFormation stack %s.\n", s.migrationStack())
	if _, err := s3.NewFromConfig(s.AWS).PutObject(ctx, &s3.PutObjectInput{Bucket: new(s.bucket()), Key: new("nested.json"), Body: bytes.NewReader(nested)}); err != nil {
		return err
	}
	client := cloudformation.NewFromConfig(s.AWS)
	out, err := client.CreateStack(ctx, &cloudformation.CreateStackInput{
		StackName: new(s.migrationStack()), TemplateBody: new(string(parent)), Capabilities: []types.Capability{types.CapabilityCapabilityIam},
	})
	if err != nil {
		return err
	}
	return cloudformation.NewStackCreateCompleteWaiter(client).Wait(ctx, &cloudformation.DescribeStacksInput{StackName: out.StackId}, stackTimeout)
}

func (s *run) deleteStack(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	client, name := cloudformation.NewFromConfig(s.AWS), new(s.migrationStack())
	if _, err := client.DeleteStack(ctx, &cloudformation.DeleteStackInput{StackName: name}); err != nil {
		return err
	}
	return cloudformation.NewStackDeleteCompleteWaiter(client).Wait(ctx, &cloudformation.DescribeStacksInput{StackName: name}, stackTimeout)
}
