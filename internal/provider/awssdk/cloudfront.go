package awssdk

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront/types"
	"github.com/aws/smithy-go"
	"github.com/google/uuid"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

func cdnClient(s *provider.Session) *cloudfront.Client {
	return provider.Client(s, cloudfront.NewFromConfig)
}

func cdnOnce(s *provider.Session) *cloudfront.Client {
	return provider.OnceClient(s, cloudfront.NewFromConfig)
}

func cloudFrontResources() []provider.Resource {
	return []provider.Resource{distribution(), originAccessControl(), originAccessIdentity()}
}

const distributionGone = "NoSuchDistribution"

// staleETagCodes lists the error codes for an outdated ETag, which indicates a concurrent change.
var staleETagCodes = []string{"PreconditionFailed", "InvalidIfMatchVersion"}

var (
	createDistributionInput = provider.Bind[cloudfront.CreateDistributionWithTagsInput](
		distributionNames,
		provider.Rename{
			"DistributionConfig": "DistributionConfigWithTags.DistributionConfig",
			"Tags":               "DistributionConfigWithTags.Tags.Items",
		},
		provider.Finish(func(r *provider.Request, in *cloudfront.CreateDistributionWithTagsInput) error {
			if in.DistributionConfigWithTags == nil || in.DistributionConfigWithTags.DistributionConfig == nil {
				return errEmpty("DistributionConfig")
			}
			orElse(&in.DistributionConfigWithTags.Tags, types.Tags{Items: []types.Tag{}})
			config := in.DistributionConfigWithTags.DistributionConfig
			config.CallerReference = aws.String(callerReference(r))
			if config.ConnectionMode != types.ConnectionModeTenantOnly {
				orElse(&config.IsIPV6Enabled, true) // CloudFormation's default
			}
			completeDistribution(config)
			return nil
		}))

	updateDistributionInput = provider.Bind[cloudfront.UpdateDistributionInput](
		provider.ID("Id"), distributionNames,
		provider.Finish(func(r *provider.Request, in *cloudfront.UpdateDistributionInput) error {
			if in.DistributionConfig == nil {
				return errEmpty("DistributionConfig")
			}
			completeDistribution(in.DistributionConfig)
			return nil
		}))
)

// callerReference returns the idempotency token for a create. CloudFront never expires it.
func callerReference(r *provider.Request) string {
	if r.Token != "" {
		return r.Token
	}
	return uuid.NewString()
}

// A distribution is identified by its ID. Propagation takes minutes, and is awaited only in
// WaitFull mode.
func distribution() provider.Resource {
	return provider.Resource{
		Type:    "AWS::CloudFront::Distribution",
		Inputs:  []provider.Input{createDistributionInput},
		Updates: []provider.Input{updateDistributionInput},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				in := &cloudfront.TagResourceInput{Resource: distributionARN(r), Tags: &types.Tags{}}
				for _, k := range slices.Sorted(maps.Keys(tags)) {
					in.Tags.Items = append(in.Tags.Items, types.Tag{Key: aws.String(k), Value: aws.String(tags[k])})
				}
				_, err := cdnClient(r.Session).TagResource(ctx, in)
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := cdnClient(r.Session).UntagResource(ctx, &cloudfront.UntagResourceInput{
					Resource: distributionARN(r), TagKeys: &types.TagKeys{Items: keys},
				})
				return err
			},
		},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, cdnClient, (*cloudfront.Client).CreateDistributionWithTags, createDistributionInput)
			if provider.HasCode(err, "DistributionAlreadyExists") {
				return recoverDistribution(ctx, r, err)
			}
			if err != nil {
				return provider.Created{}, err
			}
			return createdDistribution(out.Distribution), nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			in, err := updateDistributionInput.Input(r)
			if err != nil {
				return provider.Updated{}, err
			}
			return provider.Updated{}, putDistribution(ctx, r, func(now *types.DistributionConfig) *types.DistributionConfig {
				copyLiveSettings(in.DistributionConfig, now)
				keepUndeclaredIPv6(r, in.DistributionConfig, now)
				return in.DistributionConfig
			})
		},
		Delete:     deleteDistribution,
		Strips:     []string{"DistributionConfig"},
		Candidates: distributions,
		Gone:       []string{distributionGone},
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("Id", r.PhysicalID)
		},
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			if r.Attributes.Has("DomainName") {
				return nil, nil // the attribute is already known
			}
			out, err := cdnClient(r.Session).GetDistribution(ctx, &cloudfront.GetDistributionInput{Id: &r.PhysicalID})
			if err != nil {
				return nil, err
			}
			return createdDistribution(out.Distribution).Attributes, nil
		},
		Wait:      distributionDeployed(provider.WaitFull, true),
		KeyLookup: distributionWithAlias,
	}
}

func distributionWithAlias(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	wanted := func(alias string) bool {
		return catalog.ShareDomain(alias, r.Properties.Object("DistributionConfig").Value("Aliases"))
	}
	pages := cloudfront.NewListDistributionsPaginator(cdnClient(r.Session), &cloudfront.ListDistributionsInput{})
	for page, err := range paging.All(ctx, pages) {
		if err != nil || page.DistributionList == nil {
			return nil, err
		}
		for _, d := range page.DistributionList.Items {
			if id := aws.ToString(d.Id); id != r.PhysicalID && d.Aliases != nil && slices.ContainsFunc(d.Aliases.Items, wanted) {
				return &provider.Holder{PhysicalID: id}, nil
			}
		}
	}
	return nil, nil
}

func distributionARN(r *provider.Request) *string {
	return aws.String(globalARN(r, "cloudfront", "distribution/"+r.PhysicalID))
}

func createdDistribution(d *types.Distribution) provider.Created {
	return provider.Created{PhysicalID: *d.Id, Attributes: value.NewObject("DomainName", aws.ToString(d.DomainName))}
}

// distributionDeployed returns a waiter for a distribution to propagate to all edge locations.
func distributionDeployed(from provider.WaitMode, warns bool) *provider.Waiter {
	return &provider.Waiter{
		From: from, What: "the distribution to be deployed", OK: []string{"Deployed"},
		First: 5 * time.Second, Cap: 20 * time.Second, Timeout: 20 * time.Minute, TimeoutWarns: warns,
		Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
			out, err := cdnClient(r.Session).GetDistribution(ctx, &cloudfront.GetDistributionInput{Id: &r.PhysicalID})
			if err != nil {
				return "", "", err
			}
			return aws.ToString(out.Distribution.Status), "", nil
		},
		Command: func(r *provider.Request) string {
			return "aws cloudfront wait distribution-deployed --id " + r.PhysicalID
		},
	}
}

var distributionID = regexp.MustCompile(`\b[A-Z0-9]{12,16}\b`)

// recoverDistribution handles DistributionAlreadyExists, whose message contains the ID of the
// existing distribution. If that distribution's caller reference equals the request's token, an
// earlier attempt of this create produced it, and it is returned as the result.
func recoverDistribution(ctx context.Context, r *provider.Request, refusal error) (provider.Created, error) {
	var id string
	if apiErr, ok := errors.AsType[smithy.APIError](refusal); ok {
		id = distributionID.FindString(apiErr.ErrorMessage())
	}
	if id == "" || r.Token == "" {
		return provider.Created{}, refusal
	}
	out, err := cdnClient(r.Session).GetDistribution(ctx, &cloudfront.GetDistributionInput{Id: &id})
	if err != nil {
		return provider.Created{}, errors.Join(refusal, err)
	}
	if config := out.Distribution.DistributionConfig; config == nil || aws.ToString(config.CallerReference) != r.Token {
		return provider.Created{}, fmt.Errorf("distribution %s already has these settings and was not created by this request; import it as %s: %w", id, r.LogicalID, refusal)
	}
	return createdDistribution(out.Distribution), nil
}

// putDistribution reads, modifies and writes the configuration, and retries after a concurrent
// change.
func putDistribution(ctx context.Context, r *provider.Request, change func(now *types.DistributionConfig) *types.DistributionConfig) error {
	const attempts = 3
	c := cdnClient(r.Session)
	for attempt := 1; ; attempt++ {
		now, err := c.GetDistributionConfig(ctx, &cloudfront.GetDistributionConfigInput{Id: &r.PhysicalID})
		if err != nil {
			return err
		}
		config := change(now.DistributionConfig)
		if config == nil {
			return nil
		}
		_, err = c.UpdateDistribution(ctx, &cloudfront.UpdateDistributionInput{Id: &r.PhysicalID, IfMatch: now.ETag, DistributionConfig: config})
		if !provider.HasCode(err, staleETagCodes...) || attempt == attempts {
			return err
		}
	}
}

// deleteDistribution disables the distribution and waits for that to propagate, as CloudFront
// requires, then deletes it.
func deleteDistribution(ctx context.Context, r *provider.Request) error {
	err := putDistribution(ctx, r, func(now *types.DistributionConfig) *types.DistributionConfig {
		if !aws.ToBool(now.Enabled) {
			return nil
		}
		now.Enabled = aws.Bool(false)
		return now
	})
	if err != nil {
		return err
	}
	disabled := distributionDeployed(provider.WaitNone, false)
	disabled.Timeout = timeLeft(ctx)
	if err := disabled.Wait(ctx, r); err != nil {
		return err
	}
	c := cdnClient(r.Session)
	stale := func(err error) bool { return provider.HasCode(err, staleETagCodes...) }
	// Retry on a stale ETag, because a read can still return the ETag from before the last update.
	return retry.UntilVisible(ctx, stale, func(ctx context.Context) error {
		now, err := c.GetDistributionConfig(ctx, &cloudfront.GetDistributionConfigInput{Id: &r.PhysicalID})
		if err != nil {
			return err
		}
		_, err = c.DeleteDistribution(ctx, &cloudfront.DeleteDistributionInput{Id: &r.PhysicalID, IfMatch: now.ETag})
		return err
	})
}
