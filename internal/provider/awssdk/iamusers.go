package awssdk

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

var (
	createUserInput  = provider.Bind[iam.CreateUserInput]()
	createGroupInput = provider.Bind[iam.CreateGroupInput](provider.Only("GroupName", "Path"))
)

// A user is identified by its name.
func user() provider.Resource {
	return provider.Resource{
		Type:   "AWS::IAM::User",
		Name:   "UserName",
		Inputs: []provider.Input{createUserInput},
		Satellites: []provider.Satellite{
			users.inlinePolicies(), users.managedPolicies(),
			{Properties: []string{"Groups"}, Put: putMemberships},
			{Properties: []string{"LoginProfile"}, Put: putLoginProfile, Reset: func(ctx context.Context, r *provider.Request) error {
				_, err := iamClient(r.Session).DeleteLoginProfile(ctx, &iam.DeleteLoginProfileInput{UserName: &r.PhysicalID})
				return ignoreIAMNotFound(err)
			}},
		},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				_, err := iamClient(r.Session).TagUser(ctx, &iam.TagUserInput{UserName: &r.PhysicalID, Tags: iamTags(tags)})
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := iamClient(r.Session).UntagUser(ctx, &iam.UntagUserInput{UserName: &r.PhysicalID, TagKeys: keys})
				return err
			},
		},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, iamOnce, (*iam.Client).CreateUser, createUserInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *out.User.UserName, Attributes: value.NewObject("Arn", aws.ToString(out.User.Arn))}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			if d.Changed("Path") {
				path := iamPath(r)
				_, err := iamClient(r.Session).UpdateUser(ctx, &iam.UpdateUserInput{UserName: &r.PhysicalID, NewPath: &path})
				if err != nil {
					return provider.Updated{}, err
				}
			}
			return provider.Updated{}, users.boundary(ctx, r, d)
		},
		Delete:   deleteUser,
		GoesWith: []string{"ManagedPolicyArns", "Groups"}, Outlives: true,
		Strips: []string{"Policies", "ManagedPolicyArns", "Groups"},
		Gone:   iamGone,
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			out, err := iamClient(r.Session).GetUser(ctx, &iam.GetUserInput{UserName: aws.String(text(r.Properties, "UserName"))})
			if err != nil {
				return nil, ignoreIAMNotFound(err)
			}
			return &provider.Holder{PhysicalID: *out.User.UserName, Created: aws.ToTime(out.User.CreateDate), Tags: iamTagMap(out.User.Tags)}, nil
		}),
		LookupProves: true,
		Known:        knownARN("user"),
		Read:         readUser,
	}
}

func readUser(ctx context.Context, r *provider.Request) (*value.Object, error) {
	c := iamClient(r.Session)
	out, err := c.GetUser(ctx, &iam.GetUserInput{UserName: &r.PhysicalID})
	if err != nil {
		return nil, err
	}
	reportARN(r, out.User.Arn)
	props := value.NewObject("UserName", aws.ToString(out.User.UserName), "Path", aws.ToString(out.User.Path))
	if b := out.User.PermissionsBoundary; b != nil {
		props.Set("PermissionsBoundary", aws.ToString(b.PermissionsBoundaryArn))
	}
	if l := tagList(iamTagMap(out.User.Tags)); len(l) > 0 {
		props.Set("Tags", l)
	}
	member, err := c.ListGroupsForUser(ctx, &iam.ListGroupsForUserInput{UserName: &r.PhysicalID}) // no pagination: a user has at most ten groups
	if err != nil {
		return nil, err
	}
	for _, g := range member.Groups {
		props.Set("Groups", append(props.List("Groups"), aws.ToString(g.GroupName)))
	}
	return props, users.readPolicies(ctx, r, props)
}

func putMemberships(ctx context.Context, r *provider.Request) error {
	c := iamClient(r.Session)
	want, had := texts(r.Properties, "Groups"), texts(r.Previous, "Groups")
	return swapWithinQuota(ctx, difference(want, had), difference(had, want), func(ctx context.Context, name string) error {
		_, err := c.AddUserToGroup(ctx, &iam.AddUserToGroupInput{GroupName: &name, UserName: &r.PhysicalID})
		return err
	}, func(ctx context.Context, name string) error {
		_, err := c.RemoveUserFromGroup(ctx, &iam.RemoveUserFromGroupInput{GroupName: &name, UserName: &r.PhysicalID})
		return ignoreIAMNotFound(err)
	})
}

func putLoginProfile(ctx context.Context, r *provider.Request) error {
	c := iamClient(r.Session)
	profile := r.Properties.Object("LoginProfile")
	password := text(profile, "Password")
	if password == "" {
		return errors.New("LoginProfile.Password is missing")
	}
	reset := text(profile, "PasswordResetRequired") == "true"
	if !r.Previous.Has("LoginProfile") || r.Unsure {
		_, err := c.CreateLoginProfile(ctx, &iam.CreateLoginProfileInput{
			UserName: &r.PhysicalID, Password: &password, PasswordResetRequired: reset,
		})
		if sure := !r.Unsure && r.Previous != nil; sure || !provider.HasCode(err, "EntityAlreadyExists") {
			return err
		}
	}
	in := &iam.UpdateLoginProfileInput{UserName: &r.PhysicalID, PasswordResetRequired: &reset}
	// Send the password only if the template changed it, because the user may have chosen a new one
	// since.
	if password != text(r.Previous.Object("LoginProfile"), "Password") {
		in.Password = &password
	}
	_, err := c.UpdateLoginProfile(ctx, in)
	return err
}

func deleteUser(ctx context.Context, r *provider.Request) error {
	c := iamClient(r.Session)
	if err := users.removeAllPolicies(ctx, r); err != nil {
		return err
	}
	member, err := c.ListGroupsForUser(ctx, &iam.ListGroupsForUserInput{UserName: &r.PhysicalID})
	if err != nil {
		return err
	}
	for _, g := range member.Groups {
		_, err := c.RemoveUserFromGroup(ctx, &iam.RemoveUserFromGroupInput{GroupName: g.GroupName, UserName: &r.PhysicalID})
		if ignoreIAMNotFound(err) != nil {
			return err
		}
	}
	if _, err := c.DeleteLoginProfile(ctx, &iam.DeleteLoginProfileInput{UserName: &r.PhysicalID}); ignoreIAMNotFound(err) != nil {
		return err
	}
	keys, err := c.ListAccessKeys(ctx, &iam.ListAccessKeysInput{UserName: &r.PhysicalID})
	if err != nil {
		return err
	}
	for _, k := range keys.AccessKeyMetadata {
		_, err := c.DeleteAccessKey(ctx, &iam.DeleteAccessKeyInput{UserName: &r.PhysicalID, AccessKeyId: k.AccessKeyId})
		if ignoreIAMNotFound(err) != nil {
			return err
		}
	}
	_, err = c.DeleteUser(ctx, &iam.DeleteUserInput{UserName: &r.PhysicalID})
	return err
}

// A group is identified by its name.
func group() provider.Resource {
	return provider.Resource{
		Type:       "AWS::IAM::Group",
		Name:       "GroupName",
		Inputs:     []provider.Input{createGroupInput},
		Satellites: []provider.Satellite{groups.inlinePolicies(), groups.managedPolicies()},
		GoesWith:   []string{"ManagedPolicyArns"}, Outlives: true,
		Strips: []string{"Policies", "ManagedPolicyArns"},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, iamOnce, (*iam.Client).CreateGroup, createGroupInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *out.Group.GroupName, Attributes: value.NewObject("Arn", aws.ToString(out.Group.Arn))}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			path := iamPath(r)
			_, err := iamClient(r.Session).UpdateGroup(ctx, &iam.UpdateGroupInput{GroupName: &r.PhysicalID, NewPath: &path})
			return provider.Updated{}, err
		},
		Delete:     deleteGroup,
		Candidates: iamGroups,
		Gone:       iamGone,
		Known:      knownARN("group"),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := iamClient(r.Session).GetGroup(ctx, &iam.GetGroupInput{GroupName: &r.PhysicalID})
			if err != nil {
				return nil, err
			}
			reportARN(r, out.Group.Arn)
			props := value.NewObject("GroupName", aws.ToString(out.Group.GroupName), "Path", aws.ToString(out.Group.Path))
			return props, groups.readPolicies(ctx, r, props)
		},
		KeyLookup: groupNamed,
	}
}

// deleteGroup removes a group's policies even if others' members keep the group, because the app has revoked that
// access. A group that is to be recreated must keep them.
func deleteGroup(ctx context.Context, r *provider.Request) error {
	refuse := func(ctx context.Context, r *provider.Request) error {
		err := refuseOthersMembers(ctx, r, "users", othersUsers)
		if refusal, ok := errors.AsType[*provider.ForceError](err); ok && !r.Recreates {
			refusal.Stripped = "its policies, so those users have lost the access that it granted"
		}
		return err
	}
	steps := []func(context.Context, *provider.Request) error{groups.removeAllPolicies, refuse}
	if r.Recreates {
		slices.Reverse(steps)
	}
	for _, step := range steps {
		if err := step(ctx, r); err != nil {
			return err
		}
	}
	users, err := usersOfGroup(ctx, r)
	if err != nil {
		return err
	}
	c := iamClient(r.Session)
	for _, user := range users {
		_, err := c.RemoveUserFromGroup(ctx, &iam.RemoveUserFromGroupInput{GroupName: &r.PhysicalID, UserName: &user})
		if ignoreIAMNotFound(err) != nil {
			return err
		}
	}
	_, err = c.DeleteGroup(ctx, &iam.DeleteGroupInput{GroupName: &r.PhysicalID})
	return err
}

func usersOfGroup(ctx context.Context, r *provider.Request) ([]string, error) {
	pages := iam.NewGetGroupPaginator(iamClient(r.Session), &iam.GetGroupInput{GroupName: &r.PhysicalID})
	return everyPage(ctx, pages, func(page *iam.GetGroupOutput) (names []string) {
		for _, u := range page.Users {
			names = append(names, aws.ToString(u.UserName))
		}
		return names
	})
}

// othersUsers returns the members of a group that the stack did not add. IAM's names ignore case.
func othersUsers(ctx context.Context, r *provider.Request) ([]string, error) {
	var declared []string
	for _, user := range trackedIn(r, "AWS::IAM::User", "Groups") {
		declared = append(declared, user.PhysicalID)
	}
	for _, addition := range trackedIn(r, "AWS::IAM::UserToGroupAddition", "GroupName") {
		declared = append(declared, texts(addition.Properties, "Users")...)
	}
	users, err := usersOfGroup(ctx, r)
	return slices.DeleteFunc(users, func(user string) bool {
		return slices.ContainsFunc(declared, func(own string) bool { return strings.EqualFold(own, user) })
	}), err
}

func groupNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	_, err := iamClient(r.Session).GetGroup(ctx, &iam.GetGroupInput{GroupName: &r.Name, MaxItems: aws.Int32(1)})
	return &provider.Holder{PhysicalID: r.Name}, err
}
