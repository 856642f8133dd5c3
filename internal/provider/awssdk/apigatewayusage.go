package awssdk

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/apigateway/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

// setDefaultName sets a default name if the API requires one and the template has none. These names
// need not be unique.
func setDefaultName(r *provider.Request, name **string) {
	if *name == nil {
		*name = aws.String(r.Stack.Name + "-" + r.LogicalID)
	}
}

var createUsagePlanInput = provider.Bind[apigateway.CreateUsagePlanInput](
	provider.Rename{"UsagePlanName": "Name"},
	provider.Finish(func(r *provider.Request, in *apigateway.CreateUsagePlanInput) error {
		setDefaultName(r, &in.Name)
		return nil
	}))

// A usage plan is identified by its ID. It cannot be deleted while it has associated stages.
func usagePlan() provider.Resource {
	get := func(ctx context.Context, r *provider.Request) (*apigateway.GetUsagePlanOutput, error) {
		return restClient(r.Session).GetUsagePlan(ctx, &apigateway.GetUsagePlanInput{UsagePlanId: &r.PhysicalID})
	}
	create := createBy(restOnce, (*apigateway.Client).CreateUsagePlan, createUsagePlanInput, func(o *apigateway.CreateUsagePlanOutput) *string { return o.Id })
	return provider.Resource{
		Type:      "AWS::ApiGateway::UsagePlan",
		ReadFirst: []string{"ApiStages"},
		Inputs:    []provider.Input{createUsagePlanInput},
		Tags:      restTags(func(r *provider.Request) string { return "/usageplans/" + r.PhysicalID }),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			return create(ctx, withoutProperties(r, withZeroLimits(r)))
		},
		Untaken: withZeroLimits,
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			return provider.Updated{}, patchUsagePlan(ctx, r, usagePlanPatch(r, d))
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			remove := func() error {
				_, err := restClient(r.Session).DeleteUsagePlan(ctx, &apigateway.DeleteUsagePlanInput{UsagePlanId: &r.PhysicalID})
				return err
			}
			err := remove()
			if !provider.HasCode(err, "BadRequestException") {
				return err
			}
			plan, err := get(ctx, r)
			if err != nil {
				return err
			}
			var p patch
			for _, s := range plan.ApiStages {
				p.op(types.OpRemove, "/apiStages", aws.ToString(s.ApiId)+":"+aws.ToString(s.Stage))
			}
			if err := patchUsagePlan(ctx, r, p); err != nil {
				return err
			}
			return remove()
		},
		Gone:  restGone,
		Known: knownID("Id"),
		Find: byTag(func(ctx context.Context, r *provider.Request) (string, error) {
			pages := apigateway.NewGetUsagePlansPaginator(restClient(r.Session), &apigateway.GetUsagePlansInput{Limit: aws.Int32(500)})
			for page, err := range paging.All(ctx, pages) {
				if err != nil {
					return "", err
				}
				for _, plan := range page.Items {
					if provider.CreatedWith(r.OwnerTag, plan.Tags) {
						return aws.ToString(plan.Id), nil
					}
				}
			}
			return "", nil
		}),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			plan, err := get(ctx, r)
			if err != nil {
				return nil, err
			}
			return restProps(r, plan, plan.Tags, provider.Rename{"UsagePlanName": "Name"}), nil
		},
	}
}

// withZeroLimits returns the properties of a usage plan that have a limit of 0, which blocks all requests.
// The SDK omits a zero from CreateUsagePlan, so only a patch can send them.
func withZeroLimits(r *provider.Request) (names []string) {
	for _, property := range []string{"ApiStages", "Quota", "Throttle"} {
		value.Inspect(r.Properties.Value(property), func(name string, v any) bool {
			limit, isNumber := value.Float(v)
			if isNumber && limit == 0 && strings.HasSuffix(name, "Limit") {
				names = append(names, property)
			}
			return true
		})
	}
	return slices.Compact(names)
}

// restProps converts an API Gateway response and its tags to properties.
func restProps(r *provider.Request, from any, tags map[string]string, opts ...provider.Option) *value.Object {
	shape, _ := schema.Lookup(r.Type)
	props := provider.Unbind(from, shape, append(opts, provider.Skip("Tags"))...)
	if tags := tagList(tags); len(tags) > 0 {
		props.Set("Tags", tags)
	}
	return props
}

func patchUsagePlan(ctx context.Context, r *provider.Request, p patch) error {
	if len(p) == 0 {
		return nil
	}
	_, err := restClient(r.Session).UpdateUsagePlan(ctx, &apigateway.UpdateUsagePlanInput{UsagePlanId: &r.PhysicalID, PatchOperations: p})
	return err
}

func usagePlanPatch(r *provider.Request, d provider.Diff) patch {
	var p patch
	var name *string
	setDefaultName(r, &name)
	p.scalars(d.Old, d.New, patchField{"UsagePlanName", "/name", *name}, patchField{"Description", "/description", ""})
	p.whole("/quota", d.Old.Object("Quota"), d.New.Object("Quota"),
		patchField{"Limit", "/quota/limit", ""}, patchField{"Offset", "/quota/offset", ""}, patchField{"Period", "/quota/period", ""})
	p.whole("/throttle", d.Old.Object("Throttle"), d.New.Object("Throttle"),
		patchField{"BurstLimit", "/throttle/burstLimit", ""}, patchField{"RateLimit", "/throttle/rateLimit", ""})

	was, is := planThrottles(d.Old), planThrottles(d.New)
	for path := range was.All() {
		if !is.Has(path) {
			p.op(types.OpRemove, path, "")
		}
	}
	p.values("/apiStages", planStages(d.Old), planStages(d.New))
	for path := range is.All() {
		p.whole(path, was.Object(path), is.Object(path),
			patchField{"BurstLimit", path + "/burstLimit", ""}, patchField{"RateLimit", path + "/rateLimit", ""})
	}
	return p
}

// planStages returns a usage plan's stages in patch format, api:stage.
func planStages(props *value.Object) (stages []string) {
	for _, v := range props.List("ApiStages") {
		if s, ok := v.(*value.Object); ok {
			stages = append(stages, text(s, "ApiId")+":"+text(s, "Stage"))
		}
	}
	return stages
}

// planThrottles returns a usage plan's method throttles, keyed by patch path. The template keys
// them by path and method, such as /pets/GET.
func planThrottles(props *value.Object) *value.Object {
	limits := value.NewObject()
	for _, v := range props.List("ApiStages") {
		s, _ := v.(*value.Object)
		for method, limit := range s.Object("Throttle").All() {
			i := max(strings.LastIndexByte(method, '/'), 0)
			limits.Set("/apiStages/"+text(s, "ApiId")+":"+text(s, "Stage")+"/throttle/"+escapePointer(method[:i])+method[i:], limit)
		}
	}
	return limits
}

// A usage plan key is identified by key:plan, as in CloudFormation. A key can be added to a plan
// only once.
func usagePlanKey() provider.Resource {
	ids := func(r *provider.Request) (key, plan *string) {
		k, p, _ := strings.Cut(r.PhysicalID, ":")
		return &k, &p
	}
	idOf := func(r *provider.Request) string {
		return text(r.Properties, "KeyId") + ":" + text(r.Properties, "UsagePlanId")
	}
	read := func(ctx context.Context, r *provider.Request) (*value.Object, error) {
		key, plan := ids(r)
		out, err := restClient(r.Session).GetUsagePlanKey(ctx, &apigateway.GetUsagePlanKeyInput{KeyId: key, UsagePlanId: plan})
		if err != nil {
			return nil, err
		}
		return value.NewObject("KeyId", *key, "KeyType", aws.ToString(out.Type), "UsagePlanId", *plan), nil
	}
	return provider.Resource{
		Type:   "AWS::ApiGateway::UsagePlanKey",
		Inputs: []provider.Input{createUsagePlanKeyInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			if _, err := provider.Invoke(ctx, r, restOnce, (*apigateway.Client).CreateUsagePlanKey, createUsagePlanKeyInput); err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: idOf(r)}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			key, plan := ids(r)
			_, err := restClient(r.Session).DeleteUsagePlanKey(ctx, &apigateway.DeleteUsagePlanKeyInput{KeyId: key, UsagePlanId: plan})
			return err
		},
		Gone:  restGone,
		Known: knownID("Id"),
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			there := *r
			there.PhysicalID = idOf(r)
			if _, err := read(ctx, &there); err != nil {
				return "", ignoreNotFound(err, restGone)
			}
			return there.PhysicalID, nil
		},
		Read: read,
	}
}

var (
	createUsagePlanKeyInput = provider.Bind[apigateway.CreateUsagePlanKeyInput]()

	createAPIKeyInput = provider.Bind[apigateway.CreateApiKeyInput](
		provider.Finish(func(r *provider.Request, in *apigateway.CreateApiKeyInput) error {
			setDefaultName(r, &in.Name)
			return nil
		}))
)

// An API key is identified by its ID. Its value, which is a secret, is never read.
func apiKey() provider.Resource {
	return provider.Resource{
		Type:   "AWS::ApiGateway::ApiKey",
		Inputs: []provider.Input{createAPIKeyInput},
		Tags:   restTags(func(r *provider.Request) string { return "/apikeys/" + r.PhysicalID }),
		Create: createBy(restOnce, (*apigateway.Client).CreateApiKey, createAPIKeyInput, func(o *apigateway.CreateApiKeyOutput) *string { return o.Id }),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			var p patch
			p.scalars(d.Old, d.New,
				patchField{"CustomerId", "/customerId", ""},
				patchField{"Description", "/description", ""},
				patchField{"Enabled", "/enabled", "false"})
			p.values("/stages", keyStages(d.Old), keyStages(d.New))
			_, err := restClient(r.Session).UpdateApiKey(ctx, &apigateway.UpdateApiKeyInput{ApiKey: &r.PhysicalID, PatchOperations: p})
			return provider.Updated{}, err
		},
		Delete: provider.Call(restClient, (*apigateway.Client).DeleteApiKey, byID[apigateway.DeleteApiKeyInput]("ApiKey")),
		Gone:   restGone,
		Known:  knownID("APIKeyId"),
		Find: byTag(func(ctx context.Context, r *provider.Request) (string, error) {
			pages := apigateway.NewGetApiKeysPaginator(restClient(r.Session), &apigateway.GetApiKeysInput{Limit: aws.Int32(500)})
			for page, err := range paging.All(ctx, pages) {
				if err != nil {
					return "", err
				}
				for _, key := range page.Items {
					if provider.CreatedWith(r.OwnerTag, key.Tags) {
						return aws.ToString(key.Id), nil
					}
				}
			}
			return "", nil
		}),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			key, err := restClient(r.Session).GetApiKey(ctx, &apigateway.GetApiKeyInput{ApiKey: &r.PhysicalID})
			if err != nil {
				return nil, err
			}
			props := restProps(r, key, key.Tags, provider.Skip("StageKeys", "Value"))
			var stages []any
			for _, s := range key.StageKeys {
				api, stage, _ := strings.Cut(s, "/")
				stages = append(stages, value.NewObject("RestApiId", api, "StageName", stage))
			}
			if len(stages) > 0 {
				props.Set("StageKeys", stages)
			}
			return props, nil
		},
	}
}

// keyStages returns an API key's stages in patch format, api/stage.
func keyStages(props *value.Object) []string {
	var stages []string
	for _, v := range props.List("StageKeys") {
		if s, ok := v.(*value.Object); ok {
			stages = append(stages, text(s, "RestApiId")+"/"+text(s, "StageName"))
		}
	}
	return slices.Compact(stages)
}
