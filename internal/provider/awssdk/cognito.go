package awssdk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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

// poolFactors lists the MFA properties that CreateUserPool and UpdateUserPool do not accept.
var poolFactors = []string{
	"EnabledMfas", "EmailAuthenticationMessage", "EmailAuthenticationSubject",
	"WebAuthnFactorConfiguration", "WebAuthnRelyingPartyID", "WebAuthnUserVerification",
}

// deferMFA returns a function that removes MfaConfiguration from a create or update input if the
// template sets EnabledMfas and the pool has no active MFA factor yet. Cognito cannot enable MFA
// without a factor, so putPoolFactors sets both in a later call.
func deferMFA[In any](clear func(*In)) func(*provider.Request, *In) error {
	return func(r *provider.Request, in *In) error {
		if r.Properties.Has("EnabledMfas") && (len(r.Previous.List("EnabledMfas")) == 0 || cmp.Or(text(r.Previous, "MfaConfiguration"), "OFF") == "OFF") {
			clear(in)
		}
		return nil
	}
}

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
		OnExisting:  provider.Duplicates,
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

// putPoolFactors configures the MFA factors and whether MFA is required.
func putPoolFactors(ctx context.Context, r *provider.Request) error {
	in, err := poolFactorsInput.Input(r)
	if err != nil {
		return err
	}
	if in.MfaConfiguration == "" {
		in.MfaConfiguration = types.UserPoolMfaTypeOff
	}
	enabled := func(factor string) bool { return slices.Contains(texts(r.Properties, "EnabledMfas"), factor) }
	if enabled("SMS_MFA") || (!r.Properties.Has("EnabledMfas") && r.Properties.Has("SmsConfiguration")) { // without EnabledMfas, SMS is the default factor
		config, err := updatePoolInput.Input(r)
		if err != nil {
			return err
		}
		in.SmsMfaConfiguration = &types.SmsMfaConfigType{SmsAuthenticationMessage: config.SmsAuthenticationMessage, SmsConfiguration: config.SmsConfiguration}
	}
	in.SoftwareTokenMfaConfiguration = &types.SoftwareTokenMfaConfigType{Enabled: enabled("SOFTWARE_TOKEN_MFA")}
	message, subject := text(r.Properties, "EmailAuthenticationMessage"), text(r.Properties, "EmailAuthenticationSubject")
	if enabled("EMAIL_OTP") || message != "" || subject != "" {
		in.EmailMfaConfiguration = &types.EmailMfaConfigType{Message: optional(message), Subject: optional(subject)}
	}
	// When MFA is OFF, Cognito rejects a request that configures any factor, even a disabled one.
	if in.MfaConfiguration == types.UserPoolMfaTypeOff {
		in.SmsMfaConfiguration, in.SoftwareTokenMfaConfiguration, in.EmailMfaConfiguration = nil, nil, nil
	}
	if r.Properties.Has("WebAuthnRelyingPartyID") || r.Properties.Has("WebAuthnUserVerification") || r.Properties.Has("WebAuthnFactorConfiguration") {
		in.WebAuthnConfiguration = &types.WebAuthnConfigurationType{
			FactorConfiguration: types.WebAuthnFactorConfigurationType(text(r.Properties, "WebAuthnFactorConfiguration")),
			RelyingPartyId:      optional(text(r.Properties, "WebAuthnRelyingPartyID")),
			UserVerification:    types.UserVerificationType(text(r.Properties, "WebAuthnUserVerification")),
		}
	}
	_, err = cognitoClient(r.Session).SetUserPoolMfaConfig(ctx, in)
	return err
}

// checkPoolSchema rejects an update that modifies an existing attribute in a user pool's Schema.
func checkPoolSchema(d provider.Diff) (warning string, err error) {
	key := provider.Key("Name")
	for _, a := range d.New.List("Schema") {
		if slices.ContainsFunc(d.Old.List("Schema"), func(was any) bool { return key(was) == key(a) && !value.Equal(was, a) }) {
			return "", fmt.Errorf("attribute %s in Schema cannot be changed: revert the change, and add an attribute with another name", key(a))
		}
	}
	return "", nil
}

// addAttributes adds new schema attributes. Cognito cannot change or remove an attribute.
func addAttributes(ctx context.Context, r *provider.Request) error {
	key := provider.Key("Name")
	before := map[string]any{}
	for _, a := range r.Previous.List("Schema") {
		before[key(a)] = a
	}
	var added []any
	for _, a := range r.Properties.List("Schema") {
		_, ok := before[key(a)]
		delete(before, key(a))
		if !ok {
			added = append(added, a)
		}
	}
	// Check the live schema, because an interrupted or rolled-back update may have added attributes
	// that state does not list.
	if r.Unsure || added != nil {
		pool, err := describePool(ctx, r, r.PhysicalID)
		if err != nil {
			return err
		}
		added = slices.DeleteFunc(added, func(a any) bool { return hasAttribute(pool, a) })
		maps.DeleteFunc(before, func(_ string, a any) bool { return !hasAttribute(pool, a) })
	}
	if len(before) > 0 && r.Stays != nil {
		r.Stays("Cognito cannot remove user pool attributes, so these remain: " + strings.Join(slices.Sorted(maps.Keys(before)), ", "))
	} else if len(before) > 0 {
		return &provider.UnsupportedUpdateError{Type: r.Type, LogicalID: r.LogicalID, Properties: []string{"Schema"}}
	}
	if len(added) == 0 {
		return nil
	}
	add := *r
	add.Properties = value.NewObject("Schema", added)
	_, err := provider.Invoke(ctx, &add, cognitoClient, (*cognito.Client).AddCustomAttributes, addAttributesInput)
	return err
}

// hasAttribute reports whether the pool's schema has an attribute that matches the declared one.
func hasAttribute(pool *types.UserPoolType, declared any) bool {
	a, _ := declared.(*value.Object)
	agrees := func(member string, has *bool) bool {
		want, given := value.Text(a.Value(member))
		return !given || (want == "true") == aws.ToBool(has)
	}
	return slices.ContainsFunc(pool.SchemaAttributes, func(has types.SchemaAttributeType) bool {
		name := strings.TrimPrefix(strings.TrimPrefix(aws.ToString(has.Name), "dev:"), "custom:")
		return name == a.String("Name") && agrees("Required", has.Required) && agrees("Mutable", has.Mutable)
	})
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

var (
	createClientInput = provider.Bind[cognito.CreateUserPoolClientInput](provider.Finish(func(r *provider.Request, in *cognito.CreateUserPoolClientInput) error {
		if in.ClientName == nil {
			in.ClientName = &r.LogicalID
		}
		return nil
	}))
	updateClientInput = provider.Bind[cognito.UpdateUserPoolClientInput](provider.Finish(func(r *provider.Request, in *cognito.UpdateUserPoolClientInput) error {
		_, id, _ := strings.Cut(r.PhysicalID, "|")
		in.ClientId = &id
		in.ClientName = aws.String(clientName(r))
		resetTokenUnits(r, in)
		return nil
	}))
)

// resetTokenUnits sends the default time unit if the template drops a token's entry from
// TokenValidityUnits but still sets its validity, such as AccessTokenValidity. Without that,
// Cognito can interpret the number in the old unit.
func resetTokenUnits(r *provider.Request, in *cognito.UpdateUserPoolClientInput) {
	units := cmp.Or(in.TokenValidityUnits, &types.TokenValidityUnitsType{})
	reset := func(token string, unit *types.TimeUnitsType, byDefault types.TimeUnitsType) {
		if *unit == "" && r.Properties.Has(token+"Validity") && r.Previous.Object("TokenValidityUnits").Has(token) {
			*unit, in.TokenValidityUnits = byDefault, units
		}
	}
	reset("AccessToken", &units.AccessToken, types.TimeUnitsTypeHours)
	reset("IdToken", &units.IdToken, types.TimeUnitsTypeHours)
	reset("RefreshToken", &units.RefreshToken, types.TimeUnitsTypeDays)
}

// clientName is the declared name, or else the logical ID under which the client was created.
func clientName(r *provider.Request) string {
	generated := r.LogicalID
	if !r.Previous.Has("ClientName") {
		generated = cmp.Or(r.Attributes.String("Name"), generated)
	}
	return cmp.Or(text(r.Properties, "ClientName"), generated)
}

// A user pool client is identified by pool|client. Its secret, if it has one, is read on demand and
// not stored in state.
func userPoolClient() provider.Resource {
	read := func(ctx context.Context, r *provider.Request) (*types.UserPoolClientType, error) {
		pool, id, _ := strings.Cut(r.PhysicalID, "|")
		out, err := cognitoClient(r.Session).DescribeUserPoolClient(ctx, &cognito.DescribeUserPoolClientInput{UserPoolId: &pool, ClientId: &id})
		if err != nil {
			return nil, err
		}
		return out.UserPoolClient, nil
	}
	attributes := func(c *types.UserPoolClientType) *value.Object {
		return value.NewObject("ClientId", aws.ToString(c.ClientId), "Name", aws.ToString(c.ClientName))
	}
	return provider.Resource{
		Type:       "AWS::Cognito::UserPoolClient",
		Adopt:      adoptComposite(func(r *provider.Request) string { return text(r.Properties, "UserPoolId") + "|" + r.PhysicalID }),
		Inputs:     []provider.Input{createClientInput},
		Updates:    []provider.Input{updateClientInput},
		OnExisting: provider.Duplicates,
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, cognitoOnce, (*cognito.Client).CreateUserPoolClient, createClientInput)
			if err != nil {
				return provider.Created{}, err
			}
			c := out.UserPoolClient
			return provider.Created{PhysicalID: *c.UserPoolId + "|" + *c.ClientId, Attributes: attributes(c)}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			out, err := provider.Invoke(ctx, r, cognitoClient, (*cognito.Client).UpdateUserPoolClient, updateClientInput)
			if err != nil {
				return provider.Updated{}, err
			}
			return provider.Updated{Attributes: attributes(out.UserPoolClient)}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			pool, id, _ := strings.Cut(r.PhysicalID, "|")
			_, err := cognitoClient(r.Session).DeleteUserPoolClient(ctx, &cognito.DeleteUserPoolClientInput{UserPoolId: &pool, ClientId: &id})
			return err
		},
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("ClientId", *childID(r), "Name", clientName(r))
		},
		Candidates: userPoolClients, Parent: "UserPoolId",
		KnownBy: []string{"UserPoolId", "ClientName"},
		Gone:    cognitoGone,
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			c, err := read(ctx, r)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			return provider.Unbind(c, shape), nil
		},
	}
}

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
		Type:       "AWS::Cognito::UserPoolDomain",
		Adopt:      adoptComposite(func(r *provider.Request) string { return text(r.Properties, "UserPoolId") + "|" + r.PhysicalID }),
		Inputs:     []provider.Input{createDomainInput},
		Updates:    []provider.Input{updateDomainInput},
		OnExisting: provider.Fails,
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
