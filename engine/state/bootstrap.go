package state

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/internal/retry"
)

// bucketWait is how long to wait for a new bucket to become visible.
const bucketWait = 2 * time.Minute

// BootstrapOptions configures Bootstrap.
type BootstrapOptions struct {
	Bucket    string // if "", the account's default state bucket is used
	AccountID string // the bucket's required owner
	// Force adds the missing settings to an existing bucket. It removes none.
	Force bool
	// Assets selects the settings of an asset bucket, which has no versioning: assets are never
	// overwritten, and deleting them with the gc command must free their space.
	Assets bool
}

// Bootstrapped is the result of Bootstrap.
type Bootstrapped struct {
	Bucket, Region string
	Created        bool
	Configured     bool // the bucket settings were applied
	// Notice is a message for the user, or "".
	Notice string
}

// A ForeignBucketError means that a bucket belongs to another account, or that access to it is
// denied. Bucket names are global.
type ForeignBucketError struct {
	Bucket, AccountID string
	Err               error
}

func (e *ForeignBucketError) Error() string {
	return fmt.Sprintf("bucket %s is inaccessible or not owned by account %s: %v", e.Bucket, e.AccountID, e.Err)
}

func (e *ForeignBucketError) Unwrap() error { return e.Err }

// Remedy returns advice for the user.
func (e *ForeignBucketError) Remedy() string {
	return "choose another name with state-bucket; if this account owns the bucket, allow s3:ListBucket on it"
}

// An UnconfiguredError means that the bucket exists but applying a setting failed. The remaining
// settings were not applied.
type UnconfiguredError struct {
	Bucket string
	Err    error
}

func (e *UnconfiguredError) Error() string {
	return fmt.Sprintf("the bucket exists, but its configuration (versioning, bucket policy) is incomplete: %v", e.Err)
}

func (e *UnconfiguredError) Unwrap() error { return e.Err }

// Remedy returns advice for the user.
func (e *UnconfiguredError) Remedy() string {
	if status(e.Err) == http.StatusForbidden {
		return "allow the action and run `cdkd-action bootstrap --force`; if your organization denies it, configure the bucket with your own tools and rerun bootstrap without --force"
	}
	return "run `cdkd-action bootstrap --force` to configure the existing bucket"
}

// Bootstrap creates the state bucket in the region of cfg, or verifies that it exists and belongs
// to the account. A new bucket has versioning, encryption and a policy that denies other accounts.
// An existing bucket is changed only with opt.Force.
func Bootstrap(ctx context.Context, cfg aws.Config, opt BootstrapOptions) (Bootstrapped, error) {
	b := Bootstrapped{Bucket: opt.Bucket, Region: cfg.Region}
	if b.Bucket == "" {
		b.Bucket = DefaultBucket(opt.AccountID)
	}
	if b.Region == "" {
		b.Region = "us-east-1"
	}
	if opt.AccountID == "" {
		return b, errors.New("bootstrap: an account ID is required to verify the bucket owner")
	}
	if err := b.make(ctx, cfg, opt); err != nil {
		what := "state"
		if opt.Assets {
			what = "asset"
		}
		return b, fmt.Errorf("bootstrap %s bucket %s in %s: %w", what, b.Bucket, b.Region, err)
	}
	return b, nil
}

func (b *Bootstrapped) make(ctx context.Context, cfg aws.Config, opt BootstrapOptions) error {
	client := newClient(cfg, b.Region, opt.AccountID)
	_, err := client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &b.Bucket})
	if elsewhere := bucketRegion(err); elsewhere != "" && elsewhere != b.Region {
		if opt.Assets {
			return fmt.Errorf("the bucket is in %s, but assets must be stored in the stack's region; set asset-bucket to another name", elsewhere)
		}
		b.Region = elsewhere
		client = newClient(cfg, b.Region, opt.AccountID)
		_, err = client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &b.Bucket})
	}
	switch status(err) {
	case http.StatusNotFound:
		if err := b.create(ctx, cfg, opt.AccountID); err != nil {
			return err
		}
	case http.StatusForbidden:
		return &ForeignBucketError{b.Bucket, opt.AccountID, err}
	default:
		if err != nil {
			return err
		}
		if !opt.Force {
			return b.noteMissingSettings(ctx, client, opt.Assets)
		}
	}
	// S3 may still return 404 for a new bucket after a HeadBucket has succeeded, so retry that
	// error.
	err = retry.UntilVisible(retry.WithDefaultTask(ctx, retry.Task{Name: b.Bucket}),
		func(err error) bool { return b.Created && status(err) == http.StatusNotFound },
		func(ctx context.Context) error { return b.configure(ctx, client, opt) })
	if err != nil {
		return &UnconfiguredError{b.Bucket, err}
	}
	b.Configured = true
	return nil
}

func (b *Bootstrapped) create(ctx context.Context, cfg aws.Config, account string) error {
	// Send no expected-owner header, because the bucket does not exist yet.
	client := newClient(cfg, b.Region, "")
	in := &s3.CreateBucketInput{Bucket: &b.Bucket}
	if b.Region != "us-east-1" {
		in.CreateBucketConfiguration = &types.CreateBucketConfiguration{LocationConstraint: types.BucketLocationConstraint(b.Region)}
	}
	_, err := client.CreateBucket(ctx, in)
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		switch api.ErrorCode() {
		case "BucketAlreadyExists":
			return &ForeignBucketError{b.Bucket, account, err}
		case "BucketAlreadyOwnedByYou": // created by a request whose response was lost, or by a concurrent run
			err = nil
		}
	}
	if err != nil {
		return fmt.Errorf("create: %w", err)
	}
	b.Created = true
	if err := s3.NewBucketExistsWaiter(client).Wait(ctx, &s3.HeadBucketInput{Bucket: &b.Bucket}, bucketWait); err != nil {
		return fmt.Errorf("wait for the new bucket: %w", err)
	}
	return nil
}

// noteMissingSettings sets Notice to the settings that an existing bucket is missing.
func (b *Bootstrapped) noteMissingSettings(ctx context.Context, client *s3.Client, assets bool) error {
	check, subject := missingSettings, ""
	if assets {
		check, subject = missingPolicy, "asset bucket "+b.Bucket+": "
	}
	lacks, err := check(ctx, client, b.Bucket)
	var texts []string
	for _, l := range lacks {
		next := "; this requires " + l.Permission
		if l.Permission == "" {
			next = "; run bootstrap --force " + l.forcePurpose
		}
		texts = append(texts, subject+l.Text+next)
	}
	b.Notice = strings.Join(texts, "; ")
	return err
}

// A Lack is a bootstrap setting that a bucket is missing, or that could not be checked.
type Lack struct {
	Text       string
	Permission string // the permission that the check needs; "" if the check ran
	// forcePurpose completes the advice "run bootstrap --force", for example with "to enable versioning".
	forcePurpose string
}

// Lacks returns the bootstrap settings that the bucket is missing or that could not be checked.
func (s *Store) Lacks(ctx context.Context) ([]Lack, error) {
	lacks, err := missingSettings(ctx, s.client, s.bucket)
	if err != nil {
		return nil, fmt.Errorf("state bucket %s: %w", s.bucket, err)
	}
	return lacks, nil
}

// missingSettings returns the bootstrap settings that a state bucket lacks. It does not check
// encryption, because S3 encrypts every bucket.
func missingSettings(ctx context.Context, client *s3.Client, bucket string) (lacks []Lack, err error) {
	out, err := client.GetBucketVersioning(ctx, &s3.GetBucketVersioningInput{Bucket: &bucket})
	switch {
	case status(err) == http.StatusForbidden:
		lacks = append(lacks, Lack{Text: "could not check bucket versioning", Permission: "s3:GetBucketVersioning"})
	case err != nil:
		return nil, fmt.Errorf("check bucket versioning: %w", err)
	case out.Status != types.BucketVersioningStatusEnabled:
		lacks = append(lacks, Lack{Text: "bucket versioning is disabled, so overwritten or deleted state cannot be restored", forcePurpose: "to enable versioning"})
	}
	policy, err := missingPolicy(ctx, client, bucket)
	return append(lacks, policy...), err
}

func missingPolicy(ctx context.Context, client *s3.Client, bucket string) (lacks []Lack, err error) {
	_, err = client.GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: &bucket})
	switch api, _ := errors.AsType[smithy.APIError](err); {
	case status(err) == http.StatusForbidden:
		lacks = append(lacks, Lack{Text: "could not check the bucket policy", Permission: "s3:GetBucketPolicy"})
	case api != nil && api.ErrorCode() == "NoSuchBucketPolicy":
		lacks = append(lacks, Lack{Text: "the bucket has no policy that denies other accounts", forcePurpose: "to add it"})
	case err != nil:
		return nil, fmt.Errorf("check the bucket policy: %w", err)
	}
	return lacks, nil
}

// configure sets only what differs from S3's defaults. S3 encrypts every new bucket and
// blocks public access to it, and many organizations deny changes to those settings.
func (b *Bootstrapped) configure(ctx context.Context, client *s3.Client, opt BootstrapOptions) error {
	if !opt.Assets {
		_, err := client.PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{
			Bucket:                  &b.Bucket,
			VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled},
		})
		if err != nil {
			return fmt.Errorf("enable versioning: %w", err)
		}
	}
	if err := b.denyOtherAccounts(ctx, client, opt.AccountID); err != nil {
		return fmt.Errorf("deny access to other accounts: %w", err)
	}
	if opt.Assets && !b.Created {
		return b.blockPublicAccess(ctx, client)
	}
	return nil
}

// blockPublicAccess turns on Block Public Access for an existing bucket, which may be older than
// S3's default of doing so.
func (b *Bootstrapped) blockPublicAccess(ctx context.Context, client *s3.Client) error {
	if out, err := client.GetPublicAccessBlock(ctx, &s3.GetPublicAccessBlockInput{Bucket: &b.Bucket}); err == nil {
		if c := out.PublicAccessBlockConfiguration; c != nil &&
			aws.ToBool(c.BlockPublicAcls) && aws.ToBool(c.BlockPublicPolicy) && aws.ToBool(c.IgnorePublicAcls) && aws.ToBool(c.RestrictPublicBuckets) {
			return nil
		}
	}
	_, err := client.PutPublicAccessBlock(ctx, &s3.PutPublicAccessBlockInput{
		Bucket: &b.Bucket,
		PublicAccessBlockConfiguration: &types.PublicAccessBlockConfiguration{
			BlockPublicAcls: aws.Bool(true), BlockPublicPolicy: aws.Bool(true), IgnorePublicAcls: aws.Bool(true), RestrictPublicBuckets: aws.Bool(true),
		},
	})
	if err != nil {
		return fmt.Errorf("block public access: %w", err)
	}
	return nil
}
