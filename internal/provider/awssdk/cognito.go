package awssdk

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"
	"github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

func cognitoClient(s *provider.Session) *cognito.Client {
	return provider.Client(s, cognito.NewFromConfig)
}

func cognitoOnce(s *provider.Session) *cognito.Client {
	return provider.OnceClient(s, cognito.NewFromConfig)
}

func cognitoResources() []provider.Resource {
	return []provider.Resource{userPool(), userPoolClient(), userPoolDomain(), userPoolGroup(), userPoolResourceServer(), userPoolIdentityProvider()}
}

var cognitoGone = []string{"ResourceNotFoundException"}

var (
	poolName           = provider.Rename{"UserPoolName": "PoolName"}
	createPoolInput    = provider.Bind[cognito.CreateUserPoolInput](poolName, provider.Finish(deferMFA[cognito.CreateUserPoolInput](func(in *cognito.CreateUserPoolInput) { in.MfaConfiguration = "" })))
	updatePoolInput    = provider.Bind[cognito.UpdateUserPoolInput](poolName, defaults("AWS::Cognito::UserPool"), provider.ID("UserPoolId"), provider.Finish(deferMFA[cognito.UpdateUserPoolInput](func(in *cognito.UpdateUserPoolInput) { in.MfaConfiguration = "" })))
	addAttributesInput = provider.Bind[cognito.AddCustomAttributesInput](provider.ID("UserPoolId"), provider.Only("Schema"), provider.Rename{"Schema": "CustomAttributes"})
	poolFactorsInput   = provider.Bind[cognito.SetUserPoolMfaConfigInput](provider.ID("UserPoolId"), provider.Only("MfaConfiguration"))
)

// A user pool is identified by its ID. UpdateUserPool resets every omitted setting to its default.
// The exceptions, which keep their value when the template drops them, are listed in package
// catalog.
func userPool() provider.Resource {
	return provider.Resource{
		Type:        "AWS::Cognito::UserPool",
		Name:        "UserPoolName",
		Inputs:      []provider.Input{createPoolInput},
		Updates:     []provider.Input{updatePoolInput, addAttributesInput},
		Satellites:  []provider.Satellite{{Properties: poolFactors, Put: putPoolFactors}},
		Tags:        provider.Tags{Property: "UserPoolTags", AtCreate: true},
		CheckUpdate: checkPoolSchema,
		Create:      createBy(cognitoOnce, (*cognito.Client).CreateUserPool, createPoolInput, func(o *cognito.CreateUserPoolOutput) *string { return o.UserPool.Id }),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			if d.Changed("Schema") {
				if err := addAttributes(ctx, r); err != nil {
					return provider.Updated{}, err
				}
			}
			if !slices.ContainsFunc(d.Properties(), func(p string) bool { return p != "Schema" }) {
				return provider.Updated{}, nil
			}
			if err := updatePoolSettings(ctx, r); err != nil {
				return provider.Updated{}, err
			}
			return provider.Updated{}, untagPool(ctx, r)
		},
		Delete: provider.Call(cognitoClient, (*cognito.Client).DeleteUserPool, byID[cognito.DeleteUserPoolInput]("UserPoolId")),
		Gone:   cognitoGone,
		Find:   byTag(findUserPool),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			p, err := describePool(ctx, r, r.PhysicalID)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			return provider.Unbind(p, shape, provider.Rename{"UserPoolName": "Name"}, provider.Skip("Schema")), nil
		},
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			host := "cognito-idp." + r.Stack.Region + "." + urlSuffix(r) + "/" + r.PhysicalID
			return value.NewObject("Arn", poolARN(r),
				"ProviderName", host, "ProviderURL", "https://"+host, "UserPoolId", r.PhysicalID)
		},
		Unprotect: func(ctx context.Context, r *provider.Request) error {
			in, err := updatePoolInput.Input(r)
			if err != nil {
				return err
			}
			in.DeletionProtection = types.DeletionProtectionTypeInactive
			return sendPoolUpdate(ctx, r, in)
		},
	}
}

// updatePoolSettings updates the pool and then its MFA factors, which depend on its messaging settings.
func updatePoolSettings(ctx context.Context, r *provider.Request) error {
	r, err := withOthersTriggers(ctx, r)
	if err != nil {
		return err
	}
	in, err := updatePoolInput.Input(r)
	if err != nil {
		return err
	}
	// Only SetUserPoolMfaConfig can make MFA required for an existing pool.
	previous := types.UserPoolMfaType(text(r.Previous, "MfaConfiguration"))
	becomesRequired := in.MfaConfiguration == types.UserPoolMfaTypeOn && previous != types.UserPoolMfaTypeOn
	if becomesRequired {
		in.MfaConfiguration = previous
	}
	err = sendPoolUpdate(ctx, r, in)
	if err == nil && (becomesRequired || slices.ContainsFunc(poolFactors, r.Properties.Has)) {
		err = putPoolFactors(ctx, r)
	}
	return err
}

// withOthersTriggers adds to an update the pool's triggers that neither its old nor its new properties name.
func withOthersTriggers(ctx context.Context, r *provider.Request) (*provider.Request, error) {
	if r.RevertsDrift {
		return r, nil
	}
	pool, err := describePool(ctx, r, r.PhysicalID)
	if err != nil || pool == nil {
		return r, tolerateUnread(r, err)
	}
	shape, _ := schema.Lookup(r.Type)
	declared, previous := r.Properties.Object("LambdaConfig"), r.Previous.Object("LambdaConfig")
	named := slices.Concat(declared.Keys(), previous.Keys())
	triggers := value.NewObject()
	for name, live := range provider.Unbind(&types.UserPoolType{LambdaConfig: pool.LambdaConfig}, shape).Object("LambdaConfig").All() {
		// PreTokenGeneration and PreTokenGenerationConfig are one trigger.
		isSame := func(other string) bool {
			return strings.TrimSuffix(other, "Config") == strings.TrimSuffix(name, "Config")
		}
		if !slices.ContainsFunc(named, isSame) {
			triggers.Set(name, live)
		}
	}
	if triggers.Len() == 0 {
		return r, nil
	}
	for name, v := range declared.All() {
		triggers.Set(name, v)
	}
	return withPreserved(r, triggers), nil
}

func sendPoolUpdate(ctx context.Context, r *provider.Request, in *cognito.UpdateUserPoolInput) error {
	send := func(system map[string]string) error {
		if in.UserPoolTags == nil {
			in.UserPoolTags = system
		}
		maps.Copy(in.UserPoolTags, system)
		_, err := cognitoClient(r.Session).UpdateUserPool(ctx, in)
		return err
	}
	return keepingSystemTags(send, func() (map[string]string, error) {
		pool, err := describePool(ctx, r, r.PhysicalID)
		if err != nil {
			return nil, err
		}
		return pool.UserPoolTags, nil
	})
}

// untagPool removes the tags that the template has dropped. UpdateUserPool keeps all tags if it is
// given none (go-to-k/cdkd#4066). Otherwise it is expected to replace them, so a denial is no failure.
func untagPool(ctx context.Context, r *provider.Request) error {
	remaining := provider.TagMap(r.Properties.Value("UserPoolTags"))
	keys := slices.Sorted(maps.Keys(provider.TagMap(r.Previous.Value("UserPoolTags"))))
	keys = slices.DeleteFunc(keys, func(key string) bool {
		_, stays := remaining[key]
		// AWS rejects changes to its own tags, which an imported pool may have in state.
		return stays || strings.HasPrefix(key, "aws:")
	})
	if len(keys) == 0 {
		return nil
	}
	_, err := cognitoClient(r.Session).UntagResource(ctx, &cognito.UntagResourceInput{
		ResourceArn: aws.String(poolARN(r)), TagKeys: keys,
	})
	if len(remaining) > 0 && provider.AccessDenied(err) {
		return nil
	}
	return err
}

func poolARN(r *provider.Request) string { return arn(r, "cognito-idp", "userpool/"+r.PhysicalID) }

func describePool(ctx context.Context, r *provider.Request, id string) (*types.UserPoolType, error) {
	out, err := cognitoClient(r.Session).DescribeUserPool(ctx, &cognito.DescribeUserPoolInput{UserPoolId: &id})
	if err != nil {
		return nil, err
	}
	return out.UserPool, nil
}

// findUserPool finds a pool by its ownership tag, because names are not unique.
func findUserPool(ctx context.Context, r *provider.Request) (string, error) {
	pages := cognito.NewListUserPoolsPaginator(cognitoClient(r.Session), &cognito.ListUserPoolsInput{MaxResults: aws.Int32(60)})
	for page, err := range paging.All(ctx, pages) {
		if err != nil {
			return "", err
		}
		for _, p := range page.UserPools {
			if aws.ToString(p.Name) != text(r.Properties, "UserPoolName") {
				continue
			}
			pool, err := describePool(ctx, r, *p.Id)
			if err != nil {
				return "", err
			}
			if provider.CreatedWith(r.OwnerTag, pool.UserPoolTags) {
				return *p.Id, nil
			}
		}
	}
	return "", nil
}
