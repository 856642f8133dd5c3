package awssdk

import (
	"cmp"
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/ecr/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

func ecrClient(s *provider.Session) *ecr.Client { return provider.Client(s, ecr.NewFromConfig) }

func ecrOnce(s *provider.Session) *ecr.Client { return provider.OnceClient(s, ecr.NewFromConfig) }

func ecrResources() []provider.Resource { return []provider.Resource{repository()} }

var repositoryGone = []string{"RepositoryNotFoundException"}

// autoDeleteImages is the CDK's tag for a repository whose images are deleted with it.
const autoDeleteImages = "aws-cdk:auto-delete-images"

// exclusionFilters maps the filter properties to their shorter API names.
var exclusionFilters = provider.Rename{
	"ImageTagMutabilityExclusionFilters.ImageTagMutabilityExclusionFilterType":  "FilterType",
	"ImageTagMutabilityExclusionFilters.ImageTagMutabilityExclusionFilterValue": "Filter",
}

var (
	createRepositoryInput = provider.Bind[ecr.CreateRepositoryInput](exclusionFilters)
	mutabilityInput       = provider.Bind[ecr.PutImageTagMutabilityInput](
		provider.ID("RepositoryName"), provider.Only("ImageTagMutability", "ImageTagMutabilityExclusionFilters"), exclusionFilters,
		provider.Finish(func(r *provider.Request, in *ecr.PutImageTagMutabilityInput) error {
			in.ImageTagMutability = cmp.Or(in.ImageTagMutability, types.ImageTagMutabilityMutable)
			return nil
		}))
	scanningInput = provider.Bind[ecr.PutImageScanningConfigurationInput](
		provider.ID("RepositoryName"), provider.Only("ImageScanningConfiguration"),
		defaults("AWS::ECR::Repository"))
	lifecycleInput = provider.Bind[ecr.PutLifecyclePolicyInput](
		provider.ID("RepositoryName"), provider.Only("LifecyclePolicy"), provider.Rename{"LifecyclePolicy": "."})
	repositoryPolicyInput = provider.Bind[ecr.SetRepositoryPolicyInput](
		provider.ID("RepositoryName"), provider.Only("RepositoryPolicyText"), provider.Rename{"RepositoryPolicyText": "PolicyText"})
)

// A repository is identified by its name. EmptyOnDelete affects only the delete call.
func repository() provider.Resource {
	repositoryARN := func(r *provider.Request) string { return arn(r, "ecr", "repository/"+r.PhysicalID) }
	describe := func(ctx context.Context, r *provider.Request, name string) (*types.Repository, error) {
		out, err := ecrClient(r.Session).DescribeRepositories(ctx, &ecr.DescribeRepositoriesInput{RepositoryNames: []string{name}})
		if err != nil {
			return singleResult[types.Repository](nil, err, repositoryGone)
		}
		return singleResult(out.Repositories, nil, repositoryGone)
	}
	tagsOf := func(ctx context.Context, r *provider.Request, arn *string) (map[string]string, error) {
		out, err := ecrClient(r.Session).ListTagsForResource(ctx, &ecr.ListTagsForResourceInput{ResourceArn: arn})
		if err != nil {
			return nil, err
		}
		return tagMap(out.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value }), nil
	}
	return provider.Resource{
		Type:    "AWS::ECR::Repository",
		Name:    "RepositoryName",
		Inputs:  []provider.Input{createRepositoryInput},
		Updates: []provider.Input{mutabilityInput, scanningInput},
		Handled: []string{"EmptyOnDelete"},
		Satellites: []provider.Satellite{
			{
				Properties: []string{"LifecyclePolicy"}, Input: lifecycleInput,
				Put: provider.Call(ecrClient, (*ecr.Client).PutLifecyclePolicy, lifecycleInput),
				Reset: func(ctx context.Context, r *provider.Request) error {
					_, err := ecrClient(r.Session).DeleteLifecyclePolicy(ctx, &ecr.DeleteLifecyclePolicyInput{RepositoryName: &r.PhysicalID})
					return ignoreNotFound(err, []string{"LifecyclePolicyNotFoundException"})
				},
			},
			{
				Properties: []string{"RepositoryPolicyText"}, Input: repositoryPolicyInput,
				Put: provider.Call(ecrClient, (*ecr.Client).SetRepositoryPolicy, repositoryPolicyInput),
				Reset: func(ctx context.Context, r *provider.Request) error {
					_, err := ecrClient(r.Session).DeleteRepositoryPolicy(ctx, &ecr.DeleteRepositoryPolicyInput{RepositoryName: &r.PhysicalID})
					return ignoreNotFound(err, []string{"RepositoryPolicyNotFoundException"})
				},
			},
		},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				_, err := ecrClient(r.Session).TagResource(ctx, &ecr.TagResourceInput{
					ResourceArn: aws.String(repositoryARN(r)), Tags: tagSlice(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} }),
				})
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := ecrClient(r.Session).UntagResource(ctx, &ecr.UntagResourceInput{ResourceArn: aws.String(repositoryARN(r)), TagKeys: keys})
				return err
			},
		},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, ecrOnce, (*ecr.Client).CreateRepository, createRepositoryInput)
			if err != nil {
				return provider.Created{}, err
			}
			known := value.NewObject()
			set(known, "RepositoryUri", out.Repository.RepositoryUri)
			return provider.Created{PhysicalID: *out.Repository.RepositoryName, Attributes: known}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			// One call sets both ImageTagMutability and its exclusion filters. Dropping
			// ImageTagMutability from the template may leave it unchanged in AWS. If the filters
			// were dropped with it, skip the call, so that the repository keeps both.
			if d.Changed("ImageTagMutability") || (mutabilityInput.Changed(d) && slices.ContainsFunc(d.New.Keys(), mutabilityInput.Takes)) {
				if _, err := provider.Invoke(ctx, r, ecrClient, (*ecr.Client).PutImageTagMutability, mutabilityInput); err != nil {
					return provider.Updated{}, err
				}
			}
			if scanningInput.Changed(d) {
				_, err := provider.Invoke(ctx, r, ecrClient, (*ecr.Client).PutImageScanningConfiguration, scanningInput)
				return provider.Updated{}, err
			}
			return provider.Updated{}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			in := &ecr.DeleteRepositoryInput{RepositoryName: &r.PhysicalID, Force: isTrue(r.Properties, "EmptyOnDelete")}
			_, err := ecrClient(r.Session).DeleteRepository(ctx, in)
			if !provider.HasCode(err, "RepositoryNotEmptyException") || provider.TagMap(r.Properties.Value("Tags"))[autoDeleteImages] != "true" {
				return err
			}
			// As with a bucket, removing the tag in AWS keeps the images.
			if live, readErr := tagsOf(ctx, r, aws.String(repositoryARN(r))); live[autoDeleteImages] != "true" {
				return cmp.Or(readErr, err)
			}
			in.Force = true
			_, err = ecrClient(r.Session).DeleteRepository(ctx, in)
			return err
		},
		Gone: repositoryGone,
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			found, err := describe(ctx, r, text(r.Properties, "RepositoryName"))
			if err == provider.ErrNotFound {
				return nil, nil
			} else if err != nil {
				return nil, err
			}
			tags, err := tagsOf(ctx, r, found.RepositoryArn)
			return &provider.Holder{PhysicalID: *found.RepositoryName, Created: aws.ToTime(found.CreatedAt), Tags: tags}, err
		}),
		LookupProves: true,
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			found, err := describe(ctx, r, r.PhysicalID)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			props := provider.Unbind(found, shape, exclusionFilters)
			c := ecrClient(r.Session)
			lifecycle, err := c.GetLifecyclePolicy(ctx, &ecr.GetLifecyclePolicyInput{RepositoryName: &r.PhysicalID})
			if err == nil {
				props.Set("LifecyclePolicy", value.NewObject("LifecyclePolicyText", aws.ToString(lifecycle.LifecyclePolicyText)))
			} else if !provider.HasCode(err, "LifecyclePolicyNotFoundException") {
				return nil, err
			}
			policy, err := c.GetRepositoryPolicy(ctx, &ecr.GetRepositoryPolicyInput{RepositoryName: &r.PhysicalID})
			if err == nil {
				props.Set("RepositoryPolicyText", parsed(aws.ToString(policy.PolicyText)))
			} else if !provider.HasCode(err, "RepositoryPolicyNotFoundException") {
				return nil, err
			}
			tags, err := tagsOf(ctx, r, found.RepositoryArn)
			if tags := tagList(tags); len(tags) > 0 {
				props.Set("Tags", tags)
			}
			return props, err
		},
		Known: func(r *provider.Request) *value.Object {
			name := r.PhysicalID
			if name == "" {
				name = r.Name
			}
			return value.NewObject("Arn", arn(r, "ecr", "repository/"+name))
		},
	}
}
