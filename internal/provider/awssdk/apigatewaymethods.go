package awssdk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/apigateway/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

var createRestResourceInput = provider.Bind[apigateway.CreateResourceInput]()

// A REST API resource is one path segment. Its ID is unique only within the API.
func restResource() provider.Resource {
	return provider.Resource{
		Type:   "AWS::ApiGateway::Resource",
		Inputs: []provider.Input{createRestResourceInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, restOnce, (*apigateway.Client).CreateResource, createRestResourceInput)
			switch {
			case err == nil:
				return provider.Created{PhysicalID: aws.ToString(out.Id)}, nil
			case strings.Contains(err.Error(), "variable path part"):
				err = fmt.Errorf("%w; to rename a path parameter, deploy once without the old path and then add the new one; the path is unavailable in between", err)
			}
			return provider.Created{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := restClient(r.Session).DeleteResource(ctx, &apigateway.DeleteResourceInput{RestApiId: restAPIOf(r), ResourceId: childID(r)})
			return err
		},
		Gone: restGone,
		// Find the resource by its path part, which is unique within its parent.
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			pages := apigateway.NewGetResourcesPaginator(restClient(r.Session), &apigateway.GetResourcesInput{RestApiId: restAPIOf(r), Limit: aws.Int32(500)})
			for page, err := range paging.All(ctx, pages) {
				if provider.HasCode(err, restGone...) {
					return "", nil
				} else if err != nil {
					return "", err
				}
				for _, res := range page.Items {
					if aws.ToString(res.ParentId) == text(r.Properties, "ParentId") && aws.ToString(res.PathPart) == text(r.Properties, "PathPart") {
						return aws.ToString(res.Id), nil
					}
				}
			}
			return "", nil
		},
		Known:      knownID("ResourceId"),
		Identifier: restChildIdentifier,
	}
}

func restAPIOf(r *provider.Request) *string { return aws.String(text(r.Properties, "RestApiId")) }

// childID returns the resource's ID without the API ID that Cloud Control prefixes to it.
func childID(r *provider.Request) *string { return aws.String(lastSegment(r.PhysicalID, "|")) }

// restChildIdentifier returns the Cloud Control identifier of a REST API's child resource.
func restChildIdentifier(r *provider.Request) string {
	if strings.Contains(r.PhysicalID, "|") {
		return r.PhysicalID
	}
	return text(r.Properties, "RestApiId") + "|" + r.PhysicalID
}

// knownID returns a [provider.Resource.Known] function that makes the resource's ID available to
// Fn::GetAtt as the named attribute.
func knownID(attribute string) func(r *provider.Request) *value.Object {
	return func(r *provider.Request) *value.Object {
		if r.PhysicalID == "" {
			return nil
		}
		return value.NewObject(attribute, *childID(r))
	}
}

var (
	putMethodInput = provider.Bind[apigateway.PutMethodInput](
		provider.Finish(func(r *provider.Request, in *apigateway.PutMethodInput) error {
			if in.AuthorizationType == nil {
				in.AuthorizationType = aws.String("NONE")
			}
			return nil
		}))

	putIntegrationInput = provider.Bind[apigateway.PutIntegrationInput](
		provider.Only("Integration", "RestApiId", "ResourceId", "HttpMethod"),
		provider.Rename{"Integration": "."})

	methodResponse      = provider.Shape[apigateway.PutMethodResponseInput](func(v any) any { return v })
	integrationResponse = provider.Shape[apigateway.PutIntegrationResponseInput](func(v any) any { return v })
)

// A method is identified by its API, resource and HTTP method. Its method responses, integration
// and integration responses need separate calls. Changes take effect only on deployment, so an
// update can safely delete and recreate these parts.
func restMethod() provider.Resource {
	return provider.Resource{
		Type: "AWS::ApiGateway::Method",
		// In older CloudFormation stacks, a method has a random physical ID, so an import rebuilds
		// the ID.
		Adopt:   adoptComposite(methodID),
		Inputs:  []provider.Input{putMethodInput},
		Handled: []string{"MethodResponses", "Integration.IntegrationResponses"},
		Satellites: []provider.Satellite{{
			Properties: []string{"Integration", "MethodResponses"}, Input: putIntegrationInput, Put: putMethodParts,
		}},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			if _, err := provider.Invoke(ctx, r, restOnce, (*apigateway.Client).PutMethod, putMethodInput); err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: methodID(r)}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			m, p := methodOf(r), methodPatch(d.Old, d.New)
			_, err := restClient(r.Session).UpdateMethod(ctx, &apigateway.UpdateMethodInput{
				RestApiId: &m.api, ResourceId: &m.resource, HttpMethod: &m.verb, PatchOperations: p,
			})
			// Patching a request parameter removes it from the integration's cache keys, so put the
			// integration again. Skip that if Integration or MethodResponses also changed, because
			// the driver then calls putMethodParts itself.
			if err == nil && d.Changed("RequestParameters") && !provider.Compare(d.Old, d.New).Changed("Integration", "MethodResponses") {
				err = putMethodParts(ctx, r)
			}
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			m := methodOf(r)
			_, err := restClient(r.Session).DeleteMethod(ctx, &apigateway.DeleteMethodInput{RestApiId: &m.api, ResourceId: &m.resource, HttpMethod: &m.verb})
			return err
		},
		Gone:   restGone,
		Parent: "RestApiId",
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			_, err := restClient(r.Session).GetMethod(ctx, &apigateway.GetMethodInput{
				RestApiId: restAPIOf(r), ResourceId: aws.String(text(r.Properties, "ResourceId")), HttpMethod: aws.String(text(r.Properties, "HttpMethod")),
			})
			if provider.HasCode(err, restGone...) {
				return "", nil
			} else if err != nil {
				return "", err
			}
			return methodID(r), nil
		},
	}
}

func methodPatch(old, new *value.Object) patch {
	var p patch
	p.scalars(old, new,
		patchField{"ApiKeyRequired", "/apiKeyRequired", "false"},
		patchField{"AuthorizationType", "/authorizationType", "NONE"},
		patchField{"AuthorizerId", "/authorizerId", ""},
		patchField{"OperationName", "/operationName", ""},
		patchField{"RequestValidatorId", "/requestValidatorId", ""})
	for i, op := range p {
		if *op.Value == "" && (*op.Path == "/operationName" || *op.Path == "/requestValidatorId") {
			// API Gateway clears these two fields when the patch operation has no value.
			p[i].Value = nil
		}
	}
	p.values("/authorizationScopes", texts(old, "AuthorizationScopes"), texts(new, "AuthorizationScopes"))
	p.entries("/requestParameters", old.Object("RequestParameters"), new.Object("RequestParameters"), types.OpAdd)
	p.entries("/requestModels", old.Object("RequestModels"), new.Object("RequestModels"), types.OpAdd)
	return p
}

func methodID(r *provider.Request) string {
	return strings.Join([]string{text(r.Properties, "RestApiId"), text(r.Properties, "ResourceId"), text(r.Properties, "HttpMethod")}, "|")
}

type methodKey struct{ api, resource, verb string }

func methodOf(r *provider.Request) methodKey {
	if parts := strings.Split(r.PhysicalID, "|"); len(parts) == 3 {
		return methodKey{parts[0], parts[1], parts[2]}
	}
	return methodKey{text(r.Properties, "RestApiId"), text(r.Properties, "ResourceId"), text(r.Properties, "HttpMethod")}
}

// putMethodParts writes the method responses, integration and integration responses, in dependency
// order.
func putMethodParts(ctx context.Context, r *provider.Request) error {
	m := methodOf(r)
	responses := provider.Members("MethodResponses", provider.Key("StatusCode"), m.putResponse, m.removeResponse)
	if err := responses.Put(ctx, r); err != nil {
		return err
	}
	c := restClient(r.Session)
	if !r.Properties.Has("Integration") {
		if !r.Previous.Has("Integration") {
			return nil
		}
		_, err := c.DeleteIntegration(ctx, &apigateway.DeleteIntegrationInput{RestApiId: &m.api, ResourceId: &m.resource, HttpMethod: &m.verb})
		return ignoreNotFound(err, restGone)
	}
	wanted := r.Properties.Object("Integration").List("IntegrationResponses")
	for _, v := range r.Previous.Object("Integration").List("IntegrationResponses") {
		code := provider.Key("StatusCode")(v)
		if slices.ContainsFunc(wanted, func(w any) bool { return provider.Key("StatusCode")(w) == code }) {
			continue
		}
		_, err := c.DeleteIntegrationResponse(ctx, &apigateway.DeleteIntegrationResponseInput{
			RestApiId: &m.api, ResourceId: &m.resource, HttpMethod: &m.verb, StatusCode: &code,
		})
		if ignoreNotFound(err, restGone) != nil {
			return err
		}
	}
	if _, err := provider.Invoke(ctx, r, restClient, (*apigateway.Client).PutIntegration, putIntegrationInput); err != nil {
		return err
	}
	for _, v := range wanted {
		in, err := integrationResponse(v)
		if err != nil {
			return err
		}
		in.RestApiId, in.ResourceId, in.HttpMethod = &m.api, &m.resource, &m.verb
		if _, err := c.PutIntegrationResponse(ctx, &in); err != nil {
			return err
		}
	}
	return nil
}

// putResponse creates or replaces one method response.
func (m methodKey) putResponse(ctx context.Context, r *provider.Request, element any) error {
	in, err := methodResponse(element)
	if err != nil {
		return err
	}
	in.RestApiId, in.ResourceId, in.HttpMethod = &m.api, &m.resource, &m.verb
	c := restClient(r.Session)
	if r.Previous != nil {
		if err := m.removeResponse(ctx, r, element); err != nil {
			return err
		}
	}
	_, err = c.PutMethodResponse(ctx, &in)
	if provider.HasCode(err, "ConflictException") && r.Previous == nil {
		if err := m.removeResponse(ctx, r, element); err != nil {
			return err
		}
		_, err = c.PutMethodResponse(ctx, &in)
	}
	return err
}

func (m methodKey) removeResponse(ctx context.Context, r *provider.Request, element any) error {
	_, err := restClient(r.Session).DeleteMethodResponse(ctx, &apigateway.DeleteMethodResponseInput{
		RestApiId: &m.api, ResourceId: &m.resource, HttpMethod: &m.verb, StatusCode: aws.String(provider.Key("StatusCode")(element)),
	})
	return ignoreNotFound(err, restGone)
}

// ignoreNotFound returns nil for a not-found error, and otherwise err.
func ignoreNotFound(err error, gone []string) error {
	if errors.Is(err, provider.ErrNotFound) || provider.HasCode(err, gone...) {
		return nil
	}
	return err
}
