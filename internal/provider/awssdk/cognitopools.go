package awssdk

import (
	"context"
	"fmt"

	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"

	"github.com/org/cdkd-action/internal/provider"
)

// A user pool's child resources are identified by pool|name and have no tags.

var (
	createPoolGroupInput = provider.Bind[cognito.CreateGroupInput]()
	updatePoolGroupInput = provider.Bind[cognito.UpdateGroupInput](provider.Sparse("UserPoolId", "GroupName"), defaults("AWS::Cognito::UserPoolGroup"))
)

func userPoolGroup() provider.Resource {
	k := composite{"UserPoolId", "GroupName"}
	return childResource(k, provider.Resource{
		Type:    "AWS::Cognito::UserPoolGroup",
		Name:    "GroupName",
		Inputs:  []provider.Input{createPoolGroupInput},
		Updates: []provider.Input{updatePoolGroupInput},
		Create:  k.creator(provider.Call(cognitoOnce, (*cognito.Client).CreateGroup, createPoolGroupInput)),
		Update:  updatePoolGroup,
		Delete:  provider.Call(cognitoClient, (*cognito.Client).DeleteGroup, provider.Bind[cognito.DeleteGroupInput]()),
		Gone:    cognitoGone,
		Read:    readPoolGroup,
	})
}

var readPoolGroup = readBy(cognitoClient, (*cognito.Client).GetGroup, provider.Bind[cognito.GetGroupInput](),
	func(out *cognito.GetGroupOutput) any { return out.Group })

// updatePoolGroup updates a user pool group, and warns if the group keeps a Precedence or RoleArn
// that was removed from the template. UpdateGroup cannot clear them: 0 is the highest precedence,
// and an empty ARN is invalid.
func updatePoolGroup(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
	_, err := provider.Invoke(ctx, r, cognitoClient, (*cognito.Client).UpdateGroup, updatePoolGroupInput)
	if err != nil || r.Notice == nil || (!d.Removed("Precedence") && !d.Removed("RoleArn")) {
		return provider.Updated{}, err
	}
	live, err := readPoolGroup(ctx, r)
	for _, name := range []string{"Precedence", "RoleArn"} {
		if d.Removed(name) && live.Has(name) {
			r.Notice(fmt.Sprintf("%s is still %s: Cognito cannot remove it from a group. Set another value, or recreate the group", name, text(live, name)))
		}
	}
	return provider.Updated{}, err
}

var (
	createServerInput = provider.Bind[cognito.CreateResourceServerInput]()
	// An update replaces all scopes.
	updateServerInput = provider.Bind[cognito.UpdateResourceServerInput](defaults("AWS::Cognito::UserPoolResourceServer"))
)

func userPoolResourceServer() provider.Resource {
	k := composite{"UserPoolId", "Identifier"}
	return childResource(k, provider.Resource{
		Type:    "AWS::Cognito::UserPoolResourceServer",
		Inputs:  []provider.Input{createServerInput},
		Updates: []provider.Input{updateServerInput},
		Create:  k.creator(provider.Call(cognitoOnce, (*cognito.Client).CreateResourceServer, createServerInput)),
		Update:  updateBy(cognitoClient, (*cognito.Client).UpdateResourceServer, updateServerInput),
		Delete:  provider.Call(cognitoClient, (*cognito.Client).DeleteResourceServer, provider.Bind[cognito.DeleteResourceServerInput]()),
		Gone:    cognitoGone,
		Read: readBy(cognitoClient, (*cognito.Client).DescribeResourceServer, provider.Bind[cognito.DescribeResourceServerInput](),
			func(out *cognito.DescribeResourceServerOutput) any { return out.ResourceServer }),
	})
}

var (
	createPoolProviderInput = provider.Bind[cognito.CreateIdentityProviderInput]()
	updatePoolProviderInput = provider.Bind[cognito.UpdateIdentityProviderInput](provider.Sparse("UserPoolId", "ProviderName"), defaults("AWS::Cognito::UserPoolIdentityProvider"))
)

func userPoolIdentityProvider() provider.Resource {
	k := composite{"UserPoolId", "ProviderName"}
	return childResource(k, provider.Resource{
		Type:    "AWS::Cognito::UserPoolIdentityProvider",
		Inputs:  []provider.Input{createPoolProviderInput},
		Updates: []provider.Input{updatePoolProviderInput},
		Create:  k.creator(provider.Call(cognitoOnce, (*cognito.Client).CreateIdentityProvider, createPoolProviderInput)),
		Update:  updateBy(cognitoClient, (*cognito.Client).UpdateIdentityProvider, updatePoolProviderInput),
		Delete:  provider.Call(cognitoClient, (*cognito.Client).DeleteIdentityProvider, provider.Bind[cognito.DeleteIdentityProviderInput]()),
		Gone:    cognitoGone,
		Read: readBy(cognitoClient, (*cognito.Client).DescribeIdentityProvider, provider.Bind[cognito.DescribeIdentityProviderInput](),
			func(out *cognito.DescribeIdentityProviderOutput) any { return out.IdentityProvider }),
	})
}
