package awssdk

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// readHTTPStage reads the stage through the SDK, because Cloud Control cannot read it.
func readHTTPStage(ctx context.Context, r *provider.Request) (*value.Object, error) {
	out, err := httpClient(r.Session).GetStage(ctx, &apigatewayv2.GetStageInput{ApiId: httpAPIOf(r), StageName: childID(r)})
	if provider.HasCode(err, httpGone...) {
		return nil, provider.ErrNotFound
	} else if err != nil {
		return nil, err
	}
	typ, _ := schema.Lookup(r.Type)
	props := provider.Unbind(out, typ)
	props.Set("ApiId", *httpAPIOf(r))
	if text(props, "AutoDeploy") == "true" && !r.Properties.Has("DeploymentId") {
		// With AutoDeploy, API Gateway chooses the deployment ID, so the ID is not drift.
		props.Delete("DeploymentId")
	}
	return props, nil
}

var (
	createHTTPIntegrationInput = provider.Bind[apigatewayv2.CreateIntegrationInput](
		provider.Custom("ResponseParameters", responseParameters))
	updateHTTPIntegrationInput = provider.Bind[apigatewayv2.UpdateIntegrationInput](
		provider.Sparse("ApiId", "IntegrationType", "IntegrationSubtype", "RequestParameters", "RequestTemplates", "ResponseParameters"),
		provider.Together("IntegrationType", "IntegrationUri", "IntegrationMethod", "ConnectionType", "ConnectionId"),
		provider.Custom("ResponseParameters", responseParameters),
		defaults("AWS::ApiGatewayV2::Integration"),
		provider.Finish(func(r *provider.Request, in *apigatewayv2.UpdateIntegrationInput) error {
			in.IntegrationId = childID(r)
			if in.TimeoutInMillis != nil && !r.Properties.Has("TimeoutInMillis") && !r.Properties.Has("PayloadFormatVersion") {
				// The template no longer sets the timeout, so restore the default for WebSocket
				// APIs. An integration without PayloadFormatVersion belongs to a WebSocket API.
				*in.TimeoutInMillis = 29000
			}
			// UpdateIntegration keeps map entries that the request omits. To remove an entry, send
			// it with an empty value.
			for k := range r.Previous.Object("RequestParameters").All() {
				// An AWS service integration, which has an IntegrationSubtype, rejects empty
				// values.
				if _, stays := in.RequestParameters[k]; !stays && in.IntegrationSubtype == nil {
					in.RequestParameters[k] = ""
				}
			}
			for k := range r.Previous.Object("RequestTemplates").All() {
				if _, stays := in.RequestTemplates[k]; !stays {
					in.RequestTemplates[k] = ""
				}
			}
			was, err := responseParameters(r.Previous.Object("ResponseParameters"))
			if err != nil {
				// Invalid ResponseParameters in the previous template must not block the update.
				return nil
			}
			for code, entries := range was {
				if len(in.ResponseParameters[code]) == 0 {
					// An empty map removes all mappings for the status code.
					in.ResponseParameters[code] = map[string]string{}
					continue
				}
				for k := range entries {
					if _, stays := in.ResponseParameters[code][k]; !stays {
						in.ResponseParameters[code][k] = ""
					}
				}
			}
			return nil
		}))
)

// responseParameters converts each status code's list of sources and destinations to the map that
// the API expects.
func responseParameters(v any) (map[string]map[string]string, error) {
	o, ok := v.(*value.Object)
	if !ok {
		return nil, fmt.Errorf("expected an object, got %s", value.Kind(v))
	}
	codes := map[string]map[string]string{}
	for code, v := range o.All() {
		codes[code] = map[string]string{}
		response, _ := v.(*value.Object)
		for _, e := range response.List("ResponseParameters") {
			if p, ok := e.(*value.Object); ok {
				codes[code][text(p, "Destination")] = text(p, "Source")
			}
		}
	}
	return codes, nil
}

// An integration is identified by its ID, within its API.
func httpIntegration() provider.Resource {
	return provider.Resource{
		Type:    "AWS::ApiGatewayV2::Integration",
		Inputs:  []provider.Input{createHTTPIntegrationInput},
		Updates: []provider.Input{updateHTTPIntegrationInput},
		Create:  createBy(httpOnce, (*apigatewayv2.Client).CreateIntegration, createHTTPIntegrationInput, func(o *apigatewayv2.CreateIntegrationOutput) *string { return o.IntegrationId }),
		Update:  updateBy(httpClient, (*apigatewayv2.Client).UpdateIntegration, updateHTTPIntegrationInput),
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := httpClient(r.Session).DeleteIntegration(ctx, &apigatewayv2.DeleteIntegrationInput{ApiId: httpAPIOf(r), IntegrationId: childID(r)})
			return err
		},
		Candidates: httpIntegrations, Parent: "ApiId",
		KnownBy:    []string{"ApiId", "IntegrationType", "IntegrationSubtype", "IntegrationUri", "Description"},
		Gone:       httpGone,
		Known:      knownID("IntegrationId"),
		Identifier: httpChildIdentifier,
	}
}

// httpChildIdentifier returns the Cloud Control identifier of an API's child resource.
func httpChildIdentifier(r *provider.Request) string {
	return *httpAPIOf(r) + "|" + *childID(r)
}

var (
	createHTTPRouteInput = provider.Bind[apigatewayv2.CreateRouteInput]()
	updateHTTPRouteInput = provider.Bind[apigatewayv2.UpdateRouteInput](
		provider.Sparse("ApiId"),
		provider.Together("AuthorizationType", "AuthorizerId", "AuthorizationScopes"),
		defaults("AWS::ApiGatewayV2::Route"),
		provider.Finish(func(r *provider.Request, in *apigatewayv2.UpdateRouteInput) error {
			in.RouteId = childID(r)
			for k := range r.Previous.Object("RequestModels").All() {
				if !r.Properties.Object("RequestModels").Has(k) {
					in.RequestModels[k] = ""
				}
			}
			return nil
		}))
)

// A route is identified by its ID, within its API. Its RouteKey is also unique within the API.
func httpRoute() provider.Resource {
	return provider.Resource{
		Type:    "AWS::ApiGatewayV2::Route",
		Inputs:  []provider.Input{createHTTPRouteInput},
		Updates: []provider.Input{updateHTTPRouteInput},
		Create:  createBy(httpOnce, (*apigatewayv2.Client).CreateRoute, createHTTPRouteInput, func(o *apigatewayv2.CreateRouteOutput) *string { return o.RouteId }),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			for k := range d.Old.Object("RequestParameters").All() {
				if d.New.Object("RequestParameters").Has(k) {
					continue
				}
				_, err := httpClient(r.Session).DeleteRouteRequestParameter(ctx, &apigatewayv2.DeleteRouteRequestParameterInput{
					ApiId: httpAPIOf(r), RouteId: childID(r), RequestParameterKey: &k,
				})
				if ignoreNotFound(err, httpGone) != nil {
					return provider.Updated{}, err
				}
			}
			_, err := provider.Invoke(ctx, r, httpClient, (*apigatewayv2.Client).UpdateRoute, updateHTTPRouteInput)
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := httpClient(r.Session).DeleteRoute(ctx, &apigatewayv2.DeleteRouteInput{ApiId: httpAPIOf(r), RouteId: childID(r)})
			return err
		},
		Gone:       httpGone,
		Known:      knownID("RouteId"),
		Identifier: httpChildIdentifier,
		Parent:     "ApiId",
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			in := &apigatewayv2.GetRoutesInput{ApiId: httpAPIOf(r), MaxResults: aws.String("500")}
			for {
				out, err := httpClient(r.Session).GetRoutes(ctx, in)
				if err != nil {
					return "", ignoreNotFound(err, httpGone)
				}
				for _, route := range out.Items {
					if aws.ToString(route.RouteKey) == text(r.Properties, "RouteKey") {
						return aws.ToString(route.RouteId), nil
					}
				}
				if in.NextToken = out.NextToken; in.NextToken == nil {
					return "", nil
				}
			}
		},
	}
}

var (
	createHTTPAuthorizerInput = provider.Bind[apigatewayv2.CreateAuthorizerInput](
		provider.Finish(func(_ *provider.Request, in *apigatewayv2.CreateAuthorizerInput) error {
			if in.IdentitySource == nil {
				// CreateAuthorizer requires the list, even if it is empty.
				in.IdentitySource = []string{}
			}
			return nil
		}))
	updateHTTPAuthorizerInput = provider.Bind[apigatewayv2.UpdateAuthorizerInput](
		provider.Sparse("ApiId"),
		defaults("AWS::ApiGatewayV2::Authorizer"),
		provider.Finish(func(r *provider.Request, in *apigatewayv2.UpdateAuthorizerInput) error {
			in.AuthorizerId = authorizerOf(r)
			return nil
		}))
)

// authorizerOf returns the authorizer ID without the API ID that Cloud Control appends to it.
func authorizerOf(r *provider.Request) *string { return deploymentOf(r) }

// An authorizer is identified by its ID, within its API. Its name is also unique within the API.
func httpAuthorizer() provider.Resource {
	return provider.Resource{
		Type:    "AWS::ApiGatewayV2::Authorizer",
		Inputs:  []provider.Input{createHTTPAuthorizerInput},
		Updates: []provider.Input{updateHTTPAuthorizerInput},
		Create:  createBy(httpOnce, (*apigatewayv2.Client).CreateAuthorizer, createHTTPAuthorizerInput, func(o *apigatewayv2.CreateAuthorizerOutput) *string { return o.AuthorizerId }),
		Update:  updateBy(httpClient, (*apigatewayv2.Client).UpdateAuthorizer, updateHTTPAuthorizerInput),
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := httpClient(r.Session).DeleteAuthorizer(ctx, &apigatewayv2.DeleteAuthorizerInput{ApiId: httpAPIOf(r), AuthorizerId: authorizerOf(r)})
			return err
		},
		Gone: httpGone,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("AuthorizerId", *authorizerOf(r))
		},
		Identifier: func(r *provider.Request) string { return *authorizerOf(r) + "|" + *httpAPIOf(r) },
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			in := &apigatewayv2.GetAuthorizersInput{ApiId: httpAPIOf(r), MaxResults: aws.String("500")}
			for {
				out, err := httpClient(r.Session).GetAuthorizers(ctx, in)
				if err != nil {
					return "", ignoreNotFound(err, httpGone)
				}
				for _, a := range out.Items {
					if aws.ToString(a.Name) == text(r.Properties, "Name") {
						return aws.ToString(a.AuthorizerId), nil
					}
				}
				if in.NextToken = out.NextToken; in.NextToken == nil {
					return "", nil
				}
			}
		},
	}
}
