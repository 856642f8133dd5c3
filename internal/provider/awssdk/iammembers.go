package awssdk

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

// An AWS::IAM::UserToGroupAddition is not a separate IAM entity, so its physical ID is built from
// the stack name and logical ID. Several such resources can add the same user to the same group.
func userToGroup() provider.Resource {
	join := func(ctx context.Context, r *provider.Request, users []string) error {
		return forEach(ctx, users, func(ctx context.Context, name string) error {
			_, err := iamClient(r.Session).AddUserToGroup(ctx, &iam.AddUserToGroupInput{GroupName: aws.String(text(r.Properties, "GroupName")), UserName: &name})
			return err
		})
	}
	leave := func(ctx context.Context, r *provider.Request, from string, users []string) error {
		return forEach(ctx, users, func(ctx context.Context, name string) error {
			_, err := iamClient(r.Session).RemoveUserFromGroup(ctx, &iam.RemoveUserFromGroupInput{GroupName: &from, UserName: &name})
			return ignoreIAMNotFound(err)
		})
	}
	return provider.Resource{
		Type:     "AWS::IAM::UserToGroupAddition",
		PutOn:    []string{"GroupName"},
		GoesWith: []string{"GroupName", "Users"},
		Strips:   []string{"Users"},
		// Add the users here instead of in Create. A run that resumes an interrupted create calls
		// Put again, but not Create.
		Satellites: []provider.Satellite{{
			Properties: []string{"GroupName", "Users"},
			Put: func(ctx context.Context, r *provider.Request) error {
				added, dropped, oldGroup := texts(r.Properties, "Users"), texts(r.Previous, "Users"), text(r.Previous, "GroupName")
				if oldGroup == text(r.Properties, "GroupName") {
					added, dropped = difference(added, dropped), difference(dropped, added)
				}
				if err := join(ctx, r, added); err != nil {
					return err
				}
				return leave(ctx, r, oldGroup, dropped)
			},
		}},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			return provider.Created{PhysicalID: r.Stack.Name + "-" + r.LogicalID}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			return leave(ctx, r, text(r.Properties, "GroupName"), texts(r.Properties, "Users"))
		},
		Gone:  iamGone,
		Known: knownID("Id"),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			group := text(r.Properties, "GroupName")
			var members []string
			for page, err := range paging.All(ctx, iam.NewGetGroupPaginator(iamClient(r.Session), &iam.GetGroupInput{GroupName: &group})) {
				if err != nil {
					return nil, err
				}
				for _, u := range page.Users {
					members = append(members, aws.ToString(u.UserName))
				}
			}
			own := texts(r.Properties, "Users")
			own = slices.DeleteFunc(own, func(name string) bool { return !slices.Contains(members, name) })
			return value.NewObject("GroupName", group, "Users", value.FromStrings(own)), nil
		},
	}
}

var (
	createAccessKeyInput = provider.Bind[iam.CreateAccessKeyInput]()
	keyStatusInput       = provider.Bind[iam.UpdateAccessKeyInput](provider.ID("AccessKeyId"), defaults("AWS::IAM::AccessKey"))
)

// An access key is identified by its ID. Its secret is returned only on creation and is never
// stored, so resources that use the secret must be created in the same run as the key. Increasing
// the Serial property creates a new key.
func accessKey() provider.Resource {
	return provider.Resource{
		Type:    "AWS::IAM::AccessKey",
		Inputs:  []provider.Input{createAccessKeyInput},
		Handled: []string{"Serial"},
		Satellites: []provider.Satellite{{
			Properties: []string{"Status"}, Input: keyStatusInput,
			Put: provider.Call(iamClient, (*iam.Client).UpdateAccessKey, keyStatusInput),
		}},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, iamOnce, (*iam.Client).CreateAccessKey, createAccessKeyInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{
				PhysicalID: aws.ToString(out.AccessKey.AccessKeyId), NoEcho: true,
				Attributes: value.NewObject("SecretAccessKey", aws.ToString(out.AccessKey.SecretAccessKey)),
			}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := iamClient(r.Session).DeleteAccessKey(ctx, &iam.DeleteAccessKeyInput{AccessKeyId: &r.PhysicalID, UserName: aws.String(text(r.Properties, "UserName"))})
			return err
		},
		Candidates: accessKeys,
		KnownBy:    []string{"UserName"},
		Gone:       iamGone,
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			pages := iam.NewListAccessKeysPaginator(iamClient(r.Session), &iam.ListAccessKeysInput{UserName: aws.String(text(r.Properties, "UserName"))})
			for page, err := range paging.All(ctx, pages) {
				if err != nil {
					return nil, err
				}
				for _, k := range page.AccessKeyMetadata {
					if aws.ToString(k.AccessKeyId) == r.PhysicalID {
						props := pickKeys(r.Properties, "Serial")
						props.Set("UserName", aws.ToString(k.UserName))
						props.Set("Status", string(k.Status))
						return props, nil
					}
				}
			}
			return nil, provider.ErrNotFound
		},
	}
}

var createOIDCInput = provider.Bind[iam.CreateOpenIDConnectProviderInput]()

// An OpenID Connect provider is identified by its ARN, which is derived from its URL.
func oidcProvider() provider.Resource {
	get := func(ctx context.Context, r *provider.Request, id string) (*iam.GetOpenIDConnectProviderOutput, error) {
		return iamClient(r.Session).GetOpenIDConnectProvider(ctx, &iam.GetOpenIDConnectProviderInput{OpenIDConnectProviderArn: &id})
	}
	return provider.Resource{
		Type:    "AWS::IAM::OIDCProvider",
		Inputs:  []provider.Input{createOIDCInput},
		Handled: []string{"ClientIdList", "ThumbprintList"},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				_, err := iamClient(r.Session).TagOpenIDConnectProvider(ctx, &iam.TagOpenIDConnectProviderInput{OpenIDConnectProviderArn: &r.PhysicalID, Tags: iamTags(tags)})
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := iamClient(r.Session).UntagOpenIDConnectProvider(ctx, &iam.UntagOpenIDConnectProviderInput{OpenIDConnectProviderArn: &r.PhysicalID, TagKeys: keys})
				return err
			},
		},
		Create: createBy(iamOnce, (*iam.Client).CreateOpenIDConnectProvider, createOIDCInput, func(o *iam.CreateOpenIDConnectProviderOutput) *string { return o.OpenIDConnectProviderArn }),
		Update: updateOIDC,
		Delete: provider.Call(iamClient, (*iam.Client).DeleteOpenIDConnectProvider, byID[iam.DeleteOpenIDConnectProviderInput]("OpenIDConnectProviderArn")),
		Gone:   iamGone,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("Arn", r.PhysicalID)
		},
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			id := globalARN(r, "iam", "oidc-provider/"+withoutScheme(text(r.Properties, "Url")))
			out, err := get(ctx, r, id)
			if err != nil {
				return nil, ignoreIAMNotFound(err)
			}
			return &provider.Holder{PhysicalID: id, Created: aws.ToTime(out.CreateDate), Tags: iamTagMap(out.Tags)}, nil
		}),
		LookupProves: true,
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := get(ctx, r, r.PhysicalID)
			if err != nil {
				return nil, err
			}
			props := value.NewObject("Url", text(r.Properties, "Url"), "ClientIdList", value.FromStrings(out.ClientIDList), "ThumbprintList", value.FromStrings(out.ThumbprintList))
			if withoutScheme(text(r.Properties, "Url")) != aws.ToString(out.Url) {
				props.Set("Url", "https://"+aws.ToString(out.Url)) // IAM returns the URL without its scheme
			}
			if tags := tagList(iamTagMap(out.Tags)); len(tags) > 0 {
				props.Set("Tags", tags)
			}
			return props, nil
		},
	}
}

func updateOIDC(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
	c := iamClient(r.Session)
	wanted, had := texts(d.New, "ClientIdList"), texts(d.Old, "ClientIdList")
	for _, id := range difference(wanted, had) {
		if _, err := c.AddClientIDToOpenIDConnectProvider(ctx, &iam.AddClientIDToOpenIDConnectProviderInput{OpenIDConnectProviderArn: &r.PhysicalID, ClientID: &id}); err != nil {
			return provider.Updated{}, err
		}
	}
	for _, id := range difference(had, wanted) {
		if _, err := c.RemoveClientIDFromOpenIDConnectProvider(ctx, &iam.RemoveClientIDFromOpenIDConnectProviderInput{OpenIDConnectProviderArn: &r.PhysicalID, ClientID: &id}); err != nil {
			return provider.Updated{}, err
		}
	}
	prints := texts(d.New, "ThumbprintList")
	switch {
	case !d.Changed("ThumbprintList"):
		return provider.Updated{}, nil
	case len(prints) == 0:
		// An empty list is valid only in the create call, where IAM retrieves the thumbprints
		// itself.
		return provider.Updated{Partial: "the thumbprints are unchanged: IAM rejects an empty ThumbprintList"}, nil
	}
	_, err := c.UpdateOpenIDConnectProviderThumbprint(ctx, &iam.UpdateOpenIDConnectProviderThumbprintInput{OpenIDConnectProviderArn: &r.PhysicalID, ThumbprintList: prints})
	return provider.Updated{}, err
}

func withoutScheme(url string) string { return strings.TrimPrefix(url, "https://") }

var createLinkedRoleInput = provider.Bind[iam.CreateServiceLinkedRoleInput]()

// A service-linked role is identified by its name, which its service chooses. Deletion is
// asynchronous, and fails while the service uses the role.
func serviceLinkedRole() provider.Resource {
	return provider.Resource{
		Type:    "AWS::IAM::ServiceLinkedRole",
		Inputs:  []provider.Input{createLinkedRoleInput},
		Handled: []string{"Description"},
		Create:  createBy(iamOnce, (*iam.Client).CreateServiceLinkedRole, createLinkedRoleInput, func(o *iam.CreateServiceLinkedRoleOutput) *string { return o.Role.RoleName }),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			_, err := iamClient(r.Session).UpdateRole(ctx, &iam.UpdateRoleInput{RoleName: &r.PhysicalID, Description: aws.String(text(r.Properties, "Description"))})
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			out, err := iamClient(r.Session).DeleteServiceLinkedRole(ctx, &iam.DeleteServiceLinkedRoleInput{RoleName: &r.PhysicalID})
			if err != nil {
				return err
			}
			return linkedRoleGone(out.DeletionTaskId).Wait(ctx, r)
		},
		Gone:  iamGone,
		Known: knownID("RoleName"),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := iamClient(r.Session).GetRole(ctx, &iam.GetRoleInput{RoleName: &r.PhysicalID})
			if err != nil {
				return nil, err
			}
			props := pickKeys(r.Properties, "AWSServiceName", "CustomSuffix")
			set(props, "Description", out.Role.Description)
			return props, nil
		},
	}
}

func linkedRoleGone(task *string) *provider.Waiter {
	return &provider.Waiter{
		What: "the service-linked role to be deleted", OK: []string{string(types.DeletionTaskStatusTypeSucceeded)}, Failed: []string{string(types.DeletionTaskStatusTypeFailed)},
		Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
			out, err := iamClient(r.Session).GetServiceLinkedRoleDeletionStatus(ctx, &iam.GetServiceLinkedRoleDeletionStatusInput{DeletionTaskId: task})
			if err != nil {
				return "", "", err
			}
			if out.Reason != nil {
				detail = aws.ToString(out.Reason.Reason)
			}
			return string(out.Status), detail, nil
		},
	}
}
