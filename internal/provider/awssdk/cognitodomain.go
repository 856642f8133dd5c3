package awssdk

import (
	"context"
	"errors"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"
	"github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

var (
	createDomainInput = provider.Bind[cognito.CreateUserPoolDomainInput]()
	updateDomainInput = provider.Bind[cognito.UpdateUserPoolDomainInput]()
)

// A user pool domain is identified by pool|domain. Its name is unique within the region.
func userPoolDomain() provider.Resource {
	describe := func(ctx context.Context, r *provider.Request) (*types.DomainDescriptionType, error) {
		out, err := cognitoClient(r.Session).DescribeUserPoolDomain(ctx, &cognito.DescribeUserPoolDomainInput{Domain: aws.String(text(r.Properties, "Domain"))})
		if err != nil {
			return nil, err
		}
		if d := out.DomainDescription; d != nil && aws.ToString(d.UserPoolId) == text(r.Properties, "UserPoolId") {
			return d, nil
		}
		return nil, provider.ErrNotFound
	}
	return provider.Resource{
		Type:    "AWS::Cognito::UserPoolDomain",
		Adopt:   adoptComposite(func(r *provider.Request) string { return text(r.Properties, "UserPoolId") + "|" + r.PhysicalID }),
		Inputs:  []provider.Input{createDomainInput},
		Updates: []provider.Input{updateDomainInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, cognitoOnce, (*cognito.Client).CreateUserPoolDomain, createDomainInput)
			if err != nil {
				return provider.Created{}, err
			}
			known := value.NewObject()
			set(known, "CloudFrontDistribution", out.CloudFrontDomain)
			return provider.Created{PhysicalID: text(r.Properties, "UserPoolId") + "|" + text(r.Properties, "Domain"), Attributes: known}, nil
		},
		Update: updateBy(cognitoClient, (*cognito.Client).UpdateUserPoolDomain, updateDomainInput),
		Delete: func(ctx context.Context, r *provider.Request) error {
			pool, domain, _ := strings.Cut(r.PhysicalID, "|")
			_, err := cognitoClient(r.Session).DeleteUserPoolDomain(ctx, &cognito.DeleteUserPoolDomainInput{UserPoolId: &pool, Domain: &domain})
			if provider.HasCode(err, "InvalidParameterException") && strings.Contains(err.Error(), "No such domain") {
				return provider.ErrNotFound
			}
			return err
		},
		// Wait for the domain to be deleted, because its user pool cannot be deleted until then.
		DeleteWait: &provider.Waiter{From: provider.WaitNone, What: "the domain to be deleted", Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
			d, err := describe(ctx, composite{"UserPoolId", "Domain"}.withKeyProperties(r))
			if err != nil {
				return "", "", err
			}
			return string(d.Status), "", nil
		}},
		Gone: cognitoGone,
		// Domain names are shared by the whole region, so accept the domain only if it belongs to
		// this pool.
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			if _, err := describe(ctx, r); errors.Is(err, provider.ErrNotFound) {
				return "", nil
			} else if err != nil {
				return "", ignoreNotFound(err, cognitoGone)
			}
			return text(r.Properties, "UserPoolId") + "|" + text(r.Properties, "Domain"), nil
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			d, err := describe(ctx, r)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			return provider.Unbind(d, shape), nil
		},
		KeyLookup: userPoolDomainNamed,
	}
}

func userPoolDomainNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	out, err := cognitoClient(r.Session).DescribeUserPoolDomain(ctx, &cognito.DescribeUserPoolDomainInput{Domain: &r.Name})
	if err != nil || out.DomainDescription == nil || aws.ToString(out.DomainDescription.UserPoolId) == "" || out.DomainDescription.Status == types.DomainStatusTypeDeleting {
		return nil, err
	}
	return &provider.Holder{PhysicalID: *out.DomainDescription.UserPoolId + "|" + r.Name}, nil
}
