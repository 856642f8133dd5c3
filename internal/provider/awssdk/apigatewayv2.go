package awssdk

import (
	"context"
	"maps"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

func httpClient(s *provider.Session) *apigatewayv2.Client {
	return provider.Client(s, apigatewayv2.NewFromConfig)
}

func httpOnce(s *provider.Session) *apigatewayv2.Client {
	return provider.OnceClient(s, apigatewayv2.NewFromConfig)
}

func apiGatewayV2Resources() []provider.Resource {
	return []provider.Resource{httpAPI(), httpIntegration(), httpRoute(), httpStage(), httpAuthorizer()}
}

var httpGone = []string{"NotFoundException"}

var (
	createHTTPAPIInput = provider.Bind[apigatewayv2.CreateApiInput](
		provider.Finish(func(r *provider.Request, in *apigatewayv2.CreateApiInput) error {
			// CreateApi requires a name and a protocol. A template may leave both to its OpenAPI
			// definition, which is uploaded later.
			if in.Name == nil {
				in.Name = aws.String(nameOfDefinition(r))
			}
			if in.ProtocolType == "" {
				in.ProtocolType = "HTTP"
			}
			return nil
		}))
	updateHTTPAPIInput = provider.Bind[apigatewayv2.UpdateApiInput](
		provider.Sparse(),
		provider.Together("Target", "RouteKey", "CredentialsArn"),
		provider.ID("ApiId"),
		defaults("AWS::ApiGatewayV2::Api"),
		provider.Finish(func(r *provider.Request, in *apigatewayv2.UpdateApiInput) error {
			// UpdateApi merges the CORS members, so removed ones are sent with empty values. That is
			// not needed if the whole configuration is deleted next.
			if !r.Properties.Has("CorsConfiguration") {
				in.CorsConfiguration = nil
			}
			return nil
		}))
	reimportInput = provider.Bind[apigatewayv2.ReimportApiInput](provider.ID("ApiId"), provider.Only("BasePath", "FailOnWarnings"))
)

// An HTTP or WebSocket API is identified by its ID.
func httpAPI() provider.Resource {
	return provider.Resource{
		Type:    "AWS::ApiGatewayV2::Api",
		Inputs:  []provider.Input{createHTTPAPIInput},
		Updates: []provider.Input{updateHTTPAPIInput},
		Satellites: []provider.Satellite{{
			Properties: []string{"Body", "BodyS3Location", "BasePath", "FailOnWarnings"}, Put: reimport,
		}},
		Exclusive: [][]string{{"Body", "BodyS3Location"}},
		Tags:      httpAPITags(),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, httpOnce, (*apigatewayv2.Client).CreateApi, createHTTPAPIInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{
				PhysicalID: *out.ApiId, Attributes: value.NewObject("ApiEndpoint", aws.ToString(out.ApiEndpoint)),
			}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			_, err := provider.Invoke(ctx, r, httpClient, (*apigatewayv2.Client).UpdateApi, updateHTTPAPIInput)
			if err == nil && d.Removed("CorsConfiguration") {
				_, err = httpClient(r.Session).DeleteCorsConfiguration(ctx, &apigatewayv2.DeleteCorsConfigurationInput{ApiId: &r.PhysicalID})
				err = ignoreNotFound(err, httpGone)
			}
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := httpClient(r.Session).DeleteApi(ctx, &apigatewayv2.DeleteApiInput{ApiId: &r.PhysicalID})
			return err
		},
		Gone: httpGone,
		Find: byTag(findHTTPAPI),
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("ApiId", r.PhysicalID, "ExecuteApiArn", arn(r, "execute-api", r.PhysicalID))
		},
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			if r.Attributes.Has("ApiEndpoint") {
				return nil, nil // the attribute is already known
			}
			out, err := httpClient(r.Session).GetApi(ctx, &apigatewayv2.GetApiInput{ApiId: &r.PhysicalID})
			if err != nil {
				return nil, err
			}
			return value.NewObject("ApiEndpoint", aws.ToString(out.ApiEndpoint)), nil
		},
	}
}

// reimport uploads the OpenAPI definition, then reapplies the properties that the upload
// overwrites.
func reimport(ctx context.Context, r *provider.Request) error {
	body, err := openAPI(ctx, r, r.Properties.Object("BodyS3Location"), "Etag")
	if body == nil || err != nil {
		return err
	}
	in, err := reimportInput.Input(r)
	if err != nil {
		return err
	}
	in.Body = aws.String(string(body))
	out, err := httpClient(r.Session).ReimportApi(ctx, in)
	if err != nil {
		return err
	}
	again := *r
	again.Previous = nil
	_, err = provider.Invoke(ctx, &again, httpClient, (*apigatewayv2.Client).UpdateApi, updateHTTPAPIInput)
	lost := provider.TagMap(r.Properties.Value("Tags"))
	maps.DeleteFunc(lost, func(key, declared string) bool {
		live, ok := out.Tags[key]
		return ok && live == declared
	})
	if err != nil || len(lost) == 0 {
		return err
	}
	return httpAPITags().Add(ctx, r, lost)
}

func httpAPITags() provider.Tags {
	return httpTags(func(r *provider.Request) string { return "/apis/" + r.PhysicalID })
}

func httpTags(of func(*provider.Request) string) provider.Tags {
	return provider.Tags{
		Property: "Tags", AtCreate: true,
		Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
			_, err := httpClient(r.Session).TagResource(ctx, &apigatewayv2.TagResourceInput{ResourceArn: restARN(r, of(r)), Tags: tags})
			return err
		},
		Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
			_, err := httpClient(r.Session).UntagResource(ctx, &apigatewayv2.UntagResourceInput{ResourceArn: restARN(r, of(r)), TagKeys: keys})
			return err
		},
	}
}

// findHTTPAPI finds the API by its ownership tag, because API names are not unique.
func findHTTPAPI(ctx context.Context, r *provider.Request) (string, error) {
	in := &apigatewayv2.GetApisInput{MaxResults: aws.String("500")}
	for {
		out, err := httpClient(r.Session).GetApis(ctx, in)
		if err != nil {
			return "", err
		}
		for _, api := range out.Items {
			if provider.CreatedWith(r.OwnerTag, api.Tags) {
				return aws.ToString(api.ApiId), nil
			}
		}
		if in.NextToken = out.NextToken; in.NextToken == nil {
			return "", nil
		}
	}
}

func httpAPIOf(r *provider.Request) *string { return aws.String(text(r.Properties, "ApiId")) }

var (
	createHTTPStageInput = provider.Bind[apigatewayv2.CreateStageInput]()
	updateHTTPStageInput = provider.Bind[apigatewayv2.UpdateStageInput](
		provider.Sparse("ApiId"),
		provider.Together("AutoDeploy", "DeploymentId"),
		defaults("AWS::ApiGatewayV2::Stage"),
		provider.Finish(func(r *provider.Request, in *apigatewayv2.UpdateStageInput) error {
			in.StageName = childID(r)
			for name := range r.Previous.Object("StageVariables").All() {
				if !r.Properties.Object("StageVariables").Has(name) {
					in.StageVariables[name] = "" // an empty value removes the variable
				}
			}
			if in.AutoDeploy != nil && *in.AutoDeploy {
				// UpdateStage rejects a deployment ID when AutoDeploy is enabled.
				in.DeploymentId = nil
			}
			return nil
		}))
)

// A stage is identified by its name, within its API.
func httpStage() provider.Resource {
	return provider.Resource{
		Type:    "AWS::ApiGatewayV2::Stage",
		SDKOnly: "Cloud Control cannot identify it by its physical ID, the stage name",
		Inputs:  []provider.Input{createHTTPStageInput},
		Updates: []provider.Input{updateHTTPStageInput},
		Tags:    httpTags(func(r *provider.Request) string { return "/apis/" + *httpAPIOf(r) + "/stages/" + *childID(r) }),
		Create:  createBy(httpOnce, (*apigatewayv2.Client).CreateStage, createHTTPStageInput, func(o *apigatewayv2.CreateStageOutput) *string { return o.StageName }),
		Update:  updateHTTPStage,
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := httpClient(r.Session).DeleteStage(ctx, &apigatewayv2.DeleteStageInput{ApiId: httpAPIOf(r), StageName: childID(r)})
			return err
		},
		Gone:  httpGone,
		Known: knownID("Id"),
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			out, err := httpClient(r.Session).GetStage(ctx, &apigatewayv2.GetStageInput{
				ApiId: httpAPIOf(r), StageName: aws.String(text(r.Properties, "StageName")),
			})
			if err != nil {
				return nil, ignoreNotFound(err, httpGone)
			}
			return &provider.Holder{PhysicalID: *out.StageName, Created: aws.ToTime(out.CreatedDate), Tags: nonNilTags(out.Tags)}, nil
		}),
		LookupProves: true,
		Read:         readHTTPStage,
	}
}

func updateHTTPStage(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
	c := httpClient(r.Session)
	if d.Removed("AccessLogSettings") {
		_, err := c.DeleteAccessLogSettings(ctx, &apigatewayv2.DeleteAccessLogSettingsInput{ApiId: httpAPIOf(r), StageName: childID(r)})
		if ignoreNotFound(err, httpGone) != nil {
			return provider.Updated{}, err
		}
	}
	for route := range d.Old.Object("RouteSettings").All() {
		if d.New.Object("RouteSettings").Has(route) {
			continue
		}
		_, err := c.DeleteRouteSettings(ctx, &apigatewayv2.DeleteRouteSettingsInput{ApiId: httpAPIOf(r), StageName: childID(r), RouteKey: &route})
		if ignoreNotFound(err, httpGone) != nil {
			return provider.Updated{}, err
		}
	}
	_, err := provider.Invoke(ctx, r, httpClient, (*apigatewayv2.Client).UpdateStage, updateHTTPStageInput)
	return provider.Updated{}, err
}
